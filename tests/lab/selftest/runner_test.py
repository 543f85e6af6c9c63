# SPDX-License-Identifier: GPL-2.0-or-later
"""tests/lab/long and tests/check report what happened. They run on a copy of the tree with toy scenarios."""
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
from unittest import mock

import pytest

import images
import ledger
from paths import ROOT
from waiting import LabError

KIT = ("isolation", "kernel", "paths", "processes", "waiting")
RUNNER = ("pytest.ini", "tests/conftest.py", "tests/check_run.py", "tests/check_pytest.py", "tests/lab/long",
          "tests/vrrp/stalls.py", "tests/python", "tests/command-list.sh", "tests/bench/all", "tests/as-nobody",
          "tests/check_schedule.py", ".python-version", *(f"tests/kit/{name}.py" for name in KIT))
TOY = """
import os, signal, time
import pytest

def test_figure(repeat):
    return f"{repeat} runs"

@pytest.mark.long
def test_long():
    assert "BROKEN" not in os.environ, "as intended"

@pytest.mark.benchmark
def test_speed():
    pass

def test_fails_once():
    if not os.path.exists("failed"):
        open("failed", "w").close()
        try:
            raise OSError(os.environ["FAILURE"])
        finally:
            assert "CLEANUP_FAILS" not in os.environ

def test_returns_false():
    return False

@pytest.mark.steps
class TestSteps:
    def test_first(self):
        assert "BROKEN" not in os.environ

    @pytest.mark.long
    def test_second(self):
        pass

@pytest.fixture
def resource():
    yield
    os.kill(os.getpid(), signal.SIGTERM)
    open("cleaned", "w").close()

def test_terminated(resource):
    os.kill(os.getpid(), signal.SIGTERM)
    time.sleep(30)

def test_after_terminated():
    pass
"""
CHECK = """
import os, sys, check_pytest, check_run
check_pytest.Stalls.longest = lambda _: float(os.environ.get("STALL_S", 0))
summary = check_run.Summary()
check_pytest.job("tests/lab/toy/toy_test.py", 60, *sys.argv[1:])[1](summary)
sys.exit(summary.finish(0))
"""


@pytest.fixture
def tree():
    with tempfile.TemporaryDirectory(prefix="regha-toy-") as directory:
        tree = pathlib.Path(directory)
        for name in ("tests/lab/toy", "tests/boot"):
            (tree / name).mkdir(parents=True)
            (tree / name / "toy_test.py").write_text(TOY)
        for name in RUNNER:
            (tree / name).parent.mkdir(exist_ok=True)
            shutil.copy(ROOT / name, tree / name)
        (tree / ".venv").symlink_to(sys.prefix)  # Otherwise tests/python may choose a Python without pytest.
        yield tree


def run(directory, *argv, **environment):
    done = subprocess.run(argv, cwd=directory, env={**os.environ, "CI": "", **environment}, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, timeout=120, check=False)
    return done.returncode, done.stdout


def check(tree, selection, **environment):
    return run(tree / "tests", sys.executable, "-c", CHECK, "-k", selection, **environment)


def test_long_passes_with_the_steps_that_it_needs(tree):
    status, output = run(tree, "tests/lab/long", "lab/toy")
    assert status == 0 and "test_first PASSED" in output and "test_figure" not in output, output


GROUPED_TOY = """
import pytest

pytestmark = pytest.mark.long

@pytest.fixture(scope="module", params=["old", "new"])
def steps_done():
    return []

def test_first(steps_done):
    steps_done.append("first")

def test_second(steps_done):
    assert steps_done == ["first"]
"""


def test_long_runs_the_tests_of_one_fixture_together(tree):
    (tree / "tests/lab/toy/grouped_test.py").write_text(GROUPED_TOY)
    status, output = run(tree, "tests/lab/long", "toy/grouped")
    assert status == 0 and " 4 passed" in output, output


