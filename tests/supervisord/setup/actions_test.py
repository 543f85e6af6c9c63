# SPDX-License-Identifier: GPL-2.0-or-later
"""Interrupts, declines and resets each kind of setup's plans.

A plan survives a kill after each action, changes nothing if it is declined, and leaves in /etc only what `reset` names.
"""

import re
import unittest
from collections.abc import Callable

import pytest

import setup_machine
from paths import BUILD, PROGRAMS
from setup_machine import ADOPT, CONFIG, DRILL, GARAGE, MOVE, OLD_CONFIG, PLACE, RESTORE, SECOND, SETUP, VIP
from waiting import wait_for

pytestmark = [
    pytest.mark.root,
    pytest.mark.plain,
    pytest.mark.needs("docker-registry", "skopeo"),
    pytest.mark.usefixtures("build", "garage_program"),
]

SYSCTL, PORT_FILE = "net.ipv4.ip_unprivileged_port_start", "/etc/sysctl.d/60-regha-port.conf"
WITH_HOST = "--port 1000 --open-firewall --node-proxy"
RECOVERY_KEY = r"recovery key .*:\s+\w{64}"
BACKUP_ANSWERS = {"Daily backup": "/run/backup", "Make these": "y"}


def kill_at(trace: str) -> str:
    return f"REGHA_TRACE=1 KILL_AT_TRACE='{trace}' LD_PRELOAD={BUILD}/tests/libkill_after_action.so"


class Case(unittest.TestCase):
    def setUp(self) -> None:
        self.node = self.enterContext(setup_machine.open_machine(PROGRAMS))
        self.node.erase()

    def ctl(self, line: str) -> str:
        return self.node.shell(f"reghactl {line} 2>&1")

    def add_host_files(self) -> None:
        self.node.shell(f"touch /etc/ufw-rules; mkdir -p /etc/docker/registry; printf '{OLD_CONFIG}' >{CONFIG}")

    def check_login(self, output: str) -> None:
        password = re.search(r"shown only now:\s+(\S+)", output)[1]
        self.node.shell(f"skopeo inspect --raw --tls-verify=false --creds admin:{password} docker://{VIP}:5000/regha/any")


@pytest.mark.long
class Interruption(Case):
    def read_result(self) -> list[str]:
        tags = self.node.shell("find /var/lib -path '*/tags/*/current/link' | sort")
        return self.node.describe() + tags.splitlines()

    def interrupt(self, line: str, *preparations: Callable, check: Callable = len) -> None:
        """Kills the command after each action. `check` gets the output of the repetition."""

        def prepare() -> None:
            self.node.erase()
            for preparation in preparations:
                preparation()

        prepare()
        output = self.node.shell(f"REGHA_TRACE=1 reghactl {line} 2>&1")
        expected, traces = self.read_result(), dict.fromkeys(re.findall(r"action \S+ (?:un)?done", output))
        self.assertGreater(len(traces), 2, output)
        self.maxDiff = None
        for trace in traces:
            print(f"killing at {trace}")
            prepare()
            self.assertIn(self.node.run(f"{kill_at(trace)} reghactl {line}").returncode, (-9, 137))
            done = self.node.run(f"reghactl {line} 2>&1")
            self.assertEqual(done.returncode, 0, done.stdout)
            self.assertEqual(self.read_result(), expected)
            check(done.stdout)

    def test_setup(self) -> None:
        self.interrupt(f"{SETUP}", self.node.go_live, check=self.check_login)

    def test_host(self) -> None:
        self.interrupt(f"{SETUP},{SECOND} {WITH_HOST}", self.add_host_files)

    def test_garage(self) -> None:
        self.interrupt(f"{GARAGE} --metadata-directory /var/lib/ssd", self.node.go_live)

    def test_join(self) -> None:
        self.interrupt("join join --yes --keep-join-file", self.node.become_second_node)

    def test_preparation(self) -> None:
        damage = f": >/etc/ufw-rules; rm /run/test/units/*; sysctl {SYSCTL}=1024"
        script = f"reghactl {SETUP} --port 1000; {damage}"
        self.interrupt("setup --prepare --yes --open-firewall", lambda: self.node.shell(script))
        self.assertIn(f"{SYSCTL} = 1000", self.node.describe())

    def test_adoption(self) -> None:
        self.interrupt(ADOPT, self.node.go_live, self.node.start_old_registry)

    def test_move(self) -> None:
        self.interrupt(MOVE, self.node.go_live, lambda: self.ctl(f"{SETUP}; rm /run/test/units/regha-drain.service"))
        self.assertIn("regha-drain.service", self.node.describe())

    def test_rebuild(self) -> None:
        self.interrupt(f"{RESTORE} <key", self.node.lose_cluster, self.node.go_live)

    def test_rebuild_continues_only_with_its_snapshot(self) -> None:
        self.node.lose_cluster()
        self.node.run(f"{kill_at('action share-config')} reghactl {RESTORE} <key")
        self.assertIn("already set up", self.node.run(f"reghactl {RESTORE} --snapshot 1999 <key").stderr)
        self.assertIn("Continuing", self.ctl(f"{RESTORE} --snapshot 2 <key"))

    def test_drill(self) -> None:
        self.interrupt(f"{DRILL} <key", self.node.lose_cluster, self.node.go_live)

    def test_reset(self) -> None:
        line = f"{GARAGE} {WITH_HOST} --metadata-directory /var/lib/ssd"
        self.interrupt("reset --yes", self.add_host_files, lambda: self.ctl(line))


