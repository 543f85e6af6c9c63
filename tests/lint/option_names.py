#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Fails if C code looks up an option that its commands lack, because it would read as absent.

Usage: option_names.py ROOT

A function's commands are those whose handlers can reach it. In setup's files they are all of setup's commands, and in
any other code that no handler reaches, all commands.
"""

import collections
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
COMMAND = re.compile(r'^    \{"([^"]+)", (CLI_\w+), &(.*(?:\n     .*)*)', re.M)
GROUP = re.compile(r"struct cli_option_group (\w+) = (.*?\};)$", re.M | re.S)
GENERAL_GROUP = re.compile(r"case (CLI_\w+):(?=.*?return &(\w+))", re.S)
HANDLER = re.compile(r'^    \{"([^"]+)", (.*)', re.M)
HANDLER_TABLES = ("commands/table.c", "tools/admin/main.c")
HANDLER_DIRECTORIES = ("commands/", "tools/admin/")
FUNCTION = re.compile(r"^(?=\w)(static )?[\w *]*?\b(\w+)\([^;{]*\n\{\n(?s:.*?)^\}", re.M)
IDENTIFIER = re.compile(r"(?<![\w.>])\w+")

Sources = dict[str, str]  # The texts by their paths below supervisord.
Function = tuple[str, str]  # The path, or "" unless the function is static, and the name.


def find_unknown(text: str, known: set[str]) -> Iterator[tuple[int, str]]:
    """Yields line numbers and names."""
    patterns = [NAMED_USE, OPTION_STRING] if INDIRECT_USE.search(text) else [NAMED_USE]
    uses = {match.start(1): match[1] for pattern in patterns for match in pattern.finditer(text)}
    for offset, names in sorted(uses.items()):
        for name in names.split("|"):
            if name not in known and name != "*":
                yield text.count("\n", 0, offset) + 1, name


def read_options(sources: Sources) -> dict[str, set[str]]:
    """Returns the options of each command, and of each program, such as CLI_SETUP."""
    groups = dict(GROUP.findall(sources["base/cli/groups.c"]))
    general = dict(GENERAL_GROUP.findall(sources["base/cli/groups.c"]))
    options = collections.defaultdict(set)
    for command, program, entry in COMMAND.findall(sources["base/cli/table.c"]):
        shared = [groups[name] for name in (general[program], *re.findall(r"cli_groups_\w+", entry))]
        options[command] = set(DEFINITION.findall(entry + "".join(shared)))
        options[program] |= options[command]
    return dict(options)


def identify(path: str, definition: re.Match) -> Function:
    return path if definition[1] else "", definition[2]


def find_commands(sources: Sources) -> dict[Function, set[str]]:
    """Follows every mention of a function, so that callbacks count as calls."""
    bodies = {
        identify(path, match): (path, match[0])
        for path, text in sources.items()
        if path.startswith(HANDLER_DIRECTORIES)
        for match in FUNCTION.finditer(text)
    }

    def mentioned(path: str, code: str) -> set[Function]:
        return bodies.keys() & {(scope, name) for name in IDENTIFIER.findall(code) for scope in (path, "")}

    callees = {function: mentioned(*body) for function, body in bodies.items()}
    commands = collections.defaultdict(set)
    for path in HANDLER_TABLES:
        for command, entry in HANDLER.findall(sources[path]):
            pending = mentioned(path, entry)
            while pending:
                function = pending.pop()
                if command not in commands[function]:
                    commands[function].add(command)
                    pending |= callees[function]
    return commands


def check(sources: Sources) -> Iterator[str]:
    options, commands = read_options(sources), find_commands(sources)
    for path, text in sources.items():
        known = options["CLI_SETUP"] if path.startswith("tools/setup/") else set().union(*options.values())
        for line, name in find_unknown(text, known):
            yield f'supervisord/{path}:{line}: no command of this program has the option "{name}"'
        for match in FUNCTION.finditer(text):
            users = sorted(commands[identify(path, match)])
            for name in NAMED_USE.findall(match[0]):
                if users and name in known and not any(name in options[command] for command in users):
                    yield f'supervisord/{path}: {match[2]}(): "{name}" is no option of {", ".join(users)}'


def read_sources(root: pathlib.Path) -> Sources:
    """Omits the files that see no command line."""
    directory = root / "supervisord"
    texts = {str(path.relative_to(directory)): path.read_text() for path in sorted(directory.rglob("*.[ch]"))}
    return {path: text for path, text in texts.items() if "cli_" in text or path.startswith(HANDLER_DIRECTORIES)}


if __name__ == "__main__":
    sys.exit("\n".join(check(read_sources(pathlib.Path(sys.argv[1])))) or None)
