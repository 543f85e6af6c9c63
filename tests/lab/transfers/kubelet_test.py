# SPDX-License-Identifier: GPL-2.0-or-later
"""A real kubelet with containerd 2 starts pods by the Kubernetes recipe of regha-install(7).

There is no API server, so the pods are static, and the kubelet's own login file replaces the pull secret.
"""
import json
import pathlib
import re

import pytest

import client_programs
import guide
from cluster import REGISTRY
from default_cluster import RolesCluster
from machine import PATH, LabError, wait_for
from real_clients import ClientMachine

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
KUBELET_CONFIG = {
    "apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration", "staticPodPath": "/run/pods",
    "containerRuntimeEndpoint": "unix:///run/containerd/containerd.sock", "volumePluginDir": "/run/volume-plugins",
    "enableServer": False, "address": "127.0.0.1", "readOnlyPort": 10255,
    "authentication": {"webhook": {"enabled": False}}, "authorization": {"mode": "AlwaysAllow"},
    # The worker shares the host's kernel, and must not manage its resources.
    "cgroupsPerQOS": False, "enforceNodeAllocatable": [], "failCgroupV1": False, "failSwapOn": False, "oomScoreAdj": 0,
    "makeIPTablesUtilChains": False, "localStorageCapacityIsolation": False, "imageGCHighThresholdPercent": 100,
    "evictionHard": {"memory.available": "1Mi"},
}

pytestmark = [pytest.mark.long, pytest.mark.steps, pytest.mark.cluster(make=RolesCluster)]


class Worker(ClientMachine):
    def __init__(self, cluster):
        programs = (client_programs.build(*client_programs.CONTAINERD),
                    client_programs.fetch("kubernetes-node", "kubelet"))
        super().__init__(cluster, "worker", "192.0.2.210", f"/opt:{programs[0]}:{programs[1]}:{PATH}")
        del self.environment["SSL_CERT_FILE"]  # only the recipe makes containerd trust the CA
        self._protect_host()
        self.shell("cat >/opt/runc; chmod +x /opt/runc; ip route add default dev eth0", text_in=RUNTIME)
        self.shell("cc -static -x c -o /opt/idle -", text_in="#include <unistd.h>\nint main(void) { return pause(); }")

    def _protect_host(self):
        mounts = [line.split() for line in pathlib.Path("/proc/mounts").read_text().splitlines()]
        for _, path, kind, options, *_ in (mount for mount in mounts if mount[1].startswith("/sys/fs/cgroup")):
            if kind == "cgroup2" and path != "/sys/fs/cgroup":
                continue  # crun refuses to run if it sees both versions of cgroups
            read_only = "" if kind == "tmpfs" else f"; mount -o remount,bind,ro {path}"
            self.shell(f"mkdir -p {path}; mount -t {kind} -o {options.replace('ro,', '')} none {path}{read_only}")
        self.shell("mount -t tmpfs none /var/log; mount -t tmpfs none /var/tmp; "
                   "for d in /proc/sys/{fs,kernel,vm}; do mount --bind -o ro $d $d; done")
        for name, value in HOST_SYSCTLS.items():
            self.shell(f"file=$(mktemp); echo {value} >$file; mount --bind $file /proc/sys/{name}")

    def build_image(self, name, megabytes):
        """Writes /opt/image.tar, an image that does nothing."""
        podman = "podman --storage-driver=vfs --cgroup-manager=cgroupfs --events-backend=none"
        self.shell(f"cd /opt; head -c {megabytes}M /dev/urandom >data; tar -cf root.tar idle data; rm -f image.tar; "
                   f"""{podman} import --change 'CMD ["/idle"]' root.tar {name}; """
                   f"{podman} save -o image.tar {name}")

    def push_image(self, name, megabytes):
        self.build_image(f"{REGISTRY}/{name}", megabytes)
        self.shell(f"skopeo copy docker-archive:/opt/image.tar docker://{REGISTRY}/{name}")

    def follow_the_recipe(self):
        self.shell("mkdir -p /etc/containerd; containerd config default >/etc/containerd/config.toml")
        self.shell("systemctl() { :; }\n" + guide.blocks("Kubernetes")[0])
        self.start_daemon("containerd", "ctr version")
        sandbox = re.search(r"registry\.k8s\.io/pause:[\d.]+", self.shell("containerd config dump").stdout)[0]
        self.build_image(sandbox, 0)
        self.shell("ctr --namespace k8s.io images import /opt/image.tar")
        self.shell("mkdir /run/pods /var/lib/kubelet; cat >/run/kubelet.json", text_in=json.dumps(KUBELET_CONFIG))
        output = self.cluster.nodes[0].run("sh", "-ec", guide.blocks("Kubernetes")[1], seconds=180).stdout
        user, password = re.search(r"^Password of (\S+) .*: (\S+)$", output, re.M).groups()
        login = "--authfile /var/lib/kubelet/config.json"
        self.shell(f"skopeo login {login} --username {user} --password-stdin {REGISTRY}", text_in=password)
        push = self.shell(f"skopeo copy {login} docker-archive:/opt/image.tar docker://{REGISTRY}/small", check=False)
        assert "denied" in push.stderr, f"the pull secret can push: {push.stderr}"
        self.start_daemon("kubelet --config /run/kubelet.json", "curl -f http://127.0.0.1:10255/pods")

    def create_pod(self, name):
        pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name},
               "spec": {"hostNetwork": True, "containers": [{"name": name, "image": f"{REGISTRY}/{name}"}]}}
        self.shell(f"cat >/run/pod; mv /run/pod /run/pods/{name}.json", text_in=json.dumps(pod))

    def wait_running(self, name):
        def is_running():
            pods = json.loads(self.shell("curl -f http://127.0.0.1:10255/pods").stdout)["items"] or []
            return any(status["name"] == name and "running" in status["state"]
                       for pod in pods for status in pod["status"].get("containerStatuses", []))
        try:
            wait_for(f"the pod {name}", is_running, 120, every=0.5)
        except LabError:
            print((self.cluster.logs / "worker-daemon.log").read_text()[-3000:])
            raise


def test_pod_starts(cluster):
    cluster.worker = worker = Worker(cluster)
    worker.push_image("small", 1)
    worker.follow_the_recipe()
    worker.create_pod("small")
    worker.wait_running("small")


def test_pod_starts_across_a_power_failure(cluster):
    worker = cluster.worker
    worker.push_image("large", 20)
    worker.limit(4000)
    worker.create_pod("large")
    victim = wait_for("the download", lambda: next(
        (node for node in cluster.nodes if worker.bytes_from(node) > 2_000_000), None), 120, every=0.2)
    role = "Active" if victim.holds_vip() else "Backup"
    victim.power_off()
    worker.limit(None)
    worker.wait_running("large")
    return f"the {role} node that sent the layer lost power"
