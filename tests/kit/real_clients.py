# SPDX-License-Identifier: GPL-2.0-or-later
"""Six real clients of a `DefaultCluster`, each on a machine of its own, set up by the guide's client commands."""
import itertools
import json
import re

import client_programs
import engines
import images
from base_machine import PATH
from cluster import REGISTRY
from default_cluster import USER
from registry_client import authorization
from waiting import LabError, wait_for

CA_FILE = f"/etc/containers/certs.d/{REGISTRY}/ca.crt"
AUTH_FILE = "/run/auth/config.json"
CTR_OPTIONS = f"--hosts-dir /etc/containerd/certs.d --user {USER}:$PASSWORD"
PODMAN = "podman --storage-driver=vfs --cgroup-manager=cgroupfs --events-backend=none"
REFUSAL = re.compile(r"denied|authoriz|authentication required|invalid username|\b40[13]\b", re.I)
BUILD = "buildctl build --frontend dockerfile.v0 --local context=$WORK --local dockerfile=$WORK --output"

# The daemon, a command that works once it is up, the preparation of a push, the push and the pull.
# $IMAGE is the name in the registry, $LAYOUT an OCI layout, $LAYER its layer, and $WORK an empty directory.
CLIENTS = {
    "docker": ("dockerd --storage-driver=vfs --bridge=none --iptables=false --ip6tables=false --ip-forward=false",
               "docker info", "docker import $LAYER $IMAGE", "docker push $IMAGE", "docker pull $IMAGE"),
    "containerd": ("containerd", "ctr version",
                   "skopeo copy -q oci:$LAYOUT docker-archive:$WORK/a.tar:$IMAGE && "
                   "ctr images import --local --no-unpack $WORK/a.tar",
                   f"ctr images push --local {CTR_OPTIONS} $IMAGE", f"ctr content fetch {CTR_OPTIONS} $IMAGE"),
    "buildkit": ("buildkitd --oci-worker-snapshotter=native --oci-worker-net=host --containerd-worker=false",
                 "buildctl debug workers",
                 "cp $LAYER $WORK/data && printf 'FROM scratch\\nCOPY data /\\n' >$WORK/Dockerfile",
                 f"{BUILD} type=image,name=$IMAGE,push=true",
                 f"echo FROM $IMAGE >$WORK/Dockerfile && {BUILD} type=oci,dest=$WORK/a.tar"),
    "podman": (None, "true", f"{PODMAN} import $LAYER $IMAGE", f"{PODMAN} push $IMAGE", f"{PODMAN} pull $IMAGE"),
    "skopeo": (None, "true", "true", "skopeo copy oci:$LAYOUT docker://$IMAGE",
               "skopeo copy docker://$IMAGE dir:$WORK"),
    "crane": (None, "true", "true", "crane push $LAYOUT $IMAGE", "crane pull $IMAGE $WORK/a.tar"),
}


def search_path(name):
    """Debian's dockerd needs Debian's containerd."""
    if name == "docker":
        for package, program in (("containerd", "containerd"), ("docker.io", "dockerd"), ("runc", "runc")):
            engines.unpack(package, program)
        return engines.ENVIRONMENT["PATH"]
    if name == "buildkit":
        return f"{client_programs.build(*client_programs.BUILDKIT)}:{search_path('docker')}"
    if name == "containerd":
        return f"{client_programs.build(*client_programs.CONTAINERD)}:{PATH}"
    return f"{client_programs.find_crane()}:{PATH}" if name == "crane" else PATH


class ClientMachine(engines.Engine):
    """A machine that trusts the cluster's CA and has a login."""

    def __init__(self, cluster, name, address, path):
        super().__init__(cluster, name, address, daemon=None, pull=None, forget="true")
        self.cluster = cluster
        self.environment = {"PATH": path, "HOME": "/run", "PASSWORD": cluster.password, "SSL_CERT_FILE": CA_FILE,
                            "REGISTRY_AUTH_FILE": AUTH_FILE, "DOCKER_CONFIG": "/run/auth", "TMPDIR": "/opt"}
        commands = cluster.nodes[0].ctl_json("certificate", "ca")["instructions"].splitlines()
        self.shell("rm -f /etc/ca-certificates/update.d/*")  # These hooks write outside /etc.
        self.shell("\n".join(line for line in commands if "docker login" not in line))
        login = {"auths": {REGISTRY: {"auth": authorization(cluster.api.login)["Authorization"].split()[1]}}}
        self.shell(f"mkdir /run/auth && cat >{AUTH_FILE}", text_in=json.dumps(login))

    def shell(self, script, **options):
        return self.run("bash", "-ec", script, environment=self.environment, seconds=120, **options)

    def start_daemon(self, command, check):
        self.spawn("bash", "-c", f"exec {command}", environment=self.environment,
                   log=self.cluster.logs / f"{self.name}-daemon.log")
        wait_for(command, lambda: self.shell(check, check=False).returncode == 0, 120, every=0.5)

    def limit(self, kbit):
        """Limits both directions of the link; None lifts the limit."""
        for machine, device in ((self, "eth0"), (self.cluster.switch, self.name)):
            queue = f"tbf rate {kbit}kbit burst 16kb latency 300ms" if kbit else "pfifo"
            machine.run("tc", "qdisc", "replace", "dev", device, "root", *queue.split())


class RealClient(ClientMachine):
    def __init__(self, cluster, name):
        super().__init__(cluster, name, f"192.0.2.{201 + list(CLIENTS).index(name)}", search_path(name))
        daemon, check, self._prepare, self._push, self._pull = CLIENTS[name]
        self._numbers = itertools.count()
        if daemon:
            self.start_daemon(daemon, check)

    def _variables(self, image):
        work = f"/opt/{next(self._numbers)}"
        layer = image.folder / "blobs/sha256" / max(image.blobs, key=image.blobs.get)
        return f"mkdir -p {work}; WORK={work} LAYOUT={image.folder} LAYER={layer} IMAGE={REGISTRY}/{image.name}:1; "

    def prepare(self, layer_bytes):
        """Makes a new image to push, and puts another one into the registry. Returns the two commands."""
        pushed, pulled = (images.make(self.cluster.shared, f"{self.name}{next(self._numbers)}", [layer_bytes])
                          for _ in range(2))
        variables = self._variables(pushed)
        self.shell(variables + self._prepare)
        self.shell(self._variables(pulled) + CLIENTS["skopeo"][3])
        return {"pull": self._variables(pulled) + self._pull, "push": variables + self._push}

    def begin(self, kind, script):
        log = self.cluster.logs / f"{self.name}-{kind}.log"
        log.write_text("")
        process = self.spawn("bash", "-ec", script, environment=self.environment, log=log)
        process.log = log
        return process

    def is_transferring(self, node, processes):
        """Whether a download and an upload with this node are under way."""
        for process in processes:
            if process.poll() is not None:
                raise LabError(f"{self.name} ended early: {process.log.read_text()[-600:]}")
        counters = dict.fromkeys(("bytes_acked", "bytes_received"), 0)
        for word in " ".join(self.connections_at(node)).split():
            name, _, value = word.partition(":")
            if name in counters:
                counters[name] = max(counters[name], int(value))
        return min(counters.values()) > 40_000