def test_long_fails_with_a_scenario(tree):
    status, output = run(tree, "tests/lab/long", "toy_test", BROKEN="1")
    assert status == 1 and "as intended" in output and output.endswith("0 passed, 2 failed\n"), output


def test_file_with_only_skipped_scenarios_has_not_passed(tree):
    (tree / "tests/lab/toy/toy_test.py").write_text(TOY + "pytestmark = pytest.mark.skip")
    status, output = run(tree, "tests/lab/long", "lab/toy")
    assert status == 1 and "SKIPPED -m pytest" in output and "\n0 passed" in output, output
    assert check(tree, "figure")[1].endswith("0 passed, 0 failed, 1 skipped\n")


def test_long_fails_without_a_match(tree):
    assert run(tree, "tests/lab/long", "no such text") == (1, "no command contains no such text\n")


def test_benchmarks_have_their_own_command(tree):
    (tree / "tests/bench/catalog.py").touch()
    status, output = run(tree, "tests/bench/all", "catalog")
    assert status == 0 and output.endswith("\n1 passed, 0 failed\n"), output
    assert run(tree, "tests/bench/all", "catalog", "typo")[0] == 2
    assert run(tree, "tests/lab/long", "tests/bench") == (1, "no command contains tests/bench\n")


def test_scenario_that_is_a_benchmark_is_in_neither_the_long_run_nor_the_check(tree):
    assert "test_speed" not in run(tree, "tests/lab/long", "lab/toy")[1]
    assert "test_speed PASSED" in run(tree, "tests/bench/all", "lab/toy")[1]
    output = run(tree, "tests/python", "-m", "pytest", "--collect-only", "-m", "not long")[1]
    assert "test_figure" in output and "test_speed" not in output, output


def test_long_divides_its_commands_into_parts(tree):
    for part, directory in (("1/2", "boot"), ("2/2", "lab")):
        status, output = run(tree, "tests/lab/long", "--part", part, "toy_test")
        assert status == 0 and f"benchmark tests/{directory}/toy" in output and "\n1 passed, 0 failed" in output, output
    assert run(tree, "tests/lab/long", "--part", "3/2")[0] == 2


def test_check_counts_each_result(tree):
    status, output = check(tree, "figure or returns_false or Steps", BROKEN="1")
    assert "ok lab/toy/toy figure: 1 runs" in output and "second: needs test_first" in output, output
    assert status == 1 and output.endswith("1 passed, 2 failed, 1 skipped\n"), output


def test_ci_skips_nothing(tree):
    status, output = check(tree, "Steps", BROKEN="1", CI="true")
    assert status == 1 and output.endswith("0 passed, 2 failed, 0 skipped\n"), output


@pytest.mark.parametrize(("stall_s", "repeats"), [("0.1", 0), ("0.5", 1)])
def test_check_repeats_a_failure_only_after_a_stall(tree, stall_s, repeats):
    status, output = check(tree, "returns_false", STALL_S=stall_s)
    assert f"repeats after a stall: {repeats}\n" in output, output
    assert status == 1 and output.endswith("0 passed, 1 failed, 0 skipped\n"), output


def test_summary_names_a_repeat_that_passed(tree):
    status, output = check(tree, "fails_once", STALL_S="0.5", FAILURE="the VIP\nmoved")
    assert status == 0 and output.endswith(
        "repeats after a stall: 1\n"
        "REPEATED lab/toy/toy after a stall of 0.50 s: test_fails_once: OSError: the VIP moved\n"
        "1 passed, 0 failed, 0 skipped\n"), output


@pytest.mark.parametrize("environment", [{}, {"CLEANUP_FAILS": "1"}], ids=["alone", "before another error"])
def test_check_never_repeats_a_lost_image(tree, environment):
    status, output = check(tree, "fails_once", STALL_S="0.5", FAILURE="lost image app:1", **environment)
    assert status == 1 and "REPEATED" not in output and output.endswith("0 passed, 1 failed, 0 skipped\n"), output


