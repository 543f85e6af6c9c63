#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Checks that each section that a message or a comment cites, such as FIREWALL in regha-install(7), is on that page.

citations.py ROOT prints one line per finding; exit status 1 if any.
"""

import pathlib
import re
import sys

DIRECTORIES = ("supervisord", "vrrp", "probes", "registry-launcher", "etc")
# The seam between two string literals, or between two lines of a comment.
SEAM = re.compile(r'"[ \t\\]*\n\s*"')
COMMENT_BREAK = re.compile(r"\s*\n\s*(?:\*|#)? *")
CITATION = re.compile(r'(?:"([A-Z][^"\\]+)\\?"|\b([A-Z]{3,}(?: [A-Z]+)*)) in (regha[\w.-]*)\((\d)\)')


def read_headings(page):
    lines = page.read_text().splitlines() if page.exists() else []
    return [line.lstrip("# ").lower() for line in lines if line.startswith("#")]


def check(source, manual):
    text = COMMENT_BREAK.sub(" ", SEAM.sub("", source.read_text(errors="replace")))
    for quoted, capitals, name, section in CITATION.findall(text):
        title = quoted or capitals
        if not any(heading.startswith(title.lower()) for heading in read_headings(manual / f"{name}.{section}.md")):
            yield f'{source}: {name}({section}) has no section "{title}"'


def main(root):
    sources = [path for name in DIRECTORIES for path in sorted((root / name).rglob("*")) if path.is_file()]
    findings = [finding for source in sources for finding in check(source, root / "man")]
    print("\n".join(findings))
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main(pathlib.Path(sys.argv[1])))
