# SPDX-License-Identifier: GPL-2.0-or-later
"""tests/demo and tests/check refuse unsuitable hosts, show progress, and keep a cluster."""

import pathlib
import re
import shutil
import signal
import subprocess
import tempfile
import unittest

import pytest

from paths import TESTS
from processes import run

pytestmark = [pytest.mark.root, pytest.mark.plain]

UBUNTU = """printf 'ID=ubuntu\nPRETTY_NAME="Ubuntu 24.04"\nVERSION_CODENAME=noble\n' >release;"""
NOBODY = "setpriv --reuid=65534 --regid=65534 --clear-groups"
# The words that precede a command to simulate a host, and a part of the refusal
HOSTS = (
    (UBUNTU, "needs Debian 12, but this is Ubuntu 24.04"),
    ("echo PRETTY_NAME=Fedora >release; mkdir -p bin; cp /bin/{sed,tr,dirname} bin; PATH=bin", "Fedora has no apt-get"),
    (NOBODY, "needs root. Run: sudo tests/"),
    ("setpriv --bounding-set=-sys_admin --inh-caps=-sys_admin", "unprivileged container"),
    ("unshare --map-root-user", "rootless container"),
    ("mount -t tmpfs tmpfs /dev;", "/dev/loop-control"),
    ("mount -t tmpfs tmpfs /sys/fs/cgroup;", "writable /sys/fs/cgroup"),
)
PREPARATION = """
import demo_steps, progress, subprocess
with progress.Progress(lambda: ", ".join(sorted(demo_steps.ACTIVE_STEPS)), 0.05):
    failing = "until [ -e {flag} ]; do sleep 0.05; done; echo the cause; false"
    jobs = [demo_steps.Job("endless", [["sleep", 3600]]), demo_steps.Job("failing", [["sh", "-c", failing]])]
    demo_steps.prepare(jobs, subprocess.Popen("true"))
"""
INSTALLATION = """
import demo_steps, subprocess
script = "until [ -e {directory}/early ]; do sleep 0.05; done; touch {directory}/installed; exit {status}"
early = demo_steps.Job("early", [["touch", "{directory}/early"]], needs_packages=False)
late = demo_steps.Job("late", [["cp", "{directory}/installed", "{directory}/late"]])
demo_steps.prepare([early, late], subprocess.Popen(["timeout", "60", "sh", "-c", script]))
"""
PLAYGROUND = """
import playground, signal
signal.signal(signal.SIGINT, signal.default_int_handler)
events = []
node = playground.Controls(lambda: ["env", f"EVENTS={events}"], lambda: events.append(0), lambda: events.append(1))
playground.keep({"n1": node}, ["env", "EVENTS=client"], "an example")
"""


