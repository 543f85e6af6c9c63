# SPDX-License-Identifier: GPL-2.0-or-later
"""Unpacks Debian's packages with all their libraries into the lab's cache, to be run with their own loader.

Nothing is installed, and only the unpacking needs root.
"""

import fcntl
import os
import pathlib
import shutil
import subprocess
import tempfile

from lab import say
from waiting import LabError

CACHE = pathlib.Path("/var/cache/regha-lab")


def _unpack(staging, release, packages):
    """With an empty dpkg status, apt selects every dependency."""
    for name in ("lists/partial", "archives/partial", "root"):
        (staging / name).mkdir(parents=True)
    (staging / "status").touch()
    mirror = subprocess.check_output([pathlib.Path(__file__).resolve().parents[1] / "debian-mirror"], text=True).strip()
    keyring = "/usr/share/keyrings/debian-archive-keyring.gpg"
    (staging / "sources.list").write_text(f"deb [signed-by={keyring}] {mirror} {release} main\n")
    options = (f"Dir::State={staging}", f"Dir::State::status={staging}/status", f"Dir::Cache={staging}",
               f"Dir::Etc::SourceList={staging}/sources.list", "Dir::Etc::SourceParts=-", "APT::Sandbox::User=root")
    # In Debian's container image, this hook deletes the downloads of the host's apt, which may be running.
    (staging / "apt.conf").write_text("#clear APT::Update::Post-Invoke;\n")
    apt = ["apt-get", "-qq", "-c", staging / "apt.conf", *(f"-o{option}" for option in options)]
    for command in (["update"], ["install", "--download-only", "--no-install-recommends", *packages]):
        subprocess.run(apt + command, check=True, capture_output=True, text=True)
    for package in (staging / "archives").glob("*.deb"):
        subprocess.run(["dpkg-deb", "-x", package, staging / "root"], check=True, capture_output=True, text=True)
    return staging / "root"


def find(name, release, packages):
    """The directory with the packages' files, or None if they are not available. With CI=true that is an error."""
    root, reason = CACHE / f"{name}-{release}", "unpacking it needs root and apt-get"
    if not root.exists() and os.geteuid() == 0 and shutil.which("apt-get"):
        CACHE.mkdir(parents=True, exist_ok=True)
        with open(CACHE / f"{name}.lock", "w") as lock, tempfile.TemporaryDirectory(dir=root.parent) as staging:
            fcntl.flock(lock, fcntl.LOCK_EX)
            try:
                if not root.exists():
                    say(f"unpacking {name} from Debian {release}, once")
                    _unpack(pathlib.Path(staging), release, packages).rename(root)
            except subprocess.CalledProcessError as error:
                say(reason := error.stderr.strip()[-400:])
    if not root.exists() and os.environ.get("CI") == "true":
        raise LabError(f"{name} is not available: {reason}")
    return root if root.exists() else None


def command(root, program, *private_libraries):
    """The words that run `program`. `private_libraries` are subdirectories of the library directory."""
    libraries = next(root.glob("usr/lib/*/gconv")).parent
    # bookworm has some libraries in /lib.
    directories = (libraries, *(libraries / name for name in private_libraries), root / "lib" / libraries.name)
    loader = next(path for directory in directories for path in directory.glob("ld-linux*.so.*"))
    return [loader, "--library-path", ":".join(map(str, directories)), root / "usr/bin" / program]
