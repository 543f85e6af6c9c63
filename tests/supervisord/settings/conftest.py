# SPDX-License-Identifier: GPL-2.0-or-later
"""The real registries with which the tests compare regha."""

import os

import pytest

import kernel
import registry
from processes import run
from waiting import LabError


@pytest.fixture(scope="module")
def registries(build):
    """The path of each version's program. Afterwards the file has only loopback, so a registry reaches no host."""
    assert os.getpid() == 1, 'needs the marker isolated("pid")'
    try:
        programs = {version: registry.program(version) for version in (2, 3)}  # The first call needs the network.
    except LabError as error:
        pytest.skip(str(error))
    kernel.unshare(kernel.NEW_NETWORK)
    run("ip", "link", "set", "lo", "up")
    return programs
