# SPDX-License-Identifier: GPL-2.0-or-later
"""Each intended break in breaks.toml changes a recording, and has its upgrade step in NEWS.md."""

import dataclasses
import re

import pytest

from kept import breaks, programs
from paths import ROOT

NEWS = """## 0.9.0~dev

- Replace `reghad --config` in
  your units.

## 0.8.0

- Reload the rules.
"""
EXAMPLE = breaks.Break("0.9.0", "--config` in your units", "71442b24/flags.txt", r"^reghad --config .*", "")


def find_errors(entry, news):
    section = re.search(rf"^## {re.escape(entry.release)}\b(.*?)(?=^## |\Z)", news, re.MULTILINE | re.DOTALL)
    if not (section and entry.step and entry.step in " ".join(section[1].split())):
        yield f'NEWS.md lacks "{entry.step}" below {entry.release}'
    if all(entry.apply(path, path.read_text()) == path.read_text() for path in breaks.DIRECTORY.glob(entry.files)):
        yield f"{entry.old} changes nothing in {entry.files}"


def test_listed_breaks():
    news = (ROOT / "NEWS.md").read_text()
    assert [error for entry in breaks.BREAKS for error in find_errors(entry, news)] == []


@pytest.mark.parametrize(
    "change",
    [{"release": "0.8.0"}, {"release": "1.0.0"}, {"step": "Reload"}, {"step": ""}, {"files": "none"}, {"old": "none$"}],
    ids=str,
)
def test_wrong_break_is_found(change):
    assert not list(find_errors(EXAMPLE, NEWS))
    assert len(list(find_errors(dataclasses.replace(EXAMPLE, **change), NEWS))) == 1


def test_break_affects_only_its_line_and_files(monkeypatch):
    named, other = (breaks.DIRECTORY / "71442b24" / name for name in ("flags.txt", "exits.txt"))
    before = {path: set(programs.read(path)) for path in (named, other)}
    monkeypatch.setattr(breaks, "BREAKS", [*breaks.BREAKS, EXAMPLE])
    assert before[named] ^ set(programs.read(named)) == {"reghad --config /etc/passwd"}
    assert before[other] == set(programs.read(other))
