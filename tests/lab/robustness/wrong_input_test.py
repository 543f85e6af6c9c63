# SPDX-License-Identifier: GPL-2.0-or-later
"""
Wrong input of every kind: a clear message that names the cause, the old state kept, nothing stalled or crashed.

Each part ends as it began: same processes, no stall counted, one holder of the address, no failed request where
clients are not concerned.
"""
import contextlib
import os
import pathlib
import signal
import socket
import threading
import time

import pytest

import packets
from cluster import Cluster
from lab import VIP
from machine import Machine
from node import DAEMONS
from registry import PATH, configuration
from scenario import require
from waiting import PATIENCE_S, wait_for

CONFIG = "/etc/regha/regha.conf"
STALLS = "regha_loop_stalls_total"
STALL_NS = 20_000_000
# A wait for the storage probe to fail several times, with its longest timeout.
PROBE_S = 40


def configured():
    """The address must stay for minutes: with slow adverts no node that stands still for a moment yields."""
    return Cluster(configuration={"interval": "1s", "registry_extra": 'restart = { budget = 3; window = "20s"; }; ',
                                  "extra": 'policy = { forget = "5s"; };\n'})


pytestmark = pytest.mark.cluster(make=configured)


@contextlib.contextmanager
def calm(cluster, nodes=None, same_holder=True):
    """Nothing of regha dies, restarts or stalls in this block, and the address stays."""
    nodes = nodes or cluster.nodes
    cluster.wait_serving()
    holder = cluster.wait_primary()
    before = {node.name: {name: node.pid_of(name) for name in DAEMONS} for node in nodes}
    waits = waits_of(nodes)
    if not cluster.is_sanitized:
        wait_for_tick(nodes)
    stalls = stalls_of(nodes)
    yield
    after = {node.name: {name: node.pid_of(name) for name in DAEMONS} for node in nodes}
    require(before == after, f"processes changed: {before} to {after}")
    if not cluster.is_sanitized:  # its checks take time of their own
        now, waited = stalls_of(nodes), waits_of(nodes)
        new = {name: now[name] - stalls[name] for name in now}
        own = {name: count for name, count in new.items() if count * STALL_NS > waited[name] - waits[name]}
        require(not own, f"callbacks over their limit: {own}; {worst(nodes)}")
    if same_holder:
        require(cluster.holders() == [holder], f"the address moved: {[node.name for node in cluster.holders()]}")


def wait_for_tick(nodes):
    """reghad counts its stalls once a second. One that is counted later must not have its excuse in the past."""
    def ticks(node):
        return node.metric("regha_loop_lag_seconds_count", process="reghad")
    before = [ticks(node) for node in nodes]
    wait_for("a tick of each reghad", lambda: all(ticks(node) > old for node, old in zip(nodes, before)), every=0.1)


def stalls_of(nodes):
    return {node.name: node.metric(STALLS, process="reghad") for node in nodes}


def time_without_cpu_ns(pid):
    """How long the process was ready to run, and others ran, or another machine did: no callback can help that."""
    stolen = int(pathlib.Path("/proc/stat").read_text().split()[8]) * 10**9 // os.sysconf("SC_CLK_TCK")
    return stolen + int(pathlib.Path(f"/proc/{pid}/schedstat").read_text().split()[1])


def waits_of(nodes):
    return {node.name: time_without_cpu_ns(node.pid_of("reghad")) for node in nodes}


def worst(nodes):
    return "; ".join(f"{node.name}: {line.strip()}" for node in nodes
                     for line in node.ctl("show", "info", check=False).stdout.splitlines() if "stall" in line.lower())


def says(node, text, name="regha", since=0):
    return text in node.log_text(name)[since:]


