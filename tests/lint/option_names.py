#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Fails if C code names an option that no command has, because it would read as absent. Usage: option_names.py ROOT"""

import pathlib
import re
import sys
from collections.abc import Iterator

DEFINITION = re.compile(r'\{\s*"(--[\w-]+|to)"')
LOOKUP = r"\bcli_line_(?:has|get\w*)\((?:[^,()]|\([^()]*\))+,\s*"
NAMED_USE = re.compile(rf'(?:{LOOKUP}|(?:\.|->)option->name,\s*|\.(?:needs|excludes)\s*=\s*)"([^"]*)"')
# In a file that looks up a variable, the name can come from any string that has the form of options.
INDIRECT_USE = re.compile(rf'{LOOKUP}[^"\s]')
OPTION_STRING = re.compile(r'"(--\w[\w|-]*)"')


def find_unknown(text: str, known: set[str]) -> Iterator[tuple[int, str]]:
    """Yields line numbers and names."""
    patterns = [NAMED_USE, OPTION_STRING] if INDIRECT_USE.search(text) else [NAMED_USE]
    uses = {match.start(1): match[1] for pattern in patterns for match in pattern.finditer(text)}
    for offset, names in sorted(uses.items()):
        for name in names.split("|"):
            if name not in known and name != "*":
                yield text.count("\n", 0, offset) + 1, name


def check(root: pathlib.Path) -> Iterator[str]:
    tables = (root / "supervisord/base/cli").glob("*.[ch]")
    known = {name for path in tables for name in DEFINITION.findall(path.read_text())}
    for path in sorted((root / "supervisord").rglob("*.[ch]")):
        text = path.read_text()
        if "cli_" not in text:
            continue
        for line, name in find_unknown(text, known):
            yield f'{path.relative_to(root)}:{line}: no command has the option "{name}"'


if __name__ == "__main__":
    sys.exit("\n".join(check(pathlib.Path(sys.argv[1]))) or None)
