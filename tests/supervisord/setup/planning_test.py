# SPDX-License-Identifier: GPL-2.0-or-later
"""Checks what regha-setup plans, writes and refuses, without root: planning_test.py BUILD [CASE...].

Each case has an empty machine in a user namespace. No daemon runs there, and all users have the ID 0.
"""

import base64
import http.server
import json
import os
import pathlib
import re
import shutil
import socket
import subprocess
import sys
import threading
import unittest

import suite
from setup_machine import ADOPT, CONFIG, GARAGE, NODE, OLD_CONFIG, ROOT, SECOND, SETUP, STAND_INS, THIRD, VIP

BUILD = pathlib.Path(sys.argv.pop(1)).resolve()
UNSHARE = ["unshare", "--map-root-user", "--net", "--mount", "--pid", "--kill-child", "--mount-proc"]
CONF, VERSION_2, VERSION_3 = "/etc/regha/regha.conf", "/usr/bin/docker-registry", "/usr/lib/regha/registry"
BUCKET = "--s3 http://127.0.0.1:9000 --access-key key --secret-file secret"
PROGRAMS = {**STAND_INS, "garage": """echo '"version": "v2.5.0"'""", "apt-get": "", "regha-net": ""}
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
"""
MACHINE = f"""
for directory in /etc /run /var/lib /srv; do mount -t tmpfs -o mode=755 empty $directory; done
mkdir -p /run/systemd/system /run/test/units /etc/docker/registry
for name in root docker-registry $(grep -o 'regha[a-z-]*' /usr/local/lib/regha.conf | sort -u); do
    echo "$name:x:0:0::/:" >>/etc/passwd
    echo "$name:x:0:" >>/etc/group
