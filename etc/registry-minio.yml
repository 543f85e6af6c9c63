# A registry that stores in S3, for docker-registry 2.8 and Distribution 3.
# The same on every node. It holds a secret: mode 0640, of the registry's group.
version: 0.1
log:
  level: warn
  accesslog:
    disabled: true
storage:
  s3:
    regionendpoint: http://127.0.0.1:9000
    region: us-east-1
    bucket: 'registry'
    accesskey: 'ACCESS-KEY'
    secretkey: 'SECRET-KEY'
    secure: false
    v4auth: true
    forcepathstyle: true
  redirect:
    disable: true # clients need not reach the storage
  delete:
    enabled: true
http:
  addr: :5000
  draintimeout: 30s # what has begun is finished when the address moves
  headers:
    X-Content-Type-Options: [nosniff]
