# SPDX-License-Identifier: GPL-2.0-or-later
"""The registries of the lab, and their configuration on the object store, as an operator would write it."""
import contextlib
import fcntl
import hashlib
import os
import pathlib
import shutil
import subprocess
import tempfile

import golang
import minio
from lab import say
from paths import ROOT
from waiting import LabError

PATH = "/etc/docker/registry/config.yml"
PROGRAMS = {2: "/usr/bin/docker-registry", 3: "/usr/lib/regha/registry"}  # on a node, by major version
PACKAGE_SCRIPT = ROOT / "etc/distribution-package"
MAIN_PACKAGE = ROOT / "registry-launcher/registry"


def cache_directory(is_quick=False):
    """Has the script's output, and the unpacked package in root/. Any other input gets another directory."""
    sources = sorted(path for path in MAIN_PACKAGE.glob("*.go") if not path.name.endswith("_test.go"))
    others = (ROOT / "etc" / name for name in ("registry-user", "dependency-updates", "collect-notices", "make-archive"))
    inputs = b"".join(path.read_bytes() for path in (PACKAGE_SCRIPT, *others, *sources))
    return golang.FOLDER / f"distribution-{hashlib.sha256(inputs).hexdigest()[:12]}{'-quick' * is_quick}"


def go_environment():
    go = golang.find()
    if not go:
        raise LabError("Distribution 3 needs Go, which is not in PATH and could not be downloaded")
    return {**os.environ, "PATH": f"{os.path.dirname(go)}:{os.environ['PATH']}"}


def make_package(directory, is_quick):
    say("packaging Distribution 3: some minutes, once")
    command = [PACKAGE_SCRIPT, "--quick"] if is_quick else [PACKAGE_SCRIPT]
    done = subprocess.run(command, cwd=directory, env=go_environment(), capture_output=True, text=True)
    if done.returncode != 0:
        raise LabError(f"etc/distribution-package failed: {done.stderr.strip()[-400:]}")
    subprocess.run(["dpkg-deb", "--extract", done.stdout.strip(), "root"], cwd=directory, check=True)


def fill_cache(is_quick):
    if os.geteuid() != 0:
        raise LabError(f"Distribution 3 is not in {golang.FOLDER}, and only root can put it there")
    golang.FOLDER.mkdir(parents=True, exist_ok=True)
    with open(golang.FOLDER / "distribution.lock", "w") as lock, tempfile.TemporaryDirectory(dir=golang.FOLDER) as work:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not cache_directory(is_quick).exists():
            output = pathlib.Path(work, "output")
            output.mkdir()
            make_package(output, is_quick)
            output.rename(cache_directory(is_quick))


def package():
    """The .deb file of Distribution 3 that users get, which is built once. Its source archive is beside it.

    Until that file exists, REGHA_DISTRIBUTION=any selects the script's quick build.
    """
    is_quick = os.environ.get("REGHA_DISTRIBUTION") == "any" and not cache_directory().exists()
    if not cache_directory(is_quick).exists():
        fill_cache(is_quick)
    return next(cache_directory(is_quick).glob("*.deb"))


def check_main_package():
    with tempfile.TemporaryDirectory() as directory:
        subprocess.run([PACKAGE_SCRIPT, "--check"], cwd=directory, env=go_environment(), check=True)


@contextlib.contextmanager
def source_tree():
    """The package's source archive, unpacked."""
    with tempfile.TemporaryDirectory(dir=golang.FOLDER) as tree:
        subprocess.run(["tar", "-xf", next(package().parent.glob("*.tar.gz")), "--strip-components=1"], cwd=tree, check=True)
        yield pathlib.Path(tree)


def compile_tree(tree, *main_package):
    subprocess.run(["sh", "build.sh", "program", *main_package], cwd=tree, env=go_environment(), check=True)
    return tree / "program"


def stock_program():
    """Upstream's program with the same pins, which is built once."""
    pins = package().name.split("_")[1].partition("+regha")[0]
    path = golang.FOLDER / f"stock-distribution-{pins}/registry"
    if not path.exists():
        path.parent.mkdir(exist_ok=True)
        with source_tree() as tree:
            compile_tree(tree, "./cmd/registry").rename(path)
    return str(path)


def selected_version():
    text = os.environ.get("REGHA_LAB_REGISTRY") or "3"
    if text not in map(str, PROGRAMS):
        raise LabError(f"REGHA_LAB_REGISTRY={text} is neither 2 nor 3")
    return int(text)


def find_without_building(version):
    """The path of a version's program on this host, or None."""
    if version == 2:
        return shutil.which(PROGRAMS[2])
    complete, quick = (shutil.which(f"{cache_directory(is_quick)}/root{PROGRAMS[3]}") for is_quick in (False, True))
    return complete or quick


def program(version=None):
    """The path of a version's program on this host; by default, of the selected one."""
    if (version or selected_version()) == 2:
        return PROGRAMS[2]
    return f"{package().parent}/root{PROGRAMS[3]}"


class Registry:
    """The registry of a node: Distribution 3, or Debian's 2.8 if `version` or REGHA_LAB_REGISTRY is 2."""

    default_mode = None

    def __init__(self, version=None):
        self.version = version or selected_version()
        self.path = PROGRAMS[self.version]
        self.process = os.path.basename(self.path)
        self.required_keys = f'require_login = false; command = ( "{self.path}", "serve", "{{bundle}}/registry.yml" ); '

    @property
    def keys(self):
        """What regha.conf says of it beyond its configuration file; REGHA_LAB_MODE=active-active runs it everywhere."""
        name = os.environ.get("REGHA_LAB_MODE", self.default_mode)
        return (f'mode = "{name}"; ' if name else "") + self.required_keys

    def mounts(self):
        """Those that give a Machine the program at `path`, where the host has no mount point."""
        return [["overlay", f"{package().parent}/root/usr/lib", "/usr/lib"]] if self.version == 3 else []


class InstalledRegistry(Registry):
    """The registry on a host that already has its program at `path`, such as the emulator."""

    def mounts(self):
        return []


def configuration(endpoint="http://127.0.0.1:9000"):
    return f"""\
version: 0.1
log:
  level: warn
  accesslog:
    disabled: true
storage:
  s3:
    region: us-east-1
    regionendpoint: {endpoint}
    bucket: {minio.BUCKET}
    accesskey: {minio.USER}
    secretkey: {minio.PASSWORD}
    secure: false
    v4auth: true
    forcepathstyle: true
  redirect:
    disable: true
  delete:
    enabled: true
http:
  addr: :5000
  draintimeout: 5s
  headers:
    X-Content-Type-Options: [nosniff]
"""
