# SPDX-License-Identifier: GPL-2.0-or-later
"""The neighbours: Debian's keepalived, and vrrpd of FRR, each in the namespaces of one node."""
import os, pathlib, signal, subprocess

from vrrp.lan import die_with_parent

VRID = 51
VIPS = {4: ["192.0.2.100"], 6: ["fe80::100", "2001:db8::100"]}
FRR = pathlib.Path("/usr/lib/frr")

KEEPALIVED = """
global_defs {{
    vrrp_version {version}
    vrrp_garp_master_delay 0
}}
vrrp_instance registry {{
    state BACKUP
    interface eth0
    virtual_router_id {vrid}
    priority {priority}
    advert_int {seconds}
    {unicast}
    virtual_ipaddress {{
        {vips}
    }}
}}
"""

FRR_CONF = """
hostname neighbour
interface eth0
 vrrp {vrid} version {version}
 vrrp {vrid} priority {priority}
 vrrp {vrid} advertisement-interval {ms}
{vips}
"""

def write(path, text):
    path.write_text(text)
    os.chmod(path, 0o644)

def end(process, how, limit_s=10):
    if process.poll() is None:
        process.send_signal(how)
    process.wait(limit_s)

class Keepalived:
    name, program = "keepalived", "keepalived"

    def __init__(self, lan, node, us, column):
        self.lan, self.node, self.us, self.column, self.process = lan, node, us, column, None

    def sources(self, own, link_local):
        return [own if self.column.unicast or self.column.family == 4 else link_local]

    def start(self, priority):
        column, unicast = self.column, ""
        if column.unicast:
            unicast = (f"unicast_src_ip {column.own(self.node)}\n    unicast_peer {{\n"
                       f"        {column.own(self.us)}\n    }}\n    unicast_ttl 255")
        bits = 32 if column.family == 4 else 128
        path = self.lan.folder / "keepalived.conf"
        write(path, KEEPALIVED.format(
            version=column.version, vrid=VRID, priority=priority, seconds=column.interval_ns / 10**9 if
            column.version == 3 else 1, unicast=unicast, vips="\n        ".join(f"{vip}/{bits}" for vip in VIPS[column.family])))
        self.node.start("keepalived", "--dont-fork", "--log-console", "--log-detail", "--vrrp", "-f", str(path),
                        "-p", "/run/keepalived.pid", "-r", "/run/keepalived-vrrp.pid")
        self.process = self.node.processes.pop("keepalived")

    def resign(self):
        end(self.process, signal.SIGTERM)

    def kill(self):
        """The one that speaks first: it would resign if it saw the other one end."""
        children = pathlib.Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children").read_text().split()
        for child in children:
            os.kill(int(child), signal.SIGKILL)
        end(self.process, signal.SIGKILL)

    def clean(self):
        if self.process and self.process.poll() is None:
            self.kill()
        for vip in VIPS[self.column.family]:
            self.node.run("ip", "address", "del", f"{vip}/{32 if self.column.family == 4 else 128}", "dev", "eth0",
                          check=False)
        self.node.run("rm", "-f", "/run/keepalived.pid", "/run/keepalived-vrrp.pid")

class Frr:
    """Its address is on a macvlan all the time, which it takes the carrier of while it is Backup."""
    name, program = "FRR", FRR / "vrrpd"

    def __init__(self, lan, node, us, column):
        self.lan, self.node, self.column, self.processes = lan, node, column, []
        self.device = f"vrrp{column.family}-2-{VRID}"
        node.run("sh", "-c", "mkdir -p /run/frr && chown frr:frr /run/frr")

    def sources(self, own, link_local):
        return [own] if self.column.family == 4 else ["fe80::f2", *VIPS[6]]

    def make_device(self):
        run, column = self.node.run, self.column
        run("ip", "link", "add", "link", "eth0", "name", self.device, "type", "macvlan", "mode", "bridge")
        run("ip", "link", "set", self.device, "addrgenmode", "none")
        run("ip", "link", "set", self.device, "address", f"00:00:5e:00:{'01' if column.family == 4 else '02'}:{VRID:02x}")
        more = ["nodad"] if column.family == 6 else []
        for vip in VIPS[column.family]:
            run("ip", "address", "add", f"{vip}/{32 if column.family == 4 else 128}", "dev", self.device, *more)
        if column.family == 6:  # it sends from the link-local address that came last
            run("ip", "address", "add", "fe80::f2/64", "dev", self.device, *more)

    def start_one(self, name, path):
        log = open(self.lan.folder / f"{name}.log", "ab")
        holder = str(self.node.holder.pid)
        self.processes.append(subprocess.Popen(
            ["nsenter", "-t", holder, "-n", "-m", FRR / name, "-f", path, "-i", f"/run/frr/{name}.pid", "-P", "0",
             "--log", "stdout"], stdout=log, stderr=log, stdin=subprocess.DEVNULL, preexec_fn=die_with_parent))

    def start(self, priority):
        self.make_device()
        word = "ip" if self.column.family == 4 else "ipv6"
        path = self.lan.folder / "frr.conf"
        write(path, FRR_CONF.format(vrid=VRID, version=self.column.version, priority=priority,
                                    ms=self.column.interval_ns // 10**6,
                                    vips="\n".join(f" vrrp {VRID} {word} {vip}" for vip in VIPS[self.column.family])))
        self.start_one("zebra", path)
        self.lan.wait("zebra listens", lambda: self.node.run("test", "-S", "/run/frr/zserv.api", check=False).returncode == 0)
        self.start_one("vrrpd", path)
        self.lan.wait("vrrpd has the macvlan", self.has_begun)

    def has_begun(self):
        """It sees to the device once that is up: a Backup takes its carrier."""
        self.node.run("ip", "link", "set", self.device, "up")
        shown = self.node.run("vtysh", "-d", "vrrpd", "-c", "show vrrp", check=False).stdout
        return f"Status (v{self.column.family})" in shown and "Initialize" not in shown.split(
            f"Status (v{self.column.family})")[1].splitlines()[0]

    def resign(self):
        end(self.processes[1], signal.SIGTERM)
        self.clean()

    def kill(self):
        for process in reversed(self.processes):
            end(process, signal.SIGKILL)

    def clean(self):
        self.kill()
        self.processes = []
        self.node.run("ip", "link", "del", self.device, check=False)
        self.node.run("sh", "-c", "rm -f /run/frr/*")

PEERS = {"keepalived": Keepalived, "frr": Frr}
