# SPDX-License-Identifier: GPL-2.0-or-later
"""Rehearses "The day of an advisory" of SECURITY.md for a library, a Go module and a crate, on a cluster under load.

The new package is built in a fresh Debian system, where a local source has the library's next version. To save time,
its Garage is not optimized.
"""

import json
import pathlib
import re
import shutil

import pytest

import garage
import guide
from boot.built_root import CLONE, find_package, make_clone_root, run_in_clone
from boot.first_pull import USER
from boot.operate import prepare_for_package, under_load
from paths import ROOT
from processes import run
from waiting import wait_for

pytestmark = [pytest.mark.long, pytest.mark.steps]

BUILD, RESTART = guide.blocks("The day of an advisory", page=ROOT / "SECURITY.md")
LIBRARY, LIBRARY_MARK = "libyaml-0-2", b"the fixed libyaml"
MODULE, MODULE_VERSION = "golang.org/x/net", "v0.65.0"
CRATE, CRATE_VERSION = "arc-swap", "1.9.5"
CRATE_SHA256 = "84a22b5d51209f6de83d37a0b33d320acb8da88823e42a94c075140708f032a5"
UPDATES = f"go {MODULE} {MODULE_VERSION}\ncrate {CRATE} {CRATE_VERSION} {CRATE_SHA256}\n"
# The development package demands the library's exact version, so it is raised too.
PUBLISH_LIBRARY = f"""set -e
sudo apt-get update -q
sudo apt-get install -qy dpkg-dev libyaml-dev python3
sudo install -d -o {USER} /srv/fixes
cd /srv/fixes
old=$(dpkg-query -Wf '${{Version}}' {LIBRARY})
for name in {LIBRARY} libyaml-dev; do
    apt-get download $name
    dpkg-deb --raw-extract $name*.deb tree
    rm $name*.deb
    sed -i "s/$old/$old+fix1/" tree/DEBIAN/control
    find tree -type f -name 'libyaml*.so.*' -exec sh -c 'echo {LIBRARY_MARK.decode()} >>"$0"' {{}} ';'
    dpkg-deb --root-owner-group --build tree .
    rm -r tree
done
dpkg-scanpackages . >Packages
echo 'deb [trusted=yes] file:/srv/fixes ./' | sudo tee /etc/apt/sources.list.d/fixes.list
"""


@pytest.fixture(scope="module")
def builder(work):
    root = work / "builder"
    make_clone_root(root, "bookworm")
    run_in_clone(root, f"mkdir ~/.cargo && echo '{garage.UNOPTIMIZED_PROFILE}' >~/.cargo/config.toml")
    run_in_clone(root, PUBLISH_LIBRARY)
    return root


@pytest.fixture(scope="module")
def cluster(open_cluster, self_contained):
    with open_cluster(regha=self_contained.deb) as cluster:
        yield cluster.create()


def read_versions(root):
    (file,) = (root / CLONE).glob("inventory_*.cdx.json")
    return {component["name"]: component["version"] for component in json.loads(file.read_text())["components"]}


def list_programs(node):
    """The name and the directory in /proc of each process that runs a program of the package."""
    found = node.shell("find /proc -maxdepth 2 -name exe -lname '*regha*' -printf '%h %l\\n' 2>/dev/null || :")
    return [(pathlib.Path(line.split()[1]).name, line.split()[0]) for line in found.splitlines()]


def list_old_code(node):
    """A process may end meanwhile."""
    return {
        name
        for name, process in list_programs(node)
        if re.search(r" /usr/.*\(deleted\)$", node.shell(f"cat {process}/maps || test ! -e {process}"), re.M)
    }


def test_installed_library_is_reported_as_outdated(builder, self_contained):
    (inventory,) = self_contained.deb.parent.glob("inventory_*.cdx.json")
    shutil.copy(inventory, builder / "srv/installed.json")
    report = run_in_clone(builder, "! etc/self-contained/outdated.py /srv/installed.json 2>&1")
    assert any(line.startswith(f"{LIBRARY} ") and line.endswith("+fix1") for line in report.splitlines()), report


def test_new_package_has_the_three_fixes(builder):
    with (builder / CLONE / "etc/dependency-updates").open("a") as updates:
        updates.write(UPDATES)
    run_in_clone(builder, f"set -e\n{BUILD}")
    versions = read_versions(builder)
    assert (versions[MODULE], versions[CRATE]) == (MODULE_VERSION, CRATE_VERSION)
    assert versions[LIBRARY].endswith("+fix1")


def test_apt_upgrades_but_old_code_still_runs(cluster, builder):
    package = find_package(builder, "regha")
    with under_load(cluster) as traffic:
        for node in sorted(cluster.members, key=lambda node: node.has_vip()):
            prepare_for_package(node)
            shutil.copy(package, node.path("/root/regha_new.deb"))
            assert "1 upgraded" in node.shell("apt-get install ./regha_new.deb")
            cluster.wait_healthy()
    for node in cluster.members:
        assert {"garage", "registry"} <= list_old_code(node)
        wait_for("the note", lambda node=node: "restart-needed" in node.try_shell("reghactl show health")[1], 300, 1)
    return f"{run('dpkg-deb', '--field', package, 'Version').strip()}: {traffic.count} images without a failure"


def test_restart_leaves_no_old_code(cluster):
    with under_load(cluster) as traffic:
        cluster.members[0].run("sh", "-ec", RESTART, seconds=3600)
    for node in cluster.members:
        programs = dict(list_programs(node))
        assert list_old_code(node) == set()
        node.run("grep", "-qF", f"{MODULE}\t{MODULE_VERSION}", f"{programs['registry']}/exe")
        node.run("grep", "-qF", f"/{CRATE}-{CRATE_VERSION}/", f"{programs['garage']}/exe")
        library = node.shell(f"grep -om1 '/.*/libyaml.*' {programs['reghad']}/maps").strip()
        assert LIBRARY_MARK in node.path(library).read_bytes()
        wait_for("the note's end", lambda node=node: "restart-needed" not in node.shell("reghactl show health"), 300, 1)
    return f"{traffic.count} images without a failure"
