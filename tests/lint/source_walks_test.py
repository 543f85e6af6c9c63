# SPDX-License-Identifier: GPL-2.0-or-later
"""The tests that walk a directory tree pass although a directory disappears during the walk."""

import os
import pathlib
import runpy
import shutil
import tempfile
import unittest
from unittest import mock

import pytest

import changing_tree
import scripts

pytestmark = pytest.mark.plain
journal = scripts.load("tests/kept/journal.py")

TESTS = pathlib.Path(__file__).resolve().parents[1]
SCRATCH = "build-clang/CMakeFiles/CMakeScratch"


class DisappearingDirectory(unittest.TestCase):
    """The scratch directory is listed by its parent, and is deleted just before it is opened."""

    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.scratch = self.write(f"{SCRATCH}/CMakeLists.txt", "").parent
        self.source = self.write("vrrp/socket.c", 'static void start(void) { log_info("started", "port=%d", 1); }\n')
        real_scandir = os.scandir

        def scandir(path):
            if path in (self.scratch, str(self.scratch)):
                shutil.rmtree(self.scratch, ignore_errors=True)
            return real_scandir(path)

        self.enterContext(mock.patch("os.scandir", scandir))

    def write(self, name, text):
        path = self.root / name
        path.parent.mkdir(parents=True)
        path.write_text(text)
        return path

    def test_journal_events_are_read(self):
        self.assertEqual(journal.Events(self.root).named, {journal.number("started"): {"REGHA_PORT"}})

    @pytest.mark.needs("ctags")
    def test_style_lint_passes(self):
        with mock.patch("sys.argv", ["style_lint.py", str(self.root)]), self.assertRaises(SystemExit) as end:
            runpy.run_path(str(TESTS / "lint/style_lint.py"))
        self.assertEqual(end.exception.code, 0)

    def test_changing_tree_skips_the_directory(self):
        self.assertEqual(changing_tree.find(self.root, "*.c"), [self.source])
        self.assertFalse(self.scratch.exists())

    def test_changing_tree_skips_a_file_that_is_renamed(self):
        temporary = self.write("etc/regha.conf.new", "")

        def rename_before_reading(path):
            if path == temporary:
                path.rename(path.with_suffix(""))
            return True

        contents = changing_tree.read_files(self.root, rename_before_reading)
        self.assertEqual(contents, {self.source: self.source.read_bytes()})
