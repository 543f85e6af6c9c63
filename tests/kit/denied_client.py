# SPDX-License-Identifier: GPL-2.0-or-later
"""TCP clients with a chosen source address. `enter` returns a context in the client's network namespace."""

import collections
import contextlib
import select
import socket
import threading
from concurrent.futures import ThreadPoolExecutor

OPEN_ATTEMPTS_MAX = 200
MINIMUM_ROUNDS = 50


def can_connect(enter, source, address, port):
    try:
        with enter(), socket.create_connection((address, port), 1, (source, 0)):
            return True
    except OSError:
        return False


def _begin_connection(source, address, port):
    client = socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET)
    client.setblocking(False)
    client.bind((source, 0))
    client.connect_ex((address, port))
    return client


def _find_connected(attempts):
    for client in select.select([], attempts, [], 0)[1]:
        with contextlib.suppress(OSError):
            yield client.getpeername()[:2]


def _keep_trying(enter, targets, is_done):
    attempts, reached, rounds = collections.deque(), set(), 0
    with enter():
        while not is_done.is_set() or rounds < MINIMUM_ROUNDS:
            attempts.extend(_begin_connection(*target) for target in targets)
            select.select([], [], [], 0.01)
            reached.update(_find_connected(attempts))
            while len(attempts) > OPEN_ATTEMPTS_MAX:
                attempts.popleft().close()
            rounds += 1
    for client in attempts:
        client.close()
    return reached


@contextlib.contextmanager
def stays_denied(enter, targets):
    """Tries each (source, address, port) every 10 ms, and fails if a handshake completes."""
    is_done = threading.Event()
    with ThreadPoolExecutor() as pool:
        reached = pool.submit(_keep_trying, enter, targets, is_done)
        try:
            yield
        finally:
            is_done.set()
    assert not reached.result(), f"a denied client reached {reached.result()}"
