#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Checks that regha-troubleshoot(7) has an entry for each health message and alert rule, and no outdated one.

troubleshoot.py ROOT prints one line per finding; exit status 1 if any.

The page quotes health messages in bold, with "..." for omitted text. A message is a format string of
health_report_add_issue(). It needs a quote of its own, so that a general quote cannot hide a new message.
"""
import pathlib
import re
import sys

PAGE = "man/regha-troubleshoot.7.md"
RULES = "etc/prometheus/alerts.yml"
SOURCES = "supervisord/console/health"
STRING = r'"(?:\\.|[^"\\])*"'
TOKEN = re.compile(rf"/\*.*?\*/|'(?:\\.|[^'\\])'|{STRING}(?:\s*{STRING})*|\w+|\S", re.S)
FORMAT_ARGUMENT = 3


def string_value(token):
    return "".join(part[1:-1] for part in re.findall(STRING, token)).replace('\\"', '"')


def formats_of_call(tokens):
    """Yields the strings in the format argument. `tokens` starts at the call's opening parenthesis."""
    depth = argument = 0
    for token in tokens:
        depth += (token == "(") - (token == ")")
        argument += token == "," and depth == 1
        if depth == 0:
            return
        if argument == FORMAT_ARGUMENT and token.startswith('"'):
            yield string_value(token)


def read_sources(root):
    """Returns the health messages, and all strings of their source files."""
    messages, strings = set(), set()
    for path in (root / SOURCES).glob("*.c"):
        tokens = TOKEN.findall(path.read_text())
        strings.update(string_value(token) for token in tokens if token.startswith('"'))
        for i, token in enumerate(tokens):
            if token == "health_report_add_issue":
                messages.update(formats_of_call(tokens[i + 1:]))
    return messages, strings


def section(page, heading):
    return page.partition(f"\n## {heading}\n")[2].partition("\n## ")[0]


def matches(quote, texts):
    pattern = ".*".join(re.escape(part.strip()) for part in quote.split("..."))
    return {text for text in texts if re.search(pattern, text)}


def check_messages(page, messages, strings):
    quotes = re.findall(r"\*\*(.+?)\*\*", section(page, "HEALTH MESSAGES"))
    yield from (f'{PAGE}: no health message contains "{quote}"' for quote in quotes if not matches(quote, strings))
    candidates = [matches(quote, messages) for quote in quotes]
    # If a quote matches several messages, it stands for the one that has no more specific quote.
    specific = set().union(*(found for found in candidates if len(found) == 1))
    covered = specific.union(*(found for found in candidates if len(found - specific) == 1))
    yield from (f"{PAGE}: no entry for the health message: {message}" for message in sorted(messages - covered))


def check_hints(root, strings):
    """A hint such as 'FIREWALL in regha-install(7)' must name the start of a heading of that page."""
    for text in sorted(strings):
        for capitals, quoted, name, number in re.findall(r'(?:([A-Z][A-Z ]+)|"([^"]+)") in (regha[\w.-]*)\((\d)\)', text):
            target = root / f"man/{name}.{number}.md"
            if not target.exists() or f"# {capitals or quoted}" not in target.read_text():
                yield f'{SOURCES}: {name}({number}) has no heading "{capitals or quoted}"'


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
    messages, strings = read_sources(root)
    findings = [*check_messages(page, messages, strings), *check_hints(root, strings),
                *check_alerts(page, (root / RULES).read_text())]
    if not messages:
        findings.append(f"{SOURCES}: no call of health_report_add_issue() found")
    print("\n".join(findings) or f"{len(messages)} health messages have an entry")
    return 1 if findings else 0


sys.exit(main(pathlib.Path(sys.argv[1])))
