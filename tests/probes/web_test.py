# SPDX-License-Identifier: GPL-2.0-or-later
"""Probes that must convince whom they ask: a real MinIO by signatures, real docker-registries by a password file and
by tokens of a server that signs them, a TLS server by a client certificate; and stand-ins for what those do seldom."""
import base64, hashlib, hmac, http.server, json, re, signal, ssl, subprocess, threading, time
import urllib.parse

import pytest

import harbor_program
from passwords import bcrypt
from probes.servers import ACCOUNT, Server, authority, issued, signed
from probes.stage import Printer, without_stalls
from processes import run
from waiting import LabError, wait_for

pytestmark = [pytest.mark.isolated("net"), pytest.mark.plain, pytest.mark.serial, pytest.mark.usefixtures("distribution")]

FAST = "interval=200ms timeout=1s"
PATIENT = "interval=200ms timeout=20s"  # a write that times out can leave a version behind


def sign_again(request, secret_key, region):
    """The signature that the request should have: AWS Signature Version 4, made here from its description."""
    field = dict(part.strip().split("=", 1) for part in request.headers["Authorization"].split(" ", 1)[1].split(","))
    names = field["SignedHeaders"].split(";")
    lines = "".join(f"{name}:{' '.join(request.headers[name].split())}\n" for name in names)
    body_hash = request.headers["x-amz-content-sha256"]
    canonical = "\n".join([request.command, request.path, "", lines, field["SignedHeaders"], body_hash])
    moment = request.headers["x-amz-date"]
    scope = f"{moment[:8]}/{region}/s3/aws4_request"
    text = "\n".join(["AWS4-HMAC-SHA256", moment, scope, hashlib.sha256(canonical.encode()).hexdigest()])
    key = ("AWS4" + secret_key).encode()
    for part in (moment[:8], region, "s3", "aws4_request"):
        key = hmac.new(key, part.encode(), hashlib.sha256).digest()
    return hmac.new(key, text.encode(), hashlib.sha256).hexdigest(), field["Signature"], body_hash


def s3_error(status, code):
    return status, {"Content-Type": "application/xml"}, f"<Error><Code>{code}</Code></Error>".encode()


