# SPDX-License-Identifier: GPL-2.0-or-later
"""Units start the programs of the prefix that cmake --install was given, also if several installations run at once."""
import concurrent.futures
import os
import pathlib
import re
import subprocess
import tempfile

import pytest

from paths import BUILD

pytestmark = [pytest.mark.plain, pytest.mark.needs("cmake"), pytest.mark.usefixtures("own_build")]


def install_units(prefix):
    """{name: text}"""
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run(["cmake", f"-DCMAKE_INSTALL_PREFIX={prefix}", "-P", f"{BUILD}/etc/install_units.cmake"],
                       check=True, stdout=subprocess.DEVNULL, env={**os.environ, "DESTDIR": folder})
        return {unit.name: unit.read_text() for unit in pathlib.Path(folder, "usr/lib/systemd/system").iterdir()}


@pytest.mark.parametrize("prefix", ("/usr", "/usr/local"))
def test_units(prefix):
    units = install_units(prefix)
    text = "".join(units.values())
    found = set(re.findall(r"[ +'=-](/\S*)/regha(?:d|ctl|-[a-z]+)\b", text)) - {"/run", "/run/regha"}
    wanted = {f"{prefix}/{place}" for place in ("bin", "sbin", "lib/regha")}
    assert found == wanted
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        for other in pool.map(install_units, [prefix] * 20):
            assert other == units, "a concurrent installation has different units"
