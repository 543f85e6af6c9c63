# SPDX-License-Identifier: GPL-2.0-or-later
"""The HTML manual and its search work from files alone: site_test.py TREE BUILD"""

import importlib.util
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

import suite

TREE, BUILD = sys.argv.pop(1), sys.argv.pop(1)
CHROMIUM = [
    *("chromium", "--headless", "--no-sandbox", "--disable-gpu", "--disable-background-networking"),
    *("--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND", "--virtual-time-budget=60000", "--dump-dom"),
]


class Site(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.directory = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="regha-site-")))
        cls.site = cls.directory / "site"
        subprocess.run([sys.executable, f"{TREE}/man/site/build.py", BUILD, cls.site], check=True)

    def search(self, query):
        command = [*CHROMIUM, f"--user-data-dir={self.directory}/{query}", f"file://{self.site}/search.html?q={query}"]
        done = subprocess.run([*command, "--enable-logging=stderr"], capture_output=True, text=True, check=True)
        self.assertNotIn("Uncaught", done.stderr)
        return re.findall(r'href="([\w-]+)\.html[^"]*" data-score', done.stdout)

    def test_search_finds_a_generated_metric(self):
        self.assertIn("regha-metrics-7_fields-and-metrics", self.search("regha_peers_expected"))

    def test_search_ranks_the_task_first(self):
        self.assertEqual(self.search("change+IP+address")[0], "regha-operate-7_change-the-address-of-a-node")

    def test_every_page_has_the_tasks_as_navigation(self):
        self.assertIn('_add-a-node.html">Add a node</a>', (self.site / "reghad-8.html").read_text())

    def test_search_finds_a_number(self):
        self.assertIn("regha-install-7_firewall", self.search("9652"))

    def test_pages_load_only_files_of_the_site(self):
        pages = "".join(page.read_text() for page in self.site.glob("*.html"))
        loaded = set(re.findall(r'<(?:script|link|img)\b[^>]* (?:src|href)="([^"?#]+)', pages))
        self.assertEqual([sheet for sheet in self.site.rglob("*.css") if "url(/" in sheet.read_text()], [])
        self.assertIn("searchindex.js", loaded)
        self.assertLessEqual(loaded, {str(path.relative_to(self.site)) for path in self.site.rglob("*")})


if not all((*map(shutil.which, ("chromium", "lowdown")), *map(importlib.util.find_spec, ("myst_parser", "furo")))):
    print("skipped: needs chromium, lowdown, python3-myst-parser and furo")
    sys.exit(77)
suite.main()
