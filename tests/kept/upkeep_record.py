# SPDX-License-Identifier: GPL-2.0-or-later
"""Records the part "upkeep" for make.py: what gc and the backup remember between their runs."""

import json
import pathlib
import re

from kept import recovery_stage
from kept.recovery_record import LARGE_LAYER_BYTES, Pusher
from kept.recovery_stage import PATHS, SETUP, STORE
from waiting import wait_for

SMALL_DISK = "/srv/small"
BACKUP, REPORT = f"{SMALL_DISK}/backup", "/run/regha/backup-registry.report"
COMPLETED, DUE, SCHEDULED = (f"/var/lib/regha/gc-{name}.registry" for name in ("completed", "due", "stamp"))
TAG_COUNT = 6
GC_INTERVAL_HOURS = 8760  # No scheduled run disturbs a test.


class Stage(recovery_stage.Stage):
    directory = "upkeep"

    def _set_up(self) -> None:
        """After two large layers, the backup has no room for two more."""
        super()._set_up()
        self.shell(f"mkdir {SMALL_DISK}; mount -t tmpfs -o size={4 * LARGE_LAYER_BYTES},mode=755 none {SMALL_DISK}")

    def configure_gc(self, repositories: str, interval: str = f"{GC_INTERVAL_HOURS}h") -> None:
        rule = f'{{ repositories = "{repositories}"; keep_last = 1; }}'
        settings = f'every = "{interval}"; grace = "1s"; settle = "1s"; keep_deleted = "72h"; retention = ( {rule} );'
        path = self.path("/etc/regha/regha.conf")
        path.write_text(re.sub(r"(?<=gc = \{).*?(?=\n    \};)", settings, path.read_text(), flags=re.DOTALL))
        self.shell("reghactl apply")

    def wait_for_health_code(self, code: str) -> None:
        wait_for(code, lambda: code in self.nodes[0].health_codes(own=True), 120, every=0.2)


def record_backup(nodes: Stage, pusher: Pusher) -> None:
    """Most tags of the last snapshot are in team/old."""
    nodes.shell(f"mkdir {BACKUP}; reghactl backup init {BACKUP}")
    for number in range(TAG_COUNT):
        pusher.push("team/old", f"v{number}")
    for tag in ("v1", "v2"):
        pusher.push("team/app", tag, pusher.push_blobs("team/app", LARGE_LAYER_BYTES))
        nodes.shell("reghactl backup")
    nodes.wait_for_health_code("backup-space-low")


def record_stamps(nodes: Stage) -> None:
    """After a complete run, the scheduled ones skip a rule that nobody has confirmed."""
    nodes.shell("reghactl gc")
    nodes.configure_gc("team/old", "5s")
    nodes.wait_for_health_code("gc-overdue")
    nodes.save("stamps", f"{COMPLETED} {DUE}")


def record_removal(nodes: Stage) -> None:
    """The confirmed rule applies to no repository yet."""
    nodes.configure_gc("ci/*")
    nodes.shell("reghactl gc --delete-repository team/old --confirm; reghactl gc --confirm")


def record(kept: pathlib.Path, tree: pathlib.Path) -> None:
    with Stage(kept, tree / "build") as nodes:
        nodes.samples.mkdir()
        nodes.erase()
        login = "admin:" + nodes.shell_json(f"{SETUP} --directory {STORE} -j")["password"]
        nodes.serve()
        pusher = Pusher(nodes.log_in(login))
        record_backup(nodes, pusher)
        record_stamps(nodes)
        record_removal(nodes)
        nodes.save("cluster", f"{PATHS} {BACKUP} {REPORT}")
    images = {name: digest for name, digest in pusher.images.items() if name.startswith("team/app ")}
    (nodes.samples / "facts.json").write_text(json.dumps({"admin": login, "images": images}, indent=1) + "\n")
