# SPDX-License-Identifier: GPL-2.0-or-later
"""The hostile load of property_run.py: each condemned image is pushed again just as gc deletes one of its keys.

The DELETE waits for the push, races with it, or precedes it. In half of the cases the collector is also killed and
resumed. Every acknowledged push must be pullable in the end, and the images that nobody pushed must be gone.

The seed determines the images and the triggers, but not the outcome of the races.
"""

import collections
import concurrent.futures
import contextlib
import itertools
import json
import shutil
import socket
import threading
import time

import oci
from supervisord.gc import real
from supervisord.gc.intercept import DROP, intercepted
from supervisord.gc.pretended import IMAGE, INDEX, Rule, data, revision

INSTANT = 1e-9
SETTLE_S = 0.2
HOLD_MAX_S = 5  # well below the collector's timeout for a request
WAYS = ("same", "move", "retag", "upload", "mount", "digest", "index", "elsewhere")
KEYS = ("index link", "manifest data", "current link", "revision link", "layer link", "layer data")


class Redis(real.Server):
    def __init__(self, directory):
        super().__init__()
        argv = [shutil.which("redis-server"), "--bind", "127.0.0.1", "--port", str(self.port), "--save", ""]
        self.spawn([*argv, "--dir", directory], {}, directory / "redis.log", lambda: self.ask("PING") == "+PONG")

    def ask(self, command):
        with socket.create_connection(("127.0.0.1", self.port), timeout=60) as connection:
            connection.sendall(command.encode() + b"\r\n")
            return connection.recv(64).decode().strip()

    def yaml(self, version):
        address = f"addr: 127.0.0.1:{self.port}" if version == 2 else f"addrs: ['127.0.0.1:{self.port}']"
        return f"redis:\n  {address}\n"


class Requests:
    """Makes the protocol's assumption true on a busy machine: no request outlasts a wait of the collector.

    The listing that follows a wait is held until each request that may be older than the wait has ended."""

    def __init__(self):
        self._started_at, self._condition = {}, threading.Condition()

    def begin(self):
        with self._condition:
            self._started_at[token := object()] = time.monotonic()
        return token

    def end(self, token):
        with self._condition:
            del self._started_at[token]
            self._condition.notify_all()

    def wait_for_old_ones(self):
        limit = time.monotonic() - SETTLE_S / 2
        with self._condition:
            self._condition.wait_for(lambda: all(start > limit for start in self._started_at.values()))


class Refused(Exception):
    pass


class Image:
    """A manifest with one blob."""

    def __init__(self, repository, tag, layer):
        self.repository, self.tag, self.layer = repository, tag, layer
        self.manifest = self.variant("")
        self.layer_hex, self.manifest_hex = (oci.digest(text.encode())[7:] for text in (layer, self.manifest))

    def variant(self, name):
        return oci.image_of(self.layer.encode(), annotations={"variant": name}).manifest.decode()

    def index(self):
        child = oci.descriptor(IMAGE, self.manifest.encode())
        return json.dumps({"schemaVersion": 2, "mediaType": INDEX, "manifests": [child]})

    def write(self, store):
        store.layer(self.layer, self.repository)
        store.manifest(self.manifest, self.tag, self.repository)

    def keys(self):
        tag = f"repositories/{self.repository}/_manifests/tags/{self.tag}"
        return {
            "index link": f"{tag}/index/sha256/{self.manifest_hex}/link",
            "manifest data": data(self.manifest_hex),
            "current link": f"{tag}/current/link",
            "revision link": revision(self.manifest_hex, self.repository),
            "layer link": f"repositories/{self.repository}/_layers/sha256/{self.layer_hex}/link",
            "layer data": data(self.layer_hex),
        }


