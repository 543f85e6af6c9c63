#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""What people and programs get from a node that runs is still there: commands, JSON, metrics, HTTP, hooks, the journal.

node_test.py BUILD [RELEASE]: its programs, with a registry, on two machines of the lab. Needs root. Exit status 77: skipped.
"""
import re

import answers
import programs
import stage
from machine import LabError, wait_for

HEAD = {"PRIORITY", "SYSLOG_IDENTIFIER", "MESSAGE_ID", "MESSAGE"}


def lines(nodes, name):
    return programs.read(nodes.kept / nodes.directory / f"{name}.txt")


def commands(nodes):
    """A command of another syntax may have more words, never fewer."""
    there = [set(re.split(r"[][ |]", line)) for line in answers.commands(nodes.nodes[0])]
    for line in lines(nodes, "help"):
        if not any(set(re.split(r"[][ |]", line)) <= words for words in there):
            yield f"{line}: is no command any more"


def fields(nodes):
    """What was null may have any type, and what had one may be null now."""
    there = dict(line.rpartition(" ")[::2] for line in answers.fields(nodes.nodes[0]))
    for line in lines(nodes, "fields"):
        path, _, kind = line.rpartition(" ")
        if path not in there or (there[path] != kind and "null" not in (kind, there[path])):
            yield f"{path}: is {there.get(path, 'missing')}, was {kind}"


def metrics(nodes):
    there = {line.split()[0]: line.split()[1:] for line in answers.metrics(nodes.nodes[0])}
    for line in lines(nodes, "metrics"):
        name, kind, *labels = line.split()
        found = {label: set(values.split(",")) for label, _, values in
                 (each.partition("=") for each in there.get(name, [""])[1:])}
        if there.get(name, [""])[0] != kind:
            yield f"{name}: is no {kind} any more"
        for label, _, values in (label.partition("=") for label in labels):
            if not set(values.split(",")) <= found.get(label, set()):
                yield f"{name}: {label} is {found.get(label)}, was {values}"


def routes(nodes):
    for line in lines(nodes, "routes"):
        method, path, accept, answer = line.split(" ", 3)
        found = answers.route(nodes.nodes[0], method, path, accept)
        if found != answer:
            yield f"{method} {path}: is {found}, was {answer}"


def hooks(nodes):
    there = [set(line.split()) for line in answers.hooks(nodes.shared / "hooks")]
    for line in lines(nodes, "hooks"):
        if not any(set(line.split()) <= said for said in there):
            yield f"nobody was told {line}"


def journal(nodes):
    """Each event that came has the fields that its kind had."""
    kept = {}
    for line in programs.read(nodes.kept / "journal.txt"):
        event, *names = line.partition("  # ")[0].split()
        kept[event] = HEAD | set(names) - {"-"}
    entries = [entry for node in nodes.nodes for entry in node.journal.entries]
    for entry in entries:
        missing = kept.get(entry.get("MESSAGE_ID"), HEAD) - set(entry)
        if missing:
            yield f"{entry.get('MESSAGE')}: has no {missing}"
    known = kept.keys() & {entry["MESSAGE_ID"] for entry in entries}
    if len(known) < 10 or not any("REGHA_NODE" in entry for entry in entries):
        yield f"only {len(entries)} events came"


def statuses(nodes):
    for line in lines(nodes, "commands"):
        status, *words = line.split()
        done = nodes.nodes[0].ctl("-t", "60s", *words, check=False, seconds=90)
        if done.returncode != int(status):
            yield f"{line}: is {done.returncode}: {done.stdout}{done.stderr}"


def settled(check, nodes):
    """What a node learns a moment later is waited for."""
    found = []

    def is_whole():
        found[:] = check(nodes)
        return not found
    try:
        wait_for(check.__name__, is_whole, 30, every=0.2)
    except LabError:
        pass
    return found


def report(nodes, check, found):
    print(f"{'FAILED' if found else 'ok'} {nodes.kept.name} {check.__name__}", *found, sep="\n    ", flush=True)
    return len(found)


def run(nodes):
    nodes.start_in_turn()
    nodes.fill()
    checks = (commands, fields, metrics, routes, hooks, journal)
    failed = sum(report(nodes, check, settled(check, nodes)) for check in checks)
    return failed + report(nodes, statuses, list(statuses(nodes)))


if __name__ == "__main__":
    stage.main(run, "node")
