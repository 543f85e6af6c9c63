#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""A cluster with a shared configuration survives an upgrade: its state, keys, CA, ticket, join file and commands.

shared_test.py BUILD [RELEASE]. Needs root. Exit status 77: skipped.
"""
import socket
import struct

import script
import shared_stage
import speaker
import stage
from machine import wait_for
from shared_stage import CONFIG_DIRECTORIES, TICKETS, configuration_files, ctl, erase, load, restore, snapshot
from stage import check

CERTIFICATE = "/etc/docker/registry/tls.crt"
JOIN_REQUEST_MAGIC = b"RGJN\1\0\0\0"
TICKET_EXPIRY_OFFSET = 8  # after the message header and the status


def sample(nodes, name):
    return nodes.kept / nodes.directory / name


def check_installed(node, directory):
    """The node has the kept configuration files, with their contents, owners and modes."""
    found, expected = snapshot(node, *CONFIG_DIRECTORIES), configuration_files(load(directory))
    different = [line for line, content in expected.items() if found.get(line) != content]
    check(f"{node.name} has the files of {directory.name}", not different, different)


def install_ticket(nodes):
    """Returns its path and content. The expiry is outside the ciphertext, so the test can postpone it."""
    kept, = sample(nodes, "tickets").iterdir()
    content = bytearray(kept.read_bytes())
    struct.pack_into("<I", content, TICKET_EXPIRY_OFFSET, 2**32 - 1)
    restore(nodes.nodes[0], {f"750 root:regha /{TICKETS}": None, f"640 root:regha /{TICKETS}/{kept.name}": content})
    return kept, content


def first_setup(nodes):
    try:
        script.verify(nodes.nodes[0], sample(nodes, "setup"))
    finally:
        erase(nodes.nodes[0])


def join_file(nodes):
    """A join file of version 2 installs every file of the node that wrote it."""
    node = nodes.nodes[1]
    (node.root / "run/join").write_bytes(sample(nodes, "join").read_bytes())
    try:
        ctl(node, "setup", "--yes", "--join", "/run/join")
        check_installed(node, sample(nodes, "local"))
    finally:
        erase(node)


def state(nodes):
    """n2 has not installed the last generation yet, and must decrypt that generation with the kept admin key."""
    for node in nodes.nodes:
        restore(node, load(sample(nodes, node.name)))
    nodes.start()
    nodes.wait_in_sync()
    for node in nodes.nodes:
        check_installed(node, sample(nodes, "n1"))
        check(f"no damaged bundle on {node.name}", not node.metric("regha_bundle_damaged_total"))
    for login in sample(nodes, "logins").read_text().split():
        wait_for(f"the login {login}", lambda: nodes.login_status(login) == "200", 60, every=0.2)
    check("a wrong password is refused", nodes.login_status("alice:wrong") == "401")


def renewal(nodes):
    """The cluster commits a change: a new certificate, which the kept CA certificate verifies."""
    first, second = nodes.nodes[:2]
    ctl(second, "certificate", "renew")
    nodes.wait_in_sync()
    check("the certificate is new", (first.root / CERTIFICATE[1:]).read_bytes() !=
          sample(nodes, f"n1{CERTIFICATE}").read_bytes())
    first.run("openssl", "verify", "-no_check_time", "-no-CApath", "-no-CAstore", "-CAfile", "/dev/stdin", CERTIFICATE,
              text_in=sample(nodes, "n1/etc/regha/ca.crt").read_text())


def ticket(nodes):
    """A new machine fetches the kept ticket, decrypts it with the kept token, and catches up with the cluster."""
    first, second = nodes.nodes
    kept, content = install_ticket(nodes)
    erase(second)
    with second.inside_network(), socket.create_connection((first.address, speaker.PORT), 30) as connection:
        connection.sendall(JOIN_REQUEST_MAGIC + bytes.fromhex(kept.name))
        check("the earlier release can fetch a ticket", connection.makefile("rb").read() == content)
    ctl(second, "setup", "--join", "-", text_in=sample(nodes, "token").read_text())
    check_installed(second, sample(nodes, "n2"))
    nodes.start([second])
    nodes.wait_in_sync()


def commands(nodes):
    script.verify(nodes.nodes[0], nodes.kept / "shared")


def cluster_id(nodes):
    """The commands have rotated the keys, so only the ID shows that the ticket is from this node's cluster."""
    node, key = nodes.nodes[1], "etc/regha/cluster.key"
    nodes.wait_in_sync()
    check("the key was rotated", (node.root / key).read_bytes() != sample(nodes, f"n1/{key}").read_bytes())
    install_ticket(nodes)
    # A running node refuses the ticket of another cluster.
    ctl(node, "setup", "--join", "-", "--dry-run", text_in=sample(nodes, "token").read_text())


def run(nodes):
    return stage.run_parts((first_setup, join_file, state, renewal, ticket, commands, cluster_id), nodes)


if __name__ == "__main__":
    stage.main(run, "shared", shared_stage.Stage)
