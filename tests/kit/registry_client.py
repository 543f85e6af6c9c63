# SPDX-License-Identifier: GPL-2.0-or-later
"""The registry client of the tests. It answers a login challenge, and repeats no other request."""

import base64
import contextlib
import dataclasses
import http.client
import json
import re
import socket
import ssl
import types
import urllib.parse

import kernel
from oci import INDEX_TYPE, MANIFEST_TYPE, digest

LOGINS_MAX = 5


class StatusError(Exception):
    def __init__(self, status, text, body=b""):
        super().__init__(f"status {status} for {text}" + (f": {body[:400]!r}" if body else ""))
        self.status, self.body = status, body


class ContentError(Exception):
    """The bytes do not match their digest."""


class HungUp(ConnectionAbortedError):
    """The client has cancelled its command."""


CONNECTION_ERRORS = (OSError, http.client.HTTPException)
REQUEST_ERRORS = (*CONNECTION_ERRORS, StatusError)


def authorization(login):
    return {"Authorization": "Basic " + base64.b64encode(":".join(login).encode()).decode()} if login else {}


def send_and_close(connection, method, path, body=None, headers=None):
    """Returns the response, with its content in `body`."""
    with contextlib.closing(connection):
        connection.request(method, path, body, headers or {})
        response = connection.getresponse()
        response.body = response.read()
    return response


@dataclasses.dataclass(frozen=True)
class RegistryClient:
    """Each method is one command of a user, with a new connection and a new token. Any thread may call it."""

    network: object  # A machine, the name of a network namespace, or None for the caller's own network.
    host: str
    tls: ssl.SSLContext | None = None
    login: tuple = ()  # The user and the password.
    timeout_s: float = 60
    source: str = ""
    address: str = ""  # Connections go here, but the certificate must match the host.
    connect_timeout_s: float | None = None  # By default timeout_s.
    receive_buffer_bytes: int = 0  # A small buffer makes the server notice a slow reader.
    reuses_connection: bool = True  # Otherwise each request has its own.
    answers_challenge: bool = True  # Otherwise each request has the Basic login, and status 401 is final.
    follows_redirects: bool = False  # To the store, which gets no login.
    hang_up: tuple = ()  # A pattern for "METHOD PATH", and the seconds for which such a request waits for its answer.
    observe: object = contextlib.nullcontext  # Encloses each request, and gets an object with its method and path.

    def using(self, **changes):
        return dataclasses.replace(self, **changes)

    def address_of(self, name):
        return self.address or name

    def _inside_network(self):
        if isinstance(self.network, str):
            return kernel.inside_network(self.network)
        return self.network.inside_network() if self.network else contextlib.nullcontext()

    def connect(self, host=None):
        if self.tls:
            connection = http.client.HTTPSConnection(host or self.host, context=self.tls)
        else:
            connection = http.client.HTTPConnection(host or self.host)
        connection.auto_open = False  # A second connection would be opened outside the namespace.
        address = self.address_of(connection.host)
        with self._inside_network():
            plain = socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET)
        with plain:  # The connection takes over its descriptor, unless a step fails.
            plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            if self.receive_buffer_bytes:
                plain.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, self.receive_buffer_bytes)
            if self.source:
                plain.bind((self.source, 0))
            plain.settimeout(self.connect_timeout_s or self.timeout_s)
            plain.connect((address, connection.port))
            plain.settimeout(self.timeout_s)
            connection.sock = self.tls.wrap_socket(plain, server_hostname=connection.host) if self.tls else plain.dup()
        return connection

    def certificate(self):
        """The server's, in DER."""
        with contextlib.closing(self.connect()) as connection:
            return connection.sock.getpeercert(binary_form=True)

    def send(self, method, path, body=None, headers=None):
        """Sends exactly this request, without the login. Returns the response, with its content in `body`."""
        return send_and_close(self.connect(), method, path, body, headers)

    def command(self, repository=""):
        return Command(self, repository)

    def request(self, method, path, *statuses, **options):
        with self.command() as command:
            return command.request(method, path, *statuses, **options)

    def push(self, repository, tag, image, mount_from=None):
        with self.command(repository) as command:
            command.push(tag, image, mount_from)

    def pull(self, repository, reference):
        """Reads and verifies the whole image, and returns its digest."""
        with self.command(repository) as command:
            return command.pull(reference)

    def resolve(self, repository, tag):
        with self.command(repository) as command:
            return digest(command.read("manifests", tag))

    def delete(self, repository, reference):
        self.request("DELETE", f"/v2/{repository}/manifests/{reference}", 202)

    def tags(self, repository):
        return json.loads(self.request("GET", f"/v2/{repository}/tags/list", 200, 404).body).get("tags") or []


