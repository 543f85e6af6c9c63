# SPDX-License-Identifier: GPL-2.0-or-later
"""Builds regha-gc without one safeguard at a time. The hostile load of property_run.py must then lose a push."""

import pathlib
import shlex
import subprocess
import sys
import tempfile

from paths import BUILD, ROOT, TESTS

SOURCES = "supervisord/tools/gc/removal"

# Safeguard: file, text, replacement, options of property_run.py
MUTANTS = {
    "copy": (
        "reclaim.c",
        "r = store_copy(gc_run->store, single.entries->key, key, blob->size_bytes);",
        "r = 0;",
        (),
    ),
    "rescan": ("sweep.c", "int r = gc_mark_rescan(&gc_run->mark, depth);", "int r = 0;", ()),
    "order": ("condemn.c", "#define LINK_ROUND    1", "#define LINK_ROUND 0", ()),
    "witnesses": ("sweep.c", "r = queue_witness_listing(&gc_run->mark, slice[i]);", "r = 0;", ()),
    "eviction": ("sweep.c", "r = gc_redis_evict_entries(gc_run, sweep->journal->entries);", "r = 0;", ("--redis",)),
}


def mutate(safeguard):
    name, text, replacement, _ = MUTANTS[safeguard]
    source = (ROOT / SOURCES / name).read_text()
    assert source.count(text) == 1, f"{name} contains {text!r} {source.count(text)} times"
    return source.replace(text, replacement)


def build_mutant(name, source, directory):
    """Repeats the build's own commands with the changed file, which is linked before the original's library."""
    commands = subprocess.check_output(["ninja", "-C", BUILD, "-t", "commands", "regha-gc"], text=True).splitlines()
    compile_argv = shlex.split(next(command for command in commands if command.endswith(f"/{SOURCES}/{name}")))
    link_argv = [word for word in shlex.split(commands[-1]) if word not in (":", "&&")]
    original = compile_argv[compile_argv.index("-o") + 1]
    (directory / name).write_text(source)
    (directory / "bin").mkdir()
    (directory / "tests").symlink_to(BUILD / "tests")
    compile_argv = [*compile_argv[: compile_argv.index("-MD")], "-w", "-c", directory / name, "-o", directory / "new.o"]
    subprocess.run(compile_argv, cwd=BUILD, check=True)
    link_argv[link_argv.index("-o") : link_argv.index("-o") + 2] = directory / "new.o", "-o", directory / "bin/regha-gc"
    subprocess.run([word for word in link_argv if word != original], cwd=BUILD, check=True)


def find_loss(programs, options):
    """Returns the first report of a lost push, or None."""
    for seed in range(1, 11):
        argv = [TESTS / "python", TESTS / "supervisord/gc/property_run.py", "--programs", programs, *options]
        argv += ["--hostile", "--store", "directory", "--version", "2", "--count", "1", "--seed", str(seed)]
        for line in subprocess.run(argv, capture_output=True, text=True, check=False).stdout.splitlines():
            if "pushes were lost" in line:
                return line.partition(";")[0]
    return None


def find_loss_without(safeguard):
    name, _, _, options = MUTANTS[safeguard]
    with tempfile.TemporaryDirectory() as directory:
        build_mutant(name, mutate(safeguard), pathlib.Path(directory))
        return find_loss(f"{directory}/bin", options)


def main():
    undetected = 0
    for safeguard in MUTANTS:
        loss = find_loss_without(safeguard)
        print(f"without the {safeguard}: {loss or 'NO LOSS WAS FOUND'}", flush=True)
        undetected += loss is None
    return 1 if undetected else 0


if __name__ == "__main__":
    sys.exit(main())
