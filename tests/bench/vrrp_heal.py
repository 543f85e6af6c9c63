# SPDX-License-Identifier: GPL-2.0-or-later
"""Two routers that were both Active: when there is one, and when a client reaches it.

vrrp_heal.py PROGRAMS [COUNT [FAULT...]]: regha and keepalived alternate, at 100 ms adverts, COUNT times (20) each:
a partition of 3 s and a cut of 0.3 s of the better router, the same partition of four routers in three
and one, and the Active frozen for 3 s. "one holder" is until no two kernels have the address any more. The client's
neighbour table is its kernel's own, and it is on the other side of the cut. Needs root; everything
happens in namespaces made here.
"""
import json, os, pathlib, select, signal, socket, statistics, struct, sys, time

from vrrp.lan import Lan

EVERY_S = 0.005
FAULTS = (("partition", 3.0), ("cut", 0.3), ("three:one", 3.0), ("frozen", 3.0))
ROUTERS = {"three:one": (150, 140, 130, 120)}  # priorities; of others the first two
ASKER = 4
SETTLE_S = 2.5
KEEPALIVED = """
global_defs {{
    vrrp_version 3
}}
vrrp_instance registry {{
    state BACKUP
    interface eth0
    virtual_router_id 51
    priority {priority}
    advert_int 0.1
    virtual_ipaddress {{
        {vip}/32
    }}
}}
"""

def checksum(data):
    total = sum(struct.unpack(f">{len(data) // 2}H", data))
    total = (total >> 16) + (total & 0xffff)
    return ~(total + (total >> 16)) & 0xffff

def client(vip, every_s):
    """Asks again and again until SIGTERM; prints what was asked, answered and announced, and when."""
    asked, answered, announced, running = [], [], [], [True]
    signal.signal(signal.SIGTERM, lambda *_: running.clear())
    icmp = socket.socket(socket.AF_INET, socket.SOCK_RAW | socket.SOCK_NONBLOCK, socket.IPPROTO_ICMP)
    ear = socket.socket(socket.AF_PACKET, socket.SOCK_RAW | socket.SOCK_NONBLOCK, socket.htons(0x0806))
    ours = socket.inet_aton(vip)
    due = time.monotonic()
    while running:
        body = struct.pack(">HHI", 77, len(asked) & 0xffff, 0)
        asked.append(time.monotonic())
        try:
            icmp.sendto(b"\x08\0" + struct.pack(">H", checksum(b"\x08\0\0\0" + body)) + body, (vip, 0))
        except OSError:
            pass
        due += every_s
        while (left := due - time.monotonic()) > 0:
            for ready in select.select([icmp, ear], [], [], left)[0]:
                data = ready.recv(2048)
                if ready is ear and data[28:32] == ours == data[38:42]:
                    announced.append(time.monotonic())
                if ready is icmp and data[20] == 0 and data[24:26] == b"\0\x4d" and data[12:16] == ours:
                    answered.append(struct.unpack(">H", data[26:28])[0])
    print(json.dumps({"asked": asked, "answered": answered, "announced": announced}), flush=True)

def start(lan, kind, priorities):
    for node, priority in zip(lan.nodes, priorities):
        if kind == "regha":
            routers = lan.nodes[:len(priorities)]
            node.start_regha(priority, [other.address for other in routers if other is not node], preempt=True)
        else:
            path = lan.folder / f"keepalived-{node.number}.conf"
            path.write_text(KEEPALIVED.format(priority=priority, vip=lan.vip))
            node.start("keepalived", "--dont-fork", "--log-console", "--vrrp", "--use-file", path)
    better = lan.nodes[0]
    lan.wait("the better one holds the address", lambda: holders(lan, len(priorities)) == [better], 10)
    lan.pump(1)
    return better

def holders(lan, routers):
    return [node for node in lan.nodes[:routers] if node.has_vip()]

