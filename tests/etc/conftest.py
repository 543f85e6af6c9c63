# SPDX-License-Identifier: GPL-2.0-or-later
"""The fixture for tests that install the build."""

import os

import pytest


@pytest.fixture(scope="session")
def own_build(build):
    """An installation writes the units and its manifest to the build directory."""
    if not os.access(build, os.W_OK):
        pytest.skip(f"needs the right to write to {build}")
    return build
