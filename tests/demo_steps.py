# SPDX-License-Identifier: GPL-2.0-or-later
"""Builds and downloads the parts of tests/demo side by side, and starts the demo."""

import argparse
import dataclasses
import os
import shutil
import signal
import subprocess
import sys
import time

import registry
from check_run import ACTIVE_STEPS, ROOT, RUNNING, Aside, Summary, end, is_configured, last, run
from progress import Progress
from waiting import LabError

TIMEOUT_S = 3600
Commands = list[list[object]]


@dataclasses.dataclass
class Job:
    name: str
    commands: Commands
    needs_packages: bool = True  # beyond those of `bootstrap --fetch`
    niceness: int = 0  # Compilers can use all processors later, so they yield to the jobs that use only one.

    def start(self) -> Aside:
        return Aside(self.name, self._run, self.niceness)

    def _run(self, summary: Summary) -> None:
        with summary.timed(self.name):
            for command in self.commands:
                status, output = run(command, TIMEOUT_S)
                if status:
                    summary.fail(self.name, last(output, 25))
                    return


def python(module: str, call: str) -> Commands:
    return [["tests/python", "-B", "-c", f"import {module}; {module}.{call}"]]


def select_build() -> Commands:
    """Sets REGHA_BUILD. The build of tests/check is reused; a new one takes half the time without optimization."""
    if os.environ.get("REGHA_BUILD"):
        return []
    directory = "build" if is_configured("build") else "build-demo"
    os.environ["REGHA_BUILD"] = str(ROOT / directory)
    compile_programs = ["cmake", "--build", directory, "--target", "programs"]
    if is_configured(directory):
        return [compile_programs]
    shutil.rmtree(ROOT / directory, ignore_errors=True)
    return [["cmake", "--preset", "demo", "-DBUILD_TESTING=OFF"], compile_programs]


def select_registry() -> None:
    """Compiling Distribution 3 would take a third of the preparation."""
    if not os.environ.get("REGHA_LAB_REGISTRY") and not registry.find_without_building(3):
        print("demo: the registry is Debian's docker-registry 2.8; REGHA_LAB_REGISTRY=3 builds Distribution 3")
        os.environ["REGHA_LAB_REGISTRY"] = "2"


def plan_jobs(store: str) -> list[Job]:
    storage_jobs = {
        "minio": Job("fetching MinIO", python("minio", "require()"), needs_packages=False),
        "garage": Job("compiling Garage", python("garage", "prepare()")),
    }
    return [
        Job("installing the machines' Debian", python("boot.nspawn_machine", "make_root(print)"), needs_packages=False),
        Job("preparing the registry", python("registry", "program()"), needs_packages=False, niceness=5),
        Job("fetching docker", python("real_clients", "search_path('docker')")),
        storage_jobs[store],
        Job("building regha", select_build(), niceness=10),
    ]


def prepare(jobs: list[Job], installation: subprocess.Popen[bytes]) -> None:
    """The first failure ends the other jobs, but not the installation, which would leave dpkg's work half done."""
    print(f"== Preparation: {', '.join(job.name for job in jobs)}")
    summary = Summary()
    waiting = [job for job in jobs if job.needs_packages]
    running = [job.start() for job in jobs if not job.needs_packages]
    try:
        while (waiting or running) and not summary.failures:
            if installation.poll():
                raise LabError("the packages could not be installed")
            if waiting and installation.returncode == 0:
                running.append(waiting.pop().start())
            time.sleep(0.1)
            for job in [job for job in running if job.has_ended()]:
                running.remove(job)
                job.join(summary)
    finally:
        for process in list(RUNNING):
            end(process, signal.SIGINT)  # Python then removes its unfinished directories.
    if summary.failures:
        raise LabError(f"{summary.failures[0][0]} has failed")


def main() -> None:
    parser = argparse.ArgumentParser(prog="tests/demo")
    parser.add_argument("--keep", action="store_true")
    parser.add_argument("--picture")
    parser.add_argument("--store", default="minio")
    options = parser.parse_args()
    if options.picture and not shutil.which("chromium"):
        parser.error("--picture needs the package chromium")
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)
    os.environ.setdefault("REGHA_GARAGE", "crate")
    os.environ.setdefault("REGHA_MINIO", "any")
    os.environ.setdefault("REGHA_DISTRIBUTION", "any")
    select_registry()
    with (
        subprocess.Popen([ROOT / "tests/bootstrap", f"--demo={options.store}"]) as installation,
        Progress(lambda: ", ".join(ACTIVE_STEPS) or "fetching packages"),
    ):
        prepare(plan_jobs(options.store), installation)
    os.execv(sys.executable, [sys.executable, "-B", ROOT / "tests/boot/demo.py", *sys.argv[1:]])


if __name__ == "__main__":
    try:
        main()
    except LabError as error:
        sys.exit(f"demo: {error}")
    except KeyboardInterrupt:
        sys.exit("demo: interrupted")
