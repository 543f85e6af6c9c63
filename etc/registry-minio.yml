# Registry configuration for S3 storage, for docker-registry 2.8 and Distribution 3.
# Identical on every node. Contains a secret: use mode 0640 and the registry's group.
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
auth:
  htpasswd:
    realm: registry
    path: /etc/docker/registry/htpasswd
http:
  addr: :5000
  tls:
    certificate: /etc/docker/registry/tls.crt
    key: /etc/docker/registry/tls.key
  draintimeout: 1h # longest time for a stopping registry to finish transfers
  http2:
    disabled: true # with TLS, HTTP/1.1 takes less CPU time
  headers:
    X-Content-Type-Options: [nosniff]