def processes_of(node):
    """All in its network namespace but the one that holds it open."""
    space = os.readlink(f"/proc/{node.holder.pid}/ns/net")
    found = []
    for entry in pathlib.Path("/proc").iterdir():
        try:
            if entry.name.isdigit() and os.readlink(entry / "ns/net") == space:
                found.append(int(entry.name))
        except OSError:
            continue
    return [pid for pid in found if pid != node.holder.pid]

def strike(lan, fault, seconds, better):
    """What happens and ends; returns when it ended."""
    if fault == "frozen":
        pids = processes_of(better)
        for pid in pids:
            os.kill(pid, signal.SIGSTOP)
        lan.pump(seconds)
        for pid in pids:
            os.kill(pid, signal.SIGCONT)
    else:
        port = f"port{better.number}"
        lan.inside(lan.switch, "bridge", "link", "set", "dev", port, "state", "0")
        if fault == "cut":
            lan.wait("the other one has taken over", lambda: lan.nodes[1].has_vip(), 3)
        else:
            lan.pump(seconds)
        lan.inside(lan.switch, "bridge", "link", "set", "dev", port, "state", "3")
    return time.monotonic()

def one_holder(lan, since, routers, limit_s=10):
    """Until the last moment at which it was not one, for 1 s more."""
    last, end = since, since + 1
    while time.monotonic() < end:
        asked = time.monotonic()
        if len(holders(lan, routers)) != 1:
            last, end = time.monotonic(), time.monotonic() + 1
            if asked > since + limit_s:
                return float("inf")
        lan.pump(0.002)
    return last - since

def measure(lan, kind, fault, seconds):
    lan.reset()
    priorities = ROUTERS.get(fault, (150, 140))
    better = start(lan, kind, priorities)
    asker = lan.nodes[ASKER].spawn("/usr/bin/python3", __file__, "client", lan.vip)
    lan.pump(0.5)
    healed = strike(lan, fault, seconds, better)
    holder = one_holder(lan, healed, len(priorities))
    lan.pump(SETTLE_S if fault != "frozen" else SETTLE_S + 3)
    asker.send_signal(signal.SIGTERM)
    seen = json.loads(asker.communicate(timeout=10)[0])
    answered = set(seen["answered"])
    end = seen["asked"][-1] - 0.2
    lost = [at for number, at in enumerate(seen["asked"]) if healed <= at < end and number not in answered]
    reached = lost[-1] + EVERY_S - healed if lost else 0.0
    return holder * 1000, reached * 1000, sum(at >= healed for at in seen["announced"])

def main():
    count = int(sys.argv[2]) if len(sys.argv) > 2 else 20
    if unknown := set(sys.argv[3:]).difference(dict(FAULTS)):
        sys.exit(f"no case is named {min(unknown)}; the cases are: {' '.join(dict(FAULTS))}")
    faults = [one for one in FAULTS if one[0] in sys.argv[3:] or not sys.argv[3:]]
    with_lan = Lan(sys.argv[1], ASKER + 1)
    results = {}
    try:
        for number in range(count):
            for fault, seconds in faults:
                for kind in ("regha", "keepalived"):
                    row = measure(with_lan, kind, fault, seconds)
                    results.setdefault((fault, kind), []).append(row)
                    print(f"{number + 1} {fault} {kind}: one holder {row[0]:.0f} ms, reached {row[1]:.0f} ms, "
                          f"{row[2]} announcements", flush=True)
        print("fault      of          n  one holder ms (median, worst)  reached ms (median, worst)  announcements")
        for (fault, kind), rows in results.items():
            holder, reached, told = zip(*rows)
            print(f"{fault:10} {kind:10} {len(rows):2}  {statistics.median(holder):7.0f} {max(holder):7.0f}"
                  f"                {statistics.median(reached):7.0f} {max(reached):7.0f}"
                  f"              {min(told)}-{max(told)}")
    finally:
        with_lan.close()

if __name__ == "__main__":
    if sys.argv[1] == "client":
        client(sys.argv[2], float(sys.argv[3]) if len(sys.argv) > 3 else EVERY_S)
    else:
        main()
