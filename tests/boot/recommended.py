# SPDX-License-Identifier: GPL-2.0-or-later
"""The cluster that README recommends: `reghactl setup` with its defaults on three booted machines.

It has the created Garage, TLS, roles and a private VIP. The fixture `recommended` in conftest.py provides it.
minio_cluster.py shares the base classes.
"""

import concurrent.futures
import contextlib
import http.client
import json
import os
import pathlib
import re
import shutil
import ssl
import zlib

import garage
from boot import distribution
from boot.disk import Disk
from boot.nspawn_machine import Lan, Machine, cached, make_root
from boot.run import expect, say
from boot.traffic import LAYER_BYTES, in_namespace
from oci import make_image
from paths import BUILD, ROOT
from processes import run
from registry_client import REQUEST_ERRORS, RegistryClient
from waiting import LabError, wait_for

VIP, CLIENT_ADDRESS = "10.0.0.100", "10.0.0.200"
NAME = "registry.example.org"  # for --public-name; no DNS server knows it
ADDRESSES = {f"n{number}": f"10.0.0.{10 + number}" for number in range(1, 5)}
FIRST_NODES = ("n1", "n2", "n3")
DIRECTORY = "/var/lib/garage"
COMMAND_TIMEOUT_S = 900
CLIENT_ERROR = re.compile(r"^.*\[clients-(?:failing|refused)\]", re.M)


def garage_package(program=None):
    program, script = program or garage.find(), ROOT / "etc/garage-package"
    if (directory := pathlib.Path(program).parents[1]) == garage.cache_directory("crate"):
        return next(directory.glob("*.deb"))  # Only this package lists the crates.

    def fill(directory):
        directory.mkdir()
        run(script, program, run("sha256sum", program).split()[0], cwd=directory, seconds=COMMAND_TIMEOUT_S)

    inputs = [program, os.stat(program).st_mtime, script.read_text()]
    name = f"garage-package-{zlib.crc32(program.encode()):08x}"  # Runs with different programs can overlap.
    return next(cached(name, inputs, lambda _: None, fill).glob("*.deb"))


def find_join_line(output):
    match = re.search(r"^ *(?:sudo )?(reghactl setup .*--join -.*)$", output, re.M)
    expect(match, f"no line to paste in: {output[-900:]}")
    return match[1]


def find_password(output):
    match = re.search(r"shown only now:\s+(\S+)", output)
    expect(match, f"no password in: {output[-900:]}")
    return match[1]


class BootedNode(Machine):
    """A machine on which a test runs commands as an operator does, with any store."""

    def __init__(self, node_name, root, lan, address=None):
        super().__init__(say, root, lan, address or ADDRESSES[node_name])
        self.node_name = node_name
        self.switch_port = f"to-{self.name[-10:]}"

    def install_package(self, package):
        shutil.copy(package, self.root / "root/package.deb")
        self.shell("DEBIAN_FRONTEND=noninteractive dpkg --install package.deb; rm package.deb")

    def install_regha(self, regha):
        if regha.is_dir():
            self.install(regha)
            self.shell("/usr/lib/regha/after-install")
        else:
            self.install_package(regha)

    def try_shell(self, script):
        """Returns the exit status and the output."""
        return self.output("bash", "-ec", f"cd /root\n{script}", seconds=COMMAND_TIMEOUT_S)

    def shell(self, script):
        status, output = self.try_shell(script)
        expect(status == 0, f"{self.node_name}: {script.strip()[:200]}: status {status}: {output[-1200:]}")
        return output

    def path(self, path):
        """Where the test sees a file of the root file system. DIRECTORY is at `disk.path`."""
        return self.root / path.lstrip("/")

    def read(self, path):
        return self.path(path).read_text()

    def edit(self, path, pattern, replacement):
        """Replaces the first match of a regular expression."""
        text, count = re.subn(pattern, replacement, self.read(path), count=1)
        expect(count == 1, f"no {pattern} in: {text}")
        self.path(path).write_text(text)

    def show_json(self, *words):
        return json.loads(self.run("reghactl", "-j", "show", *words))

    def has_vip(self):
        return f" {VIP}/" in run("ip", "-n", self.name, "-4", "address", "show", "dev", "eth0")

    def http_get(self, path, timeout_s=5):
        """The status and body from reghad's HTTP port, as a monitor gets them. The status is None without a reply."""
        with contextlib.closing(http.client.HTTPConnection(self.address, 9651, timeout=timeout_s)) as connection:
            try:
                in_namespace(self.lan.name, connection.request, "GET", path)
                response = connection.getresponse()
                return response.status, response.read().decode()
            except REQUEST_ERRORS:
                return None, ""

    def metric_values(self, name, label=""):
        """The values of the metric's series whose labels contain that text."""
        pattern = rf"^{name}\{{.*{re.escape(label)}.*\}} (\S+)$"
        return [float(value) for value in re.findall(pattern, self.http_get("/metrics")[1], re.M)]

    def read_client_errors(self):
        """The lines of its health that name errors of real clients."""
        return CLIENT_ERROR.findall(self.http_get("/health")[1])

    def _configure_network(self, *commands):
        run("ip", "netns", "exec", self.name, "sh", "-ec", "; ".join(commands))

    def _connect(self):
        """The clients' machine is the gateway."""
        self._configure_network(
            f"ip address replace {self.address}/24 dev eth0",
            "ip link set eth0 up",
            f"ip route replace default via {CLIENT_ADDRESS}",
            "sysctl -q net.ipv4.ping_group_range='0 65535'",
        )

    def _clear_network(self):
        """The network namespace outlives the machine."""
        self._configure_network(
            "ip link set eth0 down", "ip address flush eth0", "ip address flush lo to 10.0.0.0/8", "nft flush ruleset"
        )

    def shut_down(self):
        self.status("systemctl", "poweroff")
        self.nspawn.wait(COMMAND_TIMEOUT_S)
        self.power_off()
        self._clear_network()

    def unplug(self):
        run("ip", "-n", self.name, "link", "set", "eth0", "down")

    def close(self):
        if self.leader and self.nspawn.poll() is None:
            self.power_off(orderly=False)
        super().close()


