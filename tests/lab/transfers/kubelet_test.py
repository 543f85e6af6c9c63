# SPDX-License-Identifier: GPL-2.0-or-later
"""A real kubelet with containerd 2 starts pods by the Kubernetes recipe of regha-install(7).

There is no API server, so the pods are static, and the kubelet's own login file replaces the pull secret.
"""
import json
import re

import pytest

import client_programs
import guide
import kubelet
from base_machine import PATH
from cluster import REGISTRY
from default_cluster import RolesCluster
from real_clients import ClientMachine
from waiting import LabError, wait_for

pytestmark = [pytest.mark.long, pytest.mark.steps, pytest.mark.cluster(make=RolesCluster)]


class Worker(ClientMachine):
    def __init__(self, cluster):
        programs = (client_programs.build(*client_programs.CONTAINERD),
                    client_programs.fetch("kubernetes-node", "kubelet"))
        super().__init__(cluster, "worker", "192.0.2.210", f"/opt:{programs[0]}:{programs[1]}:{PATH}")
        del self.environment["SSL_CERT_FILE"]  # only the recipe makes containerd trust the CA
        self.shell(kubelet.preparation())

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
        self.shell("mkdir /run/pods /var/lib/kubelet; cat >/run/kubelet.json", text_in=json.dumps(kubelet.CONFIG))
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
