# SPDX-License-Identifier: GPL-2.0-or-later
"""A real Garage: one node on loopback (`Loopback`), or three nodes of the lab (`GarageCluster`)."""
import contextlib
import fcntl
import hashlib
import itertools
import os
import pathlib
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import unittest

import cluster
import golang
import minio
import registry
from lab import VIP, say
from waiting import LabError, wait_for

# Garage accepts only keys of this form.
ACCESS_KEY, SECRET_KEY = "GK" + "1b" * 12, "4d" * 32
REGION, BUCKET = "garage", minio.BUCKET
S3_PORT, RPC_PORT, ADMIN_PORT = 3900, 3901, 3903
MISSING = "Garage is not in PATH, and micromamba did not fetch it; REGHA_GARAGE=any accepts the one of tests/check"
PACKAGE_SCRIPT = pathlib.Path(__file__).resolve().parents[2] / "etc/garage-package"
# Optimizing takes three quarters of the compile time. The hashes need it: each admin request computes Argon2.
UNOPTIMIZED_PROFILE = """\
[profile.release]
opt-level = 0
[profile.release.package]
argon2.opt-level = 3
blake2.opt-level = 3
md-5.opt-level = 3
sha2.opt-level = 3
"""
# Name: the source for etc/garage-package, and Cargo's configuration.
BUILDS = {"prebuilt": ("prebuilt", ""), "crate": ("crate", ""), "plain-crate": ("plain-crate", ""),
          "unoptimized": ("crate", UNOPTIMIZED_PROFILE), "former": ("crate", "")}
FORMER_COMMIT = "66119ef2"  # the last release with earlier patches (+regha3), which make the build "former"
# With this file, regha creates a store with any Garage, and reports no missing patches.
UNPATCHED_MARKER = "/usr/local/lib/regha/accept-unpatched-garage"
DURABLE = 'db_engine = "lmdb"\ndata_fsync = true\nmetadata_fsync = true\nmetadata_auto_snapshot_interval = "6h"'
SKIPPED = 77  # the exit status that ctest counts as a skip


def block_files(directory, min_bytes=0):
    """The complete blocks in the subdirectory `data`. A running Garage renames and deletes files there."""
    found = set()
    for path in directory.glob("data/??/??/*"):
        with contextlib.suppress(FileNotFoundError):
            if path.suffix in ("", ".zst") and path.stat().st_size >= min_bytes:
                found.add(path)
    return found


def cache_directory(build):
    """For a key of BUILDS. Another pin in etc/garage-package, another edit or a raised crate gets another directory."""
    if build == "former":
        return golang.FOLDER / f"garage-{FORMER_COMMIT}"
    source, _ = BUILDS[build]
    sha256 = re.search(rf"^{source.removeprefix('plain-').upper()}_\w*SHA256=(\w+)", PACKAGE_SCRIPT.read_text(), re.M)[1]
    if source == "crate":
        patches = sorted(PACKAGE_SCRIPT.with_name("garage-patches").glob("*.edits"))
        edits = [patch.read_text().partition("\nFile: ")[2] for patch in patches]
        updates = re.findall(r"^crate .*", PACKAGE_SCRIPT.with_name("dependency-updates").read_text(), re.M)
        sha256 = hashlib.sha256("".join((sha256, *edits, *updates)).encode()).hexdigest()
    return golang.FOLDER / f"garage-{build}-{sha256[:12]}"


def find_cached(build):
    return shutil.which("garage", path=cache_directory(build) / "bin")


def export_former_script(directory):
    archive = subprocess.check_output(["git", "archive", FORMER_COMMIT, "etc"], cwd=PACKAGE_SCRIPT.parents[1])
    subprocess.run(["tar", "-x"], input=archive, cwd=directory, check=True)
    return pathlib.Path(directory, "etc/garage-package")


def fill_cache(build):
    """Takes the program from the package that users get, and keeps that package beside the directory bin."""
    source, cargo_config = BUILDS[build]
    golang.FOLDER.mkdir(parents=True, exist_ok=True)
    with open(golang.FOLDER / "garage.lock", "w") as lock, tempfile.TemporaryDirectory(dir=golang.FOLDER) as work:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if cache_directory(build).exists():
            return
        say(f"packaging Garage with --{source}, once")
        pathlib.Path(work, ".cargo").mkdir()
        pathlib.Path(work, ".cargo/config.toml").write_text(cargo_config)
        script = [PACKAGE_SCRIPT]
        if build == "former":  # That script fails if ld.so.conf leads to a libgcc_s that is not Debian's.
            script = ["env", f"LD_LIBRARY_PATH=/lib/{os.uname().machine}-linux-gnu", export_former_script(work)]
        done = subprocess.run([*script, f"--{source}"], cwd=work, capture_output=True, text=True)
        if done.returncode != 0:
            say(done.stderr.strip()[-400:])
            return
        subprocess.run(["dpkg-deb", "--extract", done.stdout.strip(), "root"], cwd=work, check=True)
        pathlib.Path(work, done.stdout.strip()).rename(pathlib.Path(work, "root/usr", done.stdout.strip()))
        pathlib.Path(work, "root/usr").rename(cache_directory(build))


