# SPDX-License-Identifier: GPL-2.0-or-later
"""tests/demo --keep: scripts with which another terminal enters the machines and switches their power."""

import dataclasses
import os
import pathlib
import shlex
import tempfile
from collections.abc import Callable

INSTRUCTIONS = """
== The cluster keeps running until Ctrl-C. In another terminal:
sudo sh {directory}/n1            # a shell on a node ({names}); try: reghactl show cluster
sudo sh {directory}/client        # a shell on the client; try: {example}
sudo sh {directory}/power off n1  # cut a node's power
sudo sh {directory}/power on n1"""
POWER_SCRIPT = """case $* in
{requests}) echo "$*" >{pipe} ;;
*) echo "usage: power off|on {names}" >&2 && exit 2 ;;
esac
"""


@dataclasses.dataclass
class Controls:
    """Of one node. `enter` returns the words that precede a command there, which change with each boot."""

    enter: Callable[[], list[str]]
    cut_power: Callable[[], object]
    power_on: Callable[[], object]
    is_on: bool = True


def write_entrance(script: pathlib.Path, words: list[str]) -> None:
    script.write_text(f'exec {shlex.join(words)} env TERM="$TERM" "${{@:-bash}}"\n')


def switch_power(node: Controls, script: pathlib.Path, is_on: bool) -> None:
    if is_on and not node.is_on:
        node.power_on()
        write_entrance(script, node.enter())
    elif node.is_on and not is_on:
        script.write_text(f"echo {script.name} is off >&2; exit 1\n")
        node.cut_power()
    node.is_on = is_on


def keep(nodes: dict[str, Controls], client: list[str], example: str) -> None:
    """Returns after Ctrl-C."""
    with tempfile.TemporaryDirectory(prefix="regha-demo-") as path:
        directory, pipe = pathlib.Path(path), pathlib.Path(path, "requests")
        os.mkfifo(pipe)
        write_entrance(directory / "client", client)
        for name, node in nodes.items():
            write_entrance(directory / name, node.enter())
        requests = " | ".join(f'"{state} {name}"' for state in ("off", "on") for name in nodes)
        power_script = POWER_SCRIPT.format(requests=requests, pipe=shlex.quote(str(pipe)), names="|".join(nodes))
        (directory / "power").write_text(power_script)
        # With a writer of its own, the pipe never ends.
        with open(os.open(pipe, os.O_RDWR)) as lines:
            try:
                print(INSTRUCTIONS.format(directory=directory, names=", ".join(nodes), example=example), flush=True)
                for state, name in map(str.split, lines):
                    switch_power(nodes[name], directory / name, state == "on")
                    print(f"{name} is {state}", flush=True)
            except KeyboardInterrupt:
                return
