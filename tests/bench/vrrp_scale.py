# SPDX-License-Identifier: GPL-2.0-or-later
"""Many virtual routers on two nodes: what they cost, and how fast all of them move.

vrrp_scale.py PROGRAMS [--routers 255] [--addresses 1] [--interval 100] [--rounds 2] [--seconds 5]
Needs root. regha and Debian's keepalived take turns. Prints figures and their ratio; judges nothing.
PSS is of all processes of one side: regha-net and regha-vrrp, or keepalived and its child. Pages that
other nodes on this machine have in common with it count in part: with more of them it is less.
"""
import argparse
from bench import duel
from bench.duel import Keepalived, Regha, Routers, median
from vrrp.lan import Lan

FIGURES = (("active_cpu", "CPU of the Active, % of a core"), ("backup_cpu", "CPU of the Backup, % of a core"),
           ("active_calls", "system calls/s of the Active"), ("backup_calls", "system calls/s of the Backup"),
           ("active_pss", "PSS of the Active, MB"), ("backup_pss", "PSS of the Backup, MB"),
           ("active_regha-vrrp_pss", "of that regha-vrrp alone, Active, MB"),
           ("backup_regha-vrrp_pss", "of that regha-vrrp alone, Backup, MB"),
           ("active_rss", "RSS of the Active, MB"), ("outage", "last advert to announcement, median, ms"),
           ("worst", "last advert to announcement, worst, ms"),
           ("spread", "first to last announcement, ms"),
           ("spread_after", "the same, each since its last advert, ms"))

ATTEMPTS = 3


def measure(network, rival, seconds):
    one, two = duel.begin(network, rival)
    network.pump(8)  # until repeated announcements are over
    sides = (("active", rival.pids(one)), ("backup", rival.pids(two)))
    before = [duel.cpu_s(pids) for _, pids in sides]
    network.pump(seconds)
    seen = {}
    for (side, pids), was in zip(sides, before):
        seen[f"{side}_cpu"] = 100 * (duel.cpu_s(pids) - was) / seconds
        seen[f"{side}_pss"] = duel.memory_mb(pids, "Pss")
        seen[f"{side}_rss"] = duel.memory_mb(pids, "Rss")
        for pid in pids:
            name = open(f"/proc/{pid}/comm").read().strip()
            seen[f"{side}_{name}_pss"] = duel.memory_mb([pid], "Pss")
            print(f"    {side} {name}: PSS {seen[f'{side}_{name}_pss']:.2f} MB", flush=True)
    for side, pids in sides:
        calls = duel.Calls(pids)
        network.pump(2)
        seen[f"{side}_calls"] = calls.per_second() or 0
    takeover = duel.Takeover(network, rival, one, two)
    return {**seen, "outage": median(takeover.outages_ms), "worst": max(takeover.outages_ms), "spread": takeover.spread_ms,
            "spread_after": takeover.spread_after_ms}


def measure_whole(network, rival, seconds):
    """Again where a router moved by itself, and told."""
    for _ in range(ATTEMPTS):
        try:
            return measure(network, rival, seconds)
        except duel.Moved as moved:
            print(f"    {moved}; begun again", flush=True)
    raise SystemExit("this machine is too busy to measure a takeover")


def main():
    options = argparse.ArgumentParser()
    options.add_argument("programs")
    options.add_argument("--routers", type=int, default=duel.VRID_MAX)
    options.add_argument("--addresses", type=int, default=1)
    options.add_argument("--interval", type=float, default=100)
    options.add_argument("--rounds", type=int, default=2)
    options.add_argument("--seconds", type=float, default=5)
    options.add_argument("--only", choices=("regha", "keepalived"))
    options.add_argument("--unguarded", action="store_true")
    options = options.parse_args()
    routers = Routers(options.routers, options.addresses, options.interval)
    network = Lan(options.programs, 2)
    changes = {"guard_ns": 0} if options.unguarded else {}
    rivals = [rival for rival in (Keepalived(network, routers), Regha(network, routers, **changes))
              if options.only in (None, rival.name)]
    seen = {rival.name: [] for rival in rivals}
    try:
        for turn in range(options.rounds):
            for rival in rivals if turn % 2 == 0 else reversed(rivals):
                seen[rival.name].append(measure_whole(network, rival, options.seconds))
                print(f"{rival.name}: " + " ".join(f"{key}={value:.2f}" for key, value in seen[rival.name][-1].items()),
                      flush=True)
    finally:
        network.close()
    print(f"\n{routers.count} virtual routers x {routers.each} at {routers.interval_ms:g} ms, n = {options.rounds}, medians")
    for key, label in FIGURES:
        values = {name: median([row[key] for row in rows]) for name, rows in seen.items() if key in rows[0]}
        if not values:
            continue
        ratio = f"{values['regha'] / values['keepalived']:6.2f} x" if len(values) == 2 and values["keepalived"] else ""
        print(f"{label:42} " + " ".join(f"{name} {value:9.2f}" for name, value in values.items()) + f" {ratio}")


if __name__ == "__main__":
    main()
