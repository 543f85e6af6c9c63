# SPDX-License-Identifier: GPL-2.0-or-later
"""`apt purge` deletes the registry's secrets that setup wrote, and names those that it keeps: purge_test.py TREE"""

import os
import pathlib
import re
import subprocess
import sys
import tempfile

TREE = pathlib.Path(sys.argv[1])
GENERATOR = TREE / "supervisord/tools/setup/model/config.c"
HEADERS = re.findall(r'"(# Registry configuration [^"\\]*)', GENERATOR.read_text())
CONFIG = """
storage: {s3: {secretkey: secret}}
http: {tls: {certificate: /etc/docker/registry/tls.crt, key: /etc/docker/registry/tls.key}}
auth: {htpasswd: {path: /etc/docker/registry/htpasswd}}
"""
KEY = "-----BEGIN PRIVATE KEY-----\n"
FILES = {"tls.crt": "", "tls.key": KEY, "tls.key.unpublished1": KEY, "htpasswd": "a:$2b$04$x\n", "token.key": KEY}


def purge(header, enables_unit=False):
    """Returns the names of the registry's files that are left, and of those that the script has named."""
    with tempfile.TemporaryDirectory() as root:
        directory = pathlib.Path(root, "etc/docker/registry")
        units = pathlib.Path(root, "etc/systemd/system/multi-user.target.wants")
        directory.mkdir(parents=True)
        units.mkdir(parents=True)
        if enables_unit:
            (units / "docker-registry.service").symlink_to("unit")
        for name, text in {**FILES, "config.yml": header + CONFIG}.items():
            (directory / name).write_text(text)
        environment = {"PATH": os.environ["PATH"], "DPKG_ROOT": root}
        output = subprocess.check_output(["sh", TREE / "debian/postrm", "purge"], env=environment, text=True)
        return {path.name for path in directory.iterdir()}, set(re.findall(r"registry/(\S+), which holds", output))


assert len(HEADERS) == 2, HEADERS
for header in HEADERS:
    assert purge(header) == ({"token.key"}, {"token.key"}), "only a file that config.yml does not name may stay"
everything = {*FILES, "config.yml"}
assert purge("# The operator's own file") == (everything, everything - {"tls.crt"})
assert purge(HEADERS[0], enables_unit=True) == (everything, everything - {"tls.crt"})
