# SPDX-License-Identifier: GPL-2.0-or-later
"""etc/garage-package patches and packages only what has the expected checksum.

The programs here are stand-ins. tests/boot/first_pull_garage_test.py packages and installs the real Garage.
"""

import functools
import hashlib
import http.server
import json
import pathlib
import re
import shutil
import subprocess
import tarfile
import tempfile
import threading
import unittest

import pytest

from paths import ROOT

pytestmark = [pytest.mark.slow, pytest.mark.plain]

SCRIPT = ROOT / "etc/garage-package"
GARAGE = """#!/bin/sh
touch "$HAS_RUN"
printf '{\\n  "info": {\\n    "version": "v2.3.1"\\n  }\\n}\\n'
"""
LINKED = r"""#include <sodium.h>
int main(void) { return sodium_init() < 0 || puts("    \"version\": \"v2.3.1\"") < 0; }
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
# A tiny Garage, which prints the text of a library that a patch edits.
MAIN = r"""fn main() {
    println!("garage {} [{}]", env!("GIT_VERSION"), garage_table::TEXT.concat());
    println!("    \"version\": \"v2.5.0\"");
    println!("{}", other::FILE);
}"""
LIBRARY = 'pub const TEXT: &[&str] = &[\n"a",\n"b",\n"c",\n];\n'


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


def publish_crate(mirror, name, files, version="2.5.0"):
    """Returns the crate's checksum."""
    write_files(mirror / f"{name}-{version}", files)
    archive = pathlib.Path(shutil.make_archive(mirror / f"{name}-{version}", "gztar", mirror, f"{name}-{version}"))
    checksum = hashlib.sha256(archive.read_bytes()).hexdigest()
    entry = {"name": name, "vers": version, "deps": [], "features": {}, "cksum": checksum}
    index = mirror / name[:2] / name[2:4] / name
    index.parent.mkdir(parents=True, exist_ok=True)
    with index.open("a") as file:
        print(json.dumps(entry), file=file)
    return checksum


def publish_other(mirror, version):
    """A crate of another project. Returns its checksum."""
    manifest = f'[package]\nname = "other"\nversion = "{version}"\nlicense = "MIT/Zlib"\n'
    files = {"Cargo.toml": manifest, "src/lib.rs": "pub const FILE: &str = file!();", "LICENSE-MIT": "Its notice\n"}
    return publish_crate(mirror, "other", files, version)


def fill_mirror(mirror, url):
    """Writes a sparse registry with the tiny Garage. Returns the checksum of the crate garage."""
    garage, table = (f'name = "{name}"\nversion = "2.5.0"\n' for name in ("garage", "garage_table"))
    checksum = publish_crate(mirror, "garage_table", {"Cargo.toml": f"[package]\n{table}", "src/lib.rs": LIBRARY})
    features = "".join(f"{name} = []\n" for name in ("system-libs", "lmdb", "sqlite", "metrics"))
    origin = 'source = "registry+https://github.com/rust-lang/crates.io-index"\nchecksum = "{}"\n'.format
    files = {
        "Cargo.toml": f'[package]\n{garage}[dependencies]\ngarage_table = "2.5.0"\nother = "1"\n[features]\n{features}',
        "Cargo.lock": f'version = 3\n[[package]]\n{garage}dependencies = ["garage_table", "other"]\n\n'
        f"[[package]]\n{table}{origin(checksum)}\n"
        f'[[package]]\nname = "other"\nversion = "1.1.0"\n{origin(publish_other(mirror, "1.1.0"))}',
        "src/main.rs": MAIN,
    }
    write_files(mirror, {"config.json": json.dumps({"dl": url + "{crate}-{version}.tar.gz"})})
    return publish_crate(mirror, "garage", files)


