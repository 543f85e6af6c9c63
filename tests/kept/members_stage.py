# SPDX-License-Identifier: GPL-2.0-or-later
"""A cluster of n1 and n2 with roles, and the machine n3, which was removed from it by force."""

from kept import shared_stage
from waiting import wait_for

REMOVED = "var/lib/regha/removed"
EPOCH = "var/lib/regha/bundles.epoch"


class Stage(shared_stage.Stage):
    directory = "members"

    def __init__(self, kept, **options):
        super().__init__(kept, nodes=("n1", "n2", "n3"), **options)


def wait_removed(node):
    path = node.root / REMOVED
    wait_for("node-removed", lambda: "node-removed" in node.health_codes(own=True), 60, every=0.2)
    wait_for("the record of the removal", lambda: path.exists() and path.read_bytes(), 60)
