# SPDX-License-Identifier: GPL-2.0-or-later
"""Programs that Debian lacks, installed once from conda-forge into the lab's cache."""

import fcntl
import os
import shutil
import subprocess

from lab import say
from unpacked import CACHE

VERSIONS = {
    "cosign": "3.0.4",
    "crane": "0.21.6",
    "docker-buildx": "0.34.1",
    "docker-compose": "2.40.1",
    "kubernetes-helm": "4.2.0",
    "kubernetes-node": "1.34.3",
    "minio-server": "2025.01.20.14.49.07",
    "oras": "1.2.3",
    "seaweedfs": "4.18",
    "syft": "1.44.0",
    "traefik": "3.6.12",
    "trivy": "0.70.0",
}


def _install(package, program, prefix):
    CACHE.mkdir(parents=True, exist_ok=True)
    with open(CACHE / f"{package}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if (prefix / "bin" / program).exists():
            return
        say(f"installing {package} from conda-forge, once")
        argv = ["micromamba", "create", "-yq", "-p", prefix, "-c", "conda-forge", f"{package}=={VERSIONS[package]}"]
        done = subprocess.run(argv, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            say(f"micromamba failed: {done.stderr.strip()[-400:]}")


def find(package, program):
    """Path of the pinned version, or else of the program in PATH, or None."""
    prefix = CACHE / f"{package}-{VERSIONS[package]}"
    if shutil.which("micromamba") and os.geteuid() == 0:
        _install(package, program, prefix)
    return shutil.which(program, path=prefix / "bin") or shutil.which(program)
