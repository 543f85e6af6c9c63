# SPDX-License-Identifier: GPL-2.0-or-later
"""What all tests share: markers, the build, --repeat, figures in the report, steps, and cleanup after a signal."""
import argparse
import inspect
import os
import shutil
import signal

import pytest

import isolation
from paths import BUILD, TESTS

FAILED_STEP = pytest.StashKey[str]()
SKIPPED = 77
END_SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
SCENARIO_DIRECTORIES = (TESTS / "lab", TESTS / "boot")


def pytest_itemcollected(item):
    if any(map(item.path.is_relative_to, SCENARIO_DIRECTORIES)) and not item.get_closest_marker("unit"):
        item.add_marker("scenario")
    if any(map(item.get_closest_marker, ("scenario", "isolated"))):
        item.add_marker("root")
    if item.get_closest_marker("benchmark"):
        item.add_marker("long")
    if not any(map(item.get_closest_marker, ("root", "slow", "long", "unit"))):
        item.add_marker("unit")


def positive(text):
    if not text.isdecimal() or int(text) < 1:
        raise argparse.ArgumentTypeError(f"{text} is not a positive number")
    return int(text)


def pytest_addoption(parser):
    parser.addoption("--repeat", type=positive, metavar="COUNT", help="number of faults or seconds per figure")


def interrupt(*_):
    """pytest then runs no further test and tears down the fixtures, which a second signal must not interrupt."""
    for number in END_SIGNALS:
        signal.signal(number, lambda *_: None)
    raise KeyboardInterrupt


def pytest_sessionstart():
    for number in END_SIGNALS:
        signal.signal(number, interrupt)


def pytest_sessionfinish(session, exitstatus):
    """A run that has skipped all its scenarios has not passed."""
    results = session.config.pluginmanager.get_plugin("terminalreporter").stats
    is_all_skipped = "skipped" in results and "passed" not in results
    if exitstatus == pytest.ExitCode.OK and is_all_skipped and not session.config.getoption("setupplan"):
        session.exitstatus = SKIPPED


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(config, items):
    """`-m long` also selects the short steps that the long ones need."""
    if config.getoption("markexpr") not in ("long", "long and not benchmark"):
        return
    steps = [item for item in items if item.get_closest_marker("steps")]
    parents = {item.parent for item in steps if item.get_closest_marker("long")}
    for item in steps:
        if item.parent in parents:
            item.add_marker("long")


def pytest_runtest_protocol(item, nextitem):
    """The first isolated test of a file runs all of them."""
    marker = item.get_closest_marker("isolated")
    if not marker or os.geteuid() != 0 or item.config.getoption("setupplan"):
        return None
    items = [other for other in item.session.items
             if other.path == item.path and other.get_closest_marker("isolated") == marker]
    if item is items[0]:
        isolation.run_isolated(items, marker.args)
    # The child cannot tear down what earlier tests have left set up in this process.
    item.session._setupstate.teardown_exact(nextitem)
    return True


def pytest_runtest_setup(item):
    if item.get_closest_marker("root") and os.geteuid() != 0:
        pytest.skip("needs root")
    if item.get_closest_marker("long") and not any(map(item.config.getoption, ("file_or_dir", "markexpr", "keyword"))):
        pytest.skip("takes long; name its file, or use -m long")
    if missing := [name for marker in item.iter_markers("needs") for name in marker.args if not shutil.which(name)]:
        pytest.skip(f"needs {', '.join(missing)}")
    if item.get_closest_marker("steps") and FAILED_STEP in item.parent.stash:
        pytest.skip(f"needs {item.parent.stash[FAILED_STEP]}, which failed")


def pytest_exception_interact(node):
    if isinstance(node, pytest.Item) and node.get_closest_marker("steps"):
        node.parent.stash[FAILED_STEP] = node.name


@pytest.fixture(scope="session")
def build():
    """The directory REGHA_BUILD, or else build."""
    if not (BUILD / "CTestTestfile.cmake").exists():
        pytest.skip(f"needs a build with the tests in {BUILD}")
    return BUILD


@pytest.fixture(scope="session")
def plain_build(build):
    """For a test that cannot work under sanitizers, for example because it preloads a library."""
    if "REGHA_SANITIZE:BOOL=ON" in (build / "CMakeCache.txt").read_text():
        pytest.skip("needs a build without sanitizers")
    return build


@pytest.fixture
def repeat(request):
    default = request.node.get_closest_marker("default_repeat")
    return request.config.getoption("repeat") or (default.args[0] if default else 1)


def pytest_pyfunc_call(pyfuncitem):
    """Calls a scenario, and records the string that it returns as its figure."""
    parameters = inspect.signature(pyfuncitem.obj).parameters
    figure = pyfuncitem.obj(**{name: value for name, value in pyfuncitem.funcargs.items() if name in parameters})
    if not isinstance(figure, str | None):
        pytest.fail(f"a scenario returns a string or nothing, not {figure!r}")
    if figure:
        pyfuncitem.user_properties.append(("figure", figure))
    return True


def pytest_report_teststatus(report):
    figure = dict(getattr(report, "user_properties", ())).get("figure")
    if report.when == "call" and report.passed and figure:
        return "passed", ".", f"PASSED: {figure}"
    return None
