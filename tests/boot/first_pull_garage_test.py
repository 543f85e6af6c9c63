# SPDX-License-Identifier: GPL-2.0-or-later
"""README's first pull with the self-contained package, on three minimal machines without a mirror.

Only the first machine gets the file. Setup installs and joins the others over ssh.
"""

import contextlib
import json
import os
import pathlib
import re
import shutil
import time
import unittest.mock

import pytest

import guide
from boot import first_pull
from boot.first_pull import ADDRESSES, REGISTRY, USER
from boot.nspawn_machine import Lan, Machine, in_root
from boot.offline_root import offline_root
from boot.recommended import DIRECTORY
from boot.run import say
from processes import run
from waiting import wait_for

pytestmark = pytest.mark.steps

ANSWERS = {
    "Addresses of all nodes": " ".join(ADDRESSES),
    "Directory for the images": "",
    "with your ssh? [Y/n]": "",
    "Add them? [Y/n]": "",  # the rules for firewalld
}
RHEL_CA_BUNDLE = "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem"
# With this file, OpenSSL loads a module of the host and refuses all algorithms.
FOREIGN_OPENSSL_CONFIG = """openssl_conf = init
[init]
providers = providers
alg_section = algorithms
[providers]
legacy = active
[active]
activate = 1
[algorithms]
default_properties = fips=yes
"""
# Only the module myhostname knows localhost.localdomain.
PROBES = f"""probes = (
    {{ name = "ca-store"; type = "http"; url = "https://{REGISTRY}"; timeout = "2s"; interval = "2s"; }},
    {{ name = "hosts-file"; type = "tcp"; url = "tcp://listed.test:9651"; }},
    {{ name = "host-module"; type = "tcp"; url = "tcp://localhost.localdomain:9651"; }} );
"""


def mapped_libraries(node):
    """The paths of the libraries of each running program, by the program's path."""
    libraries = {}
    for process in pathlib.Path(f"/proc/{node.leader}/root/proc").glob("[0-9]*"):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            paths = re.findall(r"/\S+\.so(?:\.[\d.]+)?$", (process / "maps").read_text(), re.M)
            libraries.setdefault(os.readlink(process / "exe"), set()).update(paths)
    return libraries


def probe_history(node, name):
    rows = json.loads(node.run("reghactl", "-j", "show", "probes"))
    return "".join(row["history"] or "" for row in rows if row["name"] == name)


