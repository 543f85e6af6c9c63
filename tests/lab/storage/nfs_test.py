# SPDX-License-Identifier: GPL-2.0-or-later
"""NFS. The long tests run a real server and clients in an emulator; the short one simulates the mount table."""
import json
import subprocess

import pytest

from cluster import Cluster
from lab import ADDRESSES, VIP
from pair import shown
from paths import ROOT
from push_client import PushClient
from setup_machine import PRINT_JOIN_FILE
from waiting import wait_for

SAFE, ALTERNATIVE = "lookupcache=none", "lookupcache=positive,actimeo=0"
CACHED = {"missing_name", "deleted_file", "old_mtime"}
QUICK = "timeo=10,retrans=1"
# For each set of mount options, the anomalies of nfs_options_program.py that it must show. regha accepts the sets
# that must show none, and only those.
ANOMALIES = {
    **{f"vers={version},{options}": anomalies for version in ("3", "4.2") for options, anomalies in {
        SAFE: set(),
        ALTERNATIVE: set(),
        "lookupcache=positive,noac": set(),
        f"{SAFE},local_lock=flock": set(),
        "hard": CACHED,
        "lookupcache=positive": {"deleted_file", "old_mtime"},
        "lookupcache=positive,actimeo=1": {"deleted_file", "old_mtime"},
        "lookupcache=positive,acdirmin=0,acdirmax=0": {"old_mtime"},
        "nocto": CACHED | {"old_listing"},
    }.items()},
    "vers=3,noac": {"missing_name"},
    "vers=3,actimeo=0": {"missing_name"},
    f"vers=3,{SAFE},nolock": {"two_locks"},
    f"vers=3,{SAFE},local_lock=posix": {"two_locks"},
    f"vers=4.2,{SAFE},nolock": set(),  # NFS 4 ignores the option.
    f"vers=3,{SAFE},soft,{QUICK}": {"deletion_after_error"},
    f"vers=3,{SAFE},softerr,{QUICK}": {"deletion_after_error", "deleted_file_after_timeout"},
}
# Makes the programs of a node read /srv/mountinfo instead of the kernel's table.
REDIRECT = """\
#include <stdarg.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>
int open(const char *path, int flags, ...)
{
    va_list arguments;
    va_start(arguments, flags);
    const int mode = va_arg(arguments, int);
    va_end(arguments);
    return syscall(SYS_openat, -100, strcmp(path, "/proc/self/mountinfo") ? path : "/srv/mountinfo", flags, mode);
}
int open64(const char *, int, ...) __attribute__((alias("open")));
"""


def emulate(program, *arguments):
    """The JSON objects that the program prints."""
    done = subprocess.run([ROOT / "tests/python", ROOT / "tests/boot/nfs_machine.py", f"storage.{program}", *arguments],
                          stdout=subprocess.PIPE, text=True, timeout=7200, check=False)
    assert done.returncode == 0, done.stdout
    return [json.loads(line) for line in done.stdout.splitlines() if line.startswith("{")]


@pytest.mark.long
def test_effects_of_mount_and_export_options():
    *mounts, exports = emulate("nfs_options_program", *ANOMALIES)
    assert [mount["options"] for mount in mounts] == list(ANOMALIES)
    for mount in mounts:
        expected, found = ANOMALIES[mount["options"]], set(mount["anomalies"])
        assert expected <= found and bool(found) == bool(expected) == mount["is_refused"], mount
    assert exports == {"durable": ["sync"]}
    return f"{len(mounts)} sets of options"


@pytest.mark.long
@pytest.mark.parametrize(("version", "push_count"), [("4.2", "100"), ("3", "8")])
def test_cluster_on_nfs(version, push_count):
    steps = emulate("nfs_cluster_program", version, push_count)
    assert steps[-1]["step"] == "failover_with_default_options"
    return "; ".join(f"{step['step']}: {step['figure']}" for step in steps if step["figure"])


def pretend_mount(node, options):
    table = node.disk / "mountinfo.new"
    table.write_text("20 1 8:1 / / rw - ext4 /dev/sda1 rw\n"
                     f"31 20 0:31 / /media rw,relatime - nfs4 nas:/export rw,vers=4.2,{options},local_lock=none\n")
    table.rename(node.disk / "mountinfo")


def wait_serving(nodes, count):
    """The names of the nodes that take connections, once all nodes agree on `count` of them."""
    def agreed():
        views = [{row["node"] for row in shown(node, "shares") if row["state"] == "serves"} for node in nodes]
        return views[0] if len(views[0]) == count and all(view == views[0] for view in views) else None
    return wait_for(f"{count} serving nodes", agreed, 60, 0.2)


@pytest.mark.cluster(make=lambda: Cluster(storage=False, nodes=("n1", "n2")), start=False)
def test_unsafe_options_restrict_setup_serving_and_gc(cluster):
    if cluster.is_sanitized:
        pytest.skip("AddressSanitizer must be the first library")
    first, second = nodes = cluster.nodes
    subprocess.run(["cc", "-shared", "-fPIC", "-xc", "-", "-o", cluster.shared / "redirect.so"], input=REDIRECT,
                   text=True, check=True)
    commands = (f"reghactl setup --yes --open --no-tls --folder /media/registry "
                f"--nodes {ADDRESSES['n1']},{ADDRESSES['n2']} "
                f"--address {VIP}; {PRINT_JOIN_FILE} >/media/join", "reghactl setup --yes --join /media/join")
    for node, command in zip(nodes, commands, strict=True):
        node.run("sh", "-c", "rm -rf /etc/regha/* /etc/docker/registry/*")
        pretend_mount(node, "soft")
        node.write("/etc/ld.so.preload", "/media/redirect.so\n")
        refused = node.run("sh", "-ec", command, check=False)
        assert refused.returncode != 0 and "set lookupcache=none and remove soft" in refused.stderr
        pretend_mount(node, f"hard,{SAFE}")
        node.run("sh", "-ec", command)
    for node in nodes:
        node.start()
    wait_serving(nodes, 2)

    pretend_mount(second, "hard")
    assert wait_serving(nodes, 1) == {"n1"}
    assert "nfs-options-unsafe" in second.health_codes(own=True) - first.health_codes(own=True)
    assert "set lookupcache=none" in second.run("reghad", "-t").stderr
    assert "Warning: the NFS mount of nas:/export" in second.run("reghactl", "setup", "--yes", "--folder",
                                                                 "/media/registry").stderr
    wait_for("gc to name the other node",
             lambda: "node n2 are unsafe" in first.ctl("gc", check=False).stderr, 60, 0.5)
    wait_for("a dry run", lambda: second.ctl("gc", "--dry-run", check=False).returncode == 0, 60, 0.5)

    pretend_mount(first, "hard")
    wait_for("the code", lambda: "nfs-options-unsafe" in first.health_codes(own=True), 60, 0.2)
    (name,) = wait_serving(nodes, 1)
    sole, standby = nodes if name == "n1" else reversed(nodes)
    sole.ctl("drain", "--force")
    wait_for("the other node to serve", lambda: wait_serving(nodes, 1) == {standby.name}, 60, 0.2)
    sole.ctl("ready")
    assert PushClient(cluster.client, VIP).push("app", "v1", b"layer")
    assert wait_serving(nodes, 1) == {standby.name}
