# SPDX-License-Identifier: GPL-2.0-or-later
"""What every kind of machine offers: those in namespaces (machine.py), and the booted ones of tests/boot."""

import os
import subprocess

import processes

PATH = "/usr/local/sbin:/usr/sbin:/usr/bin:/sbin:/bin"
# tests/check recognizes its processes by REGHA_CHECK.
ENVIRONMENT = {"PATH": PATH, "HOME": "/root", "LANG": "C.UTF-8"} | {
    key: os.environ[key] for key in ("REGHA_CHECK",) if key in os.environ
}


class BaseMachine:
    """A subclass has a `name`."""

    def enter(self, *argv):
        """The host's command line that runs `argv` on the machine."""
        raise NotImplementedError

    def inside_network(self):
        """A context manager. The sockets that its block opens belong to the machine's network."""
        raise NotImplementedError

    def run(self, *argv, environment=None, **options):
        """Like processes.run(). `environment` has further variables."""
        name = f"{self.name}: {' '.join(map(str, argv))[:400]}"
        variables = ENVIRONMENT | (environment or {})
        return processes.run(*self.enter(*argv), name=name, env=variables, start_new_session=True, **options)

    def status(self, *argv, **options):
        return self.run(*argv, check=False, **options).returncode

    def output(self, *argv, **options):
        """The exit status, and the standard output with the standard error."""
        done = self.run(*argv, check=False, stderr=subprocess.STDOUT, **options)
        return done.returncode, done.stdout
