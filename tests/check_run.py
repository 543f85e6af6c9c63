# SPDX-License-Identifier: GPL-2.0-or-later
"""How tests/check runs its steps: commands with a deadline, one after the other or side by side, in one summary."""
from __future__ import annotations

import contextlib
import os
import pathlib
import re
import signal
import subprocess
import threading
import time
from collections.abc import Callable, Iterator, Sequence

ROOT = pathlib.Path(__file__).resolve().parent.parent
MARK = f"REGHA_CHECK={os.getpid()}"
LONGEST = 16  # steps and scenarios that the summary names
LAST_WORDS_S = 30  # from the end of a step to the end of its output
ACTIVE_STEPS: list[str] = []  # of all threads


def say_now(line: str) -> None:
    print(line, flush=True)


def last(output: str, lines: int = 15) -> str:
    return "\n    ".join([""] + output.strip().splitlines()[-lines:])


def is_configured(directory: str) -> bool:
    """Whether CMake can use this build. A container sees the builds of its host under another path."""
    cache = ROOT / directory / "CMakeCache.txt"
    if not cache.exists() or not cache.with_name("build.ninja").exists():
        return False
    source = re.search(r"^CMAKE_HOME_DIRECTORY:INTERNAL=(.+)", cache.read_text(), re.M)
    return source is not None and pathlib.Path(source[1]).resolve() == ROOT


class Summary:
    """The results so far. `say` prints a line, or keeps it where other steps print theirs meanwhile."""

    def __init__(self, say: Callable[[str], None] = say_now) -> None:
        self.passed = 0
        self.failures: list[tuple[str, str]] = []
        self.skips: list[tuple[str, str]] = []
        self.repeats: list[str] = []
        self.spans: list[tuple[float, str]] = []
        self.say, self.begun = say, time.monotonic()

    @contextlib.contextmanager
    def timed(self, name: str) -> Iterator[None]:
        begun = time.monotonic()
        ACTIVE_STEPS.append(name)
        try:
            yield
        finally:
            ACTIVE_STEPS.remove(name)
            self.spans.append((time.monotonic() - begun, name))

    def ok(self, name: str, text: str = "") -> None:
        self.passed += 1
        self.say(f"  ok {name}{': ' + text if text else ''}")

    def fail(self, name: str, text: str) -> None:
        self.failures.append((name, text))
        self.say(f"  FAILED {name}: {text}")

    def skip(self, name: str, reason: str) -> None:
        if os.environ.get("CI") == "true":
            self.fail(name, f"CI may skip nothing: {reason}")
            return
        self.skips.append((name, reason))
        self.say(f"  skipped {name}: {reason}")

    def repeat(self, text: str) -> None:
        """A failed run that counts as no result, because the test runs again."""
        self.repeats.append(text)
        self.say(f"  REPEATED {text}")

    def add(self, other: Summary) -> None:
        self.passed += other.passed
        self.failures += other.failures
        self.skips += other.skips
        self.repeats += other.repeats
        self.spans += other.spans

    def finish(self, stall_s: float) -> int:
        minutes, seconds = divmod(int(time.monotonic() - self.begun), 60)
        print(f"\n== summary, {minutes} min {seconds} s", flush=True)
        print("longest: " + ", ".join(f"{name} {span:.0f} s" for span, name in sorted(self.spans)[:-LONGEST - 1:-1]))
        if stall_s:
            print(f"this machine stalled for up to {stall_s:.2f} s")
        print(f"repeats after a stall: {len(self.repeats)}")
        for text in self.repeats:
            print(f"REPEATED {text}")
        for name, reason in self.skips:
            print(f"skipped {name}: {reason}")
        for name, text in self.failures:
            print(f"FAILED {name}: {text}")
        print(f"{self.passed} passed, {len(self.failures)} failed, {len(self.skips)} skipped", flush=True)
        return 1 if self.failures else 0


