version: 0.1
storage: {gcs: {bucket: registry}}
http:
  addr: ":5004"
  host: https://other.example:5004
  secret: abc
  tls: {letsencrypt: {cachefile: /srv/acme, email: a@b, hosts: [registry.example, other.example]}}
