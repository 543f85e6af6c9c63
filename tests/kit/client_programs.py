# SPDX-License-Identifier: GPL-2.0-or-later
"""Today's releases of containerd, BuildKit, crane and the kubelet, built or fetched once into the lab's cache."""
import hashlib
import os
import pathlib
import shutil
import tempfile
import unittest

import conda_forge
import golang
from lab import say

# module, version, programs, build tags, and the directory of the programs if it is not cmd
CONTAINERD = ("github.com/containerd/containerd/v2", "v2.4.4", ("containerd", "containerd-shim-runc-v2", "ctr"),
              "no_btrfs,no_devmapper,no_zfs,no_tracing")
BUILDKIT = ("github.com/moby/buildkit", "v0.35.1", ("buildkitd", "buildctl"), "")
TOKEN_SERVER = ("github.com/docker/distribution", "v2.8.3+incompatible", ("token-server",), "", "contrib")


def build(module, version, programs, tags, parent="cmd"):
    """The directory of the programs. `go install` refuses modules that replace others, so one requires them."""
    directory = golang.FOLDER / f"{programs[0]}-{version}"
    if not all((directory / program).exists() for program in programs):
        say(f"building {module}@{version}: some minutes, once")
        packages = [f"{module}/{parent}/{program}" for program in programs]
        with tempfile.TemporaryDirectory() as work:
            for words in (("mod", "init", "clients"), ("get", f"{module}@{version}"),
                          ("build", "-mod=mod", "-tags", tags, "-ldflags", "-s -w", "-o", f"{directory}/", *packages)):
                golang.run(work, *words)
    return directory


def build_containerd_client():
    """The program of the directory containerd_client."""
    sources = sorted(pathlib.Path(__file__).with_name("containerd_client").glob("*.go"))
    checksum = hashlib.sha256(b"".join(source.read_bytes() for source in sources)).hexdigest()
    program = golang.FOLDER / f"containerd_client-{CONTAINERD[1]}-{checksum[:12]}"
    if not program.exists():
        say("building containerd's registry client, once")
        with tempfile.TemporaryDirectory() as work:
            for source in sources:
                shutil.copy(source, work)
            golang.run(work, "mod", "init", "containerd_client")
            golang.run(work, "get", "@".join(CONTAINERD[:2]))
            golang.run(work, "vet", "-mod=mod")
            golang.run(work, "build", "-mod=mod", "-o", program)
    return program


def find_crane():
    """The directory of crane. tests/check needs it, also without micromamba."""
    source = f"github.com/google/go-containerregistry/cmd/crane@v{conda_forge.VERSIONS['crane']}"
    # With the flags of `distribution-package --quick`, both builds share Go's compiled library.
    options = ["-gcflags=all=-l -dwarf=false"] if os.environ.get("REGHA_DISTRIBUTION") == "any" else []
    path = conda_forge.find("crane", "crane") or golang.build("crane", source, *options)
    if not path:
        raise unittest.SkipTest("crane is not in PATH, and could be neither fetched nor built")
    return pathlib.Path(path).parent


def fetch(package, program):
    """The directory of a program from conda-forge."""
    path = conda_forge.find(package, program)
    if not path:
        raise unittest.SkipTest(f"{program} is not in PATH, and micromamba could not install {package}")
    return pathlib.Path(path).parent
