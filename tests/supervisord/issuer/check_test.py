# SPDX-License-Identifier: GPL-2.0-or-later
"""`reghactl check` with a real registry, issuer and nginx.

It names the step that an nginx rule or a damaged blob breaks, and no other server gets a secret.
"""

import http.server
import json
import pathlib
import threading

import pytest

import engines
import oci
from supervisord.issuer import loopback
from supervisord.issuer.loopback import (
    FILES,
    ISSUER_PORT,
    PASSWORD,
    REGHA_CONF,
    REGISTRY_PORT,
    VIP,
    is_listening,
    shell,
)
from waiting import wait_for

pytestmark = [pytest.mark.isolated("pid"), pytest.mark.plain]

STORE = pathlib.Path("/var/lib/images")
SIGNS = {"works": "+", "fails": "!", "not verified": "?"}
EMPTY_IMAGE = {
    "schemaVersion": 2,
    "mediaType": oci.MANIFEST_TYPE,
    "layers": [],
    "config": {"size": 2, "mediaType": oci.CONFIG_TYPE, "digest": oci.digest(b"{}")},
}


@pytest.fixture(scope="module", autouse=True)
def node(build):
    engines.unpack("nginx", "nginx")  # The first call needs the network.
    loopback.enter()


def write(path, content):
    file = STORE / "docker/registry/v2" / path
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_bytes(content)


def blob_path(content):
    name = oci.digest(content).removeprefix("sha256:")
    return f"blobs/sha256/{name[:2]}/{name}/data"


def store_empty_image(repository):
    manifest = json.dumps(EMPTY_IMAGE, separators=(",", ":")).encode()
    for directory, content in (("_layers", b"{}"), ("_manifests/revisions", manifest)):
        digest = oci.digest(content)
        write(blob_path(content), content)
        write(f"repositories/{repository}/{directory}/{digest.replace(':', '/')}/link", digest.encode())
    write(f"repositories/{repository}/_manifests/tags/latest/current/link", oci.digest(manifest).encode())


class Case(loopback.Case):
    def start(self, http="", version=3, is_behind_proxy=False):
        shell(f"rm -rf {STORE}")
        for repository in ("regha/any", "team/app"):
            store_empty_image(repository)
        self.configure(f"storage:\n  filesystem:\n    rootdirectory: {STORE}\n", http)
        self.add_user("alice")
        if is_behind_proxy:
            self.ctl("user enable-roles --node-proxy --force")
        self.start_registry(version)
        self.start_issuer()

    def expect(self, states, detail="", words=""):
        result = self.ctl(f"-j check {words}", status=int("!" in states))
        self.assertEqual("".join(SIGNS[step["result"]] for step in result["steps"]), states, result)
        self.assertIn(detail, json.dumps(result))
        self.assertNotIn(PASSWORD, json.dumps(result))
        self.assertEqual(list(STORE.rglob("startedat")), [])

    def record_requests(self, port):
        requests = []

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                requests.append(str(self.headers) + self.rfile.read(int(self.headers["Content-Length"] or 0)).decode())
                self.send_response_only(200)
                self.end_headers()

            def do_GET(self):
                self.do_POST()

        server = self.enterContext(http.server.HTTPServer((VIP, port), Handler))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        return requests


class Direct(Case):
    def test_users_images_and_damage(self):
        self.start()
        self.assertIn(f"Pulls and pushes work at https://{VIP}:{REGISTRY_PORT}\n", self.ctl("check"))
        self.expect("++++++++", "and cancelled", "team/app --user alice --password-stdin")
        self.expect("+++++!?+", "HTTP 401", "team/app")
        self.expect("+++++!?+", "no image team/app:2", "team/app:2 --user alice --password-stdin")
        self.expect("++++!???", "HTTP 401", "--user bob --password-stdin")
        self.assertIn("--password-stdin", self.ctl("check --user alice", status=2))
        self.assertIn("without a host", self.ctl("check host:5000/app:1", status=1))
        write(blob_path(b"{}"), b"[]")
        self.expect("++++++!+", "does not match its digest")


class Settings(Case):
    def test_distribution_2_with_relative_urls(self):
        self.start("  relativeurls: true\n", version=2)
        self.expect("++++++++", "and cancelled")

    def test_missing_client_certificate_is_no_failure(self):
        self.configure()
        shell(f"sed -i '/^  tls:/a\\    clientcas: [{FILES}/tls.crt]' {FILES}/config.yml")
        self.start_registry()
        self.expect("????????", "no client certificate")

    def test_only_a_named_image_causes_notifications(self):
        events = self.record_requests(8000)
        self.start(f"notifications:\n  endpoints:\n    - {{name: test, url: 'http://{VIP}:8000', timeout: 60s}}\n")
        self.expect("++++++?+", "notification")
        self.expect("++++++++", words="team/app --user alice --password-stdin")
        wait_for("a notification", lambda: events, 60)
        self.assertIn("team/app", events[0])


