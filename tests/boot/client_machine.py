# SPDX-License-Identifier: GPL-2.0-or-later
"""A fresh machine beside a booted cluster, and the job that each real client does on it.

The machine runs this host's programs, with its own network, processes, /etc, trust store and home directory.
"""

import contextlib
import functools
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile

import client_programs
import engines
import kernel
import kubelet
import real_clients
from base_machine import BaseMachine
from boot.nspawn_machine import NUMBERS
from boot.run import expect
from paths import ROOT
from processes import run
from waiting import LabError, wait_for

PRIVATE_DIRECTORIES = ("/run", "/opt", "/var/lib", "/var/log", "/var/tmp", "/usr/local/share/ca-certificates")
DOCKERD = "dockerd --storage-driver=vfs --bridge=none --iptables=false --ip6tables=false --ip-forward=false"
PODMAN = "podman --storage-driver=vfs --cgroup-manager=cgroupfs --events-backend=none"

# A job starts in an empty directory. $BASE is a new image with the file /data and one package, and $NEW an unused name.
# The options of cosign and syft only keep them from contacting public services.
JOBS = {
    "crane": 'crane copy $BASE $NEW; test "$(crane export $NEW - | tar -xO data)" = $BASE',
    "docker": "docker pull $BASE; docker tag $BASE $NEW; docker push $NEW",
    "build": "echo FROM $BASE >Dockerfile; DOCKER_BUILDKIT=1 docker build --output out .; grep $BASE out/data",
    "buildx": "echo FROM $BASE >Dockerfile; docker-buildx build --push --tag $NEW .; crane digest $NEW",
    "podman": f"{PODMAN} pull $BASE; {PODMAN} push $BASE $NEW",
    "skopeo": "skopeo copy docker://$BASE dir:image; skopeo copy dir:image docker://$NEW",
    "helm": """helm create chart; helm package chart; helm push chart-0.1.0.tgz oci://$REGISTRY/charts
        mkdir out; helm pull -d out oci://$REGISTRY/charts/chart --version 0.1.0; cmp chart-0.1.0.tgz out/*""",
    "oras": "head -c 3M /dev/urandom >file; oras push $NEW file; oras pull --output out $NEW; cmp file out/file",
    "cosign": """export COSIGN_PASSWORD=; cosign generate-key-pair; image=$(crane digest --full-ref $BASE)
        cosign signing-config create --out signing.json; cosign trusted-root create --out root.json
        cosign sign --yes --key cosign.key --signing-config signing.json --trusted-root root.json $image
        cosign verify --key cosign.pub --trusted-root root.json --insecure-ignore-tlog $image""",
    "syft": "SYFT_CHECK_FOR_APP_UPDATE=false syft scan registry:$BASE | grep 'hello *1.0'",
    "containerd": """ctr images pull --user admin:$PASSWORD $BASE; ctr images tag $BASE $NEW
        ctr images push --user admin:$PASSWORD $NEW""",
}
PUSH_BASE = r"""mkdir -p base/var/lib/dpkg; echo $BASE >base/data; [ ! -e /opt/idle ] || cp /opt/idle base
    printf 'Package: hello\nStatus: install ok installed\nVersion: 1.0\n\n' >base/var/lib/dpkg/status
    tar -C base -cf base.tar $(ls base); docker import --change 'CMD ["/idle"]' base.tar $BASE
    docker push $BASE; docker rmi $BASE; rm -r base base.tar"""


def fetch(package, program):
    return str(client_programs.fetch(package, program))


@functools.cache
def find_basic_programs():
    """The search path for docker and crane."""
    crane = str(client_programs.find_crane())
    return real_clients.search_path("docker") + ":" + crane


@functools.cache
def find_all_programs():
    """The search path for all clients and nginx, in which containerd 2 precedes docker's containerd."""
    engines.unpack("nginx", "nginx")
    containerd = str(client_programs.build(*client_programs.CONTAINERD))
    directories = [fetch(name, name) for name in ("docker-buildx", "oras", "cosign", "syft")]
    directories += [fetch("kubernetes-helm", "helm"), fetch("kubernetes-node", "kubelet")]
    return ":".join(["/opt", containerd, find_basic_programs(), *directories])


def printed_commands(node):
    return re.search(r"On each client, paste:\n\n(.*?docker login [^\n]*)", node.shell("reghactl setup --yes"), re.S)[1]


