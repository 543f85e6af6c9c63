# SPDX-License-Identifier: GPL-2.0-or-later
"""etc/garage-package packages a program only if it has the expected checksum: garage_package_test.py TREE

The programs here are stand-ins. tests/boot/first_pull_garage_test.py packages and installs the real Garage.
"""

import functools
import hashlib
import http.server
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import threading
import unittest

SCRIPT = pathlib.Path(sys.argv.pop(1), "etc/garage-package").resolve()
GARAGE = """#!/bin/sh
touch "$HAS_RUN"
printf '{\\n  "info": {\\n    "version": "v2.3.1"\\n  }\\n}\\n'
"""
STAND_INS = {
    "micromamba": """while [ "$1" != --prefix ]; do shift; done; mkdir -p "$2/bin" "$2/conda-meta"
        touch "$2/conda-meta/garage-2.json"; cp "$(dirname "$0")/download" "$2/bin/garage" """,
    "cargo": """[ "$1" = info ] || touch "$HAS_RUN"; cache=$HOME/.cargo/registry/cache/index; mkdir -p "$cache"
        cp "$(dirname "$0")/download" "$cache/garage-${4#*@}.crate" """,
    "dpkg": 'if [ "$1" = --print-architecture ]; then echo "$ARCHITECTURE"; else exec /usr/bin/dpkg "$@"; fi',
    "rustc": 'echo "rustc $RUST (a stand-in)"',
    **dict.fromkeys(("dpkg-shlibdeps", "pkg-config"), ""),
}


def sha256(text):
    return hashlib.sha256(text.encode()).hexdigest()


def find_toolchain():
    """The directory of a real cargo that has the command `info`, or None."""
    if subprocess.run("cargo info --help", shell=True, capture_output=True, check=False).returncode != 0:
        return None
    return pathlib.Path(subprocess.check_output(["rustc", "--print", "sysroot"], text=True).strip(), "bin")


def write_files(directory, files):
    for name, text in files.items():
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).write_text(text)


def fill_mirror(directory, url):
    """Writes a sparse registry with a tiny crate named garage. Returns the crate's checksum."""
    package = 'name = "garage"\nversion = "2.5.0"\n'
    source = {
        "Cargo.toml": f"[package]\n{package}[features]\nsystem-libs = []\nlmdb = []\nsqlite = []\nmetrics = []\n",
        "Cargo.lock": f"version = 3\n[[package]]\n{package}",
        "src/main.rs": r'fn main() { println!("    \"version\": \"v2.5.0\""); }',
    }
    write_files(directory / "garage-2.5.0", source)
    archive = pathlib.Path(shutil.make_archive(directory / "garage", "gztar", directory, "garage-2.5.0"))
    checksum = hashlib.sha256(archive.read_bytes()).hexdigest()
    entry = {"name": "garage", "vers": "2.5.0", "deps": [], "features": {}, "cksum": checksum}
    config = {"dl": url + "{crate}.tar.gz"}
    write_files(directory, {"config.json": json.dumps(config), "ga/ra/garage": json.dumps(entry)})
    return checksum


