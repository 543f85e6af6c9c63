# SPDX-License-Identifier: GPL-2.0-or-later
"""A stand-in for a public registry, which records its requests. Each tag is an index of two new images."""

import base64
import contextlib
import functools
import hashlib
import http.server
import io
import json
import random
import socket
import ssl
import subprocess
import tarfile
import threading

OCI = "application/vnd.oci.image."
INDEX, MANIFEST = OCI + "index.v1+json", OCI + "manifest.v1+json"
LAYER_BYTES = 1000 * 1024


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        status, headers, body = self.server.upstream.answer(self.command, self.path, self.headers["Authorization"])
        self.send_response(status)
        for name, value in {**headers, "Content-Length": len(body)}.items():
            self.send_header(name, value)
        self.end_headers()
        if self.command == "GET":
            self.wfile.write(body)

    def do_HEAD(self):
        self.do_GET()

    def do_CONNECT(self):
        self.send_error(407)

    def log_message(self, *_):
        pass


class Upstream(contextlib.ExitStack):
    """`listen(address)` returns a listening socket in the right namespace. Without TLS, it is also an HTTP proxy."""

    def __init__(self, listen, address, layer_bytes=LAYER_BYTES):
        super().__init__()
        self.listen, self.address, self.layer_bytes = listen, address, layer_bytes
        self.tls, self.login, self.status = None, None, None
        self.realm, self.blob_status, self.blob_server = None, None, None
        self.requests, self.contents = [], {}
        self.publish = functools.cache(self._publish)

    def use_tls(self, directory, alternative_name):
        """Returns the path of the self-signed certificate."""
        command = f"""openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=upstream
            -days 36500 -addext subjectAltName={alternative_name} -keyout upstream.key -out upstream.crt"""
        subprocess.run(command.split(), cwd=directory, check=True, capture_output=True)
        return self.load_certificate(directory)

    def load_certificate(self, directory):
        """`directory` has the files of an earlier use_tls()."""
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.tls.load_cert_chain(directory / "upstream.crt", directory / "upstream.key")
        return directory / "upstream.crt"

    def start(self):
        server = http.server.ThreadingHTTPServer(self.address, Handler, bind_and_activate=False)
        server.socket.close()
        server.upstream, server.socket = self, self.listen(self.address)
        server.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if self.tls:
            # A client that loses power during its handshake must not block the accepting thread.
            server.socket = self.tls.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        self.callback(server.server_close)
        self.callback(server.shutdown)
        return self

    @contextlib.contextmanager
    def refusing(self):
        self.close()
        try:
            yield
        finally:
            self.start()

    def _add(self, media_type, content):
        data = content if isinstance(content, bytes) else json.dumps(content).encode()
        digest = "sha256:" + hashlib.sha256(data).hexdigest()
        self.contents[digest] = media_type, data
        return {"mediaType": media_type, "digest": digest, "size": len(data)}

    def _add_image(self, tag, architecture):
        archive, member = io.BytesIO(), tarfile.TarInfo("data")
        member.size = self.layer_bytes
        with tarfile.open(fileobj=archive, mode="w") as tar:
            tar.addfile(member, io.BytesIO(random.Random(tag + architecture).randbytes(member.size)))
        layer = self._add(OCI + "layer.v1.tar", archive.getvalue())
        platform = {"os": "linux", "architecture": architecture}
        rootfs = {"type": "layers", "diff_ids": [layer["digest"]]}
        config = self._add(OCI + "config.v1+json", {**platform, "rootfs": rootfs})
        manifest = {"schemaVersion": 2, "mediaType": MANIFEST, "config": config, "layers": [layer]}
        return {**self._add(MANIFEST, manifest), "platform": platform}

    def _publish(self, tag):
        images = [self._add_image(tag, architecture) for architecture in ("amd64", "arm64")]
        return self._add(INDEX, {"schemaVersion": 2, "mediaType": INDEX, "manifests": images})["digest"]

    def answer(self, method, path, authorization):
        self.requests.append((method, path))
        if self.status:
            return self.status, {}, b""
        if self.realm and authorization != "Bearer token":
            return 401, {"WWW-Authenticate": f'Bearer realm="{self.realm}",service="upstream"'}, b""
        if self.login and authorization != "Basic " + base64.b64encode(self.login.encode()).decode():
            return 401, {"WWW-Authenticate": 'Basic realm="upstream"'}, b""
        if path.startswith("/token"):
            return 200, {}, b'{"token": "token"}'
        if self.blob_status and "/blobs/" in path:
            return self.blob_status, {}, b""
        reference = path.rpartition("/")[2]
        if self.blob_server and "/blobs/" in path:
            return 307, {"Location": f"{self.blob_server}/{reference}"}, b""
        if not reference:
            return 200, {}, b"{}"
        digest = reference if ":" in reference else self.publish(reference)
        if digest not in self.contents:
            return 404, {}, b""
        media_type, data = self.contents[digest]
        return 200, {"Content-Type": media_type, "Docker-Content-Digest": digest}, data

    def count_downloads(self):
        """Of manifests and blobs. A public registry's quota counts the former."""
        return sum(method == "GET" and not path.endswith("/v2/") for method, path in self.requests)

    def pull(self, get, reference):
        """Pulls the first platform with `get(path, headers)`, which returns the body, and compares the contents."""

        def read(kind, name):
            data = get(f"/v2/library/app/{kind}/{name}", {"Accept": f"{INDEX}, {MANIFEST}"})
            is_correct = data == self.contents[name if ":" in name else self.publish(name)][1]
            assert is_correct, f"wrong image {reference}: {kind}/{name}: {data[:200]}"
            return data

        index = json.loads(read("manifests", reference))
        manifest = json.loads(read("manifests", index["manifests"][0]["digest"]))
        for blob in (manifest["config"], *manifest["layers"]):
            read("blobs", blob["digest"])
