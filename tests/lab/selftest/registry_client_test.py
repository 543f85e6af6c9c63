# SPDX-License-Identifier: GPL-2.0-or-later
"""The requests and connections of the kit's registry client, against Distribution on loopback."""

import contextlib
import socket
import ssl
import subprocess
from unittest import mock

import pytest

import registry
from oci import digest, image_of, make_image, make_index
from processes import run
from registry_client import CONNECTION_ERRORS, ContentError, RegistryClient, StatusError
from waiting import wait_for

pytestmark = [pytest.mark.unit, pytest.mark.needs(registry.PROGRAMS[2], "openssl")]

LOGIN = ("alice", "secret")
HTPASSWD = "alice:$2b$04$tfkV8SYTqyk0cFTPrbbvcuTvtlM1dPM0KqIdlUNQLORNFkngnkoTa"
CONFIGURATION = """version: 0.1
storage:
  filesystem: {{rootdirectory: store}}
  delete: {{enabled: true}}
auth:
  htpasswd: {{realm: test, path: htpasswd}}
http:
  addr: 127.0.0.1:{port}
  tls: {{certificate: tls.crt, key: tls.key}}
"""
MAKE_CERTIFICATE = """openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=registry
    -addext subjectAltName=DNS:registry.test -keyout tls.key -out tls.crt"""


@pytest.fixture(scope="module")
def directory(tmp_path_factory):
    return tmp_path_factory.mktemp("registry")


@pytest.fixture(scope="module")
def client(directory):
    def answers():
        with contextlib.suppress(*CONNECTION_ERRORS):
            return client.send("GET", "/v2/").status == 401

    with socket.create_server(("127.0.0.1", 0)) as unused:
        port = unused.getsockname()[1]
    run(*MAKE_CERTIFICATE.split(), cwd=directory)
    (directory / "htpasswd").write_text(HTPASSWD)
    (directory / "config.yml").write_text(CONFIGURATION.format(port=port))
    tls = ssl.create_default_context(cafile=directory / "tls.crt")
    client = RegistryClient(None, f"registry.test:{port}", tls, LOGIN, address="127.0.0.1")
    with subprocess.Popen([registry.PROGRAMS[2], "serve", "config.yml"], cwd=directory) as server:
        try:
            wait_for("the registry", answers)
            yield client
        finally:
            server.kill()


def recording(client):
    """Returns a client, and the list to which it adds the method and the status of each request."""
    requests = []

    @contextlib.contextmanager
    def observe(exchange):
        yield exchange
        requests.append(f"{exchange.method} {exchange.status}")

    return client.using(observe=observe), requests


def test_push_pull_and_delete(client):
    index = make_index("index")
    client.push("app", "v1", index)
    assert client.pull("app", "v1") == client.resolve("app", "v1") == index.digest
    assert client.tags("app") == ["v1"]
    client.delete("app", index.digest)
    with pytest.raises(StatusError, match="status 404 .*MANIFEST_UNKNOWN"):
        client.pull("app", "v1")


def test_push_skips_mounts_and_uploads(client):
    client.push("source", "v1", image_of(b"{}", b"mounted"))
    client.push("target", "v1", image_of(b"{}"))
    client, requests = recording(client)
    client.push("target", "v2", image_of(b"{}", b"mounted", b"new"), mount_from="source")
    assert ", ".join(requests) == "HEAD 401, HEAD 200, HEAD 404, POST 201, HEAD 404, POST 202, PUT 201, PUT 201"


def test_upload_in_chunks(client):
    chunks = [b"first", b"second"]
    with client.command("chunks") as command:
        location = command.start_upload()
        for chunk in chunks:
            location = command.patch(location, chunk)
        command.finish_upload(location, digest(chunks))
        assert command.read("blobs", digest(chunks)) == b"firstsecond"


@pytest.mark.parametrize(("answers_challenge", "expected"), [(True, ["GET 401"] * 2), (False, ["GET 401"])])
def test_wrong_password(client, answers_challenge, expected):
    client, requests = recording(client.using(login=("alice", "wrong"), answers_challenge=answers_challenge))
    assert client.request("GET", "/v2/").status == 401
    assert requests == expected


@pytest.mark.parametrize(("reuses_connection", "count"), [(True, 1), (False, 3)])
def test_connections(client, reuses_connection, count):
    machine = mock.Mock(inside_network=mock.Mock(side_effect=contextlib.nullcontext))
    with client.using(network=machine, reuses_connection=reuses_connection).command() as command:
        for _ in range(2):
            command.request("GET", "/v2/", 200)
    assert machine.inside_network.call_count == count


def test_certificate_must_match_the_host(client, directory):
    assert client.certificate() == ssl.PEM_cert_to_DER_cert((directory / "tls.crt").read_text())
    with pytest.raises(ssl.SSLCertVerificationError):
        client.using(host=client.host.replace("registry", "other")).certificate()


def test_changed_layer_is_a_wrong_image(client, directory):
    image = make_image("changed")
    client.push("changed", "v1", image)
    (stored,) = directory.glob(f"store/**/blobs/sha256/*/{digest(image.blobs[-1]).removeprefix('sha256:')}/data")
    stored.write_bytes(image.blobs[-1][::-1])
    with pytest.raises(ContentError, match="wrong image"):
        client.pull("changed", "v1")
