version: 0.1
storage: {s3: {regionendpoint: "http://127.0.0.1:9000", bucket: registry, region: us-east-1}}
http: {addr: ":5000", secret: abc}
auth: {token: {realm: "https://10.0.0.100:5001/auth", service: registry, issuer: me, rootcertbundle: /etc/regha/token.pem}}
