# SPDX-License-Identifier: GPL-2.0-or-later
"""Each command and option in the latest release's manual still exists, or NEWS.md names it in an upgrade step."""

import json
import re

import pytest

from lab import LATEST_RELEASE
from paths import PROGRAMS, ROOT
from processes import run

pytestmark = [pytest.mark.slow, pytest.mark.plain, pytest.mark.needs("git"), pytest.mark.usefixtures("build")]
OPTION = re.compile(r"(?<![\w-])--[a-z][a-z0-9-]*")
ENTRY = re.compile(r"^#### `([a-z-]+(?: [a-z-]+(?=[ `]))?)[^`]*`\n(.*?)(?=^##)", re.M | re.S)


def read_former(*paths):
    return run("git", "grep", "-h", "", LATEST_RELEASE, "--", *paths, cwd=ROOT)


@pytest.fixture(scope="module")
def former_uses():
    """Pairs of a command and one of its options or None, from the reference and from the guides' command lines."""
    entries = dict(ENTRY.findall(read_former("man/reghactl.1.md")))
    uses = {(name, None) for name in entries}
    for name, body in entries.items():
        items = " ".join(re.findall(r"^- `(-[^`]*)`:", body, re.M))
        uses |= {(name, option) for option in OPTION.findall(items)}
    text = read_former("README.md", "man/*.md").replace("\\\n", "")
    for line in re.findall(r"\breghactl ([^`|;&\n]*)", text):
        if names := [name for name in entries if f"{line} ".startswith(f"{name} ")]:
            uses |= {(max(names, key=len), option) for option in OPTION.findall(line)}
    return uses


def find_missing(uses):
    table = json.loads(run(PROGRAMS / "reghactl", "help", "--json"))
    options = {command["name"]: set(OPTION.findall(json.dumps(command["options"]))) for command in table}
    for name, option in uses:
        known = [options[each] for each in options if f"{each} ".startswith(f"{name} ")]
        if not known:
            yield name
        elif option and not any(option in each for each in known):
            yield option


def test_what_is_gone_has_an_upgrade_step(former_uses):
    steps = re.search(r"^### Required actions\n(.*?)^###", (ROOT / "NEWS.md").read_text(), re.M | re.S)[1]
    spans = " ".join(re.findall(r"`[^`]*`", " ".join(steps.split())))
    assert len(former_uses) > 250
    assert {words for words in find_missing(former_uses) if words not in spans} == set()


def test_a_missing_command_and_option_are_found():
    uses = {("gc", "--dry-run"), ("gc", "--gone"), ("user rename", None)}
    assert set(find_missing(uses)) == {"--gone", "user rename"}
