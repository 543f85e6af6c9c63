# SPDX-License-Identifier: GPL-2.0-or-later
"""Checks what regha-setup plans, writes and refuses, without root.

Each case has an empty machine in a user namespace. No daemon runs there, and root owns every file.
"""

import base64
import json
import pathlib
import re
import subprocess
import sys

import pytest

import processes
from paths import BUILD, ROOT
from setup_machine import (
    ADOPT,
    CONFIG,
    GARAGE,
    NODE,
    OLD_CONFIG,
    PLACE,
    PRINT_JOIN_FILE,
    SECOND,
    SETUP,
    STAND_INS,
    THIRD,
    VIP,
)
from waiting import wait_for

pytestmark = [pytest.mark.slow, pytest.mark.plain, pytest.mark.needs("openssl")]

UNSHARE = ["unshare", "--map-root-user", "--net", "--mount", "--pid", "--kill-child", "--mount-proc"]
ENVIRONMENT = {"PATH": "/usr/local/bin:/usr/sbin:/usr/bin"}
CONF, VERSION_2, VERSION_3 = "/etc/regha/regha.conf", "/usr/bin/docker-registry", "/usr/lib/regha/registry"
BUCKET = "--s3 http://127.0.0.1:9000 --access-key key --secret-file secret"
GARAGE_STAND_IN = """echo '"version": "v2.5.0"' garage v2.5.0+regha4"""
PROGRAMS = {**STAND_INS, "garage": GARAGE_STAND_IN, "apt-get": "", "regha-net": ""}
HOST = f"""
mount -t tmpfs local /usr/local
cd /usr/local
mkdir -p bin lib/regha top/bin top/lib/regha
cp {BUILD}/bin/reghactl {BUILD}/bin/regha-setup {BUILD}/bin/regha-admin {BUILD}/bin/reghad bin
cp {BUILD}/tests/libkeep_groups.so {ROOT}/etc/sysusers.d/regha.conf lib
cp {ROOT}/tests/kept/66119ef2/recovery/backup.tar.xz {ROOT}/tests/kept/66119ef2/recovery/facts.json .
cp {ROOT}/etc/garage-unit {ROOT}/etc/systemd/garage.service.in lib/regha
make_registry() {{
    printf "path\\tgithub.com/$1/ registry/storage/driver/%s " s3-aws filesystem >information
    objcopy --add-section .go.buildinfo=information /bin/true top/$2
}}
make_registry docker/distribution bin/docker-registry
make_registry distribution/distribution/v3 lib/regha/registry
for name in bin lib; do mount -t overlay -o lowerdir=top/$name:/usr/$name overlay /usr/$name; done
for name in bin/docker-registry lib/regha/registry; do mount --bind top/$name /usr/$name; done
ip link set lo up
ip link add lan up type veth peer name far
ip link set far up
{sys.executable} {ROOT}/tests/supervisord/setup/fake_minio.py >/dev/null 2>&1 &
"""
MACHINE = f"""
for directory in /etc /run /var/lib /srv; do mount -t tmpfs -o mode=755 empty $directory; done
mkdir -p /run/systemd/system /run/test/units /etc/docker/registry
for name in root docker-registry $(grep -o 'regha[a-z-]*' /usr/local/lib/regha.conf | sort -u); do
    echo "$name:x:0:0::/:" >>/etc/passwd
    echo "$name:x:0:" >>/etc/group
done
sed -i "s/^regha:x:0/regha:x:990/; s/^regha-hook:x:0:0/regha-hook:x:991:991/" /etc/passwd
chmod 755 {VERSION_2}
chmod 644 {VERSION_3}
ip address flush lan
"""


