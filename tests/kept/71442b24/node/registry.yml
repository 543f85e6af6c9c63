version: 0.1
log: {level: warn, accesslog: {disabled: true}}
storage: {filesystem: {rootdirectory: /srv/images}}
http: {addr: ':5000', secret: of-this-test-alone, draintimeout: 2s}
