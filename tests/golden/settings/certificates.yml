version: 0.1
storage: {gcs: {bucket: registry}}
http: {addr: "[::]:5002", secret: abc, tls: {certificate: /t/c.pem, key: /t/k.pem, clientcas: [/t/a.pem, /t/b.pem]}}