def test_adverts(cluster):
    """One malformed advert per reason, from a node's address; the counter of that reason moves on a Backup."""
    primary = cluster.wait_primary()
    target = next(node for node in cluster.nodes if node is not primary)
    source = next(node for node in cluster.nodes if node not in (primary, target)).address
    intruder = cluster.add(Machine("intruder"))
    cluster.switch_on(intruder, "192.0.2.66")
    moved = []
    with calm(cluster), packets.sender(intruder) as raw:
        kinds = packets.malformed(source)
        for reason, (destination, packet) in kinds.items():
            before = discarded(target, reason)
            for _ in range(3):
                raw.sendto(packet, (destination, 0))
            if reason == "vrid":
                sampled(raw, packet, destination, lambda: discarded(target, "vrid") > before)
            else:
                wait_for(f"the counter of discarded adverts, reason {reason}",
                         lambda: discarded(target, reason) >= before + 3, every=0.1)
            moved.append(reason)
        transitions = sum(node.metric("regha_vrrp_transitions_total") for node in cluster.nodes)
        for at in range(200):
            raw.sendto(packets.ip_packet(source, packets.GROUP, os.urandom(1 + at % 60)),
                       (packets.GROUP, 0))
        require(sum(node.metric("regha_vrrp_transitions_total") for node in cluster.nodes) == transitions,
                "random bytes changed a state")
    cluster.forget_link(intruder)
    return f"{len(moved)} kinds counted ({', '.join(moved)}), 200 random ones; ip-header and own-source cannot cross a kernel"


def sampled(raw, packet, destination, counted):
    """Of adverts with a VRID of nobody here the kernel lets one in 16 through."""
    def send_and_look():
        for _ in range(16):
            raw.sendto(packet, (destination, 0))
        return counted()
    wait_for("the counter of discarded adverts, reason vrid", send_and_look, every=0.1)


def discarded(node, reason):
    return node.metric("regha_vrrp_packets_discarded_total", reason=reason)


def refused_reload(cluster, node, expected):
    """A reload is refused with `expected` in what it says; the old configuration runs on."""
    done = node.ctl("reload", check=False, seconds=20)
    text = done.stdout + done.stderr
    require(done.returncode == 1, f"reload: status {done.returncode}: {text[:300]}")
    require(expected in text, f'reload says "{text.strip()[:300]}", not "{expected}"')
    require(node.metric("regha_reload_success") == 0, "regha_reload_success is not 0")


def test_broken_configuration(cluster):
    node = cluster.wait_primary()
    good = (node.etc / "regha/regha.conf").read_text()
    with calm(cluster):
        cluster.write(CONFIG, good.replace("vrid = 51", "vrid = 0"), nodes=[node])
        refused_reload(cluster, node, "regha.conf:5")
        cluster.write(CONFIG, good.replace("vrid", "vridd"), nodes=[node])
        refused_reload(cluster, node, "vridd")
        cluster.write(CONFIG, good[:200], nodes=[node])
        refused_reload(cluster, node, "regha.conf:")
        cluster.write(CONFIG, "\0\1\2" + good, nodes=[node])
        refused_reload(cluster, node, "regha.conf")
        cluster.write(CONFIG, good, mode=0o000, nodes=[node])
        refused_reload(cluster, node, "ermission denied")
        (node.etc / "regha/regha.conf").unlink()
        refused_reload(cluster, node, "o such file")
        cluster.write(CONFIG, good, nodes=[node])
        require(node.ctl("reload").returncode == 0, "the good configuration was refused")
        require(node.metric("regha_reload_success") == 1, "regha_reload_success is not 1 again")
    return "range, unknown key, half a file, binary, unreadable and missing: refused by name, the old one ran on"


def test_broken_registry_yaml(cluster):
    """On the Active the registry runs on with what it was started with; on a Backup it is said beforehand."""
    primary = cluster.wait_primary()
    backup = next(node for node in cluster.nodes if node is not primary)
    pid = primary.registry_pid()
    with calm(cluster):
        for node in (primary, backup):
            cluster.write(PATH, "version: 0.1\nstorage: [s3\nhttp:\n  addr: :5000\n", 0o640, "docker-registry", [node])
        for node in (primary, backup):
            wait_for(f"{node.name} to say what is wrong with the YAML",
                     lambda: any(row.get("config_error") or row.get("captured_error") for row in rows(node)), every=0.2)
        require(primary.registry_pid() == pid, "the registry was restarted")
        for node in (primary, backup):
            cluster.write(PATH, configuration(), 0o640, "docker-registry", [node])
        for node in (primary, backup):
            wait_for(f"{node.name} to be content again",
                     lambda: not any(row.get("config_error") or row.get("captured_error") for row in rows(node)), every=0.2)
    return "shown on Active and Backup with its line, the running registry kept its pid"