@without_stalls
def test_versions(stage, minio):
    """A bucket that keeps what is written over does not grow by the probe."""
    drive = stage.folder / "drive"
    drive.mkdir()
    stage.secret("store", *ACCOUNT.values())
    stage.spawn("minio", minio, "server", "--quiet", "--address", "127.0.0.1:9000", "--console-address", "127.0.0.1:9001",
                str(drive), **ACCOUNT)
    printer = Printer(stage.program, "name=keeps type=s3 url=http://127.0.0.1:9000 bucket=registry read_key=regha/read "
                      f"write_key=regha/write credentials=store {PATIENT}")
    printer.wait("keeps", "a store without the bucket", text="NoSuchBucket")
    signed("PUT", "registry")
    signed("PUT", "registry?versioning=", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
    printer.wait("keeps", "read, write, and delete what was written", health="up", text="write 200 in")
    printer.wait_attempts(10)
    result = printer.stop()
    kept = signed("GET", "registry?versions=").count("<Version>")
    if kept > 1:  # the last attempt may have been cut
        raise LabError(f"{kept} versions are kept")
    return result


@without_stalls
def test_retention(stage, minio):
    """A bucket with default retention is writable, and keeps one version of the probe's object at most."""
    drive = stage.folder / "drive"
    drive.mkdir()
    stage.secret("store", *ACCOUNT.values())
    stage.spawn("minio", minio, "server", "--quiet", "--address", "127.0.0.1:9000", "--console-address", "127.0.0.1:9001",
                str(drive), **ACCOUNT)
    probe = f"type=s3 url=http://127.0.0.1:9000 bucket=registry read_key=regha/read credentials=store {PATIENT}"
    printer = Printer(stage.program, f"name=read {probe}")
    printer.wait("read", "a store without the bucket", text="NoSuchBucket")
    printer.stop()
    signed("PUT", "registry", headers=["x-amz-bucket-object-lock-enabled: true"])
    signed("PUT", "registry?object-lock=", "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule>"
           "<DefaultRetention><Mode>GOVERNANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>")
    printer = Printer(stage.program, f"name=locked write_key=regha/write {probe}")
    for _ in range(3):
        printer.wait("locked", "dry-run writes while the version stays", health="up", reason="denied", text="dry-run write in")
    kept = re.findall("<VersionId>(.*?)</VersionId>", signed("GET", "registry?versions="))
    if len(kept) != 1:
        raise LabError(f"{len(kept)} versions are kept")
    signed("PUT", "minio/admin/v3/set-bucket-quota?bucket=registry", '{"quota": 1, "size": 1, "quotatype": "hard"}')
    printer.wait("locked", "a dry-run write notices a full bucket", outcome="failure", text="QuotaExceeded")
    signed("PUT", "minio/admin/v3/set-bucket-quota?bucket=registry", "{}")
    signed("PUT", "registry?object-lock=", "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled>"
           "</ObjectLockConfiguration>")
    signed("DELETE", f"registry/regha/write?versionId={kept[0]}", headers=["x-amz-bypass-governance-retention: true"])
    printer.wait("locked", "real writes once the version is gone", health="up", text="write 200 in")
    return printer.stop()


@without_stalls
def test_store(stage, minio):
    drive = stage.folder / "drive"
    drive.mkdir()
    user, password = ACCOUNT.values()
    stage.secret("store", user, password)
    stage.secret("wrong", user, "not-the-password")
    stage.secret("nobody", "no-such-user", password)
    stage.secret("open", user, password, 0o644)
    common = f"type=s3 url=http://127.0.0.1:9000 bucket=registry read_key=regha/read {FAST}"
    printer = Printer(stage.program, f"name=both write_key=regha/write credentials=store {common}",
                      f"name=read credentials=store {common}", f"name=head method=HEAD credentials=store {common}",
                      f"name=there credentials=store {common.replace('regha/read', 'regha/write')}",
                      f"name=head-there method=HEAD credentials=store {common.replace('regha/read', 'regha/write')}",
                      f"name=wrong credentials=wrong {common}", f"name=wrong-head method=HEAD credentials=wrong {common}",
                      f"name=nobody credentials=nobody {common}", f"name=open credentials=open {common}",
                      f"name=lost credentials=lost {common}",
                      f"name=no-bucket credentials=store {common.replace('bucket=registry', 'bucket=absent')}")
    printer.wait("both", "no store", health="down", reason="refused")
    server = stage.spawn("minio", minio, "server", "--quiet", "--address", "127.0.0.1:9000", "--console-address",
                         "127.0.0.1:9001", str(drive), **ACCOUNT)
    printer.wait("both", "a store without the bucket", outcome="failure", text="NoSuchBucket")
    signed("PUT", "registry")
    printer.wait("both", "read and write", health="up", text="read 404 in")
    printer.wait("read", "that there is no such object is an answer", health="up", text="NoSuchKey")
    printer.wait("head", "to HEAD, too", health="up", text="404 in")
    printer.wait("there", "what was written is read", health="up", text="200 in")
    printer.wait("head-there", "and seen by HEAD", health="up", text="200 in")
    printer.wait("wrong", "a wrong secret", outcome="unknown", reason="denied", text="SignatureDoesNotMatch: the secret key")
    printer.wait("wrong-head", "by HEAD MinIO says it in a header", outcome="unknown", reason="denied",
                 text="SignatureDoesNotMatch")
    printer.wait("nobody", "an unknown access key", outcome="unknown", reason="denied", text="InvalidAccessKeyId")
    printer.wait("no-bucket", "no such bucket", health="down", reason="status", text="NoSuchBucket")
    printer.wait("open", "a secret that all may read is not used", health="unknown", reason="other", text="mode 0644")
    printer.wait("lost", "no secret, no word on the store", health="unknown", text="does not exist")
    server.send_signal(signal.SIGSTOP)
    printer.wait("read", "MinIO is frozen", health="down", reason="timeout", text="no response in 1 s")
    server.send_signal(signal.SIGCONT)
    printer.wait("both", "and thaws", health="up", text="read 404 in")
    return printer.stop()


@without_stalls
def test_odd_stores(stage):
    """What a store does seldom, and any store's idea of a signature."""
    stage.secret("store", "access", "a+secret/with=signs")
    seen = {"signatures": 0, "wrong": [], "puts": 0}

    def answer(request):
        wanted, got, body_hash = sign_again(request, "a+secret/with=signs", "eu-west-3")
        seen["signatures"] += 1
        seen["puts"] += request.command == "PUT"
        if wanted != got or (request.command == "PUT" and hashlib.sha256(request.payload).hexdigest() != body_hash):
            seen["wrong"].append(f"{request.command} {request.path}")
        bucket = request.path.split("/")[1]
        if request.command == "PUT":
            return {"hangs": None, "readonly": s3_error(503, "SlowDownWrite"),
                    "forbidden": s3_error(403, "AccessDenied"), "skewed": s3_error(503, "ServiceUnavailable"),
                    "fine": (200, {"ETag": '"1"'}, b"")}[bucket]
        if bucket == "skewed":
            return s3_error(403, "RequestTimeTooSkewed")
        return 200, {}, b"x"

    server = Server(answer)
    common = (f"type=s3 url=http://127.0.0.1:{server.port} read_key=a/read write_key=a/write credentials=store "
              f"region=eu-west-3 interval=200ms timeout=400ms")
    printer = Printer(stage.program, *(f"name={name} bucket={name} {common}"
                                       for name in ("fine", "hangs", "readonly", "forbidden", "skewed")),
                      f"name=page type=http url=http://127.0.0.1:{server.port}/none/x {FAST}")
    printer.wait("fine", "a store that is well", health="up", text="write 200 in")
    printer.wait("readonly", "reads work, writes do not", health="down", reason="status",
                 text="but write 503 in")
    printer.wait("hangs", "a write that hangs says nothing", outcome="unknown", reason="timeout", text="the write timed out")
    printer.wait("forbidden", "keys that may not write", health="unknown", reason="denied", text="AccessDenied")
    printer.wait("skewed", "clocks that differ", health="down", reason="denied", text="clock")
    if seen["wrong"] or seen["signatures"] < 10:
        raise LabError(f"signatures: {seen}")
    result = printer.stop()
    server.stop()
    return result


class Tokens:
    """A token server as registries want it: Basic, and a JSON Web Token (RS256) with the certificate in its head."""

    def __init__(self, stage, port=0):
        self.key, self.certificate = stage.folder / "token.key", stage.folder / "token.pem"
        run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "2", "-subj", "/CN=tokens", "-keyout", self.key,
            "-out", self.certificate)
        self.life_s, self.mode, self.given, self.scopes = 3600, "well", 0, set()
        self.server = Server(self.answer, port=port)
        self.realm = f"http://127.0.0.1:{self.server.port}/token"

    def sign(self, scope, service):
        def encode(data):
            return base64.urlsafe_b64encode(data).rstrip(b"=").decode()

        chain = re.sub(r"-----[^-]+-----|\s", "", self.certificate.read_text())
        kind, name, actions = scope.rsplit(":", 2) if scope else ("", "", "")
        now = int(time.time())
        claims = {"iss": "lab", "sub": "puller", "aud": service, "exp": now + self.life_s, "nbf": now - 5, "iat": now,
                  "jti": str(self.given), "access": [{"type": kind, "name": name, "actions": actions.split(",")}]}
        head = encode(json.dumps({"typ": "JWT", "alg": "RS256", "x5c": [chain]}).encode())
        text = head + "." + encode(json.dumps(claims).encode())
        return text + "." + encode(subprocess.check_output(["openssl", "dgst", "-sha256", "-sign", self.key], input=text.encode()))

    def answer(self, request):
        if self.mode == "fails":
            return 500, {}, b""
        if request.headers.get("Authorization") != "Basic " + base64.b64encode(b"puller:pass:word").decode():
            return 401, {"WWW-Authenticate": 'Basic realm="tokens"'}, b""
        asked = urllib.parse.parse_qs(urllib.parse.urlsplit(request.path).query)
        scope = asked.get("scope", [""])[0]
        self.scopes.add(scope)
        self.given += 1
        body = {"token": self.sign(scope, asked["service"][0]), "expires_in": self.life_s}
        return 200, {"Content-Type": "application/json"}, json.dumps(body).encode()


