# SPDX-License-Identifier: GPL-2.0-or-later
"""Compares the recommended cluster with keepalived and HAProxy on the same machines and the same Garage. Needs root.

The peer has the same registries, TLS and VRRP interval. HAProxy checks each registry's TCP port every 100 ms, and
retries a connection on another one. The peer has no login, which saves its clients a connection and a request.
Neither side waits for its transfers before the VIP is moved.

regha keeps the timeouts that setup gives Garage, and the peer gets shorter ones. Each failover reports how many of the
two remaining Garage servers have waited for the dead one. Their metrics count only a wait that ends in an RPC timeout,
so the number says nothing if that timeout is longer than the outage. A round takes a minute.
"""

import argparse
import concurrent.futures
import contextlib
import http.client
import os
import pathlib
import re
import statistics
import time

import garage
from bench.single_registry import IMAGES, LAYER_BYTES, LINK_MBIT, Side, limited_links
from boot import distribution
from boot.faults import process_ids
from boot.nspawn_machine import root_with
from boot.operate import CONFIG_YML
from boot.recommended import VIP, RecommendedCluster
from boot.resources import cpu_seconds
from boot.run import say
from boot.takeover import time_power_off
from boot.traffic import in_namespace
from oci import digest, make_image
from registry_client import REQUEST_ERRORS
from waiting import LabError, wait_for

KEEPALIVED_CONF = """\
vrrp_instance registry {{
    version 3
    nopreempt
    interface eth0
    virtual_router_id 51
    priority {priority}
    advert_int 0.1
    virtual_ipaddress {{
        {vip}/32
    }}
}}
"""
HAPROXY_CFG = """\
global
    maxconn 2000
listen registry
    bind :5000
    mode tcp
    balance leastconn
    option redispatch 1
    timeout connect 300ms
    timeout client 5m
    timeout server 5m
    default-server check inter 100ms fall 3 rise 2
"""
DIAGNOSIS = "set +e; systemctl status garage docker-registry; garage status; ss -tno"
BACKEND_PORT = 5001
RPC_TIMEOUTS_MS, PING_TIMEOUT_MS = (100, 2000), 1000
SLOW_FAILOVER_S = 1
OUTAGE_LIMIT_S = 400  # without a circuit breaker, Garage waits for a silent node
ATTEMPT_TIMEOUT_S = 10  # a manifest request can wait for several RPC timeouts
IDLE_S, DOWNLOAD_COUNT, PUSH_COUNT = 20, 30, 10
PULL_COUNT, PULL_INTERVAL_S, PULL_LIMIT_S = 50, 0.2, 3


class Regha:
    NAME, PROGRAMS, MOVE_VIP = "regha", "regha", "reghactl switchover"

    @staticmethod
    def wait_ready(cluster):
        cluster.wait_healthy()
        cluster.members[0].shell("reghactl wait 4m redundant")


class Peer:
    NAME, PROGRAMS, MOVE_VIP = "keepalived and HAProxy", ("keepalived", "haproxy"), "systemctl restart keepalived"

    @staticmethod
    def wait_ready(cluster):
        script = f"exec 3<>/dev/tcp/127.0.0.1/{BACKEND_PORT}; garage json-api GetClusterHealth"

        def is_ready(node):
            status, output = node.try_shell(script)
            return status == 0 and '"healthy"' in output

        try:
            wait_for("all registries and Garage servers", lambda: all(cluster.on_all(is_ready)), 300, 1)
        except LabError:
            for node in cluster.members:
                say(f"{node.node_name}: {node.try_shell(DIAGNOSIS)[1]}")
            raise
        wait_for("quick pulls", lambda: count_quick_pulls(cluster.client) == PULL_COUNT, 300)


def replace_regha(cluster):
    """The reboot leaves none of regha's addresses and firewall rules."""
    servers = "".join(f"    server {node.node_name} {node.address}:{BACKEND_PORT}\n" for node in cluster.members)
    for number, node in enumerate(cluster.members):
        node.write("/etc/keepalived/keepalived.conf", KEEPALIVED_CONF.format(priority=250 - 10 * number, vip=VIP))
        node.write("/etc/haproxy/haproxy.cfg", HAPROXY_CFG + servers)
        distribution.use_in_debian_unit(node)
        node.shell("""systemctl disable reghad regha-drain; systemctl mask reghad regha-monitor regha-sync
            systemctl enable docker-registry keepalived haproxy""")
    cluster.on_all(lambda node: node.cut_power())
    for node in cluster.members:
        config = re.sub(r"^auth:\n(?: .*\n)*", "", node.read(CONFIG_YML), flags=re.M)
        node.path(CONFIG_YML).write_text(config.replace("addr: :5000", f"addr: :{BACKEND_PORT}\n  secret: shared"))
    cluster.on_all(lambda node: node.power_on())


def set_garage_timeouts(cluster, rpc_timeout_ms):
    timeouts = f"rpc_timeout_msec = {rpc_timeout_ms}\nrpc_ping_timeout_msec = {PING_TIMEOUT_MS}\n"
    for node in cluster.members:
        others = re.sub(r"^rpc_\w*timeout_msec = .*\n", "", node.read("/etc/garage.toml"), flags=re.M)
        node.path("/etc/garage.toml").write_text(timeouts + others)
    cluster.on_all(lambda node: node.shell("systemctl restart garage"))


