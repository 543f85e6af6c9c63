# SPDX-License-Identifier: GPL-2.0-or-later
"""A service that says where it runs: name_program.py NAME PORT...

"?" is answered with the name and a newline, "!" with bytes without end; all else is swallowed.
"""
import contextlib
import socket
import sys
import threading


def serve(connection):
    with connection, contextlib.suppress(OSError):
        while data := connection.recv(1 << 20):
            if data.endswith(b"?"):
                connection.sendall(sys.argv[1].encode() + b"\n")
            while data.endswith(b"!"):
                connection.sendall(bytes(65536))


def accept(listener):
    while True:
        threading.Thread(target=serve, args=(listener.accept()[0],)).start()


for port in sys.argv[2:]:
    server = socket.create_server(("", int(port)), family=socket.AF_INET6, dualstack_ipv6=True, backlog=512)
    threading.Thread(target=accept, args=(server,)).start()
threading.Event().wait()
