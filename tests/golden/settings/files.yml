version: 0.1
storage: {gcs: {bucket: registry}}
http:
  addr: :5000
  secret: s
  host: http://registry.example:5000
  tls:
    certificate: /soon/tls.pem
    key: /lost/tls.key
    clientcas: [/ended/ca.pem, /none/ca.pem]
