# SPDX-License-Identifier: GPL-2.0-or-later
"""What a real kubelet needs to run on a machine that shares this host's kernel, without an API server."""
import pathlib
import shlex

# The kubelet sets these unless they have these values. The worker sees them as private files.
HOST_SYSCTLS = {"vm/overcommit_memory": 1, "vm/panic_on_oom": 0, "kernel/panic": 10, "kernel/panic_on_oops": 1,
                "kernel/keys/root_maxkeys": 1000000, "kernel/keys/root_maxbytes": 25000000}
# containerd's stock configuration runs "runc". This one creates no cgroup, and asks for no lower OOM score.
RUNTIME = """#!/usr/bin/python3
import json, os, sys
if "--bundle" in sys.argv:
    path = sys.argv[sys.argv.index("--bundle") + 1] + "/config.json"
    spec = json.load(open(path))
    spec["ociVersion"] = "1.0.2"  # the newest that Debian 12's crun accepts
    spec["process"].pop("oomScoreAdj", None)
    json.dump(spec, open(path, "w"))
os.execv("/usr/bin/crun", ["crun", "--cgroup-manager=disabled", *sys.argv[1:]])
"""
CONFIG = {
    "apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration", "staticPodPath": "/run/pods",
    "containerRuntimeEndpoint": "unix:///run/containerd/containerd.sock", "volumePluginDir": "/run/volume-plugins",
    "enableServer": False, "address": "127.0.0.1", "readOnlyPort": 10255,
    "authentication": {"webhook": {"enabled": False}}, "authorization": {"mode": "AlwaysAllow"},
    # The worker shares the host's kernel, and must not manage its resources.
    "cgroupsPerQOS": False, "enforceNodeAllocatable": [], "failCgroupV1": False, "failSwapOn": False, "oomScoreAdj": 0,
    "makeIPTablesUtilChains": False, "localStorageCapacityIsolation": False, "imageGCHighThresholdPercent": 100,
    "evictionHard": {"memory.available": "1Mi"},
}


def preparation():
    """A bash script that protects the host, and creates /opt/runc and /opt/idle, a program for pods."""
    lines = []
    mounts = [line.split() for line in pathlib.Path("/proc/mounts").read_text().splitlines()]
    for _, path, kind, options, *_ in (mount for mount in mounts if mount[1].startswith("/sys/fs/cgroup")):
        if kind == "cgroup2":
            continue  # anchor.py has mounted it, unless the host has both versions of cgroups, which crun refuses.
        read_only = "" if kind == "tmpfs" else f"; mount -o remount,bind,ro {path}"
        lines.append(f"mkdir -p {path}; mount -t {kind} -o {options.replace('ro,', '')} none {path}{read_only}")
    lines.append("mount -t tmpfs none /var/log; mount -t tmpfs none /var/tmp")
    lines.append("for d in /proc/sys/{fs,kernel,vm}; do mount --bind -o ro $d $d; done")
    for name, value in HOST_SYSCTLS.items():
        lines.append(f"file=$(mktemp); echo {value} >$file; mount --bind $file /proc/sys/{name}")
    lines.append(f"echo {shlex.quote(RUNTIME)} >/opt/runc; chmod +x /opt/runc; ip route add default dev eth0")
    lines.append("cc -static -include unistd.h -x c -o /opt/idle - <<<'int main(void) { return pause(); }'")
    return "\n".join(lines)
