#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Pages in Chromium browse the registry, as regha-operate(7) sets it up. Usage, as root: BIN [TEST]."""

import http.server
import json
import queue
import re
import threading

from loopback import FILES, ISSUER_PORT, PASSWORD, REGISTRY_PORT, ROOT, VIP, Case, is_listening, main, shell

# isort: split

import engines
from machine import wait_for

engines.unpack("nginx", "nginx")  # This needs the network, which main() leaves.
NGINX = engines.UNPACKED / "usr/sbin/nginx"
GUIDE = (ROOT / "man/regha-operate.7.md").read_text().partition("### Allow a web interface")[2]
HEADERS, PREFLIGHT_RULE = (re.search(f"```{kind}\n(.*?) *```", GUIDE, re.S)[1] for kind in ("yaml", "nginx"))
FLAGS = """--headless --no-sandbox --disable-gpu --disable-quic --no-first-run --disable-background-networking
    --disable-component-update --disable-sync --no-proxy-server --ignore-certificate-errors --remote-debugging-port=0"""
SCRIPT = """
async function get(url, authorization) {
  return (await fetch(url, {headers: {Authorization: authorization}})).json();
}
const logIn = url => get(url, "Basic " + btoa(login));
async function read(url) {
  const challenge = (await fetch(url)).headers.get("WWW-Authenticate");
  const field = name => challenge.match(`${name}="(.*?)"`)[1];
  return get(url, "Bearer " + (await logIn(`${field("realm")}?scope=${field("scope")}`)).token);
}
async function browse(base) {
  const {repositories} = await read(`${base}/v2/_catalog`);
  return Promise.all(repositories.map(name => read(`${base}/v2/${name}/tags/list`)));
}
const blocked = error => error.message === "Failed to fetch" ? "blocked" : error.message;
await fetch("/", {method: "POST", body: JSON.stringify({
  login: await logIn(realm).then(answer => "token" in answer, blocked),
  proxy: await browse(proxy).catch(blocked),
  direct: await browse(direct).catch(blocked),
})});
if (next) location = next;
"""


class Page(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        values = {
            "login": f"ui:{PASSWORD}",
            "realm": f"https://{VIP}:{ISSUER_PORT}/token",
            "proxy": f"https://{VIP}",
            "direct": f"https://{VIP}:{REGISTRY_PORT}",
            "next": self.server.next_page,
        }
        self.reply(f"<script type=module>const {{{', '.join(values)}}} = {json.dumps(values)};{SCRIPT}</script>")

    def do_POST(self):
        self.server.results.put(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
        self.reply("")

    def reply(self, html):
        self.send_response_only(200)
        self.send_header("Content-Type", "text/html")
        self.end_headers()
        self.wfile.write(html.encode())


class Origins(Case):
    def serve_page(self, next_page=None):
        server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Page))
        server.origin, server.next_page, server.results = (
            f"http://127.0.0.1:{server.server_port}",
            next_page,
            queue.Queue(),
        )
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.shutdown)
        return server

    def start_proxy(self):
        shell("mkdir -p /var/lib/nginx")
        config = self.directory / "nginx.conf"
        config.write_text(f"""daemon off; events {{}} http {{ access_log off; server {{
            listen 443 ssl; ssl_certificate {FILES}/tls.crt; ssl_certificate_key {FILES}/tls.key;
            {PREFLIGHT_RULE}
            location /v2/ {{ proxy_pass https://{VIP}:{REGISTRY_PORT}; }}
            location = /token {{ proxy_pass https://{VIP}:{ISSUER_PORT}; }} }} }}""")
        self.spawn(NGINX, "-e", "stderr", "-c", config)
        wait_for("nginx", lambda: is_listening(443), 60)

    def check(self, version):
        other = self.serve_page()
        allowed = self.serve_page(next_page=other.origin)
        headers = HEADERS.replace("https://ui.example.org", allowed.origin)
        self.configure(http=f"  headers:\n{headers}")
        admin = self.add_user("admin")
        self.add_user("ui", "--role pull --catalog")
        self.start_issuer(
            cors="".join(f"{name}:{value}\n" for name, value in re.findall(r"(\S+): \['?(.*?)'?]", headers))
        )
        self.start_registry(version)
        self.start_proxy()
        self.assertEqual((admin.push("base"), admin.push("team/app")), (201, 201))
        self.spawn("chromium", *FLAGS.split(), f"--user-data-dir=/run/chromium{version}", allowed.origin)
        tags = [{"name": name, "tags": ["latest"]} for name in ("base", "team/app")]
        # Once a registry answers preflights, "direct" changes, and the guide needs no proxy.
        self.assertEqual(allowed.results.get(timeout=300), {"login": True, "proxy": tags, "direct": "blocked"})
        self.assertEqual(other.results.get(timeout=300), {"login": "blocked", "proxy": "blocked", "direct": "blocked"})

    def test_distribution_2(self):
        self.check(2)

    def test_distribution_3(self):
        self.check(3)


main()
