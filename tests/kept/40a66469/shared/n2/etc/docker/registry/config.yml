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
  draintimeout: 30s # time to finish requests in flight when the registry stops
  headers:
    X-Content-Type-Options: [nosniff]
  tls:
    certificate: '/etc/docker/registry/tls.crt'
    key: '/etc/docker/registry/tls.key'
auth:
  htpasswd:
    realm: 'registry'
    path: '/etc/docker/registry/htpasswd'
