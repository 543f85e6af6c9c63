# SPDX-License-Identifier: GPL-2.0-or-later
"""Debian machines with a real systemd: containers that boot, in a network of their own.

A root is made once and kept under /var/cache/regha-lab; each run has a layer of its own above it,
so nothing is carried over. All that a Machine makes, close() takes away: the container, its network
namespaces, its cgroups, its mounts.
"""
import contextlib
import fcntl
import hashlib
import itertools
import json
import os
import pathlib
import platform
import re
import shutil
import signal
import subprocess
import tempfile

import garage
import kernel
from base_machine import BaseMachine
from paths import TESTS
from processes import run
from waiting import LabError, wait_for

CACHE = pathlib.Path("/var/cache/regha-lab")
BASE = "systemd,systemd-sysv,libpam-systemd,dbus,iproute2,procps,sudo,openssh-server,ca-certificates"
PACKAGES = ("libpam-systemd", "polkitd", "ca-certificates", "nftables", "libcap-ng0", "libev4",
            "libconfig9", "libyaml-0-2", "libjson-c5", "libsodium23", "libmd0", "libmicrohttpd12", "libcurl4",
            "libnl-3-200", "libnl-route-3-200", "libnftables1", "libmnl0", "docker-registry",
            "libaprutil1", "podman", "crun")
# Part of the roots' names, so that a checkout with another list does not replace a root that is in use.
PACKAGES_DIGEST = hashlib.sha256(" ".join(PACKAGES).encode()).hexdigest()[:8]
# None of them concerns a test, and Debian starts its registry as soon as it is installed.
MASKED = ("docker-registry.service", "apt-daily.timer", "apt-daily-upgrade.timer",
          "dpkg-db-backup.timer", "e2scrub_all.timer", "e2scrub_reap.service", "fstrim.timer",
          "systemd-tmpfiles-clean.timer", "console-getty.service")
# dpkg's defaults, without a flush for each file. cached() flushes a finished root once.
WITHOUT_FLUSHES = {"DPKG_FORCE": "security-mac,downgrade,unsafe-io"}

BOOT_TIMEOUT_S = 120  # four machines may boot at once, beside another lab
NUMBERS = itertools.count(1)  # of what this process makes


def codename():
    """The Debian release of the machines. It is the host's if possible, because they run what the host compiles."""
    release = platform.freedesktop_os_release()
    return release.get("VERSION_CODENAME", "bookworm") if release["ID"] == "debian" else "bookworm"


def debian_mirror():
    return run(TESTS / "debian-mirror").strip()


