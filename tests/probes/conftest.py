# SPDX-License-Identifier: GPL-2.0-or-later
"""The fixtures for real probes. A file that uses them has the marker isolated("net")."""

import contextlib
import os

import pytest

import kernel
import minio
import registry
from probes.stage import Stage


@pytest.fixture
def stage(build):
    with contextlib.closing(Stage()) as stage:
        yield stage


@pytest.fixture(scope="session", name="minio")
def find_minio():
    """The path of MinIO. Its first build takes minutes, and needs the network of the pytest outside."""
    with kernel.inside_network(os.getppid()):
        return minio.require()


@pytest.fixture(scope="session")
def distribution():
    """Likewise builds the registry, if this host does not have it yet."""
    with kernel.inside_network(os.getppid()):
        registry.program()
