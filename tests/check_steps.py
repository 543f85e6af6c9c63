#!/usr/bin/env tests/python
# SPDX-License-Identifier: GPL-2.0-or-later
"""The steps of tests/check, in order; every test of every step is counted in one summary."""
import argparse
import concurrent.futures
import contextlib
import glob
import json
import os
import pathlib
import re
import shutil
import signal
import sys
import tempfile
import time

import check_prepare
import check_pytest
from check_run import ACTIVE_STEPS, MARK, ROOT, RUNNING, Aside, Summary, end, is_configured, last, run
from check_schedule import longest_first, run_in_lanes
from progress import Progress
from vrrp.stalls import Stalls

JOBS = str(os.cpu_count() or 2)
WAITING_JOBS = str(2 * int(JOBS))  # for tests that mostly wait
GIVES_WAY_S = 2400  # the limit of a step that may get a processor only when the lab has ended
FILE_LIMIT_S = 1200
C_FOLDERS = ("supervisord", "vrrp", "probes", "registry-launcher", "tests")


def command(summary, name, argv, seconds=300, **options):
    with summary.timed(name):
        status, output = run(argv, seconds, **options)
    if status == 0:
        summary.ok(name)
    else:
        summary.fail(name, f"status {status}{last(output)}")
    return status == 0


def fresh_if_changed(folder, compiler):
    """CMake forgets the options of the command line when the compiler of a folder is changed."""
    try:
        cache = (ROOT / folder / "CMakeCache.txt").read_text()
    except OSError:
        return
    if not re.search(rf"^CMAKE_C_COMPILER:\w+=(.*/)?{re.escape(compiler)}$", cache, re.M):
        print(f"  {folder} was made with another compiler: made anew", flush=True)
        shutil.rmtree(ROOT / folder)
    elif not is_configured(folder):
        (ROOT / folder / "CMakeCache.txt").unlink()


def build(summary, preset):
    """Configures and builds a preset of CMakePresets.json."""
    presets = json.loads((ROOT / "CMakePresets.json").read_text())["configurePresets"]
    settings = next(entry for entry in presets if entry["name"] == preset)
    folder = settings["binaryDir"].removeprefix("${sourceDir}/")
    fresh_if_changed(folder, settings["cacheVariables"]["CMAKE_C_COMPILER"])
    with summary.timed(f"build {folder}"):
        status, output = compile_tree(preset)
    if status:
        summary.fail(f"build {folder}", last(output, 25))
    else:
        summary.ok(f"build {folder}", settings["displayName"])
    return status == 0


def compile_tree(preset):
    configured = run(["cmake", "--preset", preset], GIVES_WAY_S)
    return configured if configured[0] else run(["cmake", "--build", "--preset", preset, "-j", JOBS], GIVES_WAY_S)


CTEST_LINE = re.compile(r"Test +#\d+: (\S+) \.+\s*(\S.*?)\s+([\d.]+) sec")


def said_by(name, output):
    """ctest prints the output of a failed test between its result and the next line of its own."""
    found = re.search(rf"Test +#\d+: {re.escape(name)} [^\n]*\n(.*?)(?=^ +Start +\d+: |^ *\d+/\d+ Test |^\d+% tests|\Z)",
                      output, re.M | re.S)
    return found[1] if found else ""


def complaints(said):
    """The first lines in which a test says that something is wrong, or else its last ones."""
    lines = [line.strip()[:400] for line in said.strip().splitlines()]
    found = [line for line in lines if re.search(r"\bFAIL(ED)?\b|^\[ +(ERROR|LINE) +\]|Sanitizer|runtime error|^\w*Error\b", line)]
    return last("\n".join(found[:4] or lines[-4:]))


def unit_tests(summary, folder, label, *selection, jobs=JOBS, ctest="ctest", **environment):
    with summary.timed(f"ctest {label}"):
        status, output = run([ctest, "--test-dir", folder, "-j", jobs, "--output-on-failure", *selection],
                             GIVES_WAY_S, UBSAN_OPTIONS="print_stacktrace=1", **environment)
    found = CTEST_LINE.findall(output)
    failed_before = len(summary.failures)
    summary.spans += [(float(seconds), f"{label} {name}") for name, _, seconds in found]
    for name, result, _ in found:
        if "Passed" in result:
            summary.passed += 1
        elif "Skipped" in result or "Disabled" in result:
            summary.skip(f"{label} {name}", result.strip("* "))
        else:
            summary.say(last(said_by(name, output), 80))
            summary.fail(f"{label} {name}", result.strip("* ") + complaints(said_by(name, output)))
    if (status or not found) and len(summary.failures) == failed_before:
        summary.say(last(output, 60))
    if not found:
        summary.fail(label, "no test was found")
    elif status and len(summary.failures) == failed_before:
        summary.fail(label, f"status {status}: it ended before all tests had")
    summary.say(f"  {len(found)} tests of {folder}")


