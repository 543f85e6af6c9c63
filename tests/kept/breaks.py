# SPDX-License-Identifier: GPL-2.0-or-later
"""Applies the intended breaks of breaks.toml to the recorded interfaces, which stay as they were recorded."""

import dataclasses
import pathlib
import re
import tomllib

DIRECTORY = pathlib.Path(__file__).resolve().parent


@dataclasses.dataclass(frozen=True)
class Break:
    """breaks.toml describes the fields."""

    release: str
    step: str
    files: str
    old: str
    new: str

    def apply(self, path: pathlib.Path, text: str) -> str:
        if not path.resolve().relative_to(DIRECTORY).full_match(self.files):
            return text
        return re.sub(self.old, self.new, text, flags=re.MULTILINE)


BREAKS = [Break(**entry) for entry in tomllib.loads((DIRECTORY / "breaks.toml").read_text()).get("break", [])]


def read_text(path: pathlib.Path) -> str:
    """What a recording demands of this build."""
    text = path.read_text()
    for entry in BREAKS:
        text = entry.apply(path, text)
    return text
