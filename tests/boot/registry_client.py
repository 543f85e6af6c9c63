# SPDX-License-Identifier: GPL-2.0-or-later
"""Generated images, and a client that verifies certificates, answers the login challenge and never retries."""

import contextlib
import dataclasses
import hashlib
import http.client
import json
import random
import re
import ssl
import types
import urllib.parse

from boot.traffic import MANIFEST_TYPE, authorization, descriptor, in_namespace

INDEX_TYPE = "application/vnd.oci.image.index.v1+json"
BASE_LAYER_COUNT = 8
LOGINS_MAX = 5
LAYER_BYTES = 12_000  # Garage keeps objects of up to 3 KiB in its metadata.


class StatusError(Exception):
    def __init__(self, status, text):
        super().__init__(f"status {status} for {text}")
        self.status = status


class ContentError(Exception):
    """The bytes do not match their digest."""


class HungUp(ConnectionAbortedError):
    """The client has cancelled its command."""


REQUEST_ERRORS = (OSError, http.client.HTTPException, StatusError)


def digest(data):
    return "sha256:" + hashlib.sha256(data).hexdigest()


@dataclasses.dataclass(frozen=True)
class Image:
    media_type: str
    manifest: bytes
    blobs: tuple = ()
    children: tuple = ()

    @property
    def digest(self):
        return digest(self.manifest)


def make_image(seed, layer_bytes=LAYER_BYTES, annotations=None):
    """An image with one layer of its own, on one of a few base layers."""
    generator = random.Random(seed)
    config = json.dumps({"architecture": "amd64", "os": "linux", "author": seed}).encode()
    base = random.Random(generator.randrange(BASE_LAYER_COUNT)).randbytes(LAYER_BYTES)
    layers = (base, generator.randbytes(layer_bytes))
    manifest = {
        "schemaVersion": 2,
        "mediaType": MANIFEST_TYPE,
        "config": descriptor("application/vnd.oci.image.config.v1+json", config),
        "layers": [descriptor("application/vnd.oci.image.layer.v1.tar", layer) for layer in layers],
    }
    if annotations:
        manifest["annotations"] = annotations
    return Image(MANIFEST_TYPE, json.dumps(manifest).encode(), blobs=(config, *layers))


def make_index(seed):
    children = {name: make_image(f"{seed} {name}") for name in ("amd64", "arm64")}
    entries = [
        descriptor(MANIFEST_TYPE, child.manifest) | {"platform": {"architecture": name, "os": "linux"}}
        for name, child in children.items()
    ]
    index = {"schemaVersion": 2, "mediaType": INDEX_TYPE, "manifests": entries}
    return Image(INDEX_TYPE, json.dumps(index).encode(), children=tuple(children.values()))


@dataclasses.dataclass(frozen=True)
class RegistryClient:
    """Each method is one command of a user, with a new connection and a new token. Any thread may call it."""

    namespace: str
    host: str
    tls: ssl.SSLContext
    login: tuple
    timeout_s: float = 60
    source: str = ""
    reuses_connection: bool = True
    hang_up: tuple = ()  # A pattern for "METHOD PATH", and the seconds for which such a request waits for its answer.
    observe: object = contextlib.nullcontext  # Encloses each request, and gets an object with its method and path.

    def using(self, **changes):
        return dataclasses.replace(self, **changes)

    def connect(self, host):
        connection = http.client.HTTPSConnection(
            host, timeout=self.timeout_s, context=self.tls, source_address=(self.source, 0)
        )
        connection.auto_open = False  # A second connection would be opened outside the namespace.
        in_namespace(self.namespace, connection.connect)
        return connection

    def _command(self, repository):
        return contextlib.closing(Command(self, repository))

    def push(self, repository, tag, image, mount_from=None):
        with self._command(repository) as command:
            command.push(tag, image, mount_from)

    def pull(self, repository, reference):
        """Reads and verifies the whole image, and returns its digest."""
        with self._command(repository) as command:
            return command.pull(reference)

    def resolve(self, repository, tag):
        with self._command(repository) as command:
            return digest(command.read("manifests", tag))

    def delete(self, repository, reference):
        with self._command(repository) as command:
            command.request("DELETE", f"manifests/{reference}", 202)

    def tags(self, repository):
        with self._command(repository) as command:
            return json.loads(command.request("GET", "tags/list", 200, 404).body).get("tags") or []