@contextlib.contextmanager
def aside(summary, name, steps):
    """Runs the steps beside those of the block."""
    running = Aside(name, steps)
    yield
    running.join(summary)


def python_unit_tests(directory, name, markers, *options, as_nobody=False):
    """The steps that run them in one process."""
    arguments = [*check_pytest.ALL_BUT_FUZZ, "-m", markers, *options]
    return lambda summary: check_pytest.run_quietly(summary, name, directory, arguments, GIVES_WAY_S, as_nobody)


def files(*patterns):
    return sorted({path for pattern in patterns for path in glob.glob(str(ROOT / pattern), recursive=True)
                   if not path.startswith(str(ROOT / "build"))})


def is_shell(path):
    try:
        with open(path, "rb") as file:
            return re.match(rb"#!\s*/(usr/)?bin/(env )?(ba|da)?sh\b", file.readline()) is not None
    except OSError:
        return False


def lint(summary):
    sources = files(*(f"{folder}/**/*.[ch]" for folder in C_FOLDERS))
    command(summary, "lint format", ["clang-format", "--dry-run", "-Werror", *sources])
    scripts = [path for path in files(".ci/*", "tests/*", "tests/**/*", "etc/**/*", "supervisord/**/*")
               if os.path.isfile(path) and is_shell(path)]
    command(summary, "lint shell scripts", ["shellcheck", *scripts])
    command(summary, "lint python", [sys.executable, "-m", "pyflakes", *files("tests/**/*.py")])
    command(summary, "lint new python", [sys.executable, "-m", "ruff", "check", "--no-cache"])


def deep_lint(summary):
    """Debian's cppcheck knows no later standard than C11."""
    cache = pathlib.Path("/var/cache/regha-lab" if os.geteuid() == 0 else ROOT / "build", "cppcheck")
    cache.mkdir(parents=True, exist_ok=True)
    command(summary, "lint cppcheck", ["cppcheck", "--enable=warning,performance,portability", "--inline-suppr",
                                       "--std=c11", "--error-exitcode=1", "--quiet", "-j", JOBS, "-I.", "-Isupervisord",
                                       "-D_GNU_SOURCE", '-DREGHA_VERSION="x"', "--suppress=missingIncludeSystem",
                                       "--suppress=ctuuninitvar",  # It takes a stored output pointer for a read.
                                       f"--cppcheck-build-dir={cache}", *C_FOLDERS[:-1]], GIVES_WAY_S)


KERNEL = "tests/boot/debian_kernel_test.py"
PACKAGED = ("tests/boot/package_test.py", "tests/boot/first_pull_test.py", "tests/boot/first_pull_garage_test.py",
            "tests/boot/inventory_test.py")
UPGRADE = "tests/boot/rolling_upgrade_test.py"
MIGRATION = "tests/boot/keepalived_test.py"
MAIN_SCENARIOS = ("tests/boot/system_test.py", "tests/boot/operate_test.py")
SANITIZED = ("tests/lab/failover/kill_test.py", "tests/lab/robustness/wrong_input_test.py")


def build_package(summary, package):
    statement = f"from boot import package; package.make_package({str(package.parent)!r}).rename({str(package)!r})"
    return command(summary, "build the package", ["tests/python", "-c", statement], GIVES_WAY_S)


def packaged(**environment):
    """The scenarios that install this commit's package. One process runs those that change the same cached system."""
    return [check_pytest.job(PACKAGED[0], 1800, *PACKAGED[1:], "-m", "not long", **environment),
            *(check_pytest.job(path, 1800, "-m", "not long", **environment) for path in (UPGRADE, MIGRATION))]


def boot():
    """Machines with a real systemd."""
    return [check_pytest.job(path, 900, "-m", "not long")
            for path in check_pytest.list_files("scenario and not long", "tests/boot")
            if path not in (KERNEL, UPGRADE, MIGRATION, *PACKAGED)]


def debian_kernel():
    """All that touches the kernel, on Debian 12's own one, emulated with a clock that counts instructions."""
    return check_pytest.job(KERNEL, GIVES_WAY_S, "-m", "not long")[1]


def lab():
    return [check_pytest.job(path, 600, "-m", "not long", REGHA_LAB_SECONDS="30")
            for path in check_pytest.list_files("scenario and not long", "tests/lab") if path not in SANITIZED]


