# SPDX-License-Identifier: GPL-2.0-or-later
"""Selects the cases that a script's arguments name. A name that selects nothing ends the script with an error."""

import sys


def _exit_unknown(name, known):
    sys.exit(f"no case is named {name}; the cases are: {' '.join(known)}")


def by_names(cases, names, default=None):
    """The named functions, in the order of `cases`. A name omits the prefix `test_`.

    Without names, the result is `default`, or else all cases.
    """
    known = {case.__name__.removeprefix("test_"): case for case in cases}
    for name in names:
        if name not in known:
            _exit_unknown(name, known)
    return [case for name, case in known.items() if name in names] or list(cases if default is None else default)


def by_word(names, word):
    """The names that contain the word."""
    return [name for name in names if word in name] or _exit_unknown(f"*{word}*", names)
