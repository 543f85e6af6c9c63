# SPDX-License-Identifier: GPL-2.0-or-later
"""Web interfaces in Chromium, behind nginx as the manual sets it up.

A page browses and deletes with one login, also from the allowed origin. With REGHA_JOXIT set to its source directory,
so does Joxit's interface.
"""

import contextlib
import functools
import http.server
import re
import ssl
import threading
import unittest

import pytest

import engines
import guide
import web_interface
from paths import PROGRAMS, ROOT
from supervisord.issuer import loopback
from supervisord.issuer.loopback import CA, FILES, PASSWORD, VIP, Case, is_listening, shell
from waiting import wait_for

pytestmark = [pytest.mark.isolated("pid"), pytest.mark.plain, pytest.mark.needs("chromium")]

NAME = "registry.example.org"
ORIGIN = f"https://{NAME}"
NGINX = engines.UNPACKED / "usr/sbin/nginx"
WEB_ROOT = "/run/www"  # Replaces /var/www/regha, which is not private to the test.
(HEADERS,) = guide.blocks("Allow a page of another origin", "yaml")
(SERVER_BLOCK,) = guide.blocks("Reverse proxy", "nginx")


@pytest.fixture(scope="module", autouse=True)
def node(build):
    engines.unpack("nginx", "nginx")  # The first call needs the network.
    loopback.enter()


class QuietHandler(http.server.SimpleHTTPRequestHandler):
    def handle(self):
        with contextlib.suppress(OSError):  # Chromium aborts its first handshake.
            super().handle()

    def log_message(self, *_):
        pass


class OwnPage(Case):
    is_joxit, version = False, 2

    def setUp(self):
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)

    def start(self, configure_proxy, other_origin=None):
        headers = HEADERS.replace("https://ui.example.org", other_origin) if other_origin else ""
        self.configure(http="  headers:\n" + re.sub(r"(?m)^(?=.)", "    ", headers) if headers else "", dns_name=NAME)
        self.admin = self.add_user("admin")
        self.add_user("reader", "--role pull --catalog")
        self.ctl(f"certificate install --own-ca --public-name {NAME}")
        config = self.directory / "nginx.conf"
        config.write_text(configure_proxy())
        cors = "".join(f"{name}:{value}\n" for name, value in re.findall(r"(\S+): \['(.*)']", headers))
        self.start_issuer(anonymous="public/*", cors=cors)
        self.start_registry(self.version)
        self.tls.load_cert_chain(FILES / "tls.crt", FILES / "tls.key")
        self.spawn(NGINX, "-e", "stderr", "-g", "daemon off;", "-c", config)
        wait_for("nginx", lambda: is_listening(443), 60)
        self.install_interface(ORIGIN if other_origin else "")
        self.assertEqual([self.admin.push(name) for name in ("public/tool", "payroll")], [201, 201])
        self.browser = self.enterContext(web_interface.Browser(VIP)).start()

    def configure_node_proxy(self):
        self.ctl("user enable-roles --node-proxy --force")
        self.ctl("key create /etc/regha/cluster.key")
        self.addCleanup(shell, "rm -rf /var/lib/regha* /run/regha/applied.conf")
        shell(f"mkdir -p /run/regha/proxy /run/regha-proxy; {PROGRAMS}/regha-admin init; {PROGRAMS}/regha-admin proxy")
        return (ROOT / "etc/nginx/nginx.conf").read_text().replace("/var/www/regha", WEB_ROOT)

    def configure_reverse_proxy(self):
        self.ctl(f"user enable-roles --proxy {ORIGIN}")
        shell(f"""mkdir -p /var/lib/nginx; cd {self.directory}
            cp {FILES}/tls.crt fullchain.pem; cp {FILES}/tls.key privkey.pem; cp {CA} regha-ca.crt""")
        return f"events {{}} http {{ access_log off; {SERVER_BLOCK} }}"

    def install_interface(self, registry_url):
        web_interface.unpack(self.directory, self.is_joxit)
        page = self.directory / "dist/index.html"
        if registry_url:
            page.write_text(page.read_text().replace("${REGISTRY_URL}", registry_url))
        shell(f"cd {self.directory}; " + web_interface.INSTALLATION.replace("/var/www/regha", WEB_ROOT))

    def serve_elsewhere(self):
        handler = functools.partial(QuietHandler, directory=WEB_ROOT)
        server = self.enterContext(http.server.ThreadingHTTPServer((VIP, 0), handler))
        server.socket = self.tls.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.shutdown)
        return f"https://ui.example.org:{server.server_port}"

    def check_one_login(self, origin):
        self.browser.check_anonymous_view(origin, "payroll")
        self.browser.login = ("admin", PASSWORD)
        self.browser.find_and_delete(origin, "payroll")
        self.assertEqual((self.browser.prompt_count, self.admin.pull("payroll")), (1, 404))

    def check_that_only_the_named_origin_uses_the_login(self, configure_proxy):
        allowed, other = self.serve_elsewhere(), self.serve_elsewhere()
        self.start(configure_proxy, allowed)
        self.check_one_login(allowed)
        self.browser.open(other, "An error")
        self.assertNotIn("public", self.browser.text())

    def test_same_origin(self):
        self.start(self.configure_node_proxy)
        self.check_one_login(ORIGIN)

    @pytest.mark.long
    def test_other_origin_with_the_node_proxy(self):
        self.check_that_only_the_named_origin_uses_the_login(self.configure_node_proxy)

    @pytest.mark.long
    def test_other_origin_with_a_reverse_proxy(self):
        self.check_that_only_the_named_origin_uses_the_login(self.configure_reverse_proxy)

    @pytest.mark.long
    def test_reader_follows_a_link_but_cannot_delete(self):
        self.start(self.configure_node_proxy)
        self.browser.login = ("reader", PASSWORD)
        self.browser.open(f"{ORIGIN}/#!/taglist/payroll", "latest")
        self.browser.find_and_delete(ORIGIN, "payroll", result="UNAUTHORIZED")
        self.assertEqual((self.browser.prompt_count, self.admin.pull("payroll")), (1, 200))


@pytest.mark.long
class OwnPageWithDistribution3(OwnPage):
    version = 3


@pytest.mark.long
@unittest.skipUnless(web_interface.JOXIT, "needs REGHA_JOXIT")
class Joxit(OwnPage):
    is_joxit = True


class JoxitWithDistribution3(Joxit):
    version = 3
