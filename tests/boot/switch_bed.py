# SPDX-License-Identifier: GPL-2.0-or-later
"""An old registry with its clients and its DNS name, beside machines that have regha but are not set up."""

import contextlib
import dataclasses
import json
import pathlib
import ssl
import tempfile
from collections.abc import Callable

import certificates
from boot.move_load import LatestLoad, check_pulls
from boot.nspawn_machine import root_with
from boot.old_registries import CERTIFICATE, KEY
from boot.recommended import FIRST_NODES, NAME, VIP, Node, RecommendedCluster
from boot.run import say
from oci import make_image, make_index
from paths import BUILD
from processes import run
from registry_client import REQUEST_ERRORS, RegistryClient, authorization
from waiting import LabError, wait_for

PACKAGES = ("apache2-utils", "nginx", "iptables", "busybox-static", "curl")
SEPARATE_NODE = "n4"
CLIENT_TIMEOUT_S = 20


@dataclasses.dataclass(frozen=True)
class NamedClient(RegistryClient):
    """Resolves the name for each connection."""

    resolve_name: Callable = None

    def address_of(self, name):
        return name if name[0].isdigit() else self.resolve_name()


class ContainerHost(Node):
    def open(self):
        super().open()
        # A published port needs the sysctls of the machine's network namespace.
        self.nspawn_environment["SYSTEMD_NSPAWN_API_VFS_WRITABLE"] = "network"
        # podman's overlay driver cannot use the root file system, which is itself an overlay.
        self.path("/var/lib/containers").mkdir(exist_ok=True)
        self._mount("tmpfs", self.path("/var/lib/containers"), "-t", "tmpfs", "-o", "mode=0755")
        self.write("/etc/resolv.conf", "nameserver 127.0.0.1\n")


