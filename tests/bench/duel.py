# SPDX-License-Identifier: GPL-2.0-or-later
"""regha-vrrp and regha-net on one side, Debian's keepalived on the other: the same nodes, the same
virtual routers, one after the other in one run. What is seen is seen on the switch, by the kernel's
stamps."""
import ctypes, os, pathlib, re, signal, socket, statistics, struct, subprocess, time
from vrrp.lan import MS, Reghad

CLONE_NEWNET = 0x40000000
SO_TIMESTAMPNS = 35
ARP, VRRP = b"\x08\x06", 112
PRIORITIES = (150, 140)
VRID_MAX = 255


class Routers:
    """So many virtual routers with so many addresses each, at that interval."""
    def __init__(self, count, addresses, interval_ms):
        self.count, self.each, self.interval_ms = count, addresses, interval_ms

    def vips(self, router):
        return [f"10.{64 + at}.{router // 250}.{router % 250 + 1}" for at in range(self.each)]

    def all_vips(self):
        return {vip for router in range(self.count) for vip in self.vips(router)}

    def down_ms(self, priority):
        return self.interval_ms * (3 + (256 - priority) / 256)


class Many(Reghad):
    """A reghad with more than one virtual router."""
    def __init__(self, path, goals):
        super().__init__(path, goals[0])
        self.more = goals[1:]

    def holds_all(self):
        return len(self.states) == 1 + len(self.more) and set(self.states.values()) == {"active"}


class Regha:
    name = "regha"

    def __init__(self, network, routers, **changes):
        self.network, self.routers, self.changes = network, routers, changes

    def goal(self, node, peer, router):
        goal = {"name": f"r{router}", "interface": "eth0", "vrid": router + 1,
                "configured": PRIORITIES[node.number - 1], "transport": 0, "preempt": False,
                "addresses": self.routers.vips(router), "source": node.address, "peers": [peer.address],
                "foreign": [], "interval_ns": int(self.routers.interval_ms * MS), "guard_ns": 9000 * MS,
                "priority": PRIORITIES[node.number - 1], "candidate": True, "grace_ns": 10_000 * MS}
        goal.update(self.changes)
        return goal

    def start(self, node, peer):
        # The helper knows which other fields a goal has by now.
        node.start_regha(PRIORITIES[node.number - 1], [peer.address])
        template = node.reghad.goal
        goals = [{**template, **self.goal(node, peer, router)} for router in range(self.routers.count)]
        node.reghad = Many(node.reghad.path, goals)

    def holds_all(self, node):
        return node.reghad is not None and node.reghad.holds_all()

    def pids(self, node):
        return [process.pid for process in node.processes.values()]

    def kill(self, node):
        for process in node.processes.values():
            process.send_signal(signal.SIGKILL)


class Keepalived:
    name = "keepalived"

    def __init__(self, network, routers, options=""):
        self.network, self.routers, self.options = network, routers, options

    def configuration(self, node):
        blocks = [f"global_defs {{\n vrrp_version 3\n {self.options}\n}}"]
        for router in range(self.routers.count):
            addresses = "\n".join(f"  {vip}/32" for vip in self.routers.vips(router))
            blocks.append(f"vrrp_instance r{router} {{\n state BACKUP\n nopreempt\n interface eth0\n"
                          f" virtual_router_id {router + 1}\n priority {PRIORITIES[node.number - 1]}\n"
                          f" advert_int {self.routers.interval_ms / 1000}\n virtual_ipaddress {{\n{addresses}\n }}\n}}")
        return "\n".join(blocks) + "\n"

    def start(self, node, peer):
        path = self.network.folder / f"keepalived-{node.number}.conf"
        path.write_text(self.configuration(node))
        # A killed one left it, and its number may be somebody else's by now.
        node.run("sh", "-c", "rm -f /run/keepalived-*.pid /run/vrrp-*.pid")
        node.start("keepalived", "--dont-fork", "--vrrp", "--log-console", "--use-file", str(path),
                   "--pid", f"/run/keepalived-{node.number}.pid", "--vrrp_pid", f"/run/vrrp-{node.number}.pid")

    def holds_all(self, node):
        shown = node.run("ip", "-4", "-oneline", "address", "show", "dev", "eth0").stdout
        return shown.count("inet 10.") == self.routers.count * self.routers.each

    def pids(self, node):
        parent = node.processes["keepalived"].pid
        children = pathlib.Path(f"/proc/{parent}/task/{parent}/children").read_text().split()
        return [parent, *map(int, children)]

    def kill(self, node):
        for pid in reversed(self.pids(node)):
            os.kill(pid, signal.SIGKILL)


def begin(network, rival):
    """Both nodes run, the first one holds all. Returns it and the other one."""
    network.reset()
    for node in network.nodes:
        node.run("ip", "address", "flush", "dev", "eth0")
        node.run("ip", "address", "add", f"{node.address}/24", "dev", "eth0")
    one, two = network.nodes[:2]
    rival.start(one, two)
    network.wait(f"{rival.name}: the first node holds all", lambda: rival.holds_all(one), 60)
    rival.start(two, one)
    network.pump(2)
    if not rival.holds_all(one) or rival.holds_all(two):
        raise AssertionError(f"{rival.name}: not one holder; {network.describe()}")
    return one, two


