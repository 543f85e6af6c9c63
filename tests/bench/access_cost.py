# SPDX-License-Identifier: GPL-2.0-or-later
"""Compares the CPU time of a manifest request with that of another commit, directly and through the node proxy.

Usage: sudo tests/python tests/bench/access_cost.py TREE [ROUNDS]

One node runs each checkout's registry and nginx.conf on ports of their own, with TLS and tokens. The time is that of
the registry, nginx and reghad. The images are in a directory, because the time of an S3 server would hide a difference.
"""

import functools
import pathlib
import random
import shutil
import statistics
import subprocess
import sys
import time
import typing
from collections.abc import Callable

import registry
from lab import VIP
from node import Sampler
from node_proxy import OneNode
from oci import MANIFEST_TYPE
from paths import ROOT
from waiting import wait_for

REQUESTS_PER_ROUND = {"directly": 2000, "through nginx": 200}
START = """process=/proc/$pid
mapfile -d '' variables <$process/environ
mapfile -d '' words <$process/cmdline
mkdir /run/variant-$port
sed "s/:5000/:$port/" /run/regha/proxy/upstreams.conf >/run/variant-$port/upstreams.conf
sed -i -e "s,/run/regha-proxy/,/run/variant-$port/," -e "s/listen 443 /listen $((port + 100)) /" -e '/ipv6.conf;/d' \\
    -e "s,/run/regha/proxy/upstreams,/run/variant-$port/upstreams," /media/variant-$port.conf
/usr/sbin/nginx -g 'user regha-proxy;' -c /media/variant-$port.conf
exec setpriv --reuid "$(stat -c %u $process)" --regid "$(stat -c %g $process)" --clear-groups \\
    env -i "${variables[@]}" REGISTRY_HTTP_ADDR=:$port /media/variant-$port "${words[@]:1}"
"""


class Variant(typing.NamedTuple):
    ports: dict[str, int]
    sampler: Sampler


def find_processes(port: int) -> list[int]:
    """The registry, and the workers of nginx."""

    def search(*options: str) -> list[str]:
        return subprocess.run(["pgrep", *options], capture_output=True, text=True, check=True).stdout.split()

    (master,) = search("-f", f"^nginx: master.*variant-{port}")
    return [int(pid) for pid in (*search("-x", f"variant-{port}"), *search("-P", master))]


def start_variant(cluster: OneNode, tree: pathlib.Path, port: int) -> Variant:
    (node,) = cluster.nodes
    command = [tree / "tests/python", "-c", "import registry; print(registry.program(3))"]
    program = subprocess.run(command, capture_output=True, text=True, check=True).stdout.split()[-1]
    shutil.copy(program, cluster.shared / f"variant-{port}")
    shutil.copy(tree / "etc/nginx/nginx.conf", cluster.shared / f"variant-{port}.conf")
    pid = node.ctl_json("show", "registries")[0]["pid"]
    node.spawn("bash", "-ec", f"pid={pid} port={port}; {START}", log=node.log(f"variant-{port}"))
    wait_for("the registry", lambda: node.http("GET", port, "/"), 60)
    ports = {"directly": port, "through nginx": port + 100}
    return Variant(ports, Sampler(find_processes(port)))


def send_requests(cluster: OneNode, ports: list[int], count: int) -> None:
    """The ports take turns with each request, so that a change in the machine's speed affects all alike."""
    headers = {"Accept": MANIFEST_TYPE, "Authorization": f"Bearer {cluster.admin.token('repository:regha/any:pull')}"}
    connections = {}
    for _ in range(count):
        for port in random.sample(ports, len(ports)):
            if port not in connections or not connections[port].sock:
                connections[port] = cluster.admin.connect(f"https://{VIP}:{port}")
            connections[port].request("GET", "/v2/regha/any/manifests/latest", headers=headers)
            response = connections[port].getresponse()
            assert response.read() and response.status == 200
    for connection in connections.values():
        connection.close()


def measure(samplers: list[Sampler], work: Callable[[], None]) -> list[float]:
    before = [sampler.cpu_s() for sampler in samplers]
    work()
    return [sampler.cpu_s() - start for sampler, start in zip(samplers, before, strict=True)]


def play_round(cluster: OneNode, variants: list[Variant], path: str) -> tuple[float, float]:
    """The microseconds of a request. This commit is also charged with reghad's time above that of an idle period."""
    reghad, count = Sampler([cluster.nodes[0].wait_pid("reghad", 30)]), REQUESTS_PER_ROUND[path]
    ports, started_at = [variant.ports[path] for variant in variants], time.monotonic()
    samplers = [*(variant.sampler for variant in variants), reghad]
    other, ours, busy = measure(samplers, lambda: send_requests(cluster, ports, count))
    (idle,) = measure([reghad], functools.partial(time.sleep, time.monotonic() - started_at))
    return other / count * 1e6, (ours + busy - idle) / count * 1e6


def compare(cluster: OneNode, variants: list[Variant], path: str, round_count: int) -> str:
    rounds = [play_round(cluster, variants, path) for _ in range(round_count)]
    ratios = [ours / other - 1 for other, ours in rounds]
    error = statistics.stdev(ratios) / len(ratios) ** 0.5
    other, ours = map(statistics.mean, zip(*rounds, strict=True))
    return f"{path}: {other:.0f} us, now {ours:.0f} us; {statistics.mean(ratios):+.1%} (standard error {error:.1%})"


def main() -> None:
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    registry.package()
    with OneNode() as cluster:
        cluster.start_and_wait()
        trees = (pathlib.Path(sys.argv[1]).resolve(), ROOT)
        variants = [start_variant(cluster, tree, port) for port, tree in enumerate(trees, 6000)]
        for path in REQUESTS_PER_ROUND:
            print(compare(cluster, variants, path, int(sys.argv[2]) if sys.argv[2:] else 10), flush=True)


if __name__ == "__main__":
    main()
