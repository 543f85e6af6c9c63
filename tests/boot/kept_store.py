#!/usr/bin/env tests/python
# SPDX-License-Identifier: GPL-2.0-or-later
"""Records the disks of a release's recommended cluster, once: kept_store.py BUILD tests/kept/COMMIT PART..., as root.

Each node's archive has what setup, regha and the created Garage have stored. kept_store_test.py boots from the part
"store", and kept_unfinished_test.py from "adoption", "move" and "rebuild".
"""

import functools
import json
import lzma
import pathlib
import socket
import ssl
import sys

import registry
import upstream
from boot.operate import REGHA_CONF
from boot.recommended import (
    ADDRESSES,
    CLIENT_ADDRESS,
    COMMAND_TIMEOUT_S,
    DIRECTORY,
    FIRST_NODES,
    VIP,
    Node,
    RecommendedCluster,
)
from boot.traffic import in_namespace
from oci import make_image
from registry_client import RegistryClient
from waiting import wait_for

OLD_DIRECTORY, BACKUP, SITE_CERTIFICATE = "/var/lib/docker-registry", "/srv/backup", "/etc/ssl/site.crt"
PATHS = (
    f"etc/regha etc/docker/registry var/lib/regha* etc/garage.toml {DIRECTORY[1:]} etc/systemd/system/garage.service* "
    "etc/systemd/system/*.wants/garage.service etc/systemd/system/*.wants/regha* etc/systemd/system/regha* "
    f"etc/ssl/site.* {OLD_DIRECTORY[1:]} {BACKUP[1:]}"
)
REPOSITORY, TAG = "team/app", "v1"
UPSTREAM_PORT = 6080

NODES = ",".join(f"{name}={ADDRESSES[name]}" for name in FIRST_NODES)
ADOPT = f"reghactl setup --yes --recommended --adopt --address {VIP} --nodes {NODES} --create-store {DIRECTORY}"
MOVE = f"reghactl setup --yes --move --create-store {DIRECTORY}"
OLD_PASSWORD, OLD_USERS = "old$ecret", "admin:$2b$05$bpY7SyQMyDZQaZzxN.ba4eH8Ay87fQyyQNWAZLedJmqVovK0wSHl.\n"


def boot_from(node: Node, part: pathlib.Path) -> None:
    node.path("/root/disk.tar").write_bytes(lzma.decompress((part / f"{node.node_name}.tar.xz").read_bytes()))
    node.shell("id garage || useradd --system --user-group garage; tar -xf disk.tar -C /")
    node.shut_down()
    node.power_on()


def name_former_program(node: Node) -> None:
    """The upgrade step of NEWS.md, which no package has demanded here. It also works after the upgrade."""
    if "command = " not in node.read(REGHA_CONF):
        command = f'command = ( "{registry.PROGRAMS[2]}", "serve", "{{bundle}}/registry.yml" );'
        node.edit(REGHA_CONF, r"\bconfig = ", rf"{command} \g<0>")
        wait_for("the edit", lambda: node.try_shell("reghactl apply")[0] == 0, 180, 1)


def renew_certificate(node: Node) -> None:
    """The kept certificate expires. regha may be renewing it at this moment."""
    wait_for("a valid certificate", lambda: node.try_shell("reghactl certificate renew --if-due")[0] == 0, 180, 1)


def log_in_as_before_adoption(cluster: RecommendedCluster, address: str) -> None:
    tls = ssl.create_default_context(cadata=cluster.nodes["n1"].read(SITE_CERTIFICATE))
    cluster.client = RegistryClient(cluster.lan.name, f"{address}:5000", tls, ("admin", OLD_PASSWORD))


def push(cluster: RecommendedCluster, target: pathlib.Path) -> None:
    image = make_image("kept", layer_bytes=4000)
    cluster.client.push(REPOSITORY, TAG, image)
    (target / "digest").write_text(f"{image.digest}\n")
    (target / "password").write_text(f"{cluster.client.login[1]}\n")


def make_upstream(cluster: RecommendedCluster) -> upstream.Upstream:
    listen = functools.partial(in_namespace, cluster.lan.name, socket.create_server)
    return upstream.Upstream(listen, (CLIENT_ADDRESS, UPSTREAM_PORT), layer_bytes=64)


def pull_from_cache(cluster: RecommendedCluster, source: upstream.Upstream, part: pathlib.Path) -> None:
    authority = (part / "cache-url").read_text().strip().removeprefix("https://")

    def get(path: str, headers: dict) -> bytes:
        return cluster.client.using(host=authority).send("GET", path, headers=headers).body

    cluster.on_all(lambda node: node.shell("reghactl -t 90s wait 90s ready hub"))
    source.pull(get, TAG)


