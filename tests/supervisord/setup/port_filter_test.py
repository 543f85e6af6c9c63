# SPDX-License-Identifier: GPL-2.0-or-later
"""Loads rules into the kernel, each case in its own namespaces, and checks what adopt concludes from them."""

import subprocess

import pytest

pytestmark = [pytest.mark.root, pytest.mark.sanitized, pytest.mark.needs("nft", "iptables", "ufw")]

MACHINE = """
mount -t tmpfs none /run
ip link add eth0 up type veth peer docker0
ip link set docker0 up
ip address add 192.0.2.1/24 dev eth0
ip address add 172.17.0.1/16 dev docker0
"""
IPV6 = "ip address add 2001:db8::1/64 dev eth0 nodad\n"
ON_LOOPBACK = "ip link set lo up; ip address add 192.0.2.100/32 dev lo\n"
UNNUMBERED = "ip link add uplink up type veth peer vethpeer\n"
ACTIVE_NODE = ON_LOOPBACK.replace("dev lo", "dev lo label lo:regha") + "ip address add 192.0.2.100/32 dev eth0\n"
DOCKER = """iptables-restore <<END
*raw
-A PREROUTING -d 172.17.0.2 ! -i docker0 -j DROP
COMMIT
*nat
:DOCKER -
-A PREROUTING -m addrtype --dst-type LOCAL -j DOCKER
-A DOCKER -i docker0 -j RETURN
-A DOCKER ! -i docker0 -p tcp --dport 443 -j DNAT --to-destination 172.17.0.2:5000
COMMIT
*filter
:FORWARD DROP
:DOCKER -
:DOCKER-USER -
-A FORWARD -j DOCKER-USER
-A FORWARD ! -s 172.18.0.0/16 -o br-0123456789ab -j DROP
-A FORWARD -o docker0 -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
-A FORWARD -o docker0 -j DOCKER
-A DOCKER -d 172.17.0.2 ! -i docker0 -o docker0 -p tcp --dport 5000 -j ACCEPT
-A DOCKER ! -i docker0 -o docker0 -j DROP
COMMIT
END
"""
DOCKER_USER = DOCKER + "iptables -A DOCKER-USER -i eth0 -p tcp ! -s 10.0.0.0/8 -j DROP "
UFW = """
cp -a /etc/ufw /run/ufw-settings
mount --bind /run/ufw-settings /etc/ufw
: >/etc/ufw/sysctl.conf
ufw allow {}
ufw --force enable
"""
UNIT = """
cat >/run/systemctl <<'END'
#!/bin/sh
case $4 in
old.service) printf 'Slice=system.slice\\nIPAddressAllow=10.0.0.0/8 127.0.0.0/8\\nIPAddressDeny=\\n' ;;
system.slice) printf 'Slice=\\nIPAddressAllow=\\nIPAddressDeny=::/0 0.0.0.0/0\\n' ;;
esac
END
chmod +x /run/systemctl
PATH=/run:$PATH
set old.service
"""


def nft(rules, table="inet own", hook="input priority 0"):
    return f"""nft -f - <<'END'
table {table} {{
    set office {{ type ipv4_addr; flags interval; elements = {{ 10.1.0.0/16, 10.3.0.0/16, 10.5.0.1 }}; }}
    chain outside {{ tcp dport 400-500 ip saddr 10.0.0.0/8 counter accept; }}
    chain first {{ type filter hook {hook}; policy drop; {rules}; }}
}}
END
"""


