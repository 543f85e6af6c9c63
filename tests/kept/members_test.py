# SPDX-License-Identifier: GPL-2.0-or-later
"""A cluster with roles and a removed node survives an upgrade.

The part has its history, audit trail, epoch, retired keys and token 2.
"""

import contextlib
import ctypes
import hmac
import socket

import pytest

from kept import members_stage, script, speaker
from kept.members_stage import EPOCH, REMOVED, wait_removed
from kept.releases import STAGE_MARKS, releases_with
from kept.shared_stage import check_installed, check_renewal, ctl, erase, install_ticket, load, restore, sample
from kept.stage import check
from lab import VIP
from registry_client import CONNECTION_ERRORS
from token_client import TokenClient
from waiting import wait_for

pytestmark = [*STAGE_MARKS, pytest.mark.plain]

SEALED_REQUEST_MAGIC = b"RGJN\2\0\0\0"
SEAL_BYTES = 48
AUDIT_MESSAGE_ID = "6d448ee0ddd5c34c22607e92c2fe38b1"
AUDIT_FIELDS = {f"REGHA_{name}" for name in ("USER", "ORIGIN", "COMMAND", "FILES", "LOGIN_UID", "TIME", "CHANGE")}


@pytest.fixture(scope="module", params=releases_with("members"))
def nodes(request, build):
    with members_stage.Stage(request.param, build=build) as nodes:
        yield nodes


def test_removed(nodes):
    """No other node runs, so only the file shows n3 that it was removed."""
    node = nodes.node("n3")
    restore(node, load(sample(nodes, "n3")))
    nodes.start([node])
    wait_removed(node)
    check("n3 leaves the VIP alone", not node.holds_vip())
    node.stop(60)


def test_state(nodes):
    """n2 has not installed the last change yet. The history shows it that the change descends from its own files."""
    members = nodes.nodes[:2]
    for node in members:
        restore(node, load(sample(nodes, node.name)))
    nodes.start(members)
    nodes.wait_in_sync()
    for node in members:
        check_installed(node, sample(nodes, "n1"))
        check("the epoch stays", (node.root / EPOCH).read_bytes() == sample(nodes, f"n1/{EPOCH}").read_bytes())
        check(f"no damaged bundle on {node.name}", not node.metric("regha_bundle_damaged_total"))


def test_audit(nodes):
    """n2 logs the command of the change that it has missed, and none of those before."""

    def logged():
        entries = nodes.node("n2").journal.entries
        return [entry for entry in entries if entry.get("MESSAGE_ID") == AUDIT_MESSAGE_ID]

    first = wait_for("an audit record", logged, 60)[0]
    check("the first record", first.keys() >= AUDIT_FIELDS and "user add bob" in first["REGHA_COMMAND"], logged())


def test_retired(nodes):
    """n3 has a former cluster key. Without its own record, it learns of its removal from the members."""
    node = nodes.node("n3")
    (node.root / REMOVED).unlink()
    nodes.start([node])
    wait_removed(node)
    node.stop(60)


def test_renewal(nodes):
    """The kept certificate expires, so the renewal precedes all clients and other changes."""
    check_renewal(nodes)


def test_roles(nodes):
    """The kept token.key signs tokens with the rights in the kept htpasswd. bob may push to team/*."""
    nodes.node("n1").run("install", "-d", "-o", "docker-registry", "/media/registry")
    alice, bob, unknown = (
        TokenClient(nodes.client, f"https://{VIP}:5000", login, nodes.node("n1").etc / "regha/ca.crt")
        for login in (*sample(nodes, "logins").read_text().split(), "bob:wrong")
    )

    def has_rights():
        with contextlib.suppress(*CONNECTION_ERRORS):
            allowed = alice.ping().push("other/app"), alice.catalog(), bob.ping().push("team/app")
            refused = bob.push("other/app"), bob.catalog(), unknown.ping().pull("team/app")
            return allowed == (201, 200, 201) and refused == (401, 401, 401)

    wait_for("each user's rights", has_rights, 60, every=0.5)


def fetch_sealed(client, server, ticket_id, ticket_bytes):
    """Fetches a ticket as the earlier release does."""
    public, secret, plain = (ctypes.create_string_buffer(size) for size in (32, 32, ticket_bytes))
    speaker.sodium().crypto_box_keypair(public, secret)
    with client.inside_network(), socket.create_connection((server.address, speaker.PORT), 30) as connection:
        connection.sendall(SEALED_REQUEST_MAGIC + hmac.digest(ticket_id, public.raw, "sha512")[:32] + public.raw)
        sealed = connection.makefile("rb").read()[-ticket_bytes - SEAL_BYTES :]
    speaker.sodium().crypto_box_seal_open(plain, sealed, ctypes.c_ulonglong(len(sealed)), public, secret)
    return plain.raw


def test_ticket(nodes):
    """A new machine joins with the kept token, takes the ticket's epoch, and catches up with the cluster."""
    first, second, _ = nodes.nodes
    kept, content = install_ticket(nodes)
    erase(second)
    fetched = fetch_sealed(second, first, bytes.fromhex(kept.name), len(content))
    check("the earlier release can fetch a ticket", fetched == content)
    ctl(second, "setup", "--join", "-", text_in=sample(nodes, "token").read_text())
    nodes.start([second])
    nodes.wait_in_sync()
    check("the epoch", (second.root / EPOCH).read_bytes() == sample(nodes, f"n1/{EPOCH}").read_bytes())


def test_commands(nodes):
    script.verify(nodes.nodes[0], nodes.kept / nodes.directory)