class Hosts(unittest.TestCase):
    def setUp(self):
        """In this copy, bootstrap only reports its argument."""
        self.tree = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.tree.chmod(0o755)
        (self.tree / "tests").mkdir()
        for name in ("bootstrap", "check", "demo", "preflight"):
            shutil.copy(TESTS / name, self.tree / "tests")
        (self.tree / "tests/bootstrap").write_text('#!/bin/sh\necho "installs $1"; exit 9\n')

    def run_on(self, host, command):
        (self.tree / "release").write_text('ID=debian\nVERSION_ID="12"\n')
        script = f"unset REGHA_ANY_SYSTEM; mount --bind release /etc/os-release; {host} {command}"
        return run("unshare", "--mount", "bash", "-ec", script, cwd=self.tree, check=False, stderr=subprocess.STDOUT)

    def test_refusal_precedes_the_installation(self):
        for host, reason in HOSTS:
            for command in ("tests/demo", "tests/check"):
                with self.subTest(reason, command=command):
                    done = self.run_on(host, command)
                    self.assertIn(reason, done.stdout)
                    self.assertEqual(done.returncode, 1)

    def test_only_the_full_check_refuses_little_shared_memory(self):
        host = "mount -t tmpfs -o size=64m tmpfs /dev/shm;"
        self.assertIn("/dev/shm, which has 64 MiB", self.run_on(host, "tests/check --full").stdout)
        self.assertEqual(self.run_on(host, "tests/check").stdout, "installs --check\n")

    def test_sufficient_hosts_are_accepted(self):
        for host, command, packages in (
            ("", "tests/check", "--check"),
            ("", "tests/check --full", ""),
            ("", "tests/demo --keep --picture page.png", "--fetch"),
            (UBUNTU, "tests/check --quick", "--quick"),
            (UBUNTU, "REGHA_ANY_SYSTEM=1 tests/demo", "--fetch"),
            (NOBODY, "tests/check --quick", "--unit"),
            ("", "tests/demo --store garage", "--fetch"),
        ):
            self.assertEqual(self.run_on(host, command).stdout, f"installs {packages}\n")

    def test_first_process_of_a_container_runs_the_command_as_its_child(self):
        (self.tree / "tests/bootstrap").write_text("#!/bin/sh\necho $PPID; exit 9\n")
        for command in ("tests/demo", "tests/check"):
            done = self.run_on("unshare --pid --fork --mount-proc", command)
            self.assertEqual((done.returncode, done.stdout), (9, "2\n"))

    def test_wrong_option_installs_nothing(self):
        for command in ("demo --kep", "demo --store", "demo --store ceph", "check --only", "check --full --quick"):
            self.assertEqual(self.run_on("", f"tests/{command}").returncode, 2, command)

    def test_remedy_is_the_documented_command(self):
        command = re.search(r" +sudo podman .*\n.*\n", self.run_on(UBUNTU, "tests/demo").stdout)[0]
        self.assertIn(command, (TESTS / "README.md").read_text())

    def test_machines_do_not_follow_another_distribution(self):
        command = f"cd {TESTS}/boot; {TESTS}/python -c 'from nspawn_machine import *; print(codename())'"
        self.assertEqual(self.run_on(UBUNTU, command).stdout, "bookworm\n")


class Output(unittest.TestCase):
    def start(self, program):
        options = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True, "cwd": TESTS}
        self.child = self.enterContext(subprocess.Popen([TESTS / "python", "-c", program], **options))
        self.addCleanup(self.child.send_signal, signal.SIGINT)

    def read_until(self, pattern):
        return next(filter(None, (re.search(pattern, line) for line in self.child.stdout)))

    def test_silent_jobs_are_named_and_a_failure_ends_all(self):
        flag = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "flag")
        self.start(PREPARATION.format(flag=flag))
        self.read_until(r"\.\.\. \d+ s: endless, failing$")
        flag.touch()
        self.assertRegex(self.child.stdout.read(), "(?s)the cause.*failing has failed")

    def test_only_jobs_that_need_packages_wait_for_their_installation(self):
        for status in (0, 1):
            directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
            self.start(INSTALLATION.format(directory=directory, status=status))
            output = self.child.stdout.read()
            self.assertEqual((self.child.wait(), (directory / "late").exists()), (status, status == 0), output)

    def test_kept_cluster_follows_the_printed_commands(self):
        def enter(name):
            return run("sh", directory / name, "printenv", "EVENTS", check=False, stderr=subprocess.STDOUT).strip()

        self.start(PLAYGROUND)
        directory = pathlib.Path(self.read_until(r"sudo sh (\S+)/power on")[1])
        self.assertEqual((enter("n1"), enter("client")), ("[]", "client"))
        self.assertEqual(run("sh", directory / "power", "off", "n7", check=False).returncode, 2)
        for state, expected in (("off", "n1 is off"), ("off", "n1 is off"), ("on", "[0, 1]")):
            run("sh", directory / "power", state, "n1")
            self.read_until(f"n1 is {state}")
            self.assertEqual(enter("n1"), expected)
        self.child.send_signal(signal.SIGINT)
        self.assertEqual((self.child.wait(), directory.exists()), (0, False))
