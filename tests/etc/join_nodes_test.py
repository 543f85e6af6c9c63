# SPDX-License-Identifier: GPL-2.0-or-later
"""etc/join-nodes and etc/install-and-join, with stand-ins for the programs that they run.

tests/boot/three_commands_test.py uses the real programs.
"""

import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

import pytest

from paths import ROOT

pytestmark = pytest.mark.plain

ETC = ROOT / "etc"
# The only real programs in PATH; a minimal system has no tar.
TOOLS = ("cat", "dirname", "mkdir", "mktemp", "realpath", "rm", "sh", "stat", "tail", "uname")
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
    "dpkg-query": 'case $2 in *Conflicts*) cat "$STAGE/$3.conflicts" 2>/dev/null ;; *) echo "$3_2_all.deb" ;; esac',
    "dpkg": '[ "$HOST" != no-polkit ]',
    "rpm": """
        case $1 in
        -q) cat "$STAGE/rpm-database" ;;
        -qp) cat "$3" ;;
        --quiet) [ "$HOST" != debian ] ;;
        esac """,
    "reghad": 'cat "$STAGE/settings"',
    "dpkg-deb": 'case $2 in *Conflicts*) cat "$3.conflicts" 2>/dev/null ;; *) cat "$3" ;; esac',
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
            (self.stage / f"{package}.deb").write_text(f"{package}.deb")
        for name in TOOLS:
            (self.stage / name).symlink_to(shutil.which(name))
        self.script = shutil.copy(ETC / "join-nodes", self.stage)
        # The script must not find this machine's nginx.
        (self.stage / "install-and-join").write_text(re.sub("\nPATH=.*", "", (ETC / "install-and-join").read_text()))
        self.use_registry("/usr/bin/docker-registry")

    def use_registry(self, program):
        (self.stage / "settings").write_text(f'command = ( "{program}", "serve" );')

    def use_self_contained_package(self):
        (self.stage / "runtime").mkdir()
        self.use_registry("/usr/lib/regha/registry")

    def join(self, *hosts, status, line=JOIN_LINE):
        """Returns the output, and sets `calls` to the command lines of the stand-ins."""
        (self.stage / "calls").write_text("")
        done = subprocess.run(
            [self.script, *hosts],
            input=line,
            cwd=self.stage,
            env={"PATH": self.stage, "STAGE": self.stage},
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

    def test_cluster_with_distribution_3_gets_no_docker_registry(self):
        self.use_registry("/usr/lib/regha/registry")
        (self.stage / "regha-distribution (1).deb").write_text("regha-distribution_2_all.deb")
        self.join("n2", status=0)
        self.assertEqual(self.installed("n2"), ["./garage_2_all.deb ./regha-distribution (1).deb ./regha_2_all.deb"])

    def test_self_contained_deb_needs_a_mirror_only_for_a_missing_dependency(self):
        self.use_self_contained_package()
        self.assertIn("copying regha_2_all.deb\n", self.join("no-mirror", "no-polkit", status=0))
        self.assertRegex(self.calls, "no-mirror: dpkg .*--install ./regha_2_all.deb")
        self.assertNotIn("no-mirror: apt-get", self.calls)
        self.assertEqual(self.installed("no-polkit"), ["./regha_2_all.deb"])

    def test_hosts_get_the_installed_kind_of_package(self):
        for name in ("regha-a.deb", "regha-b.deb"):
            (self.stage / name).write_text("regha_2_all.deb")
        (self.stage / "regha-a.deb.conflicts").write_text("regha-distribution")
        self.assertIn("copying regha-b.deb ", self.join("n2", status=0))
        self.use_self_contained_package()
        (self.stage / "regha.conflicts").write_text("regha-distribution")
        (self.stage / "regha-a.deb.conflicts").rename(self.stage / "regha-b.deb.conflicts")
        self.assertIn("copying regha-b.deb\n", self.join("n2", status=0))

    def test_rpm_checks_dependencies_only_on_a_system_that_it_manages(self):
        self.use_self_contained_package()
        for name in ("apt-get", "dpkg", "dpkg-deb", "dpkg-query"):
            (self.stage / name).unlink()
        for name in ("regha-1-1.noarch.rpm", "regha-2-1.noarch.rpm"):
            (self.stage / name).write_text(name)
        (self.stage / "rpm-database").write_text("regha-2-1.noarch.rpm")
        self.join("rhel", "debian", status=0)
        self.assertIn("rhel: rpm --replacepkgs --upgrade ./regha-2-1.noarch.rpm", self.calls)
        self.assertIn("debian: rpm --nodeps --replacepkgs --upgrade ./regha-2-1.noarch.rpm", self.calls)

    def test_host_of_the_other_package_format_is_refused(self):
        self.use_self_contained_package()
        (self.stage / "dpkg").unlink()
        self.assertIn("has no dpkg; install regha's .rpm file", self.join("n2", status=1))

    def test_missing_nginx_is_named_without_a_mirror(self):
        self.use_self_contained_package()
        self.assertIn("the cluster needs nginx", self.join("--nginx", "no-mirror", "n3", status=1))
        self.assertEqual((self.joined(), self.installed("n3")), ({"n3"}, ["nginx"]))
        (self.stage / "nginx").touch(0o755)
        self.join("--nginx", "no-mirror", status=0)

    def test_members_are_prepared_without_a_token_or_packages(self):
        output = self.join("--prepare", "--node-proxy", "off", "member", status=1, line="")
        self.assertIn("member: reghactl setup --yes --prepare --node-proxy\n", self.calls)
        self.assertIn("run `reghactl setup --prepare --node-proxy` on: off\n", output)
        self.assertNotIn(".deb", self.calls)

    def test_failed_hosts_are_named_and_the_others_join(self):
        output = self.join("off", "no-mirror", "n4", status=1)
        self.assertEqual(self.joined(), {"n4"})
        self.assertIn("E: Failed to fetch", output)
        self.assertIn(f"{self.script} off no-mirror\n", output)
        self.assertIn("is wrong, run `reghactl setup` again", output)

    def test_interruption_skips_the_remaining_hosts(self):
        self.assertIn(f"{self.script} interrupted n3\n", self.join("interrupted", "n3", status=1))
        self.assertNotIn(" n3 ", self.calls)

    def test_running_node_keeps_its_packages(self):
        self.join("member", status=0)
        self.assertEqual(self.installed("member"), [])

    def test_host_with_its_own_registry_needs_a_confirmation(self):
        (self.stage / "reghactl").unlink()
        self.assertIn("already runs docker-registry", self.join("busy", status=1))
        self.assertNotIn("apt-get", self.calls)

    def test_host_with_regha_joins_without_package_files(self):
        for file in self.stage.glob("*_2_all.deb"):
            file.unlink()
        self.assertIn("has no regha_2_all.deb", self.join("n2", status=0))
        self.assertEqual((self.joined(), self.installed("n2")), ({"n2"}, []))

    @pytest.mark.root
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
