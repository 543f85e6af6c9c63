# SPDX-License-Identifier: GPL-2.0-or-later
"""`reghactl adopt` on one machine whose registry was started by hand."""

import json
import os
import sys

import pytest

import conda_forge
import images
import registry
from supervisord.setup.nodes import (
    CLOSED_CONFIG,
    CONF,
    CONFIG,
    HTPASSWD,
    LOGIN,
    OLD,
    OPEN_CONFIG,
    USERS,
    OldNode,
    keeps_clients_out,
)
from supervisord.setup.stage import ADDRESS, NODE, open_stage
from waiting import LabError, wait_for

pytestmark = [pytest.mark.root, pytest.mark.sanitized, pytest.mark.needs("docker-registry", "skopeo")]

NAME, TREE = "registry.example.org", f"{OLD}/docker/registry/v2"
NEW_CONFIG = "/etc/regha/registry/config.yml"
ACME = "https://acme.example.org/directory"
TOKEN_AUTH = """auth:
  token:
    realm: https://%s/auth
    service: registry
    issuer: login
    rootcertbundle: /etc/ssl/own.crt
"""
FIREWALL_CMD = """#!/bin/sh
echo public
[ "$1" = --get-default-zone ] || echo '  target: default

work
  target: default
  sources: 198.51.100.0/24
  ports: 5000/tcp 9652/tcp 9652/udp'
"""
APR1_USER = "carol:$apr1$Zr3kQ9xa$dOt5GPvxdnd25BbUHDl5Z0\n"
PROXY = f"{NODE}:8443"
PROXY_PROGRAM = os.path.join(os.path.dirname(os.path.abspath(__file__)), "front_proxy.py")
DOCKER_PROGRAM = os.path.join(os.path.dirname(PROXY_PROGRAM), "fake_docker.sh")
REGISTRY_SERVICE = {
    "networks": {"default": None},
    "ports": [{"target": 5000, "published": "5000"}],
    "volumes": [{"type": "volume", "target": OLD}],
}
NGINX_DUMP = """# configuration file /etc/nginx/nginx.conf:
http { server { location / { limit_except GET { deny all; } proxy_pass http://registry:5000; } } }
"""


class SwitchingNode(OldNode):
    def begin(self):
        super().begin()
        for engine in ("docker", "podman"):
            (self.folder / "sbin" / engine).symlink_to("/bin/false")
        self.issue(f"DNS:{NAME}")
        self.shell("install -o docker-registry own.crt own.key /etc/ssl")
        self.other_image = images.make(self.folder, "other", [2000])
        # Other tests run registries on the same host, so only this path identifies the old one.
        self.config = self.folder / "old.yml"

    def start_old(self, config=CLOSED_CONFIG):
        self.shell("ln -sf /bin/false sbin/docker")
        self.config.write_text(config)
        self.write(HTPASSWD, USERS)
        self.shell(
            "setpriv --reuid docker-registry --regid docker-registry --clear-groups "
            f"docker-registry serve {self.config} >/dev/null 2>&1 & echo $! >/run/test/old.pid"
        )
        wait_for("the old registry", self.is_listening, 30)
        self.push("v1")

    def stop_old(self):
        self.end_process("old")

    def stop_regha(self):
        self.end_process("regha")

    def set_proxy(self, backend="http://127.0.0.1:5000", login=LOGIN, denies=False):
        self.write("proxy.json", json.dumps({"backend": backend, "login": login, "denies": denies}))
        if not self.exists("/run/test/proxy.pid"):
            self.shell(f"{sys.executable} {PROXY_PROGRAM} proxy.json >/dev/null 2>&1 & echo $! >/run/test/proxy.pid")
            wait_for("the proxy", lambda: self.shell("ss -Hltn sport 8443"), 30)

    def add_container(self, service, inner_port, port, **members):
        project, ports = f"{self.folder}/stack", {f"{inner_port}/tcp": [{"HostIp": "", "HostPort": str(port)}]}
        labels = {"project": "app", "service": service, "project.working_dir": project}
        labels["project.config_files"] = f"{project}/compose.yml"
        container = {
            "Id": f"{port:064}",
            "Name": f"app-{service}-1",
            "Config": {"Image": service, "Labels": {f"com.docker.compose.{key}": labels[key] for key in labels}},
            "HostConfig": {"PortBindings": ports},
            "NetworkSettings": {"Ports": ports, "Networks": {"app_default": {"IPAddress": "198.51.100.2"}}},
        }
        self.write(f"stack/running/{container['Id']}", json.dumps(container | members))

    def set_services(self, **changed):
        dependent = {"depends_on": ["registry"]}
        services = {"registry": REGISTRY_SERVICE, "nginx": dependent, "collector": dependent} | changed
        lines = "".join(f"  {name}: {json.dumps(service)}\n" for name, service in services.items())
        self.write("stack/compose.yml", "networks: {default: {name: app_default}}\nservices:\n" + lines)

    def start_project(self, config=OPEN_CONFIG):
        """The old registry seems to be a container beside an nginx. The service `collector` has ended."""
        self.start_old(config)
        self.shell(f"rm -rf stack; mkdir -p stack/running; ln -sf {DOCKER_PROGRAM} sbin/docker")
        self.shell("touch /run/test/starts-regha")
        mount = {"Type": "volume", "Driver": "local", "Name": "a" * 64, "Source": OLD, "Destination": OLD}
        state = {"Pid": int(self.shell("cat /run/test/old.pid"))}
        self.add_container("registry", 5000, 5000, State=state, Mounts=[mount])
        self.add_container("nginx", 443, 8443)
        self.write("stack/nginx.conf", NGINX_DUMP)
        self.set_services()

    def set_networks(self, networks):
        self.shell(f"sed -i 's|allowed_networks = .*|allowed_networks = ( {networks} );|' {CONF}")
        self.ctl("apply")

    def wait_for_health(self, *texts):
        def read():
            """Both the piped form and that for a terminal."""
            return self.ctl("show health || true; script -qc 'stty rows 24 cols 80; reghactl show health' /dev/null")

        try:
            wait_for(texts[0], lambda: (output := read()) and all(text in output for text in texts), 60, every=1)
        except LabError:
            print(read())
            raise

    def record(self):
        return json.loads(self.shell("cat $(find /etc/regha /var/lib -name adoption.json)"))

    def line(self, options="", source=None):
        return (
            f"adopt {source or self.config} --yes --vip {ADDRESS} --nodes {NODE} --directory /var/lib/images {options}"
        )

    def push_other(self, tag):
        target = f"docker://{NODE}:5000/app:{tag}"
        self.shell(f"skopeo copy -q --dest-tls-verify=false --dest-creds '{LOGIN}' oci:other {target}")

    def digests(self):
        result = json.loads(self.ctl("-j images 'app:*' 2>/dev/null"))
        return {image["tag"]: image["digest"] for image in result["images"]}


