# SPDX-License-Identifier: GPL-2.0-or-later
"""Clients that push, reuse, mount, delete and pull, try again only in revive(), and remember each tag that was accepted."""
import collections
import json
import os
import random
import subprocess
import threading
import time

import oci
from lab import VIP
from registry_client import CONNECTION_ERRORS, Command, RegistryClient
from waiting import LabError

REPEATED = "refused on garbage and repeated"
Image = collections.namedtuple("Image", "repository tag digest blobs")


class Refused(LabError):
    def __init__(self, method, path, answer):
        super().__init__(f"{method} {path[:40]}: {answer.status} {answer.body[:400]}")
        self.method, self.path, self.answer = method, path, answer

    def lacks_only(self, digest):
        """Whether a manifest was refused for this blob, and for nothing else."""
        if (self.method, self.answer.status) != ("PUT", 400) or "/manifests/" not in self.path or b"BLOB_UNKNOWN" not in self.answer.body:
            return False
        return [error.get("detail") for error in json.loads(self.answer.body)["errors"] if error["code"] != "DIGEST_INVALID"] == [digest]


class TimedCommand(Command):
    """Tells its `owner` how long each request takes, and raises only LabError."""

    def __init__(self, owner, repository=""):
        super().__init__(RegistryClient(owner.cluster.client, f"{VIP}:5000", reuses_connection=False), repository)
        self._owner = owner

    def request(self, method, path, *statuses, **options):
        begun, path = time.monotonic(), self.path_of(path)
        try:
            answer = super().request(method, path, **options)
        except CONNECTION_ERRORS as error:
            raise LabError(f"{method} {path[:40]}: {error!r}") from None
        finally:
            self._owner.longest_s = max(self._owner.longest_s, time.monotonic() - begun)
        if answer.status not in statuses:
            raise Refused(method, path, answer)
        return answer


class Client:
    def __init__(self, cluster):
        self.cluster = cluster
        self.images, self.deleted, self.failed = [], [], []
        self.manifest_push_s = {}  # by tag
        self.counts, self.longest_s = collections.Counter({REPEATED: 0, "mounted": 0}), 0

    def ask(self, method, path, statuses, body=None):
        media_type = oci.MANIFEST_TYPE if "/manifests/" in path else "application/octet-stream"
        return TimedCommand(self).request(method, path, *statuses, body=body, media_type=media_type)

    def put_blob(self, repository, content, source=None):
        command = TimedCommand(self, repository)
        if not source:
            command.upload(content)
        elif command.has_blob(oci.digest(content)):
            self.counts["reused"] += 1
        elif location := command.mount(oci.digest(content), source):
            command.finish_upload(location, oci.digest(content), content)
        else:
            self.counts["mounted"] += 1

    def push(self, base=None, repository=None):
        """A new configuration, and the layer of `base` or a new one."""
        repository, tag = repository or f"gc/r{random.randrange(3)}", os.urandom(6).hex()
        blobs = json.dumps({"tag": tag}).encode(), base.blobs[1] if base else os.urandom(2000)
        self.put_blob(repository, blobs[1], base and base.repository)
        self.put_blob(repository, blobs[0])
        begun, manifest = time.monotonic(), oci.image_of(*blobs).manifest
        TimedCommand(self, repository).put_manifest(tag, manifest)
        self.manifest_push_s[tag] = time.monotonic() - begun
        self.images.append(Image(repository, tag, oci.digest(manifest), blobs))
        self.counts["pushed"] += 1
        return self.images[-1]

    def pull(self, image):
        for path, digest in ((f"manifests/{image.tag}", image.digest), *((f"blobs/{each}", each) for each in map(oci.digest, image.blobs))):
            if oci.digest(self.ask("GET", f"/v2/{image.repository}/{path}", (200,)).body) != digest:
                raise LabError(f"wrong image: {image.repository}/{path} has other bytes")
        self.counts["pulled"] += 1

    def verify(self, image):
        """Pulls, and on failure names the time of the manifest's push, which gc assumes to be below gc.settle."""
        try:
            self.pull(image)
        except LabError as error:
            raise LabError(f"{error}; its manifest took {self.manifest_push_s[image.tag]:.1f} s to push") from None

    def delete(self, image):
        self.images.remove(image)
        self.ask("DELETE", f"/v2/{image.repository}/manifests/{image.digest}", (202,))
        self.deleted.append(image)
        self.counts["deleted"] += 1

    def revive(self):
        """Build on a layer that is garbage. A deletion in the middle must refuse the manifest: see regha-gc(8).

        That alone is excused: only this layer is missing, no image has it, and the same push works at once."""
        base, repository = random.choice(self.deleted[-20:]), f"gc/r{random.randrange(3)}"
        try:
            self.push(base, repository)
            self.counts["pushed on garbage"] += 1
        except Refused as error:
            if not error.lacks_only(oci.digest(base.blobs[1])) or any(base.blobs[1] in image.blobs for image in self.images):
                raise
            self.pull(self.push(base, repository))
            self.counts[REPEATED] += 1

    def work(self, stop):
        while not stop.is_set():
            try:
                if self.deleted and random.random() < 0.2:
                    self.revive()
                self.push(random.choice(self.images) if self.images and random.random() < 0.5 else None)
                for _ in range(3):
                    self.pull(random.choice(self.images))
                if len(self.images) > 10 and random.random() < 0.95:
                    self.pull(image := random.choice(self.images))
                    self.delete(image)
            except (LabError, subprocess.TimeoutExpired) as error:
                self.failed.append(str(error))
                stop.wait(0.1)


class Clients:
    """They work within `with`."""

    def __init__(self, cluster, count):
        self.each = [Client(cluster) for _ in range(count)]

    def __enter__(self):
        self._stop = threading.Event()
        self._threads = [threading.Thread(target=client.work, args=(self._stop,)) for client in self.each]
        for thread in self._threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self._stop.set()
        for thread in self._threads:
            thread.join()

    @property
    def failed(self):
        return [words for client in self.each for words in client.failed]

    @property
    def longest_s(self):
        return max(client.longest_s for client in self.each)

    def verify(self):
        """Every tag that was accepted and not deleted pulls whole; only whole ones were deleted. Returns figures."""
        counts = {what: sum(client.counts[what] for client in self.each) for each in self.each for what in each.counts}
        pulled = [client.verify(image) for client in self.each for image in client.images]
        return f"all {len(pulled)} tags whole; " + ", ".join(f"{count} {what}" for what, count in sorted(counts.items()))