class Host:
    """The namespaces of the unshare(1) process `pid`. Commands run in /srv, and relative paths begin there."""

    def __init__(self, pid: int) -> None:
        self.pid = pid

    def run(self, script: str) -> processes.Output:
        namespaces = "--user", "--net", "--mount", f"--pid=/proc/{self.pid}/ns/pid_for_children"
        enter = "nsenter", "--target", self.pid, "--preserve-credentials", *namespaces
        words = "sh", "-ec", f"exec 2>&1; umask 022; cd /srv; {script}"
        return processes.run(*enter, *words, check=False, seconds=300, text_in="", env=ENVIRONMENT)

    def shell(self, script: str) -> str:
        done = self.run(script)
        assert done.returncode == 0, f"{script}: {done.stdout}{done.stderr}"
        return done.stdout

    def path(self, name: str) -> pathlib.Path:
        return pathlib.Path(f"/proc/{self.pid}/root{pathlib.Path('/srv', name)}")

    def read(self, name: str) -> str:
        return self.path(name).read_text()

    def write(self, name: str, text: str, mode: int = 0o644) -> None:
        self.path(name).write_text(text)
        self.path(name).chmod(mode)

    def wait_for_listener(self, port: int) -> None:
        wait_for(f"a listener on port {port}", lambda: self.shell(f"ss -Hltn sport {port}"))

    def erase(self, address: str = NODE) -> None:
        self.shell(f"{MACHINE} ip address add {address}/24 dev lan")
        for other in {NODE, SECOND, THIRD} - {address}:
            self.shell(f"ip route replace unreachable {other}")
        self.write("secret", "secret\n", 0o600)

    def make_certificate(self, name: str, key: str = "ec -pkeyopt ec_paramgen_curve:P-256") -> None:
        files = f"-keyout {name}.key -out {name}.crt"
        self.shell(f"openssl req -config /dev/null -x509 -nodes -subj /CN=a -newkey {key} {files}")

    def add_old_registry(self, settings: str) -> None:
        self.write(CONFIG, OLD_CONFIG + settings)
        tag = "/var/lib/docker-registry/docker/registry/v2/repositories/app/_manifests/tags/v1/current"
        blob = f"/var/lib/docker-registry/docker/registry/v2/blobs/sha256/00/{64 * '0'}"
        self.shell(f"mkdir -p {tag} {blob}; printf sha256:{64 * '0'} >{tag}/link; echo >{blob}/data")

    def check(self, line: str, *patterns: str, status: int = 0) -> None:
        done = self.run(f"LD_PRELOAD=/usr/local/lib/libkeep_groups.so reghactl {line}")
        assert done.returncode == status, done.stdout
        for pattern in patterns:
            assert re.search(pattern, done.stdout), done.stdout

    def set_up_unshared(self, line: str, *patterns: str) -> None:
        """Leaves the files as on a hand-written node, because a shared change would need reghad."""
        self.check(line, *patterns)
        self.shell("rm -r /etc/regha/shared /etc/regha/local/draft.json || true")

    def check_without_change(self, line: str, *patterns: str, status: int) -> None:
        listing = "find /etc /var/lib -type f -size +0 -exec cksum {} + | sort"
        before = self.shell(listing)
        self.check(line, *patterns, status=status)
        assert self.shell(listing) == before

    def plan(self, line: str, *patterns: str) -> None:
        self.check_without_change(f"{line} --dry-run", *patterns, status=0)

    def refuse(self, line: str, pattern: str) -> None:
        self.check_without_change(line, pattern, status=1)


