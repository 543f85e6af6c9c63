# SPDX-License-Identifier: GPL-2.0-or-later
"""Opens the status page in Chromium, and checks what a person sees on two screens and on a phone."""

import base64
import json
import os
import pathlib
import re
import subprocess
import urllib.error
import urllib.request

from waiting import wait_for

WIDTHS = {"screen": 1280, "laptop": 1600, "phone": 375}
FLAGS = ["--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking",
         "--disable-component-update", "--disable-sync"]
# What a person could not read: beyond the window or its section, or wider than its own cell.
CUT = """
for (const details of document.querySelectorAll("details")) details.open = true;
const edge = document.documentElement.clientWidth, cut = [];
if (document.documentElement.scrollWidth > edge) cut.push("the page scrolls sideways");
for (const cell of document.querySelectorAll("td, dt, dd, li, h1, summary, footer")) {
  if (cell.matches("#cluster td:nth-child(n+6)") && edge < 500) continue;  // traffic and version are left out
  if (cell.textContent === "-") continue;  // nothing to tell, and hidden where room is scarce
  const box = cell.getBoundingClientRect(), room = cell.closest("section, main").getBoundingClientRect();
  if (box.width === 0 || box.right > Math.min(edge, room.right) + 1 || cell.scrollWidth > cell.clientWidth + 1)
    cut.push(cell.textContent.slice(0, 40));
}
return cut;
"""
# The page as it first appears. A row is marked if it has a symbol and bold text, which need no colour vision.
OVERVIEW = """
const rows = [...document.querySelectorAll("#cluster tr:has(td)")];
const isMarked = row => getComputedStyle(row).fontWeight >= 700 &&
  [...row.cells].some(cell => getComputedStyle(cell, "::before").content.includes("\\u2715"));
return {start: document.body.innerText.trim().slice(0, 200), verdict: document.querySelector("h1").innerText,
        nodes: rows.map(row => row.cells[0].textContent),
        marked: rows.filter(isMarked).map(row => row.cells[0].textContent),
        tallest_row: Math.max(...rows.map(row => row.offsetHeight)),
        rows_end: rows.at(-1).getBoundingClientRect().bottom,
        height: document.body.offsetHeight, open: document.querySelectorAll("details[open]").length};
"""
SCREEN_HEIGHT = 667  # of a small phone, and of a laptop's browser window


class Browser:
    """A session with chromedriver, by the WebDriver protocol."""

    def __init__(self, profile):
        self.driver = subprocess.Popen(["chromedriver", "--port=0"], stdout=subprocess.PIPE, text=True)
        matches = (re.search(r"successfully on port (\d+)", line) for line in self.driver.stdout)
        port = next(found[1] for found in matches if found)
        self.url = f"http://127.0.0.1:{port}/session"
        flags = [*FLAGS, f"--user-data-dir={profile}", *(["--no-sandbox"] if os.getuid() == 0 else [])]
        wanted = {"browserName": "chrome", "goog:chromeOptions": {"args": flags}}
        try:
            self.url += "/" + self.ask("", {"capabilities": {"alwaysMatch": wanted}})["sessionId"]
        except BaseException:
            self.driver.terminate()
            raise

    def ask(self, path, body=None, method="POST"):
        request = urllib.request.Request(self.url + path, method=method, headers={"Content-Type": "application/json"},
                                         data=json.dumps(body).encode() if body is not None else None)
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(request, timeout=120) as answer:
            return json.load(answer)["value"]

    def run(self, script):
        return self.ask("/execute/sync", {"script": script, "args": []})

    def show(self, url, width):
        size = {"width": width, "height": 900, "deviceScaleFactor": 1, "mobile": width < 500}
        self.ask("/goog/cdp/execute", {"cmd": "Emulation.setDeviceMetricsOverride", "params": size})
        self.ask("/url", {"url": url})

    def picture(self):
        shot = {"cmd": "Page.captureScreenshot", "params": {"captureBeyondViewport": False}}
        return self.ask("/goog/cdp/execute", shot)["data"]

    def close(self):
        try:
            self.ask("", method="DELETE")
        except (urllib.error.URLError, OSError) as error:
            print(f"the browser did not end by itself: {error}")
        self.driver.terminate()
        self.driver.wait()


def check_page(browser, url, verdict, marked, pictures=None):
    """Returns the failures of the page of nodes n1 to n4. `pictures` is the start of the screenshots' paths."""
    failures = []
    for name, width in WIDTHS.items():
        browser.show(url, width)
        if pictures:
            pathlib.Path(f"{pictures}-{name}.png").write_bytes(base64.b64decode(browser.picture()))
        seen = browser.run(OVERVIEW)
        checks = {"starts with the service": re.match(r"\S+:5000\s+Pulls [a-z ]+\s+Pushes ", seen["start"]),
                  "has the verdict": seen["verdict"] == verdict,
                  "has one line per node": seen["nodes"] == ["n1", "n2", "n3", "n4"] and seen["tallest_row"] < 40,
                  "shows the nodes without scrolling": seen["rows_end"] < SCREEN_HEIGHT,
                  "marks the failed nodes": seen["marked"] == marked,
                  "hides the details": seen["open"] == 0,
                  "fits one screen if all is well": bool(marked) or seen["height"] <= SCREEN_HEIGHT}
        failures += [f"{width} pixels: {what}: {seen}" for what, is_true in checks.items() if not is_true]
        failures += [f"{width} pixels: cut off: {text}" for text in browser.run(CUT)]
    return failures


def wait_in_page(browser, expression):
    wait_for(expression, lambda: browser.run(f"return {expression}"), 60, every=0.1)
