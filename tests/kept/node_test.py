# SPDX-License-Identifier: GPL-2.0-or-later
"""What people and programs get from a node that runs is still there: commands, JSON, metrics, HTTP, hooks, the journal.

This build runs with a registry on two machines of the lab.
"""
import re

import pytest

from kept import answers, programs, stage
from kept.node_checks import check_settled, lines, metrics
from kept.releases import STAGE_MARKS, releases_with

pytestmark = [*STAGE_MARKS, pytest.mark.sanitized]

HEAD = {"PRIORITY", "SYSLOG_IDENTIFIER", "MESSAGE_ID", "MESSAGE"}


@pytest.fixture(scope="module", params=releases_with("node/commands.txt"))
def nodes(request, build):
    with stage.Stage(request.param, build=build) as nodes:
        nodes.start_in_turn()
        nodes.fill()
        yield nodes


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
    if not known or not any("REGHA_NODE" in entry for entry in entries):
        yield f"only {len(entries)} events came"


def statuses(nodes):
    for line in lines(nodes, "commands"):
        status, *words = line.split()
        done = nodes.nodes[0].ctl("-t", "60s", *words, check=False, seconds=90)
        if done.returncode != int(status):
            yield f"{line}: is {done.returncode}: {done.stdout}{done.stderr}"


@pytest.mark.parametrize("find_differences", (commands, fields, metrics, routes, hooks, journal))
def test_answers(nodes, find_differences):
    check_settled(find_differences, nodes)


def test_statuses(nodes):
    differences = list(statuses(nodes))
    assert not differences, "\n".join(differences)