def count_rpc_timeouts(node):
    """Counts only the timeouts of Garage's object table, which each S3 request reads."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", garage.ADMIN_PORT, timeout=30)) as connection:
        in_namespace(node.name, connection.request, "GET", "/metrics")
        metrics = connection.getresponse().read().decode()
    return sum(map(float, re.findall(r'^\w*rpc_timeout_counter\w*\{.*Rpc:object".*\} (\S+)$', metrics, re.M)))


def count_quick_pulls(client):
    def is_quick(number):
        time.sleep(number * PULL_INTERVAL_S)
        started = time.monotonic()
        try:
            client.using(timeout_s=PULL_LIMIT_S).pull("app", "small")
        except REQUEST_ERRORS:
            return False
        return time.monotonic() - started < PULL_LIMIT_S

    with concurrent.futures.ThreadPoolExecutor(PULL_COUNT) as pool:
        return sum(pool.map(is_quick, range(PULL_COUNT)))


def measure_power_off(cluster):
    """The pulls start when the VIP has answered again, and the other attempts to reach it have ended."""
    active = cluster.active()
    timeouts_before = {node: count_rpc_timeouts(node) for node in cluster.members if node is not active}
    seconds = time_power_off(active, cluster.client, "app", "small", OUTAGE_LIMIT_S, ATTEMPT_TIMEOUT_S)
    quick_count = count_quick_pulls(cluster.client)
    waiting_count = sum(count_rpc_timeouts(node) > before for node, before in timeouts_before.items())
    say(f"    {active.node_name}: {seconds:.2f} s, {quick_count} quick pulls, {waiting_count} servers waited")
    active.power_on()
    return seconds, quick_count


def measure_power_offs(cluster, manager, round_count):
    rounds = []
    for _ in range(round_count):
        manager.wait_ready(cluster)
        rounds.append(measure_power_off(cluster))
    times, quick_counts = zip(*rounds, strict=True)
    return (
        f"served after {statistics.median(times):.2f} s ({min(times):.2f} to {max(times):.2f}), "
        f"{sum(seconds > SLOW_FAILOVER_S for seconds in times)} of {round_count} above {SLOW_FAILOVER_S} s; "
        f"{sum(quick_counts)} of {round_count * PULL_COUNT} pulls finish within {PULL_LIMIT_S} s"
    )


def measure_move(cluster, manager):
    """The clients read their layers only after the VIP has moved."""
    layer, active = digest(IMAGES["large"].blobs[-1]), cluster.active()

    def is_complete(response):
        try:
            return digest(response.read()) == layer
        except REQUEST_ERRORS:
            return False

    with contextlib.ExitStack() as stack, concurrent.futures.ThreadPoolExecutor(DOWNLOAD_COUNT) as pool:
        responses = []
        for _ in range(DOWNLOAD_COUNT):
            command = stack.enter_context(cluster.client.command("app"))
            responses.append(command.begin_download(layer))
        active.shell(manager.MOVE_VIP)
        wait_for("another Active node", lambda: cluster.active() is not active)
        return f"{sum(pool.map(is_complete, responses))} of {DOWNLOAD_COUNT} downloads finish"


def measure_idle(node, programs):
    """Anonymous memory, because the machines share the pages of their libraries."""
    before = cpu_seconds([node])
    time.sleep(IDLE_S)
    used_s = sum(seconds for name, seconds in (cpu_seconds([node]) - before).items() if name.startswith(programs))
    kib = 0
    for pid in process_ids(node):
        with contextlib.suppress(OSError):
            if pathlib.Path(f"/proc/{pid}/comm").read_text().startswith(programs):
                kib += int(re.search(r"Pss_Anon: +(\d+)", pathlib.Path(f"/proc/{pid}/smaps_rollup").read_text())[1])
    return f"{kib / 1024:.0f} MiB and {100 * used_s / IDLE_S:.1f} % of a CPU"


def measure_rollout(side):
    try:
        return f"{side.rollout_s():.0f} s"
    except REQUEST_ERRORS as error:
        return f"failed: {error!r}"


def measure_pushes(cluster):
    """A short RPC timeout also applies to the blocks of a healthy cluster."""

    def succeeds(number):
        try:
            cluster.client.push("pushed", f"v{number}", make_image(os.urandom(8).hex(), LAYER_BYTES["medium"]))
        except REQUEST_ERRORS:
            return False
        return True

    with limited_links(cluster.members), concurrent.futures.ThreadPoolExecutor(PUSH_COUNT) as pool:
        return f"{sum(pool.map(succeeds, range(PUSH_COUNT)))} of {PUSH_COUNT} succeed"


def measure(cluster, side, manager, round_count):
    manager.wait_ready(cluster)
    say(manager.NAME)
    say(f"  idle Active node: {measure_idle(cluster.active(), manager.PROGRAMS)}")
    say(f"  rollout at {LINK_MBIT} Mbit/s: {measure_rollout(side)}")
    say(f"  parallel pushes at {LINK_MBIT} Mbit/s: {measure_pushes(cluster)}")
    say(f"  the VIP is moved: {measure_move(cluster, manager)}")
    say(f"  the Active node loses power: {measure_power_offs(cluster, manager, round_count)}")


def measure_peer(cluster, side, timeouts_ms, round_count):
    replace_regha(cluster)
    for timeout_ms in timeouts_ms:
        say(f"Garage's RPC timeout is {timeout_ms} ms")
        set_garage_timeouts(cluster, timeout_ms)
        measure(cluster, side, Peer, round_count)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=30, help="number of power failures")
    parser.add_argument("--rpc-timeout-ms", type=int, nargs="+", default=RPC_TIMEOUTS_MS, help="for the peer's Garage")
    parser.add_argument("--only", choices=("regha", "peer"), help="measure only this side")
    options = parser.parse_args()
    with RecommendedCluster(root=root_with(say, "haproxy", "keepalived")) as cluster:
        side = Side(cluster.create().members, cluster.client)
        if options.only != "peer":
            measure(cluster, side, Regha, options.rounds)
        if options.only != "regha":
            measure_peer(cluster, side, options.rpc_timeout_ms, options.rounds)


if __name__ == "__main__":
    main()
