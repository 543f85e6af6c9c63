# SPDX-License-Identifier: GPL-2.0-or-later
"""Machines that the tests of a file share. An OldNode can run a docker-registry with images."""

import os
import pathlib
import pty
import re
import subprocess

import images
from base_machine import ENVIRONMENT, PATH
from supervisord.setup.stage import ADDRESS, NODE, PROGRAM, Stage, hear
from waiting import wait_for

NAME = "registry.example.org"
CONFIG = "/etc/docker/registry/config.yml"
OLD = "/var/lib/docker-registry"
HTPASSWD, CONF = "/etc/docker/registry/htpasswd", "/etc/regha/regha.conf"
SECOND, THIRD = "192.0.2.12", "192.0.2.13"
LOGIN, USERS = "alice:old$ecret", "alice:$2b$05$bpY7SyQMyDZQaZzxN.ba4eH8Ay87fQyyQNWAZLedJmqVovK0wSHl.\n"
OPEN_CONFIG = f"version: 0.1\nstorage:\n  filesystem:\n    rootdirectory: {OLD}\nhttp:\n  addr: :5000\n"
CLOSED_CONFIG = f"""{OPEN_CONFIG}  tls:
    certificate: /etc/ssl/own.crt
    key: /etc/ssl/own.key
auth:
  htpasswd:
    realm: old
    path: {HTPASSWD}
"""
# reghad counts as active unless a case has created /run/test/starts-regha. Call number /run/test/kill-at kills setup.
SYSTEMCTL = """#!/bin/sh
[ "$1" = --quiet ] && shift
cd /run/test
echo "$*" >>calls
if [ "$(wc -l <calls)" = "$(cat kill-at 2>/dev/null)" ]; then kill -KILL $PPID; exit 1; fi
case "$*" in
"is-active docker-registry.service" | "is-enabled docker-registry.service") [ -e old.pid ] ;;
"disable --now docker-registry.service" | "stop docker-registry.service")
    if [ -e old.pid ]; then kill "$(cat old.pid)"; rm old.pid; fi ;;
"show "*docker-registry.service) cat properties 2>/dev/null ;;
"is-active reghad.service") [ ! -e starts-regha ] || [ -e regha.pid ] ;;
"enable --now reghad.service") setsid regha-init >regha.log 2>&1 </dev/null & echo $! >regha.pid ;;
"restart reghad.service") [ ! -e regha.pid ] || reghactl reload ;;
*firewalld* | *garage*) exit 1 ;;
esac
"""


class Node(Stage):
    def shell(self, script, fails=False):
        done = self.machine.run("sh", "-ec", f"cd {self.folder}; {script}", check=False, seconds=120)
        assert (done.returncode != 0) == fails, f"{script}: {done.stdout}{done.stderr}"
        return done.stdout + done.stderr

    def ctl(self, line, fails=False):
        output = self.shell(f"reghactl {line}" + " --yes" * line.startswith("setup"), fails)
        self.shell("rm -rf /etc/regha/shared")  # A shared change would need reghad.
        return output

    def refuses(self, line, cause):
        before = self.contents()
        output = self.ctl(line, fails=True)
        assert cause in output and self.contents() == before, output
        return output

    def contents(self):
        return {path: path.read_bytes() for path in map(pathlib.Path, self.files()) if path.is_file()}

    def reset(self):
        self.shell("rm -rf /run/systemd /etc/regha /etc/docker/registry/* /etc/hosts /etc/resolv.conf")

    def realm(self):
        return re.search("realm: '(.*)'", self.read(CONFIG))[1]

    def issue(self, names, options=""):
        self.shell(
            "openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /O=test -keyout own.key "
            f"-out own.crt -addext 'subjectAltName={names}' -addext basicConstraints=CA:FALSE {options}"
        )