class Proxy(Case):
    def start_nginx(self, rules="", key=FILES / "tls"):
        paths = "".join(f"{kind}_temp_path {kind};" for kind in ("client_body", "proxy", "fastcgi", "scgi", "uwsgi"))
        (self.directory / "nginx.conf").write_text(f"""daemon off; master_process off; pid pid; events {{}}
            http {{
                {paths} log_format logins $http_authorization; access_log logins logins;
                client_max_body_size 0; proxy_set_header Host $http_host;
                server {{
                    listen 443 ssl; ssl_certificate {key}.crt; ssl_certificate_key {key}.key; {rules}
                    location /v2 {{ proxy_pass https://127.0.0.1:{REGISTRY_PORT}; }}
                    location /auth/ {{ proxy_pass https://127.0.0.1:{ISSUER_PORT}/; }}
                }}
            }}""")
        program = engines.UNPACKED / "usr/sbin/nginx"
        nginx = self.spawn(program, "-e", "stderr", "-p", self.directory, "-c", "nginx.conf")
        wait_for("nginx", lambda: is_listening(443), 60)
        return nginx

    def test_rules(self):
        self.start(is_behind_proxy=True)
        requests = self.record_requests(8000)
        for rules, states, detail in (
            ("", "++++++++", f'"https://{VIP}"'),
            ("deny all;", "+++!????", "HTTP 403 from nginx"),
            ("location /v2/ { limit_except GET { deny all; } }", "+++!????", "HTTP 404"),
            ("proxy_hide_header WWW-Authenticate;", "+++!????", "HTTP 401"),
            ("location = /auth/token { return 502; }", "++++!???", "/auth/token: HTTP 502"),
            (f"location ~ /blobs/sha256 {{ return 307 http://{VIP}:8000/; }}", "++++++!?", "does not match"),
            ("add_header Content-Encoding gzip always;", "++?!????", "unencoding"),
            ("location ~ /manifests/sha256 { deny all; }", "+++++++?", "for PUT"),
            ("location ~ ^/v2/(?!$|team/) { return 404; }", "+++++???", "HTTP 404"),
            ("location ~ ^/v2/regha/ { return 444; }", "+++++???", "not verified"),
            ("rewrite ^/v2/regha/(.*) /v2/team/$1;", "+++++???", "HTTP 401"),
            ("if ($remote_user ~ probe) { return 444; }", "++++????", "/auth/token"),
            ("location = /auth/token { return 404; }", "++++????", "/auth/token: HTTP 404"),
            ("proxy_hide_header Docker-Distribution-Api-Version;", "++++++++", ""),
            ("if ($request_method = HEAD) { return 200; }", "+++++++!", "for HEAD"),
            ("client_max_body_size 1m;", "+++++++!", "HTTP 413"),
            (f"proxy_redirect https://{VIP}/ http://{VIP}:8000/;", "+++++++!", f"sent to http://{VIP}:8000"),
        ):
            nginx = self.start_nginx(rules)
            self.expect(states, detail)
            nginx.terminate()
            nginx.wait(60)
        self.expect("+!??????", "connection refused")
        self.assertEqual(["Authorization" in request for request in requests], [False, False])

    def test_certificate_must_have_the_address(self):
        self.start(is_behind_proxy=True)
        key = self.directory / "named"
        shell(f"""cp {FILES}/tls.key {key}.key
            openssl req -x509 -key {key}.key -subj /CN=named -addext subjectAltName=DNS:example.org -out {key}.crt""")
        self.start_nginx(key=key)
        self.expect("++!?????", "the certificate")

    def test_other_key_gets_secrets_only_with_a_trusted_ca(self):
        self.start(is_behind_proxy=True)
        key = self.directory / "other"
        shell(f"""openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=other \
            -addext subjectAltName=IP:{VIP} -keyout {key}.key -out {key}.crt 2>/dev/null""")
        self.start_nginx(key=key)
        self.expect("++?+????", "unverified server", "--user alice --password-stdin")
        self.assertEqual(set((self.directory / "logins").read_text().split()), {"-"})
        shell(f"cat {key}.crt >>{REGHA_CONF.with_name('ca.crt')}")
        self.expect("++++++++", "trusted CA")
