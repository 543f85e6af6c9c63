# SPDX-License-Identifier: GPL-2.0-or-later
"""Checks that a scenario on the start page's cluster names each procedure of the guides: procedures.py ROOT"""

import pathlib
import re
import sys
from collections.abc import Iterator

PAGES = ("man/regha-operate.7.md", "man/regha-recover.7.md")
NO_PROCEDURES = {"NAME", "DESCRIPTION", "SEE ALSO", "Size the backup", "What a promoted site keeps"}
FOR_OTHER_CLUSTERS = {
    "Move the metadata",  # without a disk for the metadata
    "Recover a deleted backup",  # with a backup in a bucket
    "Recover from a lost majority",  # with a store outside the nodes
    "Repair a tag after a cancelled push",  # with another Garage
    "Turn on TLS with regha's CA",  # without TLS
    "Require a login",  # without a login
    "Turn on the shared configuration",  # with hand-written files
    "Remove a node by hand",
    "Rotate the cluster key by hand",
}


def list_procedures(page: str) -> Iterator[str]:
    """The sections without subsections."""
    headings = re.findall(r"^(##+) (.*)", page, re.M)
    for (level, heading), (next_level, _) in zip(headings, [*headings[1:], ("", "")], strict=True):
        if len(next_level) <= len(level) and heading not in NO_PROCEDURES | FOR_OTHER_CLUSTERS:
            yield heading


def check(root: pathlib.Path) -> Iterator[str]:
    sources = (path.read_text() for path in (root / "tests/boot").rglob("*_test.py"))
    scenarios = "".join(source for source in sources if "ProcedureCluster" in source)
    for page in PAGES:
        for heading in list_procedures((root / page).read_text()):
            if f'"{heading}"' not in scenarios:
                yield f'{page}: no scenario on a ProcedureCluster follows "{heading}"'


if __name__ == "__main__":
    sys.exit("\n".join(check(pathlib.Path(sys.argv[1]))) or None)
