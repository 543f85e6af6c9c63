# SPDX-License-Identifier: GPL-2.0-or-later
"""Two caches on the recommended cluster: of a stand-in for Docker Hub, and of a regha registry with roles."""

import concurrent.futures
import functools
import json
import os
import re
import socket
import tempfile
import time

import pytest

import guide
import upstream
from boot.client_machine import PODMAN, ClientMachine, find_all_programs
from boot.operate import REGHA_CONF, blocks, follow, printed_password, printed_recovery_key, under_load
from boot.recommended import CLIENT_ADDRESS, VIP
from boot.traffic import in_namespace
from processes import run
from waiting import wait_for

HUB = "registry-1.docker.io"  # /etc/hosts of each machine keeps this name within the test's network.
IMAGE = "docker.io/library/app"
# Unlike Kubernetes, ctr would also fetch the manifests of all other platforms.
CTR_PULL = "ctr images pull --skip-metadata --hosts-dir /etc/containerd/certs.d"
TAGS = "abcde"
LIMIT_MIB = 12

pytestmark = pytest.mark.long


@pytest.fixture(scope="module")
def cluster(open_cluster):
    find_all_programs()
    with (
        tempfile.TemporaryDirectory(prefix="regha-backup-") as backup,
        open_cluster(nspawn_options=[f"--bind={backup}:/srv/backup"]) as cluster,
    ):
        yield cluster.create()


@pytest.fixture(scope="module")
def hub(cluster, tmp_path_factory):
    node, listen = cluster.members[0], functools.partial(in_namespace, cluster.lan.name, socket.create_server)
    with upstream.Upstream(listen, (CLIENT_ADDRESS, 443)) as hub:
        node.write("/root/hub.crt", hub.use_tls(tmp_path_factory.mktemp("hub"), f"DNS:{HUB}").read_text())
        hub.start()
        cluster.on_all(lambda member: member.shell(f"echo {CLIENT_ADDRESS} {HUB} >>/etc/hosts"))
        command = guide.blocks("MIRROR")[0].replace("100G", f"{LIMIT_MIB}M --upstream-ca hub.crt")
        hub.printed = node.shell(command)
        yield hub


@pytest.fixture(scope="module")
def client(cluster, hub):
    """Cannot reach the upstream itself."""
    with ClientMachine(find_all_programs()) as client:
        client.start(cluster.lan, "10.0.0.201").shell(f"echo 127.0.0.1 {HUB} >>/etc/hosts")
        client.shell(hub.printed.partition("On each client:")[2])
        client.write("/etc/docker/daemon.json", re.search(r'\{ "registry-mirrors.*', hub.printed)[0])
        client.start_docker()
        client.start_containerd()
        yield client


def get(cluster, address, path, headers):
    return cluster.client.using(host=f"{VIP}:5003", address=address).send("GET", path, headers=headers).body


def pull(cluster, hub, tags=TAGS, address=VIP):
    for tag in tags:
        for reference in (tag, hub.publish(tag)):
            hub.pull(functools.partial(get, cluster, address), reference)


def serves(cluster, address=VIP):
    try:
        return get(cluster, address, "/v2/", {}) == b"{}"
    except OSError:
        return False


def size_mib(node):
    return sum(node.metric_values("regha_cache_bytes", '"hub"')) / 2**20


def wait_redundant(cluster):
    cluster.wait_healthy()
    cluster.members[0].shell("reghactl wait 5m redundant")


def test_clients_need_only_the_printed_settings(cluster, hub, client):
    client.shell(f"docker pull {IMAGE}:a; {CTR_PULL} {IMAGE}:b; {PODMAN} pull {IMAGE}:c")

    node = cluster.members[1]
    password = printed_password(node.shell("reghactl user add mirror --role pull"))
    node.write("/root/password", password)
    node.write("/root/main-ca.crt", node.read("/etc/regha/ca.crt"))
    client.shell(f"""skopeo copy --dest-cert-dir /etc/docker/certs.d/{VIP}:5003 \
        --dest-creds {":".join(cluster.client.login)} docker://{IMAGE}:d docker://{VIP}:5000/team/app:1""")
    printed = node.shell(guide.blocks("MIRROR")[1].replace("registry.example.org", VIP))
    commands = printed.partition("On each client:")[2]
    client.shell(commands.replace("docker login", "docker login --password-stdin"), printed_password(printed))
    client.shell(f"docker pull {VIP}:5004/team/app:1")
    client.shell(f"{CTR_PULL} --user ci:{printed_password(printed)} {VIP}:5000/team/app:1")
    assert client.try_shell(f"{CTR_PULL} {VIP}:5000/team/app:1")[0] != 0
    assert "team/app" in node.shell("reghactl images main")
    cluster.wait_healthy()
    for member in cluster.members:
        page = member.http_get("/")[1]
        assert f"https://{HUB}" in page and f"of {LIMIT_MIB}.0 MiB" in page
        assert password not in page + member.shell("journalctl; cat /proc/[0-9]*/cmdline || true")


def test_no_node_fetches_again(cluster, hub):
    pull(cluster, hub)
    before = hub.count_downloads()
    for node in cluster.members:
        pull(cluster, hub, address=node.address)
    assert hub.count_downloads() == before == 4 * len(TAGS)
    assert all(path == "/v2/" or path.startswith("/v2/library/app/") for _, path in hub.requests)


