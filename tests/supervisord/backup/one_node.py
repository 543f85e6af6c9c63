# SPDX-License-Identifier: GPL-2.0-or-later
"""Makes this process a node without reghad, with its own network, /etc and /run. Needs root."""

import contextlib
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path.append(str(ROOT / "tests/supervisord/gc"))

REGHA_CONF, CONFIG_YML = pathlib.Path("/etc/regha/regha.conf"), pathlib.Path("/etc/docker/registry/config.yml")
SETTINGS = f"""nodes = ( {{ name = "n1"; address = "192.0.2.11"; }} );
virtual_routers = ( {{ vrid = 51; addresses = ( "192.0.2.100" ); }} );
registries = ( {{ config = "{CONFIG_YML}"; }} );
"""


def shell(script):
    subprocess.run(["sh", "-ec", script], check=True)


def enter():
    """Starts the script again in new namespaces, which take its mounts and its servers with them when it ends."""
    if "--unshared" not in sys.argv:
        options = ["--mount", "--net", "--pid", "--kill-child", "--mount-proc"]
        os.execvp("unshare", ["unshare", *options, sys.executable, *sys.argv, "--unshared"])
    sys.argv.remove("--unshared")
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
    argv = [program, *map(str, words), "-j"]
    environment = os.environ | (environment or {})
    done = subprocess.run(argv, input=stdin, capture_output=True, text=True, env=environment, check=False)
    assert done.returncode == status and "Sanitizer" not in done.stderr, (words, done.returncode, done.stderr)
    return json.loads(done.stdout or "{}") | {"output": done.stderr}