class Command(contextlib.AbstractContextManager):
    """Requests that share a token. If they also share a connection, it is opened at once and must be closed."""

    def __init__(self, client, repository):
        self._client, self._base = client, f"/v2/{repository}/"
        self.headers = {"Accept": f"{MANIFEST_TYPE}, {INDEX_TYPE}"}
        if not client.answers_challenge:
            self.headers |= authorization(client.login)
        self.connection = client.connect() if client.reuses_connection else None

    def __exit__(self, *_):
        self.close()

    def close(self):
        if self.connection:
            self.connection.close()

    def _log_in(self, challenge):
        if challenge.startswith("Basic "):
            self.headers |= authorization(self._client.login)
            return
        fields = dict(re.findall(r'(\w+)="([^"]*)"', challenge))
        realm, scopes = urllib.parse.urlsplit(fields["realm"]), fields.get("scope", "").split()
        query = urllib.parse.urlencode({"service": fields["service"], "scope": scopes}, doseq=True)
        # This host cannot resolve a name in the realm. A realm without a port names a proxy, which only its own
        # clients use.
        host = realm.netloc
        if not realm.hostname[0].isdigit():
            address, _, port = self._client.host.rpartition(":")
            host = f"{address}:{realm.port or (443 if port == '443' else 5002)}"
        issuer = self._client.using(host=host)
        response = issuer.send("GET", f"{realm.path}?{query}", headers=authorization(issuer.login))
        if response.status != 200:
            raise StatusError(response.status, "the token")
        self.headers["Authorization"] = "Bearer " + json.loads(response.body)["token"]

    def _reconnect_if_closed(self):
        if not (self.connection and self.connection.sock):
            self.connection = self._client.connect()

    def _get_response(self, method, path):
        """select() would take the session tickets of a new TLS connection for the response."""
        pattern, delay_s = self._client.hang_up or (None, None)
        is_admitted = "Authorization" in self.headers or not self._client.login
        if not (pattern and is_admitted and re.match(pattern, f"{method} {path}")):
            return self.connection.getresponse()
        sock = self.connection.sock
        sock.settimeout(delay_s)
        try:
            response = self.connection.getresponse()
        except TimeoutError:
            raise HungUp(f"{method} {path[:70]}") from None
        sock.settimeout(self._client.timeout_s)
        return response

    def _exchange(self, method, path, body, headers):
        self._reconnect_if_closed()
        try:
            with self._client.observe(types.SimpleNamespace(method=method, path=path, status=None)) as exchange:
                self.connection.request(method, path, body, self.headers | headers)
                response = self._get_response(method, path)
                response.body = response.read()
                exchange.status = response.status
        finally:
            if not self._client.reuses_connection:
                self.close()
        return response

    def path_of(self, target):
        """`target` may be relative to the repository. The host of a URL is ignored."""
        return urllib.parse.urljoin(self._base, urllib.parse.urlsplit(target)._replace(scheme="", netloc="").geturl())

    def request(self, method, path, *statuses, body=None, media_type="application/octet-stream", headers=None):
        """Returns the response, with its content in `body`. Without `statuses`, it accepts every status."""
        path, headers = self.path_of(path), {"Content-Type": media_type} | (headers or {})
        response = self._exchange(method, path, body, headers)
        if response.status == 401 and self._client.answers_challenge:
            self._log_in(response.headers["WWW-Authenticate"])
            response = self._exchange(method, path, body, headers)
        if response.status == 307 and self._client.follows_redirects:
            target = urllib.parse.urlsplit(response.headers["Location"])
            response = self._client.using(host=target.netloc).send(method, f"{target.path}?{target.query}")
        if statuses and response.status not in statuses:
            raise StatusError(response.status, f"{method} {path[:70]}", response.body)
        return response

    def begin_request(self, method, path, body=None, headers=None):
        """The caller sends the rest of the body and reads the response, on `connection`."""
        self._reconnect_if_closed()
        self.connection.request(method, self.path_of(path), body, self.headers | (headers or {}))

    def has_blob(self, blob_digest):
        return self.request("HEAD", f"blobs/{blob_digest}", 200, 404).status == 200

    def start_upload(self):
        """Returns the location for the next step, as patch() does."""
        return self.request("POST", "blobs/uploads/", 202).headers["Location"]

    def mount(self, blob_digest, source):
        """Returns None, or the location of the upload that the registry has started instead."""
        response = self.request("POST", f"blobs/uploads/?from={source}&mount={blob_digest}", 201, 202)
        return response.headers["Location"] if response.status == 202 else None

    def patch(self, location, body):
        return self.request("PATCH", location, 202, body=body).headers["Location"]

    def finish_upload(self, location, blob_digest, body=None, headers=None):
        self.request("PUT", f"{location}&digest={blob_digest}", 201, body=body, headers=headers)

    def upload(self, data, mount_from=None):
        """Sends a blob in the final PUT, unless it can be mounted. Returns its digest."""
        blob_digest = digest(data)
        if location := self.mount(blob_digest, mount_from) if mount_from else self.start_upload():
            self.finish_upload(location, blob_digest, data)
        return blob_digest

    def put_manifest(self, reference, manifest, media_type=MANIFEST_TYPE):
        return self.request("PUT", f"manifests/{reference}", 201, body=manifest, media_type=media_type)

    def push(self, reference, image, mount_from=None):
        """Skips the blobs that the registry claims to have, as every real client does."""
        for blob in image.blobs:
            if not self.has_blob(digest(blob)):
                self.upload(blob, mount_from)
        for child in image.children:
            self.push(child.digest, child, mount_from)
        self.put_manifest(reference, image.manifest, image.media_type)

    def begin_download(self, blob_digest):
        """Returns the response with its body unread."""
        self.request_blob(blob_digest, "HEAD").read()
        return self.request_blob(blob_digest)

    def request_blob(self, blob_digest, method="GET"):
        """Like begin_download(), without the HEAD. It renews a token that expires while the request waits."""
        for _ in range(LOGINS_MAX):
            self.begin_request(method, f"blobs/{blob_digest}")
            response = self.connection.getresponse()
            if response.status != 401 or not self._client.answers_challenge:
                break
            response.read()
            self._log_in(response.headers["WWW-Authenticate"])
        if response.status != 200:
            raise StatusError(response.status, blob_digest)
        return response

    def read(self, kind, reference):
        data = self.request("GET", f"{kind}/{reference}", 200).body
        if reference.startswith("sha256:") and digest(data) != reference:
            raise ContentError(f"wrong image: {self._base}{kind}/{reference} has the digest {digest(data)}")
        return data

    def read_ranges(self, blob_digest, starts, length):
        """Returns the multipart body of one request for all ranges."""
        ranges = ",".join(f"{start}-{start + length - 1}" for start in starts)
        return self.request("GET", f"blobs/{blob_digest}", 206, headers={"Range": f"bytes={ranges}"}).body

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