def in_root(root, *argv, seconds=1800):
    return run("chroot", root, *argv, seconds=seconds,
               env={"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "DEBIAN_FRONTEND": "noninteractive", **WITHOUT_FLUSHES})


@contextlib.contextmanager
def without_services(root):
    """Debian starts each service as soon as it is installed, here it would be in the wrong place."""
    policy = root / "usr/sbin/policy-rc.d"
    policy.write_text("#!/bin/sh\nexit 101\n")
    policy.chmod(0o755)
    yield
    policy.unlink()


def cached(name, wanted, say, fill):
    """The folder of that name in the cache; made anew when what belongs into it has changed."""
    CACHE.mkdir(parents=True, exist_ok=True)
    folder, partial = CACHE / name, CACHE / f"{name}.partial"
    with open(CACHE / f"{name}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # tests run side by side
        stamp = folder / "regha-stamp"
        if stamp.exists() and stamp.read_text() == json.dumps(wanted):
            return folder
        say(f"making a Debian root in {folder}: some minutes, once")
        shutil.rmtree(partial, ignore_errors=True)
        try:
            fill(partial)
            run("sync", "--file-system", partial, seconds=1800)
            (partial / "regha-stamp").write_text(json.dumps(wanted))
            shutil.rmtree(folder, ignore_errors=True)
            partial.rename(folder)
        finally:
            shutil.rmtree(partial, ignore_errors=True)
    return folder


def fresh_root(say, release, *debootstrap_options):
    """As Debian's installer leaves a server, as far as it matters here: no compiler, no polkit."""
    def fill(folder):
        run("debootstrap", "--variant=minbase", f"--include={BASE}", *debootstrap_options, release, folder,
            debian_mirror(), seconds=1800, env=os.environ | WITHOUT_FLUSHES)
        (folder / "etc/machine-id").write_text("")
        (folder / "etc/hostname").unlink(missing_ok=True)
    return cached(f"fresh-{release}{''.join(debootstrap_options)}", [BASE], say, fill)


def make_root(say):
    """One with all that regha and its tests need, but for regha itself."""
    def fill(folder):
        run("cp", "-a", fresh_root(say, codename()), folder, seconds=600)
        with without_services(folder):
            in_root(folder, "apt-get", "update", "-q")
            in_root(folder, "apt-get", "install", "-q", "-y", "--no-install-recommends", *PACKAGES)
        in_root(folder, "apt-get", "clean")
        in_root(folder, "systemctl", "mask", *MASKED)
        (folder / "etc/resolv.conf").unlink(missing_ok=True)
        (folder / "etc/machine-id").write_text("")
    return cached(f"boot-{codename()}-{PACKAGES_DIGEST}", [BASE, PACKAGES, MASKED], say, fill)


def root_with(say, *packages):
    """The root of make_root() with more packages, whose services are disabled."""
    def fill(folder):
        run("cp", "-a", make_root(say), folder, seconds=600)
        shutil.copy("/etc/resolv.conf", folder / "etc")
        with without_services(folder):
            in_root(folder, "apt-get", "update", "-q")
            in_root(folder, "apt-get", "install", "-q", "-y", "--no-install-recommends", *packages)
        for package in packages:
            (folder / f"etc/systemd/system/multi-user.target.wants/{package}.service").unlink(missing_ok=True)
        (folder / "etc/resolv.conf").unlink()
    return cached(f"{packages[0]}-{codename()}-{PACKAGES_DIGEST}", [BASE, PACKAGES, MASKED, packages], say, fill)


def own_cgroups(name):
    """A cgroup of our own in each hierarchy that systemd uses for its processes."""
    folders = []
    for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines():
        number, controllers, path = line.split(":", 2)
        if number == "0":
            mounts = ("/sys/fs/cgroup/unified", "/sys/fs/cgroup")
        elif controllers == "name=systemd":
            mounts = ("/sys/fs/cgroup/systemd",)
        else:
            continue
        for mount in mounts:
            if pathlib.Path(mount, "cgroup.procs").exists():
                folders.append(pathlib.Path(mount + path.rstrip("/"), name))
                break
    return folders


def own_v1_memory_cgroup():
    """None unless the memory controller is mounted in version 1, which a container can do at any path."""
    own = re.search(r":memory:/(.*)", pathlib.Path("/proc/self/cgroup").read_text())
    mount = re.search(r"^\S+ (\S+) cgroup \S*\bmemory\b", pathlib.Path("/proc/self/mounts").read_text(), re.M)
    return pathlib.Path(mount[1], own[1]) if own and mount else None


class Lan:
    """A switch that machines are plugged into, in the network namespace of a client."""

    def __init__(self, undo, address):
        self.name = f"rglan{os.getpid()}-{next(NUMBERS)}"
        make_namespace(undo, self.name)
        run("ip", "-n", self.name, "link", "add", "lan", "type", "bridge")
        run("ip", "-n", self.name, "address", "add", address + "/24", "dev", "lan")
        run("ip", "-n", self.name, "link", "set", "lan", "up")

    def plug(self, namespace):
        """As eth0 of the machine."""
        port = f"to-{namespace[-10:]}"
        run("ip", "link", "add", "eth0", "netns", namespace, "type", "veth", "peer", "name", port, "netns", self.name)
        run("ip", "-n", self.name, "link", "set", port, "master", "lan", "up")


def make_namespace(undo, name):
    run("ip", "netns", "add", name)
    undo.callback(subprocess.run, ["ip", "netns", "del", name], check=False)
    run("ip", "-n", name, "link", "set", "lo", "up")


class Machine(BaseMachine):
    ADDRESS, CLIENT_ADDRESS = "10.77.0.11", "10.77.0.1"

    def __init__(self, say, root=None, lan=None, address=ADDRESS):
        """By default alone with a client, and with a root that has all but regha."""
        self.say, self.name = say, f"rgboot{os.getpid()}-{next(NUMBERS)}"
        self.lower, self.lan, self.address = root, lan, address
        self.options = []  # more of systemd-nspawn's
        self.nspawn_environment = {}
        self.memory_mib = None
        self.tcp_memory_mib = None  # Needs `memory_mib`, which includes the sockets with cgroup v2.
        self.undo = contextlib.ExitStack()
        self.notes = []  # figures of the case that runs
        self.leader = self.nspawn = None

    # -- making --------------------------------------------------------------------------------

    def open(self):
        lower = self.lower or make_root(self.say)
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="regha-boot-"))
        self.undo.callback(shutil.rmtree, self.folder, ignore_errors=True)
        self._mount("tmpfs", self.folder, "-t", "tmpfs", "-o", "mode=0700")
        for part in ("upper", "work", "root"):
            (self.folder / part).mkdir()
        self.root = self.folder / "root"
        layers = f"lowerdir={lower},upperdir={self.folder}/upper,workdir={self.folder}/work"
        self._mount("overlay", self.root, "-t", "overlay", "-o", layers)
        if garage.may_be_unpatched():
            self.write(garage.UNPATCHED_MARKER, "")
        self._make_network()

    def install(self, build):
        """On the running machine, as somebody does who builds it there."""
        # flock, because machines are set up in parallel, and a build older than 0.4.0 does not lock its directory.
        run("flock", build, "cmake", "--install", build, env={**os.environ, "DESTDIR": str(self.root)})

    def _mount(self, what, where, *options):
        run("mount", *options, what, where)
        self.undo.callback(subprocess.run, ["umount", "-l", where], check=False)

    def _make_network(self):
        self.lan = self.lan or Lan(self.undo, self.CLIENT_ADDRESS)
        self.client = self.lan.name
        make_namespace(self.undo, self.name)
        self.lan.plug(self.name)
        run("ip", "-n", self.name, "address", "add", self.address + "/24", "dev", "eth0")
        run("ip", "-n", self.name, "link", "set", "eth0", "up")

    def boot(self):
        cgroups = own_cgroups(self.name)
        memory_v1 = own_v1_memory_cgroup()
        if self.memory_mib and memory_v1:
            cgroups.append(memory_v1 / self.name)
        for folder in cgroups:
            self._remove_cgroup(folder)  # of the previous boot
            folder.mkdir()
            self.undo.callback(self._remove_cgroup, folder)
        if self.tcp_memory_mib and memory_v1:  # Only later sockets count.
            (cgroups[-1] / "memory.kmem.tcp.limit_in_bytes").write_text(f"{self.tcp_memory_mib}M")
        enter = " && ".join(f"echo $$ >{folder}/cgroup.procs" for folder in cgroups) or "true"
        self.log = open(self.folder / "console", "wb")
        self.nspawn = subprocess.Popen(
            ["/bin/sh", "-c", enter + ' && exec "$@"', "sh", "systemd-nspawn", "--quiet", "--boot",
             "--directory", self.root, "--machine", self.name, "--register=no", "--keep-unit",
             "--capability=CAP_NET_ADMIN,CAP_IPC_LOCK",
             "--system-call-filter=@keyring",  # of a container in the machine
             f"--network-namespace-path=/run/netns/{self.name}", "--console=read-only",
             *self.options],
            stdin=subprocess.DEVNULL, stdout=self.log, stderr=subprocess.STDOUT,
            start_new_session=True, env=os.environ | self.nspawn_environment)
        self.undo.callback(self._power_off)
        self.leader = wait_for("the machine's first process", self._find_leader, BOOT_TIMEOUT_S)
        wait_for("its systemd", lambda: self.status("systemctl", "show") == 0, BOOT_TIMEOUT_S, 0.2)
        self.status("systemctl", "is-system-running", "--wait", seconds=BOOT_TIMEOUT_S)
        if self.memory_mib:
            limit = "memory.limit_in_bytes" if memory_v1 else "payload/memory.max"
            self.memory_events = cgroups[-1] / ("memory.oom_control" if memory_v1 else "payload/memory.events")
            (cgroups[-1] / limit).write_text(f"{self.memory_mib}M")

    def _find_leader(self):
        if self.nspawn.poll() is not None:
            raise LabError("systemd-nspawn ended: " + self.console()[-500:])
        path = pathlib.Path(f"/proc/{self.nspawn.pid}/task/{self.nspawn.pid}/children")
        for pid in path.read_text().split():
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # another child lives for a moment
                if pathlib.Path(f"/proc/{pid}/comm").read_text().strip() == "systemd":
                    return int(pid)
        return None

    # -- taking away ---------------------------------------------------------------------------

    def power_off(self, orderly=True):
        """boot() starts the machine again, with its files."""
        if not orderly:
            os.kill(self.leader, signal.SIGKILL)
        self._power_off()
        self.leader = None

    def _power_off(self):
        if self.leader is not None and self.nspawn.poll() is None:
            with contextlib.suppress(ProcessLookupError):
                os.kill(self.leader, signal.SIGRTMIN + 4)
        try:
            self.nspawn.wait(20)
        except subprocess.TimeoutExpired:
            if self.leader is not None:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(self.leader, signal.SIGKILL)  # takes its whole pid namespace along
            self.nspawn.kill()
            self.nspawn.wait()

    @staticmethod
    def _remove_cgroup(folder):
        """The kernel takes a moment to let go of one whose last process has just ended."""
        def is_gone():
            for path, _, _ in os.walk(folder, topdown=False):
                with contextlib.suppress(OSError):
                    os.rmdir(path)
            return not folder.exists()
        with contextlib.suppress(LabError):
            wait_for("the end of its cgroups", is_gone, every=0.05)

    def close(self):
        self.undo.close()

    # -- using ---------------------------------------------------------------------------------

    def console(self):
        return (self.folder / "console").read_text(errors="replace")

    def enter(self, *argv):
        return ["nsenter", "-t", str(self.leader), "-m", "-u", "-i", "-n", "-p", "-C",
                "env", "-i", "PATH=/usr/sbin:/usr/bin:/sbin:/bin", "SYSTEMD_PAGER=", "LANG=C.UTF-8",
                *map(str, argv)]

    def run(self, *argv, environment=None, **options):
        """enter() clears the environment, so the variables become arguments of its env(1)."""
        return super().run(*(f"{key}={value}" for key, value in (environment or {}).items()), *argv, **options)

    def inside_network(self):
        return kernel.inside_network(self.name)

    def show(self, unit, *names):
        """Properties of a unit, as texts."""
        out = self.run("systemctl", "show", unit, *(f"--property={name}" for name in names))
        found = dict(line.split("=", 1) for line in out.splitlines() if "=" in line)
        return found[names[0]] if len(names) == 1 else found

    def pid(self, unit):
        return int(self.show(unit, "MainPID"))

    def write(self, path, text, mode=0o644):
        file = self.root / path.lstrip("/")
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
        file.chmod(mode)

    def journal(self, *matches):
        out = self.run("journalctl", "--output=json", "--no-pager", *matches)
        return [json.loads(line) for line in out.splitlines() if line.startswith("{")]
