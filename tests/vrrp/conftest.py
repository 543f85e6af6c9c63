# SPDX-License-Identifier: GPL-2.0-or-later
"""The fixture `lan`. A test that uses it starts on idle nodes, and runs again if it fails while the machine stalls."""

import contextlib
import functools
import inspect

import pytest

from vrrp.cases import run_one
from vrrp.lan import Lan
from vrrp.stalls import Stalls


@pytest.fixture(scope="module")
def stalls():
    with contextlib.closing(Stalls()) as stalls:
        yield stalls


@pytest.fixture(scope="module")
def lan(request, build, stalls):
    """The file's NODE_COUNT nodes on one switch."""
    with contextlib.closing(Lan(build / "bin", request.module.NODE_COUNT)) as lan:
        yield lan


def pytest_pyfunc_call(pyfuncitem):
    fixtures, test = pyfuncitem.funcargs, pyfuncitem.obj
    if "lan" not in fixtures:
        return None
    case = functools.partial(test, **{name: fixtures[name] for name in inspect.signature(test).parameters})
    run_one(pyfuncitem.nodeid, fixtures["lan"], case, fixtures["stalls"])
    return True
