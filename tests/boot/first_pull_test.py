# SPDX-License-Identifier: GPL-2.0-or-later
"""README's first pull on three fresh machines. Only the long runs have a time limit, which needs an idle machine."""
import pytest

from boot.built_root import built_root, find_package
from boot.first_pull import CASES, an_upgrade_loses_no_request, it_took_less_than_the_limit, run_case, unopened
from boot.nspawn_machine import codename

pytestmark = pytest.mark.steps


class TestThisRelease:
    @pytest.fixture(scope="class")
    def cluster(self, package):
        with unopened(codename(), package) as cluster:
            yield cluster

    # Other short tests have the later cases' subjects: an upgrade under load, a certificate and a join file.
    @pytest.mark.parametrize("case", CASES[: CASES.index(an_upgrade_loses_no_request)])
    def test_first_pull(self, cluster, case):
        return run_case(case, cluster)


@pytest.mark.long
class TestBookworm:
    release = "bookworm"

    @pytest.fixture(scope="class")
    def cluster(self, tmp_path_factory):
        """README's pattern matches only regha_*.deb, as a plain build names the native package."""
        built = find_package(built_root(self.release), "regha-native")
        package = tmp_path_factory.mktemp("package") / built.name.replace("regha-native", "regha")
        package.symlink_to(built)
        with unopened(self.release, package) as cluster:
            yield cluster

    @pytest.mark.parametrize("case", [*CASES, it_took_less_than_the_limit])
    def test_timed_first_pull(self, cluster, case):
        return run_case(case, cluster)


class TestTrixie(TestBookworm):
    release = "trixie"
