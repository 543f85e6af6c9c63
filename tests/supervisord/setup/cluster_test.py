# SPDX-License-Identifier: GPL-2.0-or-later
"""reghactl setup on two machines of the lab: storage with TLS, a firewall, joining, later changes, and Ansible.

One MinIO runs on the first machine, and socat makes it local to the second.
"""
import contextlib
import json
import os
import pathlib
import re
import shlex
import subprocess
import tempfile

import pytest

import minio
from node import SANITIZER
from supervisord.setup.stage import ADDRESS, FILES, KEY, NODE, Stage
from base_machine import PATH
from paths import PROGRAMS, ROOT
from setup_machine import PRINT_JOIN_FILE
from waiting import wait_for

pytestmark = [
    pytest.mark.root,
    pytest.mark.plain,
    pytest.mark.needs("docker-registry", "socat"),
    pytest.mark.usefixtures("build"),
]

OTHER, GATEWAY, SECRET = "192.0.2.12", "192.0.2.1", "pass wörd 12"
CONFIG = FILES[2]


def write(stage, path, text):
    file = stage.folder / path.lstrip("/")
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(text)


def make_certificate(folder, name, *options):
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                    "-days", "90", "-subj", f"/CN={name}", "-keyout", f"{name}.key", "-out", f"{name}.crt", *options],
                   cwd=folder, check=True, capture_output=True)
    return folder / f"{name}.crt", folder / f"{name}.key"


def make_server_certificate(folder, name, *addresses):
    return make_certificate(folder, name, "-CA", "ca.crt", "-CAkey", "ca.key", "-addext", "basicConstraints=CA:FALSE",
                            "-addext", "subjectAltName=" + ",".join(f"IP:{address}" for address in addresses))


@contextlib.contextmanager
def two_machines(scheme, region):
    with tempfile.TemporaryDirectory() as name, contextlib.ExitStack() as undo:
        os.chmod(name, 0o755)
        stages = []
        for address in (NODE, OTHER):
            pathlib.Path(name, address).mkdir()
            stage = Stage(pathlib.Path(name, address), PROGRAMS)
            stages.append(stage)
            write(stage, "secret", SECRET + "\n")
            stage.machine.switch_on()
            undo.callback(stage.machine.switch_off)
            stage.machine.run("mkdir", "-p", "/run/systemd/system")
            stage.machine.run("sh", "-c", "ip link add other type veth && ip address add 198.51.100.1/24 dev other")
        first, second = stages
        subprocess.run(f"ip link add lan netns {first.machine.pid} type veth peer lan netns {second.machine.pid}".split(),
                       check=True)
        for stage, address in zip(stages, (NODE, OTHER)):
            stage.machine.run("sh", "-c", f"ip link set lo up && ip address add {address}/24 dev lan && ip link set lan up")
        certificates = first.folder / "certs"
        certificates.mkdir()
        make_certificate(first.folder, "ca")
        if scheme == "https":
            for file, target in zip(make_server_certificate(first.folder, "minio", NODE, "127.0.0.1"),
                                    ("public.crt", "private.key")):
                file.rename(certificates / target)
        (first.folder / "disk").mkdir()
        first.machine.run("mount", "-t", "tmpfs", "drive", first.folder / "disk")
        first.machine.spawn(minio.require(), "server", "--quiet", "--certs-dir", certificates, first.folder / "disk",
                            environment={"MINIO_ROOT_USER": KEY, "MINIO_ROOT_PASSWORD": SECRET, "HOME": name,
                                         "MINIO_REGION": region, "MINIO_BROWSER": "off", "MINIO_UPDATE": "off"})
        second.machine.spawn("socat", "TCP-LISTEN:9000,bind=127.0.0.1,fork,reuseaddr", f"TCP:{NODE}:9000")
        wait_for("MinIO", lambda: second.machine.run("curl", "-skf", f"{scheme}://127.0.0.1:9000/minio/health/cluster",
                                                     check=False).returncode == 0, 60, every=0.2)
        yield first, second


def expect(stage, status, text, *options, text_in=None):
    done = stage.setup("--yes", *options, text_in=text_in)
    output = done.stdout + done.stderr
    assert done.returncode == status and text in output and SECRET not in output, (options, done.returncode, output)
    return done


def changed(stage, *options):
    return json.loads(expect(stage, 0, "", "-j", *options).stdout)["changed"]


def push_status(stage, url, *options):
    return stage.machine.run("curl", "-sk", "-m", "10", "-o", "/dev/null", "-w", "%{http_code}", "-X", "POST", *options,
                             f"{url}/v2/app/blobs/uploads/", check=False).stdout


def with_token(stage, login, repository="app"):
    """The options of curl for a registry with roles."""
    url = f"https://{ADDRESS}:5002/token?service=regha-issuer&scope=repository:{repository}:pull,push"
    return "--oauth2-bearer", json.loads(stage.machine.run("curl", "-skf", "-m", "10", "-u", login, url).stdout)["token"]