class Node(BootedNode):
    """Has Garage on a disk of its own. The disk and the power can fail."""

    def prepare(self, regha, disk_mib, can_delay_flushes):
        """Boots the machine, and installs Garage, the registry and `regha`, which is a package or a build directory."""
        self.open()
        self.disk = Disk(self.folder, disk_mib, can_delay_flushes)
        self.undo.callback(self.disk.unmount)
        self.options.append(f"--bind={self.disk.path}:{DIRECTORY}")
        self.write("/etc/hosts", f"127.0.0.1 localhost\n127.0.1.1 {self.name}\n")
        self.write("/etc/apt/apt.conf.d/90yes", 'APT::Get::Assume-Yes "true";\n')
        self._connect()
        self.boot()
        self.install_package(garage_package())
        distribution.install(self)
        self.install_regha(regha)

    def cut_power(self):
        """No connection is closed, and the storage disk loses its unflushed writes."""
        self.unplug()
        self.disk.cut()
        self.power_off(orderly=False)
        self._clear_network()

    def shut_down(self):
        super().shut_down()
        self.disk.flush()

    def power_on(self):
        self.disk.remount()
        self._connect()
        self.boot()

    def reinstall(self):
        """Leaves a machine that is off as if the packages had just been installed, with an empty disk."""
        self.disk.replace()
        script = (
            "rm -rf etc/garage.toml etc/systemd/system/garage.service* "
            "etc/systemd/system/*.wants/garage.service etc/systemd/system/*.wants/regha*; "
            "find etc/regha etc/docker/registry var/lib/regha -mindepth 1 -delete"
        )
        run("sh", "-ec", script, cwd=self.root)


