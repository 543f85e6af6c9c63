#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""An off-by-one that somebody plants in the decoder of packets, compiled as this build compiles it, is found by its
fuzz target within a minute of computing. With the folder of the build."""
import json
import pathlib
import shlex
import subprocess
import sys
import tempfile
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
WITHIN_S = 60
DECODER = ROOT / "vrrp/protocol/packet.c"
SOURCES = ("tests/fuzz/vrrp_packet_fuzz.c", "vrrp/message.c", "supervisord/base/net/address.c", "supervisord/base/ipc/wire.c")
FLAGS = ("-std=c17", "-D_GNU_SOURCE", "-g", "-O1", "-fsanitize=fuzzer,address,undefined", "-fno-sanitize-recover=all")

# What is right, and the same one off.
PLANTS = {
    "a password one byte further": ("bytes + datagram->length_bytes - VRRP_PARAMS_PASSWORD_BYTES,",
                                    "bytes + datagram->length_bytes - VRRP_PARAMS_PASSWORD_BYTES + 1,"),
    "one byte too few for the addresses": ("if (datagram->length_bytes !=\n", "if (datagram->length_bytes + 1 <\n"),
    "one byte more than arrived": ("total_bytes > length_bytes", "total_bytes > length_bytes + 1"),
    "one address more than counted": ("for (size_t i = 0; i < count; i++) {\n        const struct address address =",
                                      "for (size_t i = 0; i <= count; i++) {\n        const struct address address ="),
}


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
    subprocess.run(["clang", *FLAGS, f"-I{ROOT}", f"-I{ROOT}/supervisord", "-o", program, compiled,
                    *(ROOT / name for name in SOURCES)], check=True)
    return program


def fuzz(program, folder, seconds):
    found = folder / "found"
    found.mkdir(exist_ok=True)
    seeds = ROOT / "tests/fuzz/corpus/vrrp_packet"
    return subprocess.run(["prlimit", f"--cpu={seconds}", program, "-seed=1", f"-artifact_prefix={folder}/", found, seeds],
                          stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)


def main():
    build = pathlib.Path(sys.argv[1])
    source = DECODER.read_text()
    failed = 0
    for name, (right, wrong) in PLANTS.items():
        if source.count(right) != 1:
            print(f"FAILED {name}: its place in vrrp/protocol/packet.c is no longer there")
            failed += 1
            continue
        with tempfile.TemporaryDirectory(prefix="regha-planted-") as path:
            folder = pathlib.Path(path)
            program = make(build, folder, source.replace(right, wrong))
            begun = time.monotonic()
            run = fuzz(program, folder, WITHIN_S)
            spent = time.monotonic() - begun
        found = run.returncode != 0 and "ERROR: AddressSanitizer" in run.stderr
        failed += not found
        print(f"{'ok' if found else 'FAILED'} {name}: {'found' if found else 'not found'} in {spent:.1f} s", flush=True)
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