class GaragePackage(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory(prefix="regha garage ")
        self.addCleanup(directory.cleanup)
        self.inputs = pathlib.Path(directory.name)
        self.output, self.program, self.has_run = (self.inputs / name for name in ("output", "download", "has-run"))
        self.script = SCRIPT
        self.output.mkdir()
        self.program.write_text(GARAGE)
        for name, body in STAND_INS.items():
            (self.inputs / name).write_text(f"#!/bin/sh\n{body}\n")
            (self.inputs / name).chmod(0o755)
        self.machine = {"ARCHITECTURE": "amd64", "RUST": "1.100.0", "HOME": self.inputs}

    def run_script(self, *arguments, terminal=None):
        environment = {"PATH": f"{self.inputs}:/usr/bin:/bin", "HAS_RUN": self.has_run, **self.machine}
        return subprocess.run(
            [self.script, *arguments],
            cwd=self.output,
            env=environment,
            umask=0o077,
            stdin=terminal,
            stdout=subprocess.PIPE,
            stderr=terminal or subprocess.PIPE,
            text=True,
            check=False,
        )

    def assert_refused(self, arguments, message):
        done = self.run_script(*arguments)
        self.assertNotEqual(done.returncode, 0)
        self.assertRegex(done.stderr, message)
        self.assertEqual(list(self.output.iterdir()), [])
        self.assertFalse(self.has_run.exists(), "an unverified program has run")

    def test_package_has_only_the_program_and_its_license_notice(self):
        done = self.run_script(self.program, sha256(GARAGE).upper())
        self.assertEqual(done.returncode, 0, done.stderr)
        (package,) = self.output.iterdir()
        self.assertRegex(package.name, r"^garage_2\.3\.1_\w+\.deb$")
        self.assertEqual(done.stdout, package.name + "\n")
        root = self.inputs / "root"
        subprocess.run(["dpkg-deb", "--raw-extract", package, root], check=True)
        files = {str(path.relative_to(root)) for path in root.rglob("*") if path.is_file()}
        self.assertEqual(
            files, {"DEBIAN/control", "DEBIAN/md5sums", "usr/bin/garage", "usr/share/doc/garage/copyright"}
        )
        self.assertEqual((root / "usr/bin/garage").read_text(), GARAGE)
        self.assertIn("Affero", (root / "usr/share/doc/garage/copyright").read_text())
        listing = subprocess.check_output(["dpkg-deb", "--contents", package], text=True)
        self.assertRegex(listing, r"-rwxr-xr-x root/root .* \./usr/bin/garage\n")

    def test_wrong_checksum_is_refused(self):
        self.assert_refused([self.program, sha256("other")], f"wrong checksum: .*{sha256(GARAGE)}")

    def test_program_without_a_checksum_must_be_the_pinned_one(self):
        self.assert_refused([self.program], "wrong checksum")

    def test_downloads_must_be_the_pinned_ones(self):
        self.assert_refused(["--prebuilt"], "wrong checksum: .*/conda/bin/garage")
        self.assert_refused(["--crate"], "wrong checksum: the crate")

    def test_failed_download_names_its_source(self):
        self.program.unlink()
        self.assert_refused([], "micromamba cannot fetch garage=")
        self.assert_refused(["--crate"], "cargo cannot download the crate")

    @unittest.skipIf(pathlib.Path("/usr/bin/micromamba").exists(), "micromamba cannot be hidden")
    def test_machine_without_micromamba_gets_the_crate(self):
        (self.inputs / "micromamba").unlink()
        self.assert_refused([], "wrong checksum: the crate")
        self.assert_refused(["--prebuilt"], "micromamba is not installed")

    def serve(self, directory):
        handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=directory)
        server = http.server.HTTPServer(("127.0.0.1", 0), handler)
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return f"http://127.0.0.1:{server.server_port}/"

    def test_crate_comes_from_cargos_mirror(self):
        toolchain = find_toolchain() or self.skipTest("no recent cargo is installed")
        (self.inputs / "cargo").unlink()
        (self.inputs / "cargo").symlink_to(toolchain / "cargo")
        url = self.serve(self.inputs / "mirror")
        checksum = fill_mirror(self.inputs / "mirror", url)
        self.script = pathlib.Path(shutil.copy(SCRIPT, self.inputs))
        self.script.write_text(re.sub(r"(?<=\nCRATE_SHA256=)\w+", checksum, SCRIPT.read_text()))
        files = {
            "config.toml": f'source.crates-io.replace-with = "company"\nsource.company.registry = "sparse+{url}"\n',
            "registry/cache/0-former/garage-2.5.0.crate": "damaged",
            "registry/cache/z-former/garage-2.5.0.crate": "damaged",
        }
        write_files(self.inputs / "cargo home", files)
        self.machine |= {"CARGO_HOME": self.inputs / "cargo home", "RUSTC": toolchain / "rustc"}
        # Any request past the mirror fails on loopback.
        self.machine["https_proxy"] = url
        done = self.run_script("--crate")
        self.assertEqual(done.stdout, "garage_2.5.0_amd64.deb\n", done.stderr)

    def test_unattended_build_warns_unless_it_names_the_source(self):
        self.assert_refused([], "(?s)full disk.*warning: using prebuilt.*/conda/bin/garage")
        for option in ("--prebuilt", "--build-depends"):
            self.assertNotIn("warning", self.run_script(option).stderr)

    def test_terminal_gets_a_question(self):
        for typed, expected in ((b"\n", (0, "crate\n")), (b"y\n prebuilt\n", (0, "prebuilt\n")), (b"\x04", (1, ""))):
            keyboard, terminal = os.openpty()
            self.addCleanup(os.close, keyboard)
            self.addCleanup(os.close, terminal)
            os.write(keyboard, typed)
            done = self.run_script("--choose", terminal=terminal)
            self.assertEqual((done.returncode, done.stdout), expected)

    def test_arm64_gets_the_crate(self):
        self.machine["ARCHITECTURE"] = "arm64"
        self.assert_refused([], "wrong checksum: the crate")
        self.assert_refused(["--prebuilt"], "no prebuilt Garage is pinned for arm64")

    def test_debians_rust_is_needed_only_without_a_recent_one(self):
        self.assertRegex(self.run_script("--build-depends", "--crate").stdout, "^(?!.*cargo).*libsodium-dev")
        self.machine["RUST"] = "1.63.0"
        self.assert_refused(["--crate"], "Rust .* is not installed; run: apt satisfy '.*cargo-web")

    def test_malformed_arguments_are_refused(self):
        self.assert_refused([self.program, ""], "64 hexadecimal digits")
        self.assert_refused([self.program, sha256(GARAGE)[:12]], "64 hexadecimal digits")
        self.assert_refused([self.inputs / "missing", sha256(GARAGE)], "is not a file")
        self.assert_refused(["--force"], "usage")

    def test_other_program_is_refused(self):
        self.program.write_text("#!/bin/sh\n")
        self.assert_refused([self.program, sha256("#!/bin/sh\n")], "not Garage 2")


unittest.main()