IMAGE_FAULTS = """
reading manifest v1 in 192.0.2.100:5000/app: manifest unknown
GET /v2/app/blobs/sha256:ab: {"errors":[{"code":"BLOB_UNKNOWN"}]}
status 404 for GET /v2/app/manifests/v1
readers: Counter({'ok': 900, 'wrong-404': 1})
readers: Counter({'ok': 900, 'wrong-content': 1})
2 requests failed: timeout, corrupt
Digest did not match, expected sha256:ab, got sha256:cd
assert 'sha256:ab...12' == 'sha256:cd...34'
app:v1: blob sha256:ab is missing
""".strip().splitlines()
OTHER_FAULTS = """
waited 30 s for the registry to answer at the VIP
the address was gone for 404 ms; 0.404 s; port 40412; 192.0.2.1:404
n1 lost the sockets [4]
GET /v2/app/blobs/sha256:404ab: ConnectionResetError(104, 'Connection reset by peer')
readers: Counter({'ok': 900, 'cut-TimeoutError-body-3': 1})
""".strip().splitlines()
CLASSIFY = "import sys, check_pytest; print(*filter(check_pytest.IMAGE_FAULT.search, sys.argv[1:]), sep='\\n')"


def select_image_faults(messages):
    return run(ROOT / "tests", sys.executable, "-c", CLASSIFY, *messages)[1].splitlines()


def test_only_lost_and_wrong_images_forbid_a_repeat():
    assert select_image_faults(IMAGE_FAULTS + OTHER_FAULTS) == IMAGE_FAULTS


def test_checks_of_the_kit_forbid_a_repeat(tmp_path):
    image, client = images.make(tmp_path, "app", [1]), ledger.Client(None)
    with pytest.raises(LabError) as missing:
        images.verify(image, tmp_path)
    (tmp_path / next(iter(image.blobs))).touch()
    with pytest.raises(LabError) as changed:
        images.verify(image, tmp_path)
    client.request = mock.Mock(side_effect=[TimeoutError, *[mock.Mock(body=b"other")] * 3])
    messages = [str(missing.value), str(changed.value), *(client.find_damage(ledger.Image("app", tag)) for tag in "12")]
    assert select_image_faults(messages) == messages


VRRP_TOY = """
import os, pytest
from unittest import mock
from vrrp import cases

@pytest.mark.slow
def test_toy():
    lan, stalls = mock.Mock(complaining_logs=list), mock.Mock(longest=lambda: float(os.environ["STALL_S"]))
    cases.run_one("toy", lan, mock.Mock(side_effect=[OSError("moved"), None]), stalls)
"""
CTEST = """
import sys, check_run, check_steps
summary = check_run.Summary()
check_steps.unit_tests(summary, sys.argv[1], "unit", *sys.argv[2:])
sys.exit(summary.finish(0))
"""


def test_summary_names_a_repeat_inside_a_test(tree):
    shutil.copytree(ROOT / "tests/vrrp", tree / "tests/vrrp", dirs_exist_ok=True,
                    ignore=shutil.ignore_patterns("*_test.*", "conftest.py"))
    status, output = check_files(tree, "slow", VRRP_TOY, STALL_S="0.5")
    assert status == 0 and output.endswith(
        "repeats after a stall: 1\n"
        "REPEATED toy after a stall of 0.50 s: OSError('moved')\n"
        "1 passed, 0 failed, 0 skipped\n"), output
    status, output = check_files(tree, "slow", VRRP_TOY, STALL_S="0")
    assert status == 1 and "repeats after a stall: 0\n" in output, output


def test_check_fails_if_ctest_selects_nothing(tmp_path):
    (tmp_path / "CTestTestfile.cmake").write_text("add_test(toy true)")
    status, output = run(ROOT / "tests", "./python", "-c", CTEST, tmp_path, "-R", "typo")
    assert status == 1 and "no test was found" in output, output


