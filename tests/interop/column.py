# SPDX-License-Identifier: GPL-2.0-or-later
"""One peer, version, family and transport: all that can happen between it and us, one after the other."""
import contextlib, ipaddress, signal, socket

from interop.peers import PEERS, VIPS
from interop.wire import Wire
from vrrp.cases import repeat_after_stall
from vrrp.lan import MS, Lan, now_ns
from vrrp.stalls import Stalls

CELLS = ("we win", "0 from us", "we die", "they win", "0 from them", "they die", "equal")
LOW, MIDDLE, HIGH = 50, 100, 150
RECEIVED = 1  # of the counters
SLACK_NS = 1000 * MS  # for a busy machine; what is meant to be seen is printed
LAST_WORDS = 2  # of ours when we yield: at once, and when the kernel has taken the addresses

class Spec:
    def __init__(self, word):
        self.word = word
        self.peer, kind, transport = word.split("/")
        self.version, self.family = {"v2": (2, 4), "v3-IPv4": (3, 4), "v3-IPv6": (3, 6)}[kind]
        self.unicast = transport == "unicast"
        self.interval_ns = (1000 if self.version == 2 else 100) * MS

    def own(self, node):
        return node.address if self.family == 4 else f"fd00:db8::{node.number}"

def all_specs():
    """FRR knows only multicast, and version 2 only IPv4 (RFC 3768)."""
    kinds = ("v2", "v3-IPv4", "v3-IPv6")
    return ([f"keepalived/{kind}/{transport}" for kind in kinds for transport in ("multicast", "unicast")] +
            [f"frr/{kind}/multicast" for kind in kinds])