class OfflineCluster:
    """The steps. A subclass describes the machines. It overrides no step, because pytest would run that one last."""

    host_packages = ("polkitd",)
    debootstrap_options = ()
    package_format = "deb"
    trust_command = "cp /etc/regha/ca.crt /usr/local/share/ca-certificates && update-ca-certificates"
    has_loadable_modules = True
    tries_maintenance = False  # Garage needs minutes before it can spare a node.
    purge_command = "apt-get purge -qy regha"

    def install_command(self):
        return first_pull.readme("The first pull")[1]

    def prepare(self, node):
        node.open()
        node.write("/etc/hosts", f"127.0.0.1 localhost listed.test\n127.0.1.1 {node.name}\n")
        first_pull.add_user(node.root)

    @pytest.fixture(scope="class")
    def cluster(self, self_contained):
        file = getattr(self_contained, self.package_format)
        root = offline_root(self.release, (*self.host_packages, "libnss-myhostname"), self.debootstrap_options)
        with unittest.mock.patch.dict(first_pull.ANSWERS, ANSWERS), first_pull.unopened(self.release, file) as cluster:
            lan = Lan(cluster.undo, first_pull.CLIENT)
            for address in ADDRESSES:
                cluster.nodes.append(Machine(say, root, lan, address))
                cluster.undo.callback(cluster.nodes[-1].close)
            cluster.undo.callback(cluster.pool.shutdown)
            cluster.all(self.prepare)
            cluster.all(Machine.boot)
            shutil.copy(file, cluster.nodes[0].root / "home" / USER)
            cluster.terminals = [first_pull.Terminal(cluster.nodes[0], cluster.hands)]
            cluster.undo.callback(cluster.terminals[0].close)
            cluster.client = first_pull.Client(lan.name, cluster.folder / "client")
            yield cluster

    def test_installation_and_one_setup_lead_to_the_first_pull(self, cluster):
        _, _, setup, *client_commands = first_pull.readme("The first pull")
        hands, started = cluster.hands, time.monotonic()
        cluster.terminals[0].run(hands.type(self.install_command()))
        output = cluster.terminals[0].run(hands.type(setup))
        say(output)
        assert re.findall(r"(\S+): joined", output) == ADDRESSES[1:]
        cluster.client.paste(output, hands)
        for command in client_commands:
            cluster.client.run(hands.type(command))
        cluster.span = hands.seconds() + time.monotonic() - started
        assert cluster.client.anonymous_push("https") == "401"
        return f"{cluster.span:.0f} s, of which {hands.seconds():.0f} s are simulated typing and pasting"

    def test_all_nodes_serve(self, cluster):
        first_pull.all_take_part(cluster)
        if self.tries_maintenance:
            first, _, last = cluster.nodes
            first.run("reghactl", "wait", "2m", "redundant", seconds=180)
            assert "Garage keeps its quorum without this node" in last.run("reghactl", "maint", seconds=180)
            last.run("reghactl", "ready", seconds=180)
            first_pull.all_take_part(cluster)

    def test_second_setup_changes_nothing(self, cluster):
        first_pull.again_it_changes_nothing(cluster)

    def test_garage_command_lists_the_servers(self, cluster):
        status = cluster.terminals[0].run("sudo garage status")
        assert all(address in status for address in ADDRESSES), status

    def test_large_transfers_are_tuned(self, cluster):
        for node in cluster.nodes:
            assert "copy_parts_without_reading = true" in node.run("cat", "/etc/garage.toml")
            assert f"multipartcopychunksize: {1 << 30}" in node.run("cat", "/etc/docker/registry/config.yml")
            assert "download_mib = 8;" in node.run("cat", "/etc/regha/regha.conf")

    def test_disks_are_watched(self, cluster):
        def show(node, subject):
            return json.loads(node.run("reghactl", "-j", "show", subject))

        for node in cluster.nodes:
            assert show(node, "registries")[0]["space"] in ("ok", "low")
            wait_for("the space", lambda: all(row["used_bytes"] and row["free_bytes"] for row in show(node, "cluster")))

    def test_probes_use_the_ca_store_and_the_names_of_the_host(self, cluster):
        trusting, other, _ = cluster.nodes
        config = trusting.root / "etc/regha/regha.conf"
        trusting.run("sh", "-c", self.trust_command, seconds=300)
        config.write_text(config.read_text() + PROBES)
        trusting.run("reghactl", "apply", seconds=300)
        for name in ("ca-store", "hosts-file", *["host-module"] * self.has_loadable_modules):
            wait_for(f"the probe {name}", lambda: "+" in probe_history(trusting, name))
        assert "+" not in wait_for("the probe without the CA", lambda: probe_history(other, "ca-store"))
        config.write_text(config.read_text().replace(PROBES, ""))
        trusting.run("reghactl", "apply", seconds=300)
        first_pull.all_take_part(cluster)

    def test_openssl_configuration_of_the_host_is_ignored(self, cluster):
        node = cluster.nodes[0]
        config = node.root / "etc/ssl/openssl.cnf"
        original = config.read_text()
        config.write_text(FOREIGN_OPENSSL_CONFIG)
        assert "debian" in node.run("reghactl", "images")
        assert "Nothing to change" in node.run("reghactl", "setup", "--yes")
        config.write_text(original)

    def test_bundled_and_host_programs_keep_to_their_own_libraries(self, cluster):
        for node in cluster.nodes:
            libraries = mapped_libraries(node)
            assert {"/usr/sbin/reghad", "/usr/lib/regha/registry", "/usr/sbin/sshd"} < libraries.keys()
            assert "/usr/lib/regha/garage-nodelay.so" in libraries["/usr/lib/regha/garage"]
            for program, paths in libraries.items():
                foreign = {path for path in paths if ("/regha" in path) != ("/regha" in program)}
                assert all("/libnss_" in path for path in foreign), (program, foreign)

    def test_client_pulls_after_a_power_off(self, cluster):
        image = f"{REGISTRY}/large"
        # Garage keeps smaller objects in its metadata.
        (cluster.folder / "client/large").write_bytes(os.urandom(100_000))
        cluster.client.run(f"tar -C /mnt -cf /mnt/large.tar large && docker import /mnt/large.tar {image}")
        cluster.client.run(f"docker push {image}")
        active = first_pull.holder(cluster)
        run("ip", "-n", active.name, "link", "set", "eth0", "down")
        active.power_off(orderly=False)
        cluster.nodes.remove(active)
        wait_for("another Active node", lambda: first_pull.holder(cluster))
        cluster.client.run(f"docker pull {image}")

    def test_purge_keeps_the_images(self, cluster):
        def blocks():
            return {path for path in store.glob("data/*/*/*") if ".tmp" not in path.name}

        node = cluster.nodes[-1]
        store = node.root / DIRECTORY[1:]
        before = wait_for("the blocks", blocks)
        output = node.run("sh", "-c", f"HOME=/root {self.purge_command} 2>&1", seconds=300)
        assert "garage.service cannot start again" in output
        assert node.show("garage", "SubState") == "running"
        assert before <= blocks() and (store / "meta/db.lmdb/data.mdb").exists()
        assert not any(os.path.lexists(node.root / path) for path in ("usr/lib/regha", "usr/bin/garage"))

    def test_uninstall_leaves_only_the_images(self, cluster):
        def shell(script):
            return node.run("sh", "-ec", f"export HOME=/root; exec 2>&1\n{script}", seconds=300)

        node = cluster.nodes[0]
        files = "/etc/regha/cluster.key /etc/garage.toml /etc/docker/registry/config.yml"
        secrets = re.findall(r"\b[0-9a-f]{64}\b", shell(f"cat {files}"))
        secrets += shell("sed -sn 2p /etc/docker/registry/*.key").split()
        assert len(secrets) >= 5

        (procedure,) = guide.blocks("UNINSTALL", page=guide.PAGE.with_name("regha-operate.7.md"))
        output = shell(procedure.replace("apt purge regha", self.purge_command))
        assert any((node.root / re.search(r"its data to /(\S+)", output)[1]).glob("data/*/*/*"))
        assert not re.search("regha|registry|garage", shell("cat /proc/[0-9]*/comm 2>/dev/null || true"))
        assert not re.search("regha|garage", shell("systemctl list-unit-files; find /etc/systemd"))
        assert "regha" not in run("nsenter", "-t", str(node.leader), "-n", "nft", "list", "ruleset")
        node.write("/mnt/secrets", "\n".join(secrets))
        found = shell("grep -rlFf /mnt/secrets -D skip /etc /home /root /run /tmp /var || true").split()
        assert [path for path in found if not path.startswith(f"{DIRECTORY}/reset-")] == []


