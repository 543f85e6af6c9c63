#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Checks that regha-troubleshoot(7) has an entry for each health code and alert rule, and no outdated one.

troubleshoot.py ROOT prints one line per finding; exit status 1 if any.
"""
import pathlib
import re
import sys

PAGE = "man/regha-troubleshoot.7.md"
RULES = "etc/prometheus/alerts.yml"
SOURCES = "supervisord/console/health"
STRING = r'"(?:\\.|[^"\\])*"'
TABLE = f"{SOURCES}/code.h"
# The start of a part of a hint that only names a place to look.
PLACE = re.compile(r"reghactl show|journalctl|systemctl status|ip |see |the |that |this |regha[\w.-]*\(")


def string_value(token):
    return "".join(part[1:-1] for part in re.findall(STRING, token)).replace('\\"', '"')


def read_codes(root):
    """Returns the table's rows as (constant, code, hint)."""
    table = ((root / TABLE).read_text() + (root / SOURCES / "storage_codes.h").read_text()).replace("\\\n", " ")
    rows = re.findall(rf'\bCODE\((\w+),\s*"([^"]*)",((?:\s*{STRING})+)\)', table)
    if not rows or len(rows) != len(re.findall(r"\bCODE\(", table)):
        sys.exit(f'{TABLE}: each row must have the form CODE(SOME_NAME, "some-name", "hint")')
    return [(constant, code, string_value(hint)) for constant, code, hint in rows]


def section(page, heading):
    return page.partition(f"\n## {heading}\n")[2].partition("\n## ")[0]


def check_codes(page, rows):
    entries = dict(re.findall(r"^#### (.+)\n+([^#\n]?)", section(page, "HEALTH CODES"), re.M))
    for constant, code, hint in rows:
        if code != constant.lower().replace("_", "-"):
            yield f'{TABLE}: the code of {constant} must be "{constant.lower().replace("_", "-")}"'
        if not entries.pop(code, None):
            yield (f'{PAGE}: under HEALTH CODES, add the heading "#### {code}" and below it a paragraph '
                   "with the cause and the remedy")
        if all(not part or PLACE.match(part) for part in re.split(r"; |, then ", hint)):
            yield f'{TABLE}: the hint of {code} only names a place to look; add ", then" and a command or an action'
    yield from (f"{PAGE}: {TABLE} has no code {code}" for code in entries)


def check_alerts(page, rules):
    entries = set(re.findall(r"^### (\w+)$", section(page, "ALERTS"), re.M))
    parts = re.split(r"- alert: (\w+)\n", rules)
    alerts = dict(zip(parts[1::2], parts[2::2]))
    yield from (f"{PAGE}: no entry for the alert {name}" for name in sorted(alerts.keys() - entries))
    yield from (f"{PAGE}: there is no alert {name}" for name in sorted(entries - alerts.keys()))
    for name, rule in alerts.items():
        links = (f'runbook: "man regha-troubleshoot, entry {name}"', f'runbook_url: "{PAGE}#{name.lower()}"')
        yield from (f"{RULES}: {name} lacks {link}" for link in links if link not in rule)


def main(root):
    page = (root / PAGE).read_text()
    rows = read_codes(root)
    findings = [*check_codes(page, rows), *check_alerts(page, (root / RULES).read_text())]
    print("\n".join(findings) or f"{len(rows)} health codes have an entry")
    return 1 if findings else 0


sys.exit(main(pathlib.Path(sys.argv[1])))
