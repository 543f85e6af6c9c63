#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The status page in a real browser, on two screens and on a phone.

The pages are tests/golden/page.html, with one problem made longer, and page_well.html; http_page_test compares both
with what reghad writes. The second argument is a directory for screenshots. 77: chromium is not installed."""
import base64
import functools
import http.server
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import threading
import time
import urllib.error
import urllib.request

WIDTHS = {"screen": 1280, "laptop": 1600, "phone": 375}
LONG = "registry library should be running here, but has failed: " + "killed by signal 9 (Killed) again and again, " * 4 + "x" * 120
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
        tallest_row: Math.max(...rows.map(row => row.offsetHeight)), rows_end: rows.at(-1).getBoundingClientRect().bottom,
        height: document.body.offsetHeight, open: document.querySelectorAll("details[open]").length};
"""
SCREEN_HEIGHT = 667  # of a small phone, and of a laptop's browser window
LINKS = "return [...document.querySelectorAll('td a')].map(link => link.textContent + ' ' + link.href)"


class Browser:
    """A session with chromedriver, by the WebDriver protocol."""

    def __init__(self, profile):
        self.driver = subprocess.Popen(["chromedriver", "--port=0"], stdout=subprocess.PIPE, text=True)
        port = next(found[1] for found in (re.search(r"successfully on port (\d+)", line) for line in self.driver.stdout) if found)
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


class Quiet(http.server.SimpleHTTPRequestHandler):
    def end_headers(self):
        self.send_header("Cache-Control", "no-store")
        super().end_headers()

    def log_message(self, *_):
        pass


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
    deadline = time.monotonic() + 60
    while not browser.run(f"return {expression}"):
        if time.monotonic() > deadline:
            return [f"never true: {expression}"]
        time.sleep(0.1)
    return []


def check_refresh(browser, url, file, new_text):
    """The page follows the server without closing its details, and shows when the server fails."""
    browser.show(url, WIDTHS["screen"])
    browser.run("document.querySelector('details').open = true")
    file.write_text(new_text)
    failures = wait_in_page(browser, "document.querySelector('h1.fair') && document.querySelector('details').open")
    file.unlink()
    return failures + wait_in_page(browser, "document.body.innerText.includes('out of date')")


def check_all(browser, url, folder, pictures):
    failures = check_page(browser, f"{url}/well.html", "The cluster is healthy", [], pictures and f"{pictures}/well")
    upkeep = " ".join(browser.run("return document.querySelector('#upkeep').innerText").split())
    if not re.fullmatch(r"Last gc \d.* ago Last backup \d.* ago Certificate expiry in \d.*", upkeep):
        failures.append(f"a date is missing: {upkeep}")
    failures += check_page(browser, f"{url}/index.html", "The cluster is degraded", ["n2", "n3"],
                           pictures and f"{pictures}/degraded")
    if "n1 http://10.0.0.11:9651/" not in browser.run(LINKS):
        failures.append("the nodes are not links")
    return failures + check_refresh(browser, f"{url}/well.html", folder / "well.html", (folder / "index.html").read_text())


def main():
    if not shutil.which("chromedriver") or not shutil.which("chromium"):
        print("chromium and chromium-driver are not installed")
        return 77
    page = pathlib.Path(sys.argv[1]).read_text()
    text = re.sub(r"probe &quot;minio-write&quot; \([^<]*", LONG, page, count=1)
    assert text != page, "the trouble that is made longer is not there"
    golden = pathlib.Path(sys.argv[1]).parent
    with tempfile.TemporaryDirectory(prefix="regha-page-") as folder:
        (pathlib.Path(folder) / "index.html").write_text(text)
        shutil.copy(golden / "page_well.html", f"{folder}/well.html")
        shutil.copy(golden / "status.js", folder)
        handler = functools.partial(Quiet, directory=folder)
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        browser = Browser(f"{folder}/profile")
        try:
            failures = check_all(browser, f"http://127.0.0.1:{server.server_port}", pathlib.Path(folder),
                                 sys.argv[2] if len(sys.argv) > 2 else None)
        finally:
            browser.close()
            server.shutdown()
    print("\n".join(f"FAILED {failure}" for failure in failures) or "ok")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
