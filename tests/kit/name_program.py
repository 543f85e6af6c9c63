# SPDX-License-Identifier: GPL-2.0-or-later
"""A service that says where it runs: name_program.py NAME [ADDRESS:]PORT...

"?" is answered with the name and a newline, "#" with 100 kB before those, "!" with bytes without end; all else is swallowed.
"""
import contextlib
import socket
import sys
import threading


def serve(connection):
    with connection, contextlib.suppress(OSError):
        while data := connection.recv(1 << 20):
            if data.endswith(b"#"):
                connection.sendall(bytes(100_000))
            if data.endswith((b"?", b"#")):
                connection.sendall(sys.argv[1].encode() + b"\n")
            while data.endswith(b"!"):
                connection.sendall(bytes(65536))


def accept(listener):
    while True:
        threading.Thread(target=serve, args=(listener.accept()[0],)).start()


for address, _, port in (word.rpartition(":") for word in sys.argv[2:]):
    server = socket.create_server((address, int(port)), family=socket.AF_INET if address else socket.AF_INET6,
                                  dualstack_ipv6=not address, backlog=512)
    threading.Thread(target=accept, args=(server,)).start()
threading.Event().wait()