def storage_with_tls(stage, options):
    """A private CA, and answers that cannot work."""
    expect(stage, 1, "--storage-ca", *options)
    options += ("--storage-ca", stage.folder / "ca.crt", "--dry-run")
    expect(stage, 0, "single point of failure", *options, "--minio", f"https://{NODE}:9000/")
    expect(stage, 0, "skipverify", *options, "--minio", "https://localhost:9000")
    expect(stage, 1, "the storage uses port 9000", *options, "--port", "9000")
    expect(stage, 1, "broadcast", *options, "--address", "192.0.2.255")


def firewalld_commands(stage, options):
    """firewalld needs D-Bus, so its offline tool stands in for firewall-cmd."""
    systemctl = stage.read("sbin/systemctl")
    write(stage, "sbin/systemctl", systemctl.replace("daemon-reload)", 'daemon-reload | "is-active firewalld.service")'))
    write(stage, "sbin/firewall-cmd", '#!/bin/sh\nexec firewall-offline-cmd "$1"\n')
    (stage.folder / "sbin/firewall-cmd").chmod(0o755)
    options += ("--storage-ca", stage.folder / "ca.crt", "--dry-run")
    rules = re.findall(r"firewall-cmd --permanent (.*)", expect(stage, 0, "firewalld", *options, "--verbose").stdout)
    assert {"--add-protocol=vrrp", "--add-port=5000/tcp", "--add-port=9652/udp"} < set(" ".join(rules).split()), rules
    for rule in rules:
        stage.machine.run("firewall-offline-cmd", *rule.split())
    assert "firewall-cmd" not in expect(stage, 0, "", *options, "--verbose").stdout
    write(stage, "sbin/systemctl", systemctl)


def firewall_and_join(first, second, options):
    """MINIO_VOLUMES has host names. A join waits for another node, and is idempotent."""
    second.machine.run("ip", "address", "add", f"{GATEWAY}/24", "dev", "lan")
    first.machine.run("ip", "route", "add", "default", "via", GATEWAY)
    for stage in (first, second):
        stage.machine.run("sysctl", "-p", ROOT / "etc/sysctl.d/50-regha.conf")
    first.machine.run("sh", "-c", "ufw allow 9000/tcp && ufw --force enable")
    done = expect(first, 0, "add rules to ufw", *options, "--port", "443",
                  "--open", "--no-tls", "--storage-ca", first.folder / "ca.crt")
    assert "the registry is open" in done.stderr and "skipverify" not in first.read(CONFIG), done.stderr
    assert re.findall(r'address = "(.*?)"', first.read(FILES[0])) == [NODE, OTHER]
    assert f'gateway = "{GATEWAY}"' in first.read(FILES[0])
    assert push_status(first, f"http://{ADDRESS}:443") == "202"
    assert "= 443" in first.read("/etc/sysctl.d/60-regha-port.conf")
    first.machine.run("test", "-e", "/run/drain")

    assert not changed(first, "--open-firewall")
    expect(second, 1, "join its cluster", "--nodes", f"{NODE} {OTHER}", *options[:2], "--port", "443")
    join = second.folder / "join"
    first.machine.run("sh", "-c", f"{PRINT_JOIN_FILE} >{join}")
    assert changed(second, "--join", join, "--dry-run") and not (second.folder / "etc/regha/regha.conf").exists()
    first.machine.run(*f"ufw delete allow from {OTHER} to any port 9652".split())
    done = expect(second, 1, "reaches no other node", "--join", join)
    assert "The registry answers" not in done.stdout
    assert changed(first, "--open-firewall")
    assert not changed(second, "--join", join, "--keep-join-file") and join.exists()
    expect(second, 0, "The registry answers", "--join", join)
    assert not join.exists()
    assert push_status(second, "http://127.0.0.1:443") == "202"


def changes_keep_the_rest(first, second):
    """A certificate keeps the login and the comments, and old keys do not accumulate."""
    config = first.read(CONFIG).replace("  level: warn\n", "  level: error # by hand\n")
    write(first, CONFIG, config)
    first.machine.run("reghactl", "apply", seconds=180)
    password = json.loads(expect(first, 0, "", "-j", "--login", "me").stdout)["password"]
    for name in ("a", "b", "c"):
        certificate, key = make_server_certificate(first.folder, name, ADDRESS)
        done = expect(first, 0, "https://", "--certificate", certificate, "--certificate-key", key)
        assert "registry is open" not in done.stderr
    assert push_status(first, f"https://{ADDRESS}") == "401"
    assert push_status(first, f"https://{ADDRESS}", "-u", f"me:{password}") == "202"
    assert set(config.splitlines()) <= set(first.read(CONFIG).splitlines()), first.read(CONFIG)
    for stage in (first, second):
        assert len(list((stage.folder / "etc/docker/registry").glob("tls.key*"))) <= 2
    return password


