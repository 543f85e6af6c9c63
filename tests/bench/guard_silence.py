# SPDX-License-Identifier: GPL-2.0-or-later
"""How long a holder that ended or stands still is heard, and whether a healthy one loses anything.

guard_silence.py PROGRAMS [--repeat N] [--interval MS...] [--meanwhile nothing|ruleset|devices...] [--parallel N]
                 [--only WORD] [--soak SECONDS]
Needs root. Kinds: SIGKILL and SIGSTOP of regha-vrrp, of regha-net, of all that regha-init started and itself, at 100 ms
and at 10 ms between adverts. In turn nothing happens meanwhile, or a ruleset of 100,000 elements is loaded, or a
namespace with 600 devices is torn down. A third host asks the holder by its MAC in every way (guard_asker.py), for an
IPv4 and an IPv6 address, while the holder itself sends from both. What counts is the wire: the last frame in an
address's name after its last advert, where both leave the holder's interface; at most guard and one interval. Of
regha-net, which is started again at once, nothing may fall silent: of each request it is looked up whether an advert had
left less than a guard before.

A kernel without preemption (PREEMPT_NONE) lets nobody run on a CPU where a big ruleset is committed, a process under
SCHED_FIFO least, which is not moved to another CPU. Then no adverts leave and the other node takes over, as it must:
such repetitions are told apart, by the adverts. --soak: 1,000 pings a second with 4 busy loops; the guard's own
drops are counted. One line for each kind; the exit status is 1 if one is above its limit.
"""
import argparse, concurrent.futures, json, os, pathlib, re, signal, socket, statistics, subprocess, sys, time
from vrrp.lan import MS, Lan, die_with_parent
from waiting import LabError

ASKER = pathlib.Path(__file__).parent / "guard_asker.py"
VIP6 = "fe80::5:100"
ASKERS = 4  # of the soak
WHO = ("regha-vrrp", "regha-net", "all")
HOW = (signal.SIGKILL, signal.SIGSTOP)
MEANWHILE = ("nothing", "ruleset", "devices")
DEVICES, ELEMENTS = 600, 100_000
TICK_NS = 8 * MS  # lifetimes in the kernel are rounded to timer ticks of up to 4 ms
CONFIG = """nodes = ( { name = "one"; address = "192.0.2.1"; priority = 150; },
  { name = "two"; address = "192.0.2.2"; priority = 140; } );
virtual_routers = ( { name = "registry"; vrid = 51; addresses = ( "%s", "%s" ); interface = "eth0"; preempt = false;
  transport = "multicast"; advert_interval = "%dms"; } );
"""


