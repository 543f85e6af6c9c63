#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Checks that a test takes each code block of the guides' storage sections from the guide.

storage_guide.py ROOT prints one line per finding; exit status 1 if any. A test takes blocks with a call such as
blocks("Heading", "text") or follow("Heading"). An index or an unpacking selects blocks; any other use takes all.
A block of the kind `console` shows output, and needs no test.
"""
import ast
import pathlib
import re
import sys

PAGES = ("man/regha-install.7.md", "man/regha-storage.7.md", "man/regha-operate.7.md", "man/regha-recover.7.md")
# A section is about the storage if its heading or its chapter's matches.
STORAGE_HEADING = re.compile(r"stor(e|age)|garage|minio|ceph|\bs3\b|nfs|space|back up|outage|repair|copy|site", re.I)
READERS = ("blocks", "follow", "guide")


def storage_blocks(page):
    """Yields the heading, the language and the count of the blocks."""
    chapter = ""
    for level, heading, text in re.findall(r"^(##+) (.*?)\n(.*?)(?=^##+ |\Z)", page, re.M | re.S):
        chapter = heading if level == "##" else chapter
        languages = re.findall(r"^ *```(\w*)\n.*?^ *```$", text, re.M | re.S)
        if STORAGE_HEADING.search(f"{chapter} {heading}"):
            yield from ((heading, kind, languages.count(kind)) for kind in sorted(set(languages) - {"console"}))


def readings(source):
    """Yields the heading, the language and the enclosing expression of each call that reads a guide."""
    for parent in ast.walk(ast.parse(source)):
        for call in ast.iter_child_nodes(parent):
            if isinstance(call, ast.Call) and ast.unparse(call.func).rpartition(".")[2] in READERS:
                words = [word.value if isinstance(word, ast.Constant) else None for word in call.args[:2]]
                named = [word.value.value for word in call.keywords
                         if word.arg == "language" and isinstance(word.value, ast.Constant)]
                yield (words or [None])[0], next(filter(None, words[1:] + named), "sh"), parent


def taken_indexes(use, count):
    if isinstance(use, ast.Subscript):
        if isinstance(use.slice, ast.Slice):
            bounds = (bound and ast.literal_eval(bound) for bound in (use.slice.lower, use.slice.upper))
            return set(range(count)[slice(*bounds)])
        index = ast.literal_eval(use.slice)
        return {index + count if index < 0 else index}
    if isinstance(use, ast.Assign) and isinstance(use.targets[0], ast.Tuple):
        targets = [ast.unparse(target) for target in use.targets[0].elts]
        if not any(target.startswith("*") for target in targets):
            return {index for index, target in enumerate(targets) if target != "_"}
    return set(range(count))


def main(root):
    sources = (path.read_text() for path in (root / "tests").rglob("*.py"))
    uses = [use for source in sources if re.search(r"\b(blocks|follow)\(", source) for use in readings(source)]
    findings, total = [], 0
    for page in PAGES:
        for heading, language, count in storage_blocks((root / page).read_text()):
            taken = set().union(*(taken_indexes(use, count) for *key, use in uses if key == [heading, language]))
            findings += [f'{page}: no test runs block {index + 1} of the kind ```{language} under "{heading}"'
                         for index in range(count) if index not in taken]
            total += count
    print("\n".join(findings) or f"tests run all {total} code blocks of the storage sections")
    return 1 if findings else 0


sys.exit(main(pathlib.Path(sys.argv[1])))
