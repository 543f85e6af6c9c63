# SPDX-License-Identifier: GPL-2.0-or-later
"""What programs rely on is still there: flags, keys and values of regha.conf, exit statuses, the cluster key, and the
journal's numbers and fields.
"""
import collections
import os
import shutil

import pytest

from kept import breaks, journal, programs
from kept.releases import releases_with
from paths import PROGRAMS, ROOT

pytestmark = pytest.mark.sanitized

Build = collections.namedtuple("Build", "folder events")


@pytest.fixture(scope="module")
def this_build(build):
    return Build(PROGRAMS, journal.Events(ROOT))


def flags(kept, build, _):
    for line in programs.read(kept / "flags.txt"):
        if not programs.is_taken(build.folder, line.split()):
            yield f"{line} is refused"


def setup_options(kept, build, _):
    """reghactl would answer --help without parsing them."""
    for path in kept.glob("*-options.txt"):
        command = [word for word in path.name.split("-")[:-1] if word != "setup"]
        for line in programs.read(path):
            if not programs.is_taken(build.folder, ["regha-setup", *command, *line.split()]):
                yield f"{path.name}: {line} is refused"


def keys(kept, build, _):
    there = list(programs.keys(build.folder))
    names = {line.partition(" = ")[0] for line in there}
    for line in programs.read(kept / "keys.txt"):
        if line not in there and (" = " in line or line not in names):
            yield f"{line} is no key, or no default, any more"


def values(kept, build, here):
    done, found = programs.configuration(build.folder, breaks.read_text(kept / "regha.conf"), here)
    if done.returncode != 0:
        yield f"regha.conf is refused:\n{done.stderr}"
        return
    for line in programs.read(kept / "values.txt"):
        key, _, value = line.partition(" = ")
        if found.get(key) != value:
            yield f"{key} is {found.get(key)}, was {value}"


def exits(kept, build, here):
    programs.configuration(build.folder, breaks.read_text(kept / "regha.conf"), here)
    shutil.copy(kept / "cluster.key", here)
    (here / "cluster.key").chmod(0o600)
    for line in programs.read(kept / "exits.txt"):
        status, *words = line.replace("@HERE@", str(here)).split()
        done = programs.run(build.folder, words)
        if os.geteuid() != 0 and words[:2] == ["reghactl", "check"] and status != "0":
            status = "4"  # The file has root's result. This command refuses other users before it reads its options.
        if done.returncode != int(status):
            yield f"{line}: is {done.returncode}: {done.stderr.strip()}"


def key(kept, build, here):
    shutil.copy(kept / "cluster.key", here)
    (here / "cluster.key").chmod(0o600)
    said = programs.run(build.folder, ["reghactl", "key", "check", here / "cluster.key"]).stdout
    for line in programs.read(kept / "fingerprint.txt"):
        if line not in said.splitlines():
            yield f"another key was read: {said}"


def events(kept, build, _):
    for line in programs.read(kept / "journal.txt"):
        event, *fields = line.partition("  # ")[0].split()
        missing = build.events.missing(event, [field for field in fields if field != "-"])
        if missing:
            yield f"{line.partition('  # ')[2]} ({event}): {missing}"


@pytest.mark.parametrize("find_differences", (flags, setup_options, exits, events))
@pytest.mark.parametrize("kept", releases_with("flags.txt"))
def test_interface(kept, find_differences, this_build, tmp_path):
    differences = list(find_differences(kept, this_build, tmp_path))
    assert not differences, "\n".join(differences)


@pytest.mark.parametrize("find_differences", (keys, values, key))
@pytest.mark.parametrize("kept", releases_with("keys.txt"))
def test_stored_files(kept, find_differences, this_build, tmp_path):
    differences = list(find_differences(kept, this_build, tmp_path))
    assert not differences, "\n".join(differences)