@without_stalls
def test_password_file(stage):
    stage.secret("puller", "puller", "pass:word")
    stage.secret("wrong", "puller", "password")
    hashed = bcrypt("pass:word", cost=5)
    (stage.folder / "htpasswd").write_text(f"puller:{hashed}\n")
    files = f"  filesystem: {{rootdirectory: {stage.folder}/files}}"
    debug = f"  debug: {{addr: '127.0.0.1:5003'}}\nhealth: {{file: [{{file: {stage.folder}/ill, interval: 200ms}}]}}\n"
    stage.registry("auth", 5002, files, f"{debug}auth: {{htpasswd: {{realm: lab, path: {stage.folder}/htpasswd}}}}\n")
    common = f"type=registry url=http://127.0.0.1:5002 {FAST}"
    blob = "library/any@sha256:" + "0" * 64
    printer = Printer(stage.program, f"name=good credentials=puller {common}", f"name=none {common}",
                      f"name=wrong credentials=wrong {common}", f"name=lost credentials=lost {common}",
                      f"name=blob read={blob} credentials=puller {common}",
                      f"name=health debug_url=http://127.0.0.1:5003 credentials=puller {common}")
    printer.wait("good", "a password is shown, and storage is read", health="up", depth="deep", text="MANIFEST_UNKNOWN")
    printer.wait("none", "without one nothing is read", health="up", depth="shallow", text="authentication required")
    printer.wait("wrong", "a wrong one", health="up", depth="shallow", text="credentials rejected")
    printer.wait("lost", "one that is not there", health="up", depth="shallow", text="credentials are unreadable")
    printer.wait("blob", "a blob is asked for", health="up", depth="deep", text="404 in")
    printer.wait("health", "and its debug server", health="up", depth="deep", text="read and /debug/health")
    printer.stop()
    # The main port is 503 as soon as a check fails, so that the debug server's word is seen by itself only here.
    ill = Server(lambda request: (503, {}, b'{"storage":"gone"}'))
    printer = Printer(stage.program, f"name=ill debug_url=http://127.0.0.1:{ill.port} credentials=puller {common}",
                      f"name=no-debug debug_url=http://127.0.0.1:1 credentials=puller {common}")
    printer.wait("ill", "a debug server that complains", health="down", reason="status", text="/debug/health returned 503")
    printer.wait("no-debug", "one that is not there", health="down", reason="refused", text="/debug/health failed: connection refused")
    return printer.stop()


