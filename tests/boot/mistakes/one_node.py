# SPDX-License-Identifier: GPL-2.0-or-later
"""One booted node with skopeo, and harmless changes to servers that the production cluster does not have.

Each change is a context manager that takes the cluster, and restores it at the end.
"""

import base64
import contextlib
import functools
import json
import os
import pathlib
import re
import shutil
import socket
import subprocess
import tempfile
import time
import urllib.parse

import engines
import guide
import token_signer
import upstream
from boot import distribution
from boot.client_machine import FreshMachine
from boot.mistakes.kinds import SKOPEO_ADDRESS
from boot.nspawn_machine import root_with
from boot.operate import CONFIG_YML, REGHA_CONF
from boot.recommended import CLIENT_ADDRESS, NAME, VIP, Node, RecommendedCluster, find_password
from boot.run import say
from boot.traffic import in_namespace
from oci import make_image
from waiting import wait_for

OBSERVATION_S = 35  # Two intervals of the check, which include the confirmation of a failure.
TOKEN_PORT = 5001
HISTORY = "/var/lib/regha/client-check"
MANIFEST_FIELD, UPLOAD_FIELD = 7, 9  # After the registry's name, the URL and the earlier steps.
UNSETTLED_HASH = 1  # The step has worked, but only while a change was settling.


class DirectoryNode(Node):
    def prepare(self, package, *_):
        self.open()
        self._connect()
        self.boot()
        distribution.install(self)
        self.install_regha(package)


class OneNodeCluster(RecommendedCluster):
    """`has_check` is false for a release before 0.6.0. `registry` is the host that the client uses."""

    def __init__(self, package, has_check=True):
        super().__init__(package, root=root_with(say, "nginx"))
        self.has_check, self.registry = has_check, NAME
        self.directory = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(prefix="regha-one-node-")))
        self.listen = functools.partial(in_namespace, self.lan.name, socket.create_server)

    def create(self):
        self.boot("n1", node_class=DirectoryNode)
        self.node = self.nodes["n1"]
        self.members = [self.node]
        self.skopeo = self.enter_context(FreshMachine(os.environ["PATH"])).start(self.lan, SKOPEO_ADDRESS)
        self.point_name_to(VIP)
        options = f"--nodes n1={self.node.address} --vip {VIP} --directory /srv/images --public-name {NAME}"
        self.log_in(find_password(self.node.shell(f"reghactl setup --recommended --yes --node-proxy {options}")))
        self.skopeo.write("/opt/trusted/ca.crt", self.node.read("/etc/regha/ca.crt"))
        self.wait_verified()
        for repository in ("team/app", "internal/app"):
            self.client.push(repository, "v1", make_image(repository))
        return self

    def point_name_to(self, address):
        self.node.write("/etc/hosts", f"127.0.0.1 localhost\n127.0.1.1 {self.node.name}\n{address} {NAME}\n")
        self.skopeo.write("/etc/hosts", f"127.0.0.1 localhost\n{address} {NAME}\n")

    def wait_verified(self):
        """A failure counts only for a step that has worked."""
        self.wait_healthy()
        if self.has_check:
            wait_for("a verified pull", lambda: self.read_verdict("pull") == "works", 120, 1)
            wait_for("a verified push", lambda: re.search("works|not part of", self.read_verdict("push")), 300, 1)

    def verify_again(self, *fields):
        """Waits until reghad attributes the steps in `fields` to the changed configuration, which must settle first.

        The history begins anew, because an earlier configuration can have had the same hash.
        """
        self.node.shell(f"systemctl stop reghad; rm -f {HISTORY}; systemctl start reghad")
        self.wait_verified()
        if self.has_check:
            wait_for("the record of working steps", lambda: all(map(self._has_recorded, fields)), 300, 0.5)

    def _has_recorded(self, field):
        fields = self.node.read(HISTORY).split() if self.node.path(HISTORY).exists() else []
        return len(fields) > field and int(fields[field], 16) > UNSETTLED_HASH

    def read_verdict(self, operation):
        return self.node.show_json("registries")[0][f"{operation}_check"]

    def _copy(self, side, source, target):
        options = f"--{side}-cert-dir /opt/trusted --{side}-creds {':'.join(self.client.login)}"
        script = f"rm -rf /var/lib/containers; skopeo --command-timeout 60s copy {options} {source} {target}"
        return self.skopeo.try_shell(script)[0] == 0

    def can_pull(self, repository):
        return self._copy("src", f"docker://{self.registry}/{repository}:v1", "dir:/opt/image")

    def can_push(self, repository):
        """Pushes the image of the last pull."""
        return self._copy("dest", "dir:/opt/image", f"docker://{self.registry}/{repository}:v1")

    def expect_no_alarm(self):
        self.wait_healthy(60)
        ends_at = time.monotonic() + OBSERVATION_S
        assert self.can_pull("team/app") and self.can_push(f"team/copy{time.monotonic_ns()}")
        while time.monotonic() < ends_at:
            self.node.shell("reghactl nagios")
            assert 0 not in self.node.metric_values("regha_client_check_success")
            time.sleep(1)
        if self.has_check:
            self.node.shell("reghactl check")


