# SPDX-License-Identifier: GPL-2.0-or-later
"""Imports a script that is the subject of a test, without adding its directory to the import path."""

import importlib.util

from paths import ROOT


def load(path):
    """The path is relative to the source tree."""
    spec = importlib.util.spec_from_file_location((ROOT / path).stem, ROOT / path)
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module
