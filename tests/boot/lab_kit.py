# SPDX-License-Identifier: GPL-2.0-or-later
"""The modules of tests/kit that booted machines use. Only pytest has that directory in its path."""

import pathlib
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "kit"))
import certificates
import changing_tree
import client_programs
import denied_client
import engines
import garage
import guide
import kubelet
import real_clients
import recipe
import registry
import token_signer
import upstream
import web_interface
from lab import LATEST_RELEASE
from machine import LabError

__all__ = [
    "LATEST_RELEASE",
    "LabError",
    "certificates",
    "changing_tree",
    "client_programs",
    "denied_client",
    "engines",
    "garage",
    "guide",
    "kubelet",
    "real_clients",
    "recipe",
    "registry",
    "token_signer",
    "upstream",
    "web_interface",
]