@pytest.fixture(scope="module")
def shared_node(build):
    with open_stage(SwitchingNode) as node:
        yield node


def blob_path(digest):
    return f"{TREE}/blobs/sha256/{digest[:2]}/{digest}"


def test_a_registry_becomes_open_only_by_choice(node):
    node.start_old(OPEN_CONFIG)
    assert "Move any other registry" in node.refuses(node.line(), "choose open access with --open")
    assert "They need no login" in node.ctl(node.line("--open --dry-run"))
    assert "1 of the 1 users" in node.ctl(node.line(f"--users {HTPASSWD} --dry-run"))
    node.refuses(node.line(f"--open --users {HTPASSWD}"), "must not become open")
    node.refuses(node.line("--open", OLD), "give it with --port")


def test_weak_passwords_need_a_decision(node):
    node.start_old(OPEN_CONFIG)
    line = node.line(f"--users {HTPASSWD} --public-name {NAME}")
    node.write(HTPASSWD, USERS + APR1_USER)
    node.refuses(line, "--keep-apr1")
    assert "must also reach TCP port 5002" in node.ctl(f"{line} --keep-apr1 --dry-run")
    for password in ("secret", "abJnggxhB/yWI", "{SHA}5en6G6MezRroT3XKqkdPOmY/BfQ="):
        node.write(HTPASSWD, f"{USERS}dave:{password}\n")
        assert password not in node.refuses(f"{line} --keep-apr1", "dave: ")


def test_a_token_server_stays_unless_it_has_the_registrys_name(node):
    node.start_old()
    node.stop_old()
    node.config.write_text(OPEN_CONFIG + TOKEN_AUTH % f"{NAME}:5001")
    node.refuses(node.line(f"--public-name {NAME}"), "the token server has the registry's name")
    node.config.write_text(OPEN_CONFIG + TOKEN_AUTH % "login.example.org")
    assert "the same token server" in node.ctl(node.line(f"--public-name {NAME} --dry-run"))


def test_a_firewall_keeps_its_restrictions(node):
    def rules():
        return node.shell("ufw show added; cat /etc/ufw/before.rules")

    node.start_old()
    line = node.line(f"--open-firewall --allow-from 198.51.100.0/24 --nodes {NODE},192.0.2.12")
    node.shell("ufw allow from 198.51.100.0/24; ufw allow to 224.0.0.18; ufw --force enable")
    plan = node.ctl(f"{line} --dry-run 2>/dev/null")
    assert "ufw allow from 192.0.2.12 to any port 5000" in plan and "  ufw allow 5000/tcp" not in plan, plan
    node.stop_old()
    node.shell("ufw allow from 203.0.113.1 to any port 5000")
    before = rules()
    node.ctl(f"setup --yes --open-firewall --vip {ADDRESS} --nodes {NODE},192.0.2.12 --directory /var/lib/images")
    assert "from 192.0.2.12 to any port 5000" in rules() and "allow 5000/tcp" not in rules()
    assert f"-d {ADDRESS} -j RETURN" in rules()
    replacement = "deny from 192.0.2.12 to any port 9652"
    node.shell(f"ufw {replacement}")
    node.shell("ln -s /bin/false sbin/ufw")
    assert "repeat the reset later" in node.ctl("reset --yes --force")
    node.shell("rm sbin/ufw")
    assert "delete the firewall rules" in node.ctl("reset --yes")
    assert "Nothing to reset" in node.ctl("reset --yes")
    assert replacement in rules() and rules().replace(f"ufw {replacement}\n", "") == before
    node.shell("ufw --force reset")