@contextlib.contextmanager
def _run_reverse_proxy(cluster, rules):
    """The manual's nginx, on the gateway."""
    files = {"fullchain.pem": "docker/registry/tls.crt", "privkey.pem": "docker/registry/tls.key"}
    for name, source in (files | {"regha-ca.crt": "regha/ca.crt"}).items():
        shutil.copy(cluster.node.path(f"/etc/{source}"), cluster.directory / name)
    paths = "".join(f"{kind}_temp_path {kind};" for kind in ("client_body", "proxy", "fastcgi", "scgi", "uwsgi"))
    server = guide.blocks("Reverse proxy", "nginx", "10.0.0.")[0].replace("{", "{" + rules, 1)
    config = cluster.directory / "nginx.conf"
    config.write_text(f"daemon off; pid pid; events {{}} http {{ access_log off; {paths} {server} }}")
    engines.unpack("nginx", "nginx")
    nginx = [engines.UNPACKED / "usr/sbin/nginx", "-e", "stderr", "-p", cluster.directory, "-c", config]
    with subprocess.Popen(["ip", "netns", "exec", cluster.lan.name, *nginx]) as process:
        try:
            wait_for("the reverse proxy", (cluster.directory / "pid").exists, 30)
            yield
        finally:
            process.terminate()


@contextlib.contextmanager
def reverse_proxy_rules(rules, cluster):
    with contextlib.ExitStack() as repairs:
        repairs.callback(cluster.node.shell, "reghactl user enable-roles --node-proxy")
        repairs.callback(cluster.point_name_to, VIP)
        with _run_reverse_proxy(cluster, ""):
            cluster.point_name_to(CLIENT_ADDRESS)
            cluster.node.shell(f"reghactl user enable-roles --proxy https://{NAME}")
            cluster.verify_again(MANIFEST_FIELD, UPLOAD_FIELD)
        with _run_reverse_proxy(cluster, rules):
            cluster.node.shell("systemctl restart reghad")  # Otherwise the next upload is minutes away.
            yield


class TokenServer(upstream.Upstream):
    """Grants pull and push to each USER:PASSWORD in `logins`."""

    def __init__(self, cluster, logins):
        super().__init__(cluster.listen, (CLIENT_ADDRESS, TOKEN_PORT))
        self.logins, self.signer = logins, token_signer.TokenSigner(cluster.directory)

    def answer(self, method, path, authorization):
        if not authorization or base64.b64decode(authorization.split()[1]).decode() not in self.logins:
            return 401, {"Content-Type": "application/json"}, b'{"details": "the password has expired"}'
        scope = urllib.parse.parse_qs(urllib.parse.urlsplit(path).query).get("scope", ["repository:none:"])[0]
        body = {"token": self.signer.sign(scope.split(":")[1], has_certificate=True), "expires_in": 60}
        return 200, {"Content-Type": "application/json"}, json.dumps(body).encode()


@contextlib.contextmanager
def expired_probe_password(cluster):
    node, bundle = cluster.node, "/etc/docker/registry/external.crt"
    probe_login = node.read("/etc/regha/credentials/registry-probe").strip()
    with TokenServer(cluster, {probe_login, ":".join(cluster.client.login)}) as server:
        certificate = server.use_tls(cluster.directory, f"IP:{CLIENT_ADDRESS}").read_text()
        server.start()
        cluster.skopeo.write("/opt/trusted/tokens.crt", certificate)
        node.write("/usr/local/share/ca-certificates/tokens.crt", certificate)
        node.write(bundle, server.signer.certificate)
        node.shell(f"update-ca-certificates; cp {CONFIG_YML} {REGHA_CONF} .; cp -a {os.path.dirname(bundle)} files")
        section = token_signer.auth_section(f"https://{CLIENT_ADDRESS}:{TOKEN_PORT}/token", bundle)
        node.path(CONFIG_YML).write_text(re.sub(r"(?m)^auth:\n( .*\n)+", section, node.read(CONFIG_YML)))
        node.shell(f"""sed -i '/\\bconfig = /a credentials = "registry-probe";' {REGHA_CONF}; reghactl apply""")
        cluster.registry = f"{NAME}:5000"
        try:
            cluster.verify_again(MANIFEST_FIELD)
            server.logins.remove(probe_login)
            wait_for("the note", lambda: "probe-login-missing" in node.try_shell("reghactl show health")[1], 120, 1)
            yield
            assert "public-url" not in node.shell("reghactl show health")
        finally:
            cluster.registry = NAME
            node.shell(f"cp -a files/. {os.path.dirname(bundle)}; cat regha.conf >{REGHA_CONF}; reghactl apply")


HARMLESS = {
    "reverse proxy admits only some repositories": functools.partial(
        reverse_proxy_rules, "location ~ ^/v2/(?!$|team/) { return 403; }"
    ),
    "reverse proxy admits only the client's pushes": functools.partial(
        reverse_proxy_rules,
        'set $caller "$request_method $remote_addr"; '
        f'if ($caller !~ "^GET|^HEAD| {SKOPEO_ADDRESS}$") {{ return 403; }}',
    ),
    "probes' password expires at the token server": expired_probe_password,
}
