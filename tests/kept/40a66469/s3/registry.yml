version: 0.1
log: {level: warn, accesslog: {disabled: true}}
storage:
  s3: {region: us-east-1, regionendpoint: 'http://192.0.2.200:9000', bucket: registry, secure: false}
  redirect: {disable: true}
  delete: {enabled: true}
http: {addr: ':5000', secret: of-this-test-alone, draintimeout: 2s}
