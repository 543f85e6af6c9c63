#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Checks the reghactl commands and the `show` samples in README.md and man/*.md.

commands.py ROOT BIN prints path:line: message, one per finding; exit status 1 if any. BIN has the built programs.

Each command and its options must exist in `reghactl help --json`, like each option that the sources read.
In reghactl(1), the output of "show TOPIC" must be an excerpt of
tests/golden/show_TOPIC.txt: some of its lines or, for a table, some of its rows and columns.
"""
import json
import pathlib
import re
import subprocess
import sys

OPTION = re.compile(r"(?<![\w-])--?[a-zA-Z][\w-]*")
OPTIONS_WITH_VALUE = ("-s", "--socket", "-t", "--timeout", "-w", "--watch")
HOST_DEPENDENT_TOPICS = ("version", "env")  # these have no golden file
# A command line in a code block or code span, up to a shell operator or a comment.
COMMAND_LINE = re.compile(r"(?:^\s*(?:[#$] )?|`|sudo |[|&] )reghactl ([^`|&<>#]*)")
FENCED_SAMPLE = re.compile(r"^ *# (?:sudo )?reghactl show (\w+)\n(.*?)^ *(?:```|# )", re.M | re.S)


def usage_of(program, *words):
    return subprocess.run([program, *words, "--help"], capture_output=True, text=True, check=True).stdout


def load_commands(programs):
    """Returns {words of a command: its options}."""
    table = json.loads(subprocess.check_output([programs / "reghactl", "help", "--json"]))
    return {tuple(command["name"].split()): {"--help", *OPTION.findall(" ".join(o["synopsis"] for o in command["options"]))}
            for command in table}


def check_sources(root):
    """A handler that reads a misspelled option would ignore the real one."""
    table = "".join((root / "supervisord/base/cli" / name).read_text() for name in ("table.c", "groups.c"))
    for source in (root / "supervisord").rglob("*.c"):
        for name in re.findall(r'cli_line_(?:has|get\w*)\([^,]*,\s*("[^"]*")', source.read_text()):
            if "{" + name not in table:
                yield f"{source}: no command has the option {name}"


def command_errors(line, commands, global_options):
    words = line.split()
    while words and words[0].strip("[]") in global_options:
        del words[:2 if words[0].strip("[]") in OPTIONS_WITH_VALUE else 1]
    if not words or words[0].strip("[").isupper():
        return
    # Prose may name a family of commands by its first word, as in `reghactl node`.
    matches = [options for name, options in commands.items() if name[:len(words)] == tuple(words[:len(name)])]
    if not matches:
        yield f"unknown command: reghactl {line}"
        return
    for option in OPTION.findall(" ".join(words)):
        if not any(option in options for options in matches):
            yield f"unknown option {option}: reghactl {line}"


def command_lines(page):
    """Yields (line number, arguments of reghactl). Each heading of an entry in reghactl(1) counts as one."""
    text, in_code = page.read_text(), False
    lines = text.splitlines()
    for number, line in enumerate(lines, 1):
        in_code ^= line.lstrip().startswith("```")
        if page.name == "reghactl.1.md":
            line = line.replace("#### `", "`reghactl ")
        if line.startswith("reghactl ") and not in_code:
            continue
        end = number
        while line.endswith("\\"):
            line, end = line[:-1] + lines[end], end + 1
        for arguments in COMMAND_LINE.findall(line):
            for command in arguments.replace('"', "").split(";"):
                yield number, command.strip()


def sample_errors(sample, golden):
    """Yields the lines of `sample` that are no excerpt of `golden`."""
    def cells(text):
        return [re.split(r" {2,}", line.strip()) for line in text.splitlines() if line.strip()]

    shown, real = cells(sample), cells(golden)
    if shown and golden.partition("\n")[0].isupper() and set(shown[0]) <= set(real[0]):
        columns = sorted(real[0].index(heading) for heading in shown[0])
        real = [[row[column] for column in columns] for row in real]
    return ("  ".join(row) for row in shown if row not in real)


def check_samples(page, golden_directory):
    text = page.read_text()
    for match in FENCED_SAMPLE.finditer(text):
        if match[1] in HOST_DEPENDENT_TOPICS:
            continue
        golden = golden_directory / f"show_{match[1]}.txt"
        number = text.count("\n", 0, match.start()) + 1
        for line in sample_errors(match[2], golden.read_text() if golden.exists() else ""):
            yield f"{page}:{number}: not in {golden.name}: {line}"


def main(root, programs):
    commands = load_commands(programs)
    global_options = set(OPTION.findall(usage_of(programs / "reghactl").split("\n\n")[1]))
    findings = [f"{page}:{number}: {error}"
                for page in (root / "README.md", *sorted((root / "man").glob("*.md")))
                for number, line in command_lines(page)
                for error in command_errors(line, commands, global_options)]
    findings += check_sources(root)
    findings += check_samples(root / "man/reghactl.1.md", root / "tests/golden")
    print("\n".join(findings))
    return 1 if findings else 0


sys.exit(main(*map(pathlib.Path, sys.argv[1:])))
