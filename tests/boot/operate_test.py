# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs the procedures of regha-operate(7). Most need only the first one: -k "set_up_with_tls or add_a_node"."""
import contextlib
import os
import time

import pytest

from booted_cluster import BootedCluster
from operate import ALL, UPGRADE, Operator
from package import make_package

pytestmark = pytest.mark.steps


@contextlib.contextmanager
def operator_of(package=None):
    with contextlib.closing(BootedCluster(package)) as cluster:
        cluster.open()
        yield Operator(cluster)


def run_procedure(operator, procedure):
    started = time.monotonic()
    try:
        procedure(operator)
        operator.check_cluster()
    except Exception:
        operator.cluster.print_journals()
        raise
    return f"{time.monotonic() - started:.0f} s, {operator.traffic.count} images pushed and pulled so far"


class TestProcedures:
    @pytest.fixture(scope="class")
    def operator(self):
        with operator_of() as operator:
            yield operator

    @pytest.mark.parametrize("procedure", [*ALL[:2], *(pytest.param(each, marks=pytest.mark.long) for each in ALL[2:])])
    def test_procedure(self, operator, procedure):
        return run_procedure(operator, procedure)


@pytest.mark.long
class TestUpgrade:
    """Sets the cluster up with the package of REGHA_FORMER, upgrades it, downgrades it, upgrades it and opts in."""

    @pytest.fixture(scope="class")
    def operator(self, work, package):
        with operator_of(make_package(work, os.environ.get("REGHA_FORMER", "1039469"))) as operator:
            operator.new_package = package
            yield operator

    @pytest.mark.parametrize("procedure", UPGRADE)
    def test_upgrade(self, operator, procedure):
        return run_procedure(operator, procedure)
