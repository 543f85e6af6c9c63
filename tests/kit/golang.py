# SPDX-License-Identifier: GPL-2.0-or-later
"""Programs that come as Go source only: built once, kept in a cache."""
import fcntl
import os
import shutil
import subprocess
import unittest

import unpacked
from lab import say

FOLDER = unpacked.CACHE
TOOLCHAIN = "go1.27.5"


def _can_fetch_toolchain(go):
    words = subprocess.run([go, "env", "GOVERSION"], capture_output=True, text=True).stdout.strip()
    numbers = words.removeprefix("go").split(".")[:2]
    return all(number.isdigit() for number in numbers) and tuple(map(int, numbers)) >= (1, 21)


def find():
    """Path of a go command that runs TOOLCHAIN, or None. Debian 12's Go is too old."""
    go = shutil.which("go")
    if go and _can_fetch_toolchain(go):
        return go
    root = unpacked.find("go", "trixie", ["golang-1.24-go"])
    return root and root / "usr/lib/go-1.24/bin/go"


def environment():
    return {**os.environ, "CGO_ENABLED": "0", "GOTOOLCHAIN": TOOLCHAIN}


def run(directory, *words):
    go = find()
    if not go:
        raise unittest.SkipTest("Go is not in PATH, and could not be downloaded")
    subprocess.run([go, *words], cwd=directory, check=True, env=environment())


def cached(name):
    path = FOLDER / name
    return str(path) if os.access(path, os.X_OK) else None


def build(name, source, *options):
    """Path of the program, or None where there is no Go, or no source to be had."""
    go = find()
    if not go:
        return None
    FOLDER.mkdir(parents=True, exist_ok=True)
    with open(FOLDER / "lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # tests run side by side
        return cached(name) or _install(go, name, source, options)


def _install(go, name, source, options):
    say(f"building {source}: some minutes, once")
    target = FOLDER / "go"
    done = subprocess.run([go, "install", *options, "-trimpath", "-ldflags", "-s -w", source],
                          env={**environment(), "GOBIN": str(target)}, capture_output=True, text=True)
    if done.returncode != 0:
        say(f"go install failed: {done.stderr.strip()[-400:]}")
        return None
    os.replace(target / name, FOLDER / name)
    return str(FOLDER / name)
