# SPDX-License-Identifier: GPL-2.0-or-later
"""Three fresh machines, and a person who types what README says, until the first pull; then what comes after it.

The commands are taken out of README.md. Typing counts as five characters a second, and what a machine has printed
is pasted in three; what machines do counts as long as it takes. first_pull_test.py runs these cases.
"""
import concurrent.futures
import contextlib
import json
import os
import pathlib
import pty
import re
import select
import shutil
import subprocess
import sys
import tempfile
import time

from boot.asker import Asker, newer
from boot.nspawn_machine import Lan, Machine, fresh_root, in_root
from boot.run import expect, say
from paths import ROOT
from processes import run
from waiting import LabError, wait_for

ADDRESSES, VIP, CLIENT = [f"10.0.0.{number}" for number in (11, 12, 13)], "10.0.0.100", "10.0.0.200"
REGISTRY = f"{VIP}:5000"
USER, PASSWORD, KEY, SECRET = "me", "well-kept", "registry", "a-long-secret-key"
KEYS_A_SECOND, PASTE_S, LIMIT_S = 5, 3, 150
PATIENCE_S = 600  # of a command; a busy machine may need it
# apt 3, of Debian 13, begins its question with a capital letter.
ANSWERS = {"[sudo] password for me:": PASSWORD, "ontinue? [Y/n]": "", "continue connecting (yes/no": "yes",
           "'s password:": PASSWORD, "Addresses of all nodes": "", "Address that clients use": VIP,
           "Name that clients use": "", "with your ssh? [Y/n]": "n",
           "Access key of": KEY, "secret key (not shown)": SECRET, "change it for all? [Y/n]": "",
           "for this cluster? [Y/n]": "", "login? [Y/n]": "", "first user [admin]": "", "changes? [y/N]": "y",
           "Daily backup to": "", "installs nginx? [y/N]": ""}
MINIO_SETTINGS = f"""MINIO_VOLUMES="http://10.0.0.{{11...13}}:9000/srv/minio"
MINIO_ROOT_USER={KEY}
MINIO_ROOT_PASSWORD={SECRET}
"""
MINIO_UNIT = """[Unit]
After=network.target
[Service]
EnvironmentFile=/etc/default/minio
ExecStart=/usr/local/bin/minio server --quiet $MINIO_VOLUMES
[Install]
WantedBy=multi-user.target
"""
TAKES_PART = ("reghad", "regha-vrrp", "regha-net", "regha-launcher")


def readme(heading):
    """The commands below a heading of README, in order."""
    text = (ROOT / "README.md").read_text()
    section = text.partition(f"\n## {heading}\n")[2].partition("\n## ")[0]
    commands = [line.partition(" #")[0].strip() for line in section.splitlines() if line.startswith("    ")]
    expect(commands, f"README has no commands below {heading}")
    return commands


class Hands:
    """How long a person was busy."""

    def __init__(self):
        self.typed = self.pasted = 0

    def type(self, text):
        self.typed += len(text) + 1
        return text

    def paste(self, text):
        self.pasted += 1
        return text

    def seconds(self):
        return self.typed / KEYS_A_SECOND + self.pasted * PASTE_S


class Terminal:
    """The person's shell on a machine: a line, and answers to what is asked."""

    def __init__(self, machine, hands):
        self.hands, self.where = hands, machine.address
        self.master, terminal = pty.openpty()
        self.process = subprocess.Popen(
            ["setsid", "--ctty", *machine.enter("runuser", "-l", USER)], stdin=terminal, stdout=terminal, stderr=terminal)
        os.close(terminal)
        self.run("PS1='<$?>'")

    def run(self, line):
        """All that is to be seen until the line has ended well."""
        os.write(self.master, (line + "\n").encode())
        seen = asked = ""
        deadline = time.monotonic() + PATIENCE_S
        while not (ended := re.search(r"<(\d+)>$", seen)):
            if not select.select([self.master], [], [], max(0, deadline - time.monotonic()))[0]:
                raise LabError(f"{self.where}: {line}: no end within {PATIENCE_S} s: {seen[-600:]}")
            part = os.read(self.master, 65536).decode(errors="replace")
            seen, asked = seen + part, asked + part
            for question, answer in ANSWERS.items():
                if question in asked:
                    os.write(self.master, (self.hands.type(answer) + "\n").encode())
                    asked = ""
        expect(ended[1] == "0", f"{self.where}: {line}: status {ended[1]}: {seen[-900:]}")
        return seen.replace("\r", "")

    def close(self):
        self.process.kill()
        self.process.wait()
        os.close(self.master)


# -- machines ------------------------------------------------------------------------------------

