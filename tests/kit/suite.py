# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs all unittest cases of a script. With the argument --short, it omits those that the script names as long."""

import fnmatch
import sys
import unittest

SKIPPED = 77


def cases_of(suite):
    for test in suite:
        yield from cases_of(test) if isinstance(test, unittest.TestSuite) else [test]


def matches(case, pattern):
    *_, class_name, method = case.id().split(".")
    return fnmatch.fnmatchcase(f"{class_name}.{method}" if "." in pattern else class_name, pattern)


class ShortLoader(unittest.TestLoader):
    def __init__(self, long):
        super().__init__()
        self.long = long

    def loadTestsFromModule(self, module):
        cases = list(cases_of(super().loadTestsFromModule(module)))
        return unittest.TestSuite(case for case in cases if not any(matches(case, pattern) for pattern in self.long))


class Result(unittest.TextTestResult):
    has_passed_case = False

    def addSuccess(self, test):
        super().addSuccess(test)
        self.has_passed_case = True


class Runner(unittest.TextTestRunner):
    resultclass = Result


def main(argv=None, long=()):
    """`long` has wildcard patterns for CLASS or CLASS.METHOD. Exits with SKIPPED if all cases were skipped."""
    argv = argv or sys.argv
    loader = ShortLoader(long) if "--short" in argv else unittest.TestLoader()
    argv = [word for word in argv if word != "--short"]
    result = unittest.main(argv=argv, testLoader=loader, testRunner=Runner, exit=False).result
    if not result.wasSuccessful():
        sys.exit(1)
    if not result.has_passed_case and not result.skipped:
        sys.exit("no case was selected")
    if not result.has_passed_case:
        print("skipped:", "; ".join(sorted({reason for _, reason in result.skipped})))
        sys.exit(SKIPPED)
    sys.exit(0)