def make_patch(original, edits):
    return f"Date: 2026-01-02\nSubject: Edit the text\n\nFile: garage_table/src/lib.rs {sha256(original)}\n{edits}"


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

    def run_script(self, *arguments):
        environment = {"PATH": f"{self.inputs}:/usr/bin:/bin", "HAS_RUN": self.has_run, **self.machine}
        return subprocess.run(
            [self.script, *arguments],
            cwd=self.output,
            env=environment,
            umask=0o077,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            check=False,
        )

    def assert_refused(self, arguments, message):
        done = self.run_script(*arguments)
        self.assertNotEqual(done.returncode, 0)
        self.assertRegex(done.stderr, message)
        self.assertEqual(list(self.output.iterdir()), [])
        self.assertFalse(self.has_run.exists(), "an unverified program has run")

    def read_depends(self):
        (package,) = self.output.iterdir()
        return subprocess.check_output(["dpkg-deb", "--field", package, "Depends"], text=True)

    @pytest.mark.needs("dpkg-shlibdeps")
    def test_package_depends_on_the_libraries_of_the_program(self):
        (self.inputs / "dpkg-shlibdeps").unlink()
        self.machine["ARCHITECTURE"] = subprocess.check_output(["dpkg", "--print-architecture"], text=True).strip()
        libraries = "-Wl,--no-as-needed", "-lsodium", "-lgcc_s"
        subprocess.run(["cc", "-o", self.program, "-x", "c", "-", *libraries], input=LINKED, text=True, check=True)
        done = self.run_script(self.program, hashlib.sha256(self.program.read_bytes()).hexdigest())
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertNotIn("libraries", done.stderr)
        self.assertIn("libsodium", self.read_depends())

    def test_unknown_libraries_are_only_a_warning(self):
        (self.inputs / "dpkg-shlibdeps").write_text("#!/bin/sh\nexit 127\n")
        done = self.run_script(self.program, sha256(GARAGE))
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("install them on each node", done.stderr)
        self.assertEqual(self.read_depends(), "libc6, libgcc-s1\n")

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
        self.assert_refused(["--prebuilt"], "micromamba cannot fetch garage=")
        self.assert_refused(["--crate"], "cargo cannot download the crate")

    def test_machine_without_micromamba_gets_the_crate(self):
        (self.inputs / "micromamba").unlink()
        programs = self.inputs / "bin"
        programs.mkdir()
        for program in pathlib.Path("/usr/bin").iterdir():
            if program.name != "micromamba":
                (programs / program.name).symlink_to(program)
        self.machine["PATH"] = f"{self.inputs}:{programs}"
        self.assert_refused([], "wrong checksum: the crate")
        self.assert_refused(["--prebuilt"], "micromamba is not installed")

    def serve(self, directory):
        handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=directory)
        server = http.server.HTTPServer(("127.0.0.1", 0), handler)
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return f"http://127.0.0.1:{server.server_port}/"

    def use_mirror(self, *patches):
        """The real cargo gets the tiny Garage from a mirror, and a copy of the script has these patches."""
        toolchain = find_toolchain() or self.skipTest("no recent cargo is installed")
        (self.inputs / "cargo").unlink()
        (self.inputs / "cargo").symlink_to(toolchain / "cargo")
        url = self.serve(self.inputs / "mirror")
        checksum = fill_mirror(self.inputs / "mirror", url)
        self.script = pathlib.Path(shutil.copy(SCRIPT, self.inputs))
        self.script.write_text(re.sub(r"(?<=\nCRATE_SHA256=)\w+", checksum, SCRIPT.read_text()))
        write_files(self.inputs, {f"garage-patches/{number}.edits": text for number, text in enumerate(patches)})
        for name in ("collect-notices", "dependency-updates", "list-updates", "make-archive", "update-crates"):
            shutil.copy(SCRIPT.with_name(name), self.inputs)
        for name in ("apply", "apply.awk", "LICENSE"):
            shutil.copy(SCRIPT.with_name("garage-patches") / name, self.inputs / "garage-patches")
        files = {
            "config.toml": f'source.crates-io.replace-with = "company"\nsource.company.registry = "sparse+{url}"\n',
            "registry/cache/0-former/garage-2.5.0.crate": "damaged",
            "registry/cache/z-former/garage-2.5.0.crate": "damaged",
        }
        write_files(self.inputs / "cargo home", files)
        self.machine |= {"CARGO_HOME": self.inputs / "cargo home", "RUSTC": toolchain / "rustc"}
        # Any request past the mirror fails on loopback.
        self.machine["https_proxy"] = url

    def build(self, source, version):
        """Returns the first line that the packaged program prints, and the copyright file."""
        done = self.run_script(source)
        self.assertEqual(done.stdout, f"garage_{version}_amd64.deb\n", done.stderr)
        package, root = self.output / done.stdout.strip(), self.inputs / "root"
        self.assertEqual(set(self.output.iterdir()), {package, self.output / f"garage_{version}.tar.gz"})
        self.assertEqual(subprocess.check_output(["dpkg-deb", "-f", package, "Version"], text=True), version + "\n")
        subprocess.run(["dpkg-deb", "--extract", package, root], check=True)
        output = subprocess.check_output(root / "usr/bin/garage", text=True)
        return output.splitlines()[0], (root / "usr/share/doc/garage/copyright").read_text()

    def compile_source_archive(self, version):
        """Follows the archive's instructions without the mirror. Returns what the program prints."""
        with tarfile.open(self.output / f"garage_{version}.tar.gz") as archive:
            archive.extractall(self.inputs)
        tree = self.inputs / f"garage-{version}"
        self.assertIn("GNU AFFERO GENERAL PUBLIC LICENSE", (tree / "LICENSE").read_text())
        command = (tree / "BUILDING").read_text().splitlines()[-1] + " --offline --quiet && target/release/garage"
        environment = {"PATH": f"{find_toolchain()}:/usr/bin:/bin", "HOME": tree}
        return subprocess.check_output(command, shell=True, cwd=tree, env=environment, text=True)

    def test_patches_apply_in_order_and_are_named(self):
        edited = LIBRARY.replace('"a",\n"b",\n', '"x",\n')
        self.use_mirror(make_patch(LIBRARY, 'd2 2\na3 1\n"x",\n'), make_patch(edited, 'a3 2\n"\\\\",\n"d1 1",\n'))
        version = "2.5.0" + re.search(r"^PATCHED_SUFFIX=(.*)", SCRIPT.read_text(), re.M)[1]
        line, notice = self.build("--crate", version)
        self.assertEqual(line, f"garage v{version} [xc\\d1 1]")
        self.assertIn("- 2026-01-02: Edit the text", notice)
        self.assertIn(f"garage_{version}.tar.gz", notice)
        self.assertIn(line, self.compile_source_archive(version))

    def test_raised_crate_is_built_listed_and_gives_a_higher_version(self):
        self.use_mirror(make_patch(LIBRARY, "d2 1\n"))
        before = self.run_script("--version").stdout.strip()
        checksum = publish_other(self.inputs / "mirror", "1.2.0")
        publish_other(self.inputs / "mirror", "1.3.0")
        (self.inputs / "dependency-updates").write_text(f"go a.test/b v1.0.0\r\ncrate other 1.2.0 {checksum} # why\r\n")
        self.build("--crate", f"{before}.1")
        documents = self.inputs / "root/usr/share/doc/garage"
        self.assertIn("cargo other 1.2.0 MIT OR Zlib\n", (documents / "contents").read_text())
        self.assertIn("other-1.2.0/LICENSE-MIT ====\n\nIts notice", (documents / "notices").read_text())
        self.assertIn(b"/other-1.2.0/", (self.inputs / "root/usr/bin/garage").read_bytes())

    def test_wrong_update_is_refused(self):
        self.use_mirror(make_patch(LIBRARY, "d2 1\n"))
        older, newer = (publish_other(self.inputs / "mirror", version) for version in ("1.0.0", "1.2.0"))
        for line, message in (
            ("crate other 1.2.0", f"needs these lines:\ncrate other 1.2.0 {newer}"),
            (f"crate other 1.2.0 {older}", "needs these lines"),
            (f"crate other 1.0.0 {older}", "would lower other from 1.1.0 to 1.0.0"),
            ("crate other 1.9.0", "cannot raise other"),
            ("crate unused 1.0.0", "cannot raise unused"),
            ("other 1.2.0", "dependency-updates:1: expected"),
        ):
            (self.inputs / "dependency-updates").write_text(line)
            self.assert_refused(["--crate"], message)

    def test_two_builds_are_identical(self):
        self.use_mirror(make_patch(LIBRARY, "d2 1\n"))
        self.machine["SOURCE_DATE_EPOCH"] = "1000000000"
        results = []
        for name in ("first", "second"):
            self.output = self.inputs / name
            self.output.mkdir()
            self.run_script("--crate").check_returncode()
            results.append({path.name: hashlib.sha256(path.read_bytes()).hexdigest() for path in self.output.iterdir()})
        self.assertEqual(*results)

    def test_plain_crate_is_not_patched(self):
        self.use_mirror(make_patch(LIBRARY, "d2 1\n"))
        line, notice = self.build("--plain-crate", "2.5.0")
        self.assertEqual(line, "garage v2.5.0 [abc]")
        self.assertNotIn("modified", notice)
        self.assertIn(line, self.compile_source_archive("2.5.0"))

    def test_patch_that_does_not_fit_is_refused(self):
        self.use_mirror("")
        for patch, message in (
            (make_patch("another release", "d2 1\n"), "wrong checksum: garage_table/src/lib.rs, which .*0.edits"),
            (make_patch(LIBRARY, "d2 1\n").replace("lib.rs", "gone.rs"), "gone.rs, which does not exist"),
            (make_patch(LIBRARY, "d5 2\n"), "has no line 6"),
            (make_patch(LIBRARY, "a2 2\none\n"), "the last edit is incomplete"),
            (make_patch(LIBRARY, "a2 1\none\ntwo\n"), "line 7 is not an edit"),
            ("Subject: Nothing\n", "edits no file"),
        ):
            write_files(self.inputs, {"garage-patches/0.edits": patch})
            self.assert_refused(["--crate"], message)

    def test_default_is_the_crate_also_with_micromamba(self):
        self.assert_refused([], "wrong checksum: the crate")

    def test_arm64_has_no_prebuilt_garage(self):
        self.machine["ARCHITECTURE"] = "arm64"
        self.assert_refused(["--prebuilt"], "no prebuilt Garage is pinned for arm64")

    def test_debians_rust_is_needed_only_without_a_recent_one(self):
        self.assertRegex(self.run_script("--build-depends", "--crate").stdout, "^(?!.*cargo).*libsodium-dev")
        self.machine["RUST"] = "1.63.0"
        self.assert_refused(["--crate"], "Rust .* is not installed; run: apt satisfy '.*cargo-web")

    def test_versioned_rust_replaces_an_old_default(self):
        self.machine["RUST"] = "1.75.0"
        self.assertIn("| cargo-1.89", self.run_script("--build-depends", "--crate").stdout)
        for name, body in (("rustc-1.89", "echo rustc 1.89.0"), ("cargo-1.89", 'echo "with $RUSTC" >&2; exit 1')):
            (self.inputs / name).write_text(f"#!/bin/sh\n{body}\n")
            (self.inputs / name).chmod(0o755)
        self.assertNotIn("cargo", self.run_script("--build-depends", "--crate").stdout)
        self.assert_refused(["--crate"], "with rustc-1.89\n.*cargo cannot download")

    def test_malformed_arguments_are_refused(self):
        self.assert_refused([self.program, ""], "64 hexadecimal digits")
        self.assert_refused([self.program, sha256(GARAGE)[:12]], "64 hexadecimal digits")
        self.assert_refused([self.inputs / "missing", sha256(GARAGE)], "is not a file")
        self.assert_refused(["--force"], "usage")

    def test_other_program_is_refused(self):
        self.program.write_text("#!/bin/sh\n")
        self.assert_refused([self.program, sha256("#!/bin/sh\n")], "not Garage 2")
