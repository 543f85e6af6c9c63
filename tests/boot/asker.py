# SPDX-License-Identifier: GPL-2.0-or-later
"""An upgrade is tried with these: a client that asks all the time, and the package with a later version."""
import contextlib
import pathlib
import signal
import subprocess
import sys
import time

from boot.run import expect
from processes import run

ASK = """import http.client, signal, ssl, sys, time
asked, failed, longest, wanted = 0, [], 0, 401 if sys.argv[2:] else 200
tls = {"context": ssl.create_default_context(cafile=sys.argv[2])} if sys.argv[2:] else {}
def end(*_):
    print(asked, f"{longest:.2f}", *failed, flush=True)
    sys.exit()
signal.signal(signal.SIGTERM, end)
while True:
    begun = time.monotonic()
    try:
        connection = (http.client.HTTPSConnection if tls else http.client.HTTPConnection)(sys.argv[1], 5000, timeout=10, **tls)
        connection.request("GET", "/v2/")
        status = connection.getresponse().status
        if status != wanted:
            failed.append(f"status-{status}")
        connection.close()
    except OSError as error:
        failed.append(type(error).__name__)
    asked, longest = asked + 1, max(longest, time.monotonic() - begun)
    time.sleep(0.02)
"""


class Asker:
    """Asks the registry at this address, from a network namespace; until `undo` is closed at the latest."""

    def __init__(self, undo: contextlib.ExitStack, namespace: str, address: str, *ca_file: pathlib.Path) -> None:
        """With `ca_file`, the registry must serve TLS and require a login."""
        self._process = subprocess.Popen(["ip", "netns", "exec", namespace, sys.executable, "-c", ASK, address, *ca_file],
                                         stdout=subprocess.PIPE, text=True)
        undo.enter_context(self._process)
        undo.callback(self._process.kill)

    def lost_nothing(self) -> str:
        """In words; raises if a request failed."""
        time.sleep(1.5)  # what breaks may take a moment to show
        self._process.send_signal(signal.SIGTERM)
        asked, longest, *failed = self._process.communicate(timeout=30)[0].split()
        expect(not failed, f"{len(failed)} of {asked} requests failed: {failed[:5]}; the longest took {longest} s")
        return f"{asked} requests, none failed, the longest took {longest} s"


def newer(package: pathlib.Path, folder: pathlib.Path) -> pathlib.Path:
    """The same package with a later version."""
    tree = folder / "newer"
    run("dpkg-deb", "-R", package, tree)
    control = tree / "DEBIAN/control"
    control.write_text(control.read_text().replace("\nVersion: ", "\nVersion: 1:", 1))
    run("dpkg-deb", "--root-owner-group", "-Zgzip", "-z1", "-b", tree, folder / "newer.deb")
    return folder / "newer.deb"
