#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""A cluster that runs former programs is upgraded node by node, and back: nodes of two versions are one cluster.

REGHA_FORMER=COMMIT upgrade.py: the former programs are built from that commit or tag, once. REGHA_BUILD, or build,
has those to come.
"""
import contextlib
import os
import pathlib
import shutil
import socket
import subprocess
import sys

import scenario
from breaker_harmless import settle
from bundle_test import SECONDS, bundle, is_current, runs
from cluster import DAEMONS, Cluster
from lab import CLIENT, ROOT, VIP
from machine import LabError, wait_for
from scenario import require
from sharing import wait_states

COMING, FORMER = "/media/coming", "/media/former"  # a folder of the lab's, seen by every node
CACHE = pathlib.Path("/var/cache/regha-lab")


def build(commit):
    """The folder in which the programs of that commit are built. A build directory is returned as it is."""
    if pathlib.Path(commit, "bin/reghad").exists():
        return pathlib.Path(commit).resolve()
    name = subprocess.check_output(["git", "-C", ROOT, "rev-parse", "--short", f"{commit}^{{commit}}"], text=True).strip()
    source = CACHE / f"regha-{name}"
    if not (source / "build/bin/reghad").exists():
        source.mkdir(parents=True, exist_ok=True)
        archive = subprocess.Popen(["git", "-C", ROOT, "archive", name], stdout=subprocess.PIPE)
        subprocess.run(["tar", "-x", "-C", source], stdin=archive.stdout, check=True)
        subprocess.run(["cmake", "-G", "Ninja", "-S", source, "-B", source / "build"], stdout=subprocess.DEVNULL, check=True)
        subprocess.run(["ninja", "-C", source / "build", *DAEMONS, "reghactl", "regha-init"], stdout=subprocess.DEVNULL, check=True)
    return source / "build"


def replace(cluster, node, programs):
    """Other files in the place of those that run, then one process after the other."""
    node.run("mount", "--bind", programs, "/usr/local/sbin")
    for daemon in ("regha-net", "regha-vrrp", "regha-launcher", "reghad"):
        settle(cluster, node, daemon, node.wait_pid(daemon, 20) and node.kill(daemon)[1])
    wait_for(f"{node.name} to answer", lambda: node.ctl("show", "nodes", check=False).returncode == 0, SECONDS)


def is_one_cluster(cluster):
    """Of whatever versions: all are heard, one address is served, one bundle is current everywhere."""
    primary = cluster.wait_primary(30)
    cluster.wait_serving(30)
    wait_for("every bundle to be heard", lambda: all(bundle(node)["heard"] == 4 for node in cluster.nodes), SECONDS)
    try:
        wait_for("one bundle to run", lambda: is_current(cluster, cluster.wait_primary(30), bundle(primary)["digest"]), SECONDS)
    except LabError as error:
        raise LabError(f"{error}: {runs(primary)} runs on {primary.name}, {[bundle(node) for node in cluster.nodes]}") from None


def move(cluster, target):
    """Asked of the target, so that the request travels between the versions, too."""
    if cluster.wait_primary(30) is target:
        return
    done = target.ctl("-t", "60s", "switchover", "registry", "to", target.name, check=False, seconds=70)
    require(done.returncode == 0 and cluster.wait_primary(30) is target, f"to {target.name}: {done.stdout}{done.stderr}")


def publish(cluster, node):
    """A bundle that one version writes and the other reads."""
    for other in cluster.nodes:
        path = other.etc / "docker/registry/config.yml"
        path.write_text(f"{path.read_text()}# published by {node.name}\n")
    before = bundle(node)["generation"]
    wait_for("a new generation everywhere",
             lambda: all(bundle(other)["generation"] > before for other in cluster.nodes), SECONDS)
    is_one_cluster(cluster)


def in_turn(cluster, programs):
    is_one_cluster(cluster)
    for at, node in enumerate(cluster.nodes):
        replace(cluster, node, programs)
        is_one_cluster(cluster)
        if at == 1:  # two of each version
            move(cluster, cluster.nodes[0])
            publish(cluster, cluster.nodes[0])
            move(cluster, cluster.nodes[3])
            publish(cluster, cluster.nodes[3])
    paths = {os.readlink(f"/proc/{node.pid_of(daemon)}/exe") for node in cluster.nodes for daemon in DAEMONS}
    require(not any("deleted" in path for path in paths), f"what runs is the old one: {paths}")


def upgraded(cluster, _):
    in_turn(cluster, COMING)
    return "four nodes, one after the other; with two of each version a move and a bundle in both directions"


def taken_back(cluster, _):
    in_turn(cluster, FORMER)
    return "the same with the former programs again"


def shared_out(cluster, _):
    """With the former programs of a time before shared ports: the file says active-active, and is not edited again."""
    cluster.configure(registry_extra='mode = "active-active"; ')
    for node in cluster.nodes:
        node.ctl("reload")
    new, old = cluster.nodes[:2], cluster.nodes[2:]
    for node in new:
        replace(cluster, node, COMING)
    wait_states(new, n3="absent", n4="absent")
    seen = []
    for holder, wanted in ((old[0], old[:1]), (new[0], new)):
        move(cluster, holder)
        with cluster.client.inside_network(), contextlib.ExitStack() as held:
            for _ in range(60):
                held.enter_context(socket.create_connection((VIP, 5000), SECONDS))
            have = [node for node in cluster.nodes if node.run("ss", "-Htn", "state", "established", "dst", CLIENT).stdout]
        seen.append(f"held by {holder.name}: {[node.name for node in have]} serve")
        require(have == wanted, seen[-1])
    for node in old:
        replace(cluster, node, COMING)
    wait_states(cluster.nodes)
    return f"n1 and n2 upgraded, {'; '.join(seen)}; then all four"


class FormerCluster(Cluster):
    def _set_up(self):
        super()._set_up()
        shutil.copytree(pathlib.Path(os.environ.get("REGHA_BUILD", ROOT / "build")) / "bin", self.shared / "coming")
        shutil.copytree(self.build / "bin", self.shared / "former")


if __name__ == "__main__":
    if "REGHA_FORMER" not in os.environ:
        sys.exit(__doc__)
    scenario.main([("lab/upgrade", upgraded), ("lab/upgrade back", taken_back)],
                  only_named=[("lab/shared after an upgrade", shared_out)],
                  make=lambda: FormerCluster(build=build(os.environ["REGHA_FORMER"])))
