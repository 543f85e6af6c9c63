#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Print a reproducible random sample of the product's texts, for a reader to rate.

    readability_sample.py SEED [COUNT]                C comments and identifiers; needs universal-ctags
    readability_sample.py --operator SEED [COUNT]     sentences of README and the manual, and messages

The same tree and seed give the same sample.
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
STRING = r'"(?:\\.|[^"\\\n])*"'
COMMENT_OR_STRINGS = re.compile(rf"/\*.*?\*/|'(?:\\.|[^'\\\n])*'|LOG_ID\((?:\s*{STRING})+|((?:{STRING}\s*)+)", re.S)
PARAGRAPH = re.compile(r"^ *```.*?```$|^(?:#|    |\||<!--)[^\n]*|^ *((?:[^\n]+\n)+?)(?=\n| *(?:- |\d+\. |```)|\Z)", re.M | re.S)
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


def sentences() -> list[Item]:
    """Sentences of four or more words, outside of headings, tables and code blocks."""
    found = []
    for path in [ROOT / "README.md", *sorted(ROOT.glob("man/*.md"))]:
        text = path.read_text()
        for match in PARAGRAPH.finditer(text):
            line = text.count("\n", 0, match.start()) + 1
            found += [Item(str(path.relative_to(ROOT)), line, line + match[0].count("\n") - 1, sentence)
                      for sentence in re.split(r"(?<=[^\d][.?]) ", " ".join((match[1] or "").split()))
                      if len(sentence.split()) >= 4]
    return found


def messages(paths: list[str]) -> list[Item]:
    """Distinct string constants with three or more consecutive words. Rules for nftables are left out."""
    found: dict[str, Item] = {}
    for path in paths:
        text = (ROOT / path).read_text()
        for match in COMMENT_OR_STRINGS.finditer(text):
            message = "".join(part[1:-1] for part in re.findall(STRING, match[1] or ""))
            if re.search(r"[A-Za-z]+ [a-z]+ [a-z]+", message) and not path.endswith("rules.c"):
                line = text.count("\n", 0, match.start()) + 1
                found.setdefault(message, Item(path, line, line + match[0].rstrip().count("\n"), message))
    return list(found.values())


def print_item(number: str, item: Item) -> None:
    print(f"\n{number} {item.path}:{item.first_line}: {item.label}")
    lines = (ROOT / item.path).read_text().splitlines()
    for line in range(max(1, item.first_line - LINES_BEFORE), min(len(lines), item.last_line + LINES_AFTER) + 1):
        print(">" if item.first_line <= line <= item.last_line else " ", lines[line - 1])


def main(arguments: list[str]) -> None:
    is_for_operators = arguments[:1] == ["--operator"]
    arguments = arguments[is_for_operators:]
    if len(arguments) not in (1, 2) or not all(argument.isdigit() for argument in arguments):
        sys.exit("usage: readability_sample.py [--operator] SEED [COUNT]")
    generator = random.Random(int(arguments[0]))
    count = int(arguments[1]) if len(arguments) > 1 else 100
    paths = product_sources()
    kinds = {"S": sentences(), "M": messages(paths)} if is_for_operators else {"C": comments(paths), "I": identifiers(paths)}
    for letter, items in kinds.items():
        for number, item in enumerate(generator.sample(items, min(count, len(items))), 1):
            print_item(f"{letter}{number}", item)


if __name__ == "__main__":
    main(sys.argv[1:])
