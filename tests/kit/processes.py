# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs a command to its end."""

import subprocess

from waiting import LabError


class Output(str):
    """The standard output of a command, with the attributes of a CompletedProcess."""

    @classmethod
    def of(cls, done):
        output = cls(done.stdout)
        output.args, output.returncode = done.args, done.returncode
        output.stdout, output.stderr = done.stdout, done.stderr or ""
        return output


def run(*argv, check=True, seconds=60, text_in=None, name=None, **options):
    """Raises LabError if the command does not end in time, or with `check` if it fails.

    `name` replaces the command line in those errors. `options` are those of subprocess.run(), such as `env`, `cwd` and
    `stderr=subprocess.STDOUT`.
    """
    words = [str(word) for word in argv]
    name = name or " ".join(words)[:400]
    streams = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
    streams |= {"stdin": subprocess.DEVNULL} if text_in is None else {"input": text_in}
    try:
        done = subprocess.run(words, text=True, errors="replace", timeout=seconds, check=False, **(streams | options))
    except subprocess.TimeoutExpired:
        raise LabError(f"{name}: no end within {seconds} s") from None
    if check and done.returncode != 0:
        raise LabError(f"{name}: status {done.returncode}: {(done.stderr or done.stdout).strip()[-1000:]}")
    return Output.of(done)