@pytest.mark.long
class Refusal(Case):
    def decline(self, line: str, **answers: str) -> str:
        def read_state() -> tuple:
            return self.node.read_etc(), self.node.describe(), self.node.shell("ls /var/lib; cat /run/test/calls")

        before = read_state()
        done = self.node.converse(f"reghactl {line.replace(' --yes', '')}", answers)
        self.assertRegex(done.stdout, r"(?s)(Make these changes|Reset this node)\?.*nothing was changed")
        self.assertEqual((done.returncode, read_state()), (1, before))
        return done.stdout

    def test_setup_move_and_reset(self) -> None:
        self.add_host_files()
        self.decline(f"{GARAGE} {WITH_HOST}")
        self.ctl(SETUP)
        self.decline(MOVE)
        self.decline("reset --yes")

    def test_join(self) -> None:
        self.node.become_second_node()
        self.decline("join join")

    def test_adoption(self) -> None:
        self.node.start_old_registry()
        self.decline(ADOPT)

    def test_rebuild_and_drill(self) -> None:
        key = self.node.lose_cluster()
        self.add_host_files()
        self.assertIn("wrote /etc/regha/ca.key", self.decline(RESTORE, Recovery=key, Restore="y"))
        self.decline(DRILL, Recovery=key)

    def test_rebuild_keeps_the_saved_answers(self) -> None:
        key = self.node.lose_cluster()
        self.node.run(f"{kill_at('action save-answers')} reghactl {SETUP}")
        self.decline(RESTORE, Recovery=key, Restore="y")
        self.node.shell("ls /var/lib/regha/draft /etc/regha/local/draft.json")

    def test_second_rebuild_keeps_the_pin_of_the_first(self) -> None:
        key = self.node.lose_cluster()
        self.node.run(f"{kill_at('action restore-files')} reghactl {RESTORE} <key")
        self.decline(f"{RESTORE} --snapshot 2", Recovery=key, Restore="y")
        for change in ("printf another >rebuild-pending", "mv rebuild-pending rebuild-restored", "rm rebuild-restored"):
            self.node.shell(f"cd /etc/regha/local; {change}")
            self.decline(RESTORE, Recovery=key, Restore="y")