class Pusher:
    """Pushes as a real client does, but never retries."""

    def __init__(self, registry, requests):
        self.registry, self.requests = registry, requests

    def send(self, method, target, statuses, body="", media_type="application/octet-stream"):
        token = self.requests.begin()
        try:
            response = self.registry.request(method, target, body.encode(), media_type)
        finally:
            self.requests.end(token)
        if response.status not in statuses:
            raise Refused(response.status, method, target, response.body)
        return response

    def send_layer(self, repository, image, mounts):
        digest = f"sha256:{image.layer_hex}"
        if self.send("HEAD", f"/v2/{repository}/blobs/{digest}", (200, 404)).status == 200:
            return
        query = f"?mount={digest}&from={image.repository}" if mounts else ""
        response = self.send("POST", f"/v2/{repository}/blobs/uploads/{query}", (201, 202))
        if response.status == 202:
            self.send("PUT", f"{response.headers['Location']}&digest={digest}", (201,), image.layer)

    def push(self, image, way):
        """Returns the repository, the reference and the manifest of an acknowledged push."""
        new_tag = f"new-{image.tag}"
        repository, reference, manifest = {
            "same": (image.repository, image.tag, image.manifest),
            "move": (image.repository, image.tag, image.variant(way)),
            "retag": (image.repository, new_tag, image.manifest),
            "upload": ("second", new_tag, image.variant(way)),
            "mount": ("second", new_tag, image.variant(way)),
            "digest": (image.repository, f"sha256:{image.manifest_hex}", image.manifest),
            "index": (image.repository, new_tag, image.index()),
            "elsewhere": ("second", new_tag, image.manifest),
        }[way]
        if way not in ("retag", "index"):
            self.send_layer(repository, image, mounts=way == "mount")
        media_type = INDEX if way == "index" else IMAGE
        self.send("PUT", f"/v2/{repository}/manifests/{reference}", (201,), manifest, media_type)
        return repository, reference, manifest


def missing(registry, repository, reference, manifest):
    """What a pull of an acknowledged push does not get."""
    if registry.request("GET", f"/v2/{repository}/manifests/{reference}").body != manifest.encode():
        return [reference]
    return registry.missing(repository, reference)


Trigger = collections.namedtuple("Trigger", "image way key_name lead_s")  # The push begins lead_s before the DELETE.


