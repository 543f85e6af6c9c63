version: 0.1
storage:
  s3: {region: us-east-1, bucket: images, regionendpoint: "http://127.0.0.1:9000"}
middleware:
  storage:
    - name: cloudfront
      options: {baseurl: "https://images.example.org/", privatekey: /etc/docker/front.pem, keypairid: k}
http: {addr: ":5001", secret: s}