def cpu_s(pids):
    """What they ran for, to the nanosecond."""
    return sum(int(pathlib.Path(f"/proc/{pid}/schedstat").read_text().split()[0]) for pid in pids) / 1e9


def memory_mb(pids, what):
    total = 0
    for pid in pids:
        for line in pathlib.Path(f"/proc/{pid}/smaps_rollup").read_text().splitlines():
            total += int(line.split()[1]) if line.startswith(f"{what}:") else 0
    return total / 1024


class Calls:
    """System calls of some processes, counted by perf; None where there is none."""
    def __init__(self, pids):
        command = ["perf", "stat", "-x,", "-e", "raw_syscalls:sys_enter", "-p", ",".join(map(str, pids))]
        try:
            self.process = subprocess.Popen(command, stderr=subprocess.PIPE, stdout=subprocess.DEVNULL, text=True)
        except OSError:
            self.process = None
        self.began = time.monotonic()

    def per_second(self):
        if not self.process:
            return None
        span = time.monotonic() - self.began
        self.process.send_signal(signal.SIGINT)
        found = re.search(r"^(\d+),", self.process.communicate()[1], re.MULTILINE)
        return int(found[1]) / span if found else None


class Ear:
    """All frames that pass the switch, with the time the kernel saw them, in seconds."""
    def __init__(self, network):
        libc = ctypes.CDLL(None, use_errno=True)
        home = os.open("/proc/self/ns/net", os.O_RDONLY)
        there = os.open(f"/proc/{network.switch.pid}/ns/net", os.O_RDONLY)
        if libc.setns(there, CLONE_NEWNET) != 0:
            raise OSError(ctypes.get_errno(), "setns")
        try:
            self.socket = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(3))
            self.socket.bind(("switch", 3))
        finally:
            libc.setns(home, CLONE_NEWNET)
            os.close(home)
            os.close(there)
        self.socket.setsockopt(socket.SOL_SOCKET, 33, 64 << 20)  # SO_RCVBUFFORCE
        self.socket.setsockopt(socket.SOL_SOCKET, SO_TIMESTAMPNS, 1)
        self.socket.setblocking(False)

    def take(self):
        """(time, frame) of all that came meanwhile."""
        frames = []
        while True:
            try:
                data, controls, _, _ = self.socket.recvmsg(256, 64)
            except BlockingIOError:
                return frames
            for level, kind, value in controls:
                if (level, kind) == (socket.SOL_SOCKET, SO_TIMESTAMPNS):
                    seconds, ns = struct.unpack("qq", value[:16])
                    frames.append((seconds + ns / 1e9, data))

    def close(self):
        self.socket.close()


def is_advert(frame, vrid=None):
    return frame[12:14] == b"\x08\x00" and frame[23] == VRRP and (vrid is None or frame[35] == vrid)


def announced(frame):
    """The address a gratuitous ARP is for."""
    if frame[12:14] == ARP and frame[28:32] == frame[38:42]:
        return socket.inet_ntoa(frame[28:32])
    return None


def mac(node):
    shown = node.run("ip", "-oneline", "link", "show", "dev", "eth0").stdout
    return bytes.fromhex(re.search(r"link/ether (\S+)", shown)[1].replace(":", ""))


class Moved(Exception):
    """On its own, for the host was late for longer than a peer waits: nothing can be said of a takeover."""


class Takeover:
    """The node dies; when the other one announces each of the addresses."""
    def __init__(self, network, rival, one, two):
        if not rival.holds_all(one):
            raise Moved(f"{rival.name}: a virtual router had moved before")
        self.ear = Ear(network)
        dead, heir = mac(one), mac(two)
        network.pump(0.3)
        rival.kill(one)
        self.last, self.first = {}, {}
        wanted = rival.routers.all_vips()
        deadline = time.monotonic() + 20 + rival.routers.interval_ms / 100
        while set(self.first) != wanted:
            network.pump(0.05)
            self.note(self.ear.take(), dead, heir)
            if time.monotonic() > deadline:
                raise AssertionError(f"{rival.name}: {len(self.first)} of {len(wanted)} were announced")
        self.ear.close()
        one.plug(False)
        times = self.first.values()
        # of each address: since the last advert of the dead one for its virtual router
        self.outages_ms = [1000 * (self.first[vip] - self.last[router + 1])
                           for router in range(rival.routers.count) for vip in rival.routers.vips(router)]
        self.spread_ms = 1000 * (max(times) - min(times))
        # The last adverts were not of one moment: what of it is not due to that.
        self.spread_after_ms = max(self.outages_ms) - min(self.outages_ms)

    def note(self, frames, dead, heir):
        for at, frame in frames:
            if frame[6:12] == dead and is_advert(frame):
                self.last[frame[35]] = at
                self.first.clear()  # announcements of old
            elif frame[6:12] == heir and announced(frame):
                self.first.setdefault(announced(frame), at)


def median(values):
    return statistics.median(values)


def percentile(values, percent):
    ordered = sorted(values)
    return ordered[min(len(ordered) - 1, int(len(ordered) * percent / 100))]
