# SPDX-License-Identifier: GPL-2.0-or-later
"""An off-by-one that somebody plants in the decoder of packets, compiled as this build compiles it, is found by its
fuzz target within a minute of computing. REGHA_BUILD must be a build of the preset fuzz."""
import json
import pathlib
import shlex
import subprocess
import tempfile

import pytest

from paths import ROOT

pytestmark = pytest.mark.slow

WITHIN_S = 60
DECODER = ROOT / "vrrp/protocol/packet.c"
SOURCES = ("tests/fuzz/vrrp_packet_fuzz.c", "vrrp/message.c", "supervisord/base/net/address.c", "supervisord/base/ipc/wire.c")
FLAGS = ("-std=c23", "-D_GNU_SOURCE", "-g", "-O1", "-fsanitize=fuzzer,address,undefined", "-fno-sanitize-recover=all")

# What is right, and the same one off.
PLANTS = {
    "a password one byte further": ("bytes + datagram->length_bytes - VRRP_PARAMS_PASSWORD_BYTES,",
                                    "bytes + datagram->length_bytes - VRRP_PARAMS_PASSWORD_BYTES + 1,"),
    "one byte too few for the addresses": ("if (datagram->length_bytes !=\n", "if (datagram->length_bytes + 1 <\n"),
    "one byte more than arrived": ("total_bytes > length_bytes", "total_bytes > length_bytes + 1"),
    "one address more than counted": ("for (size_t i = 0; i < count; i++) {\n        const struct address address =",
                                      "for (size_t i = 0; i <= count; i++) {\n        const struct address address ="),
}


@pytest.fixture
def fuzz_build(build):
    if "REGHA_FUZZ:BOOL=ON" not in (build / "CMakeCache.txt").read_text():
        pytest.skip("needs a build with REGHA_FUZZ in REGHA_BUILD")
    return build


def compile_decoder(build, source, target):
    """With the very flags of the library that the fuzz targets link."""
    entry = next(entry for entry in json.loads((build / "compile_commands.json").read_text())
                 if entry["file"] == str(DECODER) and "vrrp_pure.dir" in entry["command"])
    words = shlex.split(entry["command"])
    words[words.index("-o") + 1] = str(target)
    words[words.index(entry["file"])] = str(source)
    subprocess.run(words, cwd=entry["directory"], check=True)


def make(build, folder, source):
    packet, compiled, program = folder / "packet.c", folder / "packet.o", folder / "fuzz"
    packet.write_text(source)
    compile_decoder(build, packet, compiled)
    subprocess.run(["clang-22", *FLAGS, f"-I{ROOT}", f"-I{ROOT}/supervisord", "-o", program, compiled,
                    *(ROOT / name for name in SOURCES)], check=True)
    return program


def fuzz(program, folder, seconds):
    found = folder / "found"
    found.mkdir(exist_ok=True)
    seeds = ROOT / "tests/fuzz/corpus/vrrp_packet"
    return subprocess.run(["prlimit", f"--cpu={seconds}", program, "-seed=1", f"-artifact_prefix={folder}/", found, seeds],
                          stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)


@pytest.mark.parametrize("name", PLANTS)
def test_is_found(fuzz_build, name):
    right, wrong = PLANTS[name]
    source = DECODER.read_text()
    assert source.count(right) == 1, "its place in vrrp/protocol/packet.c is no longer there"
    with tempfile.TemporaryDirectory(prefix="regha-planted-") as path:
        folder = pathlib.Path(path)
        program = make(fuzz_build, folder, source.replace(right, wrong))
        run = fuzz(program, folder, WITHIN_S)
    assert run.returncode != 0 and "ERROR: AddressSanitizer" in run.stderr, run.stderr[-1000:]
