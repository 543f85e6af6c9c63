# SPDX-License-Identifier: GPL-2.0-or-later
"""A node and one of a former commit understand each other: peer frames 1 and requests 1, in both directions.

This build runs on one machine of the lab; what the former node says on the other is recorded.
"""
import json

import pytest

from kept import breaks, speaker, stage
from kept.peers_stage import HEALTH, HEALTH_ISSUE, LB_QUALITY, REGISTRY, SOURCES, Former
from kept.releases import STAGE_MARKS, releases_with
from kept.stage import check
from waiting import wait_for

pytestmark = [*STAGE_MARKS, pytest.mark.sanitized]

YES, AGAIN = 0, 1
DEGRADED, DOWN = 2, 3  # health levels
# The leading bytes that are the same in each run: port, transfers and MTU; level, storage and spare.
STABLE_BYTES = {LB_QUALITY: 22, HEALTH: 4}


@pytest.fixture(scope="module", params=releases_with("wire"))
def nodes(request, build):
    with stage.Stage(request.param, build=build) as nodes:
        yield nodes


@pytest.fixture(scope="module")
def former(nodes):
    former = Former(nodes, state=sample(nodes, "state"))
    former.frames.recorded = recorded(nodes, former)
    nodes.start([former.node])
    return former


def sample(nodes, name):
    return bytes.fromhex((nodes.kept / "wire" / f"{name}.hex").read_text())


def recorded(nodes, former):
    return speaker.open_frame(former.frames.key, sample(nodes, "frame"), former.node.address, former.machine.address)


def check_health(nodes, former):
    """The node shows the health and the issue that the former node reports."""
    issue = speaker.news(recorded(nodes, former))[1][HEALTH_ISSUE][4:]
    issue, code = (field.decode() for field in issue.split(b"\0")[:2])  # Binary fields follow the code.
    expected = json.loads(breaks.read_text(nodes.kept / "wire/cluster.json"))
    wait_for(f"the row {expected}", lambda: expected.items() <= former.node.ctl_json("show", "cluster")[1].items())
    wait_for(f"the issue {issue}", lambda: any(row["object"] == "n2" and issue in row["what"] and code in row["code"]
                                               for row in former.node.ctl_json("show", "health")))


def test_understands(nodes, former):
    """All that the former node says of itself."""
    wanted = json.loads(breaks.read_text(nodes.kept / "wire/node.json"))
    wait_for("the former node to be heard", lambda: former.row()["reachable"])
    found = wait_for("its news", lambda: former.row()["digest"] and former.row())
    check("what is shown of it", wanted.items() <= found.items(), f"{found}, was {wanted}")
    check_health(nodes, former)


def test_is_understood(nodes, former):
    """What this node says means the same to the former one."""
    routers, items = speaker.news(recorded(nodes, former))

    def same():
        there, said = speaker.news(former.frames.heard)
        # The recorded node never leaves the Active state, so after some seconds this one is down, not degraded.
        if b"\0split-brain\0" in said.get(HEALTH_ISSUE, b"") and said[HEALTH][0] == DOWN:
            said[HEALTH] = bytes([DEGRADED]) + said[HEALTH][1:]
        is_same = all(said.get(tag) == items[tag] for tag in (REGISTRY, SOURCES))
        is_same &= all(said.get(tag, b"")[:count] == items[tag][:count]
                       for tag, count in STABLE_BYTES.items() if tag in items)
        return there == routers and is_same and said.keys() >= items.keys()
    wait_for(f"a frame that says {routers} {items}", same)


def test_agrees(nodes, former):
    """A bundle goes to the former node, and comes from it."""
    former.joins(sample(nodes, "state"))
    asked = former.requests.asked
    wait_for("an offer and its end", lambda: {speaker.OFFER, speaker.COMMIT} <= asked.keys())
    offer = sample(nodes, "offer")
    whole = offer[offer.index(b"RGHA"):]
    check("the offer", asked[speaker.OFFER][:2] == offer[:2] and asked[speaker.OFFER].endswith(whole), asked)
    result, _ = former.ask(speaker.OFFER, offer)
    check("an offer of the former node", result in (YES, AGAIN), result)
    result, bundle = former.ask(speaker.FETCH, sample(nodes, "commit"))
    check("a bundle that is fetched", result == 0 and bundle.endswith(whole), (result, bundle))


def test_commands(former):
    """A command for the other node, in both directions."""
    former.node.ctl("resume", "n2")
    check("a command for the former node", former.requests.asked.get(speaker.VERB) == b"resume", former.requests.asked)
    result, text = former.ask(speaker.VERB, b"resume")
    check("a command of the former node", result == 0 and text == b"resumed\n", (result, text))
