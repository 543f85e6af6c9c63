# SPDX-License-Identifier: GPL-2.0-or-later
"""A lab machine that replays the frames and requests of an earlier release."""

from kept import speaker

REGISTRY, SOURCES = 4, 9  # tags of what reghad says in a frame: the same at each run of this stage
LB_QUALITY, HEALTH, HEALTH_ISSUE = 20, 32, 33  # tags since 40a66469


class Former:
    """The second node, of which nothing runs but what is recorded."""

    def __init__(self, nodes, state=b""):
        self.machine, self.node = nodes.nodes[1], nodes.nodes[0]
        self.key = bytes.fromhex((nodes.kept / "cluster.key").read_text())
        self.frames = speaker.Frames(self.machine, self.machine.address, self.node.address, self.key)
        self.requests = speaker.Requests(self.machine, self.machine.address, self.node.address, self.key,
                                         {speaker.STATE: state})
        self.frames.start()
        self.requests.start()

    def ask(self, kind, body=b""):
        return speaker.ask(self.machine, self.machine.address, self.node.address, self.key, kind, body)

    def joins(self, state):
        """It has met the node's memory, and both vote."""
        _, answer = self.ask(speaker.STATE)
        self.requests.answers[speaker.STATE] = speaker.join(state, answer)

    def row(self):
        """How the node shows it."""
        row = self.node.ctl_json("show", "nodes")[1]
        return {key: value for key, value in row.items() if key != "seen_seconds"}
