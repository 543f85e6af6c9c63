# SPDX-License-Identifier: GPL-2.0-or-later
"""A real regha-launcher and a stand-in for reghad. tests/registry-launcher/conftest.py prepares their namespaces."""

import contextlib
import os
import pathlib
import signal
import subprocess
import threading

from registry_client import CONNECTION_ERRORS, RegistryClient
from waiting import PATIENCE_S, LabError, wait_for

REGISTRY, PYTHON = "/usr/bin/docker-registry", "/usr/bin/python3"
RUNTIME = pathlib.Path("/run/regha")
PORT = 5055
CLIENT = RegistryClient(None, f"127.0.0.1:{PORT}", timeout_s=PATIENCE_S, answers_challenge=False)
OFTEN_S = 0.002  # for states that pass quickly, and for measurements


def check(claim, is_true, detail=""):
    if not is_true:
        raise LabError(f"{claim}: {detail}")


def check_loop(stalls):
    """A blocking call takes longer than this limit. A busy machine, or a fork under a sanitizer, does not."""
    check("the loop was never held up", int(stalls.get("worst_ns", 0)) < 1_000_000_000, stalls)


def is_there(port=PORT, timeout=PATIENCE_S, login=()):
    client = CLIENT.using(host=f"127.0.0.1:{port}", timeout_s=timeout, login=login)
    try:
        return client.request("GET", "/v2/").status == 200
    except CONNECTION_ERRORS:
        return False


def proc(pid, file):
    return pathlib.Path(f"/proc/{pid}/{file}").read_text()


def proc_status(pid, key):
    lines = proc(pid, "status").splitlines()
    return next(line.split(":", 1)[1].split() for line in lines if line.startswith(key + ":"))


def is_alive(pid):
    try:
        return proc_status(pid, "State")[0] not in "ZX"
    except (FileNotFoundError, ProcessLookupError):  # gone before it was opened, or while it was read
        return False


class Want:
    """Takes reghad's end of the launcher's channel, through tests/registry-launcher/want.c."""

    def __init__(self, program):
        self.program = program
        self.start()

    def start(self):
        self.process = subprocess.Popen([self.program], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.status, self.capture, self.stalls, self.is_ready, self.seen = {}, {}, {}, False, []
        self.hooks, self.execs, self.sent_at = {}, {}, 0
        threading.Thread(target=self._read, daemon=True).start()
        wait_for("the channel is ready", lambda: self.is_ready)

    def _read(self):
        for line in self.process.stdout:
            kind, *fields = line.rstrip("\n").split("\t")
            values = dict(field.split("=", 1) for field in fields)
            if kind == "status":
                self.status[values["name"]] = values
                self.seen.append(values)
            elif kind == "capture":
                self.capture[values["name"]] = values
            elif kind == "process":
                self.stalls = values
            elif kind in ("hook", "exec"):
                (self.hooks if kind == "hook" else self.execs)[values["name"]] = values
            elif kind in ("ready", "lost"):
                self.is_ready = kind == "ready"

    @staticmethod
    def _line(goal):
        if isinstance(goal, str):
            return goal
        return "goal " + "\t".join(f"{key}={value}" for key, value in goal.items())

    def send(self, *goals, end="end"):
        wait_for("the channel is ready", lambda: self.is_ready)  # States arrive earlier, and goals would be lost.
        self.sent_at = len(self.seen)
        self.process.stdin.write("\n".join([*map(self._line, goals), end]) + "\n")
        self.process.stdin.flush()

    def state(self, claim, name="registry", text="", passing=False, **fields):
        """Waits for a status with these fields and with `text` in its detail. `passing` accepts any since send()."""

        def is_wanted(status):
            has_fields = all(status.get(key) == str(value) for key, value in fields.items())
            return has_fields and text in status.get("detail", "")

        def find():
            seen = [status for status in self.seen[self.sent_at :] if status["name"] == name] if passing else []
            return next(filter(is_wanted, [*seen, self.status.get(name, {})]), None)

        try:
            return wait_for(claim, find, every=OFTEN_S)
        except LabError:
            raise LabError(f"{claim}: wanted {fields} {text!r}, is {self.status.get(name)}") from None

    def close(self):
        self.process.stdin.close()
        self.process.wait()


class Stage:
    """The launcher, its log, and the files of its registry."""

    def __init__(self, folder, launcher_program, want_program):
        self.folder, self.launcher, self.log_lines = folder, None, []
        self.launcher_program, self.want_program = launcher_program, want_program
        self.cgroups = []  # to be removed at the end, because they outlive the namespaces
        self.config = folder / "config.yml"
        self.write_config()
        reader, self.log_fd = os.pipe()
        threading.Thread(target=self._read_log, args=(os.fdopen(reader),), daemon=True).start()

    def _read_log(self, file):
        for line in file:
            self.log_lines.append(line.rstrip("\n"))

    def is_logging(self):
        """Whether twenty more requests appear in the log."""
        begun = len(self.log_lines)
        return wait_for("requests in the log", lambda: sum("GET /v2/" in line for line in self.log_lines[begun:]) >= 20)

    def write_config(self, text=None):
        storage = f"storage: {{filesystem: {{rootdirectory: {self.folder}/storage}}}}"
        default = f"version: 0.1\nlog: {{level: info}}\n{storage}\nhttp: {{addr: '127.0.0.1:{PORT}'}}\n"
        self.config.write_text(text or default)

    def policy(self, line=f"registry docker-registry {REGISTRY}", mode=0o644):
        path = RUNTIME / "policy"
        path.write_text(f"# local policy\n{line}\n")
        path.chmod(mode)

    def start(self, prepare=None):
        self.launcher = subprocess.Popen([self.launcher_program, "--log-level", "debug"], stdin=subprocess.DEVNULL,
                                         stdout=self.log_fd, stderr=self.log_fd, preexec_fn=prepare,
                                         env={"AWS_CA_BUNDLE": "/nonexistent", "PATH": "/usr/bin"})

    def end(self, number, want=None):
        self.launcher.send_signal(number)
        status = self.launcher.wait(PATIENCE_S)
        if want:
            wait_for("the channel is lost", lambda: not want.is_ready)
            want.status.clear()
        return status

    @staticmethod
    def kill_all():
        """Kills the other processes of the test's PID namespace."""
        assert os.getpid() != 1 and os.getppid() == 1, "only the child of the namespace's reaper may do this"
        with contextlib.suppress(ProcessLookupError):
            os.kill(-1, signal.SIGKILL)

    def goal(self, **other):
        return {"name": "registry", "config": self.config, "argv": f"{REGISTRY}|serve|{{bundle}}/registry.yml",
                "backend": 1, "environment": "REGISTRY_HTTP_SECRET=lab|HOME=/nonexistent",
                "listen": f"127.0.0.1:{PORT}", "drain_ms": 3000, "budget": 3, "window_ms": 60000, "first_ms": 100,
                "max_ms": 10000, "run": 1, "serial": 1, **other}

    def program(self, text, **other):
        return self.goal(argv=f"{PYTHON}|-c|{text}", listen="", **other)
