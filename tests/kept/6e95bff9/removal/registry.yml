version: 0.1
log: {level: warn, accesslog: {disabled: true}}
storage:
  s3: {region: garage, regionendpoint: 'http://192.0.2.200:3900', bucket: registry, secure: false,
       accesskey: GK1b1b1b1b1b1b1b1b1b1b1b1b, secretkey: 4d4d4d4d4d4d4d4d4d4d4d4d4d4d4d4d4d4d4d4d4d4d4d4d4d4d4d4d4d4d4d4d}
  redirect: {disable: true}
  delete: {enabled: true}
http: {addr: ':5000', secret: of-this-test-alone, draintimeout: 2s}