done
chmod 755 {VERSION_2}
chmod 644 {VERSION_3}
ip address flush lan
"""


def run(script: str) -> subprocess.CompletedProcess:
    words = "sh", "-ec", f"exec 2>&1; {script}"
    return subprocess.run(words, check=False, input="", capture_output=True, text=True, timeout=300)


def shell(script: str) -> str:
    done = run(script)
    assert done.returncode == 0, f"{script}: {done.stdout}"
    return done.stdout


def read(path: str) -> str:
    return pathlib.Path(path).read_text()


def erase(address: str = NODE) -> None:
    shell(f"{MACHINE} ip address add {address}/24 dev lan")
    for other in {NODE, SECOND, THIRD} - {address}:
        shell(f"ip route replace unreachable {other}")
    os.chdir("/srv")
    shell("umask 077; echo secret >secret")


def make_certificate(name: str, key: str = "ec -pkeyopt ec_paramgen_curve:P-256") -> None:
    shell(f"openssl req -config /dev/null -x509 -nodes -subj /CN=a -newkey {key} -keyout {name}.key -out {name}.crt")


def add_old_registry(settings: str) -> None:
    pathlib.Path(CONFIG).write_text(OLD_CONFIG + settings)
    tag = "/var/lib/docker-registry/docker/registry/v2/repositories/app/_manifests/tags/v1/current"
    blob = f"/var/lib/docker-registry/docker/registry/v2/blobs/sha256/00/{64 * '0'}"
    shell(f"mkdir -p {tag} {blob}; printf sha256:{64 * '0'} >{tag}/link; echo >{blob}/data")


class Minio(http.server.BaseHTTPRequestHandler):
    """Has every bucket, and accepts every key."""

    server_version = "MinIO"

    def do_GET(self) -> None:
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.send_response(204 if self.command == "DELETE" else 200)
        self.end_headers()

    do_PUT = do_DELETE = do_GET

    def log_message(self, *_: object) -> None:
        pass


class Case(unittest.TestCase):
    def setUp(self) -> None:
        erase()

    def check(self, line: str, *patterns: str, status: int = 0) -> None:
        done = run(f"LD_PRELOAD=/usr/local/lib/libkeep_groups.so reghactl {line}")
        self.assertEqual(done.returncode, status, done.stdout)
        for pattern in patterns:
            self.assertRegex(done.stdout, pattern)

    def check_without_change(self, line: str, *patterns: str, status: int) -> None:
        listing = "find /etc /var/lib -type f -size +0 -exec cksum {} + | sort"
        before = shell(listing)
        self.check(line, *patterns, status=status)
        self.assertEqual(shell(listing), before)

    def plan(self, line: str, *patterns: str) -> None:
        self.check_without_change(f"{line} --dry-run", *patterns, status=0)

    def refuse(self, line: str, pattern: str) -> None:
        self.check_without_change(line, pattern, status=1)


class Edits(Case):
    def test_addresses_and_nodes(self) -> None:
        self.check(f"{SETUP},{SECOND} --tls")
        self.check("setup --yes --vip 192.0.2.101 --vrid 7 --port 6000")
        self.assertRegex(read(CONF), r"(?s)vrid = 7;.*192.0.2.101")
        self.assertIn(":6000", read(CONFIG))
        self.assertIn("192.0.2.101", shell("openssl x509 -text -in /etc/docker/registry/tls.crt"))
        self.plan(f"setup --yes --nodes n1={NODE},n2={THIRD}", rf"\+.*n2.*{THIRD}")
        self.plan(f"setup --yes --nodes n1={NODE},n3={THIRD}", r"-.*n2", r"\+.*n3")
        self.refuse("setup --yes --constrain-ca", "only a new CA")

    def test_port_limit_admits_every_registry(self) -> None:
        self.check(SETUP)
        for port in (900, 800, 1000):
            shell(f"sed s/:5000/:{port}/ {CONFIG} >/etc/docker/registry/{port}.yml")
            entry = f'{{ name = "r{port}"; config = "/etc/docker/registry/{port}.yml"; }}'
            pathlib.Path(CONF).write_text(re.sub(r"(?ms)^(registries = .*?\}) \);$", rf"\1, {entry} );", read(CONF)))
        self.plan("setup --yes", r"set net\S+=800 in")
        with socket.create_server(("127.0.0.1", 800)):  # Like a registry that has a capability.
            self.plan("setup --yes", r"set net\S+=900 in")

    def test_directory_to_bucket_and_back(self) -> None:
        self.check(SETUP)
        self.check(f"setup --yes {BUCKET}", "are not copied", "remove regha-directory.conf")
        self.assertNotIn("filesystem", read(CONFIG))
        self.assertIn("forcepathstyle: true", read(CONFIG))
        self.check("setup --yes --directory /srv/images", "are not copied", "write regha-directory.conf")
        self.assertNotIn("s3:", read(CONFIG))

    def test_storage_ca(self) -> None:
        line = f"setup --yes --vip {VIP} --nodes {NODE} {BUCKET} --storage-ca"
        make_certificate("ca")
        self.refuse(f"{line} ca.key", "no private key")
        self.check(f"{line} ca.crt")
        self.assertIn("SSL_CERT_FILE=", read(CONF))
        shell(f"sed -i 's|SSL_CERT_FILE=[^\"]*|SSL_CERT_FILE=/srv/ca.crt|' {CONF}")
        self.refuse(f"{line} ca.crt", "already names the CA file")

    def test_environment_overrides_the_edit(self) -> None:
        self.check(f"setup --yes --vip {VIP} --nodes {NODE} {BUCKET}")
        shell("umask 077; echo REGISTRY_STORAGE_S3_ACCESSKEY=key >/etc/regha/environment")
        shell(f"sed -i 's|config = [^;]*;|& environment_file = \"/etc/regha/environment\";|' {CONF}")
        self.refuse("setup --yes --access-key other --secret-file secret", "overrides accesskey")

    def test_node_proxy(self) -> None:
        self.refuse(f"{SETUP} --node-proxy", "add --recommended")
        self.plan(f"{SETUP} --recommended --node-proxy --dns-name a.test", "regha-proxy.service", "https://a.test")
        shell("rm -r /run/systemd")
        self.refuse(f"{SETUP} --recommended --node-proxy", "needs systemd")


class Storage(Case):
    def test_garage(self) -> None:
        self.plan(f"{GARAGE} --metadata-directory /srv/ssd", "write /etc/garage.toml", "metadata in /srv/ssd")
        self.refuse(f"{SETUP} --metadata-directory /srv/ssd", "only to a node with the Garage")

    def test_join_needs_the_mounted_directory(self) -> None:
        self.check(f"{SETUP},{SECOND}")
        shell("cp /run/regha/join /usr/local")
        erase(SECOND)
        self.refuse("join /usr/local/join --yes", "is its file system mounted")
        shell("mkdir -p /var/lib/images/docker/registry/v2")
        self.plan("join /usr/local/join --yes", "node n2", f"write {CONF}")


class Versions(Case):
    def test_new_cluster_prefers_version_3(self) -> None:
        shell(f"chmod +x {VERSION_3}")
        self.check(SETUP)
        self.assertIn(VERSION_3, read(CONF))

    def test_missing_program(self) -> None:
        shell(f"chmod -x {VERSION_2}")
        self.plan(SETUP, "install the package docker-registry")
        shell("rm -r /run/systemd")
        self.check(SETUP, "has no registry program")
        shell(f"chmod +x {VERSION_3}")
        self.plan("setup --yes", "which this machine lacks", "registry upgrade")

    def test_rebuild_without_the_saved_version(self) -> None:
        shell("tar -xof /usr/local/backup.tar.xz")
        pathlib.Path("key").write_text(json.loads(read("/usr/local/facts.json"))["recovery_key"])
        shell(f"chmod -x {VERSION_2}; chmod +x {VERSION_3}")
        line = "setup --yes --restore /srv/media/backup <key"
        self.plan(line, "would install docker-registry", "will use Distribution 3")

    def test_adoption_keeps_version_2_for_schema_1(self) -> None:
        shell(f"chmod +x {VERSION_3}")
        add_old_registry("compatibility:\n  schema1:\n    enabled: true\n")
        self.plan(ADOPT, "keep Distribution 2.8", "add /etc/regha/registry/config.yml")

    def test_takeover_lists_the_token_keys_for_version_3(self) -> None:
        make_certificate("rsa", "rsa:2048")
        make_certificate("ec")
        bundle = "/etc/docker/registry/bundle.crt"
        shell(f"cat rsa.crt ec.crt >{bundle}; chmod +x {VERSION_3}")
        token = "realm: https://a.test", "service: a", "issuer: a", f"rootcertbundle: {bundle}"
        add_old_registry("auth:\n  token:\n" + "".join(f"    {setting}\n" for setting in token))
        line = f"setup --yes --adopt --vip {VIP} --nodes {NODE}"
        self.plan(line, "keep Distribution 2.8")
        shell(f"chmod -x {VERSION_2}")
        self.check(line, "use Distribution 3")
        rsa, ec = json.loads(shell("cat /etc/docker/registry/*jwks*"))["keys"]
        modulus = base64.urlsafe_b64decode(rsa["n"] + "==").hex().upper()
        self.assertEqual(shell("openssl x509 -noout -modulus -in rsa.crt"), f"Modulus={modulus}\n")
        self.assertEqual(ec["crv"], "P-256")
        self.plan("reset", "put back the adopted registry's files")


class Reset(Case):
    def test_drop_ins_of_an_invalid_configuration_are_named(self) -> None:
        self.check(SETUP)
        shell(f"echo '(' >>{CONF}")
        self.refuse("reset --yes", "use --force")
        self.check("reset --yes --force", "(?s)Reset leaves:.*regha-launcher.service.d/regha-directory.conf")

    def test_rules_without_a_record_are_named(self) -> None:
        self.check(SETUP)
        shell("mkdir /etc/ufw")
        self.check("reset --yes", "(?s)Reset leaves:.*firewall rule")

    def test_garage_of_a_purged_node(self) -> None:
        text = '# Written by reghactl setup.\nmetadata_dir = "/srv/g/meta"\nreplication_factor = 3\n'
        pathlib.Path("/etc/garage.toml").write_text(text)
        shell("mkdir g; ln -s /srv/ssd/meta g/meta")
        self.plan("reset", "data to /srv/g/reset-", "metadata to /srv/ssd/reset-")
        shell("sed -i 1d /etc/garage.toml")
        self.plan("reset", "Nothing to reset")

    def test_refused_port_limit_leaves_no_file(self) -> None:
        shell("mount --bind -o ro /proc/sys/net /proc/sys/net")
        self.addCleanup(shell, "umount /proc/sys/net")
        self.check(f"{SETUP} --port 443", "cannot set net.ipv4", status=1)
        self.assertFalse(os.path.exists("/etc/sysctl.d"))


def main() -> None:
    if "REGHA_UNSHARED" not in os.environ or os.getpid() != 1:
        environment = {"PATH": "/usr/local/bin:/usr/sbin:/usr/bin", "PYTHONPATH": ":".join(sys.path)}
        probe = [*UNSHARE, "mount", "-t", "overlay", "-o", "lowerdir=/usr/bin:/usr/lib", "overlay", "/srv"]
        if not shutil.which("openssl") or subprocess.run(probe, check=False).returncode != 0:
            print("skipped: needs openssl, and user namespaces with overlayfs")
            sys.exit(suite.SKIPPED)
        words = [*UNSHARE, sys.executable, __file__, str(BUILD), *sys.argv[1:]]
        os.execvpe(words[0], words, {**environment, "REGHA_UNSHARED": "1"})
    os.umask(0o022)
    shell(HOST)
    for name, script in PROGRAMS.items():
        path = pathlib.Path("/usr/local/bin", name)
        path.write_text(f"#!/bin/sh\n{script}\n")
        path.chmod(0o755)
    threading.Thread(target=http.server.HTTPServer(("127.0.0.1", 9000), Minio).serve_forever, daemon=True).start()
    suite.main()


if __name__ == "__main__":
    main()