@pytest.mark.long
def test_the_old_port_opens_at_the_cutover(node):
    def is_open():
        node.ctl("setup --check-node")
        return "allow 5000/tcp" in node.shell("ufw show added")

    node.start_old()
    node.shell("touch /run/test/starts-regha; ufw allow from 198.51.100.0/24; ufw --force enable")
    line = node.line("--open-firewall --allow-from 198.51.100.0/24,203.0.113.0/24")
    assert "# at the cutover: ufw allow 5000/tcp" in node.ctl(line)
    assert not is_open()
    node.stop_old()
    assert not is_open()
    node.ctl(node.line("--cutover"))
    assert is_open()
    node.shell("ufw delete allow 5000/tcp")
    assert not is_open()
    node.shell("ufw --force reset")


def test_a_source_zone_keeps_its_ports_private(node):
    systemctl = node.read("sbin/systemctl")
    node.write("sbin/systemctl", systemctl.replace("*firewalld* | ", ""))
    node.write("sbin/firewall-cmd", FIREWALL_CMD)
    node.shell("chmod +x sbin/firewall-cmd")
    node.ctl(f"setup --yes --shared-config --vip {ADDRESS} --nodes {NODE},192.0.2.12 --directory /var/lib/images")
    for options in ("", "--prepare"):
        plan = node.ctl(f"setup {options} --yes --open-firewall --dry-run 2>/dev/null")
        for port, protocol in ((5000, "tcp"), (9652, "tcp"), (9652, "udp")):
            assert f"address=192.0.2.12 port port={port} protocol={protocol}" in plan, plan
            assert f"--add-port={port}" not in plan, plan
    node.write("sbin/systemctl", systemctl)
    node.shell("rm sbin/firewall-cmd")


def test_the_plan_names_what_would_stop_working(node):
    live = f"/etc/letsencrypt/live/{NAME}"
    node.shell(f"mkdir -p {live} /etc/letsencrypt/renewal; install -o docker-registry own.crt own.key {live}")
    node.write(f"/etc/letsencrypt/renewal/{NAME}.conf", "[renewalparams]\nauthenticator = nginx\n")
    node.shell("sysctl -q net.ipv4.ip_unprivileged_port_start=80")
    hooks = [{"name": host, "url": f"http://{host}/"} for host in ("hook.invalid", f"{NODE}:1", f"{NODE}:80")]
    config = CLOSED_CONFIG.replace("/etc/ssl", live).replace("  tls:", "  debug: {addr: ':80'}\n  tls:")
    node.start_old(f"{config}notifications:\n  endpoints: {json.dumps(hooks)}\n")
    output = node.ctl(node.line("--dry-run"))
    for text in ("invalid:80 does not resolve", ":1 accepts no connection", "Prometheus port (:80)", "80 is in use"):
        assert text in output, output
    assert output.count("the notification endpoint") == 2, output
    node.write(HTPASSWD, (USERS + APR1_USER).replace("\n", "\r"))
    node.refuses(node.line(), "bare carriage return")


def test_probes_cause_no_notifications(node):
    def count_events():
        variables = json.loads(node.shell("curl -s 127.0.0.1:5009/debug/vars"))
        return variables["registry"]["notifications"]["endpoints"][0]["Metrics"]["Events"]

    def wait_for_probe(text):
        wait_for(text, lambda: text in node.ctl("show probes"), 60, every=0.3)

    hook = "notifications:\n  endpoints: [{name: ci, url: 'http://127.0.0.1:1/'}]\n"
    node.shell("touch /run/test/starts-regha")
    node.ctl(f"setup --yes --recommended --vip {ADDRESS} --nodes {NODE} --directory /var/lib/images")
    path = "/etc/docker/registry/config.yml"
    node.write(path, node.read(path).replace("\nhttp:\n", f"\n{hook}http:\n  debug: {{addr: '127.0.0.1:5009'}}\n"))
    node.ctl("apply")
    wait_for_probe("HTTP 304")
    count = count_events()
    for mode, status in (("0", "HTTP 500"), ("755", "HTTP 304")):
        node.shell(f"chmod {mode} /var/lib/images/docker/registry/v2/repositories")
        wait_for_probe(status)
    assert count_events() == count
    probe = 'name = "full"; type = "registry"; url = "https://127.0.0.1:5000"; credentials = "registry-probe";'
    node.write(CONF, f"{node.read(CONF)}probes = ( {{ {probe} tls_verify = false; pull = true; }} );\n")
    node.ctl("apply")
    wait_for("the events of a requested pull", lambda: count_events() > count + 2, 60)


def test_probes_cause_no_notifications_in_version_3(node):
    node.shell(f"mount --bind {registry.program(3)} {registry.PROGRAMS[2]}")
    test_probes_cause_no_notifications(node)
    node.shell(f"umount --lazy {registry.PROGRAMS[2]}")


def test_only_images_that_are_known_to_be_broken_are_skipped(node):
    node.start_old()
    node.push_other("lost")
    node.shell(f"rm -r {blob_path(max(node.other_image.blobs, key=node.other_image.blobs.get))}")
    node.shell(f"cd {TREE}/repositories/app/_manifests/tags; cp -a v1 empty; : >empty/current/link")
    output = node.refuses(node.line(), "--skip-broken")
    assert "app:lost: blob" in output and "app:empty: " in output and "app:v1" not in output, output
    assert "Adopt would" in node.ctl(node.line("--skip-broken --dry-run"))
    for path in (f"{blob_path(node.image.digest)}/data", f"{TREE}/repositories/app/_manifests/tags/v1/current/link"):
        node.shell(f"mount --bind /proc/$(cat /run/test/old.pid)/mem {path}")  # A read fails with EIO.
        node.refuses(node.line("--skip-broken"), "Input/output error")
        node.shell(f"umount {path}")


