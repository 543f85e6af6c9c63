#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Builds regha-gc without one safeguard at a time. The hostile load of property_test.py must then lose a push.

Usage: property_mutants.py BUILD [--check-only]. With --check-only it only verifies that the changes still apply.
"""

import pathlib
import shlex
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
SOURCES = HERE.parents[2] / "supervisord/tools/gc/removal"

# Safeguard: file, text, replacement, options of property_test.py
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


def mutate(name, text, replacement):
    source = (SOURCES / name).read_text()
    assert source.count(text) == 1, f"{name} contains {text!r} {source.count(text)} times"
    return source.replace(text, replacement)


def build_mutant(build, name, source, directory):
    """Repeats the build's own commands with the changed file, which is linked before the original's library."""
    commands = subprocess.check_output(["ninja", "-C", build, "-t", "commands", "regha-gc"], text=True).splitlines()
    compile_argv = shlex.split(next(command for command in commands if command.endswith(str(SOURCES / name))))
    link_argv = [word for word in shlex.split(commands[-1]) if word not in (":", "&&")]
    original = compile_argv[compile_argv.index("-o") + 1]
    (directory / name).write_text(source)
    (directory / "bin").mkdir()
    (directory / "tests").symlink_to(build / "tests")
    compile_argv = [*compile_argv[: compile_argv.index("-MD")], "-w", "-c", directory / name, "-o", directory / "new.o"]
    subprocess.run(compile_argv, cwd=build, check=True)
    link_argv[link_argv.index("-o") : link_argv.index("-o") + 2] = directory / "new.o", "-o", directory / "bin/regha-gc"
    subprocess.run([word for word in link_argv if word != original], cwd=build, check=True)


def find_loss(programs, options):
    """Returns the first report of a lost push, or None."""
    for seed in range(1, 11):
        argv = [sys.executable, HERE / "property_test.py", programs, "--hostile", "--store", "directory", *options]
        argv += ["--version", "2", "--count", "1", "--seed", str(seed)]
        for line in subprocess.run(argv, capture_output=True, text=True, check=False).stdout.splitlines():
            if "pushes were lost" in line:
                return line.partition(";")[0]
    return None


def main():
    build, undetected = pathlib.Path(sys.argv[1]).resolve(), 0
    for safeguard, (name, text, replacement, options) in MUTANTS.items():
        source = mutate(name, text, replacement)
        if "--check-only" in sys.argv:
            continue
        with tempfile.TemporaryDirectory() as directory:
            build_mutant(build, name, source, pathlib.Path(directory))
            loss = find_loss(f"{directory}/bin", options)
        print(f"without the {safeguard}: {loss or 'NO LOSS WAS FOUND'}", flush=True)
        undetected += loss is None
    return 1 if undetected else 0


if __name__ == "__main__":
    sys.exit(main())