def find_or_make(build):
    if not find_cached(build) and os.geteuid() == 0:
        fill_cache(build)
    return find_cached(build)


def require(build):
    """Path of a Garage of BUILDS, which is fetched or compiled once."""
    path = find_or_make(build)
    if not path:
        raise LabError(f"etc/garage-package could not provide the Garage '{build}'")
    return path


def find_without_compiling():
    find_prebuilt = find_or_make if shutil.which("micromamba") else find_cached
    return find_cached("crate") or shutil.which("garage") or find_prebuilt("prebuilt")


def prepare():
    """Fetches or compiles the Garage that REGHA_GARAGE selects."""
    if os.environ.get("REGHA_GARAGE") == "any" and not find_without_compiling():
        find_or_make("unoptimized")
    if not find():
        raise LabError(MISSING)


def find():
    """Path of the Garage that REGHA_GARAGE selects, or None if it is not available. With CI=true that is an error."""
    selected = os.environ.get("REGHA_GARAGE")
    if not selected:
        path = find_without_compiling()
    elif selected == "any":
        path = find_without_compiling() or find_cached("unoptimized")
    elif selected in BUILDS:
        path = require(selected)
    elif os.path.isabs(selected) and selected.endswith("/garage") and shutil.which(selected):
        path = selected
    else:
        raise LabError(f"REGHA_GARAGE={selected} is not any, {', '.join(BUILDS)}, or the absolute path of a program named garage")
    if not path and os.environ.get("CI") == "true":
        raise LabError(MISSING)
    return path


def survives_cancellation():
    """Whether the selected Garage keeps an object of 3 KiB or more if a second write of it is cancelled."""
    level = re.search(r"\+regha(\d+)", subprocess.check_output([find(), "--version"], text=True))
    return bool(level) and int(level[1]) >= 4


def may_be_unpatched():
    """Unlike survives_cancellation(), this fetches and compiles nothing."""
    return os.environ.get("REGHA_GARAGE") != "crate"


def acknowledges_failed_writes():
    """Whether the selected Garage is version 2.2, which acknowledges a block that it could not write."""
    return '"version": "v2.2.' in subprocess.check_output([find(), "admin-api-schema"], text=True)


def find_or_skip(name):
    """Path of Garage. If it is not available, ends the test program `name` as skipped."""
    path = find()
    if not path:
        print(f"SKIPPED {name}: {MISSING}", flush=True)
        sys.exit(SKIPPED)
    return path


def configuration(directory, address, copies, ports=(S3_PORT, RPC_PORT, ADMIN_PORT), mode="consistent", durable=False,
                  block_size="10MiB"):
    """With `durable`, Garage has the settings of regha-storage(7), which are slow unless `directory` is in memory."""
    listen = address if address == "127.0.0.1" else "0.0.0.0"
    database = f'{DURABLE}\nblock_size = "{block_size}"' if durable else 'db_engine = "sqlite"'
    return f"""\
metadata_dir = "{directory}/meta"
data_dir = "{directory}/data"
{database}
replication_factor = {copies}
consistency_mode = "{mode}"
rpc_bind_addr = "{listen}:{ports[1]}"
rpc_public_addr = "{address}:{ports[1]}"
rpc_secret = "{'9f' * 32}"

[s3_api]
s3_region = "{REGION}"
api_bind_addr = "{listen}:{ports[0]}"

[admin]
api_bind_addr = "127.0.0.1:{ports[2]}"
"""


def initialize(runners):
    """Joins the nodes, and creates the key and the bucket. A runner runs `garage WORD...` on one node."""
    def garage(runner, *words):
        def attempt():
            done = runner(*words)
            return [done] if done.returncode == 0 else None  # An empty output is false.
        return wait_for(f"garage {' '.join(words[:2])}", attempt, 60, every=0.2)[0].stdout.strip()

    first = runners[0]
    for number, runner in enumerate(runners):
        identity = garage(runner, "node", "id", "-q")
        if runner is not first:
            garage(first, "node", "connect", identity)
        garage(first, "layout", "assign", "-z", f"zone{number}", "-c", "2G", identity[:16])
    garage(first, "layout", "apply", "--version", "1")
    garage(first, "key", "import", "--yes", "-n", "registry", ACCESS_KEY, SECRET_KEY)
    garage(first, "bucket", "create", BUCKET)
    garage(first, "bucket", "allow", "--read", "--write", "--owner", BUCKET, "--key", ACCESS_KEY)


def reserve_port():
    """Leaves a port in TIME_WAIT. For a minute the kernel assigns it to no socket, but a server with SO_REUSEADDR can bind it."""
    with socket.create_server(("127.0.0.1", 0)) as listener, socket.create_connection(listener.getsockname()) as client:
        listener.accept()[0].close()
        client.recv(1)
        return listener.getsockname()[1]


def free_ports(count):
    return [reserve_port() for _ in range(count)]


