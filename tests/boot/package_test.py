# SPDX-License-Identifier: GPL-2.0-or-later
"""The Debian package replaces an installation by cmake, is upgraded, removed and purged."""
import contextlib

import pytest

from boot.nspawn_machine import Machine
from boot.package import CASES, an_upgrade_from_a_former_package
from boot.run import REGISTRY, run_case, say
from paths import BUILD


@contextlib.contextmanager
def booted(work, package, former_build):
    with contextlib.closing(Machine(say)) as machine:
        machine.work, machine.package, machine.former_build = work, package, former_build
        machine.open()
        machine.write("/etc/regha/registry.yml", REGISTRY)
        machine.boot()
        yield machine


class TestThisBuild:
    @pytest.fixture(scope="class")
    def machine(self, work, package):
        with booted(work, package, BUILD) as machine:
            yield machine

    @pytest.mark.parametrize("case", CASES)
    def test_over_this_build(self, machine, case):
        return run_case(case, machine)


@pytest.mark.long
class TestLatestRelease:
    @pytest.fixture(scope="class")
    def machine(self, work, package, former):
        with booted(work, package, BUILD) as machine:
            machine.former_package = former
            yield machine

    @pytest.mark.parametrize("case", [*CASES, an_upgrade_from_a_former_package])
    def test_over_the_latest_release(self, machine, case):
        return run_case(case, machine)
