# SPDX-License-Identifier: GPL-2.0-or-later
"""
Clients that read without pause, run inside the client's network namespace by load.py.

  reader_program.py ADDRESS PORT WORKERS PATH=SHA256 ...

Each worker reads one path after the other whole and compares it, up to eight on one connection, then makes a new
one. One line for each request: start, end (CLOCK_MONOTONIC ns), result: "ok"; "refused" or "unanswered": there was
no connection; "idle": the server had closed a connection between two requests, which every client must expect, and
the request was sent again; "cut": a connection ended or stood still after its request; "wrong": another answer.
"""
import hashlib
import http.client
import os
import sys
import threading
import time

DEADLINE_S = 20
EACH = 8


def now_ns():
    return time.clock_gettime_ns(time.CLOCK_MONOTONIC)


class Worker:
    def __init__(self, address, port, wanted, first):
        self.target, self.wanted = (address, port), wanted
        self.connection, self.used, self.at = None, 0, first

    def connect(self):
        self.connection, self.used = http.client.HTTPConnection(*self.target, timeout=DEADLINE_S), 0
        self.connection.connect()

    def drop(self):
        if self.connection is not None:
            self.connection.close()
        self.connection = None

    def read(self, path):
        """The body, or None and a word."""
        try:
            if self.connection is None:
                self.connect()
        except TimeoutError:
            return None, "unanswered"
        except OSError as error:
            return None, "refused" if error.errno == 111 else f"connect-{error.errno}"
        begun = False
        try:
            self.connection.request("GET", path, headers={"Accept": "application/vnd.oci.image.manifest.v1+json, */*"})
            answer = self.connection.getresponse()
            begun = True
            body = answer.read()
        except (OSError, http.client.HTTPException) as error:
            idle = self.used > 0 and not begun and not isinstance(error, TimeoutError)
            return None, "idle" if idle else f"cut-{type(error).__name__}-{'body' if begun else 'head'}-{self.used}"
        self.used += 1
        return (body, "ok") if answer.status == 200 else (None, f"wrong-{answer.status}")

    def one(self):
        path, digest = self.wanted[self.at % len(self.wanted)]
        start = now_ns()
        body, word = self.read(path)
        if word == "ok" and hashlib.sha256(body).hexdigest() != digest:
            word = "wrong-content"
        if word != "ok" or self.used == EACH:
            self.drop()
        if word != "idle":
            self.at += 1
        os.write(1, f"{start} {now_ns()} {word}\n".encode())
        if word not in ("ok", "idle"):
            time.sleep(0.01)

    def run(self):
        while True:
            self.one()


def main():
    address, port, workers, *rest = sys.argv[1:]
    wanted = [tuple(word.split("=")) for word in rest]
    threads = [threading.Thread(target=Worker(address, int(port), wanted, at).run) for at in range(int(workers))]
    for thread in threads:
        thread.start()


main()