# The commands, the conclusion, and a part of the listed rules.
CASES = [
    ("", "open", ""),
    ("iptables -A INPUT -p tcp --dport 22 ! -s 10.0.0.1 -j DROP", "open", ""),
    ("iptables -A INPUT -p tcp ! --syn -m state --state NEW -j DROP", "open", ""),
    ("iptables -A INPUT -p tcp -m multiport --dports 80,443 ! -s 10.0.0.1 -j REJECT", "only 10.0.0.1", "80,443"),
    ("iptables-legacy -A INPUT ! -s 10.0.0.1 -m comment --comment 'a\" -j ACCEPT' -j DROP", "only 10.0.0.1", "DROP"),
    ("iptables -A INPUT -s 10.0.0.1 -j DROP", "doubt", "-s 10.0.0.1/32"),
    ("iptables -A INPUT -s 10.0.0.1 -j DROP; iptables -A INPUT ! -s 10.0.0.0/8 -j DROP", "doubt", ""),
    ("iptables -A INPUT ! -s 10.0.0.1 -m mark --mark 1 -j DROP", "doubt 10.0.0.1", "--mark"),
    (IPV6 + "ip6tables -A INPUT ! -s fd00::/8 -j DROP", "doubt fd00::/8", "ip6tables INPUT"),
    (DOCKER, "open", ""),
    (DOCKER.replace("5000", "8443"), "open", ""),
    ("iptables -t nat -A PREROUTING -p tcp -j DNAT --to-destination 192.0.2.1:8443", "doubt", "DNAT"),
    (DOCKER + "iptables -P INPUT DROP", "open", ""),
    (DOCKER_USER + "--dport 5000", "only 10.0.0.0/8", "DOCKER-USER"),
    (DOCKER_USER + "-m conntrack --ctorigdstport 443 --ctdir ORIGINAL", "only 10.0.0.0/8", "DOCKER-USER"),
    (DOCKER_USER + "--dport 443", "open", ""),
    (ACTIVE_NODE + DOCKER, "open", ""),
    (ACTIVE_NODE + nft("ip daddr 192.0.2.1 accept"), "open", ""),
    (ON_LOOPBACK + DOCKER, "open", ""),
    (ON_LOOPBACK + UNNUMBERED + "iptables -A INPUT -i uplink ! -s 10.0.0.1 -j DROP", "doubt 10.0.0.1", "uplink"),
    (ON_LOOPBACK + DOCKER_USER, "only 10.0.0.0/8", "DOCKER-USER"),
    (ON_LOOPBACK + "iptables -A INPUT -i eth0 -d 192.0.2.100 ! -s 10.0.0.1 -j DROP", "doubt 10.0.0.1", "DROP"),
    (DOCKER + nft("jump outside", hook="prerouting priority -200"), "only 10.0.0.0/8", ""),
    (DOCKER + nft("ct status dnat accept", hook="forward priority 10"), "open", ""),
    (nft("tcp dport { 22, 443 } accept"), "open", ""),
    (nft('udp dport 443 accept; tcp dport 443 counter comment "accept"'), "only", "policy drop"),
    (nft("ip saddr @office accept", "ip filter"), "only 10.1.0.0/16,10.3.0.0/16,10.5.0.1", "@office"),
    (nft("ct state vmap { invalid : drop }; iifname vmap { lo : accept, eth0 : goto outside }"), "only 10.0.0.0/8", ""),
    (nft("ip saddr . tcp dport { 10.0.0.1 . 443 } accept"), "doubt", "10.0.0.1 . 443"),
    (IPV6 + nft("jump outside; ip6 saddr fd00::/8 accept"), "only 10.0.0.0/8,fd00::/8", ""),
    (nft("drop", "inet regha"), "open", ""),
    (IPV6 + UFW.format("443/tcp"), "open", ""),
    (IPV6 + UFW.format("from 10.0.0.1 to any port 443"), "only 10.0.0.1", "ufw-user-input"),
    (UNIT, "only 10.0.0.0/8", "IPAddressAllow"),
    ("ln -s /bin/false /run/nft; PATH=/run:$PATH", "doubt", "nft --stateless failed"),
    ("PATH=/run", "open", ""),
]


@pytest.mark.parametrize(("commands", "conclusion", "rule"), CASES, ids=range(len(CASES)))
def test_conclusion(build, commands, conclusion, rule):
    script = f'{{ {MACHINE}{commands}\n}} >/dev/null\nexec "$0" "$@"'
    program = build / "tests/port_filter_print"
    output = subprocess.check_output(["unshare", "--net", "--mount", "sh", "-ec", script, program], text=True)
    first_line, _, rules = output.partition("\n")
    assert first_line.strip() == conclusion and rule in rules, f"{commands}\n{output}"
