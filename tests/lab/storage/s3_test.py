# SPDX-License-Identifier: GPL-2.0-or-later
"""Probes and gc reach the bucket as the real registry does: write headers, session token, virtual host, proxy."""
import contextlib
import http.client
import http.server
import re
import socket
import threading
import urllib.parse

import pytest

import minio
import registry
from cluster import CLUSTER_KEY, REGISTRY, Cluster
from lab import ADDRESSES, CLIENT, VIP
from scenario import require
from waiting import wait_for

DOMAIN = "store.test"  # resolves nowhere, except where a part adds it to /etc/hosts
GATEWAY = f"http://{CLIENT}:9001"
GARBAGE = f"docker/registry/v2/blobs/sha256/00/{'0' * 64}/data"
LINK = f"docker/registry/v2/repositories/app/_layers/sha256/{'0' * 64}/link"


class Forwarder(http.server.BaseHTTPRequestHandler):
    """Passes requests to MinIO, as a gateway or as an HTTP proxy, if the part's `rule` accepts them."""
    protocol_version = "HTTP/1.1"

    def log_message(self, *_):
        pass

    def forward(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        status, headers, content = 403, [], b"<Error><Code>AccessDenied</Code></Error>"
        if self.path.startswith("/minio/") or self.server.rule(self):
            with contextlib.closing(self.server.cluster.connect()) as store:
                store.request(self.command, re.sub("^http://[^/]*", "", self.path), body,
                              {name: value for name, value in self.headers.items() if name != "Expect"})
                response = store.getresponse()
                status, content = response.status, response.read()
                headers = [each for each in response.getheaders() if each[0] != "Transfer-Encoding"]
        self.send_response_only(status)
        for name, value in {"Content-Length": len(content), **dict(headers)}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(content)

    do_GET = do_HEAD = do_PUT = do_POST = do_DELETE = forward


class Single(Cluster):
    """One node. MinIO and the gateway run on the client's machine."""

    def __init__(self):
        super().__init__(storage=False, nodes=("n1",))

    def _set_up(self):
        super()._set_up()
        self.client.spawn(minio.require(), "server", "--quiet", "--address", ":9000", self.ram / "drive", log=self.logs / "minio.log",
                          environment={**minio.ENVIRONMENT, "MINIO_BROWSER": "off", "MINIO_UPDATE": "off", "MINIO_DOMAIN": DOMAIN,
                                       "MINIO_KMS_SECRET_KEY": "key:" + "A" * 43 + "="})
        wait_for("the bucket", lambda: self.admin("PUT", minio.BUCKET).endswith(("200", "409")), 90, every=0.5)
        with self.client.inside_network():
            self.gateway = http.server.ThreadingHTTPServer((CLIENT, 9001), Forwarder)
        self.gateway.cluster, self.gateway.handle_error = self, lambda *_: None
        threading.Thread(target=self.gateway.serve_forever, daemon=True).start()

    def restore(self):
        """Each part starts regha with its own configuration."""

    def connect(self):
        connection = http.client.HTTPConnection(CLIENT, 9000)
        with self.client.inside_network():
            connection.sock = socket.socket()
        connection.sock.connect((CLIENT, 9000))
        return connection

    def admin(self, method, path, *options, service="s3"):
        """The response body, followed by the status."""
        return self.client.run("curl", "-s", "-m", "30", "--aws-sigv4", f"aws:amz:us-east-1:{service}", "-u",
                               f"{minio.USER}:{minio.PASSWORD}", "-X", method, "-w", "%{http_code}", *options,
                               *(["-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD"] if service == "s3" else []),
                               f"http://{CLIENT}:9000/{path}", check=False).stdout

    def verify(self, yaml, rule, environment=""):
        """With this configuration the registry accepts an upload, both bucket probes are up, and gc deletes a blob."""
        node, self.gateway.rule = self.nodes[0], rule
        self.write(registry.PATH, yaml, 0o640, "docker-registry")
        self.write("/etc/regha/s3.env", environment, 0o600, owner="docker-registry")
        self.write("/etc/regha/cluster.key", CLUSTER_KEY + "\n", 0o600, owner="regha")
        self.write("/etc/regha/regha.conf",
                   f'nodes = ( {{ name = "n1"; address = "{ADDRESSES["n1"]}"; }} );\n'
                   f'virtual_routers = ( {{ name = "registry"; vrid = 51; addresses = ( "{VIP}" ); advert_interval = "200ms"; }} );\n'
                   f'registries = ( {{ config = "{registry.PATH}"; environment_file = "/etc/regha/s3.env"; '
                   f'{self.registry.keys} gc = {{ grace = "1s"; keep_deleted = "0s"; settle = "1s"; }}; }} );\n')
        for key, content in ((GARBAGE, "garbage"), (LINK, "sha256:" + "0" * 64)):
            require(self.admin("PUT", f"{minio.BUCKET}/{key}", "-d", content) == "200", f"{key} was not written")
        node.run("sh", "-c", "rm -rf /var/lib/regha* /run/regha*")  # otherwise the previous part's bundle would run
        self.start()
        try:
            self.wait_serving(60)
            upload = self.client.run("curl", "-s", "-m", "30", "-w", "%{http_code}", "-X", "POST",
                                     f"http://{REGISTRY}/v2/app/blobs/uploads/", check=False).stdout
            require(upload == "202", f"the registry itself answers {upload}")
            self.wait_for_probes(node)
            wait_for("gc to delete the blob after gc.grace", lambda: self.collects(node), 60, every=0.5)
        finally:
            node.stop(60)

    def collects(self, node):
        """gc refuses to run while a probe times out, as it may on a busy machine."""
        done = node.ctl("gc", check=False, seconds=120)
        print(done.stdout, done.stderr)
        return done.returncode == 0 and self.admin("GET", f"{minio.BUCKET}/{GARBAGE}").endswith("404")

    @staticmethod
    def wait_for_probes(node):
        def are_up():
            rows = {row["name"]: row for row in node.ctl_json("show", "probes")}
            down = [row for row in rows.values() if row["health"] == "down" and row["type"] in ("s3", "minio")]
            if down:
                print(f"down: {down}")
            return not down and all(name in rows and rows[name]["health"] == "up" for name in ("bucket", "bucket-write"))
        wait_for("both bucket probes", are_up, 60, every=0.2)


pytestmark = pytest.mark.cluster(make=Single, start=False)


def with_options(endpoint, *options):
    return registry.configuration(endpoint).replace("  s3:\n", "  s3:\n" + "".join(f"    {each}\n" for each in options))


def test_write_headers(cluster):
    wanted = {"x-amz-server-side-encryption": "aws:kms", "x-amz-server-side-encryption-aws-kms-key-id": "key",
              "x-amz-acl": "bucket-owner-full-control", "x-amz-storage-class": "REDUCED_REDUNDANCY"}
    cluster.verify(with_options(GATEWAY, "encrypt: true", "keyid: key", "objectacl: bucket-owner-full-control",
                                "storageclass: REDUCED_REDUNDANCY"),
                   lambda request: request.command != "PUT" or "uploadId" in request.path or all(
                       request.headers[name] == wanted[name] for name in wanted))


def test_content_md5(cluster):
    """Amazon requires the header for buckets with default retention, except on a copy. MinIO only verifies it."""
    cluster.verify(registry.configuration(GATEWAY),
                   lambda request: request.command != "PUT" or "Content-MD5" in request.headers
                   or "x-amz-copy-source" in request.headers)


def test_session_token(cluster):
    role = cluster.admin("POST", "", "-d", "Action=AssumeRole&Version=2011-06-15&DurationSeconds=3600", service="sts")
    names = {"AWS_ACCESS_KEY_ID": "AccessKeyId", "AWS_SECRET_ACCESS_KEY": "SecretAccessKey", "AWS_SESSION_TOKEN": "SessionToken"}
    cluster.verify(re.sub(" +accesskey.*\n.*\n", "", registry.configuration(GATEWAY)), lambda request: True,
                   "".join(f"{name}={re.search(f'<{element}>(.*?)<', role)[1]}\n" for name, element in names.items()))


def test_virtual_host(cluster):
    host = f"{minio.BUCKET}.{DOMAIN}"
    if cluster.registry.version == 2:
        pytest.skip("only Distribution 3 uses virtual-host style with an endpoint")
    hosts = (cluster.nodes[0].etc / "hosts").read_text()
    cluster.write("/etc/hosts", f"{hosts}\n{CLIENT} {DOMAIN} {host}\n")
    try:
        cluster.verify(registry.configuration(f"http://{DOMAIN}:9001").replace("forcepathstyle: true", "forcepathstyle: false"),
                       lambda request: request.headers["Host"] == f"{host}:9001")
    finally:
        cluster.write("/etc/hosts", hosts)


def test_proxy(cluster):
    """The proxy could deliver a DELETE late, so MinIO itself must reject one after the pause."""
    deletes = []

    def record(request):
        if request.command == "DELETE" and GARBAGE in request.path:
            deletes.append(request.path)
        return request.path.startswith(f"http://{DOMAIN}:9000/")

    def is_expired():
        with contextlib.closing(cluster.connect()) as store:
            store.request("DELETE", re.sub("^http://[^/]*", "", deletes[0]), headers={"Host": f"{DOMAIN}:9000"})
            return b"expired" in store.getresponse().read()

    cluster.verify(registry.configuration(f"http://{DOMAIN}:9000"), record, f"HTTP_PROXY={CLIENT}:9001\nNO_PROXY={DOMAIN}:80\n")
    wait_for("the recorded DELETE to expire", is_expired, 60, every=0.5)
    return f"a DELETE was valid for {urllib.parse.parse_qs(deletes[0])['X-Amz-Expires'][0]} s"
