# SPDX-License-Identifier: GPL-2.0-or-later
"""Compares a running node with the lists in the directory of its stage."""

from kept import answers, programs
from waiting import LabError, wait_for


def lines(nodes, name):
    return programs.read(nodes.kept / nodes.directory / f"{name}.txt")


def metrics(nodes):
    there = {line.split()[0]: line.split()[1:] for line in answers.metrics(nodes.nodes[0])}
    for line in lines(nodes, "metrics"):
        name, kind, *labels = line.split()
        pairs = (each.partition("=") for each in there.get(name, [""])[1:])
        found = {label: set(values.split(",")) for label, _, values in pairs}
        if there.get(name, [""])[0] != kind:
            yield f"{name}: is no {kind} any more"
        for label, _, values in (label.partition("=") for label in labels):
            if not set(values.split(",")) <= found.get(label, set()):
                yield f"{name}: {label} is {found.get(label)}, was {values}"


def check_settled(find_differences, nodes):
    """Waits until there is no difference, because a node learns some things a moment later."""
    differences = []

    def is_whole():
        differences[:] = find_differences(nodes)
        return not differences

    try:
        wait_for(f"the {find_differences.__name__}", is_whole, every=0.2)
    except LabError as error:
        raise LabError("\n    ".join([str(error), *differences])) from None
