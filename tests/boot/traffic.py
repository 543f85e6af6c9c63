# SPDX-License-Identifier: GPL-2.0-or-later
"""Traffic that never retries and records each failure, and calls in a network namespace."""
import concurrent.futures
import ctypes
import threading
import time

from waiting import wait_for

CLONE_NEWNET = 0x40000000
LAYER_BYTES = 128 * 1024
PAUSE_S = 0.1  # between two images, to leave CPU time for the cluster
TIMEOUT_S = 60


def enter_namespace(name):
    """Moves the calling thread into a network namespace."""
    with open(f"/run/netns/{name}") as namespace:
        if ctypes.CDLL(None, use_errno=True).setns(namespace.fileno(), CLONE_NEWNET) != 0:
            raise OSError(ctypes.get_errno(), f"cannot enter {name}")


def in_namespace(name, function, *arguments):
    with concurrent.futures.ThreadPoolExecutor(1, initializer=enter_namespace, initargs=(name,)) as thread:
        return thread.submit(function, *arguments).result()


class Traffic:
    """Pushes and pulls images in two threads until close() is called."""

    def __init__(self, cluster):
        self._cluster, self._is_stopped, self._failures = cluster, threading.Event(), []
        self._counts = [0, 0]
        self._threads = [threading.Thread(target=self._work, args=(i,), daemon=True) for i in range(len(self._counts))]
        for thread in self._threads:
            thread.start()

    def _work(self, index):
        while not self._is_stopped.wait(PAUSE_S):
            try:
                self._cluster.push(f"traffic/{index}", "latest")
                self._cluster.pull(f"traffic/{index}", "latest")
            except Exception as error:
                self._failures.append(f"{time.strftime('%T')} {type(error).__name__}: {error}")
            self._counts[index] += 1

    @property
    def count(self):
        return sum(self._counts)

    def take_failures(self):
        """Waits until the images in flight are finished, and returns the failures since the last call."""
        before = list(self._counts)
        wait_for("the client's requests", lambda: all(new > old for new, old in zip(self._counts, before)), 4 * TIMEOUT_S)
        failures, self._failures = self._failures, []
        return failures

    def close(self):
        self._is_stopped.set()
        for thread in self._threads:
            thread.join()
