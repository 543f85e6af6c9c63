version: 0.1
storage:
  s3:
    region: a-region-with-more-than-31-characters
    regionendpoint: http://127.0.0.1:9000
    bucket: images
    accesskey: key
    secretkey: secret
  redirect:
    disable: true
http:
  addr: :5000
  secret: secret
