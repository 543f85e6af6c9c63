# Registry configuration for storage in a directory. Identical on every node.
version: 0.1
log:
  level: warn
  accesslog:
    disabled: true
storage:
  filesystem:
    rootdirectory: '/media/registry'
  delete:
    enabled: true
http:
  addr: :5000
  draintimeout: 1h # longest time for a stopping registry to finish transfers
  http2:
    disabled: true # with TLS, HTTP/1.1 takes less CPU time
  headers:
    X-Content-Type-Options: [nosniff]
  tls:
    certificate: '/etc/docker/registry/tls.crt'
    key: '/etc/docker/registry/tls.key'
auth:
  token:
    realm: 'https://192.0.2.100:5002/token'
    service: 'regha-issuer'
    issuer: 'regha-issuer'
    rootcertbundle: '/etc/docker/registry/token.crt'
    signingkey: '/etc/docker/registry/token.key'
    htpasswd: '/etc/docker/registry/htpasswd'
