# SPDX-License-Identifier: GPL-2.0-or-later
"""Builds a program with a planted bug, without changing the source tree or the build."""

import re
import shlex
import subprocess

from paths import ROOT

SOURCES = ROOT / "supervisord"


def mutate(edits, sources=SOURCES):
    """Returns the changed text of each file. The files' names are relative to `sources`."""
    texts = {}
    for name, text, replacement in edits:
        source = texts.get(name) or (sources / name).read_text()
        # A pattern does not depend on where clang-format has broken the lines.
        pattern = r"\s+".join(map(re.escape, text.split()))
        texts[name], count = re.subn(pattern, replacement, source)
        assert count == 1, f"{name} contains {text!r} {count} times"
    return texts


def build_mutant(build, program, texts, directory, sources=SOURCES):
    """Repeats the build's own commands. The changed objects are linked before the libraries."""
    commands = subprocess.check_output(["ninja", "-C", build, "-t", "commands", program], text=True).splitlines()
    objects, omitted = [], [":", "&&"]
    for name, text in texts.items():
        suffix = f"/{(sources / name).relative_to(ROOT)}"
        argv = shlex.split(next(command for command in commands if command.endswith(suffix)))
        omitted.append(argv[argv.index("-o") + 1])
        source = directory / name.replace("/", "_")
        source.write_text(text)
        objects.append(source.with_suffix(".o"))
        argv = [*argv[: argv.index("-MD")], "-w", "-O1", "-g0", "-c", source, "-o", objects[-1]]
        subprocess.run([word for word in argv if word != "ccache"], cwd=build, check=True)
    argv = [word for word in shlex.split(commands[-1]) if word not in omitted]
    argv[argv.index("-o") : argv.index("-o") + 2] = *objects, "-Wl,--strip-debug", "-o", directory / program
    subprocess.run(argv, cwd=build, check=True)
    return directory / program
