# SPDX-License-Identifier: GPL-2.0-or-later
"""The fixtures for a real regha-launcher. A file that uses them has the marker isolated("net", "pid")."""

import contextlib
import os
import pathlib
import secrets
import shutil
import signal

import pytest

from launcher_stage import REGISTRY, RUNTIME, Stage, Want
from paths import PROGRAMS
from processes import run
from waiting import wait_for

ACCOUNTS = {
    "passwd": ["docker-registry:x:990:990::/:/bin/false", "regha:x:992:992::/:/bin/false",
               "regha-launcher:x:991:991::/:/bin/false", "toor:x:0:0::/:/bin/false"],
    "group": ["regha:x:992:regha-launcher", "regha-launcher:x:991:", "docker-registry:x:990:"],
}


def fork_reaper():
    """Only the child returns. Process 1 reaps the orphans of killed launchers, as an init does."""
    assert os.getpid() == 1, 'the file needs the marker isolated("net", "pid")'
    if child := os.fork():
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            signal.signal(number, lambda received, _: os.kill(child, received))
        while os.wait()[0] != child:
            pass
        os._exit(0)


def prepare(folder):
    run("mount", "-t", "tmpfs", "-o", "size=8m", "none", "/run")
    run("mount", "-t", "tmpfs", "-o", "mode=1777", "none", "/tmp")
    folder.mkdir()
    folder.chmod(0o755)
    for file, added in ACCOUNTS.items():
        lines = pathlib.Path("/etc", file).read_text().splitlines()
        kept = [line for line in lines if not line.startswith(("regha", "docker-registry", "toor"))]
        (folder / file).write_text("\n".join(kept + added) + "\n")
        run("mount", "--bind", folder / file, f"/etc/{file}")
    for path, user in ((folder / "storage", 990), (RUNTIME / "launcher", 991), (RUNTIME / "bundle", 991)):
        path.mkdir(parents=True)
        os.chown(path, user, user)


def remove_cgroup(folder):
    for path in (*folder.glob("*/"), folder):
        with contextlib.suppress(OSError):  # busy until its last process has ended
            path.rmdir()
    return not folder.exists()


@pytest.fixture(scope="module")
def stage(build):
    """Its launcher has not been started. It has its own /run, /tmp and users."""
    if not os.path.exists(REGISTRY):
        pytest.skip(f"needs {REGISTRY}")
    fork_reaper()
    run("mount", "-t", "tmpfs", "-o", "mode=755", "none", "/mnt")  # The build may be below /tmp.
    programs = [shutil.copy(path, "/mnt") for path in (PROGRAMS / "regha-launcher", build / "tests/registry_want")]
    folder = pathlib.Path("/tmp", f"regha-{secrets.token_hex(4)}")  # Its name also distinguishes cgroups.
    prepare(folder)
    stage = Stage(folder, *programs)
    yield stage
    stage.kill_all()
    for cgroup in stage.cgroups:
        wait_for(f"the removal of {cgroup}", lambda: remove_cgroup(cgroup))


@pytest.fixture(scope="module")
def want(stage):
    """Starts the launcher, which the tests of a file share."""
    stage.start()
    yield Want(stage.want_program)
    stage.end(signal.SIGTERM)


@pytest.fixture(autouse=True)
def print_log(request):
    """pytest shows it if the test has failed."""
    stage = request.getfixturevalue("stage") if "stage" in request.fixturenames else None
    yield
    if stage:
        print(*stage.log_lines[-100:], sep="\n")