class Command:
    def __init__(self, client, repository):
        self._client, self._base = client, f"/v2/{repository}/"
        self._headers = {"Accept": f"{MANIFEST_TYPE}, {INDEX_TYPE}"}
        if not client.reuses_connection:
            self._headers["Connection"] = "close"
        self._connection = client.connect(client.host)

    def close(self):
        self._connection.close()

    def _log_in(self, challenge):
        if challenge.startswith("Basic "):
            self._headers |= authorization(self._client.login)
            return
        fields = dict(re.findall(r'(\w+)="([^"]*)"', challenge))
        realm = urllib.parse.urlsplit(fields["realm"])
        query = urllib.parse.urlencode({"service": fields["service"], "scope": fields["scope"].split()}, doseq=True)
        # This host cannot resolve a name in the realm. A realm without a port names a proxy, which only its own
        # clients use.
        host = realm.netloc
        if not realm.hostname[0].isdigit():
            address, _, port = self._client.host.rpartition(":")
            host = f"{address}:{realm.port or (443 if port == '443' else 5002)}"
        with contextlib.closing(self._client.connect(host)) as issuer:
            issuer.request("GET", f"{realm.path}?{query}", headers=authorization(self._client.login))
            response = issuer.getresponse()
            if response.status != 200:
                raise StatusError(response.status, "the token")
            self._headers["Authorization"] = "Bearer " + json.loads(response.read())["token"]

    def _reconnect_if_closed(self):
        if self._connection.sock is None:
            self._connection = self._client.connect(self._client.host)

    def _get_response_or_hang_up(self, delay_s, request):
        """select() would take the session tickets of a new TLS connection for the response."""
        sock = self._connection.sock
        sock.settimeout(delay_s)
        try:
            response = self._connection.getresponse()
        except TimeoutError:
            raise HungUp(request) from None
        sock.settimeout(self._client.timeout_s)
        return response

    def _exchange(self, method, path, body, media_type):
        self._reconnect_if_closed()
        with self._client.observe(types.SimpleNamespace(method=method, path=path, status=None)) as exchange:
            self._connection.request(method, path, body, self._headers | {"Content-Type": media_type})
            pattern, delay_s = self._client.hang_up or (None, None)
            if pattern and "Authorization" in self._headers and re.match(pattern, f"{method} {path}"):
                response = self._get_response_or_hang_up(delay_s, f"{method} {path[:70]}")
            else:
                response = self._connection.getresponse()
            response.body = response.read()
            exchange.status = response.status
        return response

    def request(self, method, path, *statuses, body=None, media_type="application/octet-stream"):
        path = urllib.parse.urljoin(self._base, path)
        response = self._exchange(method, path, body, media_type)
        if response.status == 401:
            self._log_in(response.headers["WWW-Authenticate"])
            response = self._exchange(method, path, body, media_type)
        if response.status not in statuses:
            raise StatusError(response.status, f"{method} {path[:70]}: {response.body[:200]!r}")
        return response

    def begin_download(self, blob_digest):
        """Returns the response with its body unread."""
        self.request_blob(blob_digest, "HEAD").read()
        return self.request_blob(blob_digest)

    def request_blob(self, blob_digest, method="GET"):
        """Like begin_download(), without the HEAD. It renews a token that expires while the request waits."""
        for _ in range(LOGINS_MAX):
            self._reconnect_if_closed()
            self._connection.request(method, f"{self._base}blobs/{blob_digest}", headers=self._headers)
            response = self._connection.getresponse()
            if response.status != 401:
                break
            response.read()
            self._log_in(response.headers["WWW-Authenticate"])
        if response.status != 200:
            raise StatusError(response.status, blob_digest)
        return response

    def _push_blob(self, data, mount_from):
        if self.request("HEAD", f"blobs/{digest(data)}", 200, 404).status == 200:
            return
        query = f"?from={mount_from}&mount={digest(data)}" if mount_from else ""
        upload = self.request("POST", f"blobs/uploads/{query}", 201, 202)
        if upload.status == 202:
            url = urllib.parse.urlsplit(upload.headers["Location"])
            self.request("PUT", f"{url.path}?{url.query}&digest={digest(data)}", 201, body=data)

    def push(self, reference, image, mount_from):
        for blob in image.blobs:
            self._push_blob(blob, mount_from)
        for child in image.children:
            self.push(child.digest, child, mount_from)
        self.request("PUT", f"manifests/{reference}", 201, body=image.manifest, media_type=image.media_type)

    def read(self, kind, reference):
        data = self.request("GET", f"{kind}/{reference}", 200).body
        if reference.startswith("sha256:") and digest(data) != reference:
            raise ContentError(f"wrong image: {self._base}{kind}/{reference} has the digest {digest(data)}")
        return data

    def read_ranges(self, blob_digest, starts, length):
        """Returns the multipart body of one request for all ranges."""
        self._headers["Range"] = "bytes=" + ",".join(f"{start}-{start + length - 1}" for start in starts)
        try:
            return self.request("GET", f"blobs/{blob_digest}", 206).body
        finally:
            del self._headers["Range"]

    def pull(self, reference):
        data = self.read("manifests", reference)
        manifest = json.loads(data)
        if "manifests" in manifest:
            for child in manifest["manifests"]:
                self.pull(child["digest"])
        else:
            for blob in (manifest["config"], *manifest["layers"]):
                self.read("blobs", blob["digest"])
        return digest(data)
