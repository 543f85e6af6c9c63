# SPDX-License-Identifier: GPL-2.0-or-later
"""A cluster that `reghactl setup` creates, with TLS and a login, for tests that change its members."""

import json
import signal

from cluster import Cluster
from lab import VIP
from shared_config import COMMAND_S, REGHA_CONF, edit, path_of
from waiting import wait_for

CLUSTER_KEY = "/etc/regha/cluster.key"
PROBE_LOGIN = "/etc/regha/credentials/registry-probe"


def ctl(node, *words, **options):
    return node.run("reghactl", *words, seconds=COMMAND_S, **options)


def admin(node, *words, **options):
    return json.loads(ctl(node, "-j", *words, **options).stdout)


def read(node, path):
    return path_of(node, path).read_text()


def erase(node):
    """Makes the node a machine on which regha was just installed."""
    if node.init is not None:
        node.stop(60)
    node.run("sh", "-c", "rm -rf /etc/regha/* /etc/docker/registry/* /var/lib/regha /run/regha")


def listed(node):
    return [row["name"] for row in node.ctl_json("show", "nodes")]


def kill_at(node, words, has_reached):
    """Runs reghactl and kills it as soon as has_reached(its output) is true."""
    log = node.log("killed")
    log.write_text("")
    command = node.spawn("reghactl", *words, log=log)
    wait_for("the step", lambda: has_reached(log.read_text()) or command.poll() is not None, COMMAND_S, every=0.005)
    assert command.poll() is None, f"the command ended before the step: {log.read_text()}"
    command.send(signal.SIGKILL)
    command.wait(30)


class MemberCluster(Cluster):
    router_name = "vr51"
    storage_options = ("--folder", "/media/images")
    setup_environment = None

    def __init__(self, count=3, storage=False):
        super().__init__(storage=storage, nodes=[f"n{number + 1}" for number in range(count)])
        self.vip = VIP

    def configure(self, **_):
        """Setup writes the configuration."""

    def start_and_wait(self):
        first, *others = self.nodes
        nodes = " ".join(f"{node.name}={node.address}" for node in self.nodes)
        options = ("--address", VIP, "--nodes", nodes, "--no-roles", "--login", "alice", *self.storage_options)
        self.login = "alice:" + admin(first, "setup", "--yes", *options, environment=self.setup_environment)["password"]
        first.run("rm", "-r", "/etc/regha/shared")  # An edit would need all nodes.
        edit(first, REGHA_CONF, "vrid = 51;", 'vrid = 51; advert_interval = "500ms";')
        self.token = admin(first, "setup", "--yes", "--shared-config")["token"]
        self.start([first])
        first.ctl("show", "info")
        for node in others:
            self.join(node, self.token)
        self.wait_well(self.nodes)

    def join(self, node, token):
        ctl(node, "setup", "--join", "-", text_in=token)
        if node.init is None:
            self.start([node])

    def wait_well(self, members):
        def is_well(node):
            return (
                ctl(node, "nagios", check=False).returncode == 0
                and listed(node) == [member.name for member in members]
                and all(row["reachable"] for row in node.ctl_json("show", "nodes"))
                and self.request("/v2/", self.login, host=node.address)[0] == 200
            )

        for node in members:
            wait_for(f"a healthy {node.name}", lambda node=node: is_well(node), 90, every=0.3)
        wait_for("the registry at the VIP", lambda: self.request("/v2/", self.login)[0] == 200, 60, every=0.2)

    def request(self, path, login, *options, host=None):
        """The status and the Location header. `path` may be a whole URL."""
        url = path if "://" in path else f"https://{host or self.vip}:5000{path}"
        words = ("-sk", "-m", "30", "-o", "/dev/null", "-w", "%{http_code} %header{location}", "-u", login, *options)
        status, _, location = self.client.run("curl", *words, url, check=False).stdout.partition(" ")
        return int(status), location