def minio():
    done = subprocess.run([sys.executable, ROOT / "tests/kit/minio.py"], stdout=subprocess.PIPE, text=True, check=False)
    expect(done.returncode == 0, "there is no MinIO, and no Go to build it")
    return done.stdout.strip()


def fetch_dependencies(root, package):
    """Into the cache of the root's apt, as from a mirror that takes no time: the machines reach none."""
    shutil.copy(package, root / "root/regha.deb")
    words = ("apt-get", "install", "-q", "-y", "--download-only", "/root/regha.deb")
    try:
        in_root(root, *words)
    except LabError:
        in_root(root, "apt-get", "update", "-q")
        in_root(root, *words)
    (root / "root/regha.deb").unlink()


def add_user(root):
    in_root(root, "useradd", "--create-home", "--shell", "/bin/bash", "--groups", "sudo", USER)
    in_root(root, "sh", "-c", f"echo {USER}:{PASSWORD} | chpasswd")


def prepare(machine, package, program):
    """A machine as somebody has it who runs MinIO there, and has copied the package."""
    machine.options += [f"--bind-ro={program}:/usr/local/bin/minio", "--tmpfs=/srv/minio"]
    machine.open()
    (machine.root / "etc/resolv.conf").unlink(missing_ok=True)
    machine.write("/etc/hosts", f"127.0.0.1 localhost\n127.0.1.1 {machine.name}\n")
    machine.write("/etc/default/minio", MINIO_SETTINGS, 0o600)
    machine.write("/etc/systemd/system/minio.service", MINIO_UNIT)
    add_user(machine.root)
    in_root(machine.root, "systemctl", "enable", "minio")
    shutil.copy(package, machine.root / "home" / USER / pathlib.Path(package).name)
    for program in ("cc", "gcc", "pkaction"):
        expect(not (machine.root / "usr/bin" / program).exists(), f"the machine has {program} before regha")
    machine.boot()


class Cluster:
    def __init__(self, release, package, folder):
        self.release, self.package, self.folder = release, package, folder
        self.load = os.getloadavg()[0]
        self.pool = concurrent.futures.ThreadPoolExecutor()
        self.undo, self.hands, self.nodes, self.notes = contextlib.ExitStack(), Hands(), [], []

    def open(self):
        root = fresh_root(lambda text: say("   " + text), self.release)
        fetch_dependencies(root, self.package)
        self.lan = Lan(self.undo, CLIENT)
        program = minio()
        for address in ADDRESSES:
            self.nodes.append(Machine(say, root, self.lan, address))
            self.undo.callback(self.nodes[-1].close)
        self.undo.callback(self.pool.shutdown)  # of an interrupted run: no machine is made while they are taken away
        self.all(lambda node: prepare(node, self.package, program))
        health = f"http://{ADDRESSES[0]}:9000/minio/health/cluster"
        wait_for("MinIO", lambda: subprocess.run(["ip", "netns", "exec", self.lan.name, "curl", "-sfm", "5", health],
                                                 check=False).returncode == 0, 120, 0.2)
        self.terminals = [Terminal(node, self.hands) for node in self.nodes]
        for terminal in self.terminals:
            self.undo.callback(terminal.close)
        self.client = Client(self.lan.name, self.folder / "client")

    def all(self, work, nodes=None):
        """At the same time, as in several windows."""
        return list(self.pool.map(work, nodes or self.nodes))

    def close(self):
        self.undo.close()


class Client:
    """Another host with podman, which takes the words that docker takes. It pushes from one store and pulls into
    another, so that nothing is there before it was pulled."""

    def __init__(self, namespace, folder):
        self.namespace, self.folder, self.settings = namespace, folder, folder / "etc/containers"
        (folder / "bin").mkdir(parents=True)
        run("cp", "-a", "/etc", folder / "etc")
        shutil.rmtree(folder / "etc/ca-certificates/update.d", ignore_errors=True)  # its hooks write outside /etc
        (folder / "trusted").mkdir()
        (folder / "bin/docker").write_text('#!/bin/sh\n[ "$1" = pull ] && store=/mnt/pull || store=/mnt/push\n'
                                           '[ "$1" = login ] && set -- "$@" --password-stdin\n'
                                           'export REGISTRY_AUTH_FILE=/mnt/auth.json\n'
                                           'exec podman --storage-driver=vfs --root=$store --runroot=$store.run "$@"\n')
        (folder / "bin/sudo").write_text('#!/bin/sh\nexec "$@"\n')
        for name in ("docker", "sudo"):
            (folder / "bin" / name).chmod(0o755)
        (folder / "hello").write_text("hello\n")
        run("tar", "-C", folder, "-cf", folder / "image.tar", "hello")
        self.run("docker import /mnt/image.tar debian")

    def run(self, line, seconds=PATIENCE_S):
        """With files of its own in /mnt and /etc, which nobody else sees."""
        return run("ip", "netns", "exec", self.namespace, "sh", "-c", f"mount --bind {self.folder} /mnt && mount --bind "
                   "/mnt/etc /etc && mount --bind /mnt/trusted /usr/local/share/ca-certificates && "
                   f"PATH=/mnt/bin:$PATH && {line}", seconds=seconds)

    def paste(self, told, hands):
        """Runs the commands that setup printed for clients, and enters the password if there is one."""
        commands = re.search(r"On each client, paste:\n\n(.*?)\n\n", told, re.S)[1]
        password = re.search(r"shown only now:\n\n  (\S+)", told)
        (self.folder / "paste").write_text(hands.paste(commands) + "\n")
        (self.folder / "password").write_text(hands.paste(password[1]) if password else "")
        self.run("sh -e /mnt/paste < /mnt/password")

    def anonymous_push(self, scheme):
        return self.run(f"curl -sk -o /dev/null -w '%{{http_code}}' -X POST {scheme}://{REGISTRY}/v2/a/blobs/uploads/")


