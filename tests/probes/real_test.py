# SPDX-License-Identifier: GPL-2.0-or-later
"""Probes against what they are for: a real MinIO and real docker-registries, frozen, absent, taken for one
another, behind TLS and passwords; and against a resolver that never answers."""
import shutil, signal, socket, struct, subprocess, tempfile, threading, time

import pytest

from probes.servers import ACCOUNT, push_nothing
from probes.stage import Printer, without_stalls
from processes import run
from waiting import LabError

pytestmark = [pytest.mark.isolated("net"), pytest.mark.plain, pytest.mark.serial,
              pytest.mark.usefixtures("minio", "distribution", "resolver")]

RESOLVER, NAMED = "192.0.2.53", "registry.example"


def leaves_no_errors(printer, log):
    """While there was no such manifest, the registry's log had an error for each read."""
    errors = [line for line in log.read_text().splitlines() if "manifest unknown" in line]
    if not errors:
        raise LabError("a manifest that does not exist left no error in the registry's log: what is tried here?")
    for _ in range(5):
        printer.wait("read", "it is read again", health="up", text="200 in")
    if log.read_text().count("manifest unknown") > sum(line.count("manifest unknown") for line in errors):
        raise LabError("the registry's log has errors though the manifest exists")


@without_stalls
def test_storage_and_registry(stage, minio):
    drive = stage.folder / "drive"
    drive.mkdir()
    s3 = ("  s3: {region: us-east-1, regionendpoint: 'http://127.0.0.1:9000', bucket: registry, secure: false,\n"
          f"       forcepathstyle: true, accesskey: {ACCOUNT['MINIO_ROOT_USER']}, secretkey: {ACCOUNT['MINIO_ROOT_PASSWORD']}}}")
    minio_url = "url=http://127.0.0.1:9000 type=minio interval=200ms timeout=150ms"
    probes = [f"name={check} check={check} {minio_url}" for check in ("live", "ready", "cluster", "cluster-read",
                                                                      "maintenance")]
    probes += ["name=port type=tcp url=tcp://127.0.0.1:9000 interval=200ms timeout=150ms",
               "name=read type=registry url=http://127.0.0.1:5000 read=library/any interval=200ms timeout=1s",
               "name=swapped-minio type=minio url=http://127.0.0.1:5000 interval=200ms",
               "name=swapped-registry type=registry url=http://127.0.0.1:9000 interval=200ms"]
    printer = Printer(stage.program, *probes)
    for name in ("live", "cluster", "port", "read"):
        printer.wait(name, f"nobody listens, {name}", health="down", reason="refused")

    server = stage.spawn("minio", minio, "server", "--quiet", "--address", "127.0.0.1:9000", "--console-address",
                         "127.0.0.1:9001", str(drive), **ACCOUNT)
    printer.wait("live", "MinIO lives", health="up", text="200 in")
    printer.wait("ready", "MinIO is ready", health="up")
    printer.wait("cluster", "MinIO has write quorum", health="up", text="write quorum 1")
    printer.wait("cluster-read", "MinIO has read quorum", health="up", text="read quorum 1")
    printer.wait("maintenance", "the only node may not leave", health="down", text="would lose quorum")
    printer.wait("port", "its port takes connections", health="up", text="connected in")
    printer.wait("swapped-registry", "MinIO is no registry", health="down", reason="content", text="MinIO")

    bucket = subprocess.run(["/usr/bin/curl", "-sf", "--aws-sigv4", "aws:amz:us-east-1:s3", "-u",
                             ":".join(ACCOUNT.values()), "-X", "PUT", "http://127.0.0.1:9000/registry"])
    if bucket.returncode != 0:
        raise LabError("no bucket")
    registry = stage.registry("registry", 5000, s3)
    printer.wait("read", "an empty registry on it answers a read", health="up", text="404 in")
    push_nothing("127.0.0.1:5000")
    printer.wait("read", "a manifest is read", health="up", text="200 in")
    leaves_no_errors(printer, stage.folder / "registry.log")
    printer.wait("swapped-minio", "a registry is no MinIO", health="unknown", reason="content")

    server.send_signal(signal.SIGSTOP)
    printer.wait("live", "MinIO is frozen", health="down", reason="timeout", text="no response in 150 ms")
    printer.wait("cluster", "that says nothing of the cluster", health="up", outcome="unknown")
    printer.wait("port", "its kernel still takes connections", health="up")
    printer.wait("read", "/v2/ is well while the read hangs", health="down", text="/v2/ is OK, the storage read hangs")
    server.send_signal(signal.SIGCONT)
    printer.wait("live", "MinIO thaws", health="up")
    printer.wait("read", "and with it the read", 60, health="up", text="200 in")
    registry.send_signal(signal.SIGSTOP)
    printer.wait("read", "the registry is frozen", health="down", text="connected, but no response in 1 s")
    registry.kill()
    printer.wait("read", "the registry is killed", health="down", reason="refused")
    server.kill()
    printer.wait("live", "MinIO is killed", health="down", reason="refused")
    return printer.stop()


