# SPDX-License-Identifier: GPL-2.0-or-later
"""The marker `isolated` gives a file's tests their own namespaces, and hides none of their results."""

import os
import shutil
import subprocess
import sys

import pytest

from paths import ROOT, TESTS
from processes import run
from waiting import wait_for

SAMPLE = """
import os, pathlib, signal, socket, subprocess, pytest

pytestmark = pytest.mark.isolated("net", "pid")

@pytest.fixture(scope="module", autouse=True)
def cleanup():
    yield
    pathlib.Path("cleaned").touch()

def test_namespaces():
    subprocess.run(["mount", "-t", "tmpfs", "sample", "mounted"], check=True)
    pathlib.Path("mounted/file").touch()
    assert os.getpid() == 1 and len(socket.if_nameindex()) == {interface_count}
    with socket.create_server(("127.0.0.1", 80)):
        socket.create_connection(("127.0.0.1", 80)).close()
    return "a figure"

def test_fails():
    assert 1 + 1 == 3

def test_skips():
    pytest.skip("a reason")

def test_hangs():
    pathlib.Path("started").touch()
    signal.pause()

def test_crashes():
    os._exit(3)
"""
PYTEST = (sys.executable, "-m", "pytest", "-c", ROOT / "pytest.ini", "--rootdir", ROOT)


@pytest.fixture
def sample(tmp_path):
    interfaces = run("unshare", "--net", "ip", "-o", "link")  # Some kernels add tunnels to each namespace.
    shutil.copy(TESTS / "conftest.py", tmp_path)
    (tmp_path / "mounted").mkdir()
    (tmp_path / "a_test.py").write_text(SAMPLE.format(interface_count=len(interfaces.splitlines())))
    network = os.readlink("/proc/self/ns/net")
    (tmp_path / "b_test.py").write_text(
        f"import os\ndef test_outside(): assert os.readlink('/proc/self/ns/net') == {network!r}"
    )
    return tmp_path


def test_results_arrive(sample):
    output = run(*PYTEST, sample, "-k", "not hangs and not crashes", cwd=sample, check=False)
    assert output.returncode == 1 and "1 failed, 2 passed, 1 skipped" in output, output
    assert "PASSED: a figure" in output and "a reason" in output and "assert (1 + 1) == 3" in output
    assert (sample / "cleaned").exists() and not os.listdir(sample / "mounted")


def test_next_directory_can_follow(sample):
    """The first test leaves its directory set up for the isolated one."""
    for name in ("first/a_test.py", "second/c_test.py"):
        (sample / name).parent.mkdir()
        shutil.copy(sample / "b_test.py", sample / name)
    shutil.copy(sample / "a_test.py", sample / "first/b_test.py")
    output = run(*PYTEST, "first", "second", "-k", "outside or namespaces", cwd=sample, check=False)
    assert output.returncode == 0 and "3 passed" in output, output


def test_crash_is_a_failure(sample):
    output = run(*PYTEST, sample, "-k", "crashes or outside", cwd=sample, check=False)
    assert output.returncode == 1 and "1 failed, 1 passed" in output and "without a result" in output, output


def test_interruption_cleans_up(sample):
    with subprocess.Popen([*PYTEST, sample, "-k", "hangs"], cwd=sample) as process:
        wait_for("the test to start", (sample / "started").exists)
        process.terminate()
    assert process.returncode == pytest.ExitCode.INTERRUPTED and (sample / "cleaned").exists()
