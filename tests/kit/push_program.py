#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""
Clients that push blobs without pause, run inside the client's network namespace.

  push_program.py ADDRESS PORT CLIENTS SECONDS

Each pushes random bytes in one upload after the other, and tries again half a second after a failure. One line at the
end: how many were stored, how many tries failed, the slowest one.
"""
import hashlib
import http.client
import os
import sys
import threading
import time

BLOB_BYTES = 256 * 1024


class Client(threading.Thread):
    def __init__(self, address, port, until, number):
        super().__init__()
        self.target, self.until, self.number = (address, port), until, number
        self.stored, self.failed, self.slowest_s = 0, 0, 0.0

    def push(self):
        data = os.urandom(BLOB_BYTES)
        connection = http.client.HTTPConnection(*self.target, timeout=60)
        try:
            connection.request("POST", f"/v2/lab/push{self.number}/blobs/uploads/")
            begun = connection.getresponse()
            begun.read()
            if begun.status != 202:
                return False
            where = begun.headers["Location"].split("/", 3)[3]
            digest = hashlib.sha256(data).hexdigest()
            connection.request("PUT", f"/{where}&digest=sha256:{digest}", body=data)
            done = connection.getresponse()
            done.read()
            return done.status == 201
        finally:
            connection.close()

    def run(self):
        while time.monotonic() < self.until:
            begun = time.monotonic()
            try:
                good = self.push()
            except (OSError, http.client.HTTPException, TypeError, IndexError):
                good = False
            self.stored += good
            self.failed += not good
            self.slowest_s = max(self.slowest_s, time.monotonic() - begun)
            if not good:
                time.sleep(0.5)


def main():
    until = time.monotonic() + float(sys.argv[4])
    clients = [Client(sys.argv[1], int(sys.argv[2]), until, at) for at in range(int(sys.argv[3]))]
    for client in clients:
        client.start()
    for client in clients:
        client.join()
    print(f"{sum(client.stored for client in clients)} pushed, {sum(client.failed for client in clients)} failed, "
          f"slowest {max(client.slowest_s for client in clients):.1f} s")


main()