def test_check_fails_without_a_match(tree):
    status, output = check(tree, "no_such_test")
    assert status == 1 and output.endswith("0 passed, 1 failed, 0 skipped\n"), output


UNIT_TOY = """
import os, pytest

def test_passes(tmp_path):
    assert os.geteuid() == int(os.environ["USER_ID"]) and "BROKEN" not in os.environ

@pytest.mark.root
def test_root(): pass

@pytest.mark.needs("sh", "no-such-program")
def test_program(): pass

def test_build(build): pass

@pytest.mark.slow
def test_slow(): pass
"""
FILES = """
import sys, check_pytest, check_run
summary = check_run.Summary()
check_pytest.run_files(summary, "toy", "build", sys.argv[1], 2, 60)
sys.exit(summary.finish(0))
"""
SERIAL_TOY = """
import os, pytest

@pytest.mark.serial
def test_runs_last():
    assert os.path.exists("ended")
"""


def write_toy(tree, name, text):
    (tree / "tests/lint").mkdir(exist_ok=True)
    (tree / f"tests/lint/{name}_test.py").write_text(text)


def check_files(tree, markers, text=UNIT_TOY, **environment):
    write_toy(tree, "toy", text)
    return run(tree / "tests", sys.executable, "-c", FILES, markers, **environment)


def test_check_counts_the_tests_that_are_no_scenarios(tree):
    status, output = check_files(tree, "unit", USER_ID="0", BROKEN="1")
    assert "FAILED toy lint/toy: tests/lint/toy_test.py test_passes" in output, output
    assert status == 1 and output.endswith("0 passed, 1 failed, 2 skipped\n"), output
    status, output = check_files(tree, "unit and not unit")
    assert status == 1 and output.endswith("0 passed, 1 failed, 0 skipped\n"), output
    status, output = check_files(tree, "typo")
    assert status == 1 and "CollectionError" in output and "typo" in output.rpartition("CollectionError")[2], output


def test_serial_file_runs_after_the_others(tree):
    write_toy(tree, "serial", SERIAL_TOY)
    status, output = check_files(tree, "unit", "def test_first(): open('ended', 'w').close()")
    assert status == 0 and output.endswith("2 passed, 0 failed, 0 skipped\n"), output


def test_ordinary_user_gets_the_reason_for_each_skip(tree):
    write_toy(tree, "toy", UNIT_TOY + "\n@pytest.mark.long\ndef test_long(): pass")
    tree.chmod(0o755)
    status, output = run(tree, "tests/as-nobody", sys.executable, "-m", "pytest", USER_ID="65534", REGHA_BUILD="")
    assert status == 0 and " 2 passed, " in output, output
    for reason in ("needs root", "needs no-such-program", "needs a build", "takes long"):
        assert reason in output


def test_a_signal_ends_the_run_after_the_cleanup(tree):
    status, output = check(tree, "terminated")
    assert status == 1 and output.endswith("0 passed, 1 failed, 0 skipped\n"), output
    assert (tree / "cleaned").exists()


LANES = """
import check_run, check_schedule, threading
check_schedule.HEAVY_S = {"heavy 1": 1, "heavy 2": 1, "heavy 3": 1}
first_three, summary = threading.Barrier(3), check_run.Summary()
def job(name, is_first):
    return name, lambda steps: (is_first and first_three.wait(30), steps.ok(name))
check_schedule.run_in_lanes(summary, [job("heavy 1", True), job("heavy 2", True), job("heavy 3", False),
                                      job("light 1", True), job("light 2", False)])
assert check_schedule.next_job(["heavy 3"], ["heavy 1", "heavy 2"]) is None
assert check_schedule.next_job(["light 2"], ["heavy 1", "heavy 2", "light 1"]) is None
summary.finish(0)
"""


def test_only_a_light_scenario_is_the_third():
    status, output = run(ROOT / "tests", sys.executable, "-c", LANES)
    assert status == 0 and output.endswith("5 passed, 0 failed, 0 skipped\n"), output