class OldNode(Node):
    def begin(self):
        super().begin()
        for name, text in (("systemctl", SYSTEMCTL), ("systemd-tmpfiles", "#!/bin/sh\n")):
            (self.folder / "sbin" / name).write_text(text)
            (self.folder / "sbin" / name).chmod(0o755)
        for address in (SECOND, THIRD):  # A connection then fails without a timeout.
            self.shell(f"ip route add unreachable {address}")
        self.issue(f"IP:{NODE},IP:{ADDRESS}")
        self.shell("install -o docker-registry own.crt own.key /etc/ssl")
        self.image = images.make(self.folder, "app", [1000])

    def ctl(self, line, fails=False):
        return self.shell(f"PATH=$PWD/sbin:$PATH reghactl {line} </dev/null", fails)

    def write(self, path, text):
        (self.folder / path.lstrip("/")).write_text(text)

    def exists(self, path):
        return self.machine.run("test", "-e", path, check=False).returncode == 0

    def is_listening(self):
        return bool(self.shell("ss -Hltn sport 5000"))

    def end_process(self, name):
        """Waits for the process itself, because regha-init outlives its ports and excludes a second one."""
        pid = self.shell(f"cat /run/test/{name}.pid; rm /run/test/{name}.pid").strip()
        self.shell(f"kill {pid} || true")
        wait_for(f"the end of {name}", lambda: self.shell(f"kill -0 {pid} || echo ended"), 60)

    def stop(self):
        for file in self.shell("find /run -path '/run/test/*.pid'").split():
            self.end_process(pathlib.Path(file).stem)
        listeners = "ss -Hltn sport 5000 or sport 9651 or sport 9652"
        wait_for("the end of the registry", lambda: not self.shell(listeners), 60)

    def reset(self):
        self.stop()
        super().reset()
        self.shell(
            f"find /var/lib -mindepth 1 -delete; install -d -o docker-registry {OLD}; "
            "rm -rf /run/test /run/regha /etc/systemd/system/regha*; mkdir -p /run/systemd/system /run/test"
        )

    def start_old(self, config=CLOSED_CONFIG, pushes=True):
        self.write(CONFIG, config)
        self.write(HTPASSWD, USERS)
        self.shell(
            f"setpriv --reuid docker-registry --regid docker-registry --clear-groups docker-registry serve {CONFIG} "
            ">/dev/null 2>&1 & echo $! >/run/test/old.pid"
        )
        wait_for("the old registry", self.is_listening, 30)
        if pushes:
            self.push("v1")

    def push(self, tag):
        self.shell(f"skopeo copy -q --dest-tls-verify=false --dest-creds '{LOGIN}' oci:app docker://{NODE}:5000/app:{tag}")

    def pull(self, tag):
        source = f"docker://{NODE}:5000/app:{tag}"
        self.shell(f"skopeo copy -q --src-tls-verify=false --src-creds '{LOGIN}' {source} dir:pulled")
        assert self.shell("sha256sum pulled/manifest.json").startswith(self.image.digest)

    def old_files(self):
        return set(self.shell(f"find {OLD} -type f -exec sha256sum {{}} +").splitlines())

    def converse(self, line, *answers):
        """Runs reghactl on a terminal up to the plan, which it declines. Returns the output."""
        return self.answer(line, *answers, ("Make these changes", "n"), status=1)

    def answer(self, line, *answers, status=0, ending=""):
        """Runs reghactl on a terminal, and returns the output up to `ending`."""
        master, terminal = pty.openpty()
        process = subprocess.Popen(
            self.machine.enter("env", f"--chdir={self.folder}", PROGRAM, *line.split()),
            stdin=terminal,
            stdout=terminal,
            stderr=terminal,
            start_new_session=True,
            env={**ENVIRONMENT, "PATH": f"{self.folder}/sbin:{PATH}"},
        )
        os.close(terminal)
        output = ""
        for question, answer in answers:
            output += hear(master, "", question)
            os.write(master, f"{answer}\n".encode())
        output += hear(master, "", ending)
        assert process.wait(60) == status, output
        os.close(master)
        return output


def keeps_clients_out(node):
    """The report's last field marks the gaps that degrade the node."""
    return int(node.shell("tail -c 1 /run/regha/requirements | od -An -tu1")) != 0