class TestBookworm(OfflineCluster):
    release = "bookworm"


@pytest.mark.long
class TestTimed(TestBookworm):
    tries_maintenance = True

    def test_first_pull_took_less_than_the_limit(self, cluster):
        return first_pull.run_case(first_pull.it_took_less_than_the_limit, cluster)


@pytest.mark.long
class TestBullseye(OfflineCluster):
    release = "bullseye"
    host_packages = ("policykit-1",)
    debootstrap_options = ("--no-merged-usr",)  # as after an upgrade from an older release

    def test_systemd_can_start_every_command_of_the_units(self, cluster):
        assert not re.findall(r"(?:regha|garage).*Failed at step.*", cluster.nodes[0].run("journalctl", "--output=cat"))

    def test_systemd_finds_the_generators(self, cluster):
        node = cluster.nodes[0]
        node.run("mkdir", "/etc/systemd/system/regha-registry@other:2.service.d")
        node.run("systemctl", "daemon-reload")
        assert "regha-registry@other:3" in node.run("ls", "/run/systemd/generator")


@pytest.mark.long
class TestTrixie(OfflineCluster):
    release = "trixie"
    has_loadable_modules = False  # They need a newer glibc than Debian 12's.


@pytest.mark.long
class TestRpm(TestTrixie):
    """With firewalld and the CA store's path of the RHEL family, and without apt and dpkg."""

    host_packages = ("rpm", "firewalld", "polkitd")
    package_format = "rpm"
    trust_command = f"cat /etc/regha/ca.crt >>{RHEL_CA_BUNDLE}"
    purge_command = "rpm --erase regha"

    def install_command(self):
        return "sudo " + guide.blocks("The self-contained package")[0].strip()

    def prepare(self, node):
        super().prepare(node)
        node.write(RHEL_CA_BUNDLE, (node.root / "etc/ssl/certs/ca-certificates.crt").read_text())
        in_root(node.root, "sh", "-c", "rm -r /etc/ssl/certs /usr/bin/apt* /usr/bin/dpkg* /usr/bin/deb-* /var/lib/dpkg")

    def test_firewalld_is_running(self, cluster):
        assert "5000" in cluster.nodes[0].run("firewall-cmd", "--list-all")
