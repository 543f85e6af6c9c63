# SPDX-License-Identifier: GPL-2.0-or-later
"""The guard from end to end: whoever stops advertising is silenced by the kernel, and nobody else.

A third host asks the Active one by its MAC for the address, and goes on when another one has it. The serial tests count
lost pings, so nothing else may hold a processor meanwhile.
"""
import signal

import pytest

from vrrp.cases import Prober, start_pair
from vrrp.lan import MS, now_ns

pytestmark = [pytest.mark.root, pytest.mark.plain]
NODE_COUNT = 4
GUARD_NS, INTERVAL_NS = 300 * MS, 100 * MS
PATIENCE_NS = 1000 * MS  # of the test, for a machine that is busy with other things


def start_asking(lan, active):
    prober = Prober(lan, lan.nodes[2], active)
    lan.wait("it answers", lambda: prober.count("icmp") > 20)
    return prober


def judge_silence(seen, at):
    """From the last advert on, the answers end within guard and an interval, and never begin again."""
    adverts = [when for kind, when in seen if kind == "advert"]
    said = [when for kind, when in seen if kind in ("arp", "icmp", "other")]
    asked = [when for kind, when in seen if kind == "asked" and when > at]
    assert max(asked) > at + 2 * PATIENCE_NS, "nobody asked any more"
    after = max(said) - max(adverts)
    print(f"    last answer {(max(said) - at) / MS:.0f} ms after the fault, {after / MS:.0f} ms after the last advert",
          flush=True)
    assert after <= GUARD_NS + INTERVAL_NS + PATIENCE_NS, f"{after / MS} ms"


@pytest.mark.serial
@pytest.mark.parametrize("how", [signal.SIGSTOP, signal.SIGKILL], ids=["frozen", "killed"])
@pytest.mark.parametrize("programs", [("regha-vrrp",), ("regha-vrrp", "regha-net")], ids=["vrrp", "vrrp_and_net"])
def test_silenced(lan, programs, how):
    active, backup = start_pair(lan)
    prober = start_asking(lan, active)
    lan.wait("an advert is recorded", lambda: prober.count("advert"))
    at = now_ns()
    for program in programs:
        active.processes[program].send_signal(how)
    lan.wait("the other one takes over", lambda: backup.state() == "active" and backup.has_vip())
    lan.wait("it is asked for long enough", lambda: prober.count("asked", at + 2 * PATIENCE_NS))
    held = active.has_vip()
    judge_silence(prober.stop(), at)
    print(f"    the address is still there: {held}", flush=True)
    if how == signal.SIGSTOP:
        active.processes["regha-net"].send_signal(signal.SIGCONT)
        prober = Prober(lan, lan.nodes[2], active)
        lan.wait("it is asked", lambda: prober.count("asked") > 100)
        heard = [kind for kind, _ in prober.stop() if kind in ("arp", "icmp", "other")]
        assert not heard or "regha-vrrp" not in programs, f"it answers again: {set(heard)}"
        for program in programs:
            active.processes[program].send_signal(signal.SIGCONT)
        lan.wait("one holder", lambda: active.state() == "backup" and not active.has_vip())
        assert backup.state() == "active"


@pytest.mark.serial
def test_net_frozen(lan):
    """regha-net stands still for two seconds: adverts go on, and so does everything."""
    active, backup = start_pair(lan)
    prober = start_asking(lan, active)
    at = now_ns()
    active.processes["regha-net"].send_signal(signal.SIGSTOP)
    lan.pump(2)
    active.processes["regha-net"].send_signal(signal.SIGCONT)
    judge_healthy(lan, prober, at)
    assert active.state() == "active" and backup.state() == "backup" and active.has_vip()


def judge_healthy(lan, prober, at):
    """Every question is answered: as many pings as answers, but for the last ones."""
    lan.wait("it is asked for long enough", lambda: prober.count("asked", at) > 200)
    seen = prober.seen()
    asked, answered = (sum(one == kind and when > at for one, when in seen) for kind in ("asked", "icmp"))
    print(f"    {asked} asked, {answered} answered", flush=True)
    assert answered >= asked - 10


