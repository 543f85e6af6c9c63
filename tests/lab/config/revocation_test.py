# SPDX-License-Identifier: GPL-2.0-or-later
"""What join tokens and the disk of a removed node still give access to."""

import base64
import hashlib
import itertools
import json
import pathlib
import re
import socket
import threading
import time

import pytest

import garage
from members import CLUSTER_KEY, PROBE_LOGIN, MemberCluster, admin, ctl, erase, read
from shared_config import REGHA_CONF, edit, path_of
from waiting import wait_for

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


def encode(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


def sign_token(node):
    """A token for the catalog, signed with the key on the node's disk."""
    key = "/etc/docker/registry/token.key"
    certificate = re.search(r"CERTIFICATE-----(.*?)-----", read(node, key), re.S)[1].replace("\n", "")
    header = {"typ": "JWT", "alg": "ES256", "x5c": [certificate]}
    claims = {"iss": "regha-issuer", "aud": "regha-issuer", "sub": "test", "nbf": 1, "exp": int(time.time()) + 600}
    claims["access"] = [{"type": "registry", "name": "catalog", "actions": ["*"]}]
    text = ".".join(encode(json.dumps(part).encode()) for part in (header, claims))
    script = f"openssl dgst -sha256 -sign {key} | openssl asn1parse -inform DER"
    numbers = re.findall(r"INTEGER +:(\w+)", node.run("sh", "-c", script, text_in=text).stdout)
    return text + "." + encode(b"".join(int(number, 16).to_bytes(32, "big") for number in numbers))


def access_of(cluster, node, member, password):
    """The names of the things that the secrets on the disk of `node` achieve at `member`."""

    def curl(*words):
        return node.run("curl", "-fsk", "-m", "20", *words, check=False).returncode == 0

    store, token_url = cluster.minio, f"https://{member.address}:5002/token?service=regha-issuer"
    config = read(node, "/etc/docker/registry/config.yml")
    s3_login = ":".join(re.search(rf"{name}: \W?(\w+)", config)[1] for name in ("accesskey", "secretkey"))
    s3_options = ("--aws-sigv4", "aws:amz:garage:s3", "-u", s3_login, "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD")
    server = member.run(store.program, "node", "id", "-q").stdout.strip()
    verify = ("openssl", "verify", "-no-CApath", "-no-CAstore", "-CAfile", "/dev/stdin", "/etc/docker/registry/tls.crt")
    attempts = {
        "cluster key": read(node, CLUSTER_KEY) == read(member, CLUSTER_KEY),
        "probe login": curl("-u", read(node, PROBE_LOGIN).strip(), token_url),
        "password": curl("-u", password, token_url),
        "token": curl("--oauth2-bearer", sign_token(node), f"https://{member.address}:5000/v2/_catalog"),
        "certificate": node.run(*verify, text_in=ctl(member, "certificate", "ca").stdout, check=False).returncode == 0,
        "S3": curl(*s3_options, f"http://{member.address}:{store.port}/{garage.BUCKET}"),
        "Garage RPC": node.run(store.program, "-h", server, "status", check=False).returncode == 0,
    }
    return {name for name, works in attempts.items() if works}


def change_rpc_secret(cluster, members):
    store = cluster.minio
    for node in cluster.nodes:
        store.server(node).stop()
    for node in members:
        edit(node, "/etc/garage.toml", "9f" * 32, "a7" * 32)
        node.spawn(store.program, "server", log=node.log("garage"))
    connect = (store.program, "node", "connect", members[1].run(store.program, "node", "id", "-q").stdout.strip())
    wait_for("the servers to connect", lambda: members[0].run(*connect, check=False).returncode == 0, 60, every=0.5)
    for node in members:
        wait_for(
            "Garage", lambda node=node: garage.put(store, node, f"{garage.BUCKET}/written") == "200", 120, every=0.5
        )


@pytest.mark.long
@pytest.mark.cluster(make=OnGarage, fresh=True)
def test_printed_steps_end_all_access(cluster):
    """With roles. The storage commands are those of Garage, and NAME, KEY and FILE are filled in."""
    n1, n2, n3 = cluster.nodes
    store, new_key = cluster.minio, ("GK" + "2c" * 12, "5e" * 32)
    edit(n1, REGHA_CONF, "config = ", 'token_lifetime = "2s"; config = ')
    ctl(n1, "apply")
    ctl(n1, "user", "enable-roles")
    unused_token = admin(n1, "node", "replace", "n3")["token"]
    assert len(access_of(cluster, n3, n2, cluster.login)) == 7

    output = ctl(n1, "node", "remove", "n3").stdout
    assert access_of(cluster, n3, n2, cluster.login) == {"password", "certificate", "S3", "Garage RPC"}
    assert read(n1, HTTP_SECRET).strip() not in n3.run("sh", "-c", "grep -rah . /etc/regha /var/lib/regha").stdout
    for token in (cluster.token, unused_token):
        assert "no longer valid" in ctl(n3, "setup", "--join", "-", text_in=token, check=False).stderr

    n1.write("/etc/secret.txt", new_key[1], 0o600)
    values = {"NAME": "alice", "KEY": new_key[0], "FILE": "/etc/secret.txt"}
    for step in re.findall(r"^\d\. (.*)", output, re.M):
        if step.startswith("Storage server"):
            change_rpc_secret(cluster, [n1, n2])
        if step.startswith("S3 key"):
            n1.run(store.program, "key", "import", "--yes", "-n", "new", *new_key)
            n1.run(store.program, "bucket", "allow", "--read", "--write", "--owner", garage.BUCKET, "--key", new_key[0])
        for command in re.findall(r"`reghactl (.*?)`", step):
            printed = ctl(n1, *(values.get(word, word) for word in command.split())).stdout
            if password := re.search(r"only once\): (\S+)", printed):
                new_login = f"alice:{password[1]}"
    n1.run(store.program, "key", "delete", "--yes", garage.ACCESS_KEY)
    wait_for("the end of all access", lambda: not access_of(cluster, n3, n2, cluster.login), 60, every=1)
    assert len(access_of(cluster, n1, n2, new_login)) == 7
    return output
