version: 0.1
storage: {gcs: {bucket: registry}}
http: {addr: ":5005", secret: abc, tls: {letsencrypt: {cachefile: /srv/acme, email: a@b}}}
