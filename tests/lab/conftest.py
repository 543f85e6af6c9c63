# SPDX-License-Identifier: GPL-2.0-or-later
"""The fixtures `cluster` and `pair`. Consecutive tests of a file share a cluster if their markers match.

The marker `cluster` of a file or a test takes `make=` for another class or function, `start=False` to leave regha
stopped, and `fresh=True` for a new cluster per test. Tests with another `group=` get another cluster.
"""
import contextlib
import os

import pytest

from cluster import Cluster
from pair import Pair
from waiting import LabError

FAILED = pytest.StashKey[bool]()
SANITIZER_REPORTS = ("AddressSanitizer", "LeakSanitizer", "runtime error:")


def log_tails(lab):
    count = int(os.environ.get("REGHA_LAB_LINES", "12"))
    tails = []
    for path in sorted(lab.logs.glob("*-regha.log")):
        lines = [line for line in path.read_text(errors="replace").splitlines() if "useragent=regha/" not in line]
        tails += [f"{path.name}: {line}" for line in lines[-count:]]
    return "\n".join(tails)


def check_sanitizers(cluster):
    """Stops the daemons first, because leaks are reported at exit."""
    for node in cluster.nodes:
        if node.init is not None and node.init.poll() is None:
            node.stop(60)
    found = [f"{path.name}: {line}" for path in sorted(cluster.logs.glob("*-regha.log"))
             for line in path.read_text(errors="replace").splitlines()
             if any(word in line for word in SANITIZER_REPORTS)]
    if found:
        raise LabError("; ".join(found[:3]))


class CurrentCluster:
    """The cluster that is up for the tests of one file."""

    def __init__(self):
        self._stack = contextlib.ExitStack()
        self._options = self._cluster = self._error = None

    def get(self, make=Cluster, start=True, fresh=False, group=None):
        if fresh or self._options != (make, start, group):
            self.close()
            self._options, self._error = (make, start, group), None
            self._set_up(make, start)
        if self._error:
            raise self._error  # without another slow attempt for each test
        return self._cluster

    def _set_up(self, make, start):
        try:
            self._cluster = self._stack.enter_context(make())
            if start:
                self._cluster.start_and_wait()
        except Exception as error:
            self._error = error
            if self._cluster is not None:
                print(log_tails(self._cluster))

    def close(self):
        cluster, self._cluster, self._options = self._cluster, None, None
        with self._stack:
            if isinstance(cluster, Cluster) and cluster.is_sanitized:
                check_sanitizers(cluster)


@pytest.fixture(scope="module")
def current_cluster():
    with contextlib.closing(CurrentCluster()) as current:
        yield current


@pytest.fixture
def cluster(request, current_cluster):
    marker = request.node.get_closest_marker("cluster")
    options = marker.kwargs if marker else {}
    if marker and marker.args:
        raise TypeError("the cluster marker takes only keyword arguments")
    lab = current_cluster.get(**options)
    yield lab
    if options.get("fresh"):
        current_cluster.close()
    elif request.node.stash.get(FAILED, False) and isinstance(lab, Cluster):
        lab.restore()


@pytest.fixture
def pair():
    """Two new nodes without storage, on which regha is not started."""
    with Pair() as pair:
        yield pair


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item, call):
    report = (yield).get_result()
    if call.when == "call" and report.failed:
        item.stash[FAILED] = True
        for name in {"cluster", "pair"} & item.funcargs.keys():
            report.sections.append(("last lines of the nodes' logs", log_tails(item.funcargs[name])))
