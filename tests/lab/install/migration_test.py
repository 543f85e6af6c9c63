# SPDX-License-Identifier: GPL-2.0-or-later
"""
From keepalived to regha and back, node by node as regha-migrate(7) says, under a client that reads.

Three nodes with Debian's keepalived; regha.conf is what reghad --import prints of their three files. At most
one takeover a step. No storage: a small web server stands for what is behind the address.
test_pair does the same with two nodes. Only the test of a hung MinIO has a registry and a storage.
"""
import contextlib
import signal
import threading

import pytest

import kernel
import meter
import registry
from cluster import Cluster
from lab import ADDRESSES, CLIENT, VIP
from machine import PYTHON
from scenario import require
from waiting import LabError, wait_for

NAMES = ("n1", "n2", "n3")
# When the holder leaves, each point of priority gives a Backup a lead of 1/256 of the interval. n3 is far behind, so
# that it does not also take over if a busy machine delays its rival.
PRIORITIES = {"n1": 190, "n2": 180, "n3": 20, "n4": 10}
PATH = "/etc/keepalived/keepalived.conf"
GAP_LIMIT_MS = 4000  # of a takeover; far more than it takes, for machines that are busy
TWICE_LIMIT_MS = 1000  # of two holders; none is wanted, and a second is spared for the same machines

CONFIGURATION = """\
global_defs {{
    router_id {name}
    vrrp_version {version}
{globals}}}
{before}vrrp_instance web {{
    state BACKUP
    nopreempt
    interface eth0
    virtual_router_id 51
    priority {priority}
    advert_int {interval}
{more}    virtual_ipaddress {{
        {vip}/24 dev eth0
    }}
}}
"""

AUTHENTICATION = """\
    authentication {
        auth_type PASS
        auth_pass s3cr3t
    }
"""

SCRIPT = """\
vrrp_script here {
    script "/etc/keepalived/here"
    interval 1
}
"""

KINDS = {
    "v2": {"version": 2, "interval": "1", "more": AUTHENTICATION},
    "v3": {"version": 3, "interval": "0.5"},  # keepalived yields after three that are late
    "strict": {"version": 2, "interval": "1", "globals": "    vrrp_strict\n", "more": AUTHENTICATION},
    "script": {"version": 2, "interval": "1", "before": SCRIPT,
               "more": "    track_script {\n        here\n    }\n    notify /etc/keepalived/here\n"},
    "unicast": {"version": 2, "interval": "1", "more": "UNICAST"},
}
IN_A_ROW = {"v3": 5}  # adverts of one router, after which nothing more is to come; of others 3


# In strict mode keepalived drops what is for the address; those who serve anything there let it through.
UNFILTERED = "while sleep 0.1; do nft flush table ip keepalived 2>/dev/null; done"


def keepalived_conf(kind, name, names):
    words = {"globals": "", "before": "", "more": "", **KINDS[kind]}
    if kind == "unicast":
        peers = "".join(f"        {ADDRESSES[other]}\n" for other in names if other != name)
        words["more"] = f"    unicast_src_ip {ADDRESSES[name]}\n    unicast_peer {{\n{peers}    }}\n"
    return CONFIGURATION.format(name=name, priority=PRIORITIES[name], vip=VIP, **words)

STRAY = """\
vrrp_instance stray {{
    interface eth0
    virtual_router_id 51
    priority 200
    version 3
    advert_int 0.1
    virtual_ipaddress {{
        {vip}
    }}
}}
"""


