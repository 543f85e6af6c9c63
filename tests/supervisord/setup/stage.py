# SPDX-License-Identifier: GPL-2.0-or-later
"""A machine of the lab for `reghactl setup`. A small systemctl stands in for systemd, and starts regha-init."""

import contextlib
import os
import pathlib
import select
import shutil
import subprocess
import tempfile

import lab
from base_machine import PATH
from machine import Machine
from node import SANITIZER
from paths import PROGRAMS, ROOT
from waiting import wait_for

PROGRAM = "/usr/local/sbin/reghactl"

NODE, ADDRESS, TAKEN, REGISTRY = "192.0.2.11", "192.0.2.100", "192.0.2.60", "192.0.2.100:5000"
KEY, SECRET = "setup-key", "it's a 'secret'".replace(" ", "-")
FILES = ("/etc/regha/regha.conf", "/etc/regha/cluster.key", "/etc/docker/registry/config.yml")
SYSTEMCTL = """#!/bin/sh
[ "$1" = --quiet ] && shift
echo "$*" >> /run/asked
case "$*" in
"is-enabled docker-registry.service") [ ! -e /run/disabled ] ;;
"disable --now docker-registry.service") touch /run/disabled ;;
"is-active reghad.service") [ -e /run/active ] ;;
"enable --now reghad.service")
    touch /run/active
    setsid regha-init > /run/regha.log 2>&1 < /dev/null & ;;
"restart reghad.service") reghactl reload ;;
daemon-reload) ;;
"try-restart regha-launcher.service") ;;
"is-enabled regha-drain.service") [ -e /run/drain ] ;;
"enable --now regha-drain.service") touch /run/drain ;;
*) exit 1 ;;
esac
"""


class Stage:
    def __init__(self, folder, programs, mounts=()):
        self.folder = folder
        subprocess.run(["cp", "-a", "/etc", str(folder / "etc")], check=True)
        shutil.rmtree(folder / "etc/regha", ignore_errors=True)
        (folder / "etc/default/minio").write_text(f'MINIO_VOLUMES="http://{NODE}:9000/srv/d1"\n')
        lab.add_users(folder, ROOT / "etc/sysusers.d")
        for name in ("sbin", "state"):
            (folder / name).mkdir()
        (folder / "sbin/systemctl").write_text(SYSTEMCTL)
        (folder / "sbin/systemctl").chmod(0o755)
        (folder / "secret").write_text(SECRET + "\n")
        (folder / "wrong").write_text("another\n")
        for name in ("secret", "wrong"):
            (folder / name).chmod(0o600)
        self.machine = Machine("setup", [["bind", str(folder / "etc"), "/etc"], ["tmpfs", "/run", "mode=755"],
                                         ["bind", str(programs), "/usr/local/sbin"],
                                         ["bind", str(folder / "state"), "/var/lib"], *mounts])

    def begin(self):
        self.machine.switch_on()
        self.machine.run("mkdir", "-p", "/run/systemd/system")
        for words in ("link set lo up", "link add lan type veth peer name far", "link set far up",
                      f"address add {NODE}/24 dev lan", "link set lan up",
                      f"route add local {TAKEN} dev lo"):  # which answers, and is no address of this machine
            self.machine.run("ip", *words.split())

    @property
    def drive(self):
        """Where the test sees MinIO's drive."""
        return pathlib.Path(f"/proc/{self.machine.pid}/root{self.folder}/disk")

    def start_minio(self, program):
        (self.folder / "disk").mkdir()
        self.machine.run("mount", "-t", "tmpfs", "drive", self.folder / "disk")  # Setup refuses ext4 without dirsync.
        self.server = self.machine.spawn(program, "server", "--quiet", "--address", ":9000", self.folder / "disk",
                                         log=self.folder / "minio.log",
                                         environment={"MINIO_ROOT_USER": KEY, "MINIO_ROOT_PASSWORD": SECRET,
                                                      "HOME": "/tmp"})
        wait_for("MinIO", lambda: self.machine.run(
            "curl", "-sf", "http://127.0.0.1:9000/minio/health/cluster", check=False).returncode == 0, 60, every=0.2)

    def setup(self, *words, text_in=None, **environment):
        environment = {**SANITIZER, "PATH": f"{self.folder}/sbin:{PATH}", **environment}
        done = self.machine.run(PROGRAM, "setup", *words, check=False, seconds=600, environment=environment,
                                text_in=text_in)
        assert SECRET not in done.stdout + done.stderr, "the secret is shown"
        return done

    def forget_answers(self):
        """A first setup that fails after its confirmation has saved them."""
        self.machine.run("sh", "-c", "test -e /etc/regha/regha.conf || rm -rf /etc/regha /var/lib/regha/draft")

    def files(self):
        """All that is there, with when it was written."""
        etc = self.folder / "etc"
        return {str(path): path.stat().st_mtime_ns for name in ("regha", "docker") for path in (etc / name).rglob("*")}

    def read(self, path):
        return (self.folder / path.lstrip("/")).read_text()


@contextlib.contextmanager
def open_stage(stage_class=Stage, mounts=()):
    with tempfile.TemporaryDirectory(prefix="regha-setup-") as directory:
        os.chmod(directory, 0o755)
        stage = stage_class(pathlib.Path(directory), PROGRAMS, mounts)
        try:
            stage.begin()
            yield stage
        finally:
            stage.machine.switch_off()


def refuses(stage, text, *words):
    before = stage.files()
    done = stage.setup("--yes", *words)
    assert done.returncode != 0 and text in done.stderr, (text, done.returncode, done.stdout, done.stderr)
    stage.forget_answers()
    assert stage.files() == before and not (stage.drive / "registry").exists(), f"{text}: something was changed"


def hear(terminal, heard, question):
    """Until it is asked; a program that ends or hangs without asking is a failure."""
    while question not in heard:
        assert select.select([terminal], [], [], 60)[0], f"no question {question} within a minute: {heard}"
        try:
            heard += os.read(terminal, 4096).decode()
        except OSError:
            raise AssertionError(f"it ended before it asked {question}: {heard}") from None
    return heard
