# SPDX-License-Identifier: GPL-2.0-or-later
"""The Active dies: how long until the other one announces the address, on the wire.

vrrp_takeover.py PROGRAMS [--interval 10] [--times 10]
Needs root. Counted from the last advert of the dead one, so that theory is three intervals and the
skew. regha and Debian's keepalived take turns. Prints figures; judges nothing.
"""
import argparse
from bench import duel
from bench.duel import Keepalived, Regha, Routers, median
from vrrp.lan import Lan


def main():
    options = argparse.ArgumentParser()
    options.add_argument("programs")
    options.add_argument("--interval", type=float, default=10)
    options.add_argument("--times", type=int, default=10)
    options = options.parse_args()
    routers = Routers(1, 1, options.interval)
    network = Lan(options.programs, 2)
    seen = {"keepalived": [], "regha": []}
    try:
        for turn in range(options.times):
            for rival in (Keepalived(network, routers), Regha(network, routers))[:: 1 if turn % 2 == 0 else -1]:
                one, two = duel.begin(network, rival)
                seen[rival.name] += duel.Takeover(network, rival, one, two).outages_ms
                print(f"{rival.name}: {seen[rival.name][-1]:.2f} ms", flush=True)
    finally:
        network.close()
    theory = routers.down_ms(duel.PRIORITIES[1])
    print(f"\nadverts at {routers.interval_ms:g} ms, theory {theory:.2f} ms")
    for name, values in seen.items():
        print(f"{name:12} n={len(values)}  median {median(values):8.2f} ms ({median(values) - theory:+.2f})  "
              f"{min(values):.2f} to {max(values):.2f} ms")


if __name__ == "__main__":
    main()
