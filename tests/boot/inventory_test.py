# SPDX-License-Identifier: GPL-2.0-or-later
"""The self-contained package's inventory is complete and true, scanners read it, and the licenses fit together."""

import json
import pathlib
import re

import pytest

import conda_forge
from processes import run

DOCUMENTS = "usr/share/doc/regha"
RUNTIME = "/usr/lib/regha/runtime"
REGISTRY, GARAGE = "/usr/lib/regha/registry", "/usr/lib/regha/garage"
GPL_2, GPL_3 = "GPL-2.0", "GPL-3.0"
# The versions of the GPL under which a program with such a part can be distributed. GPL_3 includes the AGPL.
COMPATIBLE = {
    "GPL-2.0-only": frozenset({GPL_2}),
    **dict.fromkeys(("AGPL-3.0", "AGPL-3.0-only", "Apache-2.0", "LGPL-3.0-or-later"), frozenset({GPL_3})),
    **dict.fromkeys(
        (
            *("GPL-2.0-or-later", "LGPL-2.0-or-later", "LGPL-2.1-only", "LGPL-2.1-or-later"),
            *("GPL-3.0-or-later WITH GCC-exception-3.1", "Apache-2.0 WITH LLVM-exception"),
            *("0BSD", "BSD-2-Clause", "BSD-3-Clause", "BSD-Attribution-HPND-disclaimer", "BSL-1.0", "curl", "ISC"),
            *("MIT", "OLDAP-2.8", "Unicode-3.0", "Unlicense", "Zlib"),
            *("public domain", "public domain, or 0BSD since 5.6"),
        ),
        frozenset({GPL_2, GPL_3}),
    ),
}
ONLY_IN_FILE = {"kuska-handshake": "AGPL-3.0"}  # Their manifests name a file instead of a license.


@pytest.fixture(scope="module")
def root(self_contained, tmp_path_factory):
    directory = tmp_path_factory.mktemp("root")
    run("dpkg-deb", "--extract", self_contained.deb, directory)
    return directory


@pytest.fixture(scope="module")
def inventory(root):
    return json.loads((root / DOCUMENTS / "inventory.cdx.json").read_text())


@pytest.fixture(scope="module")
def owners(inventory):
    """The component of each file."""
    return {
        occurrence["location"]: component
        for component in inventory["components"]
        for occurrence in component.get("evidence", {}).get("occurrences", ())
    }


@pytest.fixture(scope="module")
def crates(inventory, owners):
    if inventory["compositions"][0]["aggregate"] != "complete":
        pytest.skip("needs a compiled Garage; set REGHA_GARAGE=crate")
    return list_parts(inventory, owners[GARAGE])


def list_parts(inventory, whole):
    (references,) = (entry["dependsOn"] for entry in inventory["dependencies"] if entry["ref"] == whole["bom-ref"])
    return [component for component in inventory["components"] if component["bom-ref"] in references]


def list_binaries(root):
    files = (path for path in root.rglob("*") if path.is_file() and not path.is_symlink())
    return {f"/{path.relative_to(root)}" for path in files if path.read_bytes().startswith(b"\x7fELF")}


def list_linked(root, path):
    """The file and all libraries that it loads."""
    found, pending = set(), [path]
    while pending:
        found.add(current := pending.pop())
        needed = re.findall(r"\(NEEDED\).*\[(.*)\]", run("readelf", "--dynamic", root / current[1:]))
        pending += {f"{RUNTIME}/{name}" for name in needed} - found - set(pending)
    return found


def read_license(component):
    (entry,) = component.get("licenses") or [{"expression": ONLY_IN_FILE[component["name"]]}]
    return entry.get("expression") or entry["license"]["name"]


def find_compatible(expression):
    """An expression here is a list of choices, joined by AND. An unknown license is a KeyError."""
    choices = (choice.strip("()").split(" OR ") for choice in expression.split(" AND "))
    return frozenset.intersection(*(frozenset().union(*(COMPATIBLE[name] for name in names)) for names in choices))


def can_be_combined(*expressions):
    return bool(frozenset.intersection(*map(find_compatible, expressions)))


def test_release_has_the_same_inventory(self_contained, inventory):
    (file,) = self_contained.deb.parent.glob("inventory_*.cdx.json")
    assert json.loads(file.read_text()) == inventory


def test_each_program_and_library_has_its_component(root, owners):
    assert list_binaries(root) == owners.keys()


