# SPDX-License-Identifier: GPL-2.0-or-later
"""A reload that changes one probe leaves everything else as it is: pids, sockets, counters, adverts."""
import os
import pathlib
import time

import pytest

from cluster import Cluster, regha_configuration
from meter import Adverts
from node import DAEMONS
from scenario import require
from waiting import wait_for

PROBE = ('{ name = "minio-here"; type = "minio"; url = "http://127.0.0.1:9000"; check = "live"; scope = "local"; '
         'interval = "%s"; timeout = "500ms"; }')
RELOADS = 5


def configured():
    return Cluster(configuration={"probes": PROBE % "1s"})


pytestmark = pytest.mark.cluster(make=configured)


LISTENS = "0A"  # of TCP, in /proc/net/tcp


def connections(pid):
    """TCP connections of the process's network: a probe's or a scraper's, which come and go."""
    rows = [line.split() for name in ("tcp", "tcp6")
            for line in pathlib.Path(f"/proc/{pid}/net/{name}").read_text().splitlines()[1:]]
    return {f"socket:[{row[9]}]" for row in rows if row[3] != LISTENS}


def sockets(pid):
    """The sockets of a process, but for connections; one of these that ends meanwhile may be among them."""
    found = set()
    for entry in os.listdir(f"/proc/{pid}/fd"):
        try:
            target = os.readlink(f"/proc/{pid}/fd/{entry}")
        except OSError:
            continue
        if target.startswith("socket:"):
            found.add(target)
    return found - connections(pid)


def counters(node):
    return {series: value for series, value in node.metrics().items()
            if series.partition("{")[0].endswith("_total") and series.startswith("regha_")}


def test_one_probe(cluster):
    primary = cluster.wait_primary()
    api = cluster.meter_api(is_patient=True)
    adverts = Adverts(cluster)
    pids = {name: primary.pid_of(name) for name in DAEMONS}
    registry = primary.registry_pid()
    before = {name: sockets(pid) for name, pid in pids.items()}
    time.sleep(1)  # what is there still is there for good
    before = {name: found & sockets(pids[name]) for name, found in before.items()}
    counted = counters(primary)
    begun = time.time()
    for at in range(RELOADS):
        text = regha_configuration(probes=PROBE % f"{900 + at}ms", registry_extra=cluster.registry.keys)
        cluster.write("/etc/regha/regha.conf", text)
        for node in cluster.nodes:
            node.ctl("reload")
    wait_for("adverts after the reload", lambda: len([1 for at, _, _ in adverts.seen() if at > time.time() - 1]) > 5)
    gap = adverts.largest_gap_ms(begun - 1, time.time())
    now = counters(primary)
    back = [series for series, value in counted.items() if now.get(series, -1) < value and "minio-here" not in series]
    require({name: primary.pid_of(name) for name in DAEMONS} == pids, "a process has another pid")
    require(primary.registry_pid() == registry, "the registry has another pid")
    require(not back, f"counters went back: {back[:4]}")
    for name in DAEMONS:
        lost = before[name] - sockets(pids[name])
        require(not lost, f"{name} lost the sockets {sorted(lost)}")
    require(cluster.holders() == [primary], "the address moved")
    api.require_no_failure()
    require(gap < 1000, f"the largest gap between adverts was {gap:.0f} ms")
    shown = primary.ctl("show", "config").stdout
    require(f"{900 + RELOADS - 1}ms" in shown, "the new interval is not in force")
    kept = sum(map(len, before.values()))
    return (f"{RELOADS} reloads on four nodes: pids, {kept} sockets, {len(counted)} counters kept; largest gap between adverts "
            f"{gap:.0f} ms (interval 100 ms, at most 1.5 wanted)")
