# SPDX-License-Identifier: GPL-2.0-or-later
"""How even adverts are: the gaps between them as the kernel stamps them on the wire.

advert_time.py PROGRAMS [--interval 10] [--rounds 2] [--seconds 10] [--hogs 4]
Needs root. One virtual router; idle, then beside busy loops. regha and Debian's keepalived take
turns with a bare timer: a real-time process that only sleeps until each next point of the grid. What
that one shows is the machine's own, as where an idle virtual processor is woken late by its host.
Prints figures; judges nothing.
"""
import argparse, os, subprocess, sys, time
from bench import duel
from bench.duel import Ear, Keepalived, Regha, Routers, percentile
from vrrp.lan import Lan

KEEPALIVED_REAL_TIME = "vrrp_rt_priority 50"


class Hogs:
    def __init__(self, count):
        self.processes = [subprocess.Popen([sys.executable, "-c", "while True: pass"]) for _ in range(count)]

    def end(self):
        for process in self.processes:
            process.kill()
            process.wait()


def gaps_ms(network, active, seconds):
    ear = Ear(network)
    source = duel.mac(active)
    # Slept through: nobody who measures takes the time of who is measured.
    subprocess.run(["sleep", str(seconds)], check=True)
    network.pump(0)
    times = [at for at, frame in ear.take() if frame[6:12] == source and duel.is_advert(frame)]
    ear.close()
    return [1000 * (after - before) for before, after in zip(times, times[1:])]


def bare_timer(interval_ms, seconds):
    """The gaps between the wake-ups of a real-time process without any work, in ms."""
    usual = os.sched_getscheduler(0), os.sched_getparam(0)
    os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(50))
    woken = []
    begun = time.monotonic()
    try:
        for turn in range(1, int(1000 * seconds / interval_ms) + 1):
            time.sleep(max(0, begun + turn * interval_ms / 1000 - time.monotonic()))
            woken.append(time.monotonic())
    finally:
        os.sched_setscheduler(0, *usual)
    return [1000 * (after - before) for before, after in zip(woken, woken[1:])]


def describe(name, load, gaps):
    mean = sum(gaps) / len(gaps)
    print(f"{name:20} {load:6} n={len(gaps):6}  mean {mean:7.3f}  median {duel.median(gaps):7.3f}  "
          f"p99 {percentile(gaps, 99):7.3f}  p99.9 {percentile(gaps, 99.9):7.3f}  worst {max(gaps):7.3f} ms", flush=True)


def main():
    options = argparse.ArgumentParser()
    options.add_argument("programs")
    options.add_argument("--interval", type=float, default=10)
    options.add_argument("--rounds", type=int, default=2)
    options.add_argument("--seconds", type=float, default=10)
    options.add_argument("--hogs", type=int, default=4)
    options.add_argument("--keepalived-real-time", action="store_true")
    options = options.parse_args()
    routers = Routers(1, 1, options.interval)
    network = Lan(options.programs, 2)
    tuned = KEEPALIVED_REAL_TIME if options.keepalived_real_time else ""
    rivals = (Keepalived(network, routers, tuned), Regha(network, routers))
    seen = {}

    def measure(name, gaps_of):
        for load, count in (("idle", 0), ("loaded", options.hogs)):
            hogs = Hogs(count)
            try:
                gaps = gaps_of()
            finally:
                hogs.end()
            describe(name, load, gaps)
            seen.setdefault((name, load), []).extend(gaps)

    try:
        for turn in range(options.rounds):
            network.reset()
            measure("bare timer", lambda: bare_timer(routers.interval_ms, options.seconds))
            for rival in rivals if turn % 2 == 0 else reversed(rivals):
                one, _ = duel.begin(network, rival)
                measure(rival.name, lambda: gaps_ms(network, one, options.seconds))
    finally:
        network.close()
    print(f"\nadverts at {routers.interval_ms:g} ms, all rounds")
    for (name, load), gaps in sorted(seen.items()):
        describe(name, load, gaps)


if __name__ == "__main__":
    main()
