version: 0.1
storage:
  s3: {region: us-east-1, bucket: images, regionendpoint: "http://127.0.0.1:9000"}
middleware:
  storage: [{name: redirect, options: {baseurl: "https://images.example.org/"}}]
http: {addr: ":5001", secret: s}