class Migration(Cluster):
    """Nodes without storage, each with a web server on port 5000."""

    def __init__(self, names=NAMES):
        super().__init__(storage=False, nodes=names)
        self.running = {}

    def _set_up(self):
        super()._set_up()
        for node in self.nodes:
            (node.disk / "www" / "v2").mkdir(parents=True)
            (node.disk / "www" / "v2" / "index.html").write_text("here\n")
            node.spawn(PYTHON, "-m", "http.server", "5000", "--directory", "/srv/www", log=node.log("web"))

    def start_keepalived(self, node):
        self.running[node.name] = node.spawn("keepalived", "--dont-fork", "--log-console", "--log-detail",
                                             log=node.log("keepalived"))

    def stop_keepalived(self, node):
        self.running.pop(node.name).stop(15)

    def stop_all(self):
        for node in self.nodes:
            if node.name in self.running:
                self.stop_keepalived(node)
            if node.init is not None:
                node.stop()
        wait_for("the address to be gone", lambda: not self.holders())

    restore = stop_all

    def router(self, node):
        """What the node says of its virtual router; None while nobody answers."""
        try:
            return next(iter(node.ctl_json("show", "routers")), None)
        except LabError:
            return None


def configure(cluster, kind):
    """keepalived.conf of each node, and what --import makes of them."""
    words = []
    for node in cluster.nodes:
        text = keepalived_conf(kind, node.name, [each.name for each in cluster.nodes])
        cluster.write(PATH, text, nodes=[node])
        cluster.write("/etc/keepalived/here", "#!/bin/sh\nexit 0\n", 0o755, nodes=[node])
        (cluster.shared / f"{node.name}.conf").write_text(text)
        words += ["--import", f"{node.name}@{ADDRESSES[node.name]}=/media/{node.name}.conf"]
    made = cluster.nodes[0].run("/usr/local/sbin/reghad", *words, check=False)
    left = "Needs manual review" in made.stderr
    require(made.returncode == left == (kind == "script"), f"--import: status {made.returncode}: {made.stderr}")
    cluster.write("/etc/regha/regha.conf", made.stdout, 0o640, group="regha")
    for node in cluster.nodes:
        judged = node.run("/usr/local/sbin/reghad", "-t", check=False)
        if judged.returncode == 78 and ("legacy_password" in judged.stderr or "version" in judged.stderr):
            pytest.skip(f"this version does not take it: {judged.stderr.strip()[:200]}")
        require(judged.returncode == 0, f"-t refuses what --import prints: {judged.stderr}{made.stdout}")


@contextlib.contextmanager
def held_twice(cluster):
    """Looks at the kernels each 10 ms. Yields a list: for how many ms two had had the address, at each such look."""
    spans, ended = [], threading.Event()

    def look():
        since = None
        while not ended.wait(0.01):
            now = kernel.now_ns()
            since = (since or now) if len(cluster.holders()) > 1 else None
            if since:
                spans.append((now - since) / 1e6)

    thread = threading.Thread(target=look)
    thread.start()
    try:
        yield spans
    finally:
        ended.set()
        thread.join()


class Steps:
    """One step after another; of each, how often the address moved and how long the client got no answer."""

    def __init__(self, cluster, kind, adverts, api):
        self.cluster, self.kind, self.adverts, self.api, self.lines = cluster, kind, adverts, api, []
        self.gaps, self.twice = [], []

    def settle(self, since):
        """One holder, which has been heard some times in a row since, and has answered the client."""
        in_a_row = IN_A_ROW.get(self.kind, 3)

        def quiet():
            seen = [source for _, source, priority in self.adverts.seen()[since:] if priority > 0]
            return len(seen) >= in_a_row and len(set(seen[-in_a_row:])) == 1 and len(self.cluster.holders()) == 1
        wait_for("one holder that stays", quiet, 30, every=0.05)
        self.api.wait_good(kernel.now_ns(), count=5)

    def step(self, name, work):
        before = len(self.adverts.seen())
        begun = kernel.now_ns()
        with held_twice(self.cluster) as twice:
            work()
            self.settle(len(self.adverts.seen()))
        self.twice += twice
        require(max(twice, default=0) < TWICE_LIMIT_MS, f"{name}: two held the address for {max(twice, default=0):.0f} ms")
        sources = [source for _, source, priority in self.adverts.seen()[max(before - 1, 0):] if priority > 0]
        takeovers = sum(one != other for one, other in zip(sources, sources[1:]))
        gap = self.api.outage(begun).gap_ms
        self.gaps.append(gap)
        self.lines.append(f"{name}: {takeovers} takeover{'s' * (takeovers != 1)}, gap {gap:.0f} ms")
        print(f"    {self.kind} {self.lines[-1]}", flush=True)
        require(takeovers <= 1, f"{name}: the address moved {takeovers} times: {sources}")
        require(gap <= GAP_LIMIT_MS, f"{name}: the client got no answer for {gap:.0f} ms")


