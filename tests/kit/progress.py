# SPDX-License-Identifier: GPL-2.0-or-later
"""Prints what a long command is doing whenever the command has been silent for a while."""

import contextlib
import sys
import threading
import time
from collections.abc import Callable


class Progress(contextlib.ExitStack):
    """Replaces standard output for the duration of the block. `describe` returns the current activity."""

    def __init__(self, describe: Callable[[], str], silence_s: float = 12) -> None:
        super().__init__()
        self._describe, self._silence_s, self._stream = describe, silence_s, sys.stdout
        self._started = self._written = time.monotonic()
        self._is_closed = threading.Event()

    def __enter__(self) -> Progress:
        self.enter_context(contextlib.redirect_stdout(self))
        reporter = threading.Thread(target=self._report, daemon=True)
        reporter.start()
        self.callback(reporter.join)
        self.callback(self._is_closed.set)
        return self

    def write(self, text: str) -> None:
        self._written = time.monotonic()
        self._stream.write(text)
        self.flush()

    def flush(self) -> None:
        self._stream.flush()

    def _report(self) -> None:
        while not self._is_closed.wait(self._written + self._silence_s - time.monotonic()):
            if time.monotonic() - self._written >= self._silence_s:
                self.write(f"  ... {time.monotonic() - self._started:.0f} s: {self._describe()}\n")
