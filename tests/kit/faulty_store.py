# SPDX-License-Identifier: GPL-2.0-or-later
"""
An S3 store with a fault: hands everything on to MinIO, but for what MODE, a file, says.

Usage: faulty_store.py PORT MODE. MinIO is at port 9000 of the same machine. The file holds a word of FAULTS, or "well";
all nodes read the same one, so a fault begins and ends on all of them at once.
"""
import http.client
import http.server
import pathlib
import random
import select
import socket
import sys

MODE = pathlib.Path(sys.argv[2])
PAGES = "/minio/health/"
DATA = ("PUT", "POST", "DELETE")
# What is answered, and to what: everything, one request in a hundred, writes, or the pages that only MinIO has.
FAULTS = {
    "bucket": (404, "NoSuchBucket", "all"),
    "key": (403, "InvalidAccessKeyId", "all"),
    "signature": (403, "SignatureDoesNotMatch", "all"),
    "slow-down": (503, "SlowDown", "all"),
    "flaky": (500, "InternalError", "some"),
    "full": (507, "XMinioStorageFull", "writes"),
    "pages": (403, "AccessDenied", "pages"),
}


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *_):
        pass

    def fault(self):
        """The answer to this request, or None."""
        status, code, which = FAULTS.get(MODE.read_text(), (0, "", ""))
        is_page = self.path.startswith(PAGES)
        meant = {"all": not is_page, "writes": self.command in DATA and not is_page, "pages": is_page, "": False,
                 "some": not is_page and random.random() < 0.01}
        return (status, code) if meant[which] else None

    def answer(self, status, headers, body):
        self.send_response_only(status)
        for name, value in headers:
            if name.lower() not in ("transfer-encoding", "connection", "content-length"):
                self.send_header(name, value)
        length = dict((name.lower(), value) for name, value in headers).get("content-length", len(body))
        self.send_header("Content-Length", str(length if self.command == "HEAD" else len(body)))
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def hand_on(self, body):
        """The Host header stays: it is signed."""
        minio = http.client.HTTPConnection("127.0.0.1", 9000, timeout=60)
        minio.putrequest(self.command, self.path, skip_host=True, skip_accept_encoding=True)
        for name, value in self.headers.items():
            if name.lower() not in ("expect", "connection"):
                minio.putheader(name, value)
        minio.endheaders(body or None)
        answer = minio.getresponse()
        self.answer(answer.status, answer.getheaders(), answer.read())
        minio.close()

    def is_left_alone(self):
        """Says nothing while the store is silent; true when the client has gone. Hundreds may wait, so each looks seldom."""
        while MODE.read_text() == "silent":
            if select.select([self.connection], [], [], 1)[0] and not self.connection.recv(1, socket.MSG_PEEK):
                return True
        return False

    def handle_any(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if self.is_left_alone():
            self.close_connection = True
            return None
        fault = self.fault()
        if fault:
            text = f"<?xml version=\"1.0\"?><Error><Code>{fault[1]}</Code><Message>as asked</Message></Error>"
            return self.answer(fault[0], [("Content-Type", "application/xml")], text.encode())
        try:
            return self.hand_on(body)
        except (OSError, http.client.HTTPException):
            self.close_connection = True  # as it would be without anything between
            return None

    do_GET = do_HEAD = do_PUT = do_POST = do_DELETE = handle_any


if __name__ == "__main__":
    server = http.server.ThreadingHTTPServer(("", int(sys.argv[1])), Handler)
    server.daemon_threads = True
    server.serve_forever()
