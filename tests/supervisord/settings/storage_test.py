# SPDX-License-Identifier: GPL-2.0-or-later
"""For each way to give the storage settings, regha sends what the real registry sends, or both refuse.

Distribution 2.8 and 3, regha-gc and `reghad -t` run against an S3 mock that records their requests.

Every case that a registry accepts must have an endpoint at the mock and a complete pair of keys.
"""
import collections
import contextlib
import hashlib
import hmac
import http.server
import pathlib
import re
import ssl
import subprocess
import tempfile
import threading
import urllib.parse

import pytest

from paths import PROGRAMS
from supervisord.gc.pretended import TREE, Reghad
from supervisord.gc.real import send
from waiting import wait_for

pytestmark = [pytest.mark.isolated("pid"), pytest.mark.plain, pytest.mark.needs("docker-registry", "openssl")]

PLAIN, PROXY, TLS = 9000, 9001, 9443
LOCAL, NAMED = f"http://127.0.0.1:{PLAIN}", f"http://store.test:{PLAIN}"
HOSTS = "127.0.0.1 localhost store.test images.store.test\n"
OPTIONS = {"region": "eu-west-1", "regionendpoint": LOCAL, "bucket": "images", "accesskey": "file-key",
           "secretkey": "file-secret", "forcepathstyle": "true"}
WHOLE = f"{{region: r2, regionendpoint: '{LOCAL}', bucket: other, forcepathstyle: true}}"
BASE_ENVIRONMENT = {"AWS_ACCESS_KEY_ID": "aws-key", "AWS_SECRET_ACCESS_KEY": "aws-secret",
                    "AWS_EC2_METADATA_DISABLED": "true", "OTEL_TRACES_EXPORTER": "none"}
# The mock identifies the secret by verifying the signature with each of these.
SECRETS = ("file-secret", "aws-secret", "env-secret", "0123", "83", "true", "a", "1.2345678901234569e+23", "12e4567")
WRITE_HEADERS = ("x-amz-server-side-encryption", "x-amz-server-side-encryption-aws-kms-key-id", "x-amz-acl",
                 "x-amz-storage-class")
S3 = "REGISTRY_STORAGE_S3"
BOTH = (2, 3)

Case = collections.namedtuple("Case", "name yaml environment refused_by is_probed")
Request = collections.namedtuple("Request", "port host prefix access_key secret region token write_headers proxy_login")


def section(driver="s3", **changes):
    options = {**OPTIONS, **changes}
    return f"storage:\n  {driver}:\n" + "".join(f"    {key}: {value}\n" for key, value in options.items() if value is not None)


def case(name, environment=None, yaml=None, refused_by=(), is_probed=True, **changes):
    return Case(name, section(**changes) if yaml is None else yaml, environment or {}, refused_by, is_probed)


