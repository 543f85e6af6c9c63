# SPDX-License-Identifier: GPL-2.0-or-later
"""`apt purge` deletes the registry's secrets that setup wrote, and names those that it keeps."""

import os
import pathlib
import re
import subprocess
import tempfile

import pytest

from paths import ROOT

pytestmark = pytest.mark.plain

GENERATOR = ROOT / "supervisord/tools/setup/model/config.c"
HEADERS = re.findall(r'"(# Registry configuration [^"\\]*)', GENERATOR.read_text())
CONFIG = """
storage: {s3: {secretkey: secret}}
http: {tls: {certificate: /etc/docker/registry/tls.crt, key: /etc/docker/registry/tls.key}}
auth: {htpasswd: {path: /etc/docker/registry/htpasswd}}
"""
KEY = "-----BEGIN PRIVATE KEY-----\n"
FILES = {"tls.crt": "", "tls.key": KEY, "tls.key.unpublished1": KEY, "htpasswd": "a:$2b$04$x\n", "token.key": KEY}
EVERYTHING = {*FILES, "config.yml"}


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
        output = subprocess.check_output(["sh", ROOT / "debian/postrm", "purge"], env=environment, text=True)
        return {path.name for path in directory.iterdir()}, set(re.findall(r"registry/(\S+), which holds", output))


def test_files_of_setup_are_deleted():
    assert len(HEADERS) == 2, HEADERS
    for header in HEADERS:
        assert purge(header) == ({"token.key"}, {"token.key"}), "only a file that config.yml does not name may stay"


def test_files_of_the_operator_stay():
    assert purge("# The operator's own file") == (EVERYTHING, EVERYTHING - {"tls.crt"})


def test_files_of_an_enabled_registry_stay():
    assert purge(HEADERS[0], enables_unit=True) == (EVERYTHING, EVERYTHING - {"tls.crt"})
