#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Converts the manual to HTML pages that need no server, with Sphinx.

Sphinx's search finds pages, so each chapter of a long man page becomes a page of its own.
"""

import argparse
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
README = ROOT / "README.md"
METRICS = ROOT / "man/regha-metrics.7.md"
OTHER_DOCUMENTS = {ROOT / "NEWS.md": "news", ROOT / "tests/bench/README.md": "benchmarks"}
FRONT_CHAPTERS = ("NAME", "SYNOPSIS", "DESCRIPTION")
LONG_PAGE_WORDS = 2000
LINK = re.compile(r"\[([^][]+)\]\(([^():#]*)(?:#([\w-]+))?\)")
SKIPS_NUMBERS = r"queryTerm.match(/^\d+$/)"


def name_documents():
    """Returns each document's name on the site, in the order of README's table."""
    listed = [ROOT / path for path in re.findall(r"^\| \[.*?\]\((man/.*?)\)", README.read_text(), re.M)]
    pages = [*listed, *sorted(ROOT.glob("man/*.md"))]
    return {README: "index"} | {page: page.stem.replace(".", "-") for page in pages} | OTHER_DOCUMENTS


def anchor_of(heading):
    return re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")


def table_of_contents(entries, options=":maxdepth: 2"):
    return ["", "```{toctree}", options, "", *entries, "```"]


class Document:
    """Converts one Markdown file to Sphinx's sources in `directory`."""

    def __init__(self, path, names, directory):
        self.path, self.names, self.directory = path, names, directory
        self.name = names[path]
        self.front = self.current = []
        self.chapters = {}
        self.anchors = set()
        self.title = ""
        self.is_split = False

    def convert_link(self, link):
        text, path, anchor = link.groups()
        target = (self.path.parent / path).resolve() if path else self.path
        if target in self.names:
            return f"[{text}]({self.names[target]}-{anchor or 'top'})"
        if target.suffix == ".md" or target.is_dir():
            return f"{text} (in the source archive)"
        shutil.copy(target, self.directory)
        return f"[{text}]({target.name})"

    def add_heading(self, level, heading):
        anchor = anchor_of(heading)
        if level == 1:
            self.title, anchor = heading, "top"
        elif level == 2 and self.is_split and heading not in FRONT_CHAPTERS:
            self.current = self.chapters[heading] = []
            heading += f" · {self.title}"
        if self.current is not self.front:
            level -= 1
        if anchor not in self.anchors:
            self.anchors.add(anchor)
            self.current += ["", f"({self.name}-{anchor})="]
        self.current.append(f"{'#' * level} {heading}")

    def read(self, text):
        self.is_split = self.path.parent.name == "man" and len(text.split()) > LONG_PAGE_WORDS
        text = re.sub(r"(?m)^## SEE ALSO\n[^#]*", "", text)  # The sidebar lists all pages.
        in_code = False
        for line in text.splitlines():
            if line.lstrip().startswith("```"):
                in_code = not in_code
            if in_code:
                self.current.append(line)
            elif heading := re.fullmatch(r"(#+) (.*)", line):
                self.add_heading(len(heading[1]), heading[2])
            else:
                self.current.append(LINK.sub(self.convert_link, line))

    def write_page(self, name, lines):
        (self.directory / f"{name}.md").write_text("\n".join(lines) + "\n")

    def write(self):
        entries = []
        for heading, lines in self.chapters.items():
            name = f"{self.name}_{anchor_of(heading)}"
            self.write_page(name, lines)
            entries.append(f"{heading} <{name}>")
        if self.path == README:
            self.front += table_of_contents([name for name in self.names.values() if name != self.name], ":hidden:")
        elif entries:
            self.front += ["", "## CONTENTS", *table_of_contents(entries)]
        self.write_page(self.name, self.front)


def let_search_find_numbers(site):
    """Sphinx indexes numbers, but drops them from a query. Operators search for ports and HTTP statuses."""
    script = site / "_static/searchtools.js"
    script.write_text(script.read_text().replace(SKIPS_NUMBERS, "false"))


def embed_imports(file, pattern, directory):
    file.write_text(re.sub(pattern, lambda found: pathlib.Path(directory, found[1]).read_text(), file.read_text()))


def bundle_theme(static):
    """Debian's furo has imports that a browser cannot resolve from files."""
    embed_imports(static / "styles/furo.css", r"@import url\(/(javascript/[^)]+)\);", "/usr/share")
    embed_imports(static / "scripts/furo.js", r'^import \w+ from "([^"]+)";', static / "scripts")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=pathlib.Path, help="CMake's build directory, which has the list of metrics")
    parser.add_argument("site", type=pathlib.Path, help="the directory to write")
    options = parser.parse_args()
    metrics = options.build / METRICS.relative_to(ROOT)
    if not metrics.is_file():
        sys.exit(f"{metrics} is missing; install lowdown, and build the target manual")
    version = subprocess.check_output([ROOT / "etc/build-version"], text=True).strip()
    names = name_documents()
    with tempfile.TemporaryDirectory(prefix="regha-site-") as directory:
        for path in names:
            document = Document(path, names, pathlib.Path(directory))
            document.read((metrics if path == METRICS else path).read_text())
            document.write()
        sphinx = [sys.executable, "-m", "sphinx", "-q", "-W", "--keep-going", "-c", ROOT / "man/site"]
        sphinx += ["-D", f"html_title=regha {version}", "-d", f"{directory}/.doctrees", directory, options.site]
        if subprocess.run(sphinx, check=False).returncode != 0:
            sys.exit("Sphinx has failed; it needs the packages python3-sphinx, python3-myst-parser and furo")
    let_search_find_numbers(options.site)
    bundle_theme(options.site / "_static")


if __name__ == "__main__":
    main()
