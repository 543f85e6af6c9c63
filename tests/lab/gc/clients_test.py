# SPDX-License-Identifier: GPL-2.0-or-later
"""Collections beside clients.

test_load: a collection every 20 s, --repeat times. test_fault, test_flaky: each fault --repeat times.
REGHA_LAB_REGISTRY and REGHA_LAB_MODE choose the registry. REGHA_LAB_STORE=garage runs load and fault on three Garage nodes.
"""
import collections
import contextlib
import random
import shutil
import time

import pytest

from gc_clients import Client, Clients
from gc_cluster import REMOVAL_MARKER, SECONDS, Collected, collect, gc, make_garbage, patiently, shown, wait_open
from lab import say
from machine import FOLDER, PYTHON
from scenario import require
from waiting import LabError, wait_for

EVERY_S = 20

pytestmark = pytest.mark.long


class Loaded(Collected):
    gc = 'grace = "10s"; settle = "3s";'


class Faulty(Collected):
    gc = 'grace = "1s"; settle = "2s";'


class Flaky(Faulty):
    endpoint = "http://127.0.0.1:9100"

    def _set_up(self):
        super()._set_up()
        shutil.copy(FOLDER / "faulty_store.py", self.shared)
        (self.shared / "mode").write_text("flaky")
        for node in self.nodes:
            node.spawn(PYTHON, "/media/faulty_store.py", "9100", "/media/mode", log=node.log("store"))


def collect_beside(clients, cluster, repeat, every_s):
    """Returns how many collections went well, how many blobs were deleted, and figures."""
    rows = []
    collect(cluster.nodes[0])
    for _ in range(8):
        patiently("a first push", Client(cluster).push)
    make_garbage(cluster)  # slow clients may leave none that is older than the grace
    with clients:
        begun = time.monotonic()
        for number in range(1, repeat + 1):
            time.sleep(max(1, begun + number * every_s - time.monotonic()))
            node = random.choice(cluster.nodes)
            status, text = gc(node)
            say(f"{text}; clients: {len(clients.failed)} failed, longest {clients.longest_s:.1f} s")
            rows += [shown(node)] if status in (0, 1) else []
    done = sum(row["phase"] == "done" for row in rows)
    deleted = sum(row["deleted_blobs"] for row in rows)
    return done, deleted, (f"{done} of {repeat} collections done, {deleted} blobs; "
                           f"{len(clients.failed)} requests failed, longest {clients.longest_s:.1f} s; {clients.verify()}")


@pytest.mark.default_repeat(10)
@pytest.mark.cluster(make=Loaded)
def test_load(cluster, repeat):
    clients = Clients(cluster, 2)
    done, deleted, text = collect_beside(clients, cluster, repeat, EVERY_S)
    require(done == repeat and deleted and not clients.failed and clients.longest_s <= 4, f"{text} {clients.failed}")
    return text


@pytest.mark.default_repeat(20)
@pytest.mark.cluster(make=Flaky)
def test_flaky(cluster, repeat):
    done, deleted, text = collect_beside(Clients(cluster, 1), cluster, repeat, 4)
    require(done and deleted, text)
    return text


# Each fault begins, and ends when the collection has.

@contextlib.contextmanager
def kill_collector(cluster, leader):
    with contextlib.suppress(LabError, ProcessLookupError):  # it has just ended
        leader.kill("regha-gc")
    yield


@contextlib.contextmanager
def kill_reghad(cluster, _):
    random.choice(cluster.nodes).kill("reghad")
    yield


@contextlib.contextmanager
def power_off(cluster, _):
    """It is back at once."""
    node = random.choice(cluster.nodes)
    node.power_off()
    cluster.forget_link(node)
    node.power_on()
    cluster.minio.start(node)
    cluster.start([node])
    yield
    cluster.wait_whole()


@contextlib.contextmanager
def lose_leader(cluster, leader):
    """The collector's node stays off until the others have finished its run."""
    leader.power_off()
    yield
    wait_open(cluster)
    patiently("a push", Client(cluster).push)
    cluster.revive(leader)


@contextlib.contextmanager
def replace_leader(cluster, leader):
    """The collector's node returns without its record of the run, like a new machine."""
    leader.power_off()
    (leader.disk / REMOVAL_MARKER).unlink(missing_ok=True)
    cluster.revive(leader)
    yield


@contextlib.contextmanager
def partition(cluster, _):
    cluster.partition(*random.sample(cluster.names, random.choice((1, 2))))
    time.sleep(random.choice((random.uniform(1, 4), 20)))
    cluster.heal()
    yield
    cluster.wait_whole()


def strike(cluster, client, fault, is_aimed):
    """While blobs are deleted if `is_aimed`, else at a random moment. Returns when that was; None if it was missed."""
    enough = len(client.deleted) + 4
    wait_for("more garbage", lambda: len(client.deleted) >= enough, SECONDS)
    leader = random.choice(cluster.nodes)
    is_deleting = (leader.disk / REMOVAL_MARKER).exists
    command = leader.spawn("/usr/local/sbin/reghactl", "-t", "60s", "gc", log=leader.log("gc"))
    moment = time.monotonic() + (SECONDS if is_aimed else random.uniform(0.1, 1))
    wait_for("the moment", lambda: is_deleting() or time.monotonic() > moment or command.poll() is not None, 2 * SECONDS, every=0.005)
    time.sleep(random.choice((random.uniform(0, 0.1), random.uniform(0, 6))))
    when = "while deleting" if is_deleting() else "at other times"
    if command.poll() is not None or (is_aimed and when != "while deleting"):
        command.wait(2 * SECONDS)
        return None
    with fault(cluster, leader):
        command.wait(2 * SECONDS)
    wait_open(cluster)
    say(f"{fault.__name__} {when}: {leader.log_text('gc').splitlines()[-1:]}")
    return when


@pytest.mark.default_repeat(20)
@pytest.mark.cluster(make=Faulty)
@pytest.mark.parametrize("fault", [kill_collector, kill_reghad, power_off, lose_leader, partition, replace_leader])
def test_fault(cluster, repeat, fault):
    with Clients(cluster, 1) as clients:
        hits = collections.Counter(wait_for("a collection", lambda: strike(cluster, clients.each[0], fault, number % 3 < 2), 2 * SECONDS, every=1)
                                   for number in range(repeat))
    collect(cluster.nodes[0])
    wait_open(cluster)
    return f"{', '.join(f'{count} {when}' for when, count in hits.items())}; all finished; {clients.verify()}"