# -- what is shown ---------------------------------------------------------------------------------

def three_fresh_machines(cluster):
    cluster.open()


def from_readme_to_the_first_pull(cluster):
    spans, hands = {}, cluster.hands
    _, install, setup, *docker = readme("The first pull")
    begun = time.monotonic()

    def lap(name):
        spans[name] = time.monotonic() - begun - sum(spans.values())

    cluster.all(lambda terminal: terminal.run(hands.type(install)), cluster.terminals)
    lap("installed")
    told = cluster.terminals[0].run(hands.type(setup))
    outcome = f"The registry answers at https://{REGISTRY}"
    expect(outcome in told and "could not" not in told, told[-3000:])
    lap("set up")
    join = re.search(r"^  (sudo reghactl setup --join .*)$", told, re.M)[1]
    cluster.all(lambda terminal: terminal.run(hands.paste(join)), cluster.terminals[1:])
    lap("joined")
    cluster.client.paste(told, hands)
    for line in docker:
        cluster.client.run(hands.type(line))
    lap("pushed and pulled")
    cluster.span = hands.seconds() + time.monotonic() - begun
    cluster.notes.append(", ".join(f"{name} {span:.1f} s" for name, span in spans.items()))
    cluster.notes.append(f"{cluster.span:.0f} s, of them {hands.typed / KEYS_A_SECOND:.0f} s for {hands.typed} characters "
                         f"and {hands.pasted * PASTE_S} s for what was pasted")
    expect(cluster.client.anonymous_push("https") == "401", "anyone can push")


def it_took_less_than_the_limit(cluster):
    """Three nodes share this machine's processors; where others kept them busy before, more proves nothing."""
    if cluster.load > 2 * os.cpu_count():
        cluster.notes.append(f"not judged: the load was {cluster.load:.0f} before it began")
    else:
        expect(cluster.span < LIMIT_S, f"{cluster.span:.0f} s")


def all_take_part(cluster):
    """Also those that were only told what the first one knows; and Debian's own registry is in nobody's way."""
    for node in cluster.nodes:
        for unit in TAKES_PART:
            wait_for(f"{unit} on {node.address}", lambda: node.show(unit, "SubState") == "running")
        state = node.show("docker-registry", "ActiveState", "UnitFileState")
        expect(state["ActiveState"] == "inactive" and state["UnitFileState"] in ("disabled", ""),
               f"docker-registry on {node.address}: {state}")
        state = node.show("regha-drain", "ActiveState", "UnitFileState")
        expect(state == {"ActiveState": "active", "UnitFileState": "enabled"}, f"regha-drain on {node.address}: {state}")
        # Garage 2.5 first checks its blocks after two minutes.
        wait_for(f"a well {node.address}", lambda: node.status("reghactl", "nagios") == 0, 360, 0.5)
        wait_for(f"all to serve, as {node.address} sees it", lambda: [
            row["state"] for row in json.loads(node.run("reghactl", "-j", "show", "shares"))] == ["serves"] * len(ADDRESSES))
    keys = {node.run("sha256sum", "/etc/regha/cluster.key", "/etc/docker/registry/config.yml") for node in cluster.nodes}
    expect(len(keys) == 1, "they have different files")


def again_it_changes_nothing(cluster):
    told = cluster.terminals[0].run("sudo reghactl setup")
    expect("Nothing to change" in told, told[-900:])


def the_registry_logs_no_errors(cluster):
    """Once there is an image that the probe can read: none in the last three seconds, with a probe each second."""
    words = ("journalctl", "--output=cat", "--unit=regha-registry@*", "--since=-3s")
    wait_for("a quiet registry", lambda: not any("level=error" in node.output(*words)[1] for node in cluster.nodes),
             every=0.5)