class FreshMachine(BaseMachine, contextlib.ExitStack):
    def __init__(self, path):
        super().__init__()
        self.environment = {"PATH": path, "HOME": "/opt/home", "TMPDIR": "/var/tmp"}
        self.timeout_s = 300

    def start(self, lan, address):
        self.name = name = f"rgclient{os.getpid()}-{next(NUMBERS)}"
        self.directory = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(prefix="regha-client-")))
        run("cp", "-a", "/etc", self.directory)
        mounts = [["tmpfs", path, "mode=755"] for path in PRIVATE_DIRECTORIES]
        mounts.append(["bind", f"{self.directory}/etc", "/etc"])
        words = [sys.executable, "-B", ROOT / "tests/kit/anchor.py", str(os.getpid()), name, json.dumps(mounts)]
        anchor = self.enter_context(subprocess.Popen(words, stdout=subprocess.PIPE, start_new_session=True))
        self.callback(anchor.kill)
        self.pid = int(anchor.stdout.readline())
        run("ip", "netns", "attach", name, self.pid)
        self.callback(run, "ip", "netns", "del", name)
        lan.plug(name)
        self.shell(f"""mkdir $HOME; ip link set lo up; ip address add {address}/24 dev eth0; ip link set eth0 up
            cd /etc; rm -rf hosts resolv.conf docker containerd containers/certs.d ca-certificates/update.d/*
            echo 127.0.0.1 localhost {name} >hosts; echo nameserver 127.0.0.1 >resolv.conf""")
        return self

    def enter(self, *argv):
        return ["nsenter", "-t", str(self.pid), "-m", "-u", "-i", "-n", "-p", *argv]

    def inside_network(self):
        return kernel.inside_network(self.pid)

    def try_shell(self, script, text_in=""):
        """Returns the exit status and the output."""
        words = ("bash", "-eo", "pipefail", "-c", script)
        return self.output(*words, text_in=text_in, environment=self.environment, seconds=self.timeout_s)

    def shell(self, script, text_in=""):
        status, output = self.try_shell(script, text_in)
        expect(status == 0, f"{script.strip()[:300]}: status {status}: {output[-1500:]}")
        return output

    def write(self, path, text):
        self.shell(f"install -D -m 644 /dev/stdin /run/new; mkdir -p $(dirname {path}); mv /run/new {path}", text)

    def wait_for(self, what, condition):
        try:
            wait_for(what, condition, 120, 0.3)
        except LabError as error:
            raise LabError(f"{error}: {self.shell('tail -c 3000 /run/daemons.log')}") from None

    def start_daemon(self, command, check):
        self.shell(f"{command} </dev/null >>/run/daemons.log 2>&1 &")
        self.wait_for(command, lambda: self.try_shell(check)[0] == 0)


class ClientMachine(FreshMachine):
    def start_docker(self):
        self.start_daemon(f"PATH={find_basic_programs()} {DOCKERD}", "docker version")

    def paste(self, commands, password):
        """Runs the printed commands as the user admin. Later commands get the variables that they export."""
        self.environment |= {"REGISTRY": commands.split()[-1], "PASSWORD": password}
        self.environment |= re.findall(r"^export (\w+)=(.*)", commands, re.M)
        preparation, _, login = commands.rpartition("\n")
        login = login.replace("--username USER", "--username admin --password-stdin")
        self.shell(preparation)
        # dockerd caches /etc/hosts for 5 s, which pass while a person enters the password.
        self.wait_for(login, lambda: self.try_shell(login, password)[0] == 0)

    def run_job(self, script):
        repository = f"{self.environment['REGISTRY']}/job{next(NUMBERS)}"
        self.environment |= {"BASE": f"{repository}/base:1", "NEW": f"{repository}/new:1"}
        self.shell(f"cd $(mktemp -d); {PUSH_BASE}")
        return self.shell(f"cd $(mktemp -d); {script}")

    def start_containerd(self):
        """With its default configuration."""
        self.shell(kubelet.preparation())
        self.start_daemon("containerd", "ctr --connect-timeout 1s version")

    def run_pod(self):
        """The kubelet takes the login from docker's file. The sandbox's image is made here, and not pulled."""
        sandbox = re.search(r"registry\.k8s\.io/pause:[\d.]+", self.shell("containerd config dump"))[0]
        self.run_job(f"""tar -C /opt -c idle | docker import --change 'CMD ["/idle"]' - {sandbox}
            docker save -o sandbox.tar {sandbox}; ctr --namespace k8s.io images import sandbox.tar""")
        spec = {"hostNetwork": True, "containers": [{"name": "app", "image": self.environment["BASE"]}]}
        pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "app"}, "spec": spec}
        self.write("/run/pods/app.json", json.dumps(pod))
        self.write("/run/kubelet.json", json.dumps(kubelet.CONFIG))
        self.start_daemon("kubelet --config /run/kubelet.json", 'curl -s 127.0.0.1:10255/pods | grep "running.:"')


class DockerMachine(ClientMachine):
    """Pushes and pulls tags of docker/app. Those methods return the image's ID."""

    def __init__(self):
        super().__init__(find_basic_programs())

    def push_new(self, tag):
        image = f"$REGISTRY/docker/app:{tag}"
        image_id = self.shell(f"cd /opt; head -c 2M /dev/urandom >data; tar -c data | docker import - {image}")
        self.shell(f"docker push {image}")
        return image_id

    def pull(self, tag):
        image = f"$REGISTRY/docker/app:{tag}"
        self.shell(f"docker image prune --all --force; docker pull {image}")
        return self.shell("docker image inspect --format '{{.Id}}' " + image)

    def check(self):
        """Pulls the tag `first`, and a new image after its push."""
        self.pull("first")
        tag = f"v{next(NUMBERS)}"
        expect(self.push_new(tag) == self.pull(tag), f"docker has pulled a wrong image as {tag}")
