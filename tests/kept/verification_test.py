# SPDX-License-Identifier: GPL-2.0-or-later
"""This build uses the files that verification_record.py has saved of an earlier release.

They are the client check's results and history, the marker of an interrupted setup, and an adoption's sample image.
regha ignores them if it cannot read them, so each test checks a result that needs the file.
"""

import pytest

from kept import answers, script
from kept.production_record import WITH_DOCKER
from kept.recovery_stage import REBUILD, check_images
from kept.releases import STAGE_MARKS, releases_with
from kept.stage import check
from kept.verification_record import MARKER, Stage

pytestmark = [*STAGE_MARKS, pytest.mark.plain]

CLOSE_LOGIN_PORT = """table inet kept {
    chain output { type filter hook output priority 0; tcp dport 5002 reject with tcp reset; }
}"""


@pytest.fixture(scope="module", params=releases_with("verification"))
def nodes(request, build):
    with Stage(request.param, build=build) as nodes:
        yield nodes


def test_history(nodes):
    """A failed login counts only if it has worked at the same URL and with the same settings."""
    nodes.load("cluster")
    nodes.shell("nft -f -", CLOSE_LOGIN_PORT)
    try:
        nodes.serve()
        nodes.wait_for_verdict("pull", 0)
    finally:
        nodes.shell("nft delete table inet kept")


def test_commands(nodes, facts):
    """Continues with the cluster of test_history()."""
    for operation in ("pull", "push"):
        nodes.wait_for_verdict(operation, 1)
    metrics = set(answers.metrics(nodes.nodes[0]))
    check("the metrics", metrics.issuperset(facts["metrics"]), facts["metrics"])
    steps = nodes.check_steps()
    check("the steps", facts["steps"].items() <= steps.items(), steps)
    script.verify(nodes.nodes[0], nodes.samples, PASSWORD=facts["password"])


def test_interrupted_rebuild(nodes, facts):
    """Without the marker, setup refuses to rebuild on a configured node."""
    nodes.load("rebuild")
    nodes.shell(f"{REBUILD}; test ! -e {MARKER}", facts["recovery_key"])
    nodes.serve()
    nodes.shell("reghactl restore")
    check_images(nodes.log_in(f"admin:{facts['password']}"), facts["images"])


def test_sample_image(nodes):
    """A reset imports nothing, so only adoption.json names an image that the old registry has."""
    nodes.load("adoption")
    nodes.start_open_project()
    output = nodes.shell(f"{WITH_DOCKER} reghactl reset --yes --force 2>&1")
    check("the pull from the old registry", "After the undo: Pulls work" in output, output)