def rows(node):
    return node.ctl_json("show", "registries")


def test_unreadable_registry_yaml(cluster):
    primary, reason = cluster.wait_primary(), f"{PATH} cannot be read by docker-registry"
    pid = primary.registry_pid()
    with calm(cluster):
        cluster.write(PATH, configuration(), 0o600, nodes=[primary])
        os.chown(primary.etc / "docker/registry/config.yml", 0, 0)
        wait_for("the reason to be shown", lambda: any(reason in str(row) for row in rows(primary)), every=0.2)
        require(primary.registry_pid() == pid, "the registry was restarted")
        cluster.write(PATH, configuration(), 0o640, "docker-registry", [primary])
        wait_for("it to be content again", lambda: not any(reason in str(row) for row in rows(primary)), every=0.2)
    return "named in show registries, the running registry kept its pid"


def test_unknown_command(cluster):
    node = cluster.wait_primary()
    with calm(cluster):
        for words, status in ((("show", "infoo"), 2), (("frobnicate",), 2), (("show",), 2)):
            done = node.ctl(*words, check=False)
            require(done.returncode == status, f"reghactl {' '.join(words)}: status {done.returncode}, not {status}")
            require(done.stdout + done.stderr, f"reghactl {' '.join(words)} says nothing")
        hint = node.ctl("show", "infoo", check=False)
        require("info" in hint.stdout + hint.stderr, "no hint at the nearest command")
        with node.inside_network():
            line = socket.socket(socket.AF_UNIX)
        line.settimeout(5)
        line.connect(f"/proc/{node.pid}/root/run/regha/reghad/control.sock")
        with contextlib.suppress(OSError):
            line.sendall(b"A" * 1_000_000 + b"\n")
            line.recv(4096)
        line.close()
        require("regha" in node.ctl("show", "version").stdout, "the control socket does not answer any more")
    return "refused with a hint; a line of 1 MB too"


def read_all(client, line):
    """Send it to a control socket, and read until either end closes."""
    with contextlib.suppress(OSError):
        client.sendall(line)
        while client.recv(65536):
            pass


def test_long_lines(cluster):
    """30 members of a group send 4 KB of the longest command each at once: others are answered, adverts leave in time."""
    node = cluster.wait_primary()
    pid = node.pid_of("reghad")
    path = f"/proc/{pid}/root/run/regha/reghad/control.sock"
    line = b"dump support; " * 290 + b"\n"
    before, late = resident_kb(node), node.metric("regha_vrrp_advert_late_total", vrouter="registry")
    clients = [socket.socket(socket.AF_UNIX, socket.SOCK_STREAM) for _ in range(30)]
    readers = [threading.Thread(target=read_all, args=(client, line), daemon=True) for client in clients]
    for client, reader in zip(clients, readers, strict=True):
        client.connect(path)
        reader.start()
    waits = []
    for _ in range(100):
        waited_before_ns = time_without_cpu_ns(pid)
        answer = node.http("GET", 9651, "/live")
        without_cpu_ns = time_without_cpu_ns(pid) - waited_before_ns
        require(answer is not None and answer.status == 200, "/live is not answered")
        waits.append(max(answer.taken_ns - without_cpu_ns, 0) / 1e6)
    grown = (resident_kb(node) - before) / 1024
    asking = sum(reader.is_alive() for reader in readers)
    for client, reader in zip(clients, readers, strict=True):
        client.shutdown(socket.SHUT_RDWR)
        reader.join()
        client.close()
    require(asking == len(clients), f"only {asking} clients were still asking")
    require(max(waits) < 1100, f"/live took {max(waits):.0f} ms")
    require(grown < 32 or cluster.is_sanitized, f"reghad has grown by {grown:.0f} MiB")
    require(node.metric("regha_vrrp_advert_late_total", vrouter="registry") == late or cluster.is_sanitized, "adverts were late")
    return f"/live within {max(waits):.0f} ms, half of {len(waits)} within {sorted(waits)[len(waits) // 2]:.0f}; {grown:.1f} MiB more"


