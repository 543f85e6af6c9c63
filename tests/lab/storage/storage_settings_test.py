# SPDX-License-Identifier: GPL-2.0-or-later
"""Storage settings from the environment reach the probes, gc and the launcher of two active-active nodes.

One MinIO runs on the client's machine. The bucket, the region, temporary keys and the cache are only in the
environment, and a gateway refuses writes that do not request encryption.
"""
import http.client
import http.server
import os
import re
import threading

import pytest

import minio
import oci
import registry
from cluster import CLUSTER_KEY, Cluster
from gc_clients import Client
from lab import ADDRESSES, CLIENT, VIP
from scenario import require
from waiting import LabError, wait_for

SECONDS = 90
STORE, GATEWAY = 9000, 9001
ENVIRONMENT = f'environment = ( "REGISTRY_STORAGE_S3_BUCKET={minio.BUCKET}" ); environment_file = "/etc/regha/registry.env";'


class Gateway(http.server.BaseHTTPRequestHandler):
    """Acts like a bucket policy that requires server-side encryption."""

    def log_message(self, *_):
        pass

    def forward(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if self.command == "PUT" and "uploadId=" not in self.path and "x-amz-server-side-encryption" not in self.headers:
            self.server.refused.append(self.path)
            return self.send_error(403)
        store = http.client.HTTPConnection(CLIENT, STORE, timeout=60)
        store.request(self.command, self.path, body, {name: value for name, value in self.headers.items() if name != "Expect"})
        response = store.getresponse()
        self.send_response_only(response.status)
        for name, value in response.getheaders():
            if name.lower() not in ("transfer-encoding", "connection"):
                self.send_header(name, value)
        self.end_headers()
        self.wfile.write(response.read())
        store.close()

    do_GET = do_HEAD = do_PUT = do_POST = do_DELETE = forward


class TwoNodes(Cluster):
    def __init__(self):
        super().__init__(storage=False, nodes=("n1", "n2"))

    def _set_up(self):
        super()._set_up()
        self.client.spawn(minio.find(), "server", "--quiet", "--address", f":{STORE}", self.ram / "drive", log=self.logs / "minio.log",
                          environment={**minio.ENVIRONMENT, "MINIO_BROWSER": "off", "MINIO_UPDATE": "off",
                                       "MINIO_KMS_SECRET_KEY": "lab:" + "A" * 43 + "="})
        wait_for("the bucket", lambda: self.as_root("s3", minio.BUCKET, "-f", "-X", "PUT").returncode == 0, SECONDS, every=0.2)
        role = self.as_root("sts", "", "-d", "Action=AssumeRole&Version=2011-06-15").stdout
        keys = {name: re.search(f"<{element}>(.*?)<", role)[1] for name, element in (
            ("AWS_ACCESS_KEY_ID", "AccessKeyId"), ("AWS_SECRET_ACCESS_KEY", "SecretAccessKey"), ("AWS_SESSION_TOKEN", "SessionToken"))}
        self.variables = {**keys, "REGISTRY_STORAGE_S3_REGION": "us-east-1", "REGISTRY_STORAGE_S3_ENCRYPT": "true",
                          "REGISTRY_STORAGE_CACHE_LAYERINFO": "inmemory"}
        self.write_environment()
        with self.client.inside_network():
            self.gateway = http.server.ThreadingHTTPServer((CLIENT, GATEWAY), Gateway)
            self.gateway.refused, self.gateway.handle_error = [], lambda *_: None
            threading.Thread(target=self.gateway.serve_forever, daemon=True).start()

    def as_root(self, service, path, *options):
        return self.client.run("curl", "-s", "-m", "30", "--aws-sigv4", f"aws:amz:us-east-1:{service}", "-u",
                               f"{minio.USER}:{minio.PASSWORD}", *options, f"http://{CLIENT}:{STORE}/{path}", check=False)

    def write_environment(self, more=""):
        lines = "".join(f"{name}={value}\r\n" for name, value in self.variables.items())
        self.write("/etc/regha/registry.env", f"\ufeff{lines}{more}", 0o600, owner="docker-registry")

    def configure(self, share="true"):
        text = re.sub(r" +(region|accesskey|secretkey):.*\n", "", registry.configuration(f"http://{CLIENT}:{GATEWAY}"))
        self.write(registry.PATH, text.replace(f"bucket: {minio.BUCKET}", "bucket: placeholder"), 0o640, "docker-registry")
        nodes = ", ".join(f'{{ name = "{name}"; address = "{ADDRESSES[name]}"; }}' for name in self.names)
        self.write("/etc/regha/regha.conf", f"""nodes = ( {nodes} );
            virtual_routers = ( {{ name = "registry"; vrid = 51; addresses = ( "{VIP}" ); advert_interval = "1s"; }} );
            registries = ( {{ config = "{registry.PATH}"; {self.registry.keys} share = {share}; {ENVIRONMENT}
                              gc = {{ grace = "1s"; keep_deleted = "0s"; settle = "1s"; }}; }} );\n""")
        self.write("/etc/regha/cluster.key", CLUSTER_KEY + "\n", 0o600, owner="regha")

    def reload(self, **options):
        self.configure(**options)
        for node in self.nodes:
            node.ctl("reload")


pytestmark = pytest.mark.cluster(make=TwoNodes, start=False)


@pytest.fixture(scope="module", autouse=True)
def real_minio_and_active_active():
    if not minio.find():
        pytest.skip("needs a real MinIO")
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("REGHA_LAB_MODE", "active-active")
        yield


def test_configtest(cluster):
    def run(*prefix):
        done = cluster.nodes[0].run(*prefix, "/usr/local/sbin/reghad", "-t", check=False)
        return done.returncode, done.stdout + done.stderr
    status, text = run()
    require(status == 0 and "disables the inmemory blobdescriptor cache" in text and "without the environment_file" not in text, text)
    status, text = run("setpriv", "--reuid=regha", "--regid=docker-registry", "--clear-groups")
    require(status == 0 and "registry.env: Permission denied" in text, text)
    cluster.write_environment("export SECRET=hidden\r\n")
    try:
        status, text = run()
    finally:
        cluster.write_environment()
    require(status == 78 and f"registry.env:{len(cluster.variables) + 1}: " in text and "hidden" not in text, text)


def test_probes(cluster):
    def are_up(node):
        states = {probe["name"]: probe["health"] for probe in node.ctl_json("show", "probes")}
        return states.get("bucket") == states.get("bucket-write") == "up"
    cluster.start()
    cluster.wait_serving(SECONDS)
    wait_for("the bucket probes", lambda: all(map(are_up, cluster.nodes)), SECONDS, every=0.3)
    require(not cluster.gateway.refused, f"writes without encryption: {cluster.gateway.refused}")


def deletion_is_visible(cluster):
    """Whether n2 stops offering a blob that it has served and that was then deleted through n1."""
    content = os.urandom(100)
    path = f"/v2/app/blobs/{oci.digest(content)}"
    try:
        Client(cluster).put_blob("app", content)
    except LabError:
        return None
    first, second = cluster.nodes
    statuses = [getattr(node.http(method, 5000, path, seconds=30), "status", None)
                for node, method in ((second, "HEAD"), (first, "DELETE"), (second, "HEAD"))]
    return {(200, 202, 404): True, (200, 202, 200): False}.get(tuple(statuses))


def test_cache(cluster):
    require("disables the inmemory blobdescriptor cache" in cluster.nodes[0].log_text("regha"), "the log has no warning")
    for share in ("false", "true"):
        cluster.reload(share=share)
        wait_for(f"a visible deletion with share = {share}", lambda: deletion_is_visible(cluster), SECONDS, every=3)


def test_collect(cluster):
    outputs = []

    def attempt():
        done = cluster.nodes[0].ctl("-t", "60s", "gc", check=False, seconds=SECONDS)
        outputs.append((done.stdout + done.stderr).strip())
        return re.search("freed [1-9]", outputs[-1])
    Client(cluster).put_blob("app", b"garbage")
    try:
        wait_for("gc to free a blob", attempt, SECONDS, every=0.5)
    except LabError as error:
        raise LabError(f"{error}: {outputs[-1]}") from None
    require(not cluster.gateway.refused, f"writes without encryption: {cluster.gateway.refused}")
    return outputs[-1]