def environment() -> dict[str, str]:
    # Without bytecode files, each of several hundred Python processes compiles the lab's modules again.
    ignored = ("CFLAGS", "CXXFLAGS", "LDFLAGS", "CC", "PYTHONPATH", "PYTHONDONTWRITEBYTECODE")
    clean = {key: value for key, value in os.environ.items() if key not in ignored}
    return {**clean, "REGHA_CHECK": MARK.partition("=")[2], "PATH": os.environ["PATH"] + ":/usr/sbin:/sbin"}


def end(process: subprocess.Popen[str], first_signal: int = signal.SIGTERM) -> None:
    """All of its session; what does not listen is killed."""
    for number, patience in ((first_signal, 20), (signal.SIGKILL, 20)):
        try:
            os.killpg(process.pid, number)
            process.wait(patience)
            return
        except (ProcessLookupError, subprocess.TimeoutExpired):
            pass


RUNNING: set[subprocess.Popen[str]] = set()


def run(argv: Sequence[object], seconds: float, on_line: Callable[[str], None] | None = None,
        **options: str) -> tuple[int, str]:
    """(status, output); `on_line` sees each line as it comes. A step that hangs is ended."""
    process = subprocess.Popen([str(word) for word in argv], cwd=ROOT, stdin=subprocess.DEVNULL, text=True,
                               stdout=subprocess.PIPE, stderr=subprocess.STDOUT, errors="replace",
                               start_new_session=True, env={**environment(), **options})
    RUNNING.add(process)
    give_way(process)
    output: list[str] = []

    def read() -> None:
        for line in process.stdout or ():
            output.append(line)
            if on_line:
                on_line(line.rstrip("\n"))
    reader = threading.Thread(target=read, daemon=True)
    reader.start()
    try:
        trouble = wait_for_end(process, reader, seconds)
    finally:
        if process.poll() is None or reader.is_alive():
            end(process)
            reader.join(LAST_WORDS_S)
        RUNNING.discard(process)
    return 124 if trouble else process.returncode, "".join(output) + trouble


def wait_for_end(process: subprocess.Popen[str], reader: threading.Thread, seconds: float) -> str:
    """The reason why it has to be ended, if there is one."""
    try:
        process.wait(seconds)
    except subprocess.TimeoutExpired:
        return f"no end within {seconds} s\n"
    reader.join(LAST_WORDS_S)
    return "it has ended, and left a process that holds its output open\n" if reader.is_alive() else ""


def give_way(process: subprocess.Popen[str]) -> None:
    """A process has the niceness of the thread that started it. The kernel's autogroups share the processors among
    sessions first, and this is the head of one: it takes the same niceness."""
    with contextlib.suppress(OSError):
        niceness = os.getpriority(os.PRIO_PROCESS, process.pid)
        if niceness:
            pathlib.Path(f"/proc/{process.pid}/autogroup").write_text(str(niceness))


Steps = Callable[[Summary], None]


class Aside:
    """Steps in a thread of their own. Their lines come when they have ended, for others print theirs meanwhile."""

    def __init__(self, name: str, steps: Steps, niceness: int = 0) -> None:
        self._name, self._steps, self._niceness = name, steps, niceness
        self._duration_s = 0.0
        self._lines: list[str] = []
        self._summary = Summary(self._lines.append)
        self._thread = threading.Thread(target=self._work, daemon=True)
        self._thread.start()

    def _work(self) -> None:
        if self._niceness:
            os.setpriority(os.PRIO_PROCESS, threading.get_native_id(), self._niceness)
        try:
            self._steps(self._summary)
        except Exception as error:  # noqa: BLE001 # pylint: disable=broad-exception-caught # it would go unseen
            self._summary.fail(self._name, f"{type(error).__name__}: {error}")
        self._duration_s = time.monotonic() - self._summary.begun

    def has_ended(self) -> bool:
        return not self._thread.is_alive()

    def join(self, summary: Summary) -> None:
        self._thread.join()
        summary.say("\n".join([f"-- {self._name}, {self._duration_s:.0f} s", *self._lines]))
        summary.add(self._summary)