@pytest.fixture(scope="module")
def shared_host(plain_build):
    overlay = "mount", "-t", "overlay", "-o", "lowerdir=/usr/bin:/usr/lib", "overlay", "/srv"
    if processes.run(*UNSHARE, *overlay, check=False).returncode != 0:
        pytest.skip("needs user namespaces with overlayfs")
    # All processes of the namespaces end with cat, whose input is closed at the end of the block.
    with subprocess.Popen([*UNSHARE, "sh", "-c", "echo; cat"], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as first:
        assert first.stdout.readline()
        host = Host(first.pid)
        host.shell(HOST)
        for name, script in PROGRAMS.items():
            host.write(f"/usr/local/bin/{name}", f"#!/bin/sh\n{script}\n", 0o755)
        host.wait_for_listener(9000)
        yield host


@pytest.fixture
def host(shared_host):
    shared_host.erase()
    return shared_host


class TestEdits:
    def test_addresses_and_nodes(self, host: Host) -> None:
        host.set_up_unshared(f"{SETUP},{SECOND} --public-name a.test")
        host.check("setup --yes --vip 192.0.2.101 --vrid 7 --port 6000")
        assert re.search(r"(?s)vrid = 7;.*192.0.2.101", host.read(CONF))
        assert ":6000" in host.read(CONFIG)
        assert VIP not in host.shell("openssl x509 -text -in /etc/docker/registry/tls.crt")
        host.plan(f"setup --yes --nodes n1={NODE},n2={THIRD}", rf"\+.*n2.*{THIRD}")
        host.plan(f"setup --yes --nodes n1={NODE},n3={THIRD}", r"-.*n2", r"\+.*n3")

    def test_port_limit_admits_every_registry(self, host: Host, request: pytest.FixtureRequest) -> None:
        host.set_up_unshared(f"{SETUP} --no-roles")
        for port in (900, 800, 1000):
            host.shell(f"sed s/:5000/:{port}/ {CONFIG} >/etc/docker/registry/{port}.yml")
            entry = f'{{ name = "r{port}"; config = "/etc/docker/registry/{port}.yml"; }}'
            host.write(CONF, re.sub(r"(?ms)^(registries = .*?\}) \);$", rf"\1, {entry} );", host.read(CONF)))
        host.plan("setup --yes", r"set net\S+=800 in")
        # This listener is like a registry that has a capability. The host's mounts can hide the tests' own Python.
        program = "import signal, socket; server = socket.create_server(('127.0.0.1', 800)); signal.pause()"
        pid = host.shell(f'/usr/bin/python3 -c "{program}" >/dev/null 2>&1 & echo $!')
        request.addfinalizer(lambda: host.shell(f"kill {pid}"))
        host.wait_for_listener(800)
        host.plan("setup --yes", r"set net\S+=900 in")

    def test_directory_to_bucket_and_back(self, host: Host) -> None:
        host.set_up_unshared(SETUP)
        host.check(f"setup --yes {BUCKET}", "are not copied", "remove regha-directory.conf")
        assert "filesystem" not in host.read(CONFIG)
        assert "forcepathstyle: true" in host.read(CONFIG)
        host.check("setup --yes --directory /srv/images", "are not copied", "write regha-directory.conf")
        assert "s3:" not in host.read(CONFIG)

    def test_directory_of_an_active_standby_cluster_is_declared(self, host: Host) -> None:
        host.set_up_unshared(f"setup --yes --vip {VIP} --nodes {NODE},{SECOND} {BUCKET}")
        host.shell(f"sed -i s/active-active/active-standby/ {CONF}")
        host.check("setup --yes --directory /srv/images")
        assert 'kind = "directory"' in host.read(CONF)

    def test_storage_ca(self, host: Host) -> None:
        line = f"setup --yes --vip {VIP} --nodes {NODE} {BUCKET} --storage-ca"
        host.make_certificate("ca")
        host.refuse(f"{line} ca.key", "no private key")
        host.set_up_unshared(f"{line} ca.crt")
        assert "SSL_CERT_FILE=" in host.read(CONF)
        host.shell(f"sed -i 's|SSL_CERT_FILE=[^\"]*|SSL_CERT_FILE=/srv/ca.crt|' {CONF}")
        host.refuse(f"{line} ca.crt", "already names the CA file")

    def test_environment_overrides_the_edit(self, host: Host) -> None:
        host.set_up_unshared(f"setup --yes --vip {VIP} --nodes {NODE} {BUCKET}")
        host.shell("umask 077; echo REGISTRY_STORAGE_S3_ACCESSKEY=key >/etc/regha/environment")
        host.shell(f"sed -i 's|config = [^;]*;|& environment_file = \"/etc/regha/environment\";|' {CONF}")
        host.refuse("setup --yes --access-key other --secret-file secret", "overrides accesskey")

    def test_node_proxy(self, host: Host) -> None:
        host.check_without_change(f"{SETUP} --open --node-proxy", "cannot be combined", status=2)
        host.plan(f"{SETUP} --node-proxy --dns-name a.test", "regha-proxy.service", "https://a.test")
        host.shell("rm -r /run/systemd")
        host.refuse(f"{SETUP} --node-proxy", "needs systemd")


class TestStorage:
    def test_garage(self, host: Host) -> None:
        host.plan(f"{GARAGE} --metadata-directory /srv/ssd", "write /etc/garage.toml", "metadata in /srv/ssd")
        host.refuse(f"{SETUP} --metadata-directory /srv/ssd", "only to a node with the Garage")

    def test_join_needs_the_mounted_directory(self, host: Host) -> None:
        host.check(f"{SETUP},{SECOND}")
        host.shell(f"{PRINT_JOIN_FILE} >/usr/local/join")
        host.erase(SECOND)
        host.refuse("join /usr/local/join --yes", "is its file system mounted")
        host.shell("mkdir -p /var/lib/images/docker/registry/v2")
        host.plan("join /usr/local/join --yes", "node n2", f"write {CONF}")


def without(text: str) -> str:
    """A pattern for an output that lacks `text`."""
    return rf"(?s)\A(?!.*{text})"


class TestLines:
    def test_only_the_full_plan_has_the_answers_and_the_token(self, host: Host) -> None:
        line = f"setup {PLACE},{SECOND}"
        host.plan(line, "save the answers in /etc/regha/local/draft.json", "issue a join token")
        host.check(line, "Make these", without("save the answers"), without("join token"), status=1)

    def test_join_file_is_named_unless_it_stays(self, host: Host) -> None:
        host.check(f"{SETUP},{SECOND}")
        host.shell(f"{PRINT_JOIN_FILE} >/usr/local/join")
        host.erase(SECOND)
        host.shell("mkdir -p /var/lib/images/docker/registry/v2")
        host.plan("join /usr/local/join", "remove the file /usr/local/join", without("revoke"))
        host.plan("join /usr/local/join --keep-join-file", without("remove the file"))

    def test_following_the_firewall_alone_is_no_change(self, host: Host) -> None:
        host.plan(f"{SETUP} --open-firewall", without("its rules"))
        host.shell("touch /etc/ufw-rules")
        host.set_up_unshared(SETUP, "add rules to ufw")
        host.check("setup --open-firewall", "Nothing to change", without("its rules"), without("Make these"))
        host.plan("setup --open-firewall --vrid 7", "let regha update its rules in ufw")


class TestVersions:
    def test_join_does_not_choose_another_program_than_the_members(self, host: Host) -> None:
        host.set_up_unshared(f"{SETUP},{SECOND}")
        host.shell(f"sed -i '/command = /d' {CONF}; LD_PRELOAD=/usr/local/lib/libkeep_groups.so regha-admin init")
        host.shell(f"{PRINT_JOIN_FILE} >/usr/local/join")
        host.erase(SECOND)
        host.shell("mkdir -p /var/lib/images/docker/registry/v2")
        host.plan("join /usr/local/join", "node n2")
        host.shell(f"chmod +x {VERSION_3}")
        host.check_without_change("join /usr/local/join --yes", "does not name the program", status=1)

    def test_new_cluster_prefers_version_3(self, host: Host) -> None:
        host.shell(f"chmod +x {VERSION_3}")
        host.check(SETUP)
        assert VERSION_3 in host.read(CONF)

    def test_missing_program(self, host: Host) -> None:
        host.shell(f"chmod -x {VERSION_2}")
        host.plan(SETUP, "install the package docker-registry")
        host.shell("rm -r /run/systemd")
        host.check(SETUP, "has no registry program")
        host.shell(f"chmod +x {VERSION_3}")
        host.plan("setup --yes", "which this machine lacks", "registry upgrade")

    def test_rebuild_without_the_saved_version(self, host: Host) -> None:
        host.shell("tar -xof /usr/local/backup.tar.xz")
        host.write("key", json.loads(host.read("/usr/local/facts.json"))["recovery_key"])
        host.shell(f"chmod -x {VERSION_2}; chmod +x {VERSION_3}")
        line = "setup --yes --restore /srv/media/backup <key"
        host.plan(line, "would install docker-registry", "will use Distribution 3")

    def test_adoption_keeps_version_2_for_schema_1(self, host: Host) -> None:
        host.shell(f"chmod +x {VERSION_3}")
        host.add_old_registry("compatibility:\n  schema1:\n    enabled: true\n")
        host.plan(ADOPT, "keep Distribution 2.8", "add /etc/regha/registry/config.yml")

    def test_adoption_lists_the_token_keys_for_version_3(self, host: Host) -> None:
        host.make_certificate("rsa", "rsa:2048")
        host.make_certificate("ec")
        bundle = "/etc/docker/registry/bundle.crt"
        host.shell(f"cat rsa.crt ec.crt >{bundle}; chmod +x {VERSION_3}")
        token = "realm: https://a.test", "service: a", "issuer: a", f"rootcertbundle: {bundle}"
        host.add_old_registry("auth:\n  token:\n" + "".join(f"    {setting}\n" for setting in token))
        line = ADOPT.replace("--open", "--skip-broken")
        host.plan(line, "keep Distribution 2.8")
        host.shell(f"chmod -x {VERSION_2}; rm -r /run/systemd")
        host.run(f"LD_PRELOAD=/usr/local/lib/libkeep_groups.so reghactl {line}")  # The copy needs reghad.
        rsa, ec = json.loads(host.shell("cat /etc/regha/registry/*jwks*"))["keys"]
        modulus = base64.urlsafe_b64decode(rsa["n"] + "==").hex().upper()
        assert host.shell("openssl x509 -noout -modulus -in rsa.crt") == f"Modulus={modulus}\n"
        assert ec["crv"] == "P-256"


class TestReset:
    def test_drop_ins_of_an_invalid_configuration_are_named(self, host: Host) -> None:
        host.set_up_unshared(SETUP)
        host.shell(f"echo '(' >>{CONF}")
        host.refuse("reset --yes", "use --force")
        host.check("reset --yes --force", "(?s)Reset leaves:.*regha-launcher.service.d/regha-directory.conf")

    def test_rules_without_a_record_are_named(self, host: Host) -> None:
        host.check(SETUP)
        host.shell("mkdir /etc/ufw")
        host.check("reset --yes", "(?s)Reset leaves:.*firewall rule")

    def test_garage_of_a_purged_node(self, host: Host) -> None:
        text = '# Written by reghactl setup.\nmetadata_dir = "/srv/g/meta"\nreplication_factor = 3\n'
        host.write("/etc/garage.toml", text)
        host.shell("mkdir g; ln -s /srv/ssd/meta g/meta")
        host.plan("reset", "data to /srv/g/reset-", "metadata to /srv/ssd/reset-")
        host.shell("sed -i 1d /etc/garage.toml")
        host.plan("reset", "Nothing to reset")

    def test_refused_port_limit_leaves_no_file(self, host: Host, request: pytest.FixtureRequest) -> None:
        host.shell("mount --bind -o ro /proc/sys/net /proc/sys/net")
        request.addfinalizer(lambda: host.shell("umount /proc/sys/net"))
        host.check(f"{SETUP} --port 443", "cannot set net.ipv4", status=1)
        assert not host.path("/etc/sysctl.d").exists()
