# SPDX-License-Identifier: GPL-2.0-or-later
"""The gap a client sees when the Active hands over to a named successor.

vrrp_handover.py PROGRAMS [COUNT]: COUNT times (20) at adverts of 10 ms, 100 ms and 1 s; a request each
millisecond by way of the address. Needs root; everything happens in namespaces made here.
"""
import json, pathlib, signal, statistics, sys

from vrrp.lan import MS, Lan

HEAL = pathlib.Path(__file__).resolve().parent / "vrrp_heal.py"

INTERVALS_MS = (10, 100, 1000)
LIMIT_MS = 3

def hand_over(lan, giver, taker):
    """As reghad does it: the successor is named first, then the holder lets go."""
    taker.reghad.want(successor=True)
    lan.pump(0.1)
    giver.reghad.want(candidate=False, **{"yield": True})
    lan.wait("it has moved", lambda: taker.state() == "active" and giver.state() == "backup")
    lan.pump(0.3)
    taker.reghad.want(successor=False)
    giver.reghad.want(candidate=True, **{"yield": False})
    lan.pump(0.2)

def gap_ms(seen):
    """From the first request in a row that is lost to the next one that is answered; how many are lost."""
    answered = set(seen["answered"])
    gap, since, lost = 0.0, None, 0
    for number, at in enumerate(seen["asked"]):
        if number & 0xffff in answered:
            gap = max(gap, (at - since) * 1000 if since else 0.0)
            since = None
        else:
            since = since or at
            lost += since != at or number < len(seen["asked"]) - 50
    return gap, lost

def main():
    count = int(sys.argv[2]) if len(sys.argv) > 2 else 20
    lan = Lan(sys.argv[1], 3)
    try:
        for interval_ms in INTERVALS_MS:
            lan.reset()
            one, two = lan.nodes[:2]
            changes = {"interval_ns": interval_ms * MS, "guard_ns": max(3 * interval_ms, 50) * MS}
            one.start_regha(150, [two.address, lan.nodes[2].address], **changes)
            # At 10 ms whoever starts a moment earlier is Active, and stays it without preemption.
            lan.wait("the better one holds the address", one.has_vip)
            two.start_regha(140, [one.address, lan.nodes[2].address], **changes)
            lan.wait("the other one listens", lambda: two.state() == "backup")
            lan.pump(1)
            gaps, lost = [], []
            for number in range(count):
                asker = lan.nodes[2].spawn("/usr/bin/python3", HEAL, "client", lan.vip, "0.001")
                lan.pump(0.4)
                hand_over(lan, *((one, two) if number % 2 == 0 else (two, one)))
                asker.send_signal(signal.SIGTERM)
                seen = json.loads(asker.communicate(timeout=10)[0])
                gap, misses = gap_ms(seen)
                gaps.append(gap)
                lost.append(misses)
            print(f"adverts each {interval_ms} ms: gap median {statistics.median(gaps):.1f} ms, worst "
                  f"{max(gaps):.1f} ms, above {LIMIT_MS} ms {sum(gap > LIMIT_MS for gap in gaps)} of {count}; "
                  f"requests lost {min(lost)}-{max(lost)}", flush=True)
    finally:
        lan.close()

if __name__ == "__main__":
    main()
