#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Compares the libraries of an inventory with this machine's mirrors, and fails unless all are known to be current.

apt gets a private state, so the result neither needs root nor depends on the last "apt-get update".
"""

import argparse
import getpass
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile


def run_apt(state: pathlib.Path, program: str, *arguments: str) -> str:
    """The status is ignored, because an unrelated source may fail. The callers check what they need."""
    settings = (
        f"Dir::State::Lists={state}",
        f"Dir::Cache={state}",
        "Dir::State::status=/dev/null",
        f"APT::Sandbox::User={getpass.getuser()}",
    )
    argv = [program, *(f"--option={setting}" for setting in settings), *arguments]
    return subprocess.run(argv, env=os.environ | {"LC_ALL": "C"}, capture_output=True, text=True, check=False).stdout


def read_libraries(inventory: pathlib.Path) -> dict[str, str]:
    """The version of each package of the system."""
    components = json.loads(inventory.read_text())["components"]
    return {entry["name"]: entry["version"] for entry in components if "distro=" in entry.get("purl", "")}


def is_older(version: str, other: str) -> bool:
    return subprocess.run(["dpkg", "--compare-versions", version, "lt", other], check=False).returncode == 0


def find_problems(libraries: dict[str, str], state: pathlib.Path) -> list[str]:
    (state / "partial").mkdir()
    run_apt(state, "apt-get", "update")
    if not re.search(r"-security$", run_apt(state, "apt-get", "indextargets", "--format=$(CODENAME)\n$(SUITE)"), re.M):
        return ["apt has no source of security updates that it can read, so the libraries may be outdated"]
    policy = run_apt(state, "apt-cache", "policy", *libraries)
    candidates = dict(re.findall(r"^(\S+):\n.*\n +Candidate: (\d\S*)$", policy, re.M))
    problems = []
    for name, version in libraries.items():
        if name not in candidates:
            problems.append(f"no source of apt has {name}, so {version} may be outdated")
        elif is_older(version, candidates[name]):
            problems.append(f"{name} {version} is outdated: apt has {candidates[name]}")
    return problems


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("inventory", type=pathlib.Path)
    libraries = read_libraries(parser.parse_args().inventory)
    with tempfile.TemporaryDirectory() as state:
        problems = find_problems(libraries, pathlib.Path(state))
    if problems:
        sys.exit("\n".join(problems))


if __name__ == "__main__":
    main()
