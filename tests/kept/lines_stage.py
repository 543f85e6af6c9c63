# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs the command lines in a kept release's directory `lines`, and derives facts about how each was read.

A line is a shell command, a tab, and its facts:

    status=N      the exit status
    .PATH[=VALUE] a field of the JSON output
    echoes=WORD   the output repeats this argument
    same          a variant, which is indented, prints what the last unindented line printed, except for numbers
    NAME=VALUE    printed by a function of lines_functions.sh, or `forwarded`: the line that n2 received
"""

import hashlib
import json
import os
import pathlib
import re
import subprocess
from collections.abc import Iterator

from kept import programs, shared_stage, stage
from waiting import wait_for

USAGE_ERROR = 2
FUNCTIONS = (stage.KEPT / "lines_functions.sh").read_text()
# The values of these fields depend only on the command line.
STABLE_FIELDS = {
    "changed",
    "result",
    "repository",
    "tag",
    "role",
    "repositories",
    "names",
    "url",
    "removal_count",
    "image_count",
    "freed_blobs",
    "undoable_blobs",
}
IMAGES = ("team/app:v1", "team/app:v2", "ci/app:v1", "ci/app:pr-1", "ci/old:v1")


def read_lines(path: pathlib.Path) -> list[tuple[str, set[str]]]:
    rows = (line.partition("\t") for line in programs.read(path))
    return [(command, set(facts.split())) for command, _, facts in rows]


def stable_values(value: object, path: str = "") -> Iterator[str]:
    if isinstance(value, dict):
        for name, member in value.items():
            yield from stable_values(member, f"{path}.{name}")
    elif isinstance(value, list):
        for item in value:
            yield from stable_values(item, path)
    elif path.rpartition(".")[2] in STABLE_FIELDS:
        yield f"{path}={value}"


def output_facts(command: str, stdout: str, stderr: str) -> Iterator[str]:
    """The values that `show` prints change with time, so only the kind of its answer counts."""
    is_status = re.search(r"(?<!certificate )\b(sh|sho|show|s|nagios|dump|bundle|help|h)\b", command)
    try:
        document = json.loads(stdout)
    except ValueError:
        document = None
    if document is not None:
        yield "json"
    if isinstance(document, dict):
        yield from (f".{name}" for name in document)
    if not is_status:
        yield from stable_values(document)
        words = re.findall(r"[\w/.:*-]+", command)
        values = (word for word in words if re.search(r"[\d/.]|alice|bob", word) and word[0] != "-" and len(word) > 2)
        yield from (f"echoes={word}" for word in values if word in stdout + stderr and not re.fullmatch(r"\d+s", word))


def mask_numbers(text: str) -> str:
    return " ".join(re.sub(r"\S*\d\S*( (ms|us|s|min)\b)?", "", text).split())


def write_images(root: pathlib.Path) -> None:
    """The files are older than any grace period."""

    def write(path: str, text: str) -> None:
        (root / path).parent.mkdir(parents=True, exist_ok=True)
        (root / path).write_text(text)
        os.utime(root / path, (1e9, 1e9))

    def add_blob(text: str, links: str) -> str:
        name = hashlib.sha256(text.encode()).hexdigest()
        write(f"blobs/sha256/{name[:2]}/{name}/data", text)
        write(f"{links}/sha256/{name}/link", f"sha256:{name}")
        return f"sha256:{name}"

    for image in IMAGES:
        directory, tag = f"repositories/{image}".split(":")
        text = json.dumps({"author": image})
        digest = add_blob(text, f"{directory}/_layers")
        config = {"mediaType": "application/vnd.oci.image.config.v1+json", "size": len(text), "digest": digest}
        manifest = json.dumps({"schemaVersion": 2, "config": config, "layers": []})
        revision = add_blob(manifest, f"{directory}/_manifests/revisions")
        write(f"{directory}/_manifests/tags/{tag}/current/link", revision)


class Stage(shared_stage.Stage):
    """The lines run on n1. n2 joins only for the last file."""

    def shell(self, command: str, check: bool = True) -> subprocess.CompletedProcess[str]:
        script = f"{FUNCTIONS}\n{'set -e' if check else ''}\n{command}"
        return self.nodes[0].run("sh", "-c", script, check=check, seconds=240, text_in="", environment=stage.SANITIZER)

    def prepare_files(self, is_complete: bool) -> Iterator[pathlib.Path]:
        """Yields each file once the stage is in the state that it needs."""
        directory, (first, second) = self.kept / "lines", self.nodes
        pattern = "*.txt" if is_complete else ".txt"
        write_images(first.disk / "source/docker/registry/v2")
        self.shell("create_files")
        yield from sorted(directory.glob(f"new{pattern}"), reverse=True)
        self.shell("create_cluster")
        self.start([first])
        self.wait_in_sync(("n1",))
        self.shell("complete_cluster")
        self.wait_in_sync(("n1",))
        yield from sorted(directory.glob(f"node{pattern}"), reverse=True)
        yield from sorted(directory.glob(f"modes{pattern}"), reverse=True)
        if is_complete:
            token = json.loads(self.shell(f"reghactl -j node add n2 {second.address}").stdout)["token"]
            shared_stage.ctl(second, "setup", "--join", "-", text_in=token)
            self.start([second])
            self.wait_in_sync()
            self.shell("reghactl wait 60s heard n2")
            yield directory / "peer-long.txt"

    def take_forwarded(self) -> list[str]:
        """Returns the commands in n2's journal since the last call. A local command marks their end."""
        peer, marker = self.nodes[1], "clear counters"

        def commands() -> list[str]:
            messages = "\n".join(entry.get("MESSAGE", "") for entry in peer.journal.entries)
            return re.findall(r'command="(.*)" result', messages)

        peer.ctl(*marker.split())
        wait_for("the journal of n2", lambda: marker in commands())
        found = [command for command in commands() if not command.startswith((marker, "bundle admin"))]
        peer.journal.entries.clear()
        return found

    def run_file(self, path: pathlib.Path) -> Iterator[tuple[str, set[str], set[str], str]]:
        """Yields each command with its recorded facts, its present facts and its output."""
        canonical = None
        for command, recorded in read_lines(path):
            done = self.shell(command, check=False)
            output = done.stdout + done.stderr
            facts = {f"status={done.returncode}", *re.findall(r"^fact (.*)", done.stderr, re.MULTILINE)}
            # A warning on standard error is no difference.
            answer = mask_numbers(done.stdout or done.stderr.strip().rpartition("\n")[2])
            if done.returncode != USAGE_ERROR:
                facts.update(output_facts(command, done.stdout, done.stderr))
            if not command.startswith(" "):
                canonical = answer
            elif answer == canonical and done.returncode != USAGE_ERROR:
                facts.add("same")
            if self.nodes[1].init:
                facts.update(f"forwarded={line}" for line in self.take_forwarded())
            yield command, recorded, {fact.replace(" ", "+") for fact in facts}, output


def record(kept: pathlib.Path, tree: pathlib.Path) -> None:
    """Completes the lines that have no facts."""
    with Stage(kept, build=tree / "build") as nodes:
        for path in nodes.prepare_files(is_complete=True):
            lines = [line for line in path.read_text().splitlines() if line.startswith("#")]
            for command, recorded, found, _ in nodes.run_file(path):
                lines.append(f"{command}\t{' '.join(sorted(recorded or found, reverse=True))}")
            path.write_text("\n".join(lines) + "\n")
