# SPDX-License-Identifier: GPL-2.0-or-later
"""A client that keeps pushing and pulling while the images move to another store."""

import concurrent.futures
import contextlib
import itertools
import threading
import time

from oci import make_image
from registry_client import REQUEST_ERRORS, ContentError
from waiting import wait_for


def check_pulls(client, digests):
    """`digests` has the expected digest for each pair of a repository and a tag."""
    client = client.using(reuses_connection=True)
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        assert dict(zip(digests, pool.map(lambda name: client.pull(*name), digests), strict=True)) == digests


class Load:
    """Pushes new tags, and pulls the last acknowledged one, without retries."""

    pause_s = 0.5

    def __init__(self, client, repository="load"):
        self.repository = repository
        self.client, self.pushed, self.refusal_times, self.failures = client, [], [], []
        self._is_stopped, self._thread = threading.Event(), threading.Thread(target=self._work)
        self._push("first")
        self._thread.start()

    def _push(self, tag):
        image = make_image(tag)
        self.client.push(self.repository, tag, image)
        self.pushed.append((tag, image.digest))

    def _work(self):
        for number in itertools.count():
            if self._is_stopped.wait(self.pause_s):
                return
            try:
                self._push(f"v{number}")
            except REQUEST_ERRORS:
                self.refusal_times.append(time.monotonic())
            try:
                self.client.pull(self.repository, self.pushed[-1][0])
            except (*REQUEST_ERRORS, ContentError) as error:
                self.failures.append(f"{time.strftime('%T')} {error!r}")

    def close(self):
        self._is_stopped.set()
        self._thread.join()

    def wait_for_pushes(self):
        count = len(self.pushed)
        wait_for("more acknowledged pushes", lambda: len(self.pushed) > count + 2, 60)

    def check_pushes(self):
        self.wait_for_pushes()
        self.close()
        check_pulls(self.client, {(self.repository, tag): digest for tag, digest in self.pushed})

    def check(self):
        self.check_pushes()
        assert not self.failures, "\n".join(self.failures)
        seconds = self.refusal_times[-1] - self.refusal_times[0]
        return f"{len(self.pushed)} acknowledged pushes, no failed pull, pushes refused for {seconds:.0f} s"


class LatestLoad(Load):
    """Also moves the tag `latest` to each new image. Before that, it records a `latest` that has gone back."""

    def __init__(self, client, repository="load"):
        self.stale_reads, self._latest_index = [], None
        super().__init__(client, repository)

    def _is_latest_current(self):
        """A push without an acknowledgement may also have moved it."""
        allowed = [digest for _, digest in self.pushed[self._latest_index :]]
        return self.client.resolve(self.repository, "latest") in allowed

    def _push(self, tag):
        with contextlib.suppress(*REQUEST_ERRORS):
            if self.pushed and not self._is_latest_current():
                self.stale_reads.append(f"{time.strftime('%T')} before {tag}")
        super()._push(tag)
        self.client.push(self.repository, "latest", make_image(tag))
        self._latest_index = len(self.pushed) - 1

    def verify(self):
        """Stops pushing, checks what was acknowledged, and returns a figure."""
        self.close()
        check_pulls(self.client, {(self.repository, tag): digest for tag, digest in self.pushed})
        assert self._is_latest_current(), f"latest is older than {self.pushed[self._latest_index][0]}"
        return (
            f"{len(self.pushed)} acknowledged pushes, {len(self.refusal_times)} refused, "
            f"{len(self.failures)} failed pulls, {len(self.stale_reads)} stale reads of latest"
        )