def prepare_store(cluster: RecommendedCluster, target: pathlib.Path) -> None:
    push(cluster.create(), target)
    add = f"reghactl -j cache add hub http://{CLIENT_ADDRESS}:{UPSTREAM_PORT} --size 1G"
    with make_upstream(cluster).start() as source:
        url = json.loads(cluster.members[0].run(*add.split(), seconds=COMMAND_TIMEOUT_S))["url"]
        (target / "cache-url").write_text(f"{url}\n")
        pull_from_cache(cluster, source, target)


def prepare_adoption(cluster: RecommendedCluster, target: pathlib.Path) -> None:
    """n1 has taken a docker-registry over, and no other node has joined."""
    cluster.boot("n1")
    (node,) = cluster.members = [cluster.nodes["n1"]]
    tls = f"  tls:\\n    certificate: {SITE_CERTIFICATE}\\n    key: /etc/ssl/site.key"
    node.write("/etc/docker/registry/htpasswd", OLD_USERS)
    node.shell(
        f"sed -i 's|path: /etc/docker/registry$|&/htpasswd|; s|^http:|&\\n{tls}|' /etc/docker/registry/config.yml\n"
        "openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=site -days 36500 "
        f"-keyout /etc/ssl/site.key -out {SITE_CERTIFICATE} -addext subjectAltName=IP:{node.address},IP:{VIP}\n"
        "chown docker-registry /etc/ssl/site.key\n"
        "systemctl unmask docker-registry; systemctl enable --now docker-registry"
    )
    wait_for("the old registry", lambda: node.shell("ss -Hltn sport 5000"), 60, 0.2)
    log_in_as_before_adoption(cluster, node.address)
    push(cluster, target)
    node.shell(ADOPT)


def prepare_move(cluster: RecommendedCluster, target: pathlib.Path) -> None:
    """One machine has grown to three. Setup is killed when it switches to the new Garage."""
    cluster.boot(*FIRST_NODES)
    (first,) = cluster.members = [cluster.nodes["n1"]]
    setup = f"reghactl setup --yes --recommended -j --address {VIP} --nodes n1={first.address} --folder {OLD_DIRECTORY}"
    cluster.log_in(json.loads(first.run(*setup.split(), seconds=COMMAND_TIMEOUT_S))["password"])
    push(cluster, target)
    first.shell(MOVE)
    for name in FIRST_NODES[1:]:
        cluster.paste_join_line(first.shell(f"reghactl node add {name} {ADDRESSES[name]}"), name)
    first.shell(f"touch move.log; systemd-run --unit=move --property=StandardOutput=file:/root/move.log {MOVE}")
    wait_for("the switch", lambda: "Switching to" in first.read("/root/move.log"), 300)
    first.shell("systemctl kill --kill-who=main --signal=KILL move")


def prepare_rebuild(cluster: RecommendedCluster, target: pathlib.Path) -> None:
    """All machines were lost. n1 has the configuration from the backup again, and no other node has joined."""
    push(cluster.create(), target)
    first = cluster.nodes["n1"]
    first.shell(f"mkdir {BACKUP}; mount --bind {BACKUP} {BACKUP}")
    key = json.loads(first.run("reghactl", "-j", "backup", "init", BACKUP, seconds=COMMAND_TIMEOUT_S))["recovery_key"]
    (target / "recovery-key").write_text(f"{key}\n")
    first.shell("reghactl backup")
    cluster.on_all(Node.cut_power)
    cluster.members = [first]
    first.reinstall()
    first.power_on()
    first.shell(f"reghactl setup --yes --restore {BACKUP} <<<{key}")


PARTS = {"store": prepare_store, "adoption": prepare_adoption, "move": prepare_move, "rebuild": prepare_rebuild}


def record(build: pathlib.Path, target: pathlib.Path) -> None:
    target.mkdir()
    with RecommendedCluster(build) as cluster:
        PARTS[target.name](cluster, target)
        cluster.on_all(lambda node: node.shell("systemctl stop reghad"))
        cluster.on_all(lambda node: node.shell("systemctl stop garage"))
        excluded = f"--exclude lost+found --exclude '{DIRECTORY[1:]}*/snapshots'"
        for node in cluster.members:
            node.shell(f"cd /; tar -cf /root/disk.tar --ignore-failed-read {excluded} {PATHS}")
            (target / f"{node.node_name}.tar.xz").write_bytes(lzma.compress(node.path("/root/disk.tar").read_bytes()))


if __name__ == "__main__":
    if len(sys.argv) < 4 or not PARTS.keys() >= set(sys.argv[3:]):
        sys.exit(__doc__)
    for part in sys.argv[3:]:
        record(pathlib.Path(sys.argv[1]).resolve(), pathlib.Path(sys.argv[2], part))
