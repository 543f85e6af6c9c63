# SPDX-License-Identifier: GPL-2.0-or-later
"""Probes that pull: from real registries on a real MinIO, with redirects, a password and TLS."""
import contextlib, json, socket, ssl, subprocess

import pytest

import registry
from passwords import bcrypt
from probes.servers import ACCOUNT, Server, authority, issued, push_nothing, signed
from probes.stage import Printer, Stage
from processes import run
from registry_client import RegistryClient
from waiting import LabError

pytestmark = [pytest.mark.isolated("net"), pytest.mark.sanitized, pytest.mark.steps]

HERE = "192.0.2.1"  # no loopback address, as a virtual one is none
PULL = "type=registry pull=true read=library/any tls_verify=false interval=300ms timeout=20s"
INDEX = "application/vnd.docker.distribution.manifest.list.v2+json"


@pytest.fixture(scope="module")
def stage(build, distribution):
    run("ip", "address", "add", f"{HERE}/32", "dev", "lo")
    with contextlib.closing(Stage()) as stage:
        yield stage


def serve(stage, port, store=HERE, storage=(), http=(), **more):
    user, password = ACCOUNT.values()
    s3 = {"region": "us-east-1", "regionendpoint": f"http://{store}:9000", "bucket": "registry", "secure": False,
          "accesskey": user, "secretkey": password, "forcepathstyle": True}
    path = stage.folder / f"{port}.yml"
    path.write_text(json.dumps({"version": "0.1", "log": {"level": "warn", "accesslog": {"disabled": True}},
                                "storage": {"s3": s3, "maintenance": {"uploadpurging": {"enabled": False}}, **dict(storage)},
                                "http": {"addr": f":{port}", "secret": "s", **dict(http)}, **more}))
    stage.spawn(str(port), registry.program(), "serve", str(path), OTEL_TRACES_EXPORTER="none")


def test_without_the_image(stage, minio):
    """Leaves MinIO with an image, and an index of it."""
    stage.secret("store", *ACCOUNT.values())
    stage.spawn("minio", minio, "server", "--quiet", "--address", ":9000", str(stage.folder / "drive"), **ACCOUNT)
    serve(stage, 5000)
    printer = Printer(stage.program, f"name=empty url=http://{HERE}:5000 {PULL}", "name=store type=s3 bucket=registry "
                      f"url=http://{HERE}:9000 read_key=a credentials=store interval=300ms timeout=20s")
    printer.wait("store", "MinIO serves", 90, text="NoSuchBucket")
    signed("PUT", "registry")
    printer.wait("empty", "without the image no blob is asked for", 60, health="up", text="library/any has no blob to pull")
    printer.stop()
    first = push_nothing(f"{HERE}:5000") | {"platform": {"architecture": "amd64", "os": "linux"}}
    with RegistryClient(None, f"{HERE}:5000").command("library/any") as command:
        command.put_manifest("index", json.dumps({"schemaVersion": 2, "mediaType": INDEX, "manifests": [first]}).encode(), INDEX)


def guarded(stage):
    """Port 5003 wants a password and a certificate, and redirects to a server that notes what it is shown."""
    ours = authority(stage, "ours")
    key, pem = issued(stage, "server", ours, f"subjectAltName=DNS:registry.example,IP:{HERE}\n")
    client_key, client_pem = issued(stage, "client", ours, "extendedKeyUsage=clientAuth\n")
    context, shown = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER), set()
    context.load_cert_chain(pem, key)
    context.load_verify_locations(ours[1])
    context.verify_mode = ssl.CERT_OPTIONAL

    def answer(request):
        shown.add((request.headers["Authorization"], bool(request.connection.getpeercert())))
        return 200, {}, b"{}"

    Server(answer, HERE, 8443, context)
    stage.secret("puller", "puller", "word")
    passwords = stage.folder / "htpasswd"
    passwords.write_text(f"puller:{bcrypt('word', cost=4)}\n")
    tls = {"certificate": str(pem), "key": str(key)}
    serve(stage, 5002, storage={"redirect": {"disable": True}}, http={"tls": tls})
    serve(stage, 5003, http={"tls": {**tls, "clientcas": [str(ours[1])]}},
          auth={"htpasswd": {"realm": "lab", "path": str(passwords)}},
          middleware={"storage": [{"name": "redirect", "options": {"baseurl": f"https://{HERE}:8443"}}]})
    return f"credentials=puller cert_file={client_pem} key_file={client_key}", shown


def test_pulls(stage):
    serve(stage, 5001, "127.0.0.1")
    proofs, shown = guarded(stage)
    rows = [("redirect", "http", 5000, "", "up", f"pulled a blob from {HERE}:9000"),
            ("index", "http", 5000, "read=library/any:index", "up", f"pulled a blob from {HERE}:9000"),
            ("loopback", "http", 5001, "", "down", "redirected to 127.0.0.1:9000: clients cannot reach a loopback address"),
            ("address", "https", 5002, "", "up", "pulled a blob"),
            ("name", "https", 5002, "server_name=registry.example", "up", "pulled a blob"),
            ("other-name", "https", 5002, "server_name=other.example", "up", "no subjectAltName for other.example"),
            ("guarded", "https", 5003, proofs, "up", f"pulled a blob from {HERE}:8443")]
    printer = Printer(stage.program, *(f"name={name} url={scheme}://{HERE}:{port} {PULL} {more}"
                                       for name, scheme, port, more, _, _ in rows))
    for name, *_, health, text in rows + rows[-2:]:  # the last ones again, on connections that are open
        printer.wait(name, name, 60, health=health, text=text)
    logged = (stage.folder / "5002.log").read_text()
    printer.stop()
    if shown != {(None, False)}:
        raise LabError(f"the server of a redirect was shown (password, certificate): {shown}")
    if logged:
        raise LabError(f"the registry logs of the probes: {logged}")


def test_silent_resolver(stage):
    """The name of the blobs' server hangs in the resolver; the registry is asked on all the same."""
    (stage.folder / "resolv.conf").write_text(f"nameserver {HERE}\noptions timeout:30 attempts:2\n")
    subprocess.run(["/usr/bin/mount", "--bind", stage.folder / "resolv.conf", "/etc/resolv.conf"], check=True)
    serve(stage, 5004, middleware={"storage": [{"name": "redirect", "options": {"baseurl": "http://blobs.example"}}]})
    with socket.socket(type=socket.SOCK_DGRAM) as resolver:
        resolver.bind((HERE, 53))
        printer = Printer(stage.program, f"name=far url=http://{HERE}:5004 {PULL} timeout=1s")
        for _ in range(3):
            printer.wait("far", "a name that hangs", health="up", text="redirected to blobs.example: no response")
        printer.stop()