class Loopback(contextlib.ExitStack):
    """`with Loopback(find()) as server:` runs one node with BUCKET at `server.url`. Needs no root."""
    parent_directory, durable = None, False

    def __init__(self, program):
        super().__init__()
        self.program = program

    def __enter__(self):
        super().__enter__()
        try:
            self._start()
        except BaseException:
            self.close()
            raise
        return self

    def _start(self):
        self.directory = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(prefix="regha-garage-", dir=self.parent_directory)))
        self.port, self.rpc_port, self.admin_port = ports = free_ports(3)
        self.url = f"http://127.0.0.1:{self.port}"
        self.config = self.directory / "garage.toml"
        self.config.write_text(
            configuration(self.directory, "127.0.0.1", 1, ports, durable=self.durable, block_size="1MiB"))
        self.config.chmod(0o600)
        with open(self.directory / "log", "wb") as log:
            self.process = subprocess.Popen([self.program, "-c", self.config, "server"], stdout=log, stderr=log,
                                            env={"RUST_LOG": "garage=warn"})
        self.callback(self.process.wait)
        self.callback(self.process.kill)
        initialize([self.run])

    def run(self, *words):
        return subprocess.run([self.program, "-c", self.config, *words], capture_output=True, text=True, timeout=60)


class Garage:
    """The store of a `Cluster`, with a copy of each object on every node."""

    name, kind, host = "Garage", "garage", "127.0.0.1"
    port, region = S3_PORT, REGION
    settings = "consistent = true; spare_nodes = 1; "

    def __init__(self, lab):
        self._lab, self._servers = lab, {}
        self.program = find()
        if not self.program:
            raise unittest.SkipTest(MISSING)

    def start(self, node):
        node.write("/etc/garage.toml", configuration("/srv", node.address, len(self._lab.nodes), durable=True), 0o600)
        self._servers[node.name] = node.spawn(self.program, "server", log=node.log("garage"),
                                              environment={"RUST_LOG": "garage=warn,garage_net=info"})

    def start_all(self, nodes):
        for node in nodes:
            self.start(node)

    def connect_all(self):
        """Stands in for the recipe's bootstrap_peers after all nodes have restarted."""
        for node, other in itertools.combinations(self._lab.nodes, 2):
            words = (self.program, "node", "connect", other.run(self.program, "node", "id", "-q").stdout.strip())
            wait_for("garage node connect", lambda node=node, words=words: node.run(*words, check=False).returncode == 0,
                     60, every=0.3)

    def make_bucket(self, _):
        initialize([lambda *words, node=node: node.run(self.program, *words, check=False) for node in self._lab.nodes])

    def server(self, node):
        return self._servers[node.name]

    def is_ready(self, node):
        """Whether the node is connected to all others and accepts a write."""
        health = node.http("GET", ADMIN_PORT, "/health")
        return health is not None and "fully operational" in health.body and put(self, node, f"{BUCKET}/written") == "200"


def put(store, node, path):
    """The status of a signed, empty PUT to the node's own server."""
    return node.run("curl", "-s", "-m", "20", "-o", "/dev/null", "-w", "%{http_code}", "--aws-sigv4",
                    f"aws:amz:{store.region}:s3", "-u", f"{ACCESS_KEY}:{SECRET_KEY}", "-X", "PUT",
                    "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD", "-H", "Content-Length: 0",
                    f"http://127.0.0.1:{store.port}/{path}", check=False, seconds=30).stdout


class GarageCluster(cluster.Cluster):
    """Three nodes with Garage, and an active-active registry. `cluster.minio` is the store."""

    make_minio = Garage

    def __init__(self, **options):
        super().__init__(nodes=("n1", "n2", "n3"), **options)

    def configure(self, interval="100ms", registry_extra="", extra=""):
        store = self.minio
        text = registry.configuration(f"http://127.0.0.1:{store.port}").replace("us-east-1", store.region)
        self.write(registry.PATH, text.replace(minio.USER, ACCESS_KEY).replace(minio.PASSWORD, SECRET_KEY), 0o640,
                   "docker-registry")
        nodes = ", ".join(f'{{ name = "{node.name}"; address = "{node.address}"; }}' for node in self.nodes)
        mode = "" if "mode" in self.registry.keys else 'mode = "active-active"; '
        self.write("/etc/regha/regha.conf", f"""\
nodes = ( {nodes} );
virtual_routers = ( {{ name = "registry"; vrid = 51; addresses = ( "{VIP}" ); advert_interval = "{interval}"; }} );
registries = ( {{ config = "{registry.PATH}"; {mode}{self.registry.keys}{registry_extra}
                 store = {{ kind = "{store.kind}"; {store.settings}}}; }} );
{extra}""")
        self.write("/etc/regha/cluster.key", cluster.CLUSTER_KEY + "\n", 0o600, owner="regha")

    def _is_whole(self, node, running):
        return self.minio.is_ready(node)


if __name__ == "__main__":
    print(find() or sys.exit(MISSING))
