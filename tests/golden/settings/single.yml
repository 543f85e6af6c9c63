version: 0.1
storage: {gcs: {bucket: registry}}
http: {addr: "10.0.0.77:5003", secret: s}
