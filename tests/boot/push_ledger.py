# SPDX-License-Identifier: GPL-2.0-or-later
"""A client that pushes and pulls without retries, and remembers each acknowledged push."""

import concurrent.futures
import contextlib
import itertools
import random
import threading
import time

from oci import make_image
from registry_client import REQUEST_ERRORS

REPOSITORY = "team/life"
PAUSE_S, PULLS_PER_PUSH = 0.5, 8


class Ledger:
    def __init__(self, cluster):
        self.cluster, self.digests, self.transfer_count = cluster, {}, 0
        self._numbers = itertools.count()

    def push(self):
        tag = f"v{next(self._numbers)}"
        image = make_image(tag)
        self.cluster.client.using(login=self.cluster.ci_login).push(REPOSITORY, tag, image)
        self.digests[tag] = image.digest

    def _pull(self):
        self._check_image(self.cluster.client, random.choice(list(self.digests)))

    def _check_image(self, client, tag):
        assert client.pull(REPOSITORY, tag) == self.digests[tag], f"wrong image: {tag} has changed"

    def _transfer_until(self, has_ended):
        failures, transfers = [], itertools.cycle([self.push] + [self._pull] * PULLS_PER_PUSH)
        while not has_ended.wait(PAUSE_S):
            self.transfer_count += 1
            try:
                next(transfers)()
            except REQUEST_ERRORS as error:
                failures.append(f"{time.strftime('%T')} {error!r}")
        return failures

    @contextlib.contextmanager
    def load(self):
        """No transfer may fail during the block."""
        self.push()
        has_ended = threading.Event()
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            failures = pool.submit(self._transfer_until, has_ended)
            try:
                yield
            finally:
                has_ended.set()
        assert not failures.result(), f"transfers failed: {failures.result()}"

    def check(self, clients, tags=None):
        """Each client lists all tags, and they take turns to pull the images."""
        tags = set(tags or self.digests)
        for client in clients:
            missing = tags.difference(client.tags(REPOSITORY))
            assert not missing, f"lost images: {client.address} lacks {missing}"
        for client, tag in zip(itertools.cycle(clients), tags):
            self._check_image(client, tag)
