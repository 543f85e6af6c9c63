# SPDX-License-Identifier: GPL-2.0-or-later
"""Builds the programs of a former commit, once, and replaces the programs of a running node."""
import os
import pathlib
import shutil
import subprocess

from breaker_harmless import settle
from bundles import SECONDS, bundle, is_current, runs
from cluster import DAEMONS, Cluster
from paths import ROOT
from waiting import LabError, wait_for

COMING, FORMER = "/media/coming", "/media/former"  # a folder of the lab's, seen by every node
CACHE = pathlib.Path("/var/cache/regha-lab")


def build(commit, *tools):
    """The folder in which the programs of that commit are built. A build directory is returned as it is."""
    if pathlib.Path(commit, "bin/reghad").exists():
        return pathlib.Path(commit).resolve()
    name = subprocess.check_output(["git", "-C", ROOT, "rev-parse", "--short", f"{commit}^{{commit}}"], text=True).strip()
    source = CACHE / f"regha-{name}"
    programs = (*DAEMONS, "reghactl", "regha-init", *tools)
    if not all((source / "build/bin" / program).exists() for program in programs):
        source.mkdir(parents=True, exist_ok=True)
        archive = subprocess.Popen(["git", "-C", ROOT, "archive", name], stdout=subprocess.PIPE)
        subprocess.run(["tar", "-x", "-C", source], stdin=archive.stdout, check=True)
        subprocess.run(["cmake", "-G", "Ninja", "-S", source, "-B", source / "build"], stdout=subprocess.DEVNULL, check=True)
        subprocess.run(["ninja", "-C", source / "build", *programs], stdout=subprocess.DEVNULL, check=True)
    return source / "build"


def replace(cluster, node, programs):
    """Other files in the place of those that run, then one process after the other."""
    node.run("mount", "--bind", programs, "/usr/local/sbin")
    for daemon in ("regha-net", "regha-vrrp", "regha-launcher", "reghad"):
        settle(cluster, node, daemon, node.wait_pid(daemon) and node.kill(daemon)[1])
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


class FormerCluster(Cluster):
    def _set_up(self):
        super()._set_up()
        shutil.copytree(pathlib.Path(os.environ.get("REGHA_BUILD", ROOT / "build")) / "bin", self.shared / "coming")
        shutil.copytree(self.build / "bin", self.shared / "former")
