#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Print a reproducible random sample of the product's C comments and identifiers, for a reader to rate.

Usage: readability_sample.py SEED [COUNT]. Needs git and universal-ctags. The same tree and seed give the same sample.
"""
import json
import pathlib
import random
import re
import subprocess
import sys
from typing import NamedTuple

ROOT = pathlib.Path(__file__).resolve().parents[2]
COMMENT_OR_LITERAL = re.compile(r"""/\*.*?\*/|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'""", re.S)
LINES_BEFORE, LINES_AFTER = 3, 6


class Item(NamedTuple):
    path: str
    first_line: int
    last_line: int
    label: str


def product_sources() -> list[str]:
    listed = subprocess.check_output(["git", "ls-files", "*.c", "*.h", ":!tests"], cwd=ROOT, text=True)
    return sorted(listed.splitlines())


def comments(paths: list[str]) -> list[Item]:
    found = []
    for path in paths:
        text = (ROOT / path).read_text()
        for match in COMMENT_OR_LITERAL.finditer(text):
            if match[0].startswith("/*") and "SPDX" not in match[0]:
                line = text.count("\n", 0, match.start()) + 1
                found.append(Item(path, line, line + match[0].count("\n"), "comment"))
    return found


def identifiers(paths: list[str]) -> list[Item]:
    """One declaration per distinct name, so that `i` and `r` do not fill the sample. Include guards are left out."""
    tags = subprocess.check_output(["ctags", "-f", "-", "--sort=no", "--output-format=json", "--language-force=C",
                                    "--kinds-C=defglmstuvz", "--fields=+n", *paths], cwd=ROOT, text=True)
    found: dict[str, Item] = {}
    for tag in map(json.loads, tags.splitlines()):
        if not tag["name"].startswith("__anon") and not tag["name"].endswith("_H"):
            found.setdefault(tag["name"], Item(tag["path"], tag["line"], tag["line"], f"{tag['kind']} {tag['name']}"))
    return sorted(found.values())


def print_item(number: str, item: Item) -> None:
    print(f"\n{number} {item.path}:{item.first_line}: {item.label}")
    lines = (ROOT / item.path).read_text().splitlines()
    for line in range(max(1, item.first_line - LINES_BEFORE), min(len(lines), item.last_line + LINES_AFTER) + 1):
        print(">" if item.first_line <= line <= item.last_line else " ", lines[line - 1])


def main(arguments: list[str]) -> None:
    if len(arguments) not in (1, 2) or not all(argument.isdigit() for argument in arguments):
        sys.exit("usage: readability_sample.py SEED [COUNT]")
    generator = random.Random(int(arguments[0]))
    count = int(arguments[1]) if len(arguments) > 1 else 100
    paths = product_sources()
    for letter, items in (("C", comments(paths)), ("I", identifiers(paths))):
        for number, item in enumerate(generator.sample(items, min(count, len(items))), 1):
            print_item(f"{letter}{number}", item)


if __name__ == "__main__":
    main(sys.argv[1:])
