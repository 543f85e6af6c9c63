# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs each linter on the source tree. The first lines of a linter describe what it checks."""

import shutil
import subprocess
import sys

import pytest

from paths import ROOT
from processes import run

pytestmark = pytest.mark.plain


def lint(name, *arguments):
    argv = [ROOT / "tests/python", ROOT / f"tests/lint/{name}.py", *arguments]
    done = subprocess.run(argv, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=1500, check=False)
    if done.returncode != 0:
        pytest.fail(done.stdout, pytrace=False)


@pytest.mark.parametrize(
    "name",
    [
        "catalog",
        "citations",
        "option_names",
        "procedures",
        "python_tests",
        "storage_guide",
        pytest.param("style_lint", marks=pytest.mark.needs("ctags")),
        "troubleshoot",
    ],
)
def test_sources(name):
    lint(name, ROOT)


@pytest.mark.parametrize("name", ["commands", "manual_options"])
def test_documents_match_the_programs(name, build):
    lint(name, ROOT, build / "bin")


def test_man(build):
    lint("man", ROOT, build / "man")


def test_manual_keys():
    lint("manual_keys", ROOT / "tests/golden/settings/keys.expected", ROOT / "man/regha.conf.5.md")


def test_levels(build):
    lint("levels", "ctest", build)


def test_registered(plain_build):
    lint("registered", ROOT, plain_build)


@pytest.mark.slow
def test_fixtures_exist():
    """--setup-plan imports every test file and resolves the fixtures, without running them."""
    done = run(sys.executable, "-m", "pytest", "--setup-plan", "--assert=plain", "-qq", "tests", cwd=ROOT, seconds=1500,
               check=False)
    assert done.returncode == 0, done[-3000:] + done.stderr


@pytest.mark.slow
def test_purity(plain_build):
    lint("purity", *(plain_build / "tests/pure_objects.txt").read_text().split(";"))


# Debian has no actionlint, and a skip would fail CI.
if shutil.which("actionlint"):

    def test_workflows():
        subprocess.run(["actionlint", *ROOT.glob(".github/workflows/*.yml")], check=True)