def test_links_that_hide_images_are_refused(node):
    node.start_old()
    layer = blob_path(max(node.image.blobs, key=node.image.blobs.get))
    for path in (f"{TREE}/repositories/app", f"{TREE}/blobs", os.path.dirname(layer), layer, f"{layer}/data"):
        node.shell(f"mv {path} /var/lib/elsewhere; ln -s /var/lib/elsewhere {path}")
        node.refuses(node.line("--skip-broken"), "link")
        node.shell(f"rm {path}; mv /var/lib/elsewhere {path}")
    node.refuses(node.line(f"--directory {OLD}/new"), "in the old registry's storage")


def test_the_cutover_has_every_change_and_is_not_repeated(node):
    live = f"/etc/letsencrypt/live/{NAME}"
    node.shell(f"mkdir -p {live} /etc/letsencrypt/renewal; install -o docker-registry own.crt own.key {live}")
    node.write(f"/etc/letsencrypt/renewal/{NAME}.conf", f"[renewalparams]\nauthenticator = webroot\nserver = {ACME}\n")
    node.start_old(CLOSED_CONFIG.replace("/etc/ssl", live))
    for tag in ("latest", "removed", "kept"):
        node.push(tag)
    node.shell("touch /run/test/starts-regha")
    before = node.old_files()
    assert "add --cutover" in node.ctl(node.line())
    assert node.old_files() == before and node.read(HTPASSWD) == USERS
    assert ACME in node.shell("cat /etc/regha/certbot/*.ini")
    assert "allowed_networks = ( )" in node.read(CONF) and node.record()["version"] == 2
    assert "adoption-unfinished" in node.shell("reghactl -j show health || true")
    node.refuses(f"import {OLD}", "finish reghactl adopt")
    node.refuses("store move --yes --directory /var/lib/other", "an adoption is unfinished")

    node.push_other("latest")
    node.shell(f"rm -r {TREE}/repositories/app/_manifests/tags/removed")
    node.stop_old()
    before = node.old_files()
    output = node.ctl(node.line("--cutover 2>&1"))
    assert "All 3 tags and 2 digests are equal" in output and "Pulls work" not in output, output
    assert f"https://{NAME}:5000" in output.splitlines()[-1], output
    assert node.old_files() == before and "readonly" not in node.read(NEW_CONFIG)
    assert "allowed_networks" not in node.read(CONF) and node.record()["version"] == 1
    first, other = (f"sha256:{image.digest}" for image in (node.image, node.other_image))
    assert node.digests() == {"v1": first, "kept": first, "latest": other}
    node.pull("v1")
    node.push_other("kept")
    output = node.ctl(node.line("--cutover 2>&1"))
    assert "has replaced" in output and output.splitlines()[-1].startswith("Pulls"), output
    assert node.digests()["kept"] == other


def test_a_rule_is_lost_only_by_choice(node):
    node.start_old(OPEN_CONFIG)
    line = node.line("--open --dry-run")
    rule = "type filter hook input priority 0; tcp dport 5000 ip saddr != 192.0.2.0/25 drop"
    node.shell(f"nft 'table ip old {{ chain input {{ {rule}; }}; }}'")
    assert "--allow-from 192.0.2.0/25" in node.refuses(line, "--drop-rules")
    assert "Only the nodes and 192.0.2.0/25" in node.ctl(f"{line} --allow-from 192.0.2.0/25")
    plan = node.ctl(f"{line} --drop-rules")
    assert "would lose these rules" in plan and "Until the cutover, only the nodes" in plan, plan
    node.shell("nft delete table ip old")


@pytest.mark.long
def test_a_proxy_that_still_has_the_port_stops_nothing(node):
    node.start_old(OPEN_CONFIG)
    node.set_proxy()
    node.shell("touch /run/test/starts-regha")
    line = node.line(f"--port 8443 --users {HTPASSWD}")
    node.ctl(line)
    output = node.ctl(f"{line} --cutover", fails=True)
    assert "free the cluster's port" in output and "nothing was stopped" in output, output


def test_a_kept_proxy_must_reach_the_cluster_with_its_login(node):
    node.start_old(OPEN_CONFIG)
    node.set_proxy()
    line, backend = node.line(f"--keep-proxy https://{PROXY}"), f"http://{ADDRESS}:5003"
    node.refuses(line, "--allow-bypass")
    node.shell(f"touch /run/test/starts-regha; echo '{LOGIN}' >login; echo alice:wrong >wrong")
    output = node.ctl(f"{line} --allow-bypass")
    assert f"backend to {backend}" in output and "no failover" in output and "not encrypted" in output, output
    line += " --cutover"
    assert "--proxy-login" in node.ctl(line, fails=True)
    assert "rejects that login" in node.ctl(f"{line} --proxy-login wrong", fails=True)
    assert "not this cluster's" in node.ctl(f"{line} --proxy-code 0123", fails=True)
    line += " --proxy-login login"
    node.set_proxy(backend, denies=True)
    assert "--proxy-code" in node.ctl(line, fails=True)
    node.set_proxy(backend, "")
    output = node.ctl(line, fails=True)
    assert "no longer requires the proxy's login" in output, output

    node.push("last")
    node.set_proxy(backend)
    node.stop_old()
    assert "Leave DNS as it is" in node.ctl(line)
    upload = node.shell(f"curl -ski --noproxy '*' -u '{LOGIN}' -X POST https://{PROXY}/v2/app/blobs/uploads/")
    assert f"Location: https://{PROXY}/v2/app/" in upload and "X-Regha-Adoption" not in upload, upload
    assert set(node.digests()) == {"v1", "last"}
    assert "allowed_networks = ( )" in node.read(CONF) and node.record()["version"] == 2


