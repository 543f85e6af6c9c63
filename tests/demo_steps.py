# SPDX-License-Identifier: GPL-2.0-or-later
"""Chooses the cluster of tests/demo, builds and downloads its parts side by side, and starts the demo."""

import argparse
import dataclasses
import os
import shutil
import signal
import subprocess
import sys
import time

import garage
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


def plan_recommended_cluster() -> list[Job]:
    return [
        Job("installing the machines' Debian", python("boot.nspawn_machine", "make_root(print)"), needs_packages=False),
        Job("building the registry", python("registry", "program()"), needs_packages=False, niceness=5),
        Job("fetching docker", python("real_clients", "search_path('docker')")),
        Job("packaging Garage", python("boot.recommended", "garage_package()")),
    ]


def plan_lighter_cluster() -> list[Job]:
    if not os.environ.get("REGHA_LAB_REGISTRY") and not registry.find_without_building(3):
        print("demo: the registry is Debian's docker-registry 2.8; REGHA_LAB_REGISTRY=3 builds Distribution 3")
        os.environ["REGHA_LAB_REGISTRY"] = "2"
    return [
        Job("preparing the registry", python("registry", "program()"), needs_packages=False),
        Job("fetching containerd", python("engines", "unpack('containerd', 'containerd')")),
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


def is_recommended_cluster(options: argparse.Namespace) -> bool:
    if options.store:
        return False
    if garage.find():
        return True
    remedy = "the recommended cluster needs Garage; install it or micromamba, or let tests/check compile it"
    if options.picture:
        raise LabError(remedy)
    print(f"demo: {remedy}\ndemo: running a lighter cluster, without systemd, TLS or a login")
    return False


def main() -> None:
    parser = argparse.ArgumentParser(prog="tests/demo")
    parser.add_argument("--keep", action="store_true")
    cluster = parser.add_mutually_exclusive_group()
    cluster.add_argument("--picture")
    cluster.add_argument("--store")
    options = parser.parse_args()
    if options.picture and not shutil.which("chromium"):
        parser.error("--picture needs the package chromium")
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)
    os.environ.setdefault("REGHA_GARAGE", "any")
    os.environ.setdefault("REGHA_DISTRIBUTION", "any")
    with (
        subprocess.Popen([ROOT / "tests/bootstrap", "--demo"]) as installation,
        Progress(lambda: ", ".join(ACTIVE_STEPS) or "fetching packages"),
    ):
        is_recommended = is_recommended_cluster(options)
        jobs = plan_recommended_cluster() if is_recommended else plan_lighter_cluster()
        prepare([*jobs, Job("building regha", select_build(), niceness=10)], installation)
    script = ROOT / ("tests/boot/demo.py" if is_recommended else "tests/kit/demo.py")
    os.execv(sys.executable, [sys.executable, "-B", script, *sys.argv[1:]])


if __name__ == "__main__":
    try:
        main()
    except LabError as error:
        sys.exit(f"demo: {error}")
    except KeyboardInterrupt:
        sys.exit("demo: interrupted")