class Column:
    def __init__(self, programs, spec):
        self.spec, self.lan = spec, Lan(programs, 2)
        self.us, self.them = self.lan.nodes
        self.figures, self.faults, self.link_locals = {}, [], None
        self.wire = Wire(self.lan, VIPS[spec.family][-1])
        self.peer = PEERS[spec.peer](self.lan, self.them, self.us, spec)
        if spec.peer == "frr":
            self.wire.macvlan_of[self.them.number] = self.peer.device

    def link_local(self, node):
        def found():
            words = node.run("ip", "-6", "address", "show", "dev", "eth0", "scope", "link", "-tentative").stdout.split()
            return words[words.index("inet6") + 1].partition("/")[0] if "inet6" in words else None
        self.lan.wait("a link-local address", found)
        return found()

    def start_us(self, priority):
        spec = self.spec
        source = spec.own(self.us) if spec.unicast or spec.family == 4 else self.link_locals[0]
        foreign = self.peer.sources(spec.own(self.them), self.link_locals[1])
        family = socket.AF_INET if spec.family == 4 else socket.AF_INET6
        self.us.start_regha(priority, [], foreign=foreign, source=source, family=family, version=spec.version,
                            addresses=VIPS[spec.family], transport=int(spec.unicast), interval_ns=spec.interval_ns,
                            guard_ns=3 * spec.interval_ns, preempt=True)

    def restart_us(self):
        self.us.reghad.close()
        self.us.reghad.status = None
        for program in ("regha-net", "regha-vrrp"):
            if program not in self.us.processes:
                self.us.start(program)

    def begin(self):
        if self.spec.family == 6:
            for node in (self.us, self.them):
                node.run("ip", "address", "add", f"fd00:db8::{node.number}/64", "dev", "eth0", "nodad")
        self.link_locals = [self.link_local(node) for node in (self.us, self.them)]
        self.peer.start(MIDDLE)
        self.lan.wait("they are active alone", lambda: self.wire.has(2) and self.wire.since(0, 2))

    def settled(self, to, at_ns):
        """It has the address and is heard, nobody else since."""
        count = 2 if self.spec.version == 2 else 3  # they are a second apart
        last = self.wire.since(at_ns)[-count:]
        return len(last) == count and all(advert.port == to and advert.priority for advert in last) and self.wire.has(to)

    def state_agrees(self, to):
        return self.us.state() == ("active" if to == 1 else "backup") or "regha-vrrp" not in self.us.processes

    def move(self, cell, to, trigger, alive=True):
        """`trigger` makes it go to node `to`; `alive`: the other one is there and hears it."""
        at_ns = now_ns()
        trigger()
        # a peer of which a part is there is not there, and a cut is healed when the command is back
        since_ns = now_ns() if cell in ("equal", "start of the peer") else at_ns
        self.lan.wait(f"{cell}: node {to} has it", lambda: self.settled(to, since_ns) and self.state_agrees(to) and
                  (not alive or not self.wire.has(3 - to)))
        if alive:
            self.judge(cell, to, since_ns)
        return since_ns

    def end_of_peer_silence(self, since_ns):
        """The peer has no real-time priority. If a busy machine delays its adverts, regha rightly takes over again."""
        times = [advert.at_ns for advert in self.wire.since(since_ns, 2)]
        ends = [later for earlier, later in zip(times, times[1:]) if later - earlier > 3 * self.spec.interval_ns]
        return max(ends, default=since_ns)

    def judge(self, cell, to, since_ns):
        if to == 2:
            since_ns = self.end_of_peer_silence(since_ns)
        adverts = [advert for advert in self.wire.since(since_ns) if advert.priority]
        first = next(advert.at_ns for advert in adverts if advert.port == to)
        late = [advert.at_ns - first for advert in adverts if advert.port != to and advert.at_ns > first]
        # An interval of the loser's own timer, however busy the machine is: one advert may have been due already.
        if len(late) > 1 + (LAST_WORDS if to == 2 else 0):
            self.faults.append(f"{cell}: {len(late)} adverts of who had heard that it lost, for {late[-1] / MS:.0f} ms")
        by_address = self.wire.longest_both(1, 2, since_ns)
        if by_address > self.spec.interval_ns + SLACK_NS:
            self.faults.append(f"{cell}: two Active by addresses for {by_address / MS:.0f} ms")
        self.both_ns = max([by_address, *late])

    def first_of(self, to, since_ns):
        return next(advert.at_ns for advert in self.wire.since(since_ns, to) if advert.priority)

    def note_outranked(self, cell, to, since_ns):
        self.figures[cell] = self.both_ns / MS

    def note_gone(self, cell, to, since_ns, resigned):
        """From the last advert of the one to the first one of the other."""
        first = self.first_of(to, since_ns)
        before = [advert for advert in self.wire.since(0, 3 - to) if advert.at_ns < first]
        if resigned and before[-1].priority:
            self.faults.append(f"{cell}: nobody said priority 0")
        self.figures[cell] = (first - before[-1].at_ns) / MS

    def we_win(self):
        self.note_outranked("we win", 1, self.move("we win", 1, lambda: self.start_us(HIGH)))
        self.lan.wait("they were heard", lambda: self.us.reghad.counters and self.us.reghad.counters[RECEIVED])

    def we_resign(self):
        def end():
            assert self.us.end("regha-vrrp", signal.SIGTERM) == 0
        self.note_gone("0 from us", 2, self.move("0 from us", 2, end), True)
        self.move("back to us", 1, self.restart_us)

    def we_die(self):
        def end():
            self.us.end("regha-vrrp"), self.us.end("regha-net")
        self.note_gone("we die", 2, self.move("we die", 2, end, alive=False), False)
        self.move("back to us", 1, self.restart_us)

    def they_win(self):
        self.note_outranked("they win", 2, self.move(
            "they win", 2, lambda: self.us.reghad.want(priority=LOW, configured=LOW)))

    def they_resign(self):
        self.note_gone("0 from them", 1, self.move("0 from them", 1, self.peer.resign), True)
        self.peer.clean()
        self.move("start of the peer", 2, lambda: self.peer.start(MIDDLE))

    def they_die(self):
        self.note_gone("they die", 1, self.move("they die", 1, self.peer.kill, alive=False), False)
        self.peer.clean()

    def isolate(self, on):
        for port in ("port1", "port2"):
            self.lan.inside(self.lan.switch, "bridge", "link", "set", "dev", port, "isolated", "on" if on else "off")

    def know_each_other(self):
        """For good: of a neighbour that is asked for again behind a cut, no unicast reaches the wire any more."""
        for node, other in ((self.us, self.them), (self.them, self.us)):
            mac = other.run("ip", "-o", "link", "show", "dev", "eth0").stdout.partition("link/ether ")[2][:17]
            node.run("ip", "neigh", "replace", self.spec.own(other), "lladdr", mac, "dev", "eth0", "nud", "permanent")

    def equal(self):
        """Both are Active while they cannot hear each other; then the greater address stays."""
        if self.spec.unicast:
            self.know_each_other()
        self.isolate(True)
        self.us.reghad.want(priority=MIDDLE, configured=MIDDLE)
        at_ns = now_ns()
        self.peer.start(MIDDLE)
        self.lan.wait("both are active", lambda: self.wire.has(1) and self.wire.has(2) and self.wire.since(at_ns, 2))
        sources = [ipaddress.ip_address(self.wire.since(at_ns, port)[-1].source) for port in (1, 2)]
        winner = 1 if sources[0] > sources[1] else 2
        self.note_outranked("equal", winner, self.move("equal", winner, lambda: self.isolate(False)))

    def run(self):
        self.begin()
        for part in (self.we_win, self.we_resign, self.we_die, self.they_win, self.they_resign, self.they_die, self.equal):
            part()
        self.lan.check_logs()
        return self.wire.frames_of(1)

    def close(self):
        self.peer.clean()
        self.lan.close()

def run_column(programs, word):
    """Returns the figures by cell, and the frames that we sent."""
    def attempt():
        with contextlib.closing(Column(programs, Spec(word))) as column:
            try:
                frames = column.run()
                assert not column.faults, "; ".join(column.faults)
            except Exception as error:
                error.add_note(f"faults: {column.faults}\n{column.lan.logs()}")
                raise
            return column.figures, frames
    with contextlib.closing(Stalls()) as stalls:
        return repeat_after_stall(f"interop {word}", attempt, stalls)
