# SPDX-License-Identifier: GPL-2.0-or-later
"""Records the part "production" for make.py: a node with Distribution 3, and the adoption of a Compose project."""

import json
import pathlib
import shutil
import socket

import node_proxy
from kept import recovery_stage, script
from kept.recovery_record import OLD_CONFIG, Pusher, fill_old_registry
from kept.recovery_stage import BACKUP, NEW_STORE, PATHS, SETUP, STORE, Client
from lab import CLIENT, VIP
from paths import ROOT
from upstream import Upstream
from waiting import wait_for

PROJECT = "/srv/stack"
OVERRIDE = f"{PROJECT}/compose.override.yml"
WITH_DOCKER = "cd /srv; PATH=/media/bin:$PATH"
ADOPT = f"{WITH_DOCKER} reghactl adopt app-registry-1 --yes --vip {VIP} --nodes n1=192.0.2.11 --directory {NEW_STORE}"
COMPOSE_FILE = f"""networks: {{default: {{name: app_default}}}}
services:
  registry:
    networks: {{default: null}}
    ports: [{{target: 5000, published: "5000"}}]
    volumes: [{{type: volume, target: {STORE}}}]
  collector: {{depends_on: [registry]}}
"""
NETWORK, CACHE_PORT, UPSTREAM_PORT = "192.0.2.0/24", 5003, 6080
PRIVATE, UPSTREAM_PASSWORD = "/srv/private", 'kept "$ecret\\'
PAGE, RULES = "the kept page", "location /private { return 410; }"


class Stage(recovery_stage.Stage):
    directory, registry_version = "production", 3

    def start_project(self, config: str = OLD_CONFIG) -> None:
        """The old registry is a process, which a stand-in for Docker describes as a container."""
        self.shell(f"mkdir -p /media/bin /run/test {PROJECT}/running")
        shutil.copy(ROOT / "tests/supervisord/setup/fake_docker.sh", self.shared / "bin/docker")
        self.path(f"{PROJECT}/compose.yml").write_text(COMPOSE_FILE)
        self.path(f"{PROJECT}/old.yml").write_text(config)
        pid = self.shell(f"docker-registry serve {PROJECT}/old.yml >/dev/null 2>&1 & echo $! | tee /run/test/old.pid")
        labels = {"project": "app", "service": "registry", "project.working_dir": PROJECT}
        labels["project.config_files"] = f"{PROJECT}/compose.yml"
        ports = {"5000/tcp": [{"HostIp": "", "HostPort": "5000"}]}
        container = {
            "Id": "1" * 64,
            "Name": "app-registry-1",
            "State": {"Pid": int(pid)},
            "Config": {"Image": "registry", "Labels": {f"com.docker.compose.{key}": labels[key] for key in labels}},
            "HostConfig": {"PortBindings": ports},
            "NetworkSettings": {"Ports": ports, "Networks": {"app_default": {"IPAddress": "198.51.100.2"}}},
            "Mounts": [{"Type": "volume", "Driver": "local", "Name": "a" * 64, "Source": STORE, "Destination": STORE}],
        }
        self.path(f"{PROJECT}/running/{container['Id']}").write_text(json.dumps(container))
        wait_for("the old registry", lambda: self.shell("ss -Hltn sport 5000"), 60)

    def start_proxy(self) -> None:
        node_proxy.install(self)
        node_proxy.start(self.nodes[0])

    def wait_for_proxy(self, path: str, expected: str) -> None:
        words = ("curl", "-ski", "-m", "30", f"https://{VIP}{path}")
        wait_for(f"{expected} at {path}", lambda: expected in self.client.run(*words, check=False).stdout, 90, 0.2)

    def make_upstream(self) -> Upstream:
        def listen(address: tuple) -> socket.socket:
            with self.client.inside_network():
                return socket.create_server(address)

        return Upstream(listen, (CLIENT, UPSTREAM_PORT), layer_bytes=64)

    def pull_from_cache(self, upstream: Upstream) -> None:
        self.shell("reghactl -t 90s wait 90s ready hub")
        client = Client(self.client, f"https://{VIP}:{CACHE_PORT}", None, self.path("/etc/regha/ca.crt"))
        upstream.pull(lambda path, headers: client.request("GET", path, (), headers=headers).body, "kept")