class HostileCase:
    def __init__(self, rng, store, registry):
        self.rng, self.store, self.registry = rng, store, registry
        self.requests, self.lock, self.counts = Requests(), threading.Lock(), collections.Counter()
        self.pool = concurrent.futures.ThreadPoolExecutor(len(WAYS) * len(KEYS))
        self.triggers, self.pushes, self.bystanders, self.kept, self.neighbours = {}, [], [], [], []
        self.reghad, self.has_deleted, self.operations_to_crash, self.late_delete = None, False, None, None

    def add_image(self, repository, tag, layer=None):
        image = Image(repository, tag, layer or self.rng.randbytes(32).hex())
        image.write(self.store)
        return image

    def add_trigger(self, image, way, key_name):
        lead_s = self.rng.choice((HOLD_MAX_S, HOLD_MAX_S, 0, self.rng.uniform(0, 0.06), -self.rng.uniform(0, SETTLE_S)))
        self.triggers[image.keys()[key_name]] = Trigger(image, way, key_name, lead_s)

    def prepare_retention(self):
        """Returns the job. The repositories "ci/0" and "ci/1" keep a tag, and "ci/2" becomes empty."""
        self.kept += [self.add_image(f"ci/{i}", "kept") for i in range(2)]
        self.bystanders += [self.add_image(f"ci/{i}", "bystander") for i in range(2)]
        for i, (way, key_name) in enumerate(itertools.product(WAYS, KEYS)):
            self.add_trigger(self.add_image(f"ci/{self.rng.randrange(2)}", f"t{i}"), way, key_name)
        self.add_trigger(self.add_image("ci/2", "last"), self.rng.choice(WAYS), self.rng.choice(KEYS))
        return {"rules": [Rule("ci/*", 0, INSTANT, ("kept",))], "confirm": True}

    def prepare_deletion(self):
        """Returns the job. One push is enough, because it revives the whole repository."""
        images = [self.add_image("ci/0", f"t{i}") for i in range(3)]
        self.neighbours = images[1:]
        is_shared = self.rng.random() < 0.6
        if is_shared:
            self.kept.append(self.add_image("third", "kept", images[0].layer))
        key_names = [name for name in KEYS if not (is_shared and name.endswith("data"))]
        self.add_trigger(images[0], self.rng.choice((*WAYS, "digest", "digest")), self.rng.choice(key_names))
        return {"delete": "ci/0", "confirm": True}

    def push(self, trigger):
        time.sleep(max(0, -trigger.lead_s))
        return Pusher(self.registry, self.requests).push(trigger.image, trigger.way)

    def crash_if_due(self, operation, key):
        """Returns whether the collector is dead."""
        with self.lock:
            self.has_deleted |= operation == "DELETE" and not key.startswith("regha/")
            if self.has_deleted and self.operations_to_crash is not None:
                self.operations_to_crash -= 1
                if self.operations_to_crash == 0:
                    self.reghad.process.kill()
                    if operation == "DELETE" and not key.startswith("regha/") and self.rng.random() < 0.7:
                        self.late_delete = key
                return self.operations_to_crash <= 0
            return False

    def before_operation(self, operation, key):
        if operation == "LIST":
            return self.requests.wait_for_old_ones()
        trigger = self.triggers.pop(key, None) if operation == "DELETE" else None
        if trigger:
            future = self.pool.submit(self.push, trigger)
            self.pushes.append((trigger, future))
            concurrent.futures.wait([future], max(0, trigger.lead_s))
        return DROP if self.crash_if_due(operation, key) else None

    def send_late_delete(self, key, token):
        """The DELETE of the killed collector arrives while its successor runs."""
        try:
            time.sleep(self.rng.uniform(0, SETTLE_S))
            with contextlib.suppress(FileNotFoundError):
                self.store.remove(key)
        finally:
            self.requests.end(token)

    def run_collector(self, start, job, operations_to_crash=None):
        """Returns the report, or None if the collector was killed."""
        self.reghad = start()
        self.operations_to_crash = operations_to_crash
        if self.late_delete:
            self.counts["late deletions"] += 1
            self.pool.submit(self.send_late_delete, self.late_delete, self.requests.begin())
            self.late_delete = None
        with contextlib.suppress(ConnectionError):
            self.reghad.run(grace=INSTANT, settle=SETTLE_S, consistent=True, **job)
        if self.reghad.process.wait() == -9:
            self.counts["crashes"] += 1
            return None
        report = self.reghad.report
        if report and self.pushes and "the repository was kept" in report.reason:
            self.counts["kept repositories"] += 1
            self.kept += self.neighbours
        else:
            assert report and not report.reason, f"gc failed: {report} {self.reghad.offenders}"
        self.counts["restored keys"] += self.reghad.restored_keys
        return report

    def collect(self, start, job):
        operations = 6 * (len(self.triggers) + 3)
        crashes = [self.rng.randint(1, operations // 2**i) for i in range(self.rng.choice((0, 0, 1, 2)))]
        for count in (*crashes, None):
            if self.run_collector(start, job, count):
                break
            job = {"task": "resume"}
        assert "end" in self.reghad.orders, self.reghad.orders
        if job.get("task") == "resume":  # After a crash between two journals, the unused data is left to the next run.
            self.run_collector(start, {})

    def check_pushes(self):
        lost = []
        for trigger, future in self.pushes:
            try:
                pushed = future.result()
            except Refused as error:
                # 500: data vanished between two reads of one request, or a directory just before a write into it.
                assert error.args[0] in (400, 500), error
                self.counts[f"refused with {error.args[0]}"] += 1
                continue
            self.counts["acknowledged pushes"] += 1
            if gone := missing(self.registry, *pushed):
                lost.append(
                    f"{trigger.way} of {trigger.image.tag} {trigger.lead_s:.2f} s before its {trigger.key_name}: {gone}"
                )
        assert not lost, f"{len(lost)} acknowledged pushes were lost: " + "; ".join(lost[:5])

    def check_store(self):
        for image in self.kept:
            assert not missing(self.registry, image.repository, image.tag, image.manifest), "a kept image is damaged"
        left = self.store.keys() & {key for image in self.bystanders for key in image.keys().values()}
        assert not left, f"garbage was not deleted: {sorted(left)}"
        assert not self.triggers, f"gc never deleted {sorted(self.triggers)}"
        self.counts["freed images"] += len(self.bystanders)


def run(programs, rng, store, version, directory, with_redis):
    """Returns the counts of one case."""
    with contextlib.ExitStack() as stack:
        redis = stack.enter_context(Redis(directory)) if with_redis else None
        cache, more = ("  cache:\n    blobdescriptor: redis\n", redis.yaml(version)) if redis else ("", "")
        registry = stack.enter_context(real.Registry(version, store.yaml + cache, directory, more))
        case = HostileCase(rng, store, registry)
        stack.callback(case.pool.shutdown)
        job = case.prepare_deletion() if rng.random() < 0.25 else case.prepare_retention()
        if redis:
            for trigger in case.triggers.values():
                assert not registry.missing(trigger.image.repository, trigger.image.tag)
            assert redis.ask("DBSIZE") != ":0", "the registry does not use Redis"
        real.Minio.wait_for_next_second()
        try:
            with intercepted(programs, store, case.before_operation, cache + more) as start:
                case.collect(start, job)
        finally:  # A loss matters more than the collector's error.
            case.check_pushes()
        case.check_store()
        return case.counts