CASES = [
    case("file only"),
    case("s3aws", driver="s3aws"),
    case("merge key", yaml=f"x: &x {WHOLE}\nstorage: {{s3: {{<<: *x, bucket: merged}}}}\n"),
    case("repeated key", yaml=section() + "    bucket: last\n"),
    case("bucket overridden", {f"{S3}_BUCKET": "other"}),
    case("bucket only in the environment", {f"{S3}_BUCKET": "other"}, bucket=None),
    case("region only in the environment", {f"{S3}_REGION": "r2"}, region=None),
    case("endpoint overridden", {f"{S3}_REGIONENDPOINT": LOCAL}, regionendpoint=f"http://127.0.0.1:{PROXY}"),
    case("keys overridden", {f"{S3}_ACCESSKEY": "env-key", f"{S3}_SECRETKEY": "env-secret"}),
    case("secret overridden", {f"{S3}_SECRETKEY": "env-secret"}),
    case("s3aws overridden", {f"{S3}AWS_BUCKET": "other"}, driver="s3aws"),
    case("s3 variable with s3aws", {f"{S3}_BUCKET": "other"}, driver="s3aws", refused_by=BOTH),
    case("second driver", {"REGISTRY_STORAGE_FILESYSTEM_ROOTDIRECTORY": "/nowhere"}, refused_by=BOTH),
    case("driver section replaced", {S3: WHOLE}, rootdirectory="/dropped"),
    case("storage replaced", {"REGISTRY_STORAGE": f"{{s3: {WHOLE}}}"}, yaml="storage: inmemory\n"),
    case("key after its section", {f"{S3}_BUCKET": "third", S3: WHOLE}),
    case("driver by name", {f"{S3}_{key.upper()}": value for key, value in OPTIONS.items()} | {"REGISTRY_STORAGE": "s3"},
         yaml="storage: inmemory\n"),
    case("driver by name in the file", {f"{S3}_{key.upper()}": value for key, value in OPTIONS.items()}, yaml="storage: s3\n"),
    case("no storage in the file", {f"{S3}_{key.upper()}": value for key, value in OPTIONS.items()}, yaml=""),
    case("storage emptied", {"REGISTRY_STORAGE": ""}, refused_by=BOTH),
    case("driver section emptied", {S3: ""}, refused_by=BOTH),
    case("driver section is a string", {S3: "text"}, refused_by=BOTH),
    case("option in lower case", {f"{S3}_bucket": "lower", f"{S3}_BUCKET": "upper"}),
    case("driver in lower case", {"REGISTRY_STORAGE_s3_BUCKET": "other"}, refused_by=BOTH),
    case("section in lower case", {"REGISTRY_storage_S3_BUCKET": "ignored"}),
    case("prefix in lower case", {"registry_STORAGE_S3_BUCKET": "ignored"}),
    case("underscore in an option", {f"{S3}_REGION_ENDPOINT": "ignored", f"{S3}_ACCESS_KEY": "ignored"}),
    case("option in upper case in the file", ROOTDIRECTORY="/ignored"),
    case("quoted value", {f"{S3}_BUCKET": '"other"', f"{S3}_SECRETKEY": "'0123'"}),
    case("comment and blanks in a value", {f"{S3}_BUCKET": " other ", f"{S3}_SECRETKEY": "a #b"}),
    case("invalid YAML", {f"{S3}_SECRETKEY": "*abc"}, refused_by=BOTH),
    case("empty bucket", {f"{S3}_BUCKET": ""}, refused_by=BOTH),
    case("octal and hexadecimal", {f"{S3}_SECRETKEY": "0123"}, bucket="0x1000", accesskey="1_000"),
    case("boolean as secret", secretkey="yes", rootdirectory="off"),
    case("floats", secretkey="123456789012345678901234", rootdirectory="1.50", bucket="1e3", accesskey="2.5e6"),
    case("large numbers", secretkey="12e4567", accesskey="18446744073709551615", rootdirectory="0.00001"),
    case("not numbers", rootdirectory="2024-01-02", accesskey="_1"),
    case("root directory", rootdirectory="//a/b//"),
    case("root directory with a space", {f"{S3}_ROOTDIRECTORY": "a b+c"}, is_probed=False),
    case("root directory emptied", {f"{S3}_ROOTDIRECTORY": ""}, rootdirectory="/dropped"),
    case("AWS keys", accesskey=None, secretkey=None),
    case("half a pair in the file", secretkey=None),
    case("keys emptied", {f"{S3}_ACCESSKEY": ""}),
    case("older AWS names", {"AWS_ACCESS_KEY_ID": "", "AWS_SECRET_ACCESS_KEY": "", "AWS_ACCESS_KEY": "older",
                             "AWS_SECRET_KEY": "env-secret"}, accesskey=None),
    case("session token", {"AWS_SESSION_TOKEN": "token/+=" * 200}, accesskey=None, secretkey=None),
    case("session token with keys in the file", {"AWS_SESSION_TOKEN": "ignored"}, sessiontoken="ignored"),
    case("other AWS variables", {"AWS_REGION": "ignored", "AWS_ENDPOINT_URL": f"http://127.0.0.1:{PROXY}"}),
    case("no region", region=None, refused_by=(2,)),
    case("empty region", {"AWS_REGION": "r2"}, region="''", refused_by=(2,)),
    case("default addressing", regionendpoint=NAMED, forcepathstyle=None),
    case("addressing in the environment", {f"{S3}_FORCEPATHSTYLE": "'0'"}, regionendpoint=NAMED),
    case("bucket that is no host name", regionendpoint=NAMED, forcepathstyle=None, bucket="Images_1"),
    case("endpoint with a path", regionendpoint=f"{LOCAL}/gateway"),
    case("endpoint without a scheme", {f"{S3}_SECURE": "no"}, regionendpoint=f"127.0.0.1:{PLAIN}"),
    case("invalid boolean", {f"{S3}_SECURE": "maybe"}, refused_by=BOTH),
    case("skipverify", {f"{S3}_SKIPVERIFY": "true"}, regionendpoint=f"127.0.0.1:{TLS}"),
    case("SSL_CERT_FILE", {"SSL_CERT_FILE": "{directory}/ca.pem"}, regionendpoint=f"https://127.0.0.1:{TLS}", secure="false"),
    case("SSL_CERT_DIR", {"SSL_CERT_DIR": "{directory}"}, regionendpoint=f"https://127.0.0.1:{TLS}"),
    case("AWS_CA_BUNDLE", {"AWS_CA_BUNDLE": "{directory}/ca.pem"}, regionendpoint=f"https://127.0.0.1:{TLS}", refused_by=(2,)),
    case("proxy", {"http_proxy": f"127.0.0.1:{PROXY}"}, regionendpoint=NAMED),
    case("proxy with a password", {"HTTP_PROXY": f"HTTP://user:a@b%2F:c@127.0.0.1:{PROXY}/"}, regionendpoint=NAMED),
    case("long NO_PROXY", {"NO_PROXY": "host.test," * 500}),
    case("NO_PROXY", {"HTTP_PROXY": f"http://127.0.0.1:{PROXY}", "NO_PROXY": "a, .test"}, regionendpoint=NAMED),
    case("proxy with skipverify", {"HTTP_PROXY": f"http://127.0.0.1:{PROXY}"}, regionendpoint=NAMED, skipverify="true"),
    case("proxy with a loopback endpoint", {"HTTP_PROXY": f"http://127.0.0.1:{PROXY}"}),
    case("encrypt", {f"{S3}_ENCRYPT": "true"}),
    case("KMS key", encrypt="'True'", keyid="key-1"),
    case("KMS key without encrypt", keyid="key-1"),
    case("ACL and storage class", {f"{S3}_STORAGECLASS": "reduced_redundancy"}, objectacl="bucket-owner-full-control"),
    case("no storage class", storageclass="none"),
    case("storage class of version 3", storageclass="STANDARD_IA", refused_by=(2,)),
]


