version: 0.1
storage:
  s3:
    region: us-east-1
    bucket: images
    regionendpoint: http://127.0.0.1:9000
    redirectendpoint: https://images.example.org
http: {addr: ":5000", secret: s}
