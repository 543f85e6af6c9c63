# SPDX-License-Identifier: GPL-2.0-or-later
"""Two lab machines whose registry stores in a real MinIO. One runs regha; the other replays an earlier release."""
import datetime
import xml.etree.ElementTree

import minio
from kept import breaks, peers_stage, speaker, stage
from lab import CLIENT
from waiting import wait_for

ENDPOINT = f"http://{CLIENT}:9000"
LOCK, UNTAGGED = (f"kept/docker/registry/v2/regha/gc-{name}" for name in ("lock", "untagged"))
ORDERS = ("ask", "close", "keep", "open")  # indexed by the first byte after the message header
SETUP_FILES = ("/etc/docker/registry/config.yml", "/etc/regha/regha.conf", "/etc/regha/cluster.key")
EPOCH = datetime.datetime.fromtimestamp(0, datetime.timezone.utc)
MILLISECOND = datetime.timedelta(milliseconds=1)


class Stage(stage.Stage):
    def configure(self):
        files = self.kept / "s3"
        self.write("/etc/docker/registry/config.yml", (files / "registry.yml").read_text())
        self.write("/etc/docker/registry/environment", (files / "environment").read_text(), 0o600,
                   owner="docker-registry")
        self.write("/etc/regha/regha.conf", breaks.read_text(files / "regha.conf").replace("gc = {", 'gc = { settle = "1s";'))
        self.write("/etc/regha/cluster.key", (self.kept / "cluster.key").read_text(), 0o600, owner="regha")

    def _set_up(self):
        super()._set_up()
        self.client.spawn(minio.find(), "server", "--quiet", "--address", ":9000", self.ram / "minio",
                          log=self.logs / "minio.log",
                          environment={**minio.ENVIRONMENT, "HOME": str(self.ram), "MINIO_UPDATE": "off"})
        wait_for("the bucket", lambda: self.s3("", "-X", "PUT", check=False).returncode == 0, 90, every=0.2)

    def s3(self, path, *options, **more):
        return self.client.run("curl", "-sSf", "--aws-sigv4", "aws:amz:us-east-1:s3", "-u",
                               f"{minio.USER}:{minio.PASSWORD}", "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD",
                               *options, f"{ENDPOINT}/{minio.BUCKET}{path}", **more)

    def get(self, key):
        self.s3(f"/{key}", "-o", self.ram / "object")
        return (self.ram / "object").read_bytes()

    def put(self, key, content, modified_ms):
        """The header is the one with which MinIO's replication preserves a modification time."""
        (self.ram / "object").write_bytes(content)
        modified = (EPOCH + modified_ms * MILLISECOND).isoformat(timespec="milliseconds")
        self.s3(f"/{key}", "-T", self.ram / "object", "-H", f"X-Minio-Source-Mtime: {modified}")

    def listing(self):
        """{key: modification time in milliseconds}"""
        page = xml.etree.ElementTree.fromstring(self.s3("?list-type=2").stdout)
        return {entry.findtext("{*}Key"):
                (datetime.datetime.fromisoformat(entry.findtext("{*}LastModified")) - EPOCH) // MILLISECOND
                for entry in page.findall("{*}Contents")}

    def setup(self, node, *options, **more):
        """Runs reghactl setup on a machine without a configuration."""
        node.run("rm", "-f", *SETUP_FILES)
        node.run("ln", "-sf", "/usr/bin/false", "/tmp/systemctl")  # the lab has no systemd
        node.run("/usr/local/sbin/reghactl", "setup", "--yes", *options, seconds=120,
                 environment={**stage.SANITIZER, "PATH": "/tmp:/usr/local/sbin:/usr/sbin:/usr/bin", **more})


class Former(peers_stage.Former):
    """Accepts every gc order. `orders`: {kind: the first one received}. `on_keep` runs before that one is accepted."""

    def __init__(self, nodes):
        self.orders, self.on_keep = {}, lambda: None
        super().__init__(nodes)
        self.requests.observer = self._observe

    def _observe(self, kind, body):
        if kind != speaker.GC or body[4] >= len(ORDERS) or ORDERS[body[4]] in self.orders:
            return
        self.orders[ORDERS[body[4]]] = body
        if ORDERS[body[4]] == "keep":
            self.on_keep()


def shown(node):
    return node.ctl_json("show", "gc")[0]


def gc(node, *options):
    """(exit status, output)"""
    done = node.ctl("-t", "120s", "gc", *options, check=False, seconds=180)
    return done.returncode, done.stdout + done.stderr


def wait_ready(nodes, node):
    """Waits until the registry serves and nothing prevents a collection."""
    nodes.wait_serving(60)
    wait_for("a successful dry run", lambda: gc(node, "--dry-run")[0] == 0, 60, every=0.2)
