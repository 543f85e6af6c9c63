# SPDX-License-Identifier: GPL-2.0-or-later
"""Makes this process a node without reghad, with its own network, /etc and /run. Needs root."""

import contextlib
import json
import os
import pathlib
import shutil
import tempfile

import kernel
import processes
from paths import ROOT

REGHA_CONF, CONFIG_YML = pathlib.Path("/etc/regha/regha.conf"), pathlib.Path("/etc/docker/registry/config.yml")
SETTINGS = f"""nodes = ( {{ name = "n1"; address = "192.0.2.11"; }} );
virtual_routers = ( {{ vrid = 51; addresses = ( "192.0.2.100" ); }} );
registries = ( {{ config = "{CONFIG_YML}"; require_login = false; }} );
"""
COMMAND_LIMIT_S = 600  # Some commands wait for the end of an outage.


def shell(script):
    processes.run("sh", "-ec", script, seconds=COMMAND_LIMIT_S)


def enter():
    """Leaves the host's network and mounts for good. The node's servers end with the PID namespace."""
    assert os.getpid() == 1, "needs its own PID namespace"
    kernel.unshare(kernel.NEW_MOUNTS | kernel.NEW_NETWORK)
    kernel.make_private()
    os.umask(0o022)
    shell(f"""
        mount -t tmpfs -o mode=755 run /run; cp -a /etc /run/etc; mount --bind /run/etc /etc
        mount -t tmpfs -o mode=755 state /var/lib
        systemd-sysusers {ROOT}/etc/sysusers.d/regha.conf 2>/dev/null
        ip link add lan type veth peer name far
        for link in lo lan far; do ip link set $link up; done
        ip address add 192.0.2.11/24 dev lan""")


@contextlib.contextmanager
def disk(size="1g"):
    path = tempfile.mkdtemp(dir="/var/lib")
    shell(f"mount -t tmpfs -o mode=755,size={size} disk {path}")
    try:
        yield pathlib.Path(path)
    finally:
        shell(f"umount --lazy {path}")


def erase():
    for directory in (REGHA_CONF.parent, CONFIG_YML.parent):
        shutil.rmtree(directory, ignore_errors=True)
        directory.mkdir(parents=True)


def with_version(storage):
    return "version: 0.1\n" + storage.removeprefix("version: 0.1\n")


def use_storage(storage):
    CONFIG_YML.write_text(with_version(storage) + "http:\n  addr: :5000\n  secret: the-http-secret\n")


def configure(storage):
    erase()
    REGHA_CONF.write_text(SETTINGS)
    use_storage(storage)


def run(program, *words, status=0, stdin="", environment=None):
    """Returns the command's JSON, with its text as the member "output"."""
    environment = os.environ | (environment or {})
    done = processes.run(program, *words, "-j", text_in=stdin, env=environment, check=False, seconds=COMMAND_LIMIT_S)
    assert done.returncode == status and "Sanitizer" not in done.stderr, (words, done.returncode, done.stderr)
    return json.loads(done.stdout or "{}") | {"output": done.stderr}