def record_compose(nodes: Stage, facts: dict) -> None:
    facts["adopted"] = fill_old_registry(nodes)
    nodes.start_project()
    command = f"{ADOPT} --compose --allow-from {NETWORK}"
    nodes.shell(command)
    nodes.serve()
    nodes.shell(command)
    nodes.save("before-cutover")
    nodes.shell(f"{ADOPT} --cutover")
    nodes.save("after-cutover", f"{PATHS} {PROJECT}")


def record_cluster(nodes: Stage, facts: dict) -> None:
    """It has firewall rules, a filled cache, nginx rules and a web interface. The last revision sets a key."""
    nodes.erase()
    nodes.shell("ufw --force enable")
    facts["admin"] = "admin:" + nodes.shell_json(f"{SETUP} --directory {STORE} --open-firewall -j")["password"]
    facts["firewall"] = [line for line in nodes.shell("ufw show added").splitlines() if line.startswith("ufw ")]
    nodes.shell("ufw disable")
    nodes.serve()
    pusher = Pusher(nodes.log_in(facts["admin"]))
    pusher.push_each_kind()
    facts["images"] = pusher.images
    with nodes.make_upstream().start() as upstream:
        nodes.shell(f"reghactl cache add hub http://{CLIENT}:{UPSTREAM_PORT} --size 1G --allow-from {NETWORK}")
        nodes.pull_from_cache(upstream)
    nodes.shell("reghactl user enable-roles --node-proxy --force")
    nodes.start_proxy()
    nodes.wait_for_proxy("/v2/", "HTTP/1.1 401")
    nodes.shell("cat >/tmp/rules.conf; reghactl proxy rules /tmp/rules.conf", RULES)
    nodes.shell("mkdir /tmp/web; cat >/tmp/web/index.html; reghactl proxy web /tmp/web", PAGE)
    nodes.shell(f"mkdir {BACKUP}; reghactl backup init {BACKUP}; reghactl backup")
    shutil.copy(nodes.path("/run/regha/backup-registry.report"), nodes.samples / "backup.report")
    nodes.shell("""echo 'hook_timeout = "17s";' >>/etc/regha/regha.conf; reghactl apply""")
    facts["revisions"] = nodes.shell_json("reghactl -j revision list")["revisions"]
    nodes.save("cluster", f"{PATHS} {BACKUP}")
    fields = script.run(nodes.nodes[0], nodes.samples, REVISION=str(facts["revisions"][1]["revision"]))
    (nodes.samples / "fields.txt").write_text("\n".join(["# JSON fields that commands.txt prints.", *fields, ""]))


def record_private_cache(kept: pathlib.Path, tree: pathlib.Path) -> None:
    """Adds a cache with a user, a login at its upstream and that upstream's CA to the recorded cluster."""
    with Stage(kept, tree / "build") as nodes, nodes.make_upstream() as upstream:
        nodes.load("cluster")
        nodes.serve()
        nodes.start_proxy()
        nodes.shell(f"mkdir {PRIVATE}; cat >{PRIVATE}/password", UPSTREAM_PASSWORD)
        upstream.use_tls(nodes.path(PRIVATE), f"IP:{CLIENT}")
        upstream.login = f"robot:{UPSTREAM_PASSWORD}"
        upstream.start()
        nodes.wait_for_proxy("/", PAGE)
        nodes.shell(
            f"cd {PRIVATE}; reghactl -j cache add private https://{CLIENT}:{UPSTREAM_PORT} --size 1G --user ci "
            "--upstream-ca upstream.crt --upstream-user robot --upstream-password-file password >added.json"
        )
        nodes.save("private-cache", f"{PATHS} {BACKUP} {PRIVATE}")


def record_draft(kept: pathlib.Path, tree: pathlib.Path) -> None:
    """A first setup that could not start regha. Setup saves its answers only under systemd."""
    with Stage(kept, tree / "build") as nodes:
        nodes.erase()
        nodes.shell("mkdir -p /run/systemd/system; ln -s /usr/bin/false /tmp/systemctl")
        nodes.shell(f"! PATH=/tmp:$PATH {SETUP},n2=192.0.2.12 --directory /media/registry --login carol")
        nodes.shell("grep carol /etc/regha/local/draft.json")
        nodes.save("draft")


def record(kept: pathlib.Path, tree: pathlib.Path) -> None:
    facts = {}
    with Stage(kept, tree / "build") as nodes:
        for step in (record_compose, record_cluster):
            step(nodes, facts)
    (nodes.samples / "facts.json").write_text(json.dumps(facts, indent=1) + "\n")
