# SPDX-License-Identifier: GPL-2.0-or-later
"""Records the part "verification" for make.py: the client check, an interrupted setup, an adoption's sample image."""

import json
import pathlib
import re

from kept import answers, production_record, script
from kept.production_record import ADOPT
from kept.recovery_record import OLD_CONFIG, Pusher, fill_old_registry
from kept.recovery_stage import BACKUP, PATHS, PUBLIC_NAME, REBUILD, SETUP, STORE
from waiting import wait_for

HISTORY, MARKER = "/var/lib/regha/client-check", "/run/regha/setup-unfinished"
OPEN_CONFIG = OLD_CONFIG.partition("auth:")[0]  # Without a terminal, adopt cannot ask for a login.
FAILING_SYSTEMCTL = """#!/bin/sh
case "$*" in *is-*) exit 1 ;; esac
test ! -d /etc/regha/shared
"""


class Stage(production_record.Stage):
    directory, registry_version = "verification", 2

    def start_open_project(self) -> None:
        self.shell(f"echo {self.nodes[0].address} {PUBLIC_NAME} >>/etc/hosts")
        self.start_project(OPEN_CONFIG)

    def check_steps(self) -> dict:
        """{step: result}"""
        return {row["step"]: row["result"] for row in self.shell_json("reghactl -j check")["steps"]}

    def wait_for_verdict(self, operation: str, expected: int) -> None:
        series = f'regha_client_check_success{{registry="registry",operation="{operation}"}}'
        wait_for(f"{series} {expected}", lambda: self.nodes[0].metrics().get(series) == expected, 120, every=0.2)


def record_cluster(nodes: Stage, facts: dict) -> None:
    """Every step of the check has worked."""

    def is_history_final() -> bool:
        """The steps have one hash, unless some have last worked during a change."""
        return bool(re.fullmatch(r"registry \w+( \w{2,})\1{7}\n", nodes.path(HISTORY).read_text()))

    nodes.erase()
    facts["password"] = nodes.shell_json(f"{SETUP} --directory {STORE} -j")["password"]
    nodes.serve()
    pusher = Pusher(nodes.log_in(f"admin:{facts['password']}"))
    for repository in ("regha/any", "team/app"):  # Setup pushes the first only if it starts regha.
        pusher.push(repository, "latest")
    facts["images"] = pusher.images
    for operation in ("pull", "push"):
        nodes.wait_for_verdict(operation, 1)
    wait_for("the history", is_history_final, 240, every=0.2)
    nodes.save("cluster")
    facts["steps"] = nodes.check_steps()
    facts["metrics"] = [line for line in answers.metrics(nodes.nodes[0]) if line.startswith("regha_client_check_")]
    fields = script.run(nodes.nodes[0], nodes.samples, PASSWORD=facts["password"])
    (nodes.samples / "fields.txt").write_text("\n".join(["# JSON fields that commands.txt prints.", *fields, ""]))


def record_rebuild(nodes: Stage, facts: dict) -> None:
    """It has created the shared configuration, so it cannot begin again. Then it could not start regha."""
    facts["recovery_key"] = nodes.shell_json(f"mkdir {BACKUP}; reghactl -j backup init {BACKUP}")["recovery_key"]
    nodes.shell("reghactl backup")
    nodes.erase()
    nodes.shell("mkdir -p /run/systemd/system; cat >/tmp/systemctl; chmod +x /tmp/systemctl", FAILING_SYSTEMCTL)
    nodes.shell(f"! PATH=/tmp:$PATH {REBUILD}", facts["recovery_key"])
    nodes.shell(f"rmdir /run/systemd/system; test -d /etc/regha/shared; test -e {MARKER}")
    nodes.save("rebuild", f"{PATHS} {BACKUP} {MARKER}")


def record_adoption(nodes: Stage, _: dict) -> None:
    """Only the cutover is missing."""
    fill_old_registry(nodes)
    nodes.start_open_project()
    nodes.shell(f"{ADOPT} --open")
    nodes.serve()
    nodes.shell(f"{ADOPT} --open")
    nodes.shell("""grep '"sample_image": *"[^"]' /etc/regha/local/adoption.json""")
    nodes.save("adoption")


def record(kept: pathlib.Path, tree: pathlib.Path) -> None:
    facts = {}
    with Stage(kept, tree / "build") as nodes:
        for step in (record_cluster, record_rebuild, record_adoption):
            step(nodes, facts)
    (nodes.samples / "facts.json").write_text(json.dumps(facts, indent=1) + "\n")
