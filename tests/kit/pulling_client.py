# SPDX-License-Identifier: GPL-2.0-or-later
"""A client of a `DefaultCluster` that answers each Basic or Bearer challenge, and repeats nothing else."""

import hashlib
import http.client
import json
import re
import socket
import urllib.parse

from cluster import REGISTRY
from images import MEDIA

TIMEOUT_S = 30


class RequestError(Exception):
    pass


class PullingClient:
    """Starts without a token, as a new `docker pull` does. Each request has a connection of its own."""

    def __init__(self, cluster, connect_timeout_s=TIMEOUT_S):
        self.cluster, self.connect_timeout_s = cluster, connect_timeout_s
        self.authorization, self.schemes = {}, set()

    def _connect(self, url):
        with self.cluster.client.inside_network():
            plain = socket.socket()
        with plain:
            plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)  # as Go's clients do
            plain.settimeout(self.connect_timeout_s)
            plain.connect((url.hostname, url.port))
            plain.settimeout(TIMEOUT_S)
            connection = http.client.HTTPConnection(url.netloc)
            connection.sock = self.cluster.tls.wrap_socket(plain, server_hostname=url.hostname)
        return connection

    @staticmethod
    def _send(connection, method, url, headers, body=None):
        connection.request(method, f"{url.path}?{url.query}", body, {"Accept": f"{MEDIA}.manifest.v1+json", **headers})
        response = connection.getresponse()
        response.body = response.read()
        return response

    def _answer(self, challenge):
        self.schemes.add(challenge.split()[0])
        if challenge.startswith("Basic"):
            return self.cluster.login
        fields = dict(re.findall(r'(\w+)="([^"]*)"', challenge))
        url = urllib.parse.urlsplit(f"{fields.pop('realm')}?{urllib.parse.urlencode(fields)}")
        connection = self._connect(url)
        try:
            response = self._send(connection, "GET", url, self.cluster.login)
        finally:
            connection.close()
        if response.status != 200:
            raise RequestError(f"the token request has status {response.status}")
        return {"Authorization": "Bearer " + json.loads(response.body)["token"]}

    def request(self, method, path, status, body=None):
        url = urllib.parse.urlsplit(urllib.parse.urljoin(f"https://{REGISTRY}", path))
        connection = self._connect(url)
        try:
            response = self._send(connection, method, url, self.authorization, body)
            if response.status == 401:
                self.authorization = self._answer(response.getheader("WWW-Authenticate"))
                response = self._send(connection, method, url, self.authorization, body)
        finally:
            connection.close()
        if response.status != status:
            raise RequestError(f"{method} {url.path} has status {response.status}")
        return response

    def pull(self, image):
        self.request("GET", f"/v2/lab/{image.name}/manifests/latest", 200)
        for digest in image.blobs:
            body = self.request("GET", f"/v2/lab/{image.name}/blobs/sha256:{digest}", 200).body
            assert hashlib.sha256(body).hexdigest() == digest, f"wrong image {image.name}"

    def upload(self, repository, data):
        location = self.request("POST", f"/v2/{repository}/blobs/uploads/", 202).getheader("Location")
        self.request("PUT", f"{location}&digest=sha256:{hashlib.sha256(data).hexdigest()}", 201, data)
