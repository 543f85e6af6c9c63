#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Prints the CycloneDX inventory of the tree that self-contained-package has assembled.

The standard input has a line for each bundled library, with the fields of Library between tabs.
"""

import argparse
import json
import pathlib
import platform
import re
import sys
import urllib.parse
from typing import Any, NamedTuple

Component = dict[str, Any]

LIBEXEC = "/usr/lib/regha"
LICENSES = "usr/share/doc/regha/licenses"
DISTRIBUTION_MODULE = "github.com/distribution/distribution/v3"
OS_RELEASE = platform.freedesktop_os_release()
SYSTEM, SYSTEM_VERSION = OS_RELEASE["ID"], OS_RELEASE.get("VERSION_ID", "unstable")
SPDX_EXPRESSION = re.compile(r"\(?[\w.+-]+\)?( (AND|OR|WITH) \(?[\w.+-]+\)?)*")


class Library(NamedTuple):
    path: str
    package: str
    version: str
    source: str
    source_version: str
    license: str


def quote(text: str) -> str:
    return urllib.parse.quote(text, safe="/")


def make_component(kind: str, name: str, version: str, license_text: str = "", qualifiers: str = "") -> Component:
    """`kind` begins the package URL. Trivy skips the type "application", so the programs are libraries too."""
    url = f"pkg:{kind}/{quote(name)}@{quote(version)}{qualifiers}"
    component: Component = {"type": "library", "bom-ref": url, "name": name, "version": version, "purl": url}
    if SPDX_EXPRESSION.fullmatch(license_text):
        component["licenses"] = [{"expression": license_text}]
    elif license_text:
        component["licenses"] = [{"license": {"name": license_text}}]
    return component


def with_files(component: Component, *paths: str) -> Component:
    return component | {"evidence": {"occurrences": [{"location": path} for path in sorted(paths)]}}


def is_elf(path: pathlib.Path) -> bool:
    with path.open("rb") as file:
        return file.read(4) == b"\x7fELF"


def describe_regha(root: pathlib.Path, version: str) -> Component:
    """The tree still has the native package's checksums, which name regha's own files."""
    names = [line.split(maxsplit=1)[1] for line in (root / "DEBIAN/md5sums").read_text().splitlines()]
    programs = [f"/{name}" for name in names if is_elf(root / name)]
    component = make_component(f"deb/{SYSTEM}", "regha", version, "GPL-2.0-or-later")
    return with_files(component, *programs, f"{LIBEXEC}/runtime/no-openssl-config.so")


def describe_distribution(root: pathlib.Path, package_version: str) -> list[Component]:
    """The program, followed by its parts."""
    version, toolchain, *_ = package_version.split("+")
    program = make_component("golang", DISTRIBUTION_MODULE, f"v{version}", "Apache-2.0")
    modules = (root / LICENSES / "distribution/modules").read_text().splitlines()
    return [
        with_files(program, f"{LIBEXEC}/registry"),
        make_component("golang", "stdlib", toolchain.replace("go", "v"), "BSD-3-Clause"),
        *(make_component("golang", *line.split()) for line in modules),
    ]


def describe_garage(root: pathlib.Path, version: str) -> list[Component]:
    """The program, followed by its parts. Those are known only if etc/garage-package has compiled it."""
    program = with_files(make_component("cargo", "garage", version, "AGPL-3.0-only"), f"{LIBEXEC}/garage")
    contents = root / LICENSES / "garage/contents"
    lines = contents.read_text().splitlines() if contents.exists() else []
    # Trivy skips generic package URLs. It knows C libraries, such as LMDB, by their names in Conan.
    parts = (make_component(*re.sub("^generic ", "conan ", line).split(maxsplit=3)) for line in lines)
    return [program, *(part for part in parts if part["name"] != "garage")]


def describe_libraries(libraries: list[Library], architecture: str) -> list[Component]:
    """The system, followed by its packages. Debian's advisories name source packages, which each scanner reads
    from another place."""
    components: list[Component] = [
        {"type": "operating-system", "bom-ref": SYSTEM, "name": SYSTEM, "version": SYSTEM_VERSION}
    ]
    for package, library in sorted({library.package: library for library in libraries}.items()):
        upstream = quote(f"{library.source}@{library.source_version}")
        qualifiers = f"?arch={architecture}&distro={SYSTEM}-{SYSTEM_VERSION}&upstream={upstream}"
        component = make_component(f"deb/{SYSTEM}", package, library.version, library.license, qualifiers)
        component["properties"] = [
            {"name": "aquasecurity:trivy:SrcName", "value": library.source},
            {"name": "aquasecurity:trivy:SrcVersion", "value": library.source_version},
        ]
        components.append(with_files(component, *(other.path for other in libraries if other.package == package)))
    return components


def make_dependency(whole: Component, *parts: Component) -> dict[str, Any]:
    return {"ref": whole["bom-ref"], "dependsOn": [part["bom-ref"] for part in parts]}


def make_inventory(options: argparse.Namespace, libraries: list[Library]) -> dict[str, Any]:
    """It has no time or serial number, so that two builds give the same file."""
    package = {"type": "application", "bom-ref": "package", "name": "regha", "version": options.regha}
    garage = describe_garage(options.root, options.garage)
    groups = [
        [describe_regha(options.root, options.regha)],
        describe_distribution(options.root, options.distribution),
        garage,
        describe_libraries(libraries, options.architecture),
    ]
    is_complete = len(garage) > 1
    if not is_complete:
        print(f"inventory: warning: the package of Garage {options.garage} does not list its crates", file=sys.stderr)
    return {
        "bomFormat": "CycloneDX",
        "specVersion": "1.5",
        "version": 1,
        "metadata": {"component": package},
        "components": [component for group in groups for component in group],
        "dependencies": [
            make_dependency(package, *(group[0] for group in groups)),
            *(make_dependency(*group) for group in groups),
        ],
        "compositions": [{"aggregate": "complete" if is_complete else "incomplete", "dependencies": ["package"]}],
    }


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("root", type=pathlib.Path)
    parser.add_argument("architecture")
    for name in ("regha", "garage", "distribution"):
        parser.add_argument(name, help="the version of that package")
    options = parser.parse_args()
    libraries = [Library(*line.rstrip("\n").split("\t")) for line in sys.stdin]
    print(json.dumps(make_inventory(options, libraries), indent=1))


if __name__ == "__main__":
    main()