class BootedCluster(contextlib.ExitStack):
    """A cluster with any store. `nodes` has the machines by name, and `members` those that have joined."""

    def __init__(self):
        super().__init__()
        self.nodes, self.members, self.client = {}, [], None

    def on_all(self, work, nodes=None):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            return list(pool.map(work, nodes or self.members))

    def paste_join_line(self, output, *names):
        """Runs the line that a command has printed on each of these nodes."""
        for node in (self.nodes[name] for name in names):
            node.shell(find_join_line(output))
            if node not in self.members:
                self.members.append(node)

    def set_up_and_join(self, *options):
        """Runs setup_command() with `options` on the first member, and the join line on the others."""
        first, *others = self.members
        result = json.loads(first.run(*self.setup_command().split(), *options, "--json", seconds=COMMAND_TIMEOUT_S))
        for node in others:
            node.shell(f"reghactl setup --join - <<<{result['token']}")
        self.log_in(result["password"])
        self.wait_healthy()
        return self

    def log_in(self, password):
        tls = ssl.create_default_context(cadata=self.members[0].read("/etc/regha/ca.crt"))
        self.client = RegistryClient(self.lan.name, f"{VIP}:5000", tls, ("admin", password))

    def wait_healthy(self, seconds=360, ignored_codes=frozenset()):
        def is_healthy(node):
            status = node.status("reghactl", "nagios")
            if status != 1 or not ignored_codes:
                return status == 0
            health = node.output("reghactl", "show", "health")[1]
            codes = set(re.findall(r"^ *(?:degraded|down): .*\[([a-z-]+)\](?:;|$)", health, re.M))
            return codes and codes <= ignored_codes

        for node in self.members:
            try:
                wait_for(f"a healthy {node.node_name}", lambda: is_healthy(node), seconds, 0.5)
            except LabError as error:
                raise LabError(f"{error}: {node.output('reghactl', 'show', 'health')[1]}") from None

    def active(self):
        def only_holder():
            holders = [node for node in self.members if node.has_vip()]
            return holders[0] if len(holders) == 1 else None

        return wait_for("one node with the VIP", only_holder, 60, 0.2)

    def journal_text(self, node):
        """The journal of all boots, without the registry's access log."""
        output = run("journalctl", f"--root={node.root}", "--output=short-precise", "--no-hostname", seconds=300)
        return "\n".join(line for line in output.splitlines() if not re.search(r"level=(info|warning)|HTTP/\d", line))

    def journal_tails(self):
        count = int(os.environ.get("REGHA_LAB_LINES", "15"))
        return "\n".join(
            f"    {node.node_name}: {line[:300]}"
            for node in self.nodes.values()
            for line in self.journal_text(node).splitlines()[-count:]
        )

    def print_journals(self):
        say(self.journal_tails())


class RecommendedCluster(BootedCluster):
    node_class = Node

    def __init__(self, regha=BUILD, disk_mib=16384, root=None, nspawn_options=(), memory_mib=None):
        super().__init__()
        self.memory_mib, self.tcp_memory_mib = memory_mib, None
        self.can_delay_flushes = False  # Set it before boot(); see Disk.delay_flushes().
        self.regha, self.disk_mib, self.root = regha, disk_mib, root or make_root(say)
        self.lan, self.nspawn_options = Lan(self, CLIENT_ADDRESS), nspawn_options

    def boot(self, *names, node_class=None):
        machines = [(node_class or self.node_class)(name, self.root, self.lan) for name in names]
        for node in machines:
            self.nodes[node.node_name] = node
            node.options += self.nspawn_options
            node.memory_mib, node.tcp_memory_mib = self.memory_mib, self.tcp_memory_mib
            self.callback(node.close)
        self.on_all(lambda node: node.prepare(self.regha, self.disk_mib, self.can_delay_flushes), machines)

    @staticmethod
    def setup_command():
        """README's command, with the answers as options. Only the previous release needs --recommended."""
        nodes = ",".join(f"{name}={ADDRESSES[name]}" for name in FIRST_NODES)
        return f"reghactl setup --recommended --yes --nodes {nodes} --address {VIP} --create-store {DIRECTORY}"

    def create(self, *options):
        """`options` are added to the first setup."""
        self.boot(*FIRST_NODES)
        self.members = [self.nodes[name] for name in FIRST_NODES]
        return self.set_up_and_join(*options)

    @contextlib.contextmanager
    def one_serving_node(self):
        """The Active node gets all clients. The others still store their copies."""
        active = self.active()
        others = [node for node in self.members if node is not active]
        self.on_all(lambda node: node.shell("reghactl drain"), others)
        try:
            yield active
        finally:
            self.on_all(lambda node: node.shell("reghactl ready"), others)

    def push(self, repository, tag):
        """Pushes a new image. Each request has its own connection, because a stopping registry closes idle ones."""
        self.client.using(reuses_connection=False).push(repository, tag, make_image(os.urandom(8).hex(), LAYER_BYTES))

    def pull(self, repository, tag):
        self.client.using(reuses_connection=False).pull(repository, tag)

    def configure_gc(self, settings):
        """Replaces the group `gc` that setup has written. `settings` is the text between its braces.

        Unless it has an undo period, there is none, so that a test sees the data go.
        """
        node = self.members[0]
        settings += "" if "keep_deleted" in settings else ' keep_deleted = "0s";'
        node.edit("/etc/regha/regha.conf", r"\bgc = \{([^{}]|\{[^{}]*\})*\}", f"gc = {{ {settings} }}")
        node.shell("reghactl apply")
