# SPDX-License-Identifier: GPL-2.0-or-later
"""etc/container, run with the commands of regha-install(7): MinIO, regha and the registry in podman containers.

Three nodes also show a failover. Without REGHA_PACKAGE, the build is packed into a package. The base image is
the Debian root of the boot tests, and MinIO's image holds only its program.
"""
import contextlib
import json
import os
import pathlib
import shutil
import ssl
import sys

import pytest

import guide
import images
import kernel
import minio
import registry
from lab import ADDRESSES, NODES, VIP, Lab
from machine import Machine
from scenario import require
from base_machine import ENVIRONMENT
from boot.nspawn_machine import codename, fresh_root
from boot.recommended import find_password
from paths import ROOT
from processes import run
from registry_client import RegistryClient
from waiting import LabError, wait_for

REGISTRY = f"{VIP}:5000"
BASE_IMAGE, MINIO_IMAGE = "docker.io/library/debian:12-slim", "localhost/minio"
VARIABLES = {"MINIO_IMAGE": MINIO_IMAGE, "ACCESS_KEY": minio.USER, "SECRET_KEY": minio.PASSWORD}
NET_ADMIN = 1 << 12
# The lab has no systemd and no cgroups of its own. Its limits may be lower than podman's defaults.
CONTAINERS_CONF = """\
[containers]
cgroups = "disabled"
default_ulimits = []
log_driver = "k8s-file"
netns = "host"
[engine]
cgroup_manager = "cgroupfs"
events_logger = "none"
lock_type = "file"
"""
STORAGE_CONF = """\
[storage]
driver = "overlay"
graphroot = "{root}"
runroot = "{run}"
[storage.options]
additionalimagestores = {others}
"""


def pack_build(lab, package):
    """A package of the programs in the build, with the real package's postinst and libraries."""
    tree = lab.ram / "package"
    run("cmake", "--install", lab.build, "--prefix", "/usr", env=ENVIRONMENT | {"DESTDIR": str(tree)})
    programs = [path for path in tree.rglob("regha*") if path.is_file() and path.read_bytes().startswith(b"\x7fELF")]
    libraries = run("dpkg-shlibdeps", "-O", *programs, cwd=ROOT, env=ENVIRONMENT, seconds=600).partition("=")[2]
    (tree / "DEBIAN").mkdir()
    shutil.copy(ROOT / "debian/postinst", tree / "DEBIAN")
    (tree / "DEBIAN/postinst").chmod(0o755)
    (tree / "DEBIAN/control").write_text("Package: regha\nVersion: 0\nArchitecture: all\nMaintainer: none\n"
                                         f"Description: test\nDepends: systemd, {libraries}")
    run("dpkg-deb", "--build", "-Znone", tree, package, env=ENVIRONMENT)


class Host(Machine):
    """A machine with podman, which takes its images from the store in which they were built."""

    def __init__(self, lab, name):
        self.lab, self.disk, self.etc = lab, lab.ram / name, lab.give_etc(name)
        for directory in ("srv/minio", "lib", "example"):
            (self.disk / directory).mkdir(parents=True)
        super().__init__(name, [["bind", str(self.etc), "/etc"], ["bind", str(self.disk / "srv"), "/srv"],
                                ["bind", str(self.disk / "lib"), "/var/lib"], ["tmpfs", "/run", "mode=755"],
                                ["tmpfs", "/dev/shm", "mode=1777"]])
        shutil.copy2(ROOT / "etc/container/run", self.disk / "example")
        (self.etc / "containers/containers.conf").write_text(CONTAINERS_CONF)
        (self.etc / "containers/storage.conf").write_text(
            STORAGE_CONF.format(root="/var/lib/containers/storage", run="/run/containers", others=[str(lab.ram / "images")]))

    def power_on(self):
        self.lab.switch_on(self, ADDRESSES[self.name])

    def shell(self, script):
        return self.run("sh", "-ec", f"cd {self.disk / 'example'}\n{script}", environment=VARIABLES, seconds=300).stdout

    def reghactl(self, *words, check=True):
        return self.run("podman", "exec", "regha", "reghactl", *words, check=check, seconds=300)


