#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""This build uses the files that verification_record.py has saved of an earlier release.

regha ignores these files if it cannot read them, so each part checks a result that needs the file.
verification_test.py BUILD [RELEASE [PART...]]. Needs root. Exit status 77: skipped.
"""

import answers
import script
import stage
from production_record import WITH_DOCKER
from recovery_stage import REBUILD, check_images
from recovery_test import run
from stage import check
from verification_record import MARKER, Stage

CLOSE_LOGIN_PORT = """table inet kept {
    chain output { type filter hook output priority 0; tcp dport 5002 reject with tcp reset; }
}"""


def history(nodes, _):
    """A failed login counts only if it has worked at the same URL and with the same settings."""
    nodes.load("cluster")
    nodes.shell("nft -f -", CLOSE_LOGIN_PORT)
    try:
        nodes.serve()
        nodes.wait_for_verdict("pull", 0)
    finally:
        nodes.shell("nft delete table inet kept")


def commands(nodes, facts):
    """Continues with the cluster of history()."""
    for operation in ("pull", "push"):
        nodes.wait_for_verdict(operation, 1)
    metrics = set(answers.metrics(nodes.nodes[0]))
    check("the metrics", metrics.issuperset(facts["metrics"]), facts["metrics"])
    steps = nodes.check_steps()
    check("the steps", facts["steps"].items() <= steps.items(), steps)
    script.verify(nodes.nodes[0], nodes.samples, PASSWORD=facts["password"])


def interrupted_rebuild(nodes, facts):
    """Without the marker, setup refuses to rebuild on a configured node."""
    nodes.load("rebuild")
    nodes.shell(f"{REBUILD}; test ! -e {MARKER}", facts["recovery_key"])
    nodes.serve()
    nodes.shell("reghactl restore")
    check_images(nodes.log_in(f"admin:{facts['password']}"), facts["images"])


def sample_image(nodes, _):
    """A reset imports nothing, so only adoption.json names an image that the old registry has."""
    nodes.load("adoption")
    nodes.start_open_project()
    output = nodes.shell(f"{WITH_DOCKER} reghactl reset --yes --force 2>&1")
    check("the pull from the old registry", "After the undo: Pulls work" in output, output)


PARTS = (history, commands, interrupted_rebuild, sample_image)

if __name__ == "__main__":
    stage.main(lambda nodes: run(nodes, PARTS), "verification", Stage)
