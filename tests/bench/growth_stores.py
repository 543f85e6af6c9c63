# SPDX-License-Identifier: GPL-2.0-or-later
"""The clusters of growth.py. Each has a shortcut for adding objects, because millions of S3 requests take hours."""

import hashlib
import io
import itertools
import tarfile

import lmdb
import msgpack

from boot.first_pull import minio
from boot.recommended import ADDRESSES, DIRECTORY, RecommendedCluster
from processes import run
from waiting import wait_for

BATCH_SIZE = 20_000


def batches(objects):
    while batch := list(itertools.islice(objects, BATCH_SIZE)):
        yield batch


class GarageTable:
    """The objects in a stopped server's database. A key is the bucket's ID and the name, a value is MessagePack."""

    ID_BYTES, FORMAT_MARKER = 32, b"G2s3ob"

    def __init__(self, node):
        self._database = lmdb.open(str(node.disk.path / "meta/db.lmdb"), 1 << 40, max_dbs=100, lock=False, sync=False)
        self._table = self._database.open_db(b"object:table", create=False)

    def close(self):
        self._database.sync(True)
        self._database.close()

    def encode(self, objects):
        """Returns the rows of small objects, which take all other fields from a link that the registry has written."""
        with self._database.begin(self._table) as transaction:
            cursor = transaction.cursor()
            cursor.last()
            key, value = next(row for row in cursor.iterprev() if row[0].endswith(b"/link"))
        template, rows = msgpack.unpackb(value.removeprefix(self.FORMAT_MARKER)), []
        state = template["versions"][-1]["state"]["Complete"]
        for name, content in objects:
            metadata = state["Inline"][0] | {"size": len(content), "etag": hashlib.md5(content).hexdigest()}
            state["Inline"], template["key"] = [metadata, content], name
            template["versions"][-1]["uuid"] = hashlib.sha256(name.encode()).digest()
            rows.append((key[: self.ID_BYTES] + name.encode(), self.FORMAT_MARKER + msgpack.packb(template)))
        return rows

    def insert(self, rows):
        with self._database.begin(self._table, write=True) as transaction:
            transaction.cursor().putmulti(rows)


class OnGarage(RecommendedCluster):
    def add_objects(self, objects):
        self.on_all(lambda node: node.shell("systemctl stop garage"))
        tables = [GarageTable(node) for node in self.members]
        for batch in batches(iter(sorted(objects))):
            rows = tables[0].encode(batch)
            for table in tables:
                table.insert(rows)
        for table in tables:
            table.close()
        self.on_all(lambda node: node.shell("systemctl start garage"))


class OnMinio(RecommendedCluster):
    """The same nodes and settings, with one MinIO server and one drive on a fourth machine."""

    ACCESS_KEY, SECRET_KEY = "registry", "a-long-secret-key"
    URL = f"http://{ADDRESSES['n4']}:9000"

    def __init__(self):
        drive = "--tmpfs=/srv/minio:size=12G,nr_inodes=0"
        super().__init__(nspawn_options=[f"--bind-ro={minio()}:/usr/local/bin/minio", drive])

    def boot(self, *names):
        super().boot(*names, "n4")
        self.nodes["n1"].write("/root/secret", self.SECRET_KEY, 0o600)
        server = self.nodes["n4"]
        settings = f"-E MINIO_ROOT_USER={self.ACCESS_KEY} -E MINIO_ROOT_PASSWORD={self.SECRET_KEY} -E MINIO_UPDATE=off"
        server.shell(f"systemd-run {settings} -E HOME=/root /usr/local/bin/minio server --quiet /srv/minio")
        wait_for("MinIO", lambda: server.try_shell("exec 3<>/dev/tcp/127.0.0.1/9000")[0] == 0, 60, 0.2)
        self._curl("--retry", "10", f"{self.URL}/minio/health/cluster")

    def setup_command(self):
        store = f"--s3 {self.URL} --access-key {self.ACCESS_KEY} --secret-file /root/secret"
        return super().setup_command().replace(f"--create-store {DIRECTORY}", store)

    def _curl(self, *arguments):
        run("ip", "netns", "exec", self.lan.name, "curl", "-fsS", "--noproxy", "*", *arguments, seconds=900)

    def add_objects(self, objects):
        """MinIO unpacks an uploaded archive."""
        path = self.nodes["n4"].folder / "objects.tar"
        login = ("--aws-sigv4", "aws:amz:us-east-1:s3", "--user", f"{self.ACCESS_KEY}:{self.SECRET_KEY}")
        headers = ("-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD", "-H", "x-amz-meta-snowball-auto-extract: true")
        for batch in batches(iter(objects)):
            with tarfile.open(path, "w") as archive:
                for name, content in batch:
                    member = tarfile.TarInfo(name)
                    member.size = len(content)
                    archive.addfile(member, io.BytesIO(content))
            self._curl(*login, *headers, "--upload-file", path, f"{self.URL}/registry/")
