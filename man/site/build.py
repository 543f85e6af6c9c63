#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Converts the manual to HTML pages that need no server, with Sphinx.

Sphinx's search finds pages, so each task of the front page and each chapter of a long man page becomes one.
"""

import argparse
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import typing

ROOT = pathlib.Path(__file__).resolve().parents[2]
FRONT_PAGE = ROOT / "man/README.md"
METRICS = ROOT / "man/regha-metrics.7.md"
OTHER_DOCUMENTS = {
    ROOT / "README.md": "about",
    ROOT / "NEWS.md": "news",
    ROOT / "SECURITY.md": "security-policy",
    ROOT / "tests/bench/README.md": "benchmarks",
}
FRONT_CHAPTERS = ("NAME", "SYNOPSIS", "DESCRIPTION")
LONG_PAGE_WORDS = 2000
LINK = re.compile(r"\[([^][]+)\]\(([^():#]*)(?:#([\w-]+))?\)")
SKIPS_NUMBERS = r"queryTerm.match(/^\d+$/)"


class Task(typing.NamedTuple):
    group: str
    name: str


def name_documents():
    """Returns each document's name on the site, in the order of the front page's table."""
    listed = re.findall(r"^\| \[.*?\]\((regha.*?)\)", FRONT_PAGE.read_text(), re.M)
    pages = [*map(FRONT_PAGE.with_name, listed), *sorted(ROOT.glob("man/*.[1-8].md"))]
    return {FRONT_PAGE: "index"} | {page: page.stem.replace(".", "-") for page in pages} | OTHER_DOCUMENTS


def read_tasks(names: dict[pathlib.Path, str]) -> dict[str, Task]:
    """The items of the front page's lists, by the name of their page on the site."""
    tasks = {}
    for group, items in re.findall(r"^## (.*)\n\n((?:- .*\n)+)", FRONT_PAGE.read_text(), re.M):
        for text, path, anchor in LINK.findall(items):
            document = names[FRONT_PAGE.with_name(path)]
            tasks[f"{document}_{anchor}" if anchor else document] = Task(group, text)
    return tasks


def anchor_of(heading):
    return re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")


def table_of_contents(entries, options=":maxdepth: 2"):
    return ["", "```{toctree}", options, "", *entries, "```"]


def navigation(names: dict[pathlib.Path, str], tasks: dict[str, Task]) -> list[str]:
    groups: dict[str, list[str]] = {}
    for page, task in tasks.items():
        groups.setdefault(task.group, []).append(f"{task.name} <{page}>")
    groups["Reference"] = [name for path, name in names.items() if path != FRONT_PAGE and name not in tasks]
    tables = (table_of_contents(entries, f":hidden:\n:caption: {group}") for group, entries in groups.items())
    return [line for table in tables for line in table]


class Document:
    """Converts one Markdown file to Sphinx's sources in `directory`."""

    def __init__(self, path, names, tasks, directory):
        self.path, self.names, self.tasks, self.directory = path, names, tasks, directory
        self.name = names[path]
        self.front = self.current = []
        self.pages = {self.name: self.front}
        self.open_pages = {1: self.front}  # by the level of their first heading
        self.chapters = []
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

    def begin_page(self, level: int, heading: str, anchor: str) -> None:
        name = f"{self.name}_{anchor}"
        if level == 2:
            self.chapters.append(f"{heading} <{name}>")
        else:
            self.open_pages[max(self.open_pages)] += [f"**[{heading}]({self.name}-{anchor})**", ""]
        self.open_pages[level] = self.pages[name] = []

    def add_heading(self, level, heading):
        anchor = anchor_of(heading)
        task = self.tasks.get(self.name if level == 1 else f"{self.name}_{anchor}")
        is_chapter = level == 2 and self.is_split and heading not in FRONT_CHAPTERS
        self.open_pages = {top: lines for top, lines in self.open_pages.items() if top < max(level, 2)}
        if level == 1:
            self.title, anchor = heading, "top"
        elif task or is_chapter:
            self.begin_page(level, heading, anchor)
        if task or is_chapter:
            heading = f"{task.name if task else heading} · {self.title}"
        top = max(self.open_pages)
        self.current, level = self.open_pages[top], level - top + 1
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

    def write(self):
        if self.path == FRONT_PAGE:
            self.front += navigation(self.names, self.tasks)
        elif self.chapters:
            self.front += ["", "## CONTENTS", *table_of_contents(self.chapters)]
        for name, lines in self.pages.items():
            (self.directory / f"{name}.md").write_text("\n".join(lines) + "\n")


def adapt_search(site):
    """Sphinx indexes numbers, but drops them from a query. Operators search for ports and HTTP statuses."""
    script, ranking = site / "_static/searchtools.js", ROOT / "man/site/ranking.js"
    script.write_text(script.read_text().replace(SKIPS_NUMBERS, "false") + ranking.read_text())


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
    tasks = read_tasks(names)
    with tempfile.TemporaryDirectory(prefix="regha-site-") as directory:
        for path in names:
            document = Document(path, names, tasks, pathlib.Path(directory))
            document.read((metrics if path == METRICS else path).read_text())
            document.write()
        sphinx = [sys.executable, "-m", "sphinx", "-q", "-W", "--keep-going", "-c", ROOT / "man/site"]
        sphinx += ["-D", f"html_title=regha {version}", "-d", f"{directory}/.doctrees", directory, options.site]
        if subprocess.run(sphinx, check=False).returncode != 0:
            sys.exit("Sphinx has failed; it needs the packages python3-sphinx, python3-myst-parser and furo")
    adapt_search(options.site)
    bundle_theme(options.site / "_static")


if __name__ == "__main__":
    main()