class SwitchBed(RecommendedCluster):
    """`source` is a class of old_registries.py. It runs on the first of `names`, or with `is_separate` on n4.

    `members` are the machines in `names`. `old` is the old registry, and `old.node` its machine.
    """

    node_class = ContainerHost
    chain_file = "good.pem"  # of certificates.py

    def __init__(self, source, is_separate=False, names=FIRST_NODES, regha=BUILD):
        super().__init__(regha, root=root_with(say, *source.packages, *PACKAGES))
        self._source, self._names = source, names
        self._old_name = SEPARATE_NODE if is_separate else names[0]
        self._directory = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(prefix="regha-switch-")))
        self.old = self.resolved_address = None
        self.images = {}  # the digest for each repository and tag that fill() has pushed

    def __exit__(self, kind, *details):
        try:
            if kind and issubclass(kind, Exception) and self.members:
                self.print_journals()
        finally:
            super().__exit__(kind, *details)

    def start(self):
        front_name = self._source.front_name or self._old_name
        self.boot(*dict.fromkeys((*self._names, self._old_name, front_name)))
        self.members = [self.nodes[name] for name in self._names]
        self.old = self._source(self.nodes[self._old_name], self.nodes[front_name])
        self._allow_ssh()
        self._make_certificate()
        self.point_name_at(self.old.front.address)
        self.old.start()
        self._configure_clients()
        self.wait_serving()
        self.fill()
        return self

    def _allow_ssh(self):
        """Root can log in from each machine to each other one, without a prompt."""
        key = self._directory / "id_ed25519"
        run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key)
        nodes = self.nodes.values()
        known_hosts = "".join(f"{node.address} {node.read('/etc/ssh/ssh_host_ed25519_key.pub')}" for node in nodes)
        for node in nodes:
            node.write("/root/.ssh/id_ed25519", key.read_text(), 0o600)
            node.write("/root/.ssh/authorized_keys", key.with_suffix(".pub").read_text())
            node.write("/root/.ssh/known_hosts", known_hosts)

    def _make_certificate(self):
        """A chain for NAME from a private CA, which only the clients trust."""
        directory = self._directory / "certificates"
        certificates.make(directory)
        self.ca_pem = (directory / "root.crt").read_text()
        if self.old.has_tls:
            self.old.node.write(CERTIFICATE, (directory / self.chain_file).read_text())
            self.old.node.write(KEY, (directory / "leaf.key").read_text(), 0o600)

    def _configure_clients(self):
        tls = ssl.create_default_context(cadata=self.ca_pem) if self.old.has_tls else None
        host, login = f"{NAME}:{self.old.port}", self.old.login
        self.client = NamedClient(
            self.lan.name, host, tls, login, CLIENT_TIMEOUT_S, resolve_name=lambda: self.resolved_address
        )
        self.registry = host.removesuffix(":443")
        (self._directory / "trusted").mkdir()
        (self._directory / "trusted/ca.crt").write_text(self.ca_pem)
        logins = {self.registry: {"auth": authorization(login)["Authorization"].split()[1]}} if login else {}
        (self._directory / "auth.json").write_text(json.dumps({"auths": logins}))

    def point_name_at(self, address=VIP):
        """The DNS change, for all clients and machines at once."""
        hosts = f"127.0.0.1 localhost\n{address} {NAME}\n"
        for node in self.nodes.values():
            node.write("/etc/hosts", f"{hosts}127.0.1.1 {node.name}\n")
        (self._directory / "hosts").write_text(hosts)
        self.resolved_address = address

    def client_at(self, address):
        """A client for which the name always has this address."""
        return self.client.using(resolve_name=lambda: address)

    def wait_serving(self, client=None):
        errors = []

        def answers():
            try:
                return (client or self.client).tags("none") == []
            except (*REQUEST_ERRORS, json.JSONDecodeError) as error:  # A starting proxy sends its own 404.
                errors.append(error)
                return False

        try:
            wait_for("the registry to answer", answers, 90, 0.3)
        except LabError as error:
            raise LabError(f"{error}: {errors[-1:]}") from None

    def fill(self, count=6):
        """Pushes that many more images into three repositories, and an index."""
        numbers = range(len(self.images), len(self.images) + count)
        images = {(f"team/app{number % 3}", f"v{number}"): make_image(f"old {number}") for number in numbers}
        images["base", "multi"] = make_index("old")
        for name, image in images.items():
            self.client.push(*name, image)
            self.images[name] = image.digest

    def check_images(self, client=None):
        check_pulls(client or self.client, self.images)

    def start_load(self):
        return self.enter_context(contextlib.closing(LatestLoad(self.client)))

    def skopeo_pull(self, repository="team/app0", tag="v0"):
        """Pulls by the name, with the old login and CA, and returns the digest."""
        trust = f"--src-cert-dir={self._directory}/trusted" if self.old.has_tls else "--src-tls-verify=false"
        with tempfile.TemporaryDirectory(dir=self._directory) as target:
            script = f"""mount --bind {self._directory}/hosts /etc/hosts
                env -i /usr/bin/skopeo copy --all --preserve-digests {trust} \
                    --src-authfile={self._directory}/auth.json --digestfile={target}/digest \
                    docker://{self.registry}/{repository}:{tag} dir:{target}/image"""
            run("ip", "netns", "exec", self.lan.name, "sh", "-ec", script)
            return pathlib.Path(target, "digest").read_text()

    def power_off_old(self):
        self.old.node.cut_power()

    def reboot_old(self):
        self.old.node.shut_down()
        self.old.node.power_on()

    def checksums(self):
        """Of the old registry's configuration files and storage, by path."""
        return self.old.config_checksums() | self.old.storage_checksums()

    def changed_since(self, before, load=None):
        """The paths that are new, different or gone. Those that the pushes of `load` explain are left out."""
        after = self.checksums()

        def is_pushed(path):
            return f"/repositories/{load.repository}/" in path or ("/v2/blobs/" in path and path not in before)

        changed = {path for path, _ in before.items() ^ after.items()}
        return sorted(path for path in changed if not (load and is_pushed(path)))