@without_stalls
def test_tokens(stage):
    stage.secret("puller", "puller", "pass:word")
    stage.secret("wrong", "puller", "password")
    server = Tokens(stage)
    files = f"  filesystem: {{rootdirectory: {stage.folder}/files}}"
    auth = (f"auth: {{token: {{realm: '{server.realm}', service: lab-registry, issuer: lab, rootcertbundle: "
            f"{server.certificate}}}}}\n")
    stage.registry("bearer", 5004, files, auth)
    common = f"type=registry url=http://127.0.0.1:5004 read=library/any:latest {FAST}"
    printer = Printer(stage.program, f"name=good credentials=puller {common}")
    printer.wait("good", "a token is fetched, and storage is read", health="up", depth="deep", text="MANIFEST_UNKNOWN")
    printer.wait_attempts(10)
    if server.given != 1 or server.scopes != {"repository:library/any:pull"}:
        raise LabError(f"{server.given} tokens for {server.scopes}")
    server.mode = "fails"
    printer.wait("good", "who has a token does not miss the server", health="up", depth="deep")
    printer.stop()
    printer = Printer(stage.program, f"name=late credentials=puller {common}", f"name=wrong credentials=wrong {common}")
    printer.wait("late", "no token is to be had", health="up", depth="shallow", text="the token server returned 500")
    server.mode, server.life_s, server.given = "well", 4, 0
    printer.wait("late", "then there is", health="up", depth="deep", text="MANIFEST_UNKNOWN")
    printer.wait("wrong", "but not for everybody", health="up", depth="shallow", text="(credentials rejected)")
    at = len(printer.lines)
    wait_for("three tokens", lambda: server.given >= 3)
    shallow = [line for line in printer.lines[at:] if line.name == "late" and line.depth != "deep"]
    if shallow:
        raise LabError(f"renewed too late: {shallow}")
    server.server.stop()
    server.server.listener.socket.close()
    printer.wait("late", "the token server is gone, and the last token ends", health="up", depth="shallow",
                 text="the token request failed")
    return printer.stop()