def to_regha(cluster, node):
    """regha listens as long as keepalived has the VRID, and takes part once it has gone."""
    node.start()
    judged = node.run("/usr/local/sbin/reghad", "-t").stderr
    require("uses VRID 51" in judged, f"-t does not warn of the keepalived beside it: {judged}")
    require("if the user regha cannot read" in judged, f"-t does not name the condition for waiting: {judged}")
    wait_for(f"regha on {node.name} to leave the VRID to keepalived",
             lambda: "keepalived" in ((cluster.router(node) or {}).get("why_not") or ""))
    cluster.stop_keepalived(node)
    wait_for(f"regha on {node.name} to take part",
             lambda: (cluster.router(node) or {}).get("eligible") is True and
             cluster.router(node)["state"] in ("backup", "active"))


def to_keepalived(cluster, node):
    node.stop()
    known = len(node.log_text("keepalived"))
    cluster.start_keepalived(node)
    wait_for(f"keepalived on {node.name} to take part",
             lambda: "Entering BACKUP STATE" in node.log_text("keepalived")[known:])


def migrate(cluster, kind):
    configure(cluster, kind)
    for node in cluster.nodes if kind == "strict" else ():
        node.spawn("sh", "-c", UNFILTERED)
    cluster.start_keepalived(cluster.nodes[0])
    cluster.wait_primary()
    for node in cluster.nodes[1:]:
        cluster.start_keepalived(node)
    adverts = meter.Adverts(cluster, port=cluster.nodes[0].name if kind == "unicast" else None)
    api = meter.of_api(cluster, VIP, name=f"api-{kind}")
    with contextlib.ExitStack() as stack:
        stack.callback(api.stop)
        stack.callback(adverts.stop)
        steps = Steps(cluster, kind, adverts, api)
        steps.settle(0)
        lowest_first = list(reversed(cluster.nodes))
        for node in lowest_first:
            steps.step(f"{node.name} to regha", lambda node=node: to_regha(cluster, node))
        old = (cluster.nodes[0].etc / "regha" / "regha.conf").read_text()
        if kind == "v2":
            steps.step("to version 3", lambda: change_version(cluster, version_3(old)))
        if kind in ("v2", "v3"):
            stray(cluster, steps)
        if kind == "v2":
            steps.step("to version 2", lambda: change_version(cluster, old))
        holder = cluster.primary()
        for node in [each for each in lowest_first if each is not holder] + [holder]:
            steps.step(f"{node.name} back", lambda node=node: to_keepalived(cluster, node))
    cluster.stop_all()
    return f"two holders at {len(steps.twice)} looks, longest gap {max(steps.gaps):.0f} ms; " + "; ".join(steps.lines)


def version_3(text):
    """What regha-migrate(7) says for afterwards."""
    lines = [line for line in text.splitlines(True) if "legacy_password" not in line]
    return "".join(lines).replace("version = 2;", "version = 3;")


def change_version(cluster, text):
    """The holder goes on alone; the others come back with the new file."""
    holder = cluster.primary()
    others = [node for node in cluster.nodes if node is not holder]
    for node in others:
        node.stop()
    cluster.write("/etc/regha/regha.conf", text, 0o640, group="regha")
    holder.ctl("reload")
    require(cluster.holders() == [holder], "a reload with another version moved the address")
    for node in others:
        node.start()
    for node in others:
        wait_for(f"{node.name} to take part", lambda node=node: (cluster.router(node) or {}).get("state") == "backup")
    require(cluster.holders() == [holder], "another version moved the address")


