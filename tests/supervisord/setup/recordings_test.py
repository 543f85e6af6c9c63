# SPDX-License-Identifier: GPL-2.0-or-later
"""Compares the output, exit status, files and units of setup's commands with tests/golden/setup.

REGHA_BUILD can be a build of any release. REGHA_WRITE_GOLDEN=1 records its commands.
"""

import difflib
import json
import os
import re

import pytest

import setup_machine
from paths import PROGRAMS, TESTS
from setup_machine import ADOPT, DRILL, GARAGE, MOVE, PLACE, RESTORE, SECOND, SETUP, SetupMachine, normalize

pytestmark = [pytest.mark.root, pytest.mark.plain, pytest.mark.needs("docker-registry", "skopeo")]

LIVE, OLD_REGISTRY = SetupMachine.go_live, SetupMachine.start_old_registry

# Each case begins on an empty machine. A step is the arguments of reghactl, those with the answers on a terminal,
# a shell command after "!", or a method of the machine.
CASES = {
    "plain": [f"{SETUP} --dry-run", f"setup {PLACE}", SETUP, SETUP, "reset --dry-run", "reset --yes", "reset --yes"],
    "json": [f"-j {SETUP} --dry-run", f"-j {SETUP}", "-j setup --yes", "-j reset --yes"],
    "refusals": ["setup --yes", f"-j {SETUP} --metadata-directory /var/lib/ssd", MOVE, "setup --prepare"],
    "without_systemd": ["!rm -r /run/systemd", f"{SETUP} --login me", "setup --yes --recommended"],
    "draft": [f"{SETUP},{SECOND}", "setup --vrid 7 --dry-run", "-j setup --yes --vrid 7"],
    "firewall": [
        "!touch /etc/ufw-rules",
        f"{SETUP},{SECOND} --dry-run",
        f"{SETUP},{SECOND} --open-firewall",
        "!reghactl setup --check-node; : >/etc/ufw-rules; rm /run/test/units/regha-drain.service",
        "setup --prepare --dry-run",
        "setup --prepare --yes --open-firewall",
        "reset --yes",
    ],
    "low_port": [f"{SETUP} --port 443", "setup --yes --port 80", "reset --yes"],
    "node_proxy": [f"{SETUP} --node-proxy --public-name registry.test", "reset --yes"],
    "garage": [LIVE, f"{GARAGE} --dry-run", f"{GARAGE} --metadata-directory /var/lib/ssd", GARAGE, "-j reset --yes"],
    "join": [SetupMachine.become_second_node, "join join --dry-run", "join join --yes", "join join --yes"],
    "terminal": [
        LIVE,
        "!mkdir /run/backup",
        (f"setup {PLACE}", {}),
        (f"setup {PLACE} --dry-run", {"Daily backup": "/run/backup"}),
        (f"setup {PLACE}", {"Daily backup": "/run/backup", "Make these": "y"}),
    ],
    "move": [
        LIVE,
        f"{SETUP}",
        "setup --dry-run --directory /var/lib/moved",
        "store move --dry-run --create-store /var/lib/garage",
        "!rm /run/test/units/regha-drain.service",
        f"{MOVE} --dry-run",
        MOVE,
        f"-j {MOVE}",
    ],
    "old_registry": [OLD_REGISTRY, SETUP],
    "open": [f"{SETUP} --open --no-tls", "setup --recommended --dry-run"],
    "offer": [OLD_REGISTRY, (f"setup {PLACE} --public-name registry.test", {})],
    "adopt": [LIVE, OLD_REGISTRY, f"{ADOPT} --dry-run", f"-j {ADOPT} --port 80", MOVE, "reset --yes"],
    "cutover": [LIVE, OLD_REGISTRY, ADOPT, "!systemctl stop docker-registry.service", f"{ADOPT} --cutover"],
    "rebuild": [SetupMachine.lose_cluster, LIVE, f"{RESTORE} --dry-run <key", f"{RESTORE} <key", f"{RESTORE} <key"],
    "drill": [SetupMachine.lose_cluster, LIVE, f"{DRILL} --dry-run <key", f"{DRILL} <key", "reset --yes"],
}
# These lines depend on the host or on its speed. Other tests run the clients' commands.
OMITTED = re.compile(
    r"^.*(D-Bus|clock is not|kernel|of memory|flush|on an SSD|[Ww]aiting).*\n"
    r"|(?<=On each client, paste:\n)\n(.+\n)+",
    re.M,
)


def record_command(node: SetupMachine, line: str, answers: dict[str, str] | None = None) -> str:
    before = node.describe()
    node.shell(": >/run/test/calls")
    done = node.run(f"reghactl {line}") if answers is None else node.converse(f"reghactl {line}", answers)
    if line.startswith("-j"):
        done.stdout = json.dumps(json.loads(done.stdout), sort_keys=True, separators=(",", ":")) + "\n"
    changes = list(difflib.unified_diff(before, node.describe(), n=0))[2:]
    parts = {
        "stdout": done.stdout,
        "stderr": done.stderr,
        "calls": node.shell("cat /run/test/calls"),
        "changes": "".join(f"{change}\n" for change in changes if not change.startswith("@@")),
    }
    texts = {name: normalize(OMITTED.sub("", text)) for name, text in parts.items()}
    sections = "".join(f"[{name}]\n{text}" for name, text in texts.items() if text)
    return f"$ reghactl {line}\n[status {done.returncode}]\n{sections}"


def record_case(node: SetupMachine, steps: list) -> str:
    records = []
    node.erase()
    for step in steps:
        if callable(step):
            step(node)
        elif isinstance(step, tuple):
            records.append(record_command(node, *step))
        elif step.startswith("!"):
            node.shell(step[1:])
        else:
            records.append(record_command(node, step))
    return "\n".join(records)


@pytest.fixture(scope="module")
def node(build, garage_program):
    with setup_machine.open_machine(PROGRAMS) as node:
        yield node


@pytest.mark.parametrize("name", CASES)
def test_recording(node: SetupMachine, name: str) -> None:
    path, text = TESTS / f"golden/setup/{name}.txt", record_case(node, CASES[name])
    if os.environ.get("REGHA_WRITE_GOLDEN"):
        path.write_text(text)
    if difference := "".join(difflib.unified_diff(path.read_text().splitlines(True), text.splitlines(True), name)):
        pytest.fail(difference, pytrace=False)
