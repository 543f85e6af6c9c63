# SPDX-License-Identifier: GPL-2.0-or-later
"""One lab machine that is erased before each line of a kept setup.txt. A line is "STATUS REALM COMMAND"."""

import pathlib
import re

import minio
from kept import programs, s3_stage, shared_stage, stage

# `certificate NAMES` writes chain.pem and key.pem, and `resolves NAME` points a name at the VIP.
PROLOGUE = """
cd /tmp; PATH=/tmp:$PATH; ln -sf /usr/bin/false systemctl
echo 127.0.0.1 localhost >/etc/hosts; rm -rf /etc/resolv.conf /srv/registry
(umask 077; echo "$SECRET" >secret)
certificate() {
    openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /O=test -days 90 \\
        -keyout key.pem -out chain.pem -addext "subjectAltName=$1"
}
resolves() { echo "192.0.2.100 $1" >>/etc/hosts; }
"""


def read_lines(path: pathlib.Path) -> dict[str, str]:
    """{COMMAND: "STATUS REALM"}"""
    rows = (line.split(" ", 2) for line in programs.read(path))
    return {command: f"{status} {realm}" for status, realm, command in rows}


class Stage(s3_stage.Stage):
    def __init__(self, kept: pathlib.Path, build: pathlib.Path) -> None:
        super().__init__(kept, nodes=("n1",), build=build)

    def configure(self) -> None:
        """The machine starts without a configuration."""

    def run_line(self, command: str) -> tuple[str, str]:
        """Returns "STATUS REALM" and the output. The realm is "-" without a login."""
        (node,) = self.nodes
        (node.etc / "regha").mkdir(exist_ok=True)
        shared_stage.erase(node)
        environment = {**stage.SANITIZER, "KEY": minio.USER, "SECRET": minio.PASSWORD, "S3": s3_stage.ENDPOINT}
        done = node.run("sh", "-ec", PROLOGUE + command, check=False, seconds=240, text_in="", environment=environment)
        config = node.etc / "docker/registry/config.yml"
        realm = re.search(r"""realm: ['"]?([^'"\s]+)""", config.read_text()) if config.exists() else None
        return f"{done.returncode} {realm[1] if realm else '-'}", done.stdout + done.stderr


def record(kept: pathlib.Path, tree: pathlib.Path) -> None:
    """Completes the lines that begin with "? ?"."""
    path = kept / "setup.txt"
    with Stage(kept, tree / "build") as nodes:
        for command, result in read_lines(path).items():
            if result == "? ?":
                found, output = nodes.run_line(command)
                print(found, command, "" if found.startswith("0 ") else f"\n    {output.splitlines()[-1]}")
                path.write_text(path.read_text().replace(f"? ? {command}\n", f"{found} {command}\n"))
