# SPDX-License-Identifier: GPL-2.0-or-later
"""What join tokens and the disk of a removed node still give access to."""

import hashlib
import itertools
import pathlib
import re
import socket
import threading

import pytest

import garage
from machine import wait_for
from members import MemberCluster, admin, ctl, erase, read
from shared_config import path_of

HTTP_SECRET = "/etc/regha/http.secret"
ETH_P_ALL = 3


class OnGarage(MemberCluster):
    make_minio = garage.Garage
    storage_options = ("--access-key", garage.ACCESS_KEY)
    setup_environment = {"REGHA_SECRET_KEY": garage.SECRET_KEY}

    def __init__(self):
        super().__init__(storage=True)

    def wait_whole(self):
        for node in self.nodes:
            wait_for(f"Garage on {node.name}", lambda node=node: self.minio.is_ready(node), 90, every=0.2)


class Upload:
    """A blob upload whose requests go to the given nodes in turn."""

    def __init__(self, cluster, nodes):
        self._cluster, self._nodes, self._data = cluster, itertools.cycle(nodes), ""
        self._path = "/v2/team/app/blobs/uploads/"
        assert self._send("POST") == 202

    def _send(self, method, *options, query=""):
        status, location = self._cluster.request(
            self._path + query, self._cluster.login, "-X", method, *options, host=next(self._nodes).address
        )
        self._path = re.sub(r"^https://[^/]*", "", location) or self._path
        return status

    def append(self):
        self._data += "chunk"
        return self._send("PATCH", "-H", "Content-Type: application/octet-stream", "--data-binary", "chunk")

    def finish(self):
        return self._send("PUT", query="&digest=sha256:" + hashlib.sha256(self._data.encode()).hexdigest())


def refusal(node, token):
    done = ctl(node, "setup", "--join", "-", text_in=token, check=False)
    assert done.returncode != 0 and not path_of(node, "/etc/regha/ca.key").exists(), done
    return done.stderr


def record_fetch(node, token):
    """The frames on the node's link while it fetches the ticket."""
    with node.inside_network(), socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ETH_P_ALL)) as tap:
        tap.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 24)
        ctl(node, "setup", "--join", "-", "--dry-run", text_in=token)
        tap.setblocking(False)
        frames = []
        with pytest.raises(BlockingIOError):
            while True:
                frames.append(tap.recv(1 << 17))
    return b"".join(frames)


@pytest.mark.cluster(make=MemberCluster, fresh=True)
def test_tokens_are_spent_and_superseded(cluster):
    n1, n2, n3 = cluster.nodes
    assert admin(n2, "setup", "--join", "-", text_in=cluster.token)["changed"] is False
    erase(n3)
    assert "already been used" in refusal(n3, cluster.token)
    tokens = [admin(node, "node", "replace", "n3")["token"] for node in (n1, n1, n2)]
    for token in (cluster.token, *tokens[:2]):
        assert "a newer one exists" in refusal(n3, token)

    (ticket,) = pathlib.Path(f"/proc/{n2.pid}/root/run/regha/tickets").iterdir()
    decryptable = (bytes.fromhex(ticket.name), ticket.read_bytes()[100:132])
    recording = record_fetch(n3, tokens[2])
    assert b"RGJN" in recording and not any(part in recording for part in decryptable)
    recording = record_fetch(n3, tokens[2].removesuffix(".2"))  # As an earlier release fetches it.
    assert all(part in recording for part in decryptable)

    path_of(n3, "/etc/regha/shared.new").write_text("makes the join fail after the fetch")
    assert ctl(n3, "setup", "--join", "-", text_in=tokens[2], check=False).returncode != 0
    path_of(n3, "/etc/regha/shared.new").unlink()
    ctl(n3, "setup", "--join", "-", text_in=tokens[2])
    erase(n3)
    assert "already been used" in refusal(n3, tokens[2])


@pytest.mark.long
@pytest.mark.parametrize(
    "_store",
    [
        pytest.param(make.__name__, marks=pytest.mark.cluster(make=make, fresh=True))
        for make in (MemberCluster, OnGarage)
    ],
)
def test_uploads_survive_the_removal(cluster, _store):
    """One upload pauses throughout the removal, and another one continues on alternating nodes."""
    n1, n2, n3 = cluster.nodes
    paused, busy = Upload(cluster, [n1, n2]), Upload(cluster, [n1, n2])
    assert paused.append() == 202
    results, statuses = [], []
    removal = threading.Thread(target=lambda: results.append(ctl(n1, "node", "remove", "n3").stdout))
    removal.start()
    while removal.is_alive():
        statuses.append(busy.append())
        removal.join(1)
    assert set(statuses) == {202}
    assert "a client is pushing to team/app" in results[0] and "`reghactl key rotate --resume`" in results[0]
    cluster.wait_well([n1, n2])
    assert "rotation-unfinished" in n2.health_codes(own=True)

    secret = read(n1, HTTP_SECRET)
    resume = n2.spawn("reghactl", "key", "rotate", "--resume", log=n2.log("resume"))
    wait_for("the command to wait", lambda: "Waiting for a pause" in n2.log_text("resume"), 60)
    assert [paused.append(), paused.finish(), busy.finish()] == [202, 201, 201]
    assert read(n1, HTTP_SECRET) == secret
    assert resume.wait(180) == 0, n2.log_text("resume")
    cluster.wait_well([n1, n2])
    assert read(n1, HTTP_SECRET) == read(n2, HTTP_SECRET) != secret
    assert "rotation-unfinished" not in n2.health_codes(own=True)
    upload = Upload(cluster, [n1, n2])
    assert [upload.append(), upload.append(), upload.finish()] == [202, 202, 201]

    # The registries do run with each new secret.
    upload = Upload(cluster, [n1, n2])
    assert "The upload secret stays" in ctl(n1, "key", "rotate", "--all").stdout
    ctl(n1, "key", "rotate", "--resume", "--force")
    assert [upload.append(), upload.append()] == [404, 404]
    return f"{len(statuses)} chunks during the removal"
