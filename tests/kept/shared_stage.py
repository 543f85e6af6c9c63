# SPDX-License-Identifier: GPL-2.0-or-later
"""Two lab machines that `reghactl setup` turns into a cluster with a shared configuration, TLS and a login."""
import json
import re
import struct

from kept import programs, stage
from kept.script import COMMAND_TIMEOUT_S
from lab import VIP
from waiting import wait_for

CONFIG_DIRECTORIES, STATE_DIRECTORY = ("/etc/regha", "/etc/docker/registry"), "/var/lib/regha"
TICKETS = "run/regha/tickets"
CERTIFICATE = "/etc/docker/registry/tls.crt"
TICKET_EXPIRY_OFFSET = 8  # after the message header and the status
FINAL = b"final\0".hex()  # the argument at the end of a generation that has passed its trial


class Stage(stage.Stage):
    directory = "shared"

    def configure(self):
        """The machines start without a configuration."""

    def wait_in_sync(self, names=("n1", "n2")):
        """Waits until these nodes have installed the same final generation and their registries use it."""
        def is_in_sync(node):
            status = json.loads(node.ctl("bundle", "admin", "status", check=False).stdout or "{}")
            return (status.get("stable") and FINAL in (status["generation"] or "")[-20:] and
                    all(status["nodes"].get(name) for name in names) and
                    node.ctl("bundle", "admin", "outcome", check=False).stdout == "serving\n")
        wait_for("the nodes to be in sync", lambda: all(is_in_sync(self.node(name)) for name in names), 90, every=0.2)

    def login_status(self, credentials):
        """The certificate is not verified, because the kept one expires."""
        return self.client.run("curl", "-sk", "-m", "30", "-o", "/dev/null", "-w", "%{http_code}", "-u", credentials,
                               f"https://{VIP}:5000/v2/", check=False).stdout


def ctl(node, *words, **options):
    return node.run("reghactl", *words, seconds=COMMAND_TIMEOUT_S, environment=stage.SANITIZER, **options)


def erase(node):
    """Makes the node a machine on which regha was just installed."""
    if node.init:
        node.stop(60)
    node.run("find", *CONFIG_DIRECTORIES, "-mindepth", "1", "-delete")
    node.run("rm", "-rf", STATE_DIRECTORY, "/run/regha")


def snapshot(node, *directories):
    """{"MODE USER:GROUP PATH": content, or None for a directory}"""
    listing = node.run("find", *directories, "-type", "d,f", "-printf", r"%m %u:%g %p\n").stdout.splitlines()
    paths = {line: node.root / line.split()[2][1:] for line in sorted(listing, key=lambda line: line.split()[2])}
    return {line: None if path.is_dir() else path.read_bytes() for line, path in paths.items()}


def save(files, directory):
    """Git keeps neither owners nor modes, so files.txt lists them."""
    for line, content in files.items():
        if content is not None:
            path = directory / line.split()[2][1:]
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(content)
    lines = (f"{line}/\n" if content is None else f"{line}\n" for line, content in files.items())
    (directory / "files.txt").write_text("".join(lines))


def load(directory):
    """The snapshot that save() has stored."""
    return {line.rstrip("/"): None if line.endswith("/") else (directory / line.split()[2][1:]).read_bytes()
            for line in programs.read(directory / "files.txt")}


def restore(node, files):
    commands = []
    for line, content in files.items():
        mode, owner, name = line.split()
        if content is None:
            (node.root / name[1:]).mkdir(exist_ok=True)
        else:
            (node.root / name[1:]).write_bytes(content)
        commands += [f"chown {owner} {name}", f"chmod {mode} {name}"]
    node.run("sh", "-ec", "\n".join(commands))


def configuration_files(files):
    """The files of a snapshot that operators see. A later release may rewrite /etc/regha/shared in a new format."""
    return {line: content for line, content in files.items()
            if content is not None and re.search(r" /etc/(?!regha/shared/)", line)}


def sample(nodes, name):
    return nodes.kept / nodes.directory / name


def check_installed(node, directory, converted=()):
    """The node has the kept configuration files with their owners and modes, and their contents unless `converted`."""
    found, expected = snapshot(node, *CONFIG_DIRECTORIES), configuration_files(load(directory))
    different = [line for line, content in expected.items()
                 if line not in found or (found[line] != content and not line.endswith(converted))]
    stage.check(f"{node.name} has the files of {directory.name}", not different, different)


def install_ticket(nodes):
    """Returns its path and content. The expiry is outside the ciphertext, so the test can postpone it."""
    kept, = sample(nodes, "tickets").iterdir()
    content = bytearray(kept.read_bytes())
    struct.pack_into("<I", content, TICKET_EXPIRY_OFFSET, 2**32 - 1)
    restore(nodes.nodes[0], {f"750 root:regha /{TICKETS}": None, f"640 root:regha /{TICKETS}/{kept.name}": content})
    return kept, content


def check_renewal(nodes):
    """The cluster commits a change: a new certificate, which the kept CA certificate verifies."""
    first, second = nodes.nodes[:2]
    ctl(second, "certificate", "renew")
    nodes.wait_in_sync()
    stage.check("the certificate is new", (first.root / CERTIFICATE[1:]).read_bytes() !=
                sample(nodes, f"n1{CERTIFICATE}").read_bytes())
    first.run("openssl", "verify", "-no_check_time", "-no-CApath", "-no-CAstore", "-CAfile", "/dev/stdin", CERTIFICATE,
              text_in=sample(nodes, "n1/etc/regha/ca.crt").read_text())
