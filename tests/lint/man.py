#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Checks the manual: broken links, references to missing pages, missing topics, long paragraphs, and the
generated man pages.

man.py ROOT BUILT prints path:line: message, one per finding; exit status 1 if any. BUILT is the build's man directory.
"""
import pathlib
import re
import shutil
import subprocess
import sys

# Behaviour that surprises operators unless the manual explains it: topic, and a pattern that finds it in any page.
TOPICS = {"pauses of virtual machines": r"# VIRTUAL MACHINES",
          "preemption of priorities 1 to 8 despite preempt = false": r"priority\s+of\s+1\s+to\s+8"}
# lowdown emits redundant paragraph macros, which change nothing in the output.
HARMLESS = re.compile(r"skipping paragraph macro")
PARAGRAPH_WORDS_MAX = 120


def prose(page):
    """Yields (line number, line) outside of fenced code blocks."""
    in_code = False
    for number, line in enumerate(page.read_text().splitlines(), 1):
        if line.lstrip().startswith("```"):
            in_code = not in_code
        elif not in_code:
            yield number, line


def anchors(page):
    headings = (line.lstrip("#").strip().lower() for _, line in prose(page) if line.startswith("#"))
    return {re.sub(r"[^\w -]", "", heading).replace(" ", "-") for heading in headings}


def check_references(page, manual):
    for number, line in prose(page):
        for path, anchor in re.findall(r"\]\(([^):#]*)(?:#([^)]*))?\)", re.sub(r"`[^`]*`", "", line)):
            target = page.parent / path if path else page
            if not target.exists():
                yield f"{page}:{number}: {path} does not exist"
            elif anchor and anchor not in anchors(target):
                yield f"{page}:{number}: {target.name} has no heading #{anchor}"
        for name, section in re.findall(r"\b(regha[\w.-]*)\((\d)\)", line):
            if not (manual / f"{name}.{section}.md").exists():
                yield f"{page}:{number}: there is no {name}({section})"


def check_paragraphs(page):
    """A list item and a table row each count as a paragraph."""
    start = words = previous = 0
    for number, line in prose(page):
        if number != previous + 1 or not words or re.match(r"\s*($|[-*] |\d+\. |[|#])", line):
            start, words = number, 0
        previous, before = number, words
        words += len(line.split())
        if before <= PARAGRAPH_WORDS_MAX < words:
            yield f"{page}:{start}: the paragraph has more than {PARAGRAPH_WORDS_MAX} words"


def check_man_pages(sources, built):
    pages = [built / source.stem for source in sources]
    done = subprocess.run(["mandoc", "-Tlint", "-Wwarning", *pages], capture_output=True, text=True, check=False)
    return [line for line in (done.stdout + done.stderr).splitlines() if not HARMLESS.search(line)]


def check_link_destinations(source, built):
    """The man page must name another page at least as often as its source links to that page."""
    text = re.sub(r"\\[&%]?", "", (built / source.stem).read_text())
    links = re.findall(r"\]\((regha[\w.-]*)\.(\d)\.md", source.read_text())
    for name, section in sorted(set(links)):
        if text.count(f"{name}({section})") < links.count((name, section)):
            yield f"{source}:1: the man page loses links to {name}({section})"


def main(root, built):
    sources = sorted((root / "man").glob("*.[1-8].md"))
    findings = [finding for page in (*sources, root / "man/README.md", *root.glob("*.md"))
                for finding in (*check_references(page, root / "man"), *check_paragraphs(page))]
    manual = "".join(page.read_text() for page in sources)
    findings += [f"man:1: no page explains {topic} (/{pattern}/)" for topic, pattern in TOPICS.items()
                 if not re.search(pattern, manual)]
    if shutil.which("mandoc") and shutil.which("lowdown"):
        findings += check_man_pages(sources, built)
        findings += [finding for source in sources for finding in check_link_destinations(source, built)]
    else:
        print("skipped: the man pages, because mandoc or lowdown is missing")
    print("\n".join(findings))
    return 1 if findings else 0


sys.exit(main(*map(pathlib.Path, sys.argv[1:])))
