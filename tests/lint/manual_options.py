#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Generates the synopses and the option lists of reghactl(1) from the table of commands.

manual_options.py ROOT BIN fails if the page differs, and updates it with --write. In each command's entry, the
heading and the first line of each option's item are generated. The indented lines below an item stay as written.
"""

import difflib
import json
import pathlib
import re
import subprocess
import sys
import textwrap

ENTRY = re.compile(r"^#### `([^`]*)`\n(.*?)(?=^##)", re.M | re.S)
ITEM = re.compile(r"^- (?:`(?:-\w, )?(--[\w-]+|to)\b[^`]*`:|As for setup:).*\n((?:  .*\n)*)", re.M)
LINE_COLUMNS = 120


def format_options(command: dict, details: dict[str, str]) -> str:
    """The page describes the general options once, and the groups that setup shares in its entry."""
    text, shared = "", []
    for option in command["options"]:
        group = option.get("group")
        if option["hidden"] or group == "General":
            continue
        if group and command["name"] != "setup":
            shared.append(f"`{option['name']}`")
            continue
        sentence = re.sub(r"--[\w-]+|gc\.\w+", r"`\g<0>`", option["help"][0].upper() + option["help"][1:])
        text += f"- `{option['synopsis']}`: {sentence}.\n"
        text += details.pop(option["name"], "")
    if shared:
        item = f"- As for setup: {', '.join(shared)}."
        text += textwrap.fill(item, LINE_COLUMNS, subsequent_indent="  ", break_on_hyphens=False) + "\n"
    return text


def format_entry(command: dict, body: str) -> str:
    details = {name: lines for name, lines in ITEM.findall(body) if name and lines}
    options = format_options(command, details)
    if details:
        sys.exit(f"{command['name']} does not list {', '.join(details)}")
    first_item = ITEM.search(body)
    start = first_item.start() if first_item else body.index("\n\n") + 2
    body = f"{body[:start]}{options}\n{ITEM.sub('', body[start:])}"
    return f"#### `{command['synopsis']}`\n" + re.sub(r"\n{3,}", "\n\n", body)


def generate(page: str, commands: dict[str, dict]) -> str:
    def replace(entry: re.Match) -> str:
        name = re.match(r"[a-z|-]+( [a-z-]+(?= |$))?", entry[1])[0]
        described = [commands.pop(alternative) for alternative in name.split("|")]
        return format_entry(described[0], entry[2]) if len(described) == 1 else entry[0]

    page = ENTRY.sub(replace, page)
    if commands:
        sys.exit(f"no entry for: {', '.join(commands)}")
    return page


def main(root: str, programs: str, *options: str) -> int:
    path = pathlib.Path(root, "man/reghactl.1.md")
    table = json.loads(subprocess.check_output([f"{programs}/reghactl", "help", "--json"]))
    page = path.read_text()
    generated = generate(page, {command["name"]: command for command in table})
    if "--write" in options:
        path.write_text(generated)
        return 0
    sys.stdout.writelines(difflib.unified_diff(page.splitlines(True), generated.splitlines(True), str(path), "--write"))
    return int(page != generated)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