def test_limiting_and_silent_upstream(cluster, hub, client):
    def measure(reference, command=CTR_PULL):
        start = time.monotonic()
        status, output = client.try_shell(f"{command} {IMAGE}{reference}")
        return f"{'failed' if status else 'pulled'} in {time.monotonic() - start:.1f} s {output[-200:] * bool(status)}"

    hub.publish("e")
    assert measure(":e").startswith("pulled")
    hub.status = 429
    figures = {"429": measure(":a")}
    hub.status = None
    nft = ("ip", "netns", "exec", cluster.lan.name, "nft")
    run(*nft, "table inet hub { chain input { type filter hook input priority 0; tcp dport 443 drop; }; }")
    try:
        figures["dropped, by digest"] = measure("@" + hub.publish("c"))
        figures["dropped, by tag"] = measure(":e")
        figures["dropped, docker by tag"] = measure(":e", "docker pull")
        with concurrent.futures.ThreadPoolExecutor(9) as pool:
            figures["dropped, in parallel"] = list(pool.map(measure, [":e"] * 9))
    finally:
        run(*nft, "delete table inet hub")
    assert figures["429"].startswith("pulled") and figures["dropped, by digest"].startswith("pulled")
    return json.dumps(figures)


def test_images_survive_the_upstream_and_the_nodes(cluster, hub, client):
    with hub.refusing():
        for node in cluster.members:
            others = [other for other in cluster.members if other is not node]
            node.cut_power()
            try:
                wait_for("the VIP", lambda others=others: any(other.has_vip() for other in others), 60, 0.3)
                pull(cluster, hub)
            finally:
                node.power_on()
            wait_redundant(cluster)
        cluster.on_all(lambda member: member.cut_power())
        cluster.on_all(lambda member: member.power_on())
        wait_redundant(cluster)
        node.shell("reghactl certificate renew --force")
        node.shell("reghactl user add alice --role admin; reghactl user remove alice")
        node.shell("reghactl user add bob --registry main; reghactl key rotate --all")
        cluster.wait_healthy()
        pull(cluster, hub)
        client.shell(f"docker pull {IMAGE}:b; {CTR_PULL} {IMAGE}:d")


def test_dead_cache_affects_no_vip(cluster, hub):
    active = cluster.active()
    table = "table inet dead { chain input { type filter hook input priority 0; tcp dport 5003 reject; }; }"
    run("ip", "netns", "exec", active.name, "nft", table)
    try:
        wait_for("a restart", lambda: "the cache has failed" in active.shell("reghactl show events"), 120, 2)
        assert active.has_vip()
        active.shell("reghactl wait 2m redundant; reghactl certificate renew --force; reghactl switchover")
        cluster.active().shell(f"reghactl switchover to {active.node_name}")
    finally:
        run("ip", "netns", "exec", active.name, "nft", "delete table inet dead")
    cluster.wait_healthy()
    pull(cluster, hub)


def test_three_times_the_limit(cluster, hub):
    node = cluster.members[2]
    faster = 'every = "3s"; grace = "5s"; settle = "3s";'
    node.write(REGHA_CONF, node.read(REGHA_CONF).replace('every = "1m"; grace = "1m";', faster, 1))
    node.shell("reghactl apply")
    with under_load(cluster), concurrent.futures.ThreadPoolExecutor(3) as pool:
        list(pool.map(lambda number: pull(cluster, hub, [f"v{number}"]), range(3 * LIMIT_MIB + 1)))
        node.shell("reghactl images; reghactl gc --dry-run")
        wait_for("fewer tags", lambda: node.shell("reghactl images hub").count("library/app") <= LIMIT_MIB, 180, 3)
    wait_for("the size", lambda: all(0 < size_mib(member) <= LIMIT_MIB for member in cluster.members), 120, 1)
    before = hub.count_downloads()
    pull(cluster, hub, "a")
    assert hub.count_downloads() == before + 4
    return f"{size_mib(node)} of {LIMIT_MIB} MiB"


def test_cache_gives_way_to_pushes(cluster, hub):
    node = cluster.members[1]
    with tempfile.TemporaryFile(dir=node.disk.path) as file:
        usage = os.statvfs(node.disk.path)
        os.posix_fallocate(file.fileno(), 0, usage.f_bavail * usage.f_frsize - 1400 * 2**20)
        wait_for("the stop", lambda: not any(serves(cluster, each.address) for each in cluster.members), 60, 1)
        cluster.push("private", "v1")
        wait_for("an empty cache", lambda: size_mib(node) == 0, 240, 1)
        assert "cache-gives-way" in node.try_shell("reghactl show health")[1]
    cluster.wait_healthy()
    pull(cluster, hub, "a")


def test_removal_deletes_bucket_and_key(cluster, hub):
    node, listing = cluster.members[2], "garage bucket list; garage key list"
    assert node.shell(listing).count("regha-cache-main") == 2
    node.shell("reghactl cache remove main --confirm")
    assert "regha-cache-main" not in node.shell(listing)
    cluster.wait_healthy()
    pull(cluster, hub, "a")


def test_rebuilt_cluster_has_an_empty_cache(cluster, hub):
    node = cluster.members[0]
    key = printed_recovery_key(follow("Back up", node))
    assert "library/app" not in node.shell("find /srv/backup")
    cluster.on_all(lambda member: (member.cut_power(), member.reinstall(), member.power_on()))
    output = node.shell(f"echo {key} | {blocks('Restore a lost cluster', 'sh')[0]}")
    cluster.paste_join_line(output, "n2", "n3")
    wait_for("the cache", lambda: all(serves(cluster, member.address) for member in cluster.members), 120, 1)
    before = hub.count_downloads()
    pull(cluster, hub, "a")
    assert hub.count_downloads() == before + 4
