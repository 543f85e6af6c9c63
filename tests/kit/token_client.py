# SPDX-License-Identifier: GPL-2.0-or-later
"""A client of a registry with roles, which makes each request on a new connection from a machine of the lab."""

import base64
import json
import re
import ssl
import time
import urllib.parse

import oci
from registry_client import RegistryClient, authorization, send_and_close


def claims_of(token):
    return json.loads(base64.urlsafe_b64decode(token.split(".")[1] + "=="))


class TokenClient:
    """Keeps a token for its lifetime, and uses Basic if the registry demands that. `login` is USER:PASSWORD or None."""

    def __init__(self, machine, url, login, ca_file):
        self.machine, self.url, self.login = machine, url, login
        self.tls = ssl.create_default_context(cafile=ca_file)
        self.realm = None
        self.tokens = {}
        self.issued_count = 0

    def connect(self, url, address=None):
        parts = urllib.parse.urlsplit(url)
        tls = self.tls if parts.scheme == "https" else None
        return RegistryClient(self.machine, parts.netloc, tls, address=address).connect()

    def send(self, method, url, headers=None, body=None, address=None):
        _, _, host, path = url.split("/", 3)
        return send_and_close(self.connect(url, address), method, f"/{path}", body, {"Host": host} | (headers or {}))

    def basic(self):
        return authorization(self.login and self.login.split(":", 1))

    def ping(self):
        challenge = self.send("GET", self.url + "/v2/").getheader("WWW-Authenticate", "")
        self.realm = re.search('realm="([^"]*)"', challenge)[1] if challenge.startswith("Bearer") else None
        return self

    def ask(self, *scopes, address=None):
        query = urllib.parse.urlencode([("service", "regha-issuer"), *(("scope", scope) for scope in scopes)])
        return self.send("GET", f"{self.realm}?{query}", self.basic(), address=address)

    def token(self, *scopes):
        """None if the issuer refuses the login."""
        token, expiry = self.tokens.get(scopes, (None, 0))
        if time.monotonic() >= expiry:
            asked_at = time.monotonic()
            response = self.ask(*scopes)
            if response.status == 401:
                return None
            assert response.status == 200, response.body
            answer = json.loads(response.body)
            token = answer["token"]
            self.tokens[scopes] = token, asked_at + answer["expires_in"]
            self.issued_count += 1
        return token

    def request(self, method, path, scopes, body=None, headers=None):
        token = self.realm and self.token(*scopes)
        login = {"Authorization": f"Bearer {token}"} if token else self.basic()
        return self.send(method, urllib.parse.urljoin(self.url, path), {**login, **(headers or {})}, body)

    def push_blob(self, name, data, body=None):
        """`body` can be an iterator that yields `data` slowly."""
        scopes = (f"repository:{name}:pull,push",)
        response = self.request("POST", f"/v2/{name}/blobs/uploads/", scopes)
        if response.status == 202:
            response = self.request("PATCH", response.getheader("Location"), scopes, body or data)
        if response.status == 202:
            response = self.request("PUT", f"{response.getheader('Location')}&digest={oci.digest(data)}", scopes)
        return response.status

    def push(self, name, config=b"{}"):
        status = self.push_blob(name, config)
        if status != 201:
            return status
        path, scopes = f"/v2/{name}/manifests/latest", (f"repository:{name}:pull,push",)
        image = oci.image_of(config)
        return self.request("PUT", path, scopes, image.manifest, {"Content-Type": image.media_type}).status

    def get_manifest(self, name):
        return self.request(
            "GET", f"/v2/{name}/manifests/latest", (f"repository:{name}:pull",), headers={"Accept": oci.MANIFEST_TYPE}
        )

    def pull(self, name):
        return self.get_manifest(name).status

    def mount(self, name, source):
        return self.request(
            "POST",
            f"/v2/{name}/blobs/uploads/?mount={oci.digest(b'{}')}&from={source}",
            (f"repository:{name}:pull,push", f"repository:{source}:pull"),
        ).status

    def delete(self, name, digest):
        return self.request("DELETE", f"/v2/{name}/manifests/{digest}", (f"repository:{name}:*",)).status

    def catalog(self):
        return self.request("GET", "/v2/_catalog", ("registry:catalog:*",)).status