@pytest.mark.serial
def test_healthy(lan):
    """Rules are flushed again and again, the address is released nowhere: nothing is lost."""
    active, backup = start_pair(lan)
    prober = start_asking(lan, active)
    at = now_ns()
    for _ in range(5):
        active.run("nft", "flush", "ruleset")
        lan.pump(0.4)
    judge_healthy(lan, prober, at)
    rules = active.run("nft", "list", "ruleset").stdout
    assert "alive_4_51" in rules, rules


@pytest.mark.serial
def test_news_lost(lan):
    """Somebody loads a ruleset whose news do not fit. Only a table that is not whole is made anew: a new one could bring
    a silent holder back to life."""
    active, _ = start_pair(lan)
    log = lan.folder / f"regha-net-{active.number}.log"
    big = lan.folder / "big.nft"
    elements = ", ".join(f"10.200.{at // 256}.{at % 256}" for at in range(50_000))

    def handle():
        """The number of the table, in a list; an empty one: there is none."""
        words = active.run("nft", "-a", "list", "table", "netdev", "regha", check=False).stdout
        return words.partition("# handle ")[2].split()[:1]

    def overrun(more):
        big.write_text(f"table ip big {{ set s {{ type ipv4_addr; elements = {{ {elements} }}; }}; }}\ndelete table ip big\n{more}")
        active.processes["regha-net"].send_signal(signal.SIGSTOP)
        active.run("nft", "-f", str(big))
        active.processes["regha-net"].send_signal(signal.SIGCONT)

    lan.wait("a guard", handle)
    before = handle()
    overrun("")
    lan.wait("it looks for itself", lambda: "nftables events were lost; the self-fencing rules are intact" in log.read_text())
    assert handle() == before, "the table is another one"
    overrun("delete table netdev regha\n")
    lan.wait("it is put back", lambda: "another program removed the self-fencing nftables rules" in log.read_text() and handle() not in ([], before))


@pytest.mark.serial
def test_unicast_alone(lan):
    """Unicast adverts to a dead peer never leave, and yet the last one is audible; frozen, it is not."""
    one = lan.nodes[0]
    one.start_regha(150, [lan.nodes[3].address], transport=1)
    lan.nodes[3].plug(False)
    lan.wait("it is active", lambda: one.state() == "active" and one.has_vip())
    prober = start_asking(lan, one)
    lan.pump(1)
    at = now_ns()
    lan.pump(2)
    judge_healthy(lan, prober, at)
    pulses = prober.count("pulse")
    assert pulses == 0, f"{pulses} pulses were on the wire"
    at = now_ns()
    one.processes["regha-vrrp"].send_signal(signal.SIGSTOP)
    lan.wait("it is asked for long enough", lambda: prober.count("asked", at + 3 * PATIENCE_NS))
    said = [when for kind, when in prober.stop() if kind in ("arp", "icmp", "other")]
    print(f"    frozen: last answer after {(max(said) - at) / MS:.0f} ms", flush=True)
    assert max(said) - at <= GUARD_NS + INTERVAL_NS + PATIENCE_NS
    lan.nodes[3].plug(True)


def test_by_hand(lan):
    """Killed for good: the leftover ends, then the rules do, and an address put there by hand answers."""
    active, backup = start_pair(lan)
    prober = start_asking(lan, active)
    at = now_ns()
    for program in ("regha-vrrp", "regha-net"):
        active.end(program)
    lan.wait("the kernel drops the address", lambda: not active.has_vip())
    print(f"    the address went after {(now_ns() - at) / MS:.0f} ms", flush=True)
    for program in ("regha-vrrp", "regha-net"):
        backup.end(program)
    lan.wait("15 s", lambda: now_ns() > at + 15_000 * MS)
    judge_silence(prober.seen(), at)
    active.run("ip", "address", "add", f"{lan.vip}/32", "dev", "eth0")
    since = now_ns()
    lan.wait("it answers", lambda: prober.count("icmp", since))
    prober.stop()