@pytest.mark.long
def test_a_kept_proxy_leaves_the_registry_its_tls_and_login(node):
    node.start_old()
    node.set_proxy("https://127.0.0.1:5000", "")
    node.shell("touch /run/test/starts-regha")
    line = node.line(f"--keep-proxy https://{PROXY} --allow-bypass")
    assert "the nodes is encrypted" in node.ctl(line)
    node.set_proxy(f"https://{ADDRESS}:5003", "")
    node.stop_old()
    node.ctl(f"{line} --cutover")
    assert "401" in node.shell(f"curl -ski --noproxy '*' https://{PROXY}/v2/")


@pytest.mark.long
def test_a_kept_proxy_can_be_retired(node):
    test_a_kept_proxy_must_reach_the_cluster_with_its_login(node)
    certificate = "--certificate /etc/ssl/own.crt --certificate-key /etc/ssl/own.key"
    node.ctl(f"setup --yes --recommended --public-name {NAME} {certificate}")
    assert "Bearer" in node.shell(f"curl -ski --noproxy '*' https://{ADDRESS}:5003/v2/")


@pytest.mark.long
def test_only_the_operator_changes_the_networks(node):
    node.start_old(OPEN_CONFIG)
    assert "Until the cutover, only the nodes" in node.ctl(node.line("--open --port 5010 --dry-run", OLD))
    node.shell("touch /run/test/starts-regha")
    assert "admits every address" in node.ctl(node.line("--open --port 5010"))
    node.set_networks('"192.0.2.7"')
    assert "would lock out" in node.ctl(node.line("--cutover"), fails=True)
    line = node.line("--allow-from 192.0.2.0/24")
    assert "192.0.2.0/24 (allowed_networks)" in node.ctl(line)
    node.refuses(node.line("--allow-from 192.0.2.0/25"), "edit allowed_networks")
    node.set_networks('"192.0.2.7"')
    node.stop_old()
    node.ctl(f"{line} --cutover")
    assert '( "192.0.2.7" )' in node.read(CONF), node.read(CONF)
    assert "undo your own steps" in node.ctl("reset --dry-run")


@pytest.mark.long
def test_a_code_replaces_only_the_checks_that_need_a_client(node):
    node.start_old(OPEN_CONFIG)
    node.set_proxy()
    node.shell("touch /run/test/starts-regha")
    node.ctl(node.line(f"--keep-proxy https://{NODE}:8444 --allow-bypass"))
    node.ctl(node.line(f"--keep-proxy https://{PROXY}"))
    assert "change it back first" in node.ctl("reset --dry-run")
    line, backend = node.line(f"--cutover --proxy-code {node.record()['proxy_code']}"), f"http://{ADDRESS}:5003"
    node.set_proxy(backend, "")
    assert "no longer requires the proxy's login" in node.ctl(line, fails=True)
    node.set_proxy(backend, denies=True)
    node.stop_old()
    output = node.ctl(f"{line} 2>&1")
    assert "no client has checked" in output and "reaches the cluster." not in output, output


def test_a_project_is_checked_before_its_registry_stops(node):
    node.start_project()
    line = node.line("--open --port 8443", "app-registry-1")
    node.refuses(line, "limit_except")
    line += " --drop-rules"
    node.set_services(registry=REGISTRY_SERVICE | {"environment": {"HOST": "other"}})
    node.refuses(f"{line} --compose", "differs from the files in its environment")
    node.set_services(nginx={"ports": [{"target": 443, "published": "8443"}]})
    node.write("stack/start.sh", "docker compose -f compose.yml up -d\n")
    assert "compose.yml.before-regha" in node.ctl(f"{line} --compose --dry-run")
    node.shell("rm stack/start.sh")
    node.ctl(line)
    assert "still has the service registry" in node.ctl(f"{line} --cutover --allow-from 192.0.2.0/24", fails=True)
    assert "still publishes" in node.ctl(f"{line} --cutover --compose", fails=True)
    node.set_services()
    assert f"- {OLD}:{OLD}" in node.ctl(f"{line} --cutover")
    assert node.read("stack/commands").endswith("\nrestart app-nginx-1\n"), node.read("stack/commands")


@pytest.mark.long
def test_a_script_stops_no_registry_that_its_project_would_start_again(node):
    node.start_project()
    line = node.line("--open --port 8443 --drop-rules", "app-registry-1")
    node.ctl(line)
    assert "still has the service registry" in node.ctl(f"{line} --cutover", fails=True)
    assert node.is_listening()


@pytest.mark.long
def test_a_relay_needs_a_route_that_works(node):
    node.start_project()
    node.set_proxy("http://127.0.0.1:5999", "")
    line = node.line(f"--keep-proxy https://{PROXY} --allow-bypass --compose --cutover", "app-registry-1")
    assert "502; nothing was stopped" in node.ctl(line, fails=True) and node.is_listening()
    node.stop_old()
    assert "only while its registry runs" in node.ctl(line, fails=True)


