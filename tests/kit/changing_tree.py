# SPDX-License-Identifier: GPL-2.0-or-later
"""Reads a directory tree that a running program changes. Path.rglob() fails if a directory disappears meanwhile."""

import contextlib
import fnmatch
import os
import pathlib


def find(top, pattern):
    """The files and directories below `top` whose name matches the pattern."""
    return [
        pathlib.Path(directory, name)
        for directory, directories, files in os.walk(top)
        for name in fnmatch.filter(directories + files, pattern)
    ]


def read_files(top, is_wanted=lambda _: True):
    """{path: content} of the regular files below `top` whose path `is_wanted` accepts."""
    contents = {}
    for path in find(top, "*"):
        with contextlib.suppress(FileNotFoundError):
            if path.is_file() and is_wanted(path):
                contents[path] = path.read_bytes()
    return contents
