# SPDX-License-Identifier: GPL-2.0-or-later
"""Fixtures for the tests of setup."""

import pytest

import garage


@pytest.fixture(scope="session")
def garage_program():
    return garage.find() or pytest.skip(garage.MISSING)


@pytest.fixture
def node(shared_node):
    """The machine of the file's fixture `shared_node`, without the files of the previous test."""
    shared_node.reset()
    return shared_node
