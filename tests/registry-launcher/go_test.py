# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs gofmt, the unit tests and go vet on registry-launcher/registry, with the lab's Go."""

import sys

import registry
import suite

if not registry.find_without_building(3):
    print("skipped: Distribution 3 has not been built, which takes minutes")
    sys.exit(suite.SKIPPED)
registry.check_main_package()
