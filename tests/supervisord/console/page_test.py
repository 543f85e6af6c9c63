# SPDX-License-Identifier: GPL-2.0-or-later
"""The status page in a real browser, on two screens and on a phone.

The pages are tests/golden/page.html, with one problem made longer, and page_well.html; http_page_test compares both
with what reghad writes. REGHA_SCREENSHOTS names a directory for screenshots."""
import contextlib
import functools
import http.server
import os
import re
import shutil
import threading

import pytest

from paths import TESTS
from supervisord.console.status_page import WIDTHS, Browser, check_page, wait_in_page

pytestmark = [pytest.mark.slow, pytest.mark.plain, pytest.mark.needs("chromedriver", "chromium")]

GOLDEN = TESTS / "golden"
PICTURES = os.environ.get("REGHA_SCREENSHOTS")
LONG = "registry library should be running here, but has failed: " + "killed by signal 9 (Killed) again and again, " * 4 + "x" * 120
LINKS = "return [...document.querySelectorAll('td a')].map(link => link.textContent + ' ' + link.href)"


class Quiet(http.server.SimpleHTTPRequestHandler):
    def end_headers(self):
        self.send_header("Cache-Control", "no-store")
        super().end_headers()

    def log_message(self, *_):
        pass


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    folder = tmp_path_factory.mktemp("pages")
    page = (GOLDEN / "page.html").read_text()
    text = re.sub(r"probe &quot;minio-write&quot; \([^<]*", LONG, page, count=1)
    assert text != page, "the trouble that is made longer is not there"
    (folder / "index.html").write_text(text)
    shutil.copy(GOLDEN / "page_well.html", folder / "well.html")
    shutil.copy(GOLDEN / "status.js", folder)
    return folder


@pytest.fixture(scope="module")
def url(folder):
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), functools.partial(Quiet, directory=folder)) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


@pytest.fixture(scope="module")
def browser(folder):
    with contextlib.closing(Browser(folder / "profile")) as browser:
        yield browser


def test_healthy_cluster(url, browser):
    assert check_page(browser, f"{url}/well.html", "The cluster is healthy", [], PICTURES and f"{PICTURES}/well") == []
    upkeep = " ".join(browser.run("return document.querySelector('#upkeep').innerText").split())
    assert re.fullmatch(r"Last gc \d.* ago Last backup \d.* ago Certificate expiry in \d.*", upkeep)


def test_degraded_cluster(url, browser):
    assert check_page(browser, f"{url}/index.html", "The cluster is degraded", ["n2", "n3"],
                      PICTURES and f"{PICTURES}/degraded") == []
    assert "n1 http://10.0.0.11:9651/" in browser.run(LINKS)


def test_refresh(url, browser, folder):
    """The page follows the server without closing its details, and shows when the server fails."""
    file = folder / "changing.html"
    shutil.copy(folder / "well.html", file)
    browser.show(f"{url}/{file.name}", WIDTHS["screen"])
    browser.run("document.querySelector('details').open = true")
    shutil.copy(folder / "index.html", file)
    wait_in_page(browser, "document.querySelector('h1.fair') && document.querySelector('details').open")
    file.unlink()
    wait_in_page(browser, "document.body.innerText.includes('out of date')")
