# SPDX-License-Identifier: GPL-2.0-or-later
"""Tests that option_names.py finds a misspelt name in each kind of use."""

import pathlib
import unittest

import pytest

import scripts

pytestmark = pytest.mark.plain
option_names = scripts.load("tests/lint/option_names.py")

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

    def test_option_of_another_command_is_reported(self):
        sources = option_names.read_sources(pathlib.Path(__file__).resolve().parents[2])
        edits = {
            "commands/node.c": ("--once", "--deep"),
            "tools/admin/backup/promote.c": ("--all-settings", "--all"),  # Its handler passes it as a callback.
            "tools/admin/cache/request.c": ("--open", "--off"),
            "tools/setup/choices/arguments.c": ("--drill", "--details"),
        }
        for path, (right, wrong) in edits.items():
            sources[path] = sources[path].replace(f'"{right}")', f'"{wrong}")', 1)
        errors = list(option_names.check(sources))
        self.assertEqual(len(errors), len(edits), errors)
        for error, (path, (_, wrong)) in zip(errors, edits.items(), strict=True):
            self.assertRegex(error, f'{path}:.*"{wrong}"')