def test_huge_request(cluster):
    node = cluster.wait_primary()
    with calm(cluster):
        before = resident_kb(node)
        for words in (b"GET /" + b"a" * 1_000_000 + b" HTTP/1.1\r\nHost: x\r\n\r\n",
                      b"GET /metrics HTTP/1.1\r\nX: " + b"b" * 1_000_000 + b"\r\n\r\n",
                      b"POST /metrics HTTP/1.1\r\nHost: x\r\nContent-Length: 1000000\r\n\r\n" + b"c" * 1_000_000):
            with node.inside_network():
                plain = socket.create_connection(("127.0.0.1", 9651), 5)
            with plain, contextlib.suppress(OSError):
                plain.sendall(words)
                plain.recv(4096)
        slow = []
        for _ in range(64):
            with node.inside_network():
                slow.append(socket.create_connection(("127.0.0.1", 9651), 5))
            slow[-1].send(b"GET /metr")
        require(node.ctl("show", "info").returncode == 0, "the control socket does not answer")
        for plain in slow:
            plain.close()
        wait_for("/metrics to answer again", lambda: node.metrics(), every=0.2)
        grown = resident_kb(node) - before
        # ASan keeps up to 256 MB of freed memory from being used again: the size is judged as released.
        require(grown < 4096 or cluster.is_sanitized, f"reghad grew by {grown} KB")
    return (f"long URL, long header, body of 1 MB, 64 clients that never finish: /metrics goes on, reghad grew by "
            f"{max(grown, 0)} KB")


def test_dead_resolver(cluster):
    """A probe of a name that a silent resolver never resolves."""
    node = cluster.wait_primary()
    cluster.write("/etc/resolv.conf", "nameserver 192.0.2.250\noptions timeout:30 attempts:5\n", nodes=[node])
    probe = ('{ name = "elsewhere"; type = "http"; url = "http://storage.example:9000"; scope = "shared"; '
             'interval = "500ms"; timeout = "400ms"; }')
    with calm(cluster):
        good = (node.etc / "regha/regha.conf").read_text()
        cluster.write(CONFIG, f"{good}probes = ( {probe} );\n", nodes=[node])
        node.ctl("reload")
        wait_for("the probe to be down", lambda: any(row["name"] == "elsewhere" for row in down(node)), every=0.2)
        text = next(row["last_result"] for row in probes(node) if row["name"] == "elsewhere")
        begun = time.monotonic()
        for _ in range(20):
            node.ctl("show", "info")
        taken_ms = (time.monotonic() - begun) * 1000 / 20
        cluster.write(CONFIG, good, nodes=[node])
        cluster.write("/etc/resolv.conf", "", nodes=[node])
        node.ctl("reload")
    return f'down with "{text}", commands answered in {taken_ms:.0f} ms meanwhile'


def test_minio_stopped(cluster):
    """The primary's own MinIO stands still: shared evidence, the address stays, nothing stalls."""
    primary = cluster.wait_primary()
    with calm(cluster, same_holder=False):
        cluster.minio.server(primary).send(signal.SIGSTOP)
        try:
            seen = probe_trouble(cluster, primary)
        finally:
            cluster.minio.server(primary).send(signal.SIGCONT)
        wait_for("the probes to be up again", lambda: not down(primary), PROBE_S, every=0.5)
        cluster.wait_serving(30)
    return f"seen as {seen}; up again after SIGCONT, address on {cluster.primary().name}"


def test_minio_blackholed(cluster):
    """Every packet to port 9000 of one node disappears, its own included."""
    primary = cluster.wait_primary()
    with calm(cluster, same_holder=False):
        cluster.nft(primary, "table inet hole {\nchain in {\ntype filter hook input priority 0\ntcp dport 9000 drop\n}\n}\n")
        try:
            seen = probe_trouble(cluster, primary)
        finally:
            cluster.nft(primary, "delete table inet hole\n")
        wait_for("the probes to be up again", lambda: not down(primary), PROBE_S, every=0.5)
        cluster.wait_serving(30)
    return f"seen as {seen}; up again when packets pass, address on {cluster.primary().name}"


