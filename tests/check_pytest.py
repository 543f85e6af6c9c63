# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs pytest as a step of tests/check, and adds the results of its JUnit report to the summary."""
import contextlib
import pathlib
import re
import shutil
import sys
import tempfile
from xml.etree import ElementTree

from check_run import ROOT, last, run
from check_schedule import longest_first, run_in_lanes
from vrrp.stalls import Stalls, describe_repeat

PYTEST = (sys.executable, "-m", "pytest")
TESTS_FAILED, NOTHING_SELECTED, ALL_SKIPPED = 1, 5, 77  # pytest's exit statuses
ALL_BUT_FUZZ = ("tests", "--ignore=tests/fuzz")  # That directory needs its own build.
FAILOVER_STALL_S = 0.2  # two advertisement intervals
# A stall can move the VIP and cut a request, but it cannot remove or change an image. Clients run in other threads and
# processes, so their failures arrive as text.
IMAGE_FAULT = re.compile(
    r"""
      (lost|wrong)[ ]image | wrong[ -]content | \bcorrupt\b     # the checks of the tests
    | 'sha256:\S+[ ]==[ ]'sha256:                              # an assertion on two digests
    | (manifest|blob|name)[ _]unknown                          # the registry's error codes
    | (?<![\w.:/])404(?![\w.]|[ ]ms)                           # their status, but no figure
    | digest[ ](did|does)[ ]not[ ]match | verification[ ]failed    # skopeo and docker
    | not[ ]match[ ]its[ ]digest | sha256:\w+[ ]is[ ]missing   # reghactl verify
    """, re.IGNORECASE | re.VERBOSE)


class CollectionError(Exception):
    pass


def list_files(markers, *paths):
    """The files that have a test with these markers."""
    status, output = run([*PYTEST, "--collect-only", "--assert=plain", "-qq", "-m", markers, *paths], 1200)
    if status not in (0, NOTHING_SELECTED):
        raise CollectionError(f"pytest cannot collect {' '.join(paths)}:{last(output, 30)}")
    return sorted({line.partition("::")[0] for line in output.splitlines() if "::" in line})


def name_of(path):
    return path.removeprefix("tests/").removesuffix("_test.py")


def failure_messages(case):
    return [problem.get("message", "") for problem in (*case.findall("failure"), *case.findall("error"))]


def reports_image_fault(case):
    """The traceback's lines with an E also have the exceptions that were being handled, as in a failed cleanup."""
    tracebacks = "\n".join(problem.text or "" for problem in case if problem.tag in ("failure", "error"))
    return any(map(IMAGE_FAULT.search, [*failure_messages(case), *re.findall(r"^E .*", tracebacks, re.MULTILINE)]))


def describe_failures(cases):
    return "; ".join(f"{case.get('name')}: {message}" for case in cases for message in failure_messages(case))


def add_case(summary, name, case):
    """Returns whether the case failed."""
    problems = failure_messages(case)
    skipped, figure = case.find("skipped"), case.find("properties/property[@name='figure']")
    if problems:
        summary.fail(name, "; ".join(problems)[:2000])
    elif skipped is not None:
        summary.skip(name, skipped.get("message", ""))
    else:
        summary.ok(name, "" if figure is None else figure.get("value"))
    return bool(problems)


def read_cases(report):
    """An interrupted test leaves a case without a name, and a killed pytest leaves no report."""
    try:
        return ElementTree.parse(report).findall(".//testcase[@name]")
    except (OSError, ElementTree.ParseError):
        return []


def run_pytest(arguments, seconds, as_nobody=False, **environment):
    """Returns the status, the output and the cases."""
    with tempfile.TemporaryDirectory(prefix="regha-report-", dir="/tmp" if as_nobody else None) as directory:
        report = pathlib.Path(directory, "junit.xml")
        argv = [*PYTEST, f"--junitxml={report}", *arguments]
        if as_nobody:
            shutil.chown(directory, "nobody")
            argv = ["tests/as-nobody", *argv, f"--basetemp={directory}/tmp"]
        status, output = run(argv, seconds, **environment)
        return status, output, read_cases(report)


def add_run(summary, name, status, output, cases, failure_count):
    """Shows the details of the failures, and fails a run whose status the cases do not explain."""
    if failure_count:
        summary.say(last(output, 150))
    if not cases or status not in ((TESTS_FAILED,) if failure_count else (0, ALL_SKIPPED)):
        summary.fail(name, f"status {status}{last(output, 30)}")


def run_quietly(summary, name, build, arguments, seconds, as_nobody=False):
    """Runs one pytest process. Names only the tests that do not pass, and those that have repeated themselves."""
    with summary.timed(name), tempfile.NamedTemporaryFile("r", prefix="regha-repeats-") as repeats:
        status, output, cases = run_pytest(arguments, seconds, as_nobody, REGHA_BUILD=str(ROOT / build),
                                           REGHA_REPEATS=repeats.name, UBSAN_OPTIONS="print_stacktrace=1")
        for line in repeats.read().splitlines():
            summary.repeat(line)
    others = [case for case in cases if failure_messages(case) or case.find("skipped") is not None]
    summary.passed += len(cases) - len(others)
    failure_count = sum(add_case(summary, f"{name}: {case.get('file')} {case.get('name')}", case) for case in others)
    add_run(summary, name, status, output, cases, failure_count)
    summary.say(f"  {len(cases)} Python tests with {build}")


def run_files(summary, label, build, markers, process_count, seconds):
    """Runs the short tests with these markers that are no scenarios, in one process for each file."""
    markers = f"({markers}) and not long and not scenario"
    serial = list_files(f"({markers}) and serial", *ALL_BUT_FUZZ)
    paths = [path for path in list_files(markers, *ALL_BUT_FUZZ) if path not in serial]
    if not paths and not serial:
        summary.fail(label, "no test was found")

    def file_job(path):
        name = f"{label} {name_of(path)}"
        return name, lambda own: run_quietly(own, name, build, [path, "-m", markers], seconds)

    with summary.timed(f"pytest {label}"):
        run_in_lanes(summary, longest_first(map(file_job, paths)), lane_count=process_count)
        run_in_lanes(summary, map(file_job, serial), lane_count=1)


def job(path, seconds, *options, label="", **environment):
    """The name and the steps of one pytest process."""
    name = label + name_of(path)

    def run_once():
        return run_pytest([path, *options], seconds, **environment)

    def steps(summary):
        with summary.timed(name), contextlib.closing(Stalls()) as stalls:
            status, output, cases = run_once()
            is_repeatable = status == TESTS_FAILED and not any(map(reports_image_fault, cases))
            if is_repeatable and (stall_s := stalls.longest()) >= FAILOVER_STALL_S:
                summary.repeat(describe_repeat(name, stall_s, describe_failures(cases)))
                summary.say(last(output, 60))
                status, output, cases = run_once()
        failures = sum(add_case(summary, f"{name} {case.get('name').removeprefix('test_')}", case) for case in cases)
        add_run(summary, name, status, output, cases, failures)

    return name, steps
