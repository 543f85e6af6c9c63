# SPDX-License-Identifier: GPL-2.0-or-later
"""etc/join-nodes and etc/install-and-join, with stand-ins for ssh, apt and reghactl: join_nodes_test.py TREE

tests/boot/three_commands_test.py uses the real programs.
"""

import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

SCRIPT = pathlib.Path(sys.argv.pop(1), "etc/join-nodes").resolve()
TOKEN = "regha1-" + "Ab_-" * 9 + "Cd.2"
JOIN_LINE = f"Run this on regha1-b:\n\n  sudo reghactl setup --join - <<<{TOKEN}"
# The name of a host selects its behaviour.
STAND_INS = {
    "ssh": """
        case $* in *"-O exit"*) exit ;; esac
        shift $(($# - 2))
        [ "$1" != off ] || exit 255
        HOST=$1 exec sh -c "$2" """,
    "id": 'if [ "$1" = -u ]; then echo 0; else exec /usr/bin/id "$@"; fi',
    "systemctl": '[ "$HOST $3" = "member reghad.service" ] || [ "$HOST $3" = "busy docker-registry.service" ]',
    "dpkg-query": 'echo "$3_2_all"',
    "dpkg-deb": 'cat "$3"',
    "apt-get": '[ "$HOST" != no-mirror ] || { echo "E: Failed to fetch" && exit 100; }',
    "reghactl": """
        [ "$HOST" != interrupted ] || exit 130
        [ "$(stat -c %a .)" = 700 ] && cat >"$STAGE/joined-$HOST" """,
}


class JoinNodes(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory(prefix="regha join ")
        self.addCleanup(directory.cleanup)
        self.stage = pathlib.Path(directory.name)
        for name, body in STAND_INS.items():
            (self.stage / name).write_text(f'#!/bin/sh\necho "$HOST: {name} $*" >>"$STAGE/calls"\n{body}\n')
            (self.stage / name).chmod(0o755)
        for package in ("regha_1_all", "regha_2_all", "regha-dbgsym_2_all", "garage_2_all"):
            (self.stage / f"{package}.deb").write_text(package)

    def join(self, *hosts, status, line=JOIN_LINE):
        """Returns the output, and sets `calls` to the command lines of the stand-ins."""
        (self.stage / "calls").write_text("")
        done = subprocess.run(
            [SCRIPT, *hosts],
            input=line,
            cwd=self.stage,
            env={"PATH": f"{self.stage}:/usr/bin:/bin", "STAGE": self.stage},
            start_new_session=True,
            capture_output=True,
            text=True,
            check=False,
        )
        output, self.calls = done.stdout + done.stderr, (self.stage / "calls").read_text()
        self.assertEqual(done.returncode, status, output)
        self.assertNotIn(TOKEN, self.calls + output)
        for path in re.findall(r"/tmp/regha-(?:ssh|join)\.\w+", self.calls):
            self.assertFalse(os.path.exists(path), path)
        return output

    def joined(self):
        files = self.stage.glob("joined-*")
        return {file.name.removeprefix("joined-") for file in files if file.read_text() == TOKEN + "\n"}

    def installed(self, host):
        return re.findall(rf"^{host}: apt-get .* install (.*)", self.calls, re.M)

    def test_each_host_gets_the_installed_versions_and_the_token(self):
        self.assertIn("[2/2] me@fd00::3: joined", self.join("n2", "me@fd00::3", status=0))
        self.assertEqual(self.joined(), {"n2", "me@fd00::3"})
        self.assertEqual(self.installed("n2"), ["./garage_2_all.deb ./regha_2_all.deb docker-registry"])

    def test_failed_hosts_are_named_and_the_others_join(self):
        output = self.join("off", "no-mirror", "n4", status=1)
        self.assertEqual(self.joined(), {"n4"})
        self.assertIn("E: Failed to fetch", output)
        self.assertIn(f"{SCRIPT} off no-mirror\n", output)
        self.assertIn("is wrong, run `reghactl setup` again", output)

    def test_interruption_skips_the_remaining_hosts(self):
        self.assertIn(f"{SCRIPT} interrupted n3\n", self.join("interrupted", "n3", status=1))
        self.assertNotIn(" n3 ", self.calls)

    def test_running_node_keeps_its_packages(self):
        self.join("member", status=0)
        self.assertEqual(self.installed("member"), [])

    @unittest.skipIf(shutil.which("reghactl"), "regha is installed on this machine")
    def test_host_with_its_own_registry_needs_a_confirmation(self):
        (self.stage / "reghactl").unlink()
        self.assertIn("already runs docker-registry", self.join("busy", status=1))
        self.assertNotIn("apt-get", self.calls)

    def test_host_with_regha_joins_without_package_files(self):
        for file in self.stage.glob("*_2_all.deb"):
            file.unlink()
        self.assertIn("has no regha_2_all.deb", self.join("n2", status=0))
        self.assertEqual((self.joined(), self.installed("n2")), ({"n2"}, []))

    @unittest.skipUnless(os.geteuid() == 0, "needs root")
    def test_package_of_another_user_counts_only_in_that_users_directory(self):
        os.chown(self.stage / "garage_2_all.deb", 65534, -1)
        self.assertIn("belongs to another user", self.join("n2", status=0))
        self.assertEqual(self.installed("n2"), ["./regha_2_all.deb docker-registry"])
        os.chown(self.stage, 65534, -1)
        self.assertIn("copying regha_2_all.deb garage_2_all.deb", self.join("n2", status=0))

    def test_bad_input_is_refused_before_any_connection(self):
        for hosts in ((), ("",), ("n2", "-v")):
            self.assertIn("usage", self.join(*hosts, status=2))
            self.assertEqual(self.calls, "")
        self.assertIn("must hold the join line", self.join("n2", status=1, line="regha1-cut\n"))


unittest.main()