def certificate(stage, name):
    paths = stage.folder / f"{name}.key", stage.folder / f"{name}.pem"
    subprocess.run(["/usr/bin/openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes",
                    "-days", "2", "-subj", "/CN=registry", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout",
                    paths[0], "-out", paths[1]], check=True, capture_output=True)
    return paths


@without_stalls
def test_doors(stage):
    """Registries that want TLS or a password; files suffice for storage."""
    key, pem = certificate(stage, "tls")
    _, other = certificate(stage, "other")
    trusted = stage.folder / "trusted"  # by the system, for this one's mount namespace
    trusted.mkdir()
    shutil.copy(pem, trusted)
    subprocess.run(["/usr/bin/openssl", "rehash", trusted], check=True)
    subprocess.run(["/usr/bin/mount", "--bind", trusted, "/etc/ssl/certs"], check=True)
    files = f"  filesystem: {{rootdirectory: {stage.folder}/files}}"
    stage.registry("tls", 5001, files, f"  tls: {{certificate: {pem}, key: {key}}}\n")
    (stage.folder / "htpasswd").write_text("")
    stage.registry("auth", 5002, files, f"auth: {{htpasswd: {{realm: lab, path: {stage.folder}/htpasswd}}}}\n")
    fast = "type=registry interval=200ms timeout=1s"
    # Three refused connections would leave the probe without a CA file down, and no later attempt would change that.
    starting = Printer(stage.program, f"name=tls url=https://127.0.0.1:5001 tls_verify=false {fast}")
    starting.wait("tls", "the registry with TLS has started", health="up")
    starting.stop()
    printer = Printer(stage.program, f"name=trusted url=https://127.0.0.1:5001 ca_file={pem} {fast}",
                      f"name=unverified url=https://127.0.0.1:5001 tls_verify=false {fast}",
                      f"name=system url=https://127.0.0.1:5001 {fast}",
                      f"name=untrusted url=https://127.0.0.1:5001 ca_file={other} {fast}",
                      f"name=other-name url=https://localhost:5001 ca_file={pem} {fast}",
                      f"name=no-file url=https://127.0.0.1:5001 ca_file=/nonexistent.pem {fast}",
                      f"name=plain url=http://127.0.0.1:5001 {fast}", f"name=tls-on-plain url=https://127.0.0.1:5002 {fast}",
                      f"name=auth url=http://127.0.0.1:5002 {fast}")
    printer.wait("trusted", "TLS with our own certificate", health="up", text="404 in")
    printer.wait("system", "TLS with one the system trusts", health="up")
    printer.wait("unverified", "TLS without a look at it", health="up")
    printer.wait("untrusted", "TLS with one nobody knows", health="down", reason="tls", text="self-signed")
    printer.wait("other-name", "TLS with one for another name", health="down", reason="tls", text="subject name")
    printer.wait("no-file", "a CA file that is not there", health="unknown", reason="other", text="/nonexistent.pem")
    printer.wait("plain", "HTTP to a TLS port", health="down", reason="content", text="requires https")
    printer.wait("tls-on-plain", "TLS to an HTTP port", health="down", reason="tls")
    printer.wait("auth", "a registry that asks for credentials", health="up", depth="shallow", text="storage not checked")
    subprocess.run(["/usr/bin/umount", "/etc/ssl/certs"], check=True)
    return printer.stop()


class Resolver(threading.Thread):
    """Hears every question, and answers with 127.0.0.1 unless it is told not to."""

    def __init__(self):
        super().__init__(daemon=True)
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.bind((RESOLVER, 53))
        self.answering, self.heard = True, 0

    def run(self):
        while True:
            question, sender = self.socket.recvfrom(512)
            self.heard += 1
            if not self.answering:
                continue
            end = question.index(b"\0", 12) + 5
            wants_v4 = question[end - 4:end - 2] == b"\0\1"
            head = question[:2] + struct.pack("!HHHHH", 0x8180, 1, int(wants_v4), 0, 0) + question[12:end]
            record = struct.pack("!HHHIH4s", 0xc00c, 1, 1, 60, 4, socket.inet_aton("127.0.0.1")) if wants_v4 else b""
            self.socket.sendto(head + record, sender)


