# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs the steps of a job of .github/workflows on the last commit, in a container with a fresh Debian system.

The container has the job's options. A command replaces each action, and this host's cache stands for the restored one.
"""

import argparse
import re
import shlex
import subprocess
import sys

import yaml

from boot.fresh_system import container_command, fresh_system
from boot.nspawn_machine import BASE
from paths import ROOT
from unpacked import CACHE

WORKSPACE, HOST_CACHE = "/srv/workspace", "/srv/host-cache"
RUNNER_UID = 1001
# Debian's image has fewer packages than a fresh server.
REDUCE_TO_IMAGE = f"SUDO_FORCE_REMOVE=yes apt-get purge -qy --autoremove {BASE.replace(',', ' ')}"
# The container has only cgroup v2, which lacks the memory controller if this host binds that controller to version 1.
PROVIDE_MEMORY_CONTROLLER = (
    "if grep -q :memory: /proc/self/cgroup; then mount --mkdir -t cgroup -o memory none /srv/memory-cgroup; fi"
)
# {path} is the action's parameter of that name.
ACTIONS = {
    "actions/checkout": f"git clone --quiet /srv/regha . && chown {RUNNER_UID} .",
    "actions/cache/restore": f"mkdir -p {{path}} && cp -a {HOST_CACHE}/. {{path}}",
    "actions/cache/save": "du -sh {path}",
    "actions/upload-artifact": "ls -l {path}/*",
    "mamba-org/setup-micromamba": "micromamba --version",
}


def read_jobs(name):
    return yaml.safe_load((ROOT / name).read_text())["jobs"]


def expand(text, inputs):
    return re.sub(r"\$\{\{ inputs\.(\w+) }}", lambda match: inputs.get(match[1], ""), text)


def list_commands(job, inputs):
    """Of the conditions, only a missing input and a need for a failure leave out a step."""
    for step in job["steps"]:
        if expand(step.get("if", "true"), inputs) in ("", "${{ failure() }}"):
            continue
        if "uses" in step:
            yield expand(ACTIONS[step["uses"].partition("@")[0]].format_map(step.get("with", {})), inputs)
        else:
            yield expand(step["run"], inputs)


def run_job(job, run_number):
    inputs = job.get("with", {})
    if "uses" in job:
        (job,) = read_jobs(job["uses"]).values()
    job_options = shlex.split(job["container"].get("options", ""))
    commands = [REDUCE_TO_IMAGE, *list_commands(job, inputs)]
    if "--privileged" in job_options:
        commands.insert(0, PROVIDE_MEMORY_CONTROLLER)
    script = "\n".join(shlex.join(["sh", "-exc", command]) for command in commands)
    variables = {"CI": "true", "GITHUB_OUTPUT": "/dev/null", "GITHUB_RUN_NUMBER": run_number}
    options = [
        *job_options,
        *("--rm", f"--workdir={WORKSPACE}", f"--volume={CACHE}:{HOST_CACHE}:ro"),
        *(f"--env={name}={value}" for name, value in variables.items()),
    ]
    with fresh_system("HEAD", ACTIONS["mamba-org/setup-micromamba"] in commands) as root:
        (root / WORKSPACE[1:]).mkdir()
        return subprocess.run(container_command(root, options, "sh", "-ec", script), check=False).returncode


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("workflow", help="such as .github/workflows/check.yml")
    parser.add_argument("job")
    parser.add_argument("--run-number", type=int, default=1, help="selects the part of the long tests")
    arguments = parser.parse_args()
    jobs = read_jobs(arguments.workflow)
    if arguments.job not in jobs:
        parser.error(f"{arguments.workflow} has only these jobs: {', '.join(jobs)}")
    sys.exit(run_job(jobs[arguments.job], arguments.run_number))


if __name__ == "__main__":
    main()
