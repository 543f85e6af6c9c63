# SPDX-License-Identifier: GPL-2.0-or-later
"""From the first to the last virtual address announced, of many that move at once: regha-net beside keepalived.

announce_scale.py REGHA_NET [RUNS]. Needs root, cc and keepalived. The two take turns in one run, in namespaces of
their own; a neighbour notes when the kernel received each first announcement. regha-net is given its goals,
keepalived becomes Active of all its virtual routers by itself. Between them a plain loop of requests shows what
the kernel alone takes on this machine: it looks at every address of an interface three times to add one.
Prints medians and the worst; asserts nothing.
"""
import pathlib, signal, statistics, subprocess, sys, time
from vrrp.net import stage
from vrrp.net.stage import Client, Ear, Net, goal

SIZES = ((255, 1), (255, 20))
FLOOR = "/run/stage/address_floor"
CONFIG, PIDS = "/run/stage/keepalived.conf", "/run/stage/keepalived.pid"


def vips(router, each):
    return [f"10.10.{at // 250}.{at % 250 + 1}" for at in range(router * each, (router + 1) * each)]


class Heard:
    """The first announcement of each address."""

    def __init__(self, expected):
        self.expected, self.first, self.frames, self.seen = expected, {}, 0, 0

    def enough(self, frames):
        for at, data in frames[self.seen:]:
            if data[28:30] == bytes([10, 10]):
                self.first.setdefault(data[28:32], at)
                self.frames += 1
        self.seen = len(frames)
        return len(self.first) == self.expected

    def spread_ms(self):
        if len(self.first) < self.expected:
            sys.exit(f"only {len(self.first)} of {self.expected} announced")
        return 1000 * (max(self.first.values()) - min(self.first.values())), self.frames


def regha(program, routers, each):
    net = Net(program, "/run/stage/log")
    client, ear, heard = Client(), Ear(), Heard(routers * each)
    for hold in (False, True):
        client.want(*(goal(f"r{at}", vips(at, each), hold=hold, vrid=at + 1) for at in range(routers)))
        if not hold:
            for at in range(routers):
                client.settled(f"r{at}", hold=False, seconds=20)
            ear.frames(0.2)
    ear.frames(30, heard.enough)
    ear.close()
    client.close()
    net.kill(signal.SIGTERM)
    net.wait(20)
    log = pathlib.Path("/run/stage/log").read_text()
    return *heard.spread_ms(), log.count("were lost")


def keepalived(_, routers, each):
    blocks = "".join(f"vrrp_instance r{at} {{ interface eth0\n state BACKUP\n virtual_router_id {at + 1}\n priority 200\n"
                     f" version 3\n advert_int 0.1\n virtual_ipaddress {{\n" +
                     "".join(f"  {vip}/32\n" for vip in vips(at, each)) + " }\n}\n" for at in range(routers))
    pathlib.Path(CONFIG).write_text("global_defs {\n vrrp_garp_master_delay 5\n}\n" + blocks)
    ear, heard = Ear(), Heard(routers * each)
    log = open("/run/stage/keepalived.log", "wb")
    process = subprocess.Popen(["keepalived", "-n", "-P", "-l", "-f", CONFIG, "-p", PIDS, "-r", PIDS + ".vrrp"],
                               stdout=log, stderr=log)
    ear.frames(60, heard.enough)
    ear.close()
    process.send_signal(signal.SIGTERM)
    process.wait(60)
    return *heard.spread_ms(), 0


def floor(_, routers, each):
    done = subprocess.run([FLOOR, "eth0", str(routers * each)], check=True, capture_output=True, text=True)
    return float(done.stdout), 0, 0


def main(program, runs=5):
    subprocess.run(["cc", "-O2", "-D_GNU_SOURCE", "-o", FLOOR, pathlib.Path(__file__).with_name("address_floor.c")], check=True)
    for routers, each in SIZES:
        seen = {"regha-net": [], "kernel": [], "keepalived": []}
        for _ in range(int(runs)):
            for name, measure in (("regha-net", regha), ("kernel", floor), ("keepalived", keepalived)):
                seen[name].append(measure(program, routers, each))
                time.sleep(0.5)
        print(f"load {open('/proc/loadavg').read().split()[0]}")
        for name, results in seen.items():
            spreads = [spread for spread, _, _ in results]
            print(f"{routers} x {each:2}  {name:10}  first to last announced: median {statistics.median(spreads):6.1f} ms, "
                  f"worst {max(spreads):6.1f} ms, n = {len(spreads)}; frames until then "
                  f"{max(frames for _, frames, _ in results)}; event losses {max(lost for _, _, lost in results)}", flush=True)


stage.enter_namespaces()
main(*sys.argv[1:])
