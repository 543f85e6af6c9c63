# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs a kept commands.txt on a node, as an operator's script would. Each line is "STATUS COMMAND"."""
import json
import re

from kept import answers, programs
from kept.stage import SANITIZER, check

COMMAND_TIMEOUT_S = 240
EXACT_FIELDS = ("changed", "result", "tls", "own_ca", "login", "damaged_tags")  # scripts branch on their values


def describe(value):
    """{path: type} of a JSON value, with the value in place of the type for EXACT_FIELDS."""
    exact = {name: json.dumps(value[name]) for name in EXACT_FIELDS if isinstance(value, dict) and name in value}
    return {**answers.paths(value), **exact}


def run(node, directory, **environment):
    """Checks each exit status. Returns ["COMMAND: PATH TYPE", ...] for the commands that print JSON."""
    fields = []
    for line in programs.read(directory / "commands.txt"):
        status, command = line.split(" ", 1)
        done = node.run("sh", "-c", command, check=False, seconds=COMMAND_TIMEOUT_S, text_in="",
                        environment={**SANITIZER, **environment})
        check(line, done.returncode == int(status), f"status {done.returncode}: {done.stdout}{done.stderr}")
        if re.search(r" (-j|--json)\b", command):
            output = done.stdout or done.stderr  # releases before 0.3.0 print the reply to a failed command on stderr
            check(f"{command} prints JSON", output.startswith(("{", "[")), output)
            fields += [f"{command}: {path} {kind}" for path, kind in sorted(describe(json.loads(output)).items())]
    return fields


def verify(node, directory, **environment):
    """A field that was null may have any type."""
    found = run(node, directory, **environment)
    paths = {line.rpartition(" ")[0] for line in found}
    missing = [line for line in programs.read(directory / "fields.txt")
               if line not in found and line.removesuffix(" null") not in paths]
    check("JSON fields are missing or have changed", not missing, "\n    ".join(["", *missing]))
