# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs gofmt, the unit tests and go vet on registry-launcher/registry, with the lab's Go."""

import pytest

import registry

pytestmark = [pytest.mark.slow, pytest.mark.plain, pytest.mark.computes]


def test_main_package():
    if not registry.find_without_building(3):
        pytest.skip("Distribution 3 has not been built, which takes minutes")
    registry.check_main_package()
