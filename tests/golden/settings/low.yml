version: 0.1
storage: {gcs: {bucket: registry}}
http: {addr: ":443", secret: abc}