@pytest.mark.long
def test_the_login_port_admits_the_sources_of_the_registrys_port(node):
    sources = ("198.51.100.0/24", "203.0.113.1")
    node.shell("".join(f"ufw allow from {source} to any port 5000; " for source in sources) + "ufw --force enable")
    before = node.shell("ufw show added")
    line = f"setup --yes --recommended --open-firewall --vip {ADDRESS} --nodes {NODE} --directory /var/lib/images"
    plan = node.ctl(f"{line} --nodes {NODE},192.0.2.12,192.0.2.13 --dry-run 2>/dev/null")
    assert f"-d {ADDRESS} -j RETURN" in plan and f"from {sources[0]} to any port 5002" in plan, plan
    assert "leaves these out" not in node.ctl(line)
    node.shell("mkdir -p /run/regha")
    node.ctl("setup --check-node")  # This deletes the rules for addresses that are no longer nodes.
    rules = [rule for rule in node.shell("ufw show added").splitlines() if "5002" in rule]
    assert rules == [f"ufw allow from {source} to any port 5002 proto tcp" for source in sources], rules
    assert "5002" not in node.ctl("setup --prepare --open-firewall --dry-run")
    for rule in rules:
        assert not keeps_clients_out(node)
        node.shell(rule.replace("allow", "delete allow"))
        node.ctl("setup --check-node")
    assert keeps_clients_out(node)
    node.ctl("reset --yes --force")
    assert node.shell("ufw show added") == before
    node.shell("ufw --force reset")


@pytest.mark.long
def test_the_plan_agrees_with_a_real_compose(node):
    compose = conda_forge.find("docker-compose", "docker-compose")
    assert compose, "needs docker-compose or micromamba"
    node.start_project()
    node.shell(f"ln -s {compose} stack/docker-compose")
    line = node.line("--open --drop-rules --compose --dry-run", "app-registry-1")
    services = {"registry": REGISTRY_SERVICE | {"image": "registry"}, "nginx": {"image": "nginx"}}
    node.set_services(**services, collector={"image": "registry"})
    for form in ("%s=", "\ufeff%s=", "  %s=", "%s = ", "%s: ", "A=b\r\nexport\t%s=", "# export %s=", "MY_%s=", "%sS="):
        node.write("stack/.env", form % "COMPOSE_FILE" + "compose.yml\n")
        node.write("stack/compose.override.yml", "services: {added: {image: a}}\n")
        loads_override = "added" in node.shell("cd stack; ./docker-compose config --services; rm *.override.yml")
        assert ("compose.override.yml" in node.ctl(line)) == loads_override, form
    node.write("stack/start.sh", "docker compose -f compose.yml up -d\n")
    assert "compose.yml.before-regha" in node.ctl(line)
    node.set_services(**services, collector={"extends": {"service": "registry"}})
    node.refuses(line, "collector would inherit")


@pytest.mark.long
def test_a_kept_nginx_learns_the_address_of_the_relay(node):
    node.start_project()
    node.set_services(nginx={})
    node.set_proxy(f"http://{ADDRESS}:5003", "")
    node.shell("cp proxy.json stack/reloaded.json")
    node.set_proxy(login="")
    line = node.line(f"--keep-proxy https://{PROXY} --allow-bypass --compose --cutover", "app-registry-1")
    assert "has replaced" in node.ctl(line)


def test_a_linked_container_is_named(node):
    node.start_project()
    node.add_container("ui", 80, 8080, HostConfig={"Links": ["/app-registry-1:/app-ui-1/registry"]})
    node.add_container("blog", 80, 8081, HostConfig={"Links": [None, "/app-registry-10:/app-blog-1/registry"]})
    output = node.ctl(node.line("--open --dry-run", "app-registry-1"))
    assert "app-ui-1 cannot start" in output and output.count("Remove the link") == 1, output


def test_an_open_registry_gains_no_address_unnoticed(node):
    node.start_old(OPEN_CONFIG.replace(":5000", f"{NODE}:5000"))
    line = node.line("--open --dry-run")
    assert f"listens only on {NODE}" in node.refuses(line, "--drop-rules")
    plan = node.ctl(f"{line} --allow-from 192.0.2.0/24")
    assert "Only the nodes and 192.0.2.0/24" in plan, plan
    answers = (("Name that", ""), ("Networks that", "all"), ("Lose these rules", "n"))
    assert f"listens only on {NODE}" in node.answer(line.replace(" --yes", ""), *answers, status=1)


@pytest.mark.long
def test_a_login_that_the_cluster_rejects_stops_nothing(node):
    node.start_project(CLOSED_CONFIG)
    node.write("/etc/hosts", f"{NODE} {NAME}\n")
    node.write("others", USERS.replace("alice", "bob"))
    node.ctl(node.line(f"--compose --users {node.folder}/others", "app-registry-1"))
    user, password = LOGIN.split(":")
    confirm, typo = ("Cut over now", "y"), (("User for", user), ("Password", "typo"))
    login = (("User for", user), ("Password", password))
    output = node.answer("adopt", confirm, *typo, *login, status=1, ending="nothing was stopped")
    assert f"Before the stop: Pulls work at https://{NAME}:5000" in output and password not in output, output
    node.pull("v1")

    node.shell(f"echo '{password}' | reghactl user add {user} --role admin --password-stdin")
    node.answer("adopt", confirm, *login, ("Check the name", "n"), ending=f"\nPulls work at https://{NAME}:5000")
    node.pull("v1")
    node.shell(f"grep -rqF '{password}' /etc/regha /var/lib/regha", fails=True)