def distribution_lab():
    """One of each kind of fault with Debian's docker-registry 2.8 in the place of Distribution 3."""
    return [check_pytest.job(f"tests/lab/{path}", 300, "-k", test, label="distribution 2: ", REGHA_LAB_REGISTRY="2")
            for path, test in (("failover/failover_test.py", "test_power_off"), ("failover/kill_test.py", "test_registry"),
                               ("gc/gc_test.py", "test_retention"))]


def sanitized_lab():
    """Wrong input and process kills, with the daemons built under ASan and UBSan."""
    return [check_pytest.job(path, 900, "-m", "not long", label="sanitized ",
                             REGHA_BUILD=str(ROOT / "build-asan"), REGHA_LAB_SECONDS="15")
            for path in SANITIZED]


def snapshot():
    mounts = {line.split()[4] for line in pathlib.Path("/proc/self/mountinfo").read_text().splitlines()}
    namespaces = set(os.listdir("/run/netns")) if os.path.isdir("/run/netns") else set()
    return mounts, namespaces


def started():
    """{pid: command line} of all that this check has started, whoever is its parent now."""
    found, mark = {}, MARK.encode()
    for entry in os.listdir("/proc"):
        try:
            if entry.isdigit() and int(entry) != os.getpid() and \
                    mark in pathlib.Path(f"/proc/{entry}/environ").read_bytes().split(b"\0"):
                words = pathlib.Path(f"/proc/{entry}/cmdline").read_bytes().replace(b"\0", b" ").decode(errors="replace")
                found[int(entry)] = words[:200].strip()
        except OSError:
            pass
    return found


def end_started():
    """Of an interrupted check: ctest does not end its tests, each of which has a process group of its own."""
    for pid in started():
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGKILL)


def left_over(before):
    """What this check has started or made and is still there, in words."""
    left = [f"process {pid} {words}" for pid, words in started().items()]
    mounts, namespaces = snapshot()
    left += [f"mount {path}" for path in mounts - before[0] if "regha" in path]
    left += [f"network namespace {name}" for name in namespaces - before[1]
             if name.startswith(("rglan", "rgboot")) or "regha" in name]
    return left


def nothing_left(summary, before):
    """Where the kernel is still ending what a step killed, it has half a minute for it."""
    deadline = time.monotonic() + 30
    while (left := left_over(before)) and time.monotonic() < deadline:
        time.sleep(0.1)
    if left:
        summary.fail("nothing is left over", ", ".join(left[:8]))
    else:
        summary.ok("nothing is left over")


def run_computing_steps(summary, package, with_package, with_sanitizers):
    """tests/README.md says which label means what, and why. The futures are told whether each build has succeeded."""
    try:
        with_package.set_result(build_package(summary, package))
        with_sanitizers.set_result(build(summary, "sanitize"))
    finally:
        for future in (with_package, with_sanitizers):
            if not future.done():
                future.set_result(False)
    unit_tests(summary, "build", "computing", "-L", "^computes$", "-LE", "^sanitized$")
    check_pytest.run_files(summary, "computing", "build", "computes", int(JOBS), GIVES_WAY_S)
    if with_sanitizers.result():
        unit_tests(summary, "build-asan", "sanitized computing", "-L", "^computes$", "-LE", "^plain$")
    if build(summary, "fuzz"):
        unit_tests(summary, "build-clang", "fuzz", "-R", "^fuzz/", REGHA_FUZZ_PERCENT="20")
        check_pytest.run_quietly(summary, "fuzz/planted", "build-clang", ["tests/fuzz"], GIVES_WAY_S)
    deep_lint(summary)