@contextlib.contextmanager
def stray_router(cluster):
    """A keepalived of higher priority on the VRID, on a machine that is no node."""
    path = cluster.work / "stray.conf"
    path.write_text(STRAY.format(vip=VIP))
    process = cluster.client.spawn("keepalived", "--dont-fork", "--log-console", "--vrrp", "-f", path,
                                   "-p", cluster.work / "stray.pid", "-r", cluster.work / "stray-vrrp.pid",
                                   log=cluster.logs / "stray.log")
    try:
        yield
    finally:
        process.send(signal.SIGTERM)
        process.wait()


def stray(cluster, steps):
    """Who is no node is counted, told and ignored; in `foreign` it takes part."""
    holder = cluster.primary()
    with stray_router(cluster):
        wait_for("the stray to be counted", lambda: holder.metric("regha_vrrp_packets_discarded_total",
                                                                  reason="foreign-source") >= 5)
        require(cluster.holders() == [holder], "a stray router deposed the holder")
        health = holder.ctl("show", "health", check=False).stdout
        require("the sender is not a node of this cluster" in health, f"show health says nothing of the stray: {health}")
        require(CLIENT in holder.log_text(), "the journal does not name the stray")
    steps.settle(len(steps.adverts.seen()))
    text = (holder.etc / "regha" / "regha.conf").read_text()
    reload_with(cluster, text.replace("vrid = 51;", f'vrid = 51; foreign = ( "{CLIENT}" );'))
    require(cluster.holders() == [holder], "a reload moved the address")
    with stray_router(cluster):
        wait_for("the foreign router to be Active", lambda: not cluster.holders() and
                 all((cluster.router(node) or {}).get("active") == CLIENT for node in cluster.nodes))
    cluster.wait_primary()
    reload_with(cluster, text)
    steps.settle(len(steps.adverts.seen()))


def reload_with(cluster, text):
    cluster.write("/etc/regha/regha.conf", text, 0o640, group="regha")
    for node in cluster.nodes:
        node.ctl("reload")


# Version 2 with a password is what nearly every keepalived.conf has.
@pytest.mark.cluster(make=Migration, start=False)
@pytest.mark.parametrize("kind", [pytest.param(kind, marks=() if kind == "v2" else pytest.mark.long) for kind in KINDS])
def test_three_nodes(cluster, kind):
    return migrate(cluster, kind)


@pytest.mark.long
@pytest.mark.cluster(make=lambda: Migration(NAMES[:2]), start=False)
@pytest.mark.parametrize("kind", KINDS)
def test_pair(cluster, kind):
    return migrate(cluster, kind)


def import_process_check(cluster):
    """The regha.conf of a keepalived that tracks MinIO's process, with a registry added."""
    script = SCRIPT.replace("/etc/keepalived/here", "/usr/bin/killall -0 minio")
    words = []
    for node in cluster.nodes:
        (cluster.shared / f"{node.name}.conf").write_text(CONFIGURATION.format(
            name=node.name, priority=PRIORITIES[node.name], vip=VIP, version=3, interval="0.5", globals="",
            before=script, more="    track_script {\n        here\n    }\n"))
        words += ["--import", f"{node.name}@{ADDRESSES[node.name]}=/media/{node.name}.conf"]
    imported = cluster.nodes[0].run("/usr/local/sbin/reghad", *words).stdout
    return imported + f'registries = ( {{ config = "{registry.PATH}"; {cluster.registry.keys}}} );\n'


@pytest.mark.long
@pytest.mark.cluster(make=lambda: Cluster(registry_version=2), start=False)
def test_hung_minio_moves_the_vip_although_the_imported_script_succeeds(cluster):
    cluster.configure(endpoint=f"http://{VIP}:9000")
    cluster.write("/etc/regha/regha.conf", import_process_check(cluster), 0o640, group="regha")
    cluster.start_and_wait()
    image, = cluster.make_images({"small": [1024]})
    cluster.push(image)
    active = cluster.primary()
    cluster.minio.server(active).send(signal.SIGSTOP)
    try:
        cluster.wait_primary(60, other_than=active)
        cluster.pull(image)
        script = active.ctl_json("show", "probes", "here")
        require(script["health"] == "up", f"the script has noticed the hang: {script}")
    finally:
        cluster.minio.server(active).send(signal.SIGCONT)
