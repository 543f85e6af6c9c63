# SPDX-License-Identifier: GPL-2.0-or-later
"""Pushes and pulls tiny images with a new connection for each request, so that load balancing spreads one push."""
import hashlib
import http.client
import json
import socket

MANIFEST_TYPE = "application/vnd.oci.image.manifest.v1+json"
CONFIG = b"{}"


def digest(data):
    return "sha256:" + hashlib.sha256(data).hexdigest()


def manifest(layer):
    def descriptor(kind, data):
        return {"mediaType": f"application/vnd.oci.image.{kind}", "digest": digest(data), "size": len(data)}

    return json.dumps({"schemaVersion": 2, "mediaType": MANIFEST_TYPE, "config": descriptor("config.v1+json", CONFIG),
                       "layers": [descriptor("layer.v1.tar", layer)]}).encode()


class PushClient:
    def __init__(self, machine, host):
        self._machine, self._host = machine, host

    def request(self, method, path, body=None, content_type="application/octet-stream"):
        """Returns (status, Location header, body)."""
        connection = http.client.HTTPConnection(self._host, 5000)
        with self._machine.inside_network():
            connection.sock = socket.socket()
        try:
            connection.sock.settimeout(60)
            connection.sock.connect((self._host, 5000))
            connection.request(method, path, body, {"Content-Type": content_type, "Accept": MANIFEST_TYPE})
            response = connection.getresponse()
            return response.status, response.getheader("Location"), response.read()
        finally:
            connection.close()

    def has_blob(self, repository, data):
        return self.request("HEAD", f"/v2/{repository}/blobs/{digest(data)}")[0] == 200

    def _upload(self, repository, data):
        status, location, _ = self.request("POST", f"/v2/{repository}/blobs/uploads/")
        if status == 202:
            status, location, _ = self.request("PATCH", location, data)
        return status == 202 and self.request("PUT", f"{location}&digest={digest(data)}")[0] == 201

    def push(self, repository, tag, layer):
        """Whether the push was acknowledged. The requests are those of docker and podman, without retries."""
        return (all(self.has_blob(repository, data) or self._upload(repository, data) for data in (layer, CONFIG)) and
                self.request("PUT", f"/v2/{repository}/manifests/{tag}", manifest(layer), MANIFEST_TYPE)[0] == 201)

    def pulls(self, repository, tag, layer):
        return (self.request("GET", f"/v2/{repository}/manifests/{tag}")[2] == manifest(layer) and
                self.request("GET", f"/v2/{repository}/blobs/{digest(layer)}")[2] == layer)
