# SPDX-License-Identifier: GPL-2.0-or-later
"""The clients that people have, each on a machine of its own: docker, containerd, and podman's current library.

Debian's packages are unpacked into the cache, not installed: their services would change this host's firewall.
"""
import os
import re
import shutil
import socket
import struct
import subprocess
import tempfile

import golang
from cluster import REGISTRY
from lab import VIP, say
from machine import FOLDER, Machine
from base_machine import PATH
from waiting import wait_for

UNPACKED = golang.FOLDER / "engines"
LIBRARY = "go.podman.io/image/v5@v5.42.1"
PRIVATE_DIRECTORIES = ("/run", "/var/lib", "/opt", "/usr/local/share/ca-certificates")
ENVIRONMENT = {"PATH": f"{UNPACKED}/usr/sbin:{UNPACKED}/usr/bin:{PATH}"}
PORTS = range(40000, 40400)


def unpack(package, program):
    if shutil.which(program, path=f"{UNPACKED}/usr/sbin:{UNPACKED}/usr/bin"):
        return
    say(f"fetching {package}, once")
    UNPACKED.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory() as folder:
        download = ["apt-get", "download", "-qq", "-o", "APT::Sandbox::User=root", package]
        if subprocess.run(download, cwd=folder, check=False).returncode != 0:
            subprocess.run(["apt-get", "update", "-qq"], check=True)
            subprocess.run(download, cwd=folder, check=True)
        subprocess.run(["dpkg-deb", "-x", *os.listdir(folder), UNPACKED], cwd=folder, check=True)


def build_podman_pull():
    if golang.cached("podman_pull"):
        return
    say("building podman's library: some minutes, once")
    with tempfile.TemporaryDirectory() as folder:
        shutil.copy(FOLDER / "podman_pull/main.go", folder)
        golang.run(folder, "mod", "init", "podman_pull")
        golang.run(folder, "get", LIBRARY)
        golang.run(folder, "build", "-mod=mod", "-tags", "containers_image_openpgp", "-o", golang.FOLDER / "podman_pull")


class Engine(Machine):
    def __init__(self, cluster, name, address, daemon, pull, forget):
        super().__init__(name, [["bind", str(cluster.give_etc(name)), "/etc"],
                                *(["tmpfs", path, "mode=755"] for path in PRIVATE_DIRECTORIES)])
        self.address, self._pull, self._forget = address, pull, forget
        self.log = cluster.logs / f"{name}.log"
        cluster.switch_on(cluster.add(self), address)
        if daemon:
            self.spawn(*daemon.split(), log=cluster.logs / f"{name}-daemon.log", environment=ENVIRONMENT)
        wait_for(f"{name} to start", self.forget, 90, every=0.5)

    def forget(self):
        """No image and no layer is here afterwards."""
        return self.run("sh", "-c", self._forget, check=False, environment=ENVIRONMENT).returncode == 0

    def pull(self, image):
        self.log.write_text("")
        return self.spawn(*self._pull.format(f"{REGISTRY}/lab/{image.name}:latest").split(), log=self.log,
                          environment=ENVIRONMENT)

    def connections_at(self, node):
        return node.run("ss", "-HtniO", "state", "established", "dst", self.address).stdout.splitlines()

    def bytes_from(self, node):
        """The most that it has received on one connection to this node."""
        return max(map(int, re.findall(r"bytes_acked:(\d+)", "".join(self.connections_at(node)))), default=0)

    def _ports_at(self, node):
        """None if the node did not serve all the while."""
        with self.inside_network():
            sockets = {port: socket.socket() for port in PORTS}
        for port, each in sockets.items():
            each.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            each.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            try:
                each.bind(("", port))
                each.connect((VIP, 5000))
            except OSError:
                continue  # a former pull still has the port
        there = {int(line.split()[3].rpartition(":")[2]) for line in self.connections_at(node)}
        for each in sockets.values():
            each.close()
        return there if len(there) > len(PORTS) // 6 else None

    def aim_at(self, node):
        """From now on its connections come from ports that the hash gives to this node, while that serves."""
        there = wait_for(f"ports that lead to {node.name}", lambda: self._ports_at(node), 60, every=0.5)
        others = ",".join(str(port) for port in PORTS if port not in there)
        self.run("sysctl", "-q", f"net.ipv4.ip_local_port_range={PORTS[0]} {PORTS[-1]}",
                 f"net.ipv4.ip_local_reserved_ports={others}")


def start_containerd(cluster):
    unpack("containerd", "containerd")
    return Engine(cluster, "containerd", "192.0.2.202", "containerd", "ctr content fetch --plain-http {}",
                  "ctr version && ctr images ls -q | xargs -r ctr images rm --sync")


def start(cluster):
    containerd = start_containerd(cluster)  # dockerd needs its programs, too
    unpack("docker.io", "dockerd")
    unpack("runc", "runc")
    build_podman_pull()
    return [
        Engine(cluster, "docker", "192.0.2.201",
               "dockerd --storage-driver=vfs --bridge=none --iptables=false --ip6tables=false --ip-forward=false "
               f"--insecure-registry {REGISTRY}", "docker pull {}", "docker image prune -af"),
        containerd,
        Engine(cluster, "podman", "192.0.2.203", None, f"{golang.FOLDER}/podman_pull {{}} /run/image",
               "rm -rf /run/image"),
    ]
