# SPDX-License-Identifier: GPL-2.0-or-later
"""Units start the programs of the prefix that cmake --install was given, also if several installations run at once.

prefix_test.py CMAKE BUILD
"""
import concurrent.futures
import os
import pathlib
import re
import subprocess
import sys
import tempfile

CMAKE, BUILD = sys.argv[1:3]


def install_units(prefix):
    """{name: text}"""
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run([CMAKE, f"-DCMAKE_INSTALL_PREFIX={prefix}", "-P", f"{BUILD}/etc/install_units.cmake"],
                       check=True, stdout=subprocess.DEVNULL, env={**os.environ, "DESTDIR": folder})
        return {unit.name: unit.read_text() for unit in pathlib.Path(folder, "usr/lib/systemd/system").iterdir()}


for prefix in ("/usr", "/usr/local"):
    units = install_units(prefix)
    text = "".join(units.values())
    found = set(re.findall(r"[ +'=-](/\S*)/regha(?:d|ctl|-[a-z]+)\b", text)) - {"/run", "/run/regha"}
    wanted = {f"{prefix}/{place}" for place in ("bin", "sbin", "lib/regha")}
    if found != wanted:
        sys.exit(f"with the prefix {prefix} the {len(units)} units name {sorted(found)}")
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        if any(other != units for other in pool.map(install_units, [prefix] * 20)):
            sys.exit(f"with the prefix {prefix}, a concurrent installation has different units")
    print(f"{prefix}: {len(units)} units")
