# SPDX-License-Identifier: GPL-2.0-or-later
"""etc/self-contained/outdated.py accepts only libraries that a real apt finds current in local sources."""

import json
import os
import subprocess

import pytest

from paths import ROOT

pytestmark = [pytest.mark.plain, pytest.mark.needs("apt-get")]

MAIN = {"libone": "1.0-1", "libtwo": "1:2.0-1"}
SECURITY = {"libone": "1.0-1+deb12u1"}


@pytest.fixture
def check(tmp_path):
    def add_suite(suite, packages):
        directory = tmp_path / suite
        directory.mkdir()
        stanzas = (f"Package: {name}\nVersion: {version}\nArchitecture: all\n\n" for name, version in packages.items())
        (directory / "Packages").write_text("".join(stanzas))
        digest, size = (
            subprocess.check_output([*argv, "Packages"], cwd=directory, text=True).split()[0]
            for argv in (["sha256sum"], ["wc", "-c"])
        )
        (directory / "Release").write_text(f"Codename: {suite}\nSHA256:\n {digest} {size} Packages\n")

    def check(libraries, suites=("stable", "stable-security")):
        """Returns the exit status and the report."""
        (tmp_path / "sources.list").write_text(
            "".join(f"deb [trusted=yes] file:{tmp_path}/{name} ./\n" for name in suites)
        )
        (tmp_path / "apt.conf").write_text(f'Dir::Etc "{tmp_path}";\n')
        components = [
            {"name": name, "version": version, "purl": "?distro=debian-12"} for name, version in libraries.items()
        ]
        components += [
            {"name": "debian", "version": "12"},
            {"name": "hyper", "version": "1", "purl": "pkg:cargo/hyper@1"},
        ]
        (tmp_path / "inventory").write_text(json.dumps({"components": components}))
        argv = [ROOT / "etc/self-contained/outdated.py", tmp_path / "inventory"]
        environment = os.environ | {"APT_CONFIG": str(tmp_path / "apt.conf")}
        done = subprocess.run(argv, env=environment, capture_output=True, text=True, check=False)
        return done.returncode, done.stderr

    add_suite("stable", MAIN)
    add_suite("stable-security", SECURITY)
    return check


def test_current_and_newer_libraries_pass(check):
    assert check(MAIN | SECURITY) == (0, "")
    assert check({"libone": "1.1-1"}) == (0, "")


def test_unrelated_broken_source_does_no_harm(check):
    assert check(MAIN | SECURITY, ("missing", "stable", "stable-security")) == (0, "")


def test_missing_update_is_named(check):
    assert check(MAIN) == (1, "libone 1.0-1 is outdated: apt has 1.0-1+deb12u1\n")


@pytest.mark.parametrize("suites", [("stable",), ("stable", "missing-security"), ()])
def test_nothing_is_current_without_the_security_updates(check, suites):
    status, report = check(MAIN, suites)
    assert status == 1 and "no source of security updates" in report


def test_library_that_no_source_has_is_named(check):
    status, report = check(MAIN | SECURITY, ("stable-security",))
    assert status == 1 and "no source of apt has libtwo" in report
