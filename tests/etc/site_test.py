# SPDX-License-Identifier: GPL-2.0-or-later
"""The HTML manual and its search work from files alone."""

import pathlib
import re
import subprocess
import tempfile

import pytest

from paths import ROOT

pytestmark = [pytest.mark.slow, pytest.mark.plain, pytest.mark.computes, pytest.mark.needs("chromium", "lowdown")]

CHROMIUM = [
    *("chromium", "--headless", "--no-sandbox", "--disable-gpu", "--disable-background-networking"),
    *("--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND", "--virtual-time-budget=60000", "--dump-dom"),
]


@pytest.fixture(scope="module")
def site(build):
    if subprocess.run(["/usr/bin/python3", "-c", "import myst_parser, furo"], check=False).returncode:
        pytest.skip("needs python3-myst-parser and furo")
    with tempfile.TemporaryDirectory(prefix="regha-site-") as directory:
        site = pathlib.Path(directory, "site")
        subprocess.run([ROOT / "man/site/build.py", build, site], check=True)
        yield site


def search(site, query):
    command = [*CHROMIUM, f"--user-data-dir={site.parent}/{query}", f"file://{site}/search.html?q={query}"]
    done = subprocess.run([*command, "--enable-logging=stderr"], capture_output=True, text=True, check=True)
    assert "Uncaught" not in done.stderr
    return re.findall(r'href="([\w-]+)\.html[^"]*" data-score', done.stdout)


def test_search_finds_a_generated_metric(site):
    assert "regha-metrics-7_fields-and-metrics" in search(site, "regha_peers_expected")


def test_search_ranks_the_task_first(site):
    assert search(site, "change+IP+address")[0] == "regha-operate-7_change-the-address-of-a-node"


def test_every_page_has_the_tasks_as_navigation(site):
    assert '_add-a-node.html">Add a node</a>' in (site / "reghad-8.html").read_text()


def test_search_finds_a_number(site):
    assert "regha-install-7_firewall" in search(site, "9652")


def test_pages_load_only_files_of_the_site(site):
    pages = "".join(page.read_text() for page in site.glob("*.html"))
    loaded = set(re.findall(r'<(?:script|link|img)\b[^>]* (?:src|href)="([^"?#]+)', pages))
    assert [sheet for sheet in site.rglob("*.css") if "url(/" in sheet.read_text()] == []
    assert "searchindex.js" in loaded
    assert loaded <= {str(path.relative_to(site)) for path in site.rglob("*")}