@pytest.fixture(scope="module")
def resolver():
    run("ip", "address", "add", f"{RESOLVER}/32", "dev", "lo")
    with tempfile.NamedTemporaryFile("w", suffix=".resolv") as file:
        file.write(f"nameserver {RESOLVER}\noptions timeout:2 attempts:5\n")
        file.flush()
        run("mount", "--bind", file.name, "/etc/resolv.conf")
        resolver = Resolver()
        resolver.start()
        yield resolver


@without_stalls
def test_dead_resolver(stage, resolver):
    files = f"  filesystem: {{rootdirectory: {stage.folder}/files}}"
    stage.registry("named", 5003, files)
    resolver.answering, resolver.heard = False, 0
    fast = "interval=100ms timeout=80ms"
    printer = Printer(stage.program, f"name=numeric type=registry url=http://127.0.0.1:5003 {fast}",
                      f"name=named type=registry url=http://{NAMED}:5003 {fast}",
                      f"name=named-port type=tcp url=tcp://{NAMED}:5003 {fast}",
                      f"name=named-cluster type=minio check=cluster url=http://{NAMED}:5003 {fast}")
    printer.wait("numeric", "who has a number is asked", health="up")
    printer.wait("named", "no answer from the resolver", health="down", reason="resolve", text="no DNS response in ")
    printer.wait("named-port", "nor for a port", health="down", reason="resolve", text="no DNS response in ")
    printer.wait("named-cluster", "which says nothing of a cluster", outcome="unknown", text="no DNS response in")
    begun, most = time.monotonic(), 0
    while time.monotonic() < begun + 4:
        most = max(most, printer.status("Threads"))
        time.sleep(0.05)
    if most > 4 or resolver.heard == 0:
        raise LabError(f"{most} threads, {resolver.heard} questions")
    resolver.answering = True
    printer.wait("named", "the resolver is back", health="up", text="404 in")
    printer.wait("named-port", "for the port too", health="up", text="connected in")
    return printer.stop()


def test_stopped(stage):
    """Who was stopped has missed deadlines, and blames nobody; the loop rightly counts each stop as a stall."""
    files = f"  filesystem: {{rootdirectory: {stage.folder}/files}}"
    registry = stage.registry("awake", 5005, files)
    Printer.is_real_time = True
    printer = Printer(stage.program, "name=numeric type=registry url=http://127.0.0.1:5005 interval=100ms timeout=80ms")
    printer.wait("numeric", "before", health="up")
    for _ in range(10):
        registry.send_signal(signal.SIGSTOP)  # so that an attempt is likely to be on its way
        time.sleep(0.05)
        printer.process.send_signal(signal.SIGSTOP)
        registry.send_signal(signal.SIGCONT)
        time.sleep(0.3)
        printer.process.send_signal(signal.SIGCONT)
        time.sleep(0.3)
    printer.wait("numeric", "after", health="up")
    # Only attempts that spanned a stop count, because a busy machine makes others time out rightly.
    lines = [line for line in printer.lines if int(line.us) >= 250_000]
    blamed = [line for line in lines if line.outcome == "failure"]
    if blamed[1:]:
        raise LabError(f"after being stopped: {blamed}")
    printer.stop()


@without_stalls
def test_idle_cost(stage):
    """Four probes a second, as a node has them, for a while."""
    files = f"  filesystem: {{rootdirectory: {stage.folder}/files}}"
    stage.registry("idle", 5004, files)
    printer = Printer(stage.program, "name=read type=registry url=http://127.0.0.1:5004",
                      "name=port type=tcp url=tcp://127.0.0.1:5004", "name=page type=http url=http://127.0.0.1:5004/",
                      "name=read-again type=registry url=http://127.0.0.1:5004")
    printer.wait("read", "the registry to measure with", health="up")
    begun, cpu = time.monotonic(), printer.cpu_s()
    time.sleep(12)
    percent = 100 * (printer.cpu_s() - cpu) / (time.monotonic() - begun)
    print(f"four probes a second: {percent:.2f} % of a core, {printer.status('VmRSS') / 1024:.1f} MB, "
          f"{printer.status('Threads')} thread(s)")
    if percent > 2:
        raise LabError("four probes a second cost more than 2 % of a core")
    return printer.stop()
