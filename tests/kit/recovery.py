# SPDX-License-Identifier: GPL-2.0-or-later
"""Steps and checks for scenarios in which nodes miss changes of the shared configuration.

Users serve as the changes, because a login shows which files a registry really runs with.
"""

import json
import subprocess
import time

from lab import VIP
from members import admin, ctl, listed
from shared_config import SharedCluster, status_of
from waiting import wait_for

KNOWN_USERS = ("alice", "former", "first", "second", "visitor", "newcomer")


class LoginCluster(SharedCluster):
    """Starts with the users alice and former."""

    def configure(self, **_):
        """A join expects a storage directory that is in use."""
        super().configure()
        directory = self.shared / "registry"
        for name in ("docker", "registry", "v2"):
            directory /= name
            directory.mkdir(exist_ok=True)
            directory.chmod(0o777)

    def start_and_wait(self):
        super().start_and_wait()
        for user in ("alice", "former"):
            add_user(self.nodes[0], user)
        self.wait_in_sync()

    def wait_users(self, nodes, *users):
        """Until these nodes are the whole cluster, have the same files and accept exactly these users."""
        for node in nodes:
            wait_sees(node, *nodes)
        self.wait_in_sync(nodes)
        for node in nodes:
            assert listed(node) == [each.name for each in nodes]
            wait_for(f"{users} on {node.name}", lambda: accepted_users(node) == set(users), 60, every=0.3)

    def check_recovered(self, nodes, *users):
        """The nodes agree on these users, are healthy, and accept a change from the last one."""
        self.wait_users(nodes, *users)
        add_user(nodes[-1], "newcomer")
        self.wait_users(nodes, *users, "newcomer")
        for node in nodes:
            wait_for(f"a healthy {node.name}", lambda: node.ctl("nagios", check=False).returncode == 0, 90, every=0.5)
        assert self.wait_primary(30) in nodes

    def rejoin(self, member, node, *words):
        """Runs `reghactl node WORDS` on a member, and the join line on the node."""
        ctl(node, "setup", "--join", "-", text_in=admin(member, "node", *words)["token"])
        if node.init is None:
            self.start([node])


def four_nodes():
    return LoginCluster(nodes=("n1", "n2", "n3", "n4"))


def two_nodes():
    return LoginCluster(nodes=("n1", "n2"))


def add_user(node, user, **options):
    return ctl(node, "user", "add", user, "--password-stdin", text_in=f"password-of-{user}\n", **options)


def login_status(machine, user, host=VIP):
    words = ("-s", "-m", "10", "-o", "/dev/null", "-w", "%{http_code}", "-u", f"{user}:password-of-{user}")
    return int(machine.run("curl", *words, f"http://{host}:5000/v2/", check=False).stdout)


def accepted_users(node):
    return {user for user in KNOWN_USERS if login_status(node, user, "127.0.0.1") == 200}


def wait_sees(node, *nodes):
    """Until the node counts the votes of exactly these nodes."""
    names = {each.name for each in nodes}
    wait_for(f"{node.name} to see {names}", lambda: set(status_of(node).get("nodes", ())) == names, 60, every=0.3)


def wait_issue(node, code):
    """Returns the node's own health issue with this code, as text."""

    def find():
        issues = node.ctl_json("show", "health")
        return [issue for issue in issues if issue["code"] == code and not issue["from_peer"]]

    return json.dumps(wait_for(f"{code} on {node.name}", find, 120, every=0.5)[0])


def warnings_of(output):
    return "\n".join(line for line in output.splitlines() if line.startswith("Warning:"))


def snapshot_disk(node):
    """Copies the files of a node that is off. Returns a function that reverts the node to them."""
    suffix = f".snapshot-{time.monotonic_ns()}"
    directories = [node.etc / "regha", node.etc / "docker/registry", node.disk / "state/regha"]
    copies = [node.disk / f"{number}{suffix}" for number in range(len(directories))]
    for directory, copy in zip(directories, copies, strict=True):
        subprocess.run(["cp", "-a", directory, copy], check=True)

    def revert():
        for directory, copy in zip(directories, copies, strict=True):
            subprocess.run(["rm", "-r", directory], check=True)
            subprocess.run(["cp", "-a", copy, directory], check=True)

    return revert
