# SPDX-License-Identifier: GPL-2.0-or-later
"""python_tests.py reports each broken rule, and accepts code that only resembles one."""

import pathlib

import pytest

from lint.python_tests import check_file

pytestmark = pytest.mark.plain
MAIN = 'if __name__ == "__main__": main()'


@pytest.mark.parametrize(
    ("path", "source", "finding"),
    [
        ("vrrp/a.py", "sys.path.insert(0, 'x')", "edits sys.path"),
        ("vrrp/a.py", "def f(): sys.path += ['x']", "edits sys.path"),
        ("vrrp/a.py", "sys.path[:0] = ['x']", "edits sys.path"),
        ("vrrp/a.py", "monkeypatch.syspath_prepend('x')", "edits sys.path"),
        ("vrrp/a.py", "import guard_test", "imports a test file"),
        ("vrrp/a.py", "from vrrp import guard_test as guard", "imports a test file"),
        ("vrrp/a.py", "from vrrp.guard_test import start", "imports a test file"),
        ("vrrp/a_test.py", MAIN, "has its own runner"),
        ("kit/a_test.py", "", "move it"),
    ],
)
def test_finding(path, source, finding):
    (found,) = check_file(pathlib.Path(path), source)
    assert finding in found


@pytest.mark.parametrize("source", [MAIN, "print(sys.path[0])", "node.path.append('x')", "import unittest"])
def test_no_finding(source):
    assert not list(check_file(pathlib.Path("vrrp/a.py"), source))