class Reset(Case):
    def check_remains(self, line: str) -> None:
        before = self.node.read_etc()
        self.ctl(line)
        remains = self.ctl("reset --yes").partition("Reset leaves:")[2]
        named = set(re.findall(r"/etc/[^\s,]+", remains))
        if "their shadow files" in remains:
            named |= {f"/etc/{name}{copy}" for name in ("passwd", "group", "shadow", "gshadow") for copy in ("", "-")}
        self.assertEqual({path for path, _ in before.items() ^ self.node.read_etc().items()} - named, set())
        self.assertIn(f"{SYSCTL} = 1024", self.node.describe())

    def test_directory(self) -> None:
        self.add_host_files()
        self.check_remains(f"{SETUP} {WITH_HOST}")

    @pytest.mark.long
    def test_other_plans(self) -> None:
        for prepare, line in (
            (self.add_host_files, f"{GARAGE} {WITH_HOST} --metadata-directory /var/lib/ssd"),
            (self.node.become_second_node, "join join --yes"),
            (self.node.start_old_registry, f"{ADOPT} --port 80"),
            (self.node.lose_cluster, f"{RESTORE} <key"),
            (self.node.lose_cluster, f"{DRILL} <key"),
        ):
            print(line)
            self.node.erase()
            prepare()
            self.check_remains(line)

    def test_port_limit_stays_while_it_is_needed(self) -> None:
        self.ctl(f"{SETUP} --port 443")
        program = "import os, signal, socket; os.setuid(1); server = socket.create_server(('', 500)); signal.pause()"
        listener = self.node.machine.spawn("/usr/bin/python3", "-c", program)
        wait_for("the other program", lambda: self.node.shell("ss -Hltn sport 500"), 30)
        self.assertRegex(self.ctl("reset --yes"), f"{PORT_FILE}.* may need it")
        self.assertIn(f"{SYSCTL} = 443", self.node.describe())
        listener.stop()
        self.ctl("reset --yes")
        self.assertIn(f"{SYSCTL} = 1024", self.node.describe())

    def test_port_limit_of_the_operator_stays(self) -> None:
        self.ctl(f"{SETUP} --port 443; echo {SYSCTL}=600 >/etc/sysctl.d/50-own.conf")
        self.assertIn("stays 443 until the next boot", self.ctl("reset --yes"))
        self.ctl(f"{SETUP} --port 80; echo '# mine' >>{PORT_FILE}")
        self.assertRegex(self.ctl("reset --yes"), f"{PORT_FILE}.* was edited")


class Screen(Case):
    def setUp(self) -> None:
        super().setUp()
        self.node.go_live()
        self.node.shell("mkdir /run/backup")

    def check_screen(self, output: str, *parts: str) -> None:
        screen = "\n".join(output.splitlines()[-20:])
        for part in (f"URL is https://{VIP}:5000", f"Pulls .* at https://{VIP}", *parts):
            self.assertRegex(screen, part)
        self.check_login(screen)

    def test_screen_follows_the_joins_even_if_they_fail(self) -> None:
        script = "/usr/local/lib/regha/join-nodes"
        self.node.shell(f"printf '#!/bin/sh\\nseq 100; exit 1' >{script}; chmod +x {script}")
        done = self.node.converse(f"reghactl setup {PLACE},{SECOND}", BACKUP_ANSWERS)
        self.assertEqual((done.returncode, done.stdout.count("\n100\n")), (1, 1), done.stdout)
        self.check_screen(done.stdout, RECOVERY_KEY, "Next: join the other nodes")
        for secret in re.findall(r"(?:only now|the cluster):\s+(\S+)", done.stdout):
            self.assertEqual(self.node.run(f"grep -rlF -D skip -e {secret} /etc /var/lib /run").stdout, "")

    @pytest.mark.long
    def test_rebuild(self) -> None:
        self.node.erase()
        answers = {"Recovery": self.node.lose_cluster(), "Restore": "y", "Make these": "y"}
        self.node.go_live()
        output = self.node.converse("reghactl setup --restore /mnt/backup", answers).stdout
        self.assertRegex(output, rf"URL is https://{VIP}:5000\s+Pulls .*\s+Next: run `reghactl restore`.*\n.*\n$")

    @pytest.mark.long
    def test_interruption_loses_no_secret(self) -> None:
        command = f"reghactl setup {PLACE}"
        output = self.node.converse(f"{kill_at('action init-backup')} {command}", BACKUP_ANSWERS).stdout
        key = re.search(r"recovery key .*:\s+(\w{64})", output)[1]
        self.check_screen(self.node.converse(command, BACKUP_ANSWERS).stdout, "Next: paste")
        self.node.shell(f"reghactl backup; echo {key} | reghactl backup check --key-stdin")