@without_stalls
def test_certificates(stage):
    ours, theirs = authority(stage, "ours"), authority(stage, "theirs")
    server_key, server_pem = issued(stage, "server", ours, "subjectAltName=DNS:store.example\n")
    client_key, client_pem = issued(stage, "client", ours, "extendedKeyUsage=clientAuth\n")
    stranger_key, stranger_pem = issued(stage, "stranger", theirs, "extendedKeyUsage=clientAuth\n")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(server_pem, server_key)
    context.load_verify_locations(ours[1])
    context.verify_mode = ssl.CERT_REQUIRED
    names, hosts = set(), set()
    context.sni_callback = lambda _socket, name, _context: names.add(name)

    def answer(request):
        hosts.add(request.headers["Host"])
        return 200, {"X-Role": "primary"}, b'{"status": "up"}'

    server = Server(answer, "::1", context=context)
    together = stage.folder / "together.pem"
    together.write_text(client_pem.read_text() + client_key.read_text())
    url = f"type=http url=https://[::1]:{server.port}/x ca_file={ours[1]} {FAST}"
    named = f"{url} server_name=store.example"
    # libcurl reuses a connection whose certificate has the same path, whatever the key is, so this probe gets a copy.
    keyless = stage.folder / "keyless.pem"
    keyless.write_text(client_pem.read_text())
    shown = f"cert_file={client_pem} key_file={client_key}"
    printer = Printer(stage.program, f"name=good {named} {shown}")
    printer.wait("good", "IPv6, own CA, its name, our certificate", health="up", text="200 in")
    accepted, requests = server.accepted, server.requests
    printer.wait_attempts(10)
    if server.requests - requests < 9 or server.accepted - accepted > 2:
        raise LabError(f"{server.requests - requests} requests on {server.accepted - accepted} connections")
    if names != {"store.example"} or hosts != {f"store.example:{server.port}"}:
        raise LabError(f"names {names}, hosts {hosts}")
    printer.stop()
    renewed = stage.folder / "renewed.pem"
    renewed.write_text(theirs[1].read_text())
    # Alone: what libcurl remembers of one file, another one would push out.
    printer = Printer(stage.program, f"name=renewed {named.replace(str(ours[1]), str(renewed))} {shown}")
    printer.wait("renewed", "a former authority", health="down", reason="tls")
    renewed.write_text(ours[1].read_text())
    printer.wait("renewed", "the new one in the same file", health="up")
    printer.stop()
    printer = Printer(stage.program, f"name=one-file {named} cert_file={together}", f"name=none {named}",
                      f"name=stranger {named} cert_file={stranger_pem} key_file={stranger_key}",
                      f"name=lost {named} cert_file=/nonexistent.pem",
                      f"name=no-key {named} cert_file={keyless}", f"name=no-ca {named.replace(str(ours[1]), '/none')} {shown}",
                      f"name=unnamed {url} {shown}", f"name=other-host {named} {shown} host=other.example",
                      f"name=json {named} {shown} json=/status json_value=up header=X-Role:primary",
                      f"name=unverified {url} {shown} tls_verify=false")
    printer.wait("one-file", "certificate and key in one file", health="up")
    # With TLS 1.3 the refusal comes after the request has been written: an alert, or the connection's end first.
    printer.wait("none", "no certificate", health="down")
    printer.wait("stranger", "another authority's", health="down")
    for name, claim in (("lost", "one that is not there"), ("no-key", "one without its key"), ("no-ca", "nor whom to trust")):
        printer.wait(name, claim, health="unknown", reason="other", text="cannot run the check")
    printer.wait("unnamed", "without the name the certificate is another's", health="down", reason="tls")
    printer.wait("other-host", "another Host", health="up")
    printer.wait("json", "a header and JSON", health="up")
    printer.wait("unverified", "without a look at its certificate", health="up")
    if "other.example" not in hosts:
        raise LabError(f"hosts {hosts}")
    result = printer.stop()
    server.stop()
    return result


@without_stalls
def test_foreign_tokens(stage):
    """A probe that does not look at its registry's certificate shows the password to nobody else unseen."""
    stage.secret("puller", "puller", "pass:word")
    ours = authority(stage, "ours")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    key, pem = issued(stage, "server", ours, "subjectAltName=IP:127.0.0.2\n")
    context.load_cert_chain(pem, key)
    shown = {"foreign": 0, "own": 0}

    def give(name, request):
        shown[name] += "Authorization" in request.headers
        return 200, {}, b'{"token": "t", "expires_in": 3600}'

    def registry(realm):
        def answer(request):
            head = {"Docker-Distribution-Api-Version": "registry/2.0"}
            if request.path.startswith("/token"):
                return give("own", request)
            if "Authorization" in request.headers:
                return 200, head, b"{}"
            return 401, {**head, "WWW-Authenticate": f'Bearer realm="{realm()}",service="s"'}, b""
        return Server(answer, context=context)

    foreign = Server(lambda request: give("foreign", request), "127.0.0.2", context=context)
    servers = [foreign, registry(lambda: f"https://127.0.0.2:{foreign.port}/token")]
    servers.append(registry(lambda: f"https://127.0.0.1:{servers[2].port}/token"))
    common = f"type=registry tls_verify=false credentials=puller {FAST}"
    urls = [f"url=https://127.0.0.1:{server.port}" for server in servers]
    printer = Printer(stage.program, f"name=foreign {urls[1]} {common}", f"name=own {urls[2]} {common}")
    printer.wait("foreign", "another host's certificate is looked at", health="up", depth="shallow",
                 text="token request failed: SSL certificate problem")
    printer.wait("own", "the registry's own is not", health="up", depth="deep", text="200 in")
    printer.stop()
    if shown["foreign"] or not shown["own"]:
        raise LabError(f"passwords were shown: {shown}")
    printer = Printer(stage.program, f"name=trusted ca_file={ours[1]} {urls[1]} {common}")
    printer.wait("trusted", "one that is trusted gives tokens", health="up", depth="deep", text="200 in")
    result = printer.stop()
    for server in servers:
        server.stop()
    return result


