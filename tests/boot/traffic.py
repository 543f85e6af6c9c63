# SPDX-License-Identifier: GPL-2.0-or-later
"""A registry client that pushes and pulls without retries, from a network namespace, and records each failure."""
import concurrent.futures
import ctypes
import http.client
import json
import os
import ssl
import threading
import time
import urllib.parse

from oci import MANIFEST_TYPE, descriptor
from registry_client import authorization
from waiting import wait_for

CLONE_NEWNET = 0x40000000
LAYER_BYTES = 128 * 1024
PAUSE_S = 0.1  # between two images, to leave CPU time for the cluster
TIMEOUT_S = 60


class UnexpectedResponse(Exception):
    pass


def enter_namespace(name):
    """Moves the calling thread into a network namespace."""
    with open(f"/run/netns/{name}") as namespace:
        if ctypes.CDLL(None, use_errno=True).setns(namespace.fileno(), CLONE_NEWNET) != 0:
            raise OSError(ctypes.get_errno(), f"cannot enter {name}")


def in_namespace(name, function, *arguments):
    with concurrent.futures.ThreadPoolExecutor(1, initializer=enter_namespace, initargs=(name,)) as thread:
        return thread.submit(function, *arguments).result()


class Client:
    """Opens one connection for each request, so that every node and every restart is exercised."""

    def __init__(self, namespace, address, port=5000):
        self.namespace, self.address, self.port = namespace, address, port
        self.login = None  # (user, password)
        self.tls = None  # plain HTTP until trust() is called
        self._ca_pem = ""

    def trust(self, ca_pem):
        self._ca_pem += ca_pem
        self.tls = ssl.create_default_context(cadata=self._ca_pem)

    def _connect(self, address, timeout):
        if self.tls:
            return http.client.HTTPSConnection(address, self.port, timeout=timeout, context=self.tls)
        return http.client.HTTPConnection(address, self.port, timeout=timeout)

    def _request(self, method, path, expected, body=None, content_type="application/octet-stream"):
        headers = {"Accept": MANIFEST_TYPE, "Content-Type": content_type, **authorization(self.login)}
        connection = self._connect(self.address, TIMEOUT_S)
        try:
            connection.request(method, path, body, headers)
            response = connection.getresponse()
            data = response.read()
        finally:
            connection.close()
        if response.status != expected:
            raise UnexpectedResponse(f"status {response.status} for {method} {path[:60]}: {data[:120]!r}")
        return response, data

    def _push_blob(self, repository, media_type, data):
        response, _ = self._request("POST", f"/v2/{repository}/blobs/uploads/", 202)
        location, blob = urllib.parse.urlsplit(response.headers["Location"]), descriptor(media_type, data)
        self._request("PUT", f"{location.path}?{location.query}&digest={blob['digest']}", 201, data)
        return blob

    def push(self, repository, tag):
        config = json.dumps({"architecture": "amd64", "os": "linux", "id": os.urandom(8).hex()}).encode()
        manifest = {"schemaVersion": 2, "mediaType": MANIFEST_TYPE,
                    "config": self._push_blob(repository, "application/vnd.oci.image.config.v1+json", config),
                    "layers": [self._push_blob(repository, "application/vnd.oci.image.layer.v1.tar",
                                               os.urandom(LAYER_BYTES))]}
        self._request("PUT", f"/v2/{repository}/manifests/{tag}", 201, json.dumps(manifest).encode(), MANIFEST_TYPE)

    def pull(self, repository, tag):
        manifest = json.loads(self._request("GET", f"/v2/{repository}/manifests/{tag}", 200)[1])
        for blob in (manifest["config"], *manifest["layers"]):
            data = self._request("GET", f"/v2/{repository}/blobs/{blob['digest']}", 200)[1]
            if descriptor(blob["mediaType"], data) != blob:
                raise UnexpectedResponse(f"wrong content of {blob['digest']}")

    def inspect(self, login, address=None, timeout=TIMEOUT_S):
        """Returns the response to GET /v2/ with this login, and the server's certificate (DER, or None).

        The certificate is not verified, because `address` may be that of a single node.
        """
        def get():
            if self.tls:
                connection = http.client.HTTPSConnection(address or self.address, self.port, timeout=timeout,
                                                         context=ssl._create_unverified_context())
            else:
                connection = self._connect(address or self.address, timeout)
            try:
                connection.request("GET", "/v2/", headers=authorization(login))
                certificate = connection.sock.getpeercert(binary_form=True) if self.tls else None
                return connection.getresponse(), certificate
            finally:
                connection.close()
        return in_namespace(self.namespace, get)

    def status(self, login, address=None, timeout=TIMEOUT_S):
        """The status of GET /v2/ with this login, or None if there is no response."""
        try:
            return self.inspect(login, address, timeout)[0].status
        except (OSError, http.client.HTTPException):
            return None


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
