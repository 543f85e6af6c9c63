# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs an interactive command on a terminal of a booted machine."""

import collections
import contextlib
import os
import pty
import re
import select
import subprocess
import time

from boot.recommended import COMMAND_TIMEOUT_S
from waiting import LabError, wait_for

CTRL_C = "\x03"
# An unfinished line with this ending, and no more output for that long, is a prompt.
PROMPT_ENDING, PROMPT_SILENCE_S = r"[:?\]>)] $", 10
REPEATS_MAX = 5

WithTranscript = collections.namedtuple("WithTranscript", "function")  # an answer that depends on the output so far


class Dialogue:
    def __init__(self, terminal, answers, should_interrupt):
        self.transcript = ""
        self._terminal, self._answers, self._should_interrupt = terminal, answers, should_interrupt
        self._answered_length, self._output_time = 0, time.monotonic()
        self._prompt_counts, self._is_interrupted = collections.Counter(), False

    def read(self):
        while select.select([self._terminal], [], [], 0)[0]:
            self.transcript += os.read(self._terminal, 65536).decode(errors="replace").replace("\r", "")
            self._output_time = time.monotonic()

    def react(self):
        line = self.transcript[self._answered_length :].rpartition("\n")[2]
        pattern = next((pattern for pattern in self._answers if line and re.search(pattern, line)), None)
        if not self._is_interrupted and self._should_interrupt(self.transcript):
            self._is_interrupted = True
            self._type(CTRL_C)
        elif pattern is not None:
            self._answer(line, self._answers[pattern])
        elif re.search(PROMPT_ENDING, line) and time.monotonic() > self._output_time + PROMPT_SILENCE_S:
            raise LabError(f"no answer for the prompt {line!r}")

    def _answer(self, prompt, answer):
        self._prompt_counts[prompt] += 1
        if self._prompt_counts[prompt] > REPEATS_MAX:
            raise LabError(f"the prompt {prompt!r} keeps returning")
        if isinstance(answer, WithTranscript):
            answer = answer.function(self.transcript)
        text = (answer() or "") if callable(answer) else answer
        self._type(text if text == CTRL_C else f"{text}\n")

    def _type(self, keys):
        os.write(self._terminal, keys.encode())
        self._answered_length = len(self.transcript)


def converse(node, command, answers=(), interrupt=None, seconds=COMMAND_TIMEOUT_S):
    """Returns the exit status, which is negative after a signal, and the transcript, which it also prints.

    `answers` maps regular expressions for the prompt's line to a string, CTRL_C, or a function that returns one of them
    or None for Enter. The first match wins. Ctrl-C is typed once when `interrupt` matches the transcript or, if it is a
    function, returns true.
    """

    def should_interrupt(transcript):
        return interrupt and (interrupt() if callable(interrupt) else re.search(interrupt, transcript))

    def has_ended():
        status = process.poll()
        dialogue.read()
        if status is None:
            dialogue.react()
        return status is not None

    master, slave = pty.openpty()
    dialogue = Dialogue(master, dict(answers), should_interrupt)
    words = node.enter("setsid", "--ctty", "--wait", "env", "--default-signal", "--chdir=/root", "bash", "-c", command)
    process = subprocess.Popen(words, stdin=slave, stdout=slave, stderr=slave)
    try:
        wait_for("its end", has_ended, seconds, 0.01)
    except LabError as error:
        raise LabError(f"{node.node_name}: {command}: {error}\n{dialogue.transcript}") from None
    finally:
        os.close(slave)
        os.close(master)  # A command that still runs gets SIGHUP.
        with contextlib.suppress(subprocess.TimeoutExpired):
            process.wait(PROMPT_SILENCE_S)
        print(dialogue.transcript)
    return process.returncode, dialogue.transcript
