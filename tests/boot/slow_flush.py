# SPDX-License-Identifier: GPL-2.0-or-later
"""Delays each flush of a disk image, as a real disk does when it empties its cache.

A FUSE server covers the image file, and a loop device turns each flush into an fsync of that file. The delay thus
reaches every program, also those that bypass the C library. The disk serves no other request during a flush.
"""

import errno
import os
import pathlib
import struct
import subprocess
import sys
import time

# The messages of <linux/fuse.h>, in protocol 7.28.
GETATTR, SETATTR, OPEN, READ, WRITE, RELEASE, FSYNC, FLUSH, INIT, INTERRUPT = 3, 4, 14, 15, 16, 18, 20, 25, 26, 36
REQUEST_HEADER, REPLY_HEADER = struct.Struct("=IIQ24x"), struct.Struct("=IiQ")
TRANSFER = struct.Struct("=8xQI20x")  # fuse_read_in and fuse_write_in
BIG_WRITES, WRITEBACK_CACHE, MAX_PAGES = 1 << 5, 1 << 16, 1 << 22
TRANSFER_BYTES_MAX = 1 << 20
READ_AHEAD_BYTES = 128 << 10  # Without it, the kernel would send a request for each page.
FILE_MODE = 0o100600


class SlowImage:
    """While this exists, `image` is the slow file. The delay is 0, or that of the image's previous instance."""

    def __init__(self, image):
        self.image, self.delay_file = image, image.with_suffix(".delay")
        if not self.delay_file.exists():
            self.set_delay(0)
        with open(image, "r+b") as backing, open("/dev/fuse", "r+b", buffering=0) as device:
            fds = device.fileno(), backing.fileno()
            options = f"fd={fds[0]},rootmode={FILE_MODE:o},user_id=0,group_id=0,allow_other"
            subprocess.run(["mount", "-i", "-t", "fuse", "-o", options, "slow", image], pass_fds=fds, check=True)
            # Ctrl-C must not end the server before the file system above it is unmounted.
            self.server = subprocess.Popen(
                [sys.executable, __file__, *map(str, fds), self.delay_file], pass_fds=fds, start_new_session=True
            )
            # With its writeback cache, the kernel accepts the file's size only from a truncation.
            os.truncate(image, os.fstat(backing.fileno()).st_size)

    def set_delay(self, milliseconds):
        new_file = self.delay_file.with_suffix(".new")
        new_file.write_text(str(milliseconds))
        new_file.rename(self.delay_file)

    def close(self):
        subprocess.run(["umount", "--lazy", "--no-canonicalize", self.image], check=False)
        self.server.kill()
        self.server.wait()


def answer(opcode, body, image_fd, delay_file):
    """Returns the body of the reply, or None for an unsupported request."""
    if opcode in (READ, WRITE):
        offset, size = TRANSFER.unpack_from(body)
        if opcode == READ:
            return os.pread(image_fd, size, offset)
        return struct.pack("=I4x", os.pwrite(image_fd, body[TRANSFER.size :], offset))
    if opcode == FSYNC:
        time.sleep(float(delay_file.read_text()) / 1000)
    if opcode == INIT:
        flags, pages = BIG_WRITES | WRITEBACK_CACHE | MAX_PAGES, TRANSFER_BYTES_MAX // 4096
        return struct.pack("=4I4xI4xH34x", 7, 28, READ_AHEAD_BYTES, flags, TRANSFER_BYTES_MAX, pages)
    if opcode in (GETATTR, SETATTR):
        return struct.pack("=Q8xQQ44xII20x", 3600, 1, os.fstat(image_fd).st_size, FILE_MODE, 1)
    return {OPEN: bytes(16), FSYNC: b"", FLUSH: b"", RELEASE: b""}.get(opcode)


def serve(device_fd, image_fd, delay_file):
    buffer = memoryview(bytearray(2 * TRANSFER_BYTES_MAX))
    while True:
        length, opcode, number = REQUEST_HEADER.unpack_from(buffer[: os.readv(device_fd, [buffer])])
        if opcode == INTERRUPT:
            continue
        try:
            body = answer(opcode, buffer[REQUEST_HEADER.size : length], image_fd, delay_file)
            error = errno.ENOSYS if body is None else 0
        except OSError as failure:
            body, error = None, failure.errno
        body = body or b""
        os.writev(device_fd, [REPLY_HEADER.pack(REPLY_HEADER.size + len(body), -error, number), body])


if __name__ == "__main__":
    try:
        serve(int(sys.argv[1]), int(sys.argv[2]), pathlib.Path(sys.argv[3]))
    except OSError as unmounted:
        if unmounted.errno != errno.ENODEV:
            raise
