#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Fail on what mandoc finds in the manual pages, on references to pages of ours that are not, and on missing topics.

man.py ROOT PAGE... prints path:line: message, one per finding; exit status 1 if any. Needs mandoc.
PAGE is one that the build made.
"""
import pathlib, re, shutil, subprocess, sys

# Whether a page is installed on this machine says nothing about ours.
ELSEWHERE = re.compile(r"referenced manual not found|outdated mandoc\.db")
# Behaviour that surprises operators unless the manual explains it: topic, and a pattern that finds it in any page.
TOPICS = {"pauses of virtual machines": r"\.S[hs] VIRTUAL MACHINES",
          "preemption of priorities 1 to 8 despite preempt = false": r"priority\s+of\s+1\s+to\s+8"}

def main(root, *made):
    if not shutil.which("mandoc"):
        print("skipped: no mandoc (package mandoc)")
        return 0
    pages = sorted([*(root / "man").glob("*.[1-8]"), *made])
    ours = {page.name for page in pages}
    out = subprocess.run(["mandoc", "-Tlint", *pages], capture_output=True, text=True)
    findings = [line for line in (out.stdout + out.stderr).splitlines() if not ELSEWHERE.search(line)]
    for page in pages:
        for number, line in enumerate(page.read_text().splitlines(), 1):
            for name, section in re.findall(r"^\.Xr (regha\S*) (\d)", line):
                if f"{name}.{section}" not in ours:
                    findings.append(f"{page}:{number}: there is no {name}({section})")
    manual = "".join(page.read_text() for page in pages)
    findings += [f"man:1: no page explains {topic} (/{pattern}/)" for topic, pattern in TOPICS.items()
                 if not re.search(pattern, manual)]
    print("\n".join(findings))
    return 1 if findings else 0

sys.exit(main(*map(pathlib.Path, sys.argv[1:] or ["."])))
