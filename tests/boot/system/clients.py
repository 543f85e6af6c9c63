# SPDX-License-Identifier: GPL-2.0-or-later
"""The clients of the whole-system test. Each is a generator that does one operation per step."""

import collections
import concurrent.futures
import contextlib
import itertools

from boot.system.history import CORRUPT, USER_EXISTS, Event
from boot.system.model import RETAINED_PREFIX
from oci import digest, make_image, make_index
from registry_client import REQUEST_ERRORS, ContentError, HungUp, StatusError
from waiting import wait_for

PROBE_KEY, PROBE_TIMEOUT_S = "base/probe:1", 3
PASSWORD = "password-of-every-user"
LOGIN_ADDRESS = "10.0.0.201"  # The issuer limits failed logins by address.
VERSIONS = ("1", "1.2", "1.2.1", "1.2.10", "2", "2-dev")  # Most are a prefix of another.
IDLE_CONNECTION_COUNT, RECYCLED_IMAGE_COUNT = 30, 3
MANIFEST_OPERATIONS = {"GET": "pull-manifest", "PUT": "push-manifest"}
PUSH_STEPS = ("POST", "PUT .*/blobs/", "PUT .*/manifests/")


class Clients:
    def __init__(self, client, history):
        self.client, self.history = client.using(observe=self._record_manifest_request), history
        self.images = {}  # the latest one of each tag
        self.users = []
        self.large_repositories = []

    @contextlib.contextmanager
    def _record_manifest_request(self, exchange):
        operation = MANIFEST_OPERATIONS.get(exchange.method) if "/manifests/" in exchange.path else None
        with self.history.record("request", operation) if operation else contextlib.nullcontext() as event:
            yield exchange
            if event:
                event.value = exchange.status

    @contextlib.contextmanager
    def _request(self, *fields, absent_status=None):
        with self.history.record(*fields) as event:
            try:
                yield event
            except ContentError as error:
                event.value, event.detail = CORRUPT, str(error)
            except StatusError as error:
                if error.status == absent_status:
                    event.detail = str(error)
                else:
                    event.error, event.status = str(error), error.status
            except REQUEST_ERRORS as error:
                event.error = repr(error)

    def push(self, name, key, image, mount_from=None):
        self.images[key] = image
        with self._request("write", name, key, image.digest):
            self.client.push(*key.split(":"), image, mount_from)
        return self.pull(key)

    @contextlib.contextmanager
    def writing_tags(self, repository, tags, image):
        """The block writes these tags past the registry. They are too many to pull, so the clients only list them."""
        start = self.history.now()
        yield
        end = self.history.now()
        self.history.events += [Event("write", "fill", f"{repository}:{tag}", image.digest, start, end) for tag in tags]
        self.large_repositories.append(repository)

    def list_tags(self, repository):
        with self._request("list", "list", repository) as event:
            event.value = self.client.tags(repository)
        return event

    def delete(self, key):
        with self._request("write", "delete", key) as event:
            self.client.delete(key.partition(":")[0], self.images[key].digest)
        if event.status == 404:
            event.kind = "refusal"
        return event

    def pull(self, key):
        with self._request("read", "pull", key, absent_status=404) as event:
            event.value = self.client.pull(*key.split(":"))
        return event

    def log_in(self, user):
        with self._request("read", "login", f"user {user}", absent_status=401) as event:
            self.client.using(login=(user, PASSWORD), source=LOGIN_ADDRESS).resolve(*PROBE_KEY.split(":"))
            event.value = USER_EXISTS

    def _follow_up(self, generator, team, builds):
        key, action = generator.choice(builds), generator.choice(("delete", "repeat", "mount", "move"))
        if action == "delete":
            self.delete(key)
        elif action == "repeat":
            self.push("repeat", key, self.images[key])
        elif action == "mount":
            self.push("mount", key.replace(RETAINED_PREFIX, "release/"), self.images[key], key.partition(":")[0])
        else:
            tag = generator.choice(("latest", "latest-dev"))
            self.push("move", f"release/{team}:{tag}", make_image(str(generator.random())))

    def writer(self, generator, team):
        """Fills one repository after another, so that retention must leave the newest tags of each for good."""
        builds = []
        for project in itertools.count():
            for version in generator.sample(VERSIONS, len(VERSIONS)):
                key = f"{RETAINED_PREFIX}{team}{project}:{version}"
                builds.append(key)
                if generator.random() < 0.25:
                    yield self.push("index", key, make_index(key))
                else:
                    yield self.push("push", key, make_image(key))
                yield self._follow_up(generator, team, builds[-generator.choice((3, 18)) :])

    def recycler(self, is_deleted):
        """Deletes images, and pushes each again as soon as `is_deleted` finds that gc has deleted its own layer."""
        waiting = collections.deque()
        for number in itertools.count():
            key = f"base/recycled:{number:05}"
            if len(waiting) < RECYCLED_IMAGE_COUNT:
                if self.push("push", key, make_image(key)).value and not self.delete(key).error:
                    waiting.append(self.images[key])
            elif is_deleted(digest(waiting[0].blobs[-1])):
                self.push("recycle", key, waiting.popleft())
            yield

    def _cancel(self, generator, pattern, write, command):
        """`write` is the name, the key and the value. A write without an answer may take effect or not."""
        client = self.client.using(hang_up=(pattern, 0.3 * generator.random() ** 3))
        with self._request("write", *write):
            try:
                command(client)
            except HungUp:
                with self.history.record("hang-up", *write):
                    raise

    def _cancel_push(self, generator, key, image, mount_from=None):
        pattern, name = ("POST", "cancelled-mount") if mount_from else (generator.choice(PUSH_STEPS), "cancelled-push")
        arguments = (*key.split(":"), image, mount_from)
        self._cancel(generator, pattern, (name, key, image.digest), lambda client: client.push(*arguments))

    def canceller(self, generator):
        """Hangs up in a push and a mount beside a client with the same image, and then in the copy's deletion."""
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            for number in itertools.count():
                original, copy = f"base/cancelled:{number:05}", f"release/cancelled:{number:05}"
                image = make_image(original, annotations={"padding": "x" * generator.choice((0, 3072))})
                for name, key, mount_from in ("push", original, None), ("mount", copy, "base/cancelled"):
                    second_client = pool.submit(self.push, name, key, image, mount_from)
                    self._cancel_push(generator, key, image, mount_from)
                    yield second_client.result()
                write, target = ("cancelled-delete", copy), ("release/cancelled", image.digest)
                self._cancel(generator, "DELETE", write, lambda client: client.delete(*target))
                yield self.pull(original)

    def idler(self):
        """Like containerd, it keeps each connection open after a small request."""
        connections = collections.deque()
        try:
            while True:
                with self._request("idle", "connection"):
                    connections.append(self.client.connect())
                    connections[-1].request("GET", "/v2/")
                    connections[-1].getresponse().read()
                if len(connections) > IDLE_CONNECTION_COUNT:
                    connections.popleft().close()
                yield
        finally:
            for connection in connections:
                connection.close()

    def reader(self, generator):
        while True:
            yield self.pull(generator.choice(list(self.images)))
            key = generator.choice(list(self.images)[-20:])
            yield self.pull(key)
            self.list_tags(key.partition(":")[0])
            if self.users:
                yield self.log_in(generator.choice(self.users[-3:]))

    def lister(self):
        for repository in itertools.cycle(self.large_repositories):
            yield self.list_tags(repository)

    def prober(self):
        while True:
            with self._request("read", "probe", PROBE_KEY, absent_status=404) as event:
                event.value = self.client.using(timeout_s=PROBE_TIMEOUT_S).resolve(*PROBE_KEY.split(":"))
            yield

    def read_everything(self):
        """The last attempt for each tag is its final read."""
        for key in self.images:
            for _ in range(5):
                read = self.pull(key)
                if not read.error:
                    break
                wait_for("the end of an outage", lambda: not self.pull(PROBE_KEY).error, 90, 1)
            read.name = "final"
        for repository in self.large_repositories:
            self.list_tags(repository)
        for user in self.users[-3:]:
            self.log_in(user)