def recommended_on_an_existing_cluster(first, second, password):
    """--recommended needs the issuer's port, and keeps the users, the certificate and the undo period."""
    write(first, FILES[0], first.read(FILES[0]).replace("gc = {", 'gc = { keep_deleted = "1h";'))
    first.machine.run("reghactl", "apply", seconds=180)
    before, certificate = first.files(), first.read("/etc/docker/registry/tls.crt")
    done = expect(first, 0, "clients must also reach TCP port 5002", "--recommended", "--dry-run")
    assert "ufw allow 5002/tcp" in done.stderr, done.stderr
    expect(first, 1, "ufw has no rule for TCP port 5002", "--recommended")
    assert first.files() == before
    result = json.loads(expect(first, 0, "become admins", "-j", "--recommended", "--open-firewall").stdout)
    assert "password" not in result and first.read("/etc/docker/registry/tls.crt") == certificate
    for stage in (first, second):
        assert 'keep_deleted = "1h"' in stage.read(FILES[0]) and not changed(stage, "--recommended")
    wait_for("a push with a token", lambda: push_status(
        second, f"https://{ADDRESS}", *with_token(second, f"me:{password}")) == "202", 60, every=0.5)


@pytest.mark.needs("ufw", "firewall-offline-cmd")
def test_with_a_join_file():
    with two_machines("https", "DC1") as (first, second):
        write(first, "/etc/hosts", f"127.0.0.1 localhost\n127.0.1.1 m1\n{OTHER} m2\n")
        write(first, "/etc/default/minio", 'MINIO_VOLUMES="http://m{1...2}:9000/a \\\n  http://m{1...2}:9000/b"\n')
        options = ("--address", ADDRESS, "--access-key", KEY, "--secret-file", first.folder / "secret", "--region", "DC1")
        storage_with_tls(first, options)
        firewalld_commands(first, options)
        firewall_and_join(first, second, options)
        recommended_on_an_existing_cluster(first, second, changes_keep_the_rest(first, second))


def run_playbook(stages, *options, path=PATH):
    """Returns the number of changed tasks for each host."""
    folder, hosts = stages[0].folder, {}
    for stage, name, address in zip(stages, ("n1", "n2"), (NODE, OTHER)):
        environment = {**SANITIZER, "PATH": f"{stage.folder}/sbin:{path}"}
        python = stage.machine.enter("env", *map("=".join, environment.items()), "/usr/bin/python3")
        write(stage, "python", f'#!/bin/sh\nexec {shlex.join(python)} "$@"\n')
        (stage.folder / "python").chmod(0o755)
        hosts[name] = {"ansible_host": address, "ansible_python_interpreter": str(stage.folder / "python")}
    variables = {"ansible_connection": "local", "regha_address": ADDRESS, "regha_access_key": KEY,
                 "regha_secret_key": SECRET, "regha_user": "admin", "regha_password": "a long password"}
    write(stages[0], "inventory.json", json.dumps({"regha": {"hosts": hosts, "vars": variables}}))
    done = subprocess.run(["ansible-playbook", "-v", "-i", folder / "inventory.json", *options, ROOT / "etc/ansible/regha.yml"],
                          stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=300, check=False,
                          env={"PATH": PATH, "HOME": str(folder), "LC_ALL": "C.UTF-8", "ANSIBLE_PIPELINING": "1",
                               "ANSIBLE_REMOTE_TEMP": str(folder / "ansible")})
    assert done.returncode == 0, done.stdout + done.stderr
    assert SECRET not in done.stdout and "a long password" not in done.stdout, "a secret is shown"
    return [int(count) for count in re.findall(r"^n\d +: ok=\d+ +changed=(\d+)", done.stdout, re.M)]


@pytest.mark.long
@pytest.mark.needs("ansible-playbook")
def test_with_ansible():
    """--check passes on fresh hosts, with and without regha. The playbook sets up TLS and roles, and is idempotent."""
    with two_machines("http", "") as stages:
        before = [stage.files() for stage in stages]
        assert run_playbook(stages, "--check", path="/nowhere") == [1, 1]
        assert run_playbook(stages, "--check") == [2, 1]
        assert [stage.files() for stage in stages] == before
        assert run_playbook(stages) == [2, 1]
        url = f"https://{ADDRESS}:5000"
        assert push_status(stages[1], url) == "401"
        assert push_status(stages[1], url, *with_token(stages[1], "admin:a long password")) == "202"
        stages[1].machine.run("curl", "-skf", *with_token(stages[1], "admin:a long password", "regha/any"),
                              f"{url}/v2/regha/any/tags/list")
        assert run_playbook(stages) == [0, 0]
        assert run_playbook(stages, "--check") == [0, 0]
        expect(stages[1], 1, "reghactl node", "--nodes", f"{NODE} {OTHER} 192.0.2.13")
        assert changed(stages[1], "--bucket", "other")
        assert all("bucket: 'other'" in stage.read(CONFIG) for stage in stages)
        for option in ("--permit=registry.example.org", "--finish"):
            stages[0].machine.run("reghactl", "certificate", "replace-ca", option, seconds=180)
        run_playbook(stages, "--extra-vars=regha_public_name=registry.example.org")
        assert all("https://registry.example.org:5002/token" in stage.read(CONFIG) for stage in stages)
