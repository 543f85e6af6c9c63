# SPDX-License-Identifier: GPL-2.0-or-later
"""Planned moves: switchover under load, what is refused, verbs for other nodes, keys changed node by node."""
import signal

import pytest

import kernel
from load import Load
from machine import PYTHON
from scenario import require, spread
from waiting import wait_for

SECONDS = 30
REFUSED = 6
TOLD_NS = 10_000_000_000  # from the cut to the end of the program that tells it; one that no reset told needs 15 s or more
GAP_LIMIT_MS = 3000  # 67 to 607 were seen; far more, for machines that are busy

pytestmark = pytest.mark.default_repeat(2)


def image_of(cluster):
    if not hasattr(cluster, "test_image"):
        cluster.test_image = cluster.make_images({"small": [300_000, 5_000]})[0]
        cluster.push(cluster.test_image)
    return cluster.test_image


def hears_all(node):
    return all(row["reachable"] for row in node.ctl_json("show", "nodes"))


def wait_hearing(cluster):
    for node in cluster.nodes:
        wait_for(f"{node.name} to hear all nodes", lambda node=node: hears_all(node), SECONDS)


def wait_eligible(cluster):
    wait_hearing(cluster)
    for node in cluster.nodes:
        wait_for(f"{node.name} to be eligible", lambda node=node: node.ctl_json("show", "routers")[0]["eligible"], SECONDS)


def ask(node, *words):
    return node.ctl("-t", "120s", *words, check=False, seconds=130)


def said(done):
    """A refusal goes to stderr."""
    return (done.stdout + done.stderr).strip()


def refused(node, *words):
    done = ask(node, *words)
    require(done.returncode == REFUSED, f"{' '.join(words)} ended with {done.returncode}: {done.stdout}{done.stderr}")
    return said(done).splitlines()[0]


def drain_was_cut(node):
    """Whether the last hand-over from here says that something under way did not end in time."""
    rows = [row for row in node.ctl_json("show", "history", "30") if row["from"] == "empties"]
    require(rows, f"{node.name} did not empty itself first")
    return "were interrupted" in (rows[-1]["cause"] or "")


def switch_once(cluster, at, load):
    primary = cluster.wait_primary()
    cluster.wait_serving()
    others = [node for node in cluster.nodes if node is not primary]
    target, giver = others[at % 3], cluster.nodes[at % 4]
    api = cluster.meter_api()
    api.wait_good(0, count=3)
    load.wait_flowing()
    begun = kernel.now_ns()
    done = ask(giver, "switchover", "registry", "to", target.name)
    require(done.returncode == 0, f"from {giver.name}: {done.returncode}: {done.stdout}{done.stderr}")
    seconds = (kernel.now_ns() - begun) / 1e9
    back = api.wait_good(kernel.now_ns(), count=20)
    require(cluster.wait_primary() is target, f"it did not go to {target.name}: {done.stdout}")
    history = target.ctl("show", "history").stdout
    require("handed-over" in history, f"{target.name} was not named before: {history}")
    outage = api.outage(begun, back)
    api.stop()
    wait_for("the registry to end where it was", lambda: not primary.registry_pid(), 60)
    window = begun, kernel.now_ns()
    return outage.gap_ms, outage.failed, seconds, drain_was_cut(primary), window


def by_a_move(start, end, windows):
    """Whether what failed was begun before a registry had ended, and was told soon of that."""
    return any(start <= drained and begun <= end <= drained + TOLD_NS for begun, drained in windows)


def reads_cut(load, windows):
    """Connections of the readers that a move cut."""
    return [result for start, end, result in load.records() if result.startswith("cut") and by_a_move(start, end, windows)]


def programs_cut(load, what, windows):
    """Pulls or pushes that a move cut: what was under way did not end within policy.handover_hold. Or, of a push,
    the registry, told to end, closed an idle connection with a request on its way, and a client sends a PUT once
    only. Told apart from those that fail in any other moment, which none may."""
    return [why for kind, start, end, why in load.failed if kind == what and by_a_move(start, end, windows)]


def test_switchover(cluster, repeat):
    """Moves while clients pull, push and read without pause; what is counted is said in load.py."""
    wait_eligible(cluster)
    image = image_of(cluster)
    pushed = cluster.make_images({f"pushed{at}-{kernel.now_ns()}": [150_000, 5_000] for at in range(3)})
    load = Load(cluster, image, pushed)
    runs = [switch_once(cluster, at, load) for at in range(repeat)]
    load.wait_flowing()
    load.stop()
    gaps, unanswered, seconds, were_cut, windows = zip(*runs)
    cutting = [window for window, was_cut in zip(windows, were_cut) if was_cut]
    during = reads_cut(load, cutting)
    every = {result: count for result, count in load.results().items() if result.startswith("cut")}
    after, lost = sum(every.values()) - len(during), {
        result: count for result, count in load.results().items() if result.split("-")[0] not in ("ok", "idle", "cut")}
    excused = programs_cut(load, "push", windows) + programs_cut(load, "pull", cutting)
    for each in [image, *pushed]:
        cluster.pull(each, tries=1)
    figures = (f"{repeat} moves; gap in /v2/ {spread(gaps)}, {sum(unanswered)} of its requests "
               f"unanswered; {load.pulls} pulls and {load.pushes} pushes by skopeo, "
               f"{len(excused)} of them cut by a move, {len(load.failed) - len(excused)} needed another try otherwise; "
               f"readers {dict(load.results())}: {len(during)} cut in {sum(were_cut)} drains that did not end in time, "
               f"{after} cut after; command {spread([1000 * each for each in seconds])}; images compared by sha256")
    # A slow answer widens the gap, so only the long run on an idle machine judges the gap.
    require(repeat <= 2 or max(gaps) < GAP_LIMIT_MS, f"the address was gone for {spread(gaps)}; {figures}")
    require(after == 0 and not lost and len(load.failed) == len(excused), f"{every}; {lost}; {load.failed}; {figures}")
    return figures


