# SPDX-License-Identifier: GPL-2.0-or-later
"""Gives the machines of a cluster addresses in another subnet."""

from boot.recommended import CLIENT_ADDRESS
from processes import run

OLD_SUBNET, NEW_SUBNET = "10.0.0.", "10.1.0."


def moved(text):
    return text.replace(OLD_SUBNET, NEW_SUBNET)


def move_machines(cluster):
    run("ip", "-n", cluster.lan.name, "address", "flush", "dev", "lan")
    run("ip", "-n", cluster.lan.name, "address", "add", f"{moved(CLIENT_ADDRESS)}/24", "dev", "lan")
    for node in cluster.members:
        node.address = moved(node.address)
        node.shell(f"""ip address flush eth0; ip address add {node.address}/24 dev eth0
            ip route replace default via {moved(CLIENT_ADDRESS)}""")
