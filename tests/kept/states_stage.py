# SPDX-License-Identifier: GPL-2.0-or-later
"""A backup of one node in each special state. record() writes the part "states" for make.py."""

import json
import pathlib

from kept import recovery_stage
from kept.recovery_stage import BACKUP, NEW_STORE

# The part and the archives that have a node in each state.
ARCHIVES = {
    "adoption": ("formats", "adoption"),
    "takeover": ("recovery", "adoption"),
    "move": ("recovery", "move", "backup"),
    "rebuild": ("recovery", "rebuild", "backup"),
    "second site": ("recovery", "second-site", "backup"),
    "main site": ("recovery", "cluster", "backup"),
}
SNAPSHOT_STATES = ("adoption", "takeover", "move", "demotion")


class Stage(recovery_stage.Stage):
    directory = "states"

    def enter(self, state: str) -> dict:
        """Returns the facts of the part that has the state."""
        part, *names = ARCHIVES[state]
        self.load(*(f"../{part}/{name}" for name in names))
        self.serve()
        return json.loads((self.samples.parent / part / "facts.json").read_text())

    def write_snapshot(self, state: str) -> dict:
        """Returns the recovery key, an admin's login and the images."""
        facts = self.enter("main site" if state == "demotion" else state)
        if state in ("adoption", "takeover"):
            key = self.shell_json(f"mkdir {BACKUP}; reghactl -j backup init {BACKUP}")["recovery_key"]
            self.shell("reghactl backup")
            return {"key": key, "login": facts.get("alice") or facts["logins"][0], "images": facts["adopted"]}
        if state == "demotion":
            # The first attempt leaves a second site, whose files the second one saves.
            tree = f"{recovery_stage.STORE}/{recovery_stage.TREE}"
            self.shell(f"mv {tree}/repositories {NEW_STORE}; mkdir {tree}/repositories; ! reghactl backup demote")
            self.shell(f"mv -T {NEW_STORE} {tree}/repositories; grep -q 'follow = true' /etc/regha/regha.conf")
        self.shell("reghactl backup demote" if state == "demotion" else "reghactl backup")
        images = facts["snapshots"][max(facts["snapshots"])]
        return {"key": facts["recovery_key"], "login": facts["admin"], "images": images}


def record(kept: pathlib.Path, tree: pathlib.Path) -> None:
    facts = {}
    with Stage(kept, tree / "build") as nodes:
        nodes.samples.mkdir(exist_ok=True)
        for state in SNAPSHOT_STATES:
            facts[state] = nodes.write_snapshot(state)
            nodes.save(state, BACKUP)
    (nodes.samples / "facts.json").write_text(json.dumps(facts, indent=1) + "\n")