def test_each_library_has_the_version_and_the_notice_of_its_package(root, owners):
    libraries = {path: component for path, component in owners.items() if "distro=" in component["purl"]}
    assert f"{RUNTIME}/libc.so.6" in libraries
    for path, component in libraries.items():
        source = component["properties"][0]["value"]
        assert (root / DOCUMENTS / "licenses" / source / "copyright").stat().st_size > 0
        # A release may come from a machine with other versions.
        if run("dpkg-query", "-Wf", "${Version}", component["name"]) == component["version"]:
            files = map(pathlib.Path, run("dpkg-query", "--listfiles", component["name"]).splitlines())
            installed = next(file for file in files if path.endswith(f"/{file.name}"))
            assert installed.read_bytes() == (root / path[1:]).read_bytes()


def test_go_parts_are_those_that_the_registry_reports(root, inventory, owners):
    program = (root / REGISTRY[1:]).read_bytes()
    modules = {tuple(map(bytes.decode, match)) for match in re.findall(rb"\ndep\t(\S+)\t(\S+)\t", program)}
    toolchain = re.search(rb"\xff Go buildinf:.{18}.go([\d.]+)", program, re.S)[1].decode()
    parts = {(part["name"], part["version"]) for part in list_parts(inventory, owners[REGISTRY])}
    assert parts == modules | {("stdlib", f"v{toolchain}")}
    assert owners[REGISTRY]["version"] in run(root / REGISTRY[1:], "--version").split()


def test_crates_include_those_that_garage_names_in_its_messages(root, owners, crates):
    program = (root / GARAGE[1:]).read_bytes()
    named = {name.decode() for name in re.findall(rb"/build/garage-[^/]+/vendor/([\w.+-]+)/", program)}
    assert len(named) > 50
    assert named <= {f"{crate['name']}-{crate['version']}" for crate in crates}
    versions = {crate["name"]: crate["version"] for crate in crates}
    assert "lmdb" in versions and b"MDB_MAP_FULL" in program
    assert versions["std"].encode() in program
    assert f"v{owners[GARAGE]['version']}".encode() in program


def test_each_module_has_a_notice_and_none_is_under_the_gpl(root, inventory, owners):
    notices = (root / DOCUMENTS / "licenses/distribution/copyright").read_text()
    directories = set(re.findall(r"^==== (\S+)/[^/]+ ====$", notices, re.M))
    assert {part["name"] for part in list_parts(inventory, owners[REGISTRY])} - directories == {"stdlib"}
    assert not re.search(r"GNU (AFFERO |LESSER )?GENERAL PUBLIC LICENSE\s+Version", notices)


def test_each_crate_has_a_notice(root, crates):
    notices = (root / DOCUMENTS / "licenses/garage/notices").read_text()
    directories = set(re.findall(r"^==== ([^/ ]+)", notices, re.M))
    lacking = {crate["name"] for crate in crates if f"{crate['name']}-{crate['version']}" not in directories}
    assert {name for name in lacking if not name.startswith("garage_")} == {"std", "lmdb"}
    assert "The OpenLDAP Public License" in notices and "Rust's standard library" in notices


def test_incompatible_licenses_are_recognized():
    assert not can_be_combined("GPL-2.0-only", "MIT", "Apache-2.0")
    assert not can_be_combined("GPL-2.0-only", "(MIT OR ISC) AND AGPL-3.0-only")
    assert can_be_combined("GPL-2.0-only", "MIT OR Apache-2.0")


def test_no_program_links_incompatible_licenses(root, owners, crates):
    for path in sorted(path for path in owners if not path.startswith(RUNTIME)):
        components = [owners[file] for file in list_linked(root, path)] + (crates if path == GARAGE else [])
        licenses = {component["name"]: read_license(component) for component in components}
        assert can_be_combined(*licenses.values()), (path, licenses)


def scan_with_syft(program, file):
    report = run(program, "convert", "--quiet", file, "--output=json", env={"SYFT_CHECK_FOR_APP_UPDATE": "0"})
    return {artifact["purl"] for artifact in json.loads(report)["artifacts"]}


def scan_with_trivy(program, file):
    """The scan of licenses needs no database."""
    offline = ("--offline-scan", "--skip-version-check", "--disable-telemetry", f"--cache-dir={file.parent}/cache")
    report = run(program, "sbom", "--quiet", *offline, "--scanners=license", "--list-all-pkgs", "--format=json", file)
    results = json.loads(report)["Results"]
    return {package["Identifier"]["BOMRef"] for result in results for package in result.get("Packages", ())}


@pytest.mark.long
@pytest.mark.parametrize(("name", "scan"), [("syft", scan_with_syft), ("trivy", scan_with_trivy)])
def test_scanner_lists_each_component(name, scan, inventory, tmp_path):
    program = conda_forge.find(name, name) or pytest.skip(f"needs {name} or micromamba")
    (tmp_path / "inventory.cdx.json").write_text(json.dumps(inventory))
    expected = {component["purl"] for component in inventory["components"] if "purl" in component}
    assert expected - scan(program, tmp_path / "inventory.cdx.json") == set()
    return f"{len(expected)} components"
