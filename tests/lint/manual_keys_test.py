# SPDX-License-Identifier: GPL-2.0-or-later
"""manual_keys.py refuses what it must."""
import pathlib, subprocess, sys, tempfile

import pytest

from paths import ROOT

pytestmark = pytest.mark.plain
SCRIPT = pathlib.Path(__file__).with_name("manual_keys.py")

def run(keys, page):
    with tempfile.TemporaryDirectory() as folder:
        for name, text in (("keys", keys), ("page", page)):
            (pathlib.Path(folder) / name).write_text(text)
        done = subprocess.run([sys.executable, SCRIPT, f"{folder}/keys", f"{folder}/page"],
                              capture_output=True, text=True)
        return done.returncode, done.stdout

def test_each_difference_is_reported():
    keys, page = ((ROOT / path).read_text() for path in ("tests/golden/settings/keys.expected", "man/regha.conf.5.md"))
    gone = page.replace("#### `virtual_routers.vrid`\n", "#### `virtual_routers.vird`\n")
    rows = [
        ("as they are", keys, page, ""),
        ("a key that is not in the manual", keys, gone, "virtual_routers.vrid: is not in the manual"),
        ("an entry that is no key", keys, gone, "virtual_routers.vird: is in the manual, and no key"),
        ("another range", keys.replace("1 to 255; required", "1 to 256; required"), page,
         "virtual_routers.vrid: the manual says"),
        ("another default", keys.replace("default 9651", "default 9650"), page, "metrics.port: the manual says"),
        ("another help text", keys.replace("cluster.name: the", "cluster.name: a"), page,
         "cluster.name: the manual says"),
        ("another choice", keys.replace('"GET" or "HEAD"', '"GET" or "PUT"'), page, "probes.method: the manual says"),
        ("another derived default", keys.replace("10s for s3", "20s for s3"), page, "probes.interval: the manual says"),
        ("another length of names", keys.replace("a name of 1 to 31", "a name of 1 to 63"), page,
         "cluster.name: the manual says"),
        ("an entry twice", keys, page.replace("#### `virtual_routers.vrid`\n", "#### `virtual_routers.vrid`\nText.\n#### `virtual_routers.vrid`\n"),
         "virtual_routers.vrid: is in the manual twice"),
        ("no manual", keys, "", "nothing to compare"),
    ]
    for rule, these_keys, this_page, said in rows:
        code, out = run(these_keys, this_page)
        assert code == (1 if said else 0) and said in out, rule
