# SPDX-License-Identifier: GPL-2.0-or-later
"""What all scenarios share: --repeat, figures in the report, and cleanup after a signal."""
import argparse
import inspect
import signal

import pytest


def positive(text):
    if not text.isdecimal() or int(text) < 1:
        raise argparse.ArgumentTypeError(f"{text} is not a positive number")
    return int(text)


def pytest_addoption(parser):
    parser.addoption("--repeat", type=positive, metavar="COUNT", help="number of faults or seconds per figure")


def pytest_sessionstart():
    """After a KeyboardInterrupt, pytest runs no further test, tears down the fixtures and writes its report."""
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)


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
