# SPDX-License-Identifier: GPL-2.0-or-later
"""Ways to make and repair a mistake on the production cluster."""

import dataclasses
import shlex
from collections.abc import Callable

from boot.operate import CONFIG_YML
from boot.recommended import VIP

SKOPEO_ADDRESS, UNUSED_ADDRESS = "10.0.0.201", "10.0.0.77"
ONE_NODE, ALL_NODES, ALL_MACHINES = "one node", "all nodes", "all nodes and the client"
UPSTREAM = "the cache's upstream"  # The script and the repair are then functions of that server.
LOCAL_RULES = "/etc/nginx/regha.d/test.conf"
STORE_KEY = "--key $(garage key list | grep -om1 'GK[0-9a-f]*') registry"


@dataclasses.dataclass(frozen=True)
class Mistake:
    script: str | Callable
    repair: str | Callable
    where: str = ONE_NODE


def config(expression: str) -> Mistake:
    return Mistake(
        f"cp {CONFIG_YML} good.yml; sed -i {shlex.quote(expression)} {CONFIG_YML}; reghactl apply",
        f"cat good.yml >{CONFIG_YML}; reghactl apply",
    )


def redirect(url: str) -> Mistake:
    middleware = f"middleware: {{storage: [{{name: redirect, options: {{baseurl: '{url}'}}}}]}}"
    return config(f"s/disable: true/disable: false/; $a {middleware}")


def rules(text: str) -> Mistake:
    script = f"echo {shlex.quote(text)} | cat - rules.conf >new.conf; reghactl proxy rules new.conf"
    return Mistake(script, "reghactl proxy rules rules.conf")


def local_rules(text: str) -> Mistake:
    reload = "systemctl reload regha-proxy"
    script = f"echo {shlex.quote(text)} | install -D -m 644 /dev/stdin {LOCAL_RULES}; {reload}"
    return Mistake(script, f"rm {LOCAL_RULES}; {reload}", ALL_NODES)


def hosts(expression: str) -> Mistake:
    script = f"cp /etc/hosts /run/hosts; sed '{expression}' /run/hosts >/etc/hosts"
    return Mistake(script, "cat /run/hosts >/etc/hosts", ALL_MACHINES)


def iptables(rule: str) -> Mistake:
    return Mistake(f"iptables -w -I {rule}", f"iptables -w -D {rule}", ALL_NODES)


def firewall(port: int, target: str) -> Mistake:
    return iptables(f"INPUT -p tcp -d {VIP} --dport {port} -j {target}")


def stopped(unit: str) -> Mistake:
    return Mistake(f"systemctl stop {unit}", f"systemctl start {unit}", ALL_NODES)


def denied(right: str) -> Mistake:
    return Mistake(f"garage bucket deny {right} {STORE_KEY}", f"garage bucket allow {right} {STORE_KEY}")


def proxy_certificate(name: str) -> Mistake:
    """The mount keeps regha from restoring the file."""
    script = f"""openssl req -x509 -nodes -newkey rsa:2048 -subj /CN=test -addext subjectAltName=DNS:{name} \
            -keyout /run/test.key | cat - /run/test.key >/run/test.pem
        mount --bind /run/test.pem /run/regha/proxy/tls.pem; systemctl reload regha-proxy"""
    return Mistake(script, "umount /run/regha/proxy/tls.pem; systemctl reload regha-proxy", ALL_NODES)
