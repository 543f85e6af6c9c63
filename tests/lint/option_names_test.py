#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Tests that option_names.py finds a misspelt name in each kind of use."""

import unittest

import option_names
import suite

USES = (
    'cli_line_has(&call->line, "NAME")',
    'cli_line_get(get_line(a, b),\n "NAME")',
    'cli_line_get_next(line, "NAME", &cursor)',
    'strcmp(given->option->name, "NAME")',
    '.needs = "NAME"',
    '.excludes = "--force|NAME"',
    'copies[] = {{"NAME", buffer}}; cli_line_get(line, copies[i].option)',
)


def unknown_names(text):
    return [name for _, name in option_names.find_unknown(text, {"--force"})]


class Names(unittest.TestCase):
    def test_only_the_misspelt_name_is_reported(self):
        for use in USES:
            self.assertEqual(unknown_names(use.replace("NAME", "--force")), [], use)
            self.assertEqual(unknown_names(use.replace("NAME", "--froce")), ["--froce"], use)

    def test_missing_dashes_are_reported(self):
        self.assertEqual(unknown_names('cli_line_has(line, "force")'), ["force"])

    def test_options_of_other_programs_are_ignored(self):
        self.assertEqual(unknown_names('cli_line_has(line, "--force"); run("systemctl", "--now")'), [])


if __name__ == "__main__":
    suite.main()