def resident_kb(node):
    with open(f"/proc/{node.pid_of('reghad')}/status", encoding="utf-8") as status:
        return next(int(line.split()[1]) for line in status if line.startswith("VmRSS"))


def test_registry_that_exits(cluster):
    return lame_registry(cluster, "/bin/false", "exits at once", "exited", "exited with status 1")


def test_registry_that_is_missing(cluster):
    """An empty file that cannot be executed stands for a missing binary."""
    return lame_registry(cluster, "/dev/null", "cannot be executed", "no-binary", f"cannot execute {cluster.registry.path}")


def lame_registry(cluster, instead, words, cause, expected):
    """Where the registry cannot run the node gives the address away, and says why; another one serves."""
    primary = cluster.wait_primary()
    with calm(cluster, same_holder=False):
        primary.run("mount", "--bind", instead, cluster.registry.path)
        before = primary.metric("regha_registry_exits_total", cause=cause)
        primary.kill(cluster.registry.process)
        wait_for(f"the cause {cause} to be counted",
                 lambda: primary.metric("regha_registry_exits_total", cause=cause) > before, every=0.1)
        successor = cluster.wait_primary(30, other_than=primary)
        cluster.wait_serving()
        shown = rows(primary)[0]["last_end"]
        primary.run("umount", "--lazy", cluster.registry.path)  # the launcher may be trying it right now
        require(expected in shown, f'show registries says "{shown}", not "{expected}"')
    return f"a registry that {words}: {primary.name} gave the address to {successor.name}; shown: {shown}"


def test_port_taken(cluster):
    """On every other node somebody else listens on the registry's port; as Debian's own service would, as its user."""
    primary = cluster.wait_primary()
    others = [node for node in cluster.nodes if node is not primary]
    takers = [node.spawn("setpriv", "--reuid", "docker-registry", "--regid", "docker-registry", "--clear-groups", "socat",
                         "TCP-LISTEN:5000,reuseaddr,fork", "SYSTEM:true", log=node.log("taker")) for node in others]
    wait_for("the ports to be taken", lambda: all(node.pids("socat") for node in others))
    for node in others:
        wait_health(node, "would be unable to start: port 5000 is in use by", 30)
    primary.stop()
    successor = cluster.wait_primary_but(primary)
    shown = wait_for("the holder of the port to be named",
                     lambda: next((str(row["last_end"]) for row in rows(successor) if " by " in str(row["last_end"])), None),
                     every=0.2)
    for taker in takers:
        taker.stop()
    cluster.wait_serving(40)
    cluster.start([primary])
    require("socat" in shown, f"the holder of the port is not named: {shown}")
    return f'shown: "{shown}"; the registry came by itself once the port was free'


def wait_health(node, text, seconds=PATIENCE_S):
    return wait_for(f'show health of {node.name} to say "{text}"',
                    lambda: next((line for line in node.own_health() if text in line), None), seconds, every=0.2)


def test_deaf(cluster):
    """Adverts are dropped on the way and frames pass: every node is Active, and none says that it is well."""
    cluster.wait_primary()
    for node in cluster.nodes:
        node.run("nft", "add table ip deaf; add chain ip deaf input { type filter hook input priority 0; }; "
                 "add rule ip deaf input ip protocol 112 drop")
    try:
        lines = [wait_health(node, "been Active here and on node") for node in cluster.nodes]
        require(all(line.startswith("down: ") and "224.0.0.18" in line for line in lines), f"they say {lines}")
        cluster.nodes[0].wait_http_status("/health", 503)
    finally:
        for node in cluster.nodes:
            node.run("nft", "delete table ip deaf")
    cluster.wait_serving()
    primary = cluster.wait_primary()
    wait_for("it to be forgotten", lambda: "Active here and on" not in primary.ctl("show", "health", check=False).stdout)
    return f'{cluster.nodes[0].name} says "{lines[0]}"'


