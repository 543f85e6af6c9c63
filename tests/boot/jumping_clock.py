# SPDX-License-Identifier: GPL-2.0-or-later
"""Moves the wall clock of booted machines while they run. The host's clock and monotonic timers do not change.

Linux has no namespace for that clock. jumping_clock.c therefore shifts it for C and Rust programs. Go bypasses the C
library, so a patch makes copies of Go programs add the modification time of a file. That patch needs amd64.
"""

import os
import pathlib
import re
import struct
import time

from boot.distribution import SELECTED
from boot.run import expect
from processes import run

LIBRARY = "/usr/lib/jumping_clock.so"
TABLE_BYTES = 16384
JUMP = struct.Struct("<qq")
OFFSET_FILE = "dt"  # The patch has room for a path of three characters.
# time.now in Go's runtime/time_linux_amd64.s: the load of the seconds, and the code for kernels without a vDSO
GO_TIME_NOW = re.compile(
    rb"\xff\xd0(?P<load>\x48\x8b\x44\x24\x10)\x48\x8b\x7c\x24\x18.{40,90}?\xc3"
    rb"(?P<unused>\x48\xc7\xc0\xe4\0\0\0\x0f\x05.{16}\x0f\x05\xeb.)",
    re.S,
)


def patch_go_program(program: pathlib.Path, offset_path: str) -> None:
    code = bytearray(program.read_bytes())
    found = GO_TIME_NOW.search(bytes(code))
    expect(found, f"{program} has an unknown version of time.now")
    instructions = (
        "c8 90 00 00",  # enter sizeof(struct stat)
        "54 5e",  # rsi = rsp
        "68" + struct.pack("3sx", offset_path.encode()).hex(),  # push the path
        "54 5f",  # rdi = rsp
        "b0 04 0f 05",  # stat(rdi, rsi)
        "48 8b 46 58",  # rax = st_mtime
        "c9",  # leave
        "48 03 44 24 18",  # rax += the real seconds
        "c3",  # ret
    )
    routine, start = bytes.fromhex("".join(instructions)), found.start("unused")
    code[start : start + len(routine)] = routine
    code[slice(*found.span("load"))] = b"\xe8" + struct.pack("<i", start - found.end("load"))  # call
    program.write_bytes(code)


class Clock:
    """Add all machines and programs before the first jump. For a skew, give a machine its own clock."""

    def __init__(self):
        self.offset_s, self._jump_count, self._directories = 0, 0, []

    def _add_directory(self, directory: pathlib.Path) -> None:
        (directory / "clock-jumps").write_bytes(bytes(TABLE_BYTES))
        (directory / OFFSET_FILE).touch()
        os.utime(directory / OFFSET_FILE, (0, 0))
        self._directories.append(directory)

    def add_machine(self, node) -> None:
        """Affects the programs that start afterwards."""
        self._add_directory(node.root)
        aliases = [f"-Wl,--defsym={name}64={name}" for name in ("stat", "lstat", "fstat", "fstatat")]
        source = pathlib.Path(__file__).with_suffix(".c")
        run("cc", "-D_GNU_SOURCE", "-O2", "-shared", "-fPIC", source, *aliases, "-o", node.path(LIBRARY))
        node.write("/etc/ld.so.preload", f"{LIBRARY}\n")
        patch_go_program(node.path(str(SELECTED.path)), f"/{OFFSET_FILE}")

    def add_go_program(self, copy: pathlib.Path) -> None:
        """The copy must run in its own directory."""
        self._add_directory(copy.parent)
        patch_go_program(copy, OFFSET_FILE)

    def now(self) -> float:
        return time.time() + self.offset_s

    def jump(self, seconds: float) -> None:
        self.offset_s += int(seconds)
        for directory in self._directories:
            with open(directory / "clock-jumps", "r+b") as table:
                table.seek(self._jump_count * JUMP.size)
                table.write(JUMP.pack(time.time_ns(), self.offset_s))
            os.utime(directory / OFFSET_FILE, (0, self.offset_s))
        self._jump_count += 1
