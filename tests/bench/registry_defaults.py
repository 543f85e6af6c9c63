# SPDX-License-Identifier: GPL-2.0-or-later
"""The config.yml that `reghactl setup --tls` writes, beside Distribution's defaults on the same store.

Each configuration has a registry process of its own, with the same certificate, and they take turns in each round.
A turn pushes one large layer with PATCH, commits it with PUT, pulls it, and pulls 100 small images with a new client
for each. The client is curl, or crane for the pulls; both use HTTP/2 if the registry offers it. The output has medians,
and CPU time is that of the registry processes. "Distribution's defaults" sets only the address, the certificate, the
login and the store, and turns off redirects to the store, which clients cannot reach.

Without --cluster the store is one server in $TMPDIR, and regha does not run. With --cluster, setup's side is three
nodes with a login behind their VIP, and the other side is one more registry on the first node.
REGHA_LAB_REGISTRY=2 selects Distribution 2.8.
"""

import argparse
import collections
import contextlib
import hashlib
import io
import json
import os
import pathlib
import re
import statistics
import subprocess
import tarfile
import tempfile
import time

import ceph
import client_programs
import default_cluster
import garage
import oci
import registry
from lab import VIP
from supervisord.gc import real
from supervisord.setup.stage import ADDRESS, NODE, Stage
from waiting import wait_for

MB, SMALL_IMAGES, SMALL_LAYER_BYTES = 1_000_000, 100, 100_000
SETUP, DEFAULTS = "setup", "Distribution's defaults"
CONTAINERD_CONFIG = """version = 3
root = "{0}/containerd"
state = "{0}/containerd-state"
grpc.address = "{0}/containerd.sock"
disabled_plugins = ["io.containerd.grpc.v1.cri", "io.containerd.cri.v1.images", "io.containerd.cri.v1.runtime",
                    "io.containerd.internal.v1.opt", "io.containerd.nri.v1.nri"]
"""


