# SPDX-License-Identifier: GPL-2.0-or-later
"""Clients without pause: skopeo pulls and pushes, one after the other, and readers of manifests and layers."""
import collections
import shutil
import signal
import threading

import images
import kernel
from cluster import REGISTRY, VIP
from machine import FOLDER, PYTHON
from waiting import LabError, wait_for


class Load:
    def __init__(self, cluster, image, pushed, pullers=2, readers=3):
        """`image` is there and is read; `pushed` are images that are pushed again and again."""
        self.cluster, self.image, self.pushed = cluster, image, pushed
        self.pulls = self.pushes = 0
        self.failed = []  # (what, the instants of its start and end, why)
        self._stop = threading.Event()
        self.file = cluster.logs / "readers.txt"
        self.file.unlink(missing_ok=True)
        paths = [f"/v2/lab/{image.name}/manifests/sha256:{image.digest}={image.digest}",
                 *(f"/v2/lab/{image.name}/blobs/sha256:{blob}={blob}" for blob in image.blobs)]
        self._readers = cluster.client.spawn(PYTHON, FOLDER / "reader_program.py", VIP, "5000", str(readers), *paths,
                                             log=self.file)
        cluster.callback(self.stop)
        self._threads = [threading.Thread(target=self._pull, args=(at,)) for at in range(pullers)]
        self._threads.append(threading.Thread(target=self._push))
        for thread in self._threads:
            thread.start()

    def _pull(self, at):
        target = self.cluster.ram / f"load-{at}"
        while not self._stop.is_set():
            shutil.rmtree(target, ignore_errors=True)
            self._try("pull", images.pull_words(self.image, REGISTRY, target), lambda: images.verify(self.image, target))
            self.pulls += 1

    def _push(self):
        while not self._stop.is_set():
            for image in self.pushed:
                self._try("push", images.push_words(image, REGISTRY), lambda: None)
                self.pushes += 1

    def _try(self, what, words, verify):
        """Once: a client that must repeat anything has failed."""
        begun = kernel.now_ns()
        try:
            done = self.cluster.client.run(*words, check=False, seconds=120)
            if done.returncode != 0:
                raise LabError(done.stderr.strip()[-300:])
            verify()
        except Exception as error:  # told at the end, and not lost with the thread
            self.failed.append((what, begun, kernel.now_ns(), str(error)))

    def wait_flowing(self):
        """A pull and a push have gone through since now, and readers read."""
        pulls, pushes = self.pulls, self.pushes
        wait_for("pulls and pushes to flow", lambda: self.pulls > pulls and self.pushes > pushes and self.results(),
                 60, every=0.05)

    def records(self):
        lines = self.file.read_text().splitlines(True)
        return [(int(words[0]), int(words[1]), words[2]) for words in (line.split() for line in lines if line.endswith("\n"))]

    def results(self):
        """How many requests of the readers ended how."""
        return collections.Counter(result for _, _, result in self.records())

    def stop(self):
        if self._readers is None:
            return
        self._stop.set()
        for thread in self._threads:
            thread.join()
        self._readers.send(signal.SIGKILL)
        self._readers.wait()
        self._readers = None