def whole(summary, package):
    """The tests mostly wait, for packets, timers and MinIO: several run at a time, and what only computes takes what
    they leave of the processors. That may be nothing for seconds, so no test with a deadline or a timer is among it."""
    with_package, with_sanitizers = concurrent.futures.Future(), concurrent.futures.Future()
    beside = [Aside("builds, mutants, fuzzing",
                    lambda own: run_computing_steps(own, package, with_package, with_sanitizers), niceness=19)]
    print("== unit tests", flush=True)
    unit_tests(summary, "build", "unit", "-LE", "^(sanitized|computes)$")
    check_pytest.run_files(summary, "plain", "build", "not (unit or sanitized or computes)", int(JOBS) + 1, FILE_LIMIT_S)
    if os.geteuid() == 0:
        owner_only = ("--ignore=tests/lint", "--ignore=tests/etc/prefix_test.py")  # of the tree or the build
        with aside(summary, "pytest without root",
                   python_unit_tests("build", "without root", "unit", *owner_only, as_nobody=True)):
            unit_tests(summary, "build", "without root", "-L", "^unit$", ctest="tests/ctest-as-nobody")
    print("== lab", flush=True)
    if os.geteuid() == 0:
        beside.append(Aside("Debian's kernel", debian_kernel(), niceness=19))
        installed, sanitized = packaged(REGHA_PACKAGE=str(package)), sanitized_lab()
        builds = {name: with_package for name, _ in installed} | {name: with_sanitizers for name, _ in sanitized}
        run_in_lanes(summary, longest_first([*boot(), *installed, *lab(), *distribution_lab(), *sanitized]), builds)
    else:
        summary.skip("lab and boot", "needs root")
    with summary.timed("wait for build-asan"):
        is_built = with_sanitizers.result()
    if is_built:
        print("== under sanitizers", flush=True)
        unit_tests(summary, "build-asan", "sanitized", "-LE", "^(plain|computes)$", jobs=WAITING_JOBS)
        check_pytest.run_files(summary, "sanitized", "build-asan", "not (plain or computes)", int(WAITING_JOBS),
                               FILE_LIMIT_S)
    with summary.timed("wait for what runs beside the lab"):
        for steps_aside in beside:
            steps_aside.join(summary)


def select_plain_build():
    """The preset and its directory. After a first demo, only the tests remain to be compiled."""
    if is_configured("build") or not is_configured("build-demo"):
        return "gcc", "build"
    os.environ.setdefault("REGHA_BUILD", str(ROOT / "build-demo"))
    return "demo", "build-demo"


def main_scenarios(summary, directory):
    print("== unit tests", flush=True)
    unit_tests(summary, directory, "unit", "-L", "^unit$")
    print("== the recommended cluster", flush=True)
    run_in_lanes(summary, [check_pytest.job(path, 900, "-m", "not long") for path in MAIN_SCENARIOS])


def some(summary, word):
    """The scenarios with this word in their name, one after the other: somebody is looking for something."""
    plain = [job for job in [*boot(), *packaged(), *lab(), *distribution_lab()] if word in job[0]]
    sanitized = [job for job in sanitized_lab() if word in job[0]]
    if not plain and not sanitized:
        summary.fail("--only", f"no scenario has {word} in its name")
    for _, steps in plain + (sanitized if sanitized and build(summary, "sanitize") else []):
        steps(summary)


def steps(summary, options):
    needs_cache = not options.quick and not options.only
    if not options.quick and not options.full:
        os.environ.setdefault("REGHA_GARAGE", "any")
    preset, directory = "gcc", "build"
    if needs_cache and not options.full:
        preset, directory = select_plain_build()
        os.environ.setdefault("REGHA_DISTRIBUTION", "any")
    if options.full and os.geteuid() == 0:
        os.environ.setdefault("REGHA_GARAGE", "crate")  # the one that ships
        check_prepare.use_compiler_cache()
    preparations = check_prepare.start(options.full) if needs_cache and os.geteuid() == 0 else []
    print("== build", flush=True)
    built = build(summary, preset)
    if built and options.quick:
        print("== unit tests", flush=True)
        unit_tests(summary, "build", "unit", "-LE", "^computes$")
        check_pytest.run_files(summary, "quick", "build", "slow and not root and not computes", int(JOBS), FILE_LIMIT_S)
    print("== lint", flush=True)
    python_steps = python_unit_tests(directory, "unit", "unit and not sanitized" if options.full else "unit")
    with aside(summary, "pytest unit", python_steps) if built and not options.only else contextlib.nullcontext():
        lint(summary)
    for preparation in preparations:
        preparation.join(summary)
    if options.only and built:
        some(summary, options.only)
    elif built and options.full:
        with tempfile.TemporaryDirectory(prefix="regha-package-") as directory:
            whole(summary, pathlib.Path(directory, "regha_HEAD.deb"))
    elif built and not options.quick:
        main_scenarios(summary, directory)


def main():
    parser = argparse.ArgumentParser(prog="tests/check")
    parser.add_argument("--full", action="store_true")
    parser.add_argument("--quick", action="store_true")
    parser.add_argument("--only")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    summary, before, stalls = Summary(), snapshot(), Stalls()
    try:
        with Progress(lambda: ", ".join(ACTIVE_STEPS) or "listing the scenarios", 60 if options.full else 15):
            steps(summary, options)
        nothing_left(summary, before)
    except KeyboardInterrupt:
        summary.fail("check", "interrupted")
    except check_pytest.CollectionError as error:
        summary.fail("check", str(error))
    finally:
        for process in list(RUNNING):
            end(process)
        end_started()
    stall_s = stalls.longest()
    stalls.close()
    sys.exit(summary.finish(stall_s))


if __name__ == "__main__":
    main()
