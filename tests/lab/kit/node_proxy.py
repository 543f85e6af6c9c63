# SPDX-License-Identifier: GPL-2.0-or-later
"""The node proxy on the machines of the lab, with a real nginx and the script proxy_units in place of systemd."""

import shutil

import engines
from lab import ROOT

LIB = "/usr/local/lib/regha"
SYSTEMCTL = f"{LIB}/systemctl"


def install(cluster):
    engines.unpack("nginx", "nginx")
    files = cluster.shared / "lib"
    files.mkdir()
    shutil.copy(ROOT / "etc/nginx/nginx.conf", files)
    shutil.copy(ROOT / "etc/proxy-control", files)
    shutil.copy(ROOT / "tests/lab/kit/proxy_units", files / "systemctl")
    shutil.copy(engines.UNPACKED / "usr/sbin/nginx", files)
    script = f"""mount -t tmpfs -o mode=755 lib /usr/local/lib; cp -a /media/lib {LIB}
        cp -a /usr/sbin /tmp; mv {LIB}/nginx /tmp/sbin; mount --bind /tmp/sbin /usr/sbin"""
    for node in cluster.nodes:
        node.run("sh", "-ec", script)


def start(node):
    node.run("mkdir", "-p", "/run/regha/proxy", "/var/lib/regha-proxy")
    for unit in ("proxy", "update"):
        node.spawn(SYSTEMCTL, unit, log=node.log(unit))
