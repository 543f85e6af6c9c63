# SPDX-License-Identifier: GPL-2.0-or-later
"""CPU time of regha-net for one change of membership: REGHA_FORMER=COMMIT share_update.py. Needs root.

One node of four stops and resumes serving, ten times a second. The figure includes the periodic work.
"""
import os
import pathlib
import signal
import struct
import time

import upgrade
from node import Sampler
from paths import BUILD
from processes import run
from vrrp.net import stage

CHANGES, NODES = 60, 4


def desired_state(family, port, does_last_node_serve):
    prefix = "10.9.0." if family == 4 else "fd09::"
    body = (struct.pack("<I", family << 24 | port) + stage.text("eth0") + struct.pack("<HB", port, 1) +
            stage.address_bytes(prefix + "100") + bytes([0, 0, 0, 0, NODES]))
    for number in range(1, NODES + 1):
        body += struct.pack("<I18sBBB", number, stage.address_bytes(f"{prefix}{number}") if number > 1 else b"",
                            10, 1, number < NODES or does_last_node_serve)
    return struct.pack("<BBH", stage.SHARE_GOAL, 1, len(body)) + body


def measure(build, ports):
    net, reghad = stage.Net(str(build / "bin/regha-net"), pathlib.Path("/run/stage/log")), stage.Client(stage.USERS["regha"])
    rulesets = set()
    for serves in (False, True):
        reghad.want(*(desired_state(*port, serves) for port in ports))
        reghad.until(lambda: False, 2)
        rulesets.add(stage.nft("list table ip regha_share_owned"))
    assert len(rulesets) == 2, "the change did not reach the kernel"
    meter = Sampler([int(run("pgrep", "-x", "regha-net").stdout)])
    before = meter.cpu_s()
    for change in range(CHANGES):
        reghad.want(*(desired_state(*port, change % 2) for port in ports))
        reghad.until(lambda: False, 0.1)
    while (used := meter.cpu_s()) + 0.01 < (time.sleep(0.5) or meter.cpu_s()):
        reghad.until(lambda: False, 0.1)
    net.kill(signal.SIGTERM)
    net.wait()
    return 1000 * (used - before) / CHANGES


def main():
    former = upgrade.build(os.environ["REGHA_FORMER"])
    stage.enter_namespaces()
    run(*"ip address add fd09::1/64 dev eth0 nodad".split())
    for name, ports in (("one port", [(4, 7000)]), ("two ports in two families", [(4, 7000), (4, 7001), (6, 7000), (6, 7001)])):
        before, now = measure(former, ports), measure(BUILD, ports)
        print(f"{name}: {now:.2f} ms per change, {before:.2f} ms in the former release: {100 * now / before:.1f} %")


if __name__ == "__main__":
    main()
