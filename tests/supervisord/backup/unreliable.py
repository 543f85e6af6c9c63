# SPDX-License-Identifier: GPL-2.0-or-later
"""A proxy for a bucket that injects faults. `choose_fault` gets the method and the target, and may return None."""

import io

from supervisord.gc import intercept

INTERNAL_ERROR, UNAVAILABLE = (500, "InternalError"), (503, "ServiceUnavailable")
REQUEST_TIMEOUT, DENIED = (400, "RequestTimeout"), (403, "AccessDenied")
CUT, STALL, LOST_RESPONSE, ARCHIVED = "cut", "stall", "lost response", "archived"


class Handler(intercept.ProxyHandler):
    def serve(self):
        fault = self.server.choose_fault(self.command, self.path)
        self.close_connection = fault is not None
        if fault is None:
            self.forward()
        elif fault == LOST_RESPONSE:
            self.wfile = io.BytesIO()
            self.forward()
        elif fault == ARCHIVED:
            client, self.wfile = self.wfile, io.BytesIO()
            self.forward()
            client.write(self.wfile.getvalue().replace(b"STANDARD</StorageClass>", b"GLACIER</StorageClass> "))
            client.flush()
        elif fault == STALL:
            self.rfile.read()
        elif fault != CUT:
            self.rfile.read(int(self.headers.get("Content-Length", 0)))
            self.send_response(fault[0])
            self.end_headers()
            self.wfile.write(f"<Error><Code>{fault[1]}</Code></Error>".encode())

    do_GET = do_HEAD = do_PUT = do_POST = do_DELETE = serve
