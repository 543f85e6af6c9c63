# SPDX-License-Identifier: GPL-2.0-or-later
"""A real Ceph gateway on loopback: one monitor, one OSD that keeps its data in memory, and radosgw.

REGHA_LAB_CEPH names the release: bookworm has Ceph 16, trixie has 18.
"""
import contextlib
import http.client
import os
import pathlib
import subprocess
import tempfile
import uuid

import garage
import unpacked
from waiting import LabError, wait_for

ACCESS_KEY, SECRET_KEY, REGION, USER = "ceph-access-key", "ceph-secret-key", "us-east-1", "registry"
RELEASE = os.environ.get("REGHA_LAB_CEPH", "bookworm")
PACKAGES = ("ceph-mon", "ceph-osd", "radosgw")


def find():
    """The directory with Ceph's programs, or None if it is not available."""
    return unpacked.find("ceph", RELEASE, PACKAGES)


def _configuration(directory, libraries, fsid, monitor_port, port):
    return f"""\
[global]
fsid = {fsid}
mon_host = v2:127.0.0.1:{monitor_port}
public_network = 127.0.0.0/8
ms_bind_msgr1 = false
auth_client_required = none
auth_cluster_required = none
auth_service_required = none
ms_mon_client_mode = crc
admin_socket =
run_dir = {directory}
crash_dir = {directory}
log_file = {directory}/$name.log
mon_cluster_log_to_file = false
plugin_dir = {libraries}/ceph
erasure_code_dir = {libraries}/ceph/erasure-code
osd_class_dir = {libraries}/rados-classes
osd_pool_default_size = 1
osd_pool_default_pg_num = 1
osd_pool_default_pg_autoscale_mode = off
osd_crush_chooseleaf_type = 0

[mon]
mon_data = {directory}/mon
mon_data_avail_crit = 0
paxos_propose_interval = 0.05

[osd]
public_addr = 127.0.0.1
cluster_addr = 127.0.0.1
osd_data = {directory}/osd
osd_objectstore = memstore
memstore_device_bytes = 4G
osd_op_queue = wpq

[client]
rgw_data = {directory}
rgw_frontends = beast endpoint=127.0.0.1:{port}
rgw_thread_pool_size = 32
rgw_override_bucket_index_max_shards = 3
"""


class Loopback(contextlib.ExitStack):
    """`with Loopback(find()) as server:` runs a gateway at `server.url`, with USER and no bucket."""

    def __init__(self, root):
        super().__init__()
        self._root = root
        self._libraries = next(root.glob("usr/lib/*/rados-classes")).parent

    def __enter__(self):
        super().__enter__()
        try:
            self._start()
        except BaseException:
            self.close()
            raise
        return self

    def _execute(self, program, *words, **options):
        argv = [*unpacked.command(self._root, program, "ceph"), *words]
        environment = {"CEPH_CONF": self.directory / "ceph.conf", "PYTHONHOME": self._root / "usr"}
        return subprocess.Popen(list(map(str, argv)), env=environment, **options)

    def run(self, *words):
        """Runs one of Ceph's tools, and returns its output."""
        with self._execute(*words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as process:
            try:
                output = process.communicate(timeout=180)[0]
            finally:
                process.kill()
        if process.returncode != 0:
            raise LabError(f"{words[0]} failed: {output[-800:]}")
        return output

    def _start_daemon(self, program, *words):
        with open(self.directory / "output", "ab") as output:
            process = self._execute(program, "-f", *words, stdout=output, stderr=output)
        self.callback(process.wait)
        self.callback(process.kill)
        self.daemons.append(process)

    def _is_ready(self):
        if any(daemon.poll() is not None for daemon in self.daemons):
            raise LabError(f"a Ceph daemon has exited: {(self.directory / 'output').read_text()[-800:]}")
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=5)
        with contextlib.suppress(OSError), contextlib.closing(connection):
            connection.request("GET", "/")
            return connection.getresponse().status == 200
        return False

    def _start(self):
        temporary = tempfile.TemporaryDirectory(prefix="regha-ceph-", dir="/dev/shm")
        self.directory = pathlib.Path(self.enter_context(temporary))
        monitor_port, self.port = garage.free_ports(2)
        self.url, self.daemons = f"http://127.0.0.1:{self.port}", []
        fsid, osd = uuid.uuid4(), uuid.uuid4()
        text = _configuration(self.directory, self._libraries, fsid, monitor_port, self.port)
        (self.directory / "ceph.conf").write_text(text)
        (self.directory / "osd").mkdir()
        self.run("monmaptool", "--create", "--fsid", fsid, "--addv", "a", f"[v2:127.0.0.1:{monitor_port}]",
                 self.directory / "monmap")
        self.run("ceph-mon", "-i", "a", "--mkfs", "--monmap", self.directory / "monmap")
        self._start_daemon("ceph-mon", "-i", "a")
        self.run("python3", self._root / "usr/bin/ceph", "osd", "new", osd)
        self.run("ceph-osd", "-i", "0", "--mkfs", "--osd-uuid", osd)
        self._start_daemon("ceph-osd", "-i", "0")
        self._start_daemon("radosgw", "-n", "client.rgw")
        wait_for("Ceph's gateway", self._is_ready, 180, every=0.2)
        self.run("radosgw-admin", "user", "create", "--uid", USER, "--display-name", USER,
                 "--access-key", ACCESS_KEY, "--secret", SECRET_KEY)
