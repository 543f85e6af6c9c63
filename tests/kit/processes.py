# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs a command to its end."""

import subprocess

from waiting import LabError


class Output(str):
    """The standard output of a command, with the attributes of a CompletedProcess."""

    @classmethod
    def of(cls, done):
        output = cls(done.stdout or "")
        output.args, output.returncode = done.args, done.returncode
        output.stdout, output.stderr = str(output), done.stderr or ""
        return output


def run(*argv, check=True, seconds=60, text_in=None, name=None, **options):
    """With `check`, raises LabError if the command fails. A hang is no such error, but a TimeoutExpired.

    `name` replaces the command line in the error. `options` are those of subprocess.run(), such as `env`, `cwd` and
    `stderr=subprocess.STDOUT`.
    """
    words = [str(word) for word in argv]
    name = name or " ".join(words)[:400]
    streams = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
    streams |= {"stdin": subprocess.DEVNULL} if text_in is None else {"input": text_in}
    done = subprocess.run(words, text=True, errors="replace", timeout=seconds, check=False, **(streams | options))
    output = Output.of(done)
    if check and output.returncode != 0:
        raise LabError(f"{name}: status {output.returncode}: {(output.stderr or output).strip()[-1000:]}")
    return output