class Example:
    def __init__(self, lab, package):
        self.lab, self.package = lab, package
        self.hosts = [lab.add(Host(lab, name)) for name in lab.names]
        self.build, self.minio, self.setup, self.start, self.check = guide.blocks("CONTAINERS")
        self.kept = images.make(lab.shared, "kept", [1 << 20, 4 << 20])

    def build_images(self):
        ram, context = self.lab.ram, self.lab.ram / "context"
        shutil.copytree(ROOT / "etc/container", context)
        if self.package:
            shutil.copy(self.package, context / "regha_0.deb")
        else:
            pack_build(self.lab, context / "regha_0.deb")
        if registry.selected_version() == 3:
            shutil.copy(registry.package(), context)
        root = fresh_root(print, codename())
        # crun refuses a host with cgroups of both versions. This mount namespace is the lab's own.
        if not os.path.exists("/sys/fs/cgroup/cgroup.procs"):
            kernel.mount("none", "/sys/fs/cgroup", "cgroup2")
        (ram / "containers.conf").write_text(CONTAINERS_CONF + f'tmp_dir = "{ram}/libpod"\n')
        (ram / "storage.conf").write_text(STORAGE_CONF.format(root=ram / "images", run=ram / "images-run", others=[]))
        (ram / "registries.conf").write_text('[[registry]]\nlocation = "docker.io"\nblocked = true\n')
        program = pathlib.Path(minio.find())
        run("sh", "-ec", f"""
            tar -C {root} -c --exclude='./var/cache/apt/archives/*.deb' --exclude='./dev/*' . | podman import - {BASE_IMAGE}
            tar -C {program.parent} -ch {program.name} |
                podman import --change 'ENTRYPOINT ["/{program.name}"]' - {MINIO_IMAGE}
            {self.build}""", cwd=context, seconds=1800,
            env=ENVIRONMENT | {"CONTAINERS_CONF": str(ram / "containers.conf"), "TMPDIR": str(ram), "BUILDAH_ISOLATION": "chroot",
                               "CONTAINERS_STORAGE_CONF": str(ram / "storage.conf"), "CONTAINERS_REGISTRIES_CONF": str(ram / "registries.conf")})

    def start_containers(self):
        first, last = self.hosts[0], self.hosts[-1]
        settings = guide.blocks("MinIO and Silo", "text", page=guide.STORAGE)[0]
        settings = settings.replace("=registry", f"={minio.USER}").replace("a-long-secret-key", minio.PASSWORD)
        setup = self.setup
        if first is last:
            settings = settings.replace("http://192.0.2.{11...13}:9000", "")
            setup = setup.replace("--yes", f"--yes --nodes {ADDRESSES[first.name]}")
        for host in self.hosts:
            (host.etc / "default/minio").write_text(settings)
            host.power_on()
            host.shell(self.minio)
        for host in self.hosts:
            wait_for(f"MinIO on {host.name}", lambda: host.run(
                "curl", "-sfm", "5", "http://127.0.0.1:9000/minio/health/cluster", check=False).returncode == 0, 120, 0.5)
        login = ("admin", find_password(first.shell(setup)))
        self.api = RegistryClient(self.lab.client, REGISTRY, ssl._create_unverified_context(), login, reuses_connection=False)
        for host in self.hosts[1:]:
            shutil.copy(first.disk / "example/regha.tar", host.disk / "example")
        for host in self.hosts:
            host.shell(self.start)
        self.wait_ready(self.hosts)
        require(self.api.send("GET", "/v2/").status == 401, "the registry is open")
        self.lab.client.run("skopeo", "login", "--tls-verify=false", "-u", login[0], "--password-stdin", REGISTRY, text_in=login[1])
        images.push(self.lab.client, self.kept, REGISTRY)
        self.lab.client.run(*images.push_words(self.kept, REGISTRY)[:-1], f"docker://{REGISTRY}/regha/any:latest")
        self.wait_healthy()
        first.shell(self.check)
        self.pull()

    def wait_ready(self, hosts):
        for host in hosts:
            wait_for(f"the registry on {host.name}",
                     lambda: host.reghactl("wait", "10s", "ready", "registry", check=False).returncode == 0, 120, 0.5)
        wait_for("the VIP", self.find_active, 60, 0.1)

    def wait_healthy(self):
        for host in self.hosts:
            try:
                wait_for(f"a healthy {host.name}", lambda: host.reghactl("nagios", check=False).returncode == 0, 120, 1)
            except LabError as error:
                raise LabError(f"{error}: {host.reghactl('show', 'health', check=False).stdout}") from None

    def find_active(self):
        return next((host for host in self.hosts if host.is_running and
                     VIP in host.run("ip", "-4", "address", "show", "eth0").stdout), None)

    def pull(self):
        return images.pull(self.lab.client, self.kept, REGISTRY, self.lab.shared / "pulled")

    def registry_is_confined(self):
        host = self.hosts[0]
        bounds = host.shell("podman exec registry grep CapBnd /proc/1/status").split()[1]
        require(not int(bounds, 16) & NET_ADMIN, "the registry's container has NET_ADMIN")
        names = {name: host.shell(f"podman exec {name} sh -c 'cat /proc/[0-9]*/comm || true'").split() for name in ("regha", "registry")}
        process = registry.Registry().process
        require(process in names["registry"] and process not in names["regha"], f"processes: {names}")

    def collect_garbage(self):
        host, garbage = self.hosts[-1], images.make(self.lab.shared, "garbage", [1 << 20])
        images.push(self.lab.client, garbage, REGISTRY)
        self.api.delete("lab/garbage", f"sha256:{garbage.digest}")
        path = host.etc / "regha/regha.conf"
        path.write_text(path.read_text().replace("gc = {", 'gc = { grace = "1s"; settle = "1s"; keep_deleted = "0s";'))
        host.reghactl("apply")

        def is_collected():
            self.output = host.reghactl("gc", check=False).stdout
            with self.api.command("lab/garbage") as command:
                return not command.has_blob(f"sha256:{next(iter(garbage.blobs))}")
        try:
            wait_for("gc to delete the layer", is_collected, 120, 1)
        except LabError as error:
            raise LabError(f"{error}: {self.output}") from None
        self.pull()
        return " ".join(self.output.split())

    def restart_containers(self):
        for name in ("registry", "regha"):
            self.hosts[0].shell(f"./run {name}")
            self.wait_ready(self.hosts[:1])
            self.pull()

    def fail_over(self):
        self.wait_healthy()
        lost = self.find_active()
        begun = self.lab.cut_power(lost)
        self.lab.forget_link(lost)
        wait_for("another node to take the VIP", self.find_active, 30)
        self.pull()
        seconds = (kernel.now_ns() - begun) / 1e9
        images.push(self.lab.client, images.make(self.lab.shared, "later", [1 << 20]), REGISTRY)
        lost.power_on()
        lost.shell("podman start --all --filter restart-policy=always")  # the command of podman-restart.service
        self.wait_ready([lost])
        self.wait_healthy()
        states = [row["state"] for row in json.loads(lost.reghactl("-j", "show", "shares").stdout)]
        return f"pulled {seconds:.1f} s after the power-off, then pushed; after the boot the nodes report {states}"

    def print_logs(self):
        for host in self.hosts:
            for name in ("minio", "registry", "regha") if host.is_running else ():
                done = host.run("podman", "logs", "--tail", "12", name, check=False)
                print(f"    {host.name} {name}:\n{done.stdout}{done.stderr}", file=sys.stderr)


@contextlib.contextmanager
def example_on(names):
    if not shutil.which("podman") or not minio.find():
        pytest.skip("needs podman and MinIO")
    with Lab(names) as lab:
        yield Example(lab, os.environ.get("REGHA_PACKAGE"))


def run_step(example, step):
    try:
        return step(example)
    except LabError:
        example.print_logs()
        raise


STEPS = (Example.build_images, Example.start_containers, Example.registry_is_confined, Example.collect_garbage)


@pytest.mark.steps
class TestOneNode:
    @pytest.fixture(scope="class")
    def example(self):
        with example_on(NODES[:1]) as example:
            yield example

    @pytest.mark.parametrize("step", STEPS)
    def test_one_node(self, example, step):
        return run_step(example, step)


@pytest.mark.long
@pytest.mark.steps
class TestThreeNodes:
    @pytest.fixture(scope="class")
    def example(self):
        with example_on(NODES[:3]) as example:
            yield example

    @pytest.mark.parametrize("step", [*STEPS, Example.restart_containers, Example.fail_over])
    def test_three_nodes(self, example, step):
        return run_step(example, step)