@pytest.mark.long
def test_a_pull_that_fails_after_the_stop_undoes_the_cutover(node):
    node.start_project()
    node.write("/etc/hosts", f"{NODE} {NAME}\n")
    node.set_proxy(login="")
    faulty = {"backend": f"http://{ADDRESS}:5003", "login": "", "denies": False, "breaks_blobs": True}
    node.write("stack/reloaded.json", json.dumps(faulty))
    line = node.line(f"--keep-proxy https://{NAME}:8443 --allow-bypass --compose --cutover", "app-registry-1")
    output = node.ctl(line, fails=True)
    for text in ("only before the stop", "was started again", "After the undo: Pulls fail", "reload the proxy: "):
        assert text in output, output
    assert "Accepting pushes" not in output and not (node.folder / "stack/compose.override.yml").exists()


@pytest.mark.long
def test_health_notices_a_proxy_that_returns_to_the_old_registry(node):
    node.start_old()
    node.write("/etc/hosts", f"{NODE} {NAME}\n")
    node.shell("touch /run/test/starts-regha")
    node.set_proxy("https://127.0.0.1:5000", "")
    line, cluster = node.line(f"--keep-proxy https://{NAME}:8443 --allow-bypass"), f"https://{ADDRESS}:5003"
    node.ctl(line)
    node.set_proxy(cluster, "")
    node.stop_old()
    node.ctl(f"{line} --cutover")
    assert f"Pulls work at https://{NAME}:8443" in node.ctl("check")
    node.ctl("setup --check-node; ! grep 'runs again' /run/regha/requirements")
    node.wait_for_health("Pulls work")

    node.start_old()
    node.ctl("setup --check-node")
    node.wait_for_health("runs again")
    node.set_proxy("https://127.0.0.1:5000", LOGIN)
    assert "another registry" in node.shell(f"echo '{LOGIN[6:]}' | reghactl check --user alice --password-stdin", True)
    node.set_proxy("https://127.0.0.1:5000", "")
    node.wait_for_health("[public-url-failing]", "another registry")
    node.set_proxy(cluster, "")
    node.wait_for_health("Pulls work")


@pytest.mark.long
def test_setup_ends_with_the_client_check(node):
    def last_line(line):
        return node.ctl(f"{line} 2>&1").splitlines()[-1]

    node.shell("touch /run/test/starts-regha")
    line = f"setup --yes --recommended --public-name {NAME} --vip {ADDRESS} --nodes {NODE} --directory /var/lib/images"
    unverified = f"Pulls and pushes are not verified at https://{NAME}:5000"
    for hosts in ("", f"192.0.2.12 {NAME}\n"):
        node.write("/etc/hosts", hosts)
        assert (text := last_line(line)).startswith(f"{unverified} (name: does not lead"), text
    node.write("/etc/hosts", f"{ADDRESS} {NAME}\n")
    assert (text := last_line(line)) == f"Pulls and pushes work at https://{NAME}:5000.", text
    assert "Pulls" not in node.ctl(f"{line} 2>/dev/null") + node.ctl(f"-j {line}")
    node.shell("ufw --force enable")
    assert (text := last_line(line)).startswith(f"{unverified} (connection: ufw"), text
    node.shell("ufw --force reset")
    rule = f"type filter hook input priority 0; ip daddr {ADDRESS} tcp dport 5002 reject with tcp reset"
    node.shell(f"nft 'table ip fault {{ chain input {{ {rule}; }}; }}'")
    assert (text := last_line(line)).startswith(f"Pulls and pushes fail at https://{NAME}:5000 (login"), text
    node.shell("nft delete table ip fault")


@pytest.mark.long
def test_the_client_check_follows_the_join_over_ssh(node):
    line = f"setup --recommended --public-name {NAME} --vip {ADDRESS} --nodes {NODE},192.0.2.12"
    line += " --directory /var/lib/images"
    node.shell("touch /run/test/starts-regha; mount -t tmpfs none /usr/local/lib; mkdir /usr/local/lib/regha")
    node.ctl(f"{line} --yes")
    for script, status, ending in (("", 0, "Pulls and pushes"), ("false", 1, "not all")):
        node.write("join-nodes", f"#!/bin/sh\necho Joining\n{script}\n")
        node.shell("install join-nodes /usr/local/lib/regha")
        output = node.answer(line, ("Change an", "n"), ("with your ssh", "y"), status=status, ending=ending)
        assert output.index("Joining") < output.index(ending), output
    node.shell("umount /usr/local/lib")


@pytest.mark.long
def test_a_reset_pulls_from_the_old_registry(node):
    node.start_old()
    node.write("/etc/hosts", f"{NODE} {NAME}\n")
    node.shell("touch /run/test/starts-regha")
    node.ctl(node.line())
    node.stop_regha()
    login = zip(("User for", "Password"), LOGIN.split(":"), strict=True)
    output = node.answer("reset", ("Reset this node", "y"), *login, ending="This node is reset")
    assert f"After the undo: Pulls work at https://{NAME}:5000" in output, output
    node.pull("v1")