def test_verified_through_the_vip(cluster):
    """A handover does not wait for its first read through the VIP, and without that read it verifies nothing."""
    def is_verified():
        wait_eligible(cluster)
        former = cluster.wait_primary()
        done = ask(former, "switchover", "registry")
        require(done.returncode == 0, said(done))
        wait_for("the registry to end where it was", lambda: not former.registry_pid(), 60)
        return "verified by a request through the VIP" in done.stdout

    wait_for("a handover that is verified", is_verified, 180)


def test_dry_run(cluster):
    wait_eligible(cluster)
    primary = cluster.wait_primary()
    done = ask(cluster.nodes[0], "switchover", "registry", "--dry-run")
    require(done.returncode == 0 and "would move to" in done.stdout, f"{done.returncode}: {done.stdout}")
    require(cluster.wait_primary() is primary, "a dry run moved the address")
    return done.stdout.strip()


LISTENER = "import socket, time; own = socket.socket(); own.setsockopt(1, 2, 1); own.bind(('', 5000)); own.listen(); time.sleep(600)"


def take_port(node):
    # After a switchover, the previous Active node's registry may still have the port.
    wait_for(f"the registry on {node.name} to exit", lambda: not node.registry_pid(), 60)
    listener = node.spawn(PYTHON, "-c", LISTENER)
    wait_for("the port to be taken", lambda: ":5000" in node.run("ss", "-Hltn").stdout)
    return listener


def clear_failures(node):
    require(ask(node, "clear", "failures").returncode == 0, "clear failures")


def test_refusals(cluster):
    wait_eligible(cluster)
    primary = cluster.wait_primary()
    drained, stopped = [node for node in cluster.nodes if node is not primary][:2]
    done = ask(primary, "drain", drained.name)
    require(done.returncode == 0, f"drain {drained.name}: {done.returncode}: {done.stdout}{done.stderr}")
    mode = wait_for("its mode to be heard", lambda: refused_or_none(primary, drained), SECONDS)
    require(ask(primary, "ready", drained.name).returncode == 0, "ready of another node")
    stopped.stop()
    wait_for(f"{stopped.name} to be gone", lambda: not hears_all(primary), SECONDS)
    gone = refused(primary, "switchover", "registry", "to", stopped.name)
    require(cluster.wait_primary() is primary, "a refused switchover moved the address")
    cluster.start([stopped])
    return f"{mode}; {gone}"


def refused_or_none(primary, node):
    done = ask(primary, "switchover", "registry", "to", node.name, "--dry-run")
    return said(done).splitlines()[0] if done.returncode == REFUSED else None


def test_forced(cluster):
    """Every MinIO is dead: nobody can be made ready, and somebody knows why it must go all the same."""
    wait_eligible(cluster)
    primary = cluster.wait_primary()
    for node in cluster.nodes:
        cluster.minio.server(node).send(signal.SIGSTOP)
    try:
        usage = ask(primary, "failover", "registry")
        require(usage.returncode == 2, f"without --force: {usage.returncode}: {usage.stdout}")
        done = ask(primary, "failover", "registry", "--force", "a fan is loud")
        require(done.returncode == 0, f"{done.returncode}: {done.stdout}{done.stderr}")
        require(cluster.wait_primary(other_than=primary) is not primary, "it stayed")
    finally:
        for node in cluster.nodes:
            cluster.minio.server(node).send(signal.SIGCONT)
    cluster.wait_serving(60)
    return done.stdout.strip()


# From each step to the next one nodes of both must understand each other.
OLD, NEW = "/etc/regha/cluster.key", "/etc/regha/next.key"
STEPS = ((OLD,), (OLD, NEW), (NEW, OLD), (NEW,))


def set_keys(cluster, node, keys):
    path = node.etc / "regha/regha.conf"
    text = "\n".join(line for line in path.read_text().splitlines() if not line.startswith("cluster")) + "\n"
    files = ", ".join(f'"{key}"' for key in keys)
    path.write_text(text + f"cluster: {{ key_files = ( {files} ); }};\n")
    require(node.ctl("reload", check=False).returncode == 0, f"{node.name} did not take {keys}")


