# SPDX-License-Identifier: GPL-2.0-or-later
"""Units start the programs of the prefix that cmake --install was given: prefix_test.py CMAKE BUILD"""
import os
import pathlib
import re
import subprocess
import sys
import tempfile

CMAKE, BUILD = sys.argv[1:3]

for prefix in ("/usr", "/usr/local"):
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run([CMAKE, f"-DCMAKE_INSTALL_PREFIX={prefix}", "-P", f"{BUILD}/etc/install_units.cmake"],
                       check=True, stdout=subprocess.DEVNULL, env={**os.environ, "DESTDIR": folder})
        units = list(pathlib.Path(folder, "usr/lib/systemd/system").iterdir())
        text = "".join(unit.read_text() for unit in units)
    found = set(re.findall(r"[ +'=-](/\S*)/regha(?:d|ctl|-[a-z]+)\b", text)) - {"/run", "/run/regha"}
    wanted = {f"{prefix}/{place}" for place in ("bin", "sbin", "lib/regha")}
    if found != wanted:
        sys.exit(f"with the prefix {prefix} the {len(units)} units name {sorted(found)}")
    print(f"{prefix}: {len(units)} units")