class World:
    """Two nodes and somebody who asks, for one kind."""

    def __init__(self, programs, interval_ms, with_init):
        self.lan, self.with_init = Lan(programs, 3), with_init
        self.programs = pathlib.Path(programs).resolve()
        self.interval_ms, self.guard_ns = interval_ms, max(3 * interval_ms, 50) * MS
        self.pair, self.asker = self.lan.nodes[:2], self.lan.nodes[2]
        self.big = self.lan.folder / "big.nft"
        numbers = ", ".join(f"10.{200 + at // 65536}.{at // 256 % 256}.{at % 256}" for at in range(ELEMENTS))
        self.big.write_text(f"table ip big\ndelete table ip big\n"
                            f"table ip big {{ set s {{ type ipv4_addr; elements = {{ {numbers} }}; }}; }}\n")
        self.speakers = [node.spawn(sys.executable, str(ASKER), "speak", "eth0", "192.0.2", Lan.vip, VIP6) for node in self.pair]
        for node, priority in zip(self.pair, (150, 140)):
            self.prepare(node, priority)
            self.start(node)

    def prepare(self, node, priority):
        node.priority = priority
        # nothing of the machine's own: state is kept in /var/lib
        node.run("mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", "/var/lib")
        node.config = self.lan.folder / f"regha-{node.number}.conf"
        node.config.write_text(CONFIG % (Lan.vip, VIP6, self.interval_ms))

    def start(self, node):
        if self.with_init:
            node.start("regha-init", "-c", str(node.config), "--libexec", str(self.programs))
            return
        node.start_regha(node.priority, [], interval_ns=self.interval_ms * MS, guard_ns=self.guard_ns)
        node.reghad.more = [dict(node.reghad.goal, family=socket.AF_INET6, addresses=[VIP6], source="", peers=[])]

    def has_both(self, node):
        words = node.run("ip", "address", "show", "dev", "eth0").stdout
        return (f"inet {Lan.vip}/" in words) + (f"inet6 {VIP6}/" in words)

    def wait_holder(self):
        """Holder and other, once it is clear who is who."""
        def clear():
            return sorted(map(self.has_both, self.pair)) == [0, 2] and (
                self.with_init or {node.state() for node in self.pair} == {"active", "backup"})
        self.lan.wait("one holder of both addresses", clear, 40)
        one, two = self.pair
        return (one, two) if self.has_both(one) else (two, one)

    def ask(self, holder, other):
        """The one who asks, once he is answered, and what he writes; None: the holder is none any more."""
        path = self.lan.folder / "asker.out"
        asker = subprocess.Popen(
            ["nsenter", "-t", str(self.asker.holder.pid), "-n", "-m", sys.executable, str(ASKER), "ask", "eth0",
             str(holder.holder.pid), mac_of(holder), mac_of(other), self.asker.address, Lan.vip, VIP6], stdout=open(path, "wb"), stdin=subprocess.DEVNULL,
            preexec_fn=die_with_parent)
        def answered():
            words = path.read_text()
            return all(words.count(f"answered {kind}") > 10 for kind in ("4 icmp", "4 tcp", "6 icmp")) and all(
                words.count(f"said {kind}\n") for kind in ("4 arp", "6 nd"))
        try:
            self.lan.wait("it answers every question", lambda: answered() or self.has_both(holder) != 2, 40)
        except LabError:
            asker.kill()
            raise AssertionError(f"unanswered: {path.read_text()[-1500:]}")
        if answered():
            return asker, path
        asker.kill()
        asker.wait()
        return None

    def ask_holder(self):
        """Whoever stood still has the addresses until he sees for how long; the other may have dropped them meanwhile."""
        while True:
            holder, other = self.wait_holder()
            asking = self.ask(holder, other)
            if asking:
                return holder, *asking

    def disturb(self, what, node):
        if what == "ruleset":
            return node.spawn("nft", "-f", str(self.big))
        if what == "devices":
            script = "".join(f"link add name v{at} type veth peer name w{at}\n" for at in range(DEVICES // 2))
            other = self.lan.hold("true")
            run_in(other.pid, script)
            self.lan.holders.remove(other)
            other.kill()
            return other
        return None

    def processes(self, node, who):
        """Whom a signal is for; those who start others first."""
        if who != "all":
            return [node.processes[who].pid]
        first = node.processes["regha-init"].pid
        return [first, *children(first)]

    def recover(self, node, who, how, pids):
        if how == signal.SIGSTOP:
            for pid in pids:
                os.kill(pid, signal.SIGCONT)
            return
        for name in ("regha-init",) if who == "all" else (who,):
            if name in node.processes:
                node.processes.pop(name).wait(20)
        if who == "all":
            self.start(node)
        else:
            node.start(who)

    def repeat(self, who, how, meanwhile):
        holder, asker, path = self.ask_holder()
        try:
            busy = self.disturb(meanwhile, holder)
            self.lan.pump(0.1)
            pids = self.processes(holder, who)
            at = time.time_ns()
            for pid in pids:
                os.kill(pid, how)
            again = who == "regha-net" and how == signal.SIGKILL
            if again:
                self.recover(holder, who, how, pids)
            self.lan.pump(0.7 + 3 * self.guard_ns / 1e9)
            self.wait_seen(path, at)
        finally:
            asker.kill()
            asker.wait()
        if not again:
            self.recover(holder, who, how, pids)
        if busy:
            busy.wait(120)
        return judge(read(path), at, self.guard_ns, who == "regha-net")

    def wait_seen(self, path, at):
        """The asker has been asking until well after the fault, however busy the machine is."""
        self.lan.wait("requests after the fault", lambda: any(
            when > at + 2 * self.guard_ns for when, words in read(path)[-200:] if words[0] == "asked"), 60)

    def close(self):
        for speaker in self.speakers:
            speaker.kill()
            speaker.wait()
        if self.with_init:
            for node in self.pair:
                if "regha-init" in node.processes:
                    stop_all([node.processes["regha-init"].pid, *children(node.processes["regha-init"].pid)])
        self.lan.close()


def run_in(pid, script):
    subprocess.run(["nsenter", "-t", str(pid), "-n", "ip", "-batch", "-"], input=script, text=True, check=True,
                   capture_output=True)


def children(pid):
    return list(map(int, pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split()))


def stop_all(pids):
    for pid in pids:
        try:
            os.kill(pid, signal.SIGKILL)
        except ProcessLookupError:
            pass


def mac_of(node):
    return node.run("ip", "-o", "link", "show", "dev", "eth0").stdout.partition("link/ether ")[2][:17]


def read(path):
    lines = (line.split() for line in path.read_text().splitlines(True) if line.endswith("\n"))
    return [(int(words[0]), words[1:]) for words in lines]


def judge(seen, at, guard_ns, is_healthy):
    """What one repetition showed: ms from the last advert to the last word, or requests lost."""
    adverts = {family: [when for when, words in seen if words[:2] == ["advert", family]] for family in "46"}
    if not is_healthy:
        said = {family: [(when, words[2]) for when, words in seen if words[:2] == ["said", family]] for family in "46"}
        after, kind = max(((max(said[family])[0] - max(adverts[family])) / MS, f"IPv{family} {max(said[family])[1]}") for family in "46")
        return {"ms": max(after, 0), "last": kind}
    taken_over = min([when for when, words in seen if words[0] == "other" and when > at], default=None)
    # what was asked in the last moment may be answered later than anybody looked
    end = taken_over or max(when for when, words in seen if words[0] == "asked") - 300 * MS
    answered = {tuple(words[1:]) for _, words in seen if words[0] == "answered"}
    lost = inaudible = asked = 0
    for when, words in seen:
        if words[0] != "asked" or words[2] in ("arp", "nd") or not at <= when < end:
            continue
        asked += 1
        if tuple(words[1:]) in answered:
            continue
        if any(when - guard_ns + TICK_NS < advert <= when for advert in adverts[words[1]]):
            lost += 1
        else:
            inaudible += 1
    every = [when for when in adverts["4"] if when > at - 500 * MS]
    gap = max((b - a for a, b in zip(every, every[1:] + [taken_over or every[-1]])), default=0)
    return {"lost": lost, "asked": asked, "inaudible": inaudible, "held": taken_over is not None, "gap_ms": gap / MS}


def one_kind(options, interval_ms, who, how):
    """Run in a process of its own."""
    world, results = None, []
    try:
        world = World(options.programs, interval_ms, who == "all")
        for number in range(options.repeat):
            results.append(world.repeat(who, how, options.meanwhile[number % len(options.meanwhile)]))
    except Exception as error:
        return {"results": results, "error": f"{error!r}\n{world.lan.logs() if world else ''}"}
    finally:
        if world:
            world.close()
    return {"results": results}


def tell(interval_ms, who, how, done):
    """One line of the table. Returns whether it is as it must be."""
    guard_ms, results = max(3 * interval_ms, 50), done["results"]
    head = f"{interval_ms:3} ms  {who:10}  {how.name:7}  n = {len(results):2}  "
    good = "error" not in done
    if results and who == "regha-net":
        lost = max(one["lost"] for one in results)
        held = [one["gap_ms"] for one in results if one["held"]]
        good &= lost == 0
        more = f"; in {len(held)} no advert left for {max(held):.0f} ms, and the other node took over" if held else ""
        print(f"{head}lost of {sum(one['asked'] for one in results)} requests: {sum(one['lost'] for one in results)}, "
              f"worst {lost}, limit 0{more}", flush=True)
    elif results:
        spans, limit = [one["ms"] for one in results], guard_ms + interval_ms
        good &= max(spans) <= limit
        print(f"{head}last word after the last advert: median {statistics.median(spans):.0f} ms, worst {max(spans):.0f} ms "
              f"({max(results, key=lambda one: one['ms'])['last']}), limit {limit} ms", flush=True)
    if "error" in done:
        print(f"{head}FAILED: {done['error']}", flush=True)
    return good


def table(options):
    kinds = [(interval_ms, who, how) for interval_ms in options.interval for who in WHO for how in HOW
             if not options.only or options.only in f"{interval_ms} {who} {how.name}"]
    if not kinds:
        sys.exit(f"no case is named *{options.only}*")
    def work(kind):
        interval_ms, who, how = kind
        command = [sys.executable, __file__, options.programs, "--kind", str(interval_ms), who, str(int(how)),
                   "--repeat", str(options.repeat), "--meanwhile", *options.meanwhile]
        done = subprocess.run(command, stdout=subprocess.PIPE, text=True)
        try:
            return json.loads(done.stdout)
        except ValueError:
            return {"results": [], "error": f"status {done.returncode}: {done.stdout[-2000:]}"}
    with concurrent.futures.ThreadPoolExecutor(options.parallel) as pool:
        return all([tell(*kind, done) for kind, done in zip(kinds, pool.map(work, kinds))])


def soak(options):
    world = World(options.programs, 100, False)
    loops = []
    try:
        holder, _ = world.wait_holder()
        # counts what comes as far as the rule that drops
        chain = "check_4_51_" + holder.run("ip", "-o", "link", "show", "eth0").stdout.partition(":")[0]
        holder.run("nft", "add", "rule", "netdev", "regha", chain, "index", "0", "counter")
        loops = [subprocess.Popen([sys.executable, "-c", "while True: pass"], preexec_fn=die_with_parent) for _ in range(4)]
        # One of them asks 430 to 500 times a second, whatever it is told.
        askers = [world.asker.spawn("nice", "-n", "-20", "ping", "-q", "-i", "0.001", "-w", str(options.soak), Lan.vip)
                  for _ in range(ASKERS)]
        while any(asker.poll() is None for asker in askers):
            world.lan.pump(0.2)
        counts = [map(int, re.search(r"(\d+) packets transmitted, (\d+) received", asker.stdout.read()).groups())
                  for asker in askers]
        sent, received = map(sum, zip(*counts))
        counted = re.search(r"counter packets (\d+)", holder.run("nft", "list", "chain", "netdev", "regha", chain).stdout)
        moved = [move for node in world.pair for move in node.reghad.transitions][3:]
        dropped = int(counted.group(1)) if counted else None
        print(f"soak  {options.soak} s, 4 busy loops: {sent} asked ({sent / options.soak:.0f}/s), {sent - received} unanswered, dropped by the guard: {dropped}, "
              f"moves: {moved}", flush=True)
        return dropped == 0
    finally:
        for loop in loops:
            loop.kill()
            loop.wait()
        world.close()


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("programs")
    parser.add_argument("--repeat", type=int, default=20)
    parser.add_argument("--interval", type=int, nargs="+", default=[100, 10])
    parser.add_argument("--meanwhile", nargs="+", choices=MEANWHILE, default=list(MEANWHILE))
    parser.add_argument("--parallel", type=int, default=2)
    parser.add_argument("--only", help="kinds with this in their name")
    parser.add_argument("--soak", type=int, default=0, help="seconds, instead of the table")
    parser.add_argument("--kind", nargs=3, help=argparse.SUPPRESS)
    options = parser.parse_args()
    if os.geteuid() != 0:
        print("skipped: needs root to make namespaces")
        return 77
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    if options.kind:
        interval, who, how = options.kind
        print(json.dumps(one_kind(options, int(interval), who, signal.Signals(int(how)))))
        return 0
    return 0 if (soak(options) if options.soak else table(options)) else 1


if __name__ == "__main__":
    sys.exit(main())
