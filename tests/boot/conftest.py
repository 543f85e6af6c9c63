# SPDX-License-Identifier: GPL-2.0-or-later
"""The fixtures of the scenarios on booted machines."""

import contextlib
import os
import pathlib
import tempfile

import pytest

import garage
from boot.package import SelfContained, make_package, make_self_contained, released_package
from boot.recommended import RecommendedCluster
from lab import LATEST_RELEASE

open_clusters = []


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport():
    """A fixture outlives a failed test, and pytest would not show what it prints when it ends."""
    report = (yield).get_result()
    if report.failed:
        for cluster in open_clusters:
            report.sections.append(("last lines of the nodes' journals", cluster.journal_tails()))


@pytest.fixture(scope="session")
def work():
    with tempfile.TemporaryDirectory(prefix="regha-package-") as directory:
        yield pathlib.Path(directory)


@pytest.fixture(scope="session")
def package(work):
    """The file REGHA_PACKAGE, or else a package of the last commit."""
    return pathlib.Path(os.environ.get("REGHA_PACKAGE") or make_package(work)).resolve()


@pytest.fixture(scope="session")
def self_contained(request, work):
    """The .deb and the .rpm in REGHA_RELEASE, a directory of etc/build-release, or else those made of `package`."""
    if "REGHA_RELEASE" not in os.environ:
        if not garage.find():
            pytest.skip(garage.MISSING)
        return make_self_contained(request.getfixturevalue("package"), work)
    directory = pathlib.Path(os.environ["REGHA_RELEASE"]).resolve()
    (deb,), (rpm,) = directory.glob("regha_*.deb"), directory.glob("regha-*.rpm")
    return SelfContained(deb, rpm)


@pytest.fixture(scope="session")
def former():
    """The previous release. REGHA_FORMER names its package, its build directory or its commit."""
    name = os.environ.get("REGHA_FORMER", LATEST_RELEASE)
    return pathlib.Path(name).resolve() if os.path.exists(name) else released_package(name)


@pytest.fixture(scope="session")
def open_cluster():
    """A context manager for a RecommendedCluster without machines. It prints their journals after a failure."""
    if not garage.find():
        pytest.skip(garage.MISSING)

    @contextlib.contextmanager
    def open_cluster(make=RecommendedCluster, **options):
        with make(**options) as cluster:
            open_clusters.append(cluster)
            try:
                yield cluster
            except Exception:
                cluster.print_journals()
                raise
            finally:
                open_clusters.remove(cluster)

    return open_cluster


@pytest.fixture(scope="module")
def recommended(open_cluster):
    """The cluster of README, shared by the tests of a file."""
    with open_cluster() as cluster:
        yield cluster.create()


@pytest.fixture
def ends_with_docker(cluster):
    """For a test on a ProcedureCluster."""
    yield
    cluster.check_docker()