def test_other_key(cluster):
    """A node that was stopped in order, and one whose cluster key is another one, are no silent nodes."""
    primary = cluster.wait_primary()
    node = next(node for node in cluster.nodes if node is not primary)
    key = (node.etc / "regha/cluster.key").read_text()
    try:
        node.stop()
        wait_health(primary, f"regha on node {node.name} ({node.address}) was shut down cleanly")
        cluster.write("/etc/regha/cluster.key", "6c" * 32 + "\n", 0o600, nodes=[node], owner="regha")
        cluster.start([node])
        said = wait_health(primary, f"node {node.name} ({node.address}) has a different cluster key")
        wait_health(node, f"node {primary.name} ({primary.address}) has a different cluster key")
        node.stop()
    finally:
        cluster.write("/etc/regha/cluster.key", key, 0o600, nodes=[node], owner="regha")
        cluster.restore()
    wait_for("it to be heard again", lambda: all(row["reachable"] for row in primary.ctl_json("show", "nodes")))
    return f'{primary.name} says "{said}"'


@contextlib.contextmanager
def input_filter(node, rules):
    node.run("nft", f"table ip wall {{ chain input {{ type filter hook input priority 0; iif lo accept; {rules}; }}; }}")
    try:
        yield
    finally:
        node.run("nft", "delete table ip wall")


def wait_until_vip_is_served(cluster):
    for node in cluster.nodes:
        wait_for(f"{node.name} to find the VIP served", lambda: rows(node)[0]["clients"] == "served", 60, every=0.2)


def test_unseen_address(cluster):
    """The network lets nobody reach the virtual address, as the port security of a cloud does: only others see it."""
    primary = cluster.wait_primary()
    wait_until_vip_is_served(cluster)
    primary.ctl("pause")
    with input_filter(primary, f"ip daddr {VIP} tcp dport 5000 drop"):
        said = wait_health(primary, 'down: no client is served at the VIP of registry "registry": TCP port 5000', 60)
        for node in cluster.nodes:
            wait_health(node, "[vip-not-served]", 60)
            node.wait_http_status("/health", 503 if node is primary else 200)
        require(cluster.primary() is primary, "the address left a paused node")
        primary.ctl("resume")
        cluster.wait_primary(60, other_than=primary)
        cluster.wait_serving(60)
    primary.ctl("clear", "failures")
    wait_until_vip_is_served(cluster)
    return f'{primary.name} says "{said}"'


def test_firewalled_backup_yields(cluster):
    """A Backup that receives no adverts takes the VIP, and must release it because it rejects the clients."""
    primary = cluster.wait_primary()
    node = next(node for node in cluster.nodes if node is not primary)
    with input_filter(node, "ip protocol 112 drop; tcp dport 5000 reject"):
        wait_health(node, "connections to this node were blocked", 60)
        wait_health(node, "[client-port-blocked]", 60)
        cluster.wait_primary(60, other_than=node)
        cluster.wait_serving(60)
    wait_for("the node to return", lambda: "blocked" not in "".join(node.own_health()), 120, every=0.2)
    wait_until_vip_is_served(cluster)


def probes(node):
    return node.ctl_json("show", "probes")


def down(node):
    return [row for row in probes(node) if row["health"] == "down"]


def probe_trouble(cluster, node):
    def seen():
        return [f"{row['name']} {row['health']} ({row['last_result']})" for row in probes(node)
                if row["type"] == "minio" and row["health"] != "up"]
    return "; ".join(wait_for(f"a storage probe of {node.name} to fail", seen, PROBE_S, every=0.2))


def test_secrets(cluster):
    """No key and no password in any log, command line or environment of regha."""
    words = ("lab-password", "6b6b6b6b6b6b6b6b")
    for node in cluster.nodes:
        for word in words:
            require(word not in node.log_text(), f"{node.name}: a secret is in the log")
        for name in DAEMONS:
            pid = node.pid_of(name)
            for kind in ("cmdline", "environ"):
                with open(f"/proc/{pid}/{kind}", "rb") as file:
                    content = file.read()
                require(not any(word.encode() in content for word in words), f"{name}: a secret in its {kind}")
        for command in ("config", "registries", "info", "errors"):
            text = node.ctl("show", command, check=False).stdout
            require(not any(word in text for word in words), f"a secret in show {command}")
    return "none in logs, command lines, environments, show config"