@without_stalls
def test_pages(stage):
    health = {"status": "unhealthy", "components": [
        {"name": "core", "status": "healthy"}, {"name": "database", "status": "unhealthy", "error": "connection refused"},
        {"name": "redis", "status": "unhealthy"}]}
    answers = {
        "/api/v2.0/health": (200, {"Content-Type": "application/json"}, json.dumps(health).encode()),
        "/long": (200, {}, b"x" * 20000 + b"needle"), "/early": (200, {}, b"line\nneedle in it\n" + b"x" * 20000),
        "/moved": (302, {"Location": "/early"}, b""), "/deep": (200, {}, b"[" * 4000),
        "/page": (200, {"X-Role": "standby"}, b'{"a": {"b/c": [1, true]}}')}
    server = Server(lambda request: answers.get(request.path, (404, {}, b"")))
    base = f"url=http://127.0.0.1:{server.port}"
    printer = Printer(stage.program, f"name=harbor type=harbor {base} {FAST}",
                      f"name=core type=harbor component=core {base} {FAST}",
                      f"name=trivy type=harbor component=trivy {base} {FAST}",
                      f"name=long type=http body=needle {base}/long {FAST}", f"name=early type=http body=^needle {base}/early {FAST}",
                      f"name=moved type=http {base}/moved body=needle {FAST}",
                      f"name=deep type=http json=/a {base}/deep {FAST}",
                      f"name=pointer type=http json=/a/b~1c/1 json_value=true {base}/page {FAST}",
                      f"name=other type=http json=/a/b~1c/0 json_value=2 {base}/page {FAST}",
                      f"name=header type=http header=X-Role:primary {base}/page {FAST}",
                      f"name=no-header type=http header=X-None method=HEAD {base}/page {FAST}")
    printer.wait("harbor", "200, and not healthy", health="down", reason="content",
                 text="unhealthy: database (connection refused), redis")
    printer.wait("core", "the component that counts is", health="up")
    printer.wait("trivy", "one that is not there", health="down", text='no component "trivy"')
    printer.wait("long", "a body that is too long", health="down", reason="content", text="longer than 16 KB")
    printer.wait("early", "found in what is looked at", health="up")
    printer.wait("moved", "a redirect is not followed", health="down", reason="content", text="302 in")
    printer.wait("deep", "JSON without end", health="down", reason="content", text="not valid JSON")
    printer.wait("pointer", "a JSON pointer", health="up")
    printer.wait("other", "to another value", health="down", text='/a/b~1c/0 is "1"')
    printer.wait("header", "a header with another value", health="down", text="header does not match")
    printer.wait("no-header", "a header that is not there", health="down", text="header is missing")
    result = printer.stop()
    server.stop()
    return result


@without_stalls
def test_harbor_image(stage):
    harbor_program.FAULT = fault = stage.folder / "fault"
    fault.write_text("")
    stage.secret("harbor", "robot$probe", "secret")
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), harbor_program.Handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    printer = Printer(stage.program, f"name=harbor type=harbor url=http://127.0.0.1:{server.server_port} "
                                     f"read=library/probe:latest credentials=harbor {FAST}")
    for name, health, text in (("storage errors", "down", "image: HTTP 500"), ("stopped registry", "down", "connection refused)"),
                               ("hung registry", "down", "image: connected, but no response"),
                               ("lost database path", "down", "image: connected, but no response"),
                               ("deleted image", "up", "image: HTTP 404"), ("deleted account", "up", "image: HTTP 401")):
        fault.write_text(name)
        printer.wait("harbor", name, health=health, text=text)
        fault.write_text("")
        printer.wait("harbor", "repaired", health="up", text="read the manifest")
    result = printer.stop()
    server.shutdown()
    return result
