version: 0.1
storage:
  oss: {accesskeyid: i, accesskeysecret: s, region: r, bucket: images, endpoint: "localhost:8081"}
http: {addr: ":5003", secret: s}
