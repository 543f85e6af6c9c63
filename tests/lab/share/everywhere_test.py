# SPDX-License-Identifier: GPL-2.0-or-later
"""Two registries: one on every node, of which one purges uploads, and one on the Active node; hooks that hear of it."""
import pytest

from cluster import Cluster
from lab import ADDRESSES, NODES, VIP
from scenario import require

import images
import registry
from waiting import wait_for

NOTIFY = "#!/bin/sh\nread uptime rest < /proc/uptime\necho \"$2 $3 $REGHA_FROM $REGHA_NODE\" >> /tmp/told\n"
# As people have it for keepalived.
NOTIFY_REGISTRY = """#!/bin/sh
TYPE=$1
NAME=$2
STATE=$3
case $STATE in
    "running") echo "$TYPE $NAME serves $REGHA_REGISTRY $REGHA_ADDRESSES" >> /tmp/told-registry ;;
    "stopped") echo "$TYPE $NAME rests" >> /tmp/told-registry ;;
esac
"""
CHECK = "#!/bin/sh\nif [ -e $1 ]; then echo broken; exit 1; else echo whole; fi\n"
OTHER = "/etc/docker/registry/other.yml"
UPLOAD = "http://{}:{}/v2/x/blobs/uploads/"


def configuration(required_keys):
    nodes = ", ".join(f'{{ name = "{name}"; address = "{ADDRESSES[name]}"; }}' for name in NODES)
    return (f"nodes = ( {nodes} );\n"
            f'virtual_routers = ( {{ name = "registry"; vrid = 51; addresses = ( "{VIP}" ); }} );\n'
            f'registries = ( {{ name = "everywhere"; config = "{registry.PATH}"; {required_keys}mode = "active-active"; }},\n'
            f'               {{ name = "other"; config = "{OTHER}"; {required_keys}on_transition = ( "/etc/regha/notify-registry" ); }} );\n'
            'probes = ( { name = "command"; type = "exec"; url = "exec:///etc/regha/check"; arguments = ( "/tmp/broken" ); '
            'interval = "200ms"; timeout = "200ms"; rise = 1; fall = 2; } );\n'
            'on_transition = ( "/etc/regha/notify" );\nhook_user = "nobody";\n')


def plain_configuration():
    """Without a word on redirects, by which each client would look for images at its own 127.0.0.1."""
    return registry.configuration().replace("  redirect:\n    disable: true\n", "").replace(":5000", ":5001")


class Everywhere(Cluster):
    def configure(self, **options):
        super().configure(**options)
        self.write("/etc/regha/regha.conf", configuration(self.registry.required_keys))
        self.write("/etc/regha/notify", NOTIFY, 0o755)
        self.write("/etc/regha/notify-registry", NOTIFY_REGISTRY, 0o755)
        self.write("/etc/regha/check", CHECK, 0o755)
        self.write(OTHER, plain_configuration(), 0o640, "docker-registry")


pytestmark = pytest.mark.cluster(make=Everywhere)


def shown(node, name):
    return next(row for row in node.ctl_json("show", "registries") if row["name"] == name)


def runs(node, name):
    return shown(node, name)["state"] == "running"


def health(node, name):
    return next((row["health"], row["last_result"]) for row in node.ctl_json("show", "probes") if row["name"] == name)


def command(node):
    """The command of an exec probe, by the launcher, as nobody."""
    wait_for("the command says up, in its own words",
             lambda: (said := health(node, "command"))[0] == "up" and '"whole"' in said[1], every=0.05)
    node.run("touch", "/tmp/broken")
    wait_for("the command says down", lambda: health(node, "command")[0] == "down", every=0.05)
    node.run("rm", "/tmp/broken")
    wait_for("the command says up again", lambda: health(node, "command")[0] == "up", every=0.05)


def told(node, of=""):
    return node.run("cat", f"/tmp/told{of}", check=False).stdout.splitlines()


def begins_upload(cluster, node):
    """A store that has just started may take long for its first write, or refuse it for a while."""
    return cluster.client.run("curl", "-s", "-m", "30", "-o", "/dev/null", "-w", "%{http_code}", "-X", "POST",
                              UPLOAD.format(node.address, 5000), check=False).stdout == "202"


def pulls(cluster):
    image, = cluster.make_images({"plain": [50000]})
    images.push(cluster.client, image, f"{VIP}:5001")
    images.pull(cluster.client, image, f"{VIP}:5001", cluster.ram / "pulled")


def test_both(cluster):
    primary = cluster.wait_primary()
    for node in cluster.nodes:
        wait_for(f"{node.name}: a registry runs on every node", lambda: runs(node, "everywhere"), 30, every=0.1)
    wait_for("the other one runs on the Active node", lambda: runs(primary, "other"), 30, every=0.1)
    require([node.name for node in cluster.nodes if runs(node, "other")] == [primary.name], "the other one runs elsewhere, too")
    purging = [node.name for node in cluster.nodes if shown(node, "everywhere")["purges"]]
    require(purging == [primary.name], f"uploads are purged by {purging}, Active is {primary.name}")
    for node in cluster.nodes:
        wait_for(f"{node.name} to begin an upload", lambda: begins_upload(cluster, node), 60, every=0.5)
    pulls(cluster)
    wait_for("a hook heard of the Active role", lambda: any(" MASTER " in line for line in told(primary)), every=0.1)

    serves = f"INSTANCE other serves other {VIP}"
    wait_for("a hook heard of the registry that serves here", lambda: serves in told(primary, "-registry"), every=0.1)

    command(primary)
    pid = {node.name: shown(node, "everywhere")["pid"] for node in cluster.nodes}
    primary.stop()
    successor = cluster.wait_primary(other_than=primary)
    wait_for("the other one runs on the next Active node", lambda: runs(successor, "other"), 30, every=0.1)
    wait_for("the hook of that one heard of it", lambda: told(successor, "-registry")[-1:] == [serves], every=0.1)
    require("INSTANCE other rests" in told(successor, "-registry"), f"of its rest it heard {told(successor, '-registry')}")
    wait_for("its hook heard of it", lambda: f"registry MASTER BACKUP {successor.name}" in told(successor), every=0.1)
    require(told(primary)[-1].startswith("registry STOP "), f"the last word at {primary.name} is {told(primary)[-1:]}")
    require(shown(successor, "everywhere")["pid"] == pid[successor.name], "the one that ran there already was restarted")
    wait_for("an image is served", cluster.serves, every=0.1)
    return f"purged by {primary.name} alone; told at {successor.name}: {told(successor)}"