class Handler(http.server.BaseHTTPRequestHandler):
    """Records requests for objects and refuses writes, which ends both an upload and a collection."""

    def log_message(self, *_):
        pass

    def find_secret(self, url, scope, signed, signature):
        query = urllib.parse.urlencode(sorted(urllib.parse.parse_qsl(url.query, True)), quote_via=urllib.parse.quote)
        canonical = "\n".join((self.command, url.path, query, *(f"{name}:{self.headers[name]}" for name in signed.split(";")),
                               "", signed, self.headers["x-amz-content-sha256"]))
        message = f"AWS4-HMAC-SHA256\n{self.headers['x-amz-date']}\n{scope}\n{hashlib.sha256(canonical.encode()).hexdigest()}"
        for secret in SECRETS:
            key = f"AWS4{secret}".encode()
            for part in (*scope.split("/"), message):
                key = hmac.digest(key, part.encode(), "sha256")
            if key.hex() == signature:
                return secret
        return None

    def handle_request(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        url = urllib.parse.urlsplit(self.path)
        prefix, is_object, _ = urllib.parse.unquote(url.path).partition(TREE)
        if is_object and "Authorization" in self.headers:  # regha-gc identifies the store by an unsigned request
            key, *signing = re.search(r"Credential=(.*?)/(.*?), ?SignedHeaders=(.*?), ?Signature=(\w+)",
                                      self.headers["Authorization"]).groups()
            self.server.requests.append((self.command, Request(
                self.server.server_port, self.headers["Host"], prefix, key, self.find_secret(url, *signing),
                signing[0].split("/")[1], self.headers["x-amz-security-token"], [self.headers[name] for name in WRITE_HEADERS],
                self.headers["Proxy-Authorization"])))
        status, code = (403, "AccessDenied") if self.command == "PUT" else (404, "NoSuchKey") if is_object else (200, "")
        body = f"<Error><Code>{code}</Code></Error>".encode() if code else b""
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_PUT = do_DELETE = handle_request


class Comparison:
    def __init__(self, directory):
        self.program, self.directory = None, directory
        self.config, self.requests, self.dump = directory / "config.yml", [], ""
        (directory / "hosts").write_text(HOSTS)
        for command in (["ip", "address", "add", "192.0.2.1/32", "dev", "lo"],
                        ["mount", "--bind", directory / "hosts", "/etc/hosts"],
                        ["openssl", "req", "-x509", "-nodes", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-subj", "/CN=s3",
                         "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", directory / "ca.key", "-out", directory / "ca.pem"],
                        ["openssl", "rehash", directory]):
            subprocess.run(command, check=True, capture_output=True)
        for port in (PLAIN, PROXY, TLS):
            server = http.server.ThreadingHTTPServer(("127.0.0.1", port), Handler)
            server.requests, server.handle_error = self.requests, lambda *_: None  # regha-gc resets its connections
            if port == TLS:
                context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
                context.load_cert_chain(directory / "ca.pem", directory / "ca.key")
                server.socket = context.wrap_socket(server.socket, server_side=True)
            threading.Thread(target=server.serve_forever, daemon=True).start()

    def take(self, method):
        found = next((request for used, request in self.requests if used == method), None)
        self.requests.clear()
        return found

    def run_registry(self, environment):
        def upload():
            with contextlib.suppress(ConnectionError):
                return send(5000, "POST", "/v2/app/blobs/uploads/").status
        process = subprocess.Popen([self.program, "serve", self.config], env=environment, stdout=subprocess.DEVNULL,
                                   stderr=subprocess.DEVNULL)
        try:
            wait_for("the registry to answer or exit", lambda: process.poll() is not None or upload(), 120, every=0.02)
        finally:
            process.kill()
            process.wait()
        return self.take("PUT")

    def run_gc(self, environment):
        Reghad([PROGRAMS / "regha-gc", "serve", self.config], {**environment, "REGHA_REGISTRY_PROGRAM": self.program}).run(consistent=True)
        return self.take("PUT")

    def run_configtest(self, environment, is_inline):
        """The exit status and the probe's request. With `is_inline`, only secrets are in environment_file."""
        inline = {name: value for name, value in environment.items()
                  if is_inline and len(value) < 1000 and not re.search("SECRET|_TOKEN", name)}
        listed = ", ".join('"' + f"{name}={value}".replace('"', '\\"') + '"' for name, value in inline.items())
        file, settings = self.directory / "registry.env", self.directory / "regha.conf"
        file.write_text("\ufeff" + "".join(f"{name}={value}\r\n" for name, value in environment.items() if name not in inline))
        file.chmod(0o600)
        settings.write_text(f"""nodes = ( {{ name = "n1"; address = "192.0.2.1"; }} );
            virtual_routers = ( {{ vrid = 51; addresses = ( "192.0.2.100" ); interface = "lo"; }} );
            registries = ( {{ config = "{self.config}"; command = ( "{self.program}", "serve", "{{bundle}}/registry.yml" );
                              environment = ( {listed} ); environment_file = "{file}"; require_login = false; }} );
            cluster = {{ key_files = ( "{self.directory}/none" ); }};""")
        done = subprocess.run([PROGRAMS / "reghad", "-t", "--dump", "-c", settings], capture_output=True, text=True, env={})
        self.dump = done.stdout
        return done.returncode, self.take("GET")

    def compare(self, each, is_refused):
        """Yields the differences."""
        self.config.write_text(f"version: 0.1\nhttp: {{addr: '127.0.0.1:5000', secret: s}}\n{each.yaml}")
        environment = {name: value.replace("{directory}", str(self.directory))
                       for name, value in {**BASE_ENVIRONMENT, **each.environment}.items()}
        expected = self.run_registry(environment)
        if (expected is None) != is_refused or (expected and not expected.secret):
            yield f"the case does not do what it declares: the registry sent {expected}"
        if (sent := self.run_gc(environment)) != expected:
            yield f"regha-gc sent {sent}, the registry {expected}"
        # reghad -t reads the bucket only if the endpoint is an IP address of this host.
        is_read = expected and each.is_probed and "127.0.0.1" in expected.host
        read = expected._replace(write_headers=[None] * len(WRITE_HEADERS)) if is_read else None
        for is_inline in (False, True):
            if (result := self.run_configtest(environment, is_inline)) != (0 if expected else 78, read):
                yield f"reghad -t (inline: {is_inline}) gave {result}, the registry sent {expected}"
        if "SSL_CERT_FILE" in environment and f'ca_file = "{environment["SSL_CERT_FILE"]}"' not in self.dump:
            yield "the derived MinIO probes do not trust the registry's CA"


@pytest.fixture(scope="module")
def comparison(registries):
    with tempfile.TemporaryDirectory(prefix="regha-storage-") as directory:
        yield Comparison(pathlib.Path(directory))


@pytest.mark.parametrize("each", CASES, ids=lambda each: each.name)
@pytest.mark.parametrize("version", BOTH)
def test_regha_agrees_with_the_registry(comparison, registries, version, each):
    comparison.program = registries[version]
    differences = list(comparison.compare(each, version in each.refused_by))
    assert not differences, "\n".join(differences)
