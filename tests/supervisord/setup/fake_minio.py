# SPDX-License-Identifier: GPL-2.0-or-later
"""A stand-in for MinIO on port 9000."""

import http.server


class Minio(http.server.BaseHTTPRequestHandler):
    """Has every bucket, and accepts every key."""

    server_version = "MinIO"

    def do_GET(self) -> None:
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.send_response(204 if self.command == "DELETE" else 200)
        self.end_headers()

    do_PUT = do_DELETE = do_GET

    def log_message(self, *_: object) -> None:
        pass


if __name__ == "__main__":
    http.server.HTTPServer(("127.0.0.1", 9000), Minio).serve_forever()
