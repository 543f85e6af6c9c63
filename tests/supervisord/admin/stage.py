# SPDX-License-Identifier: GPL-2.0-or-later
"""One machine for the root commands of reghactl."""

import contextlib
import json
import os
import pathlib
import shutil
import subprocess
import tempfile

import lab
from machine import Machine
from paths import PROGRAMS, ROOT
from waiting import wait_for

VIP = "192.0.2.100"
DIRECTORY = "/etc/docker/registry"
YAML = f"{DIRECTORY}/config.yml"
REGHA_CONF = f"""nodes = ( {{ name = "n1"; address = "192.0.2.11"; }} );
virtual_routers = ( {{ vrid = 51; addresses = ( "{VIP}" ); }} );
registries = ( {{ config = "{YAML}"; require_login = false; }} );
"""
CONFIG = "version: 0.1\nstorage: {inmemory: {}}\nhttp:\n  addr: :5000 # keep this\n  secret: s\n"
EC = "-newkey ec -pkeyopt ec_paramgen_curve:P-256"
SERVER = f"-addext subjectAltName=IP:{VIP} -addext basicConstraints=CA:FALSE"


def expect(condition, message):
    if not condition:
        raise AssertionError(message)


class Stage:
    def __init__(self, directory):
        self.directory = directory
        subprocess.run(["cp", "-a", "/etc", directory / "etc"], check=True)
        shutil.rmtree(directory / "etc/ca-certificates/update.d", ignore_errors=True)  # Its hooks write outside /etc.
        lab.add_users(directory, ROOT / "etc/sysusers.d")
        (directory / "state").mkdir()
        self.machine = Machine("tls", [["bind", str(directory / "etc"), "/etc"], ["tmpfs", "/run", "mode=755"],
                                       ["bind", str(PROGRAMS), "/usr/local/sbin"],
                                       ["tmpfs", "/usr/local/share/ca-certificates", "mode=755"],
                                       ["bind", str(directory / "state"), "/var/lib"]])

    def start(self):
        self.machine.switch_on()
        self.sh("ip link set lo up; ip link add lan type veth peer name far; ip link set lan up; ip link set far up;"
                f"ip address add 192.0.2.11/24 dev lan; ip address add {VIP}/24 dev lan")

    def path(self, name):
        return self.directory / name.lstrip("/")

    def reset(self, config=CONFIG):
        for name in ("etc/regha", "etc/docker"):
            shutil.rmtree(self.path(name), ignore_errors=True)
        self.path(DIRECTORY).mkdir(parents=True)
        self.path("etc/regha").mkdir()
        self.path("etc/regha/regha.conf").write_text(REGHA_CONF)
        self.path(YAML).write_text(config)

    def sh(self, line, status=0, stdin=""):
        done = self.machine.run("sh", "-c", f"cd {self.directory}; {line}", check=False, seconds=120, text_in=stdin)
        expect(status is None or done.returncode == status, f"{line}: {done.returncode}: {done.stdout}{done.stderr}")
        return done

    def ctl(self, line, stdin=""):
        return json.loads(self.sh(f"reghactl -j {line}", stdin=stdin).stdout)

    def files(self):
        return {path: path.read_bytes() for name in ("etc/regha", DIRECTORY)
                for path in self.path(name).rglob("*") if path.is_file() and not path.name.startswith(".")}

    def refuses(self, line, cause, status=1, stdin=""):
        before = self.files()
        message = self.sh(f"reghactl {line}", status, stdin).stderr
        expect(cause in message, f"{line}: {message}")
        expect(self.files() == before, f"{line} changed a file")

    def status(self, options="", scheme="https"):
        url = f"{scheme}://{VIP}:5000/v2/"
        return self.sh(f"curl -s -m 30 -o /dev/null -w '%{{http_code}}' {options} {url}", None).stdout

    @contextlib.contextmanager
    def serving(self, program="/usr/bin/docker-registry"):
        registry = self.machine.spawn("sh", "-c", f"echo $$ >/run/registry.pid; exec {program} serve {YAML}",
                                      log=self.path("registry.log"), environment={"OTEL_TRACES_EXPORTER": "none"})
        try:
            wait_for("the registry", lambda: self.status(scheme="http") != "000", 30, every=0.05)
            yield
        finally:
            self.sh("kill -KILL $(cat /run/registry.pid)", None)
            registry.wait(30)

    def issue(self, name, options, issuer=None):
        signer = f"-CA {issuer}.crt -CAkey {issuer}.key" if issuer else ""
        files = f"-keyout {name}.key -out {name}.crt"
        self.sh(f"openssl req -x509 -nodes -days 30 -subj /CN={name} {options} {signer} {files}")


@contextlib.contextmanager
def open_stage():
    with tempfile.TemporaryDirectory(prefix="regha-admin-") as name:
        os.chmod(name, 0o755)
        stage = Stage(pathlib.Path(name))
        try:
            stage.start()
            yield stage
        finally:
            stage.machine.switch_off()
