# SPDX-License-Identifier: GPL-2.0-or-later
"""An upgrade is tried with these: a client that asks all the time, and the package with a later version."""
import contextlib
import pathlib
import signal
import subprocess
import sys
import time

from machine import run
from run import expect

ASK = """import http.client, signal, sys, time
asked, failed, longest = 0, [], 0
def end(*_):
    print(asked, f"{longest:.2f}", *failed, flush=True)
    sys.exit()
signal.signal(signal.SIGTERM, end)
while True:
    begun = time.monotonic()
    try:
        connection = http.client.HTTPConnection(sys.argv[1], 5000, timeout=10)
        connection.request("GET", "/v2/")
        status = connection.getresponse().status
        if status != 200:
            failed.append(f"status-{status}")
        connection.close()
    except OSError as error:
        failed.append(type(error).__name__)
    asked, longest = asked + 1, max(longest, time.monotonic() - begun)
    time.sleep(0.02)
"""


class Asker:
    """Asks the registry at this address, from a network namespace; until `undo` is closed at the latest."""

    def __init__(self, undo: contextlib.ExitStack, namespace: str, address: str) -> None:
        self._process = subprocess.Popen(["ip", "netns", "exec", namespace, sys.executable, "-c", ASK, address],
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
    run("dpkg-deb", "--root-owner-group", "-b", tree, folder / "newer.deb")
    return folder / "newer.deb"