class Side:
    """The registry processes `pids`, which have one configuration and serve at `address`."""

    def __init__(self, address, pids, login=()):
        self.address, self.url, self.pids, self.login = address, f"https://{address}/v2/bench", pids, login
        self.samples = collections.defaultdict(list)
        self.crane = None  # the command, if crane pulls

    def use_crane(self, directory):
        os.environ["DOCKER_CONFIG"] = str(directory)
        self.crane = [client_programs.fetch("crane", "crane") / "crane", "--insecure"]
        if self.login:
            user, password = self.login[1].split(":", 1)
            words = ["auth", "login", self.address, "--username", user, "--password-stdin"]
            subprocess.run([*self.crane, *words], input=password.encode(), capture_output=True, check=True)

    def run_crane(self, *words):
        subprocess.run([*self.crane, *words], stdout=subprocess.DEVNULL, check=True)

    def curl(self, *words, body=None):
        return subprocess.run(
            ["curl", "-sSfk", *self.login, "-H", f"Accept: {real.IMAGE}", *map(str, words)],
            input=body,
            stdout=subprocess.PIPE,
            check=True,
        ).stdout.decode()

    def locate(self, *words):
        return self.curl("-w", "%header{location}", *words)

    def cpu_seconds(self):
        fields = [pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split() for pid in self.pids]
        return sum(int(each[11]) + int(each[12]) for each in fields) / os.sysconf("SC_CLK_TCK")

    def peak_megabytes(self):
        return (
            max(
                int(re.search(r"VmHWM:\s*(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text())[1])
                for pid in self.pids
            )
            / 1000
        )

    @contextlib.contextmanager
    def measure(self, name, size=0):
        cpu, started = self.cpu_seconds(), time.monotonic()
        yield
        self.samples[f"{name} s"].append(time.monotonic() - started)
        if size:
            self.samples[f"{name} CPU s/GB"].append((self.cpu_seconds() - cpu) * 1e9 / size)

    def push_and_pull(self, path, size):
        digest = write_layer(path, size)
        with self.measure("push", size):
            location = self.locate("-X", "PATCH", "-T", path, self.locate("-X", "POST", f"{self.url}/blobs/uploads/"))
            with self.measure("commit"):
                self.curl("-X", "PUT", f"{location}&digest={digest}")
        with self.measure("pull", size):
            if self.crane:
                self.run_crane("blob", f"{self.address}/bench@{digest}")
            else:
                assert int(self.curl("-o", os.devnull, "-w", "%{size_download}", f"{self.url}/blobs/{digest}")) == size

    def push_small_image(self):
        """Returns the paths that a pull requests."""

        def upload(content, media_type):
            location = self.locate("-X", "POST", f"{self.url}/blobs/uploads/")
            self.curl(
                "-X",
                "PUT",
                "-H",
                "Content-Type: application/octet-stream",
                "--data-binary",
                "@-",
                f"{location}&digest={oci.digest(content)}",
                body=content,
            )
            return oci.descriptor(media_type, content)

        config, *layers = blobs = [
            upload(b"{}", real.CONFIG),
            *(upload(os.urandom(SMALL_LAYER_BYTES), real.LAYER) for _ in range(2)),
        ]
        manifest = json.dumps({"schemaVersion": 2, "mediaType": real.IMAGE, "config": config, "layers": layers})
        self.curl(
            "-X", "PUT", "-H", f"Content-Type: {real.IMAGE}", "--data-binary", manifest, f"{self.url}/manifests/small"
        )
        return ["manifests/small", *(f"blobs/{blob['digest']}" for blob in blobs)]

    def pull_small_image(self, paths):
        """Requests the paths in parallel, which takes more connections with HTTP/1.1. Returns the seconds."""
        started = time.monotonic()
        if self.crane:
            with tempfile.TemporaryDirectory(dir="/dev/shm") as layout:
                self.run_crane("pull", "--format", "oci", f"{self.address}/bench:small", layout)
            return time.monotonic() - started
        self.curl(
            "--parallel",
            "--no-progress-meter",
            "--fail-early",
            *(word for path in paths for word in ("-o", os.devnull, f"{self.url}/{path}")),
        )
        return time.monotonic() - started


def write_layer(path, size):
    """Each megabyte differs, so that a store can neither compress nor deduplicate the layer. Returns its digest."""
    filler, digest = os.urandom(MB - 16), hashlib.sha256()
    with open(path, "wb") as file:
        for _ in range(size // MB):
            block = os.urandom(16) + filler
            digest.update(block)
            file.write(block)
    return f"sha256:{digest.hexdigest()}"


def strip_to_defaults(config):
    """Removes the lines that setup adds by its own choice."""
    config = re.sub(r"(?m)^log:\n(  .*\n)+|^  (http2|headers):.*\n(    .*\n)*", "", config)
    return re.sub(r"(?m)^ +(multipartcopy\w+|chunksize|draintimeout):.*\n", "", config)


def start_registry(machine, config, port, environment, log):
    machine.run("tee", f"/run/bench-{port}.yml", text_in=config)
    path = registry.program()
    before = set(machine.pids(os.path.basename(path)))
    machine.spawn(
        path,
        "serve",
        f"/run/bench-{port}.yml",
        log=log,
        environment={
            "REGISTRY_HTTP_ADDR": f":{port}",
            "REGISTRY_HTTP_SECRET": "bench",
            "OTEL_TRACES_EXPORTER": "none",
            **environment,
        },
    )
    wait_for(
        "the registry",
        lambda: machine.run("curl", "-sk", f"https://127.0.0.1:{port}/v2/", check=False).returncode == 0,
        60,
        every=0.1,
    )
    return set(machine.pids(os.path.basename(path))) - before


def start_store(kind, directory, undo):
    """Returns the options and the environment that make setup use the store."""
    if kind == "directory":
        return ("--folder", "/var/lib/images"), {}
    real.Garage.parent_directory, real.Garage.durable = directory, True
    server = undo.enter_context(
        {
            "minio": lambda: real.Minio(directory),
            "garage": lambda: real.Garage(garage.find()),
            "ceph": lambda: real.Ceph(ceph.find()),
        }[kind]()
    )
    options = ("--s3", f"http://127.0.0.1:{server.port}", "--access-key", server.access_key)
    return options + (("--garage-config", server.config) if kind == "garage" else ()), {
        "REGHA_SECRET_KEY": server.secret_key
    }


def start_single_machine(options, directory, undo):
    stage = Stage(directory, options.programs.resolve())
    undo.callback(stage.machine.switch_off)
    stage.begin()
    stage.machine.run("rm", "-r", "/run/systemd", "/etc/default/minio")  # so that setup only writes the files
    undo.enter_context(stage.machine.inside_network())
    words, environment = start_store(options.store, directory, undo)
    done = stage.setup("--yes", "--tls", "--nodes", NODE, "--address", ADDRESS, *words, **environment)
    assert done.returncode == 0, done.stderr
    config = stage.read(registry.PATH)
    variants = {SETUP: (config, {})}
    if not options.alone:
        variants[DEFAULTS] = (strip_to_defaults(config), {})
    for text in options.also:
        variants[text] = (
            config,
            {
                f"REGISTRY_{key.upper().replace('.', '_')}": value
                for key, value in (pair.split("=") for pair in text.split(","))
            },
        )
    return {
        name: Side(f"127.0.0.1:{port}", start_registry(stage.machine, text, port, overrides, directory / f"{port}.log"))
        for port, (name, (text, overrides)) in enumerate(variants.items(), 5000)
    }


def start_cluster(options, directory, undo):
    os.environ["REGHA_BUILD"] = str(options.programs.resolve().parent)
    make = {"garage": default_cluster.DefaultGarageCluster, "directory": default_cluster.DefaultCluster}[options.store]
    cluster = undo.enter_context(make())
    cluster.start_and_wait()
    first, login = cluster.nodes[0], ("-u", f"{default_cluster.USER}:{cluster.password}")
    pids = [pid for node in cluster.nodes for pid in node.pids(cluster.registry.process)]
    sides = {SETUP: Side(f"{VIP}:5000", pids, login)}
    config = strip_to_defaults(first.run("cat", registry.PATH).stdout)
    sides[DEFAULTS] = Side(
        f"{first.address}:5001", start_registry(first, config, 5001, {}, directory / "5001.log"), login
    )
    undo.enter_context(cluster.client.inside_network())
    return sides


def compare(sides, options, directory):
    paths = sides[SETUP].push_small_image()
    order = list(sides.values())
    for _ in range(options.rounds):
        for side in order:
            side.push_and_pull(directory / "layer", options.megabytes * MB)
        seconds = collections.Counter()
        for _ in range(options.small):
            for side in order:
                seconds[side] += side.pull_small_image(paths)
            order.reverse()
        for side, total in seconds.items():
            side.samples[f"{options.small} small pulls s"].append(total)
        order.append(order.pop(0))
    for name, side in sides.items():
        print(f"{options.store}, {name}: peak memory {side.peak_megabytes():.0f} MB")
        for figure, samples in side.samples.items():
            ratio = statistics.median(samples) / statistics.median(sides.get(DEFAULTS, side).samples[figure])
            spread = f"{min(samples):.2f} to {max(samples):.2f}"
            print(f"  {figure:18} {statistics.median(samples):6.2f} ({spread}), ratio {ratio:.2f}")


def write_image_archive(path, size):
    """Writes an OCI archive with one layer, which is never held in memory. Returns the layer's digest."""
    layer_path = path.with_name("layer")
    layer = {"mediaType": real.LAYER, "digest": write_layer(layer_path, size), "size": size}
    with tarfile.open(path, "w") as archive:

        def add(value, media_type=None, name=None):
            content = json.dumps(value).encode()
            member = tarfile.TarInfo(name or "blobs/" + oci.digest(content).replace(":", "/"))
            member.size = len(content)
            archive.addfile(member, io.BytesIO(content))
            return oci.descriptor(media_type, content)

        archive.add(layer_path, "blobs/" + layer["digest"].replace(":", "/"))
        config = add({"architecture": "amd64", "os": "linux"}, real.CONFIG)
        manifest = add({"schemaVersion": 2, "mediaType": real.IMAGE, "config": config, "layers": [layer]}, real.IMAGE)
        add({"schemaVersion": 2, "manifests": [manifest]}, name="index.json")
        add({"imageLayoutVersion": "1.0.0"}, name="oci-layout")
    return layer["digest"]


def push_with_containerd(side, size, directory, undo):
    """Pushes one large layer with containerd 2, which gives up if a commit takes 30 s. Returns the seconds."""
    programs, socket = pathlib.Path(client_programs.build(*client_programs.CONTAINERD)), directory / "containerd.sock"
    (directory / "containerd.toml").write_text(CONTAINERD_CONFIG.format(directory))
    daemon = subprocess.Popen([programs / "containerd", "--config", directory / "containerd.toml", "-l", "error"])
    undo.callback(daemon.wait)
    undo.callback(daemon.terminate)
    wait_for("containerd", socket.exists, 60, every=0.1)

    def ctr(*words):
        subprocess.run([programs / "ctr", "--address", socket, *words], check=True, stdout=subprocess.PIPE)

    name, digest = f"{side.address}/bench:large", write_image_archive(directory / "image.tar", size)
    ctr("images", "import", "--local", "--no-unpack", "--index-name", name, directory / "image.tar")
    started = time.monotonic()
    ctr("images", "push", "--local", "--skip-verify", name)
    seconds = time.monotonic() - started
    assert f"content-length: {size}" in side.curl("--head", f"{side.url}/blobs/{digest}").lower()
    return seconds


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("programs", type=pathlib.Path)
    parser.add_argument("store", choices=real.STORES)
    parser.add_argument("--megabytes", type=int, default=200, help="size of the large layer")
    parser.add_argument("--small", type=int, default=SMALL_IMAGES, help="number of small pulls in each round")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--cluster", action="store_true", help="only with garage or directory")
    parser.add_argument("--alone", action="store_true", help="leave out Distribution's defaults")
    parser.add_argument("--crane", action="store_true", help="pull with crane instead of curl")
    parser.add_argument("--containerd", action="store_true", help="also push the large layer with containerd 2")
    parser.add_argument(
        "--also",
        action="append",
        default=[],
        metavar="KEY=VALUE,...",
        help="also measure setup's file with these changes, such as storage.s3.chunksize=33554432",
    )
    options = parser.parse_args()
    if options.cluster and (options.store not in ("garage", "directory") or options.alone or options.also):
        parser.error("--cluster needs garage or directory, and excludes --alone and --also")
    if options.cluster and options.containerd:
        parser.error("--cluster excludes --containerd")
    with contextlib.ExitStack() as undo:
        directory = pathlib.Path(undo.enter_context(tempfile.TemporaryDirectory(prefix="regha-bench-")))
        directory.chmod(0o755)
        sides = (start_cluster if options.cluster else start_single_machine)(options, directory, undo)
        if options.crane:
            for side in sides.values():
                side.use_crane(directory)
        compare(sides, options, directory)
        if options.containerd:
            seconds = push_with_containerd(sides[SETUP], options.megabytes * MB, directory, undo)
            print(f"containerd pushed {options.megabytes} MB in {seconds:.0f} s")


if __name__ == "__main__":
    main()