@pytest.mark.long
def test_a_reset_names_a_backend_that_was_not_changed_back(node):
    node.start_old(OPEN_CONFIG)
    node.write("/etc/hosts", f"{NODE} {NAME}\n")
    node.set_proxy(login="")
    node.shell("touch /run/test/starts-regha")
    node.ctl(node.line(f"--keep-proxy https://{NAME}:8443 --allow-bypass"))
    node.set_proxy(f"http://{NODE}:5003", "")
    node.stop_regha()
    output = node.ctl("reset --yes")
    assert "HTTP 502" in output and "Check the proxy's backend" in output, output


@pytest.mark.long
def test_health_sees_behind_a_proxy_with_its_own_login(node):
    node.start_project()
    node.write("/etc/hosts", f"{NODE} {NAME}\n")
    node.shell("cp own.crt /etc/ssl/certs/$(openssl x509 -noout -hash -in own.crt).0")
    node.set_proxy(f"http://{ADDRESS}:5003")
    node.shell(f"cp proxy.json stack/reloaded.json; echo '{LOGIN}' >login")
    node.set_proxy()
    options = f"--keep-proxy https://{NAME}:8443 --proxy-login login --allow-bypass --compose --cutover"
    output = node.ctl(node.line(f"{options} 2>&1", "app-registry-1"))
    assert output.splitlines()[-1].startswith("Pulls work"), output
    node.shell("install -D -m 600 login /etc/regha/credentials/registry-probe")
    node.ctl("apply")
    node.stop_regha()  # The stand-in for systemctl only reloads reghad, which then lacks the new secret.
    node.shell("sbin/systemctl enable --now reghad.service")
    node.wait_for_health("Pulls work")
    assert "login-lost" not in node.ctl("show health || true")

    node.start_project()
    node.ctl("setup --check-node")
    node.wait_for_health("runs again", "Pulls fail")
    node.set_proxy()
    node.wait_for_health("[public-url-failing]", "another registry")


@pytest.mark.long
def test_a_port_that_is_closed_to_all_clients_degrades_health(node):
    node.shell("touch /run/test/starts-regha; ufw allow from 198.51.100.0/24 to any port 5000; ufw --force enable")
    line = f"setup --yes --recommended --open-firewall --vip {ADDRESS} --nodes {NODE} --directory /var/lib/images"
    assert "Pulls and pushes work" in (output := node.ctl(line)), output
    node.shell("ufw delete allow from 198.51.100.0/24 to any port 5002 proto tcp")
    node.ctl("setup --check-node")
    node.wait_for_health("Pulls fail", "5002")
    assert "5002" in node.ctl("nagios", fails=True)
    node.ctl(line)
    node.wait_for_health("Pulls work")
    node.shell("ufw --force reset")


@pytest.mark.long
def test_a_registry_on_loopback_degrades_health(node):
    node.shell("touch /run/test/starts-regha")
    node.ctl(f"setup --yes --open --no-tls --directory {OLD} --vip {ADDRESS} --nodes {NODE}")
    node.write(CONFIG, node.read(CONFIG).replace("addr: :5000", "addr: 127.0.0.1:5000"))
    node.ctl("apply --force || true")
    node.ctl("setup --check-node")
    node.wait_for_health("Pulls fail", "not at the VIP")
    assert "not at the VIP" in node.ctl("nagios", fails=True)
    node.set_proxy()
    node.ctl("setup --check-node")
    wait_for("a healthy node behind the proxy", lambda: "OK" in node.ctl("nagios || true"), 60, every=1)


@pytest.mark.long
def test_any_other_registry_moves_by_the_manuals_procedure(node):
    """One machine has both registries, so they differ in the port instead of the address."""
    node.start_old(CLOSED_CONFIG.partition("auth:")[0])
    node.push("latest")
    node.shell("touch /run/test/starts-regha; mkdir -p trusted; cp own.crt trusted/ca.crt")
    access = f"--public-name {NAME} --port 5010 --certificate /etc/ssl/own.crt --certificate-key /etc/ssl/own.key"
    node.shell(f"rm {HTPASSWD}; mv /run/test/old.pid /run/test/remote.pid")
    node.ctl(f"setup --yes --recommended {access} --vip {ADDRESS} --nodes {NODE} --directory /var/lib/images")
    node.shell(f"echo '{LOGIN[6:]}' | reghactl user add alice --role admin --password-stdin")
    node.ctl(f"import {OLD}")
    node.write("/etc/hosts", f"{ADDRESS} {NAME}\n")
    node.push_other("latest")
    node.ctl(f"import {OLD} --confirm")

    sync, source = "skopeo sync --all --preserve-digests", f"--src-cert-dir trusted --src-creds '{LOGIN}'"
    node.shell(f"{sync} {source} --src docker --dest dir {NAME}:5000/app copy")
    node.shell(f"{sync} {source.replace('src', 'dest')} --src dir --dest docker copy {NAME}:5010/synced")
    for repository in ("app", "synced/app"):
        for tag, image in (("v1", node.image), ("latest", node.other_image)):
            node.shell(f"skopeo copy -q {source} docker://{NAME}:5010/{repository}:{tag} dir:pulled")
            assert node.shell("sha256sum pulled/manifest.json").startswith(image.digest), (repository, tag)
