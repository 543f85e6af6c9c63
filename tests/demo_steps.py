# SPDX-License-Identifier: GPL-2.0-or-later
"""Chooses the cluster of tests/demo, builds and downloads its parts side by side, and starts the demo."""

import argparse
import functools
import os
import pathlib
import shutil
import signal
import sys
import time

import garage
import registry
from check_run import ACTIVE_STEPS, ROOT, RUNNING, Aside, Summary, end, last, run
from machine import LabError
from progress import Progress

TIMEOUT_S = 3600
Commands = list[list[object]]


def python(module: str, call: str) -> Commands:
    return [[sys.executable, "-B", "-c", f"import {module}; {module}.{call}"]]


def is_configured(build: pathlib.Path) -> bool:
    """A container can see the directory of its host, under another path."""
    cache = build / "CMakeCache.txt"
    return (build / "build.ninja").exists() and f"CMAKE_HOME_DIRECTORY:INTERNAL={ROOT}\n" in cache.read_text()


def select_build() -> Commands:
    """Sets REGHA_BUILD. The build of tests/check is reused; a new one takes half the time without optimization."""
    if os.environ.get("REGHA_BUILD"):
        return []
    build = ROOT / ("build" if is_configured(ROOT / "build") else "build-demo")
    os.environ["REGHA_BUILD"] = str(build)
    configure = ["cmake", "-G", "Ninja", "-B", build, "-S", ROOT, "-DCMAKE_BUILD_TYPE=Debug", "-DCMAKE_C_FLAGS_DEBUG="]
    compile_programs = ["cmake", "--build", build, "--target", "programs"]
    return [compile_programs] if is_configured(build) else [configure, compile_programs]


def plan_recommended_cluster() -> dict[str, Commands]:
    return {
        "building the registry": python("registry", "program()"),
        "installing the machines' Debian": python("nspawn_machine", "make_root(print)"),
        "fetching docker": python("real_clients", "search_path('docker')"),
        "packaging Garage": python("recommended", "garage_package()"),
    }


def plan_lighter_cluster() -> dict[str, Commands]:
    if not os.environ.get("REGHA_LAB_REGISTRY") and not registry.find_without_building(3):
        print("demo: the registry is Debian's docker-registry 2.8; REGHA_LAB_REGISTRY=3 builds Distribution 3")
        os.environ["REGHA_LAB_REGISTRY"] = "2"
    return {
        "preparing the registry": python("registry", "program()"),
        "fetching containerd": python("engines", "unpack('containerd', 'containerd')"),
    }


def run_job(name: str, commands: Commands, summary: Summary) -> None:
    with summary.timed(name):
        for command in commands:
            status, output = run(command, TIMEOUT_S, PYTHONPATH="tests/boot:tests/lab/kit")
            if status:
                summary.fail(name, last(output, 25))
                return


def prepare(jobs: dict[str, Commands]) -> None:
    """The first failure ends the other jobs."""
    print(f"== Preparation: {', '.join(jobs)}")
    summary = Summary()
    running = [Aside(name, functools.partial(run_job, name, commands)) for name, commands in jobs.items()]
    try:
        while running and not summary.failures:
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
    with Progress(lambda: ", ".join(ACTIVE_STEPS) or "fetching Garage"):
        is_recommended = is_recommended_cluster(options)
        jobs = plan_recommended_cluster() if is_recommended else plan_lighter_cluster()
        prepare({"building regha": select_build()} | jobs)
    script = ROOT / ("tests/boot/demo.py" if is_recommended else "tests/lab/kit/demo.py")
    os.execv(sys.executable, [sys.executable, "-B", script, *sys.argv[1:]])


if __name__ == "__main__":
    try:
        main()
    except LabError as error:
        sys.exit(f"demo: {error}")
    except KeyboardInterrupt:
        sys.exit("demo: interrupted")