def silences(cluster):
    """How often each node has missed another one."""
    return [sum(row["to"] == "silent" for row in node.ctl_json("show", "events", "500") if row["kind"] == "node")
            for node in cluster.nodes]


def test_keys(cluster):
    wait_hearing(cluster)
    primary, before = cluster.wait_primary(), silences(cluster)
    cluster.write(NEW, "7c" * 32 + "\n", 0o600, owner="regha")
    for step in STEPS[1:]:
        for node in cluster.nodes:
            set_keys(cluster, node, step)
            for other in cluster.nodes:
                done = ask(node, "ready", other.name)
                require(done.returncode == 0, f"{node.name} -> {other.name} at {step}: {done.stdout}{done.stderr}")
            # Three frames of 200 ms missed would be silence.
            wait_hearing(cluster)
    require(silences(cluster) == before, f"nodes dropped out while keys were changed: {before}, {silences(cluster)}")
    require(cluster.wait_primary() is primary, "the address moved")
    return "three passes over four nodes; each request answered, nobody silent, nothing moved"


def test_next_successor(cluster):
    """The first node that is asked cannot start its registry: within the same hand-over the next one does."""
    wait_eligible(cluster)
    primary = cluster.wait_primary()
    first, second = [node for node in cluster.nodes if node is not primary][:2]
    listener = take_port(first)
    done = ask(primary, "drain")
    listener.send(signal.SIGKILL)
    require(done.returncode == 0, f"{done.returncode}: {said(done)}")
    require(cluster.wait_primary() is second, f"it did not go to {second.name}: {said(done)}")
    require(ask(primary, "ready").returncode == 0, "ready")
    why = wait_for("it to be refused", lambda: refused_or_none(second, first), SECONDS)
    clear_failures(first)
    wait_eligible(cluster)
    again = ask(second, "switchover", "registry", "to", first.name)
    require(again.returncode == 0, f"{again.returncode}: {said(again)}")
    return f"{first.name} had no port, {second.name} took over; {said(done).splitlines()[-1]}; {why}; cleared, and it takes over"


def test_rolled_back(cluster):
    """The registry cannot be started on the target, for somebody else has its port: nothing was given up."""
    wait_eligible(cluster)
    primary = cluster.wait_primary()
    target = next(node for node in cluster.nodes if node is not primary)
    listener = take_port(target)
    api = cluster.meter_api(is_patient=True)
    api.wait_good(0, count=20)
    begun = kernel.now_ns()
    done = ask(primary, "switchover", "registry", "to", target.name)
    api.wait_good(kernel.now_ns(), count=20)
    failed = api.failures(begun)
    api.stop()
    listener.send(signal.SIGKILL)
    clear_failures(target)
    require(done.returncode == 1 and "rolled back" in said(done), f"{done.returncode}: {said(done)}")
    require(cluster.wait_primary() is primary and not failed, f"it moved, or clients saw it: {failed}")
    return said(done)


def test_told_to_stop(cluster):
    """People keep the registry of the Active node stopped: another node serves, and it does not come back to this one."""
    wait_eligible(cluster)
    primary = cluster.wait_primary()
    done = ask(primary, "registry", "registry", "stop")
    require(done.returncode == 0, f"{done.returncode}: {said(done)}")
    successor = cluster.wait_primary(other_than=primary)
    cluster.wait_serving()
    why = refused(successor, "switchover", "registry", "to", primary.name)
    successor.stop()
    last = cluster.wait_primary(other_than=successor)
    cluster.start([successor])
    require(last is not primary, f"{primary.name} took over again, and serves nobody")
    require(ask(primary, "registry", "registry", "start").returncode == 0, "start")
    return f"{primary.name}, {successor.name}, {last.name}; {why}"


def test_preferred(cluster):
    """preempt: whom the address is to be with gets it back once it serves there, and no client waits for that."""
    wait_eligible(cluster)
    first = cluster.nodes[0]
    for node in cluster.nodes:
        path = node.etc / "regha/regha.conf"
        path.write_text(path.read_text().replace("vrid = 51; ", "vrid = 51; preempt = true; "))
        require(node.ctl("reload", check=False).returncode == 0, f"{node.name} did not take preempt")
    wait_for(f"{first.name} to hold it", lambda: cluster.holders() == [first], 30)
    require(ask(first, "drain").returncode == 0, "drain")
    cluster.wait_serving()
    api = cluster.meter_api()
    api.wait_good(0, count=3)
    begun = kernel.now_ns()
    require(ask(first, "ready").returncode == 0, "ready")
    wait_for(f"{first.name} to hold it again", lambda: cluster.holders() == [first], 30)
    outage = api.outage(begun, api.wait_good(kernel.now_ns(), count=20))
    api.stop()
    history = first.ctl("show", "history").stdout
    require("handed-over" in history, f"it was taken, not given: {history}")
    require(outage.gap_ms < GAP_LIMIT_MS, f"a gap of {outage.gap_ms:.0f} ms")
    return f"back by a hand-over, gap in /v2/ {outage.gap_ms:.0f} ms"
