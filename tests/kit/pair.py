# SPDX-License-Identifier: GPL-2.0-or-later
"""Two nodes without storage, made anew for each case: a case may spoil its hosts, and works with any build."""
import json

from cluster import CLUSTER_KEY, Cluster
from lab import ADDRESSES, VIP
from waiting import wait_for

NAMES = ("n1", "n2")
SECONDS = 30


class Pair(Cluster):
    members = NAMES  # that the configuration names

    def __init__(self):
        super().__init__(storage=False, nodes=NAMES)

    def configure(self, keys="", address=VIP, interval="500ms", routers="", extra=""):
        nodes = ", ".join(f'{{ name = "{name}"; address = "{ADDRESSES[name]}"; }}' for name in self.members)
        router = f'{{ name = "web"; vrid = 51; addresses = ( "{address}" ); advert_interval = "{interval}"; {keys} }}'
        self.write("/etc/regha/regha.conf", f"nodes = ( {nodes} );\nvirtual_routers = ( {router}{routers} );\n{extra}\n")
        self.write("/etc/regha/cluster.key", CLUSTER_KEY + "\n", 0o600, owner="regha")

    def begin(self, count=2, **options):
        """The first node is Active, the second one, if it is counted, Backup. Returns the first one."""
        self.configure(**options)
        for node, state in zip(self.nodes[:count], ("active", "backup")):
            self.start([node])
            wait_router(node, state=state)
        return self.nodes[0]


def shown(node, *words):
    """The rows of a table; none while reghad does not answer."""
    done = node.ctl("-j", "show", *words, check=False)
    return json.loads(done.stdout) if done.returncode == 0 else []


def wait_router(node, **fields):
    return wait_for(f"{node.name} to show {fields}", lambda: next(
        (row for row in shown(node, "routers") if fields.items() <= row.items()), None), SECONDS, every=0.2)


def wait_said(node, command, text):
    return wait_for(f'{command} of {node.name} to say "{text}"', lambda: next(
        (line for line in node.ctl(*command.split(), check=False).stdout.splitlines() if text in line), None), SECONDS, every=0.2)


def ip(node, *lines):
    node.run("ip", "-batch", "-", text_in="\n".join(lines) + "\n")