def an_upgrade_loses_no_request(cluster):
    """Of each node, the holder last, with a client that asks all the time."""
    package, last = newer(cluster.package, cluster.folder), holder(cluster)
    asker = Asker(cluster.undo, cluster.client.namespace, VIP, cluster.client.settings / "certs.d" / REGISTRY / "ca.crt")
    for node in sorted(cluster.nodes, key=lambda node: node is last):
        shutil.copy(package, node.root / "root/newer.deb")
        node.run("sh", "-c", "DEBIAN_FRONTEND=noninteractive apt-get install -q -y /root/newer.deb 2>&1", seconds=300)
        wait_for(f"all of regha on {node.address}", lambda node=node: all(
            node.show(unit, "SubState") == "running" for unit in TAKES_PART))
    told = asker.lost_nothing()
    # An Active is resumed within three adverts only, and a busy host takes longer to start a unit.
    began, ended = (int(last.show("regha-vrrp", f"Active{word}TimestampMonotonic")) for word in ("Enter", "Exit"))
    away_ms, stayed = (began - ended) // 1000, holder(cluster) is last
    expect(stayed or away_ms > 150, f"the address moved, though regha-vrrp was back after {away_ms} ms")
    told += f"; regha-vrrp was back after {away_ms} ms, and the address {'stayed' if stayed else 'moved'}"
    cluster.notes.append(told)


def with_a_certificate(cluster):
    """Given to one node, brought to the others, and served by the one that takes over."""
    folder = cluster.folder
    run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-days", "2",
        "-subj", "/CN=registry", "-addext", f"subjectAltName=IP:{VIP}", "-keyout", folder / "key", "-out", folder / "crt")
    for name in ("key", "crt"):
        shutil.copy(folder / name, cluster.nodes[0].root / "root" / name)
    told = cluster.terminals[0].run("sudo reghactl setup --certificate /root/crt --certificate-key /root/key")
    expect(f"The registry answers at https://{REGISTRY}" in told, told[-900:])
    trusted = cluster.client.settings / "certs.d" / REGISTRY
    shutil.copy(folder / "crt", trusted / "ca.crt")
    pull = readme("The first pull")[-1]
    cluster.client.run(pull)
    before = holder(cluster)
    name = json.loads(before.run("reghactl", "-j", "show", "routers"))[0]["name"]
    # The other nodes have just restarted their registries.
    wait_for("a node that can take over", lambda: before.status("reghactl", "switchover", name, "--dry-run") == 0, every=0.2)
    before.run("reghactl", "switchover", name)
    wait_for("another holder", lambda: holder(cluster) not in (None, before))
    cluster.client.run(pull)


def start_again(node, package):
    node.run("sh", "-c", "export DEBIAN_FRONTEND=noninteractive; systemctl disable --now reghad && apt-get purge -q -y regha && "
             f"! grep -rs {SECRET} /etc/regha /etc/docker && rm -rf /etc/regha /etc/docker/registry/* && apt-get install -q -y /home/{USER}/{package.name}", seconds=300)


def an_open_registry_needs_two_options(cluster):
    cluster.all(lambda node: start_again(node, pathlib.Path(cluster.package)))
    cluster.nodes[0].write("/root/secret", SECRET, 0o600)
    told = cluster.terminals[0].run(f"sudo reghactl setup --yes --open --no-tls --address {VIP} "
                                    f"--access-key {KEY} --secret-file /root/secret")
    expect(f"The registry answers at http://{REGISTRY}" in told and "the registry is open" in told, told[-3000:])
    join = re.search(r"^  (sudo reghactl setup --join .*)$", told, re.M)[1]
    cluster.all(lambda terminal: terminal.run(join), cluster.terminals[1:])
    cluster.client.paste(told, Hands())
    cluster.client.run(readme("The first pull")[-1])
    expect(cluster.client.anonymous_push("http") == "202", "a push needs a login")
    all_take_part(cluster)


def holder(cluster):
    return next((node for node in cluster.nodes if VIP in run("ip", "-n", node.name, "-4", "address", "show", "eth0")), None)


CASES = (three_fresh_machines, from_readme_to_the_first_pull, all_take_part, the_registry_logs_no_errors,
         again_it_changes_nothing, an_upgrade_loses_no_request, with_a_certificate, an_open_registry_needs_two_options)


def run_case(case, cluster):
    """Returns the figures of the case."""
    cluster.notes.clear()
    case(cluster)
    return "; ".join(cluster.notes)


@contextlib.contextmanager
def unopened(release, package, kind=Cluster):
    """A cluster for the cases, of which the first one boots the machines."""
    with tempfile.TemporaryDirectory(prefix="regha-first-pull-") as folder:
        with contextlib.closing(kind(release, package, pathlib.Path(folder))) as cluster:
            yield cluster
