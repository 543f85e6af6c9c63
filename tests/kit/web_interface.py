# SPDX-License-Identifier: GPL-2.0-or-later
"""A user of a web interface in Chromium. The interface is web_page.html, or Joxit's from the directory REGHA_JOXIT.

It uses the DevTools protocol, which unlike WebDriver's commands reports each password prompt.
"""

import contextlib
import itertools
import json
import os
import pathlib
import re
import shutil
import signal
import socket
import subprocess
import tempfile
import time

import guide

JOXIT = os.environ.get("REGHA_JOXIT")
MANUAL = guide.PAGE.with_name("regha-operate.7.md")
PREPARATION, PUBLICATION = guide.blocks("Serve a web interface", page=MANUAL)
# Installs the files on one node only.
INSTALLATION = f"{PREPARATION}umask 022; mkdir -p /var/www/regha; cp -r --no-preserve=mode dist/. /var/www/regha"
FLAGS = """--headless --no-sandbox --disable-gpu --disable-quic --no-first-run --disable-background-networking
    --disable-component-update --disable-sync --no-proxy-server --ignore-certificate-errors --remote-debugging-pipe"""
TIMEOUT_S = 120
# Joxit's interface shows its messages only briefly.
RECORDER = """window.shown = new Set();
    new MutationObserver(() => shown.add(document.body?.innerText))
        .observe(document, {subtree: true, childList: true});"""


def unpack(directory, is_joxit):
    """Prepares `directory` for INSTALLATION."""
    if is_joxit:
        shutil.copytree(f"{JOXIT}/dist", directory / "dist", dirs_exist_ok=True)
    else:
        (directory / "dist").mkdir(exist_ok=True)
        shutil.copy(pathlib.Path(__file__).with_name("web_page.html"), directory / "dist/index.html")


class Browser(contextlib.ExitStack):
    """Every name resolves to `address`. Without `login`, the user cancels the prompts."""

    def __init__(self, address, prefix=()):
        super().__init__()
        self.login, self.prompt_count = None, 0
        self._ids, self._received, self._session = itertools.count(1), b"", {}
        self._command = [*prefix, "chromium", *FLAGS.split(), f"--host-resolver-rules=MAP * {address}"]

    def start(self):
        profile = self.enter_context(tempfile.TemporaryDirectory(ignore_cleanup_errors=True))
        self._socket, far_end = socket.socketpair()
        self.enter_context(self._socket).settimeout(TIMEOUT_S)
        words = ["sh", "-c", 'exec "$@" 3<&0 4<&0 >/dev/null 2>&1', "sh", *self._command, f"--user-data-dir={profile}"]
        with far_end:
            environment = os.environ | {"HOME": profile, "TMPDIR": profile}
            process = subprocess.Popen(words, stdin=far_end, env=environment, start_new_session=True)
        self.callback(process.wait)
        self.callback(os.killpg, process.pid, signal.SIGKILL)
        target = self._call("Target.createTarget", url="about:blank")
        self._session = self._call("Target.attachToTarget", flatten=True, **target)
        self._call("Fetch.enable", handleAuthRequests=True)
        self._call("Page.enable")
        self._call("Page.addScriptToEvaluateOnNewDocument", source=RECORDER)
        return self

    def _send(self, method, **params):
        message = {"id": next(self._ids), "method": method, "params": params, **self._session}
        self._socket.sendall(json.dumps(message).encode() + b"\0")
        return message["id"]

    def _receive(self):
        while b"\0" not in self._received:
            data = self._socket.recv(65536)
            assert data, "Chromium has exited"
            self._received += data
        text, _, self._received = self._received.partition(b"\0")
        return json.loads(text)

    def _answer_prompt(self, request):
        self.prompt_count += 1
        answer = {"response": "CancelAuth"}
        if self.login:
            answer = {"response": "ProvideCredentials", "username": self.login[0], "password": self.login[1]}
        self._send("Fetch.continueWithAuth", requestId=request, authChallengeResponse=answer)

    def _call(self, method, **params):
        sent = self._send(method, **params)
        while (message := self._receive()).get("id") != sent:
            if message.get("method") == "Fetch.requestPaused":
                self._send("Fetch.continueRequest", requestId=message["params"]["requestId"])
            elif message.get("method") == "Fetch.authRequired":
                self._answer_prompt(message["params"]["requestId"])
        return message.get("result", {})  # An evaluation fails while the page changes.

    def evaluate(self, expression):
        return self._call("Runtime.evaluate", expression=expression, returnByValue=True).get("result", {}).get("value")

    def text(self):
        return self.evaluate("document.body.innerText") or ""

    def wait_for(self, what, condition):
        deadline = time.monotonic() + TIMEOUT_S
        while not condition():
            assert time.monotonic() < deadline, f"no {what} after {self.prompt_count} prompts in: {self.text()}"
            time.sleep(0.05)

    def wait_for_text(self, pattern):
        self.wait_for(pattern, lambda: re.search(pattern, f"{self.evaluate('[...shown].join()')} {self.text()}"))

    def open(self, url, pattern):
        self._call("Page.navigate", url="about:blank")
        self.wait_for("empty page", lambda: self.evaluate("location.href") == "about:blank")
        self._call("Page.navigate", url=url)
        self.wait_for_text(pattern)

    def click(self, selector):
        self.wait_for(selector, lambda: self.evaluate(f"document.querySelector({selector!r}).click(), true"))

    def check_anonymous_view(self, origin, private):
        """`public/tool:latest` must be open to everybody."""
        self.open(f"{origin}/#!/taglist/public/tool", "latest")
        assert self.prompt_count == 0
        self.open(origin, "UNAUTHORIZED")
        assert self.prompt_count == 1 and private not in self.evaluate("document.documentElement.outerHTML")
        self.prompt_count = 0

    def find_and_delete(self, origin, repository, result="Deleting"):
        self.open(origin, repository)
        self.wait_for_text("public")
        self.evaluate(f"""{{ const input = document.querySelector('search-bar input, body > input');
            input.value = {repository!r}; input.dispatchEvent(new Event('keyup')); }}""")
        self.wait_for("search result", lambda: "public" not in self.text() and repository in self.text())
        self.open(f"{origin}/#!/taglist/{repository}", "latest")
        if self.evaluate("document.querySelector('docker-registry-ui') !== null"):
            self.click("remove-image button:has(material-waves)")
            self.click("confirm-delete-image .dialog-button button")
        else:
            self.click("button")
        self.wait_for_text(result)
