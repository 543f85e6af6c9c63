# SPDX-License-Identifier: GPL-2.0-or-later
"""What tests of regha-vrrp in namespaces have in common: two nodes, a keepalived, one who asks, and repeats."""
import pathlib, socket, subprocess, sys, time

from vrrp.lan import MS, Lan, die_with_parent
from vrrp.stalls import report_repeat

PROBER = pathlib.Path(__file__).parent / "prober.py"
# Adverts come each 100 ms, and an Active gives up 300 ms after its last one. After such a stall the address may move.
STALL_S = 0.18
TRIES = 3
# Three intervals are the time that a program has to start in before its absence is noticed.
FOR_A_SLOW_START = {"interval_ns": 1000 * MS, "guard_ns": 3000 * MS}
SLOW_TAKEOVER_S = 4


def say(what, since_ns, until_ns):
    print(f"    {what}: {(until_ns - since_ns) / MS:.1f} ms", flush=True)


def wait_for_election(lan):
    """The Active and the Backup. Both must name the same Active, because two nodes can time out at the same moment."""
    one, two = lan.nodes[:2]
    lan.wait("an active and a backup that follows it", lambda: {one.state(), two.state()} == {"active", "backup"} and
             one.reghad.status["active"] == two.reghad.status["active"] is not None)
    return (one, two) if one.state() == "active" else (two, one)


def pair_of(lan):
    active, backup = wait_for_election(lan)
    lan.wait("the address is at the active", lambda: has_vip_only(active, backup))
    return active, backup


def start_pair(lan, **changes):
    """The active and the backup of the first two nodes; the third one is a peer, too, if there is one."""
    for node, priority in zip(lan.nodes[:2], (150, 140)):
        peers = [peer.address for peer in lan.nodes[:3] if peer is not node]
        node.start_regha(priority, peers, **changes)
    return pair_of(lan)


def has_vip_only(one, other):
    return one.has_vip() and not other.has_vip()


def has_moved(source, target):
    """Also in what both say of it: the addresses alone may have moved while their news are still unread."""
    return target.state() == "active" and source.state() != "active" and has_vip_only(target, source)


def mac_of(node, device="eth0"):
    return node.run("ip", "-o", "link", "show", "dev", device).stdout.partition("link/ether ")[2][:17]


def link_local(lan, node):
    """Once it may be used."""
    def found():
        words = node.run("ip", "-6", "address", "show", "dev", "eth0", "scope", "link", "-tentative").stdout.split()
        return next((word[:-3] for word in words if word.startswith("fe80::") and word.endswith("/64")), None)
    lan.wait("a link-local address", found)
    return found()


def start_ipv6_pair(lan, addresses, **changes):
    one, two = lan.nodes[:2]
    for node, other, priority in ((one, two, 150), (two, one, 140)):
        node.run("ip", "address", "add", f"fd00:db8::{node.number}/64", "dev", "eth0", "nodad", check=False)
        node.start_regha(priority, [f"fd00:db8::{other.number}"] if changes.get("transport") else [],
                         source=f"fd00:db8::{node.number}", family=socket.AF_INET6, addresses=addresses, **changes)
    return wait_for_election(lan)


KEEPALIVED = """
global_defs {{
    vrrp_version {version}
    vrrp_garp_master_delay 0
}}
"""
KEEPALIVED_INSTANCE = """
vrrp_instance registry{at} {{
    state BACKUP
    interface eth0
    virtual_router_id 51
    priority {priority}
    advert_int {seconds}
    {more}
    virtual_ipaddress {{
        {vips}
    }}
}}
"""


def start_keepalived(lan, node, priority, more="", instances=((f"{Lan.vip}/32",),), version=3, seconds=0.1):
    """`instances`: the addresses of each; of two one is of IPv6."""
    text = KEEPALIVED.format(version=version)
    for at, vips in enumerate(instances):
        text += KEEPALIVED_INSTANCE.format(at=at, priority=priority, more=more, vips="\n        ".join(vips), seconds=seconds)
    path = lan.folder / f"keepalived-{node.number}.conf"
    path.write_text(text)
    node.start("keepalived", "--dont-fork", "--log-console", "--log-detail", "--vrrp", "--use-file", path,
               "-p", f"/run/keepalived-{node.number}.pid", "-r", f"/run/vrrp-{node.number}.pid")


class Prober:
    """Somebody who asks one host for the address again and again; see prober.py."""

    def __init__(self, lan, asker, asked, *more_macs):
        self.path = lan.folder / f"prober-{time.monotonic_ns()}"
        self.process = subprocess.Popen(
            ["nsenter", "-t", str(asker.holder.pid), "-n", "-m", sys.executable, str(PROBER), "eth0", asker.address,
             lan.vip, ",".join((mac_of(asked), *more_macs))],
            stdout=open(self.path, "wb"), stdin=subprocess.DEVNULL, preexec_fn=die_with_parent)
        lan.helpers.append(self.process)

    def seen(self):
        """All so far: (kind, when)."""
        lines = self.path.read_text().splitlines(True)
        return [(line.split()[0], int(line.split()[1])) for line in lines if line.endswith("\n")]

    def count(self, kind, since_ns=0):
        return sum(one == kind and when > since_ns for one, when in self.seen())

    def stop(self):
        self.process.kill()
        self.process.wait()
        return self.seen()


class AddressWatch:
    """The IPv4 addresses that leave a node from now on."""

    def __init__(self, lan, node):
        self.lan, self.node, self.path = lan, node, lan.folder / f"addresses-{time.monotonic_ns()}"
        self.process = subprocess.Popen(["nsenter", "-t", str(node.holder.pid), "-n", "ip", "-o", "-4", "monitor", "address"],
                                        stdout=open(self.path, "wb"), preexec_fn=die_with_parent)
        lan.helpers.append(self.process)
        self._catch_up("127.0.0.77")

    def _catch_up(self, marker):
        def is_told():
            self.node.run("sh", "-c", f"ip address add {marker}/32 dev lo && ip address del {marker}/32 dev lo")
            return marker in self.path.read_text()
        self.lan.wait("ip monitor tells", is_told)

    def deleted(self):
        """A line of ip(8) for each."""
        self._catch_up("127.0.0.78")
        return [line for line in self.path.read_text().splitlines() if line.startswith("Deleted") and " lo " not in line]


def repeat_after_stall(name, attempt, stalls, is_repeatable=lambda: True):
    """Returns the result of `attempt`. Calls it again only if it failed while the machine stalled."""
    for tries_left in reversed(range(TRIES)):
        stalls.longest()
        try:
            return attempt()
        except Exception as error:
            if not tries_left or (stall_s := stalls.longest()) < STALL_S or not is_repeatable():
                raise
            report_repeat(name, stall_s, repr(error))


def run_one(name, lan, case, stalls):
    """Runs `case` on nodes without processes and addresses. A sanitizer's report fails it, and prevents a repeat."""
    def attempt():
        lan.reset()
        case()
        lan.check_logs()
    try:
        repeat_after_stall(name, attempt, stalls, lambda: not lan.complaining_logs())
    except Exception:
        print(lan.describe(), lan.logs(), sep="\n")
        raise
