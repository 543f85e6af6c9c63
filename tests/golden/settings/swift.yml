version: 0.1
storage:
  swift: {username: u, password: p, container: images, authurl: "http://127.0.0.1:8080/auth/v1.0"}
http: {addr: ":5002", secret: s}
