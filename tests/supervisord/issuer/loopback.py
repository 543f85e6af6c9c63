# SPDX-License-Identifier: GPL-2.0-or-later
"""The real regha-issuer and a real registry, with files that reghactl wrote. Only reghad is simulated."""

import contextlib
import json
import os
import pathlib
import pwd
import select
import shutil
import socket
import struct
import subprocess
import tempfile
import types
import unittest

import kernel
import lab
from paths import PROGRAMS, ROOT
from processes import run
from supervisord.gc import real
from supervisord.gc.pretended import message, text
from token_client import TokenClient
from waiting import wait_for

VIP, REGISTRY_PORT, ISSUER_PORT = "192.0.2.100", 5000, 5002
FILES = pathlib.Path("/etc/docker/registry")
REGHA_CONF = pathlib.Path("/etc/regha/regha.conf")
CA = "/etc/regha/ca.crt"
SOCKET = "/run/regha/issuer/goals.sock"
PASSWORD = "chosen password"
ENVIRONMENT = {name: value for name, value in os.environ.items() if name == "PATH" or name.endswith("SAN_OPTIONS")}
ENVIRONMENT |= {"HOME": "/run", "OTEL_TRACES_EXPORTER": "none"}
COMMIT, DESIRED_STATE, COUNTERS = 1, 32, 35
OUTCOMES = ("accepted", "anonymous", "no_credentials", "rejected", "repeated", "limited", "unavailable")
LIMITS = ("connections", "address_connections", "time", "scopes")


def enter():
    """Leaves the host's network and mounts for good. Afterwards the VIP is a local address."""
    assert os.getpid() == 1, "needs its own PID namespace"
    kernel.unshare(kernel.NEW_MOUNTS | kernel.NEW_NETWORK)
    kernel.make_private()
    shell("mount -t tmpfs -o mode=755 none /run; cp -a /etc /run/etc")
    lab.add_users("/run", ROOT / "etc/sysusers.d")
    # A link-local address would appear a second or two later, and Chromium aborts its requests when addresses change.
    shell(f"""mount --bind /run/etc /etc; mount -t tmpfs -o mode=755 none /var/lib
        install -d -m 2755 -o regha-issuer -g regha /run/regha/issuer
        ip link add lan type veth peer name far; for link in lan far; do ip link set $link addrgenmode none; done
        for link in lo lan far; do ip link set $link up; done
        ip address add 192.0.2.11/24 dev lan; ip address add {VIP}/24 dev lan""")


def shell(script):
    run("sh", "-ec", script)


def is_listening(port):
    with socket.socket() as probe:
        return probe.connect_ex((VIP, port)) == 0


def client(name=None, password=PASSWORD):
    here = types.SimpleNamespace(inside_network=contextlib.nullcontext)
    result = TokenClient(here, f"https://{VIP}:{REGISTRY_PORT}", name and f"{name}:{password}", CA)
    result.realm = f"https://{VIP}:{ISSUER_PORT}/token"
    return result


class Case(unittest.TestCase):
    def configure(self, storage="storage:\n  inmemory: {}\n", http="", dns_name=None):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.log = self.directory / "log"
        for directory in (FILES, REGHA_CONF.parent):
            shutil.rmtree(directory, ignore_errors=True)
            directory.mkdir(parents=True)
        REGHA_CONF.write_text(
            'nodes = ( { name = "n1"; address = "192.0.2.11"; } );\n'
            f'virtual_routers = ( {{ vrid = 51; addresses = ( "{VIP}" ); }} );\n'
            f'registries = ( {{ config = "{FILES}/config.yml"; require_login = false; }} );\n'
        )
        (FILES / "config.yml").write_text(
            f"version: 0.1\nlog:\n  level: error\n  accesslog:\n    disabled: true\n{storage}"
            "  delete:\n    enabled: true\n  redirect:\n    disable: true\n"
            f"http:\n  addr: :{REGISTRY_PORT}\n  secret: test\n{http}"
        )
        self.ctl("certificate install --own-ca" + (f" --public-name {dns_name}" if dns_name else ""))
        self.ctl("user enable-roles")

    def ctl(self, line, status=0):
        argv = [PROGRAMS / "reghactl", *line.split()]
        done = run(*argv, text_in=PASSWORD, check=False, seconds=120)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return json.loads(done.stdout) if "-j" in argv else done.stdout + done.stderr

    def add_user(self, name, options="--role admin"):
        self.ctl(f"user add {name} {options} --password-stdin")
        return client(name)

    def spawn(self, *argv):
        with self.log.open("a") as log:
            process = subprocess.Popen(argv, stdout=log, stderr=log, env=ENVIRONMENT)
        self.addCleanup(process.wait, 120)
        self.addCleanup(process.terminate)
        return process

    def start_registry(self, version=3):
        if not real.find_registry(version):
            self.skipTest(f"needs Distribution {version}")
        process = self.spawn(real.find_registry(version), "serve", FILES / "config.yml")
        wait_for("the registry", lambda: is_listening(REGISTRY_PORT) or process.poll() is not None, 120)
        self.assertIsNone(process.poll(), self.log.read_text())

    def start_issuer(self, anonymous="", cors="", programs=PROGRAMS, proxies=()):
        self.addCleanup(lambda: self.assertEqual(self.issuer.returncode, 0, self.log.read_text()))
        self.issuer = self.spawn(programs / "regha-issuer")
        self.channel = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET))
        self.counters = {}
        reghad = pwd.getpwnam("regha")
        os.setegid(reghad.pw_gid)
        os.seteuid(reghad.pw_uid)
        try:
            wait_for("the issuer", lambda: self.channel.connect_ex(SOCKET) == 0, 120)
        finally:
            os.seteuid(0)
            os.setegid(0)
        self._send_desired_state(anonymous, cors, proxies)
        wait_for("the issuer's port", lambda: is_listening(ISSUER_PORT), 120)

    def _send_desired_state(self, anonymous, cors, proxies):
        files = b"".join(
            (FILES / name).read_bytes() + b"\0" for name in ("htpasswd", "token.key", "tls.crt", "tls.key")
        )
        state = text("registry") + struct.pack("<HI2?I", ISSUER_PORT, len(files), False, False, 60)
        state += text("regha/probe,regha/any") + struct.pack("?", False) + text(anonymous)
        state += struct.pack("?", True) + text(cors)
        if proxies:
            state += struct.pack("B", len(proxies))
            state += b"".join(struct.pack("2B16s", socket.AF_INET, 32, socket.inet_aton(proxy)) for proxy in proxies)
        with kernel.sealed_memory(files) as memory:
            socket.send_fds(self.channel, [message(DESIRED_STATE, state)], [memory])
        self.channel.send(message(COMMIT, struct.pack("<IH?", 1, 1, False)))

    def wait_for_counters(self, **expected):
        def are_reported():
            while select.select([self.channel], [], [], 0)[0]:
                report = self.channel.recv(4096)
                if report[0] == COUNTERS:
                    self.counters = dict(zip(OUTCOMES + LIMITS, struct.unpack_from("<11Q", report, 4), strict=True))
            return expected.items() <= self.counters.items()

        wait_for(f"the counters {expected}", are_reported, 60)
