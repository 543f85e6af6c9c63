# SPDX-License-Identifier: GPL-2.0-or-later
"""An ext4 disk for a booted machine, which can fail as a real one does."""

import contextlib
import errno
import fcntl
import os
import pathlib
import struct

from boot.slow_flush import SlowImage
from processes import run

FIFREEZE, FITHAW, FS_IOC_SHUTDOWN = 0xC0045877, 0xC0045878, 0x8004587D
WITHOUT_LOG_FLUSH = struct.pack("I", 2)
LOOP_SET_STATUS64, LOOP_GET_STATUS64 = 0x4C04, 0x4C05
LOOP_STATUS_BYTES, LOOP_SIZE_LIMIT_OFFSET = 232, 32  # of struct loop_info64
SECTOR_BYTES, WRITTEN_SECTORS_FIELD, FLUSHES_FIELD = 512, 6, 15  # of a block device's file "stat"


class Disk:
    def __init__(self, directory, size_mib, can_delay_flushes=False):
        self.can_delay_flushes, self.slow_image = can_delay_flushes, None
        self.image, self.path, self.size_mib = directory / "disk.img", directory / "disk", size_mib
        self.path.mkdir()
        self._format()
        self._mount()

    def _format(self):
        self.image.unlink(missing_ok=True)
        run("truncate", f"--size={self.size_mib}M", self.image)
        run("mkfs.ext4", "-qF", "-b", "4096", "-N", "200000", "-E", "assume_storage_prezeroed=1", self.image)

    def _mount(self):
        """Takes a new loop device, because another mount namespace can still hold the stopped file system."""
        if self.can_delay_flushes:
            self.slow_image = SlowImage(self.image)
        self.device = run("losetup", "--find", "--show", self.image).strip()
        try:
            run("mount", "-o", "errors=remount-ro", self.device, self.path)
        finally:
            run("losetup", "--detach", self.device)  # takes effect when the file system is unmounted

    def _control(self, request, argument=0):
        assert self.path.is_mount(), f"{self.path} is not mounted"
        fd = os.open(self.path, os.O_RDONLY)
        try:
            fcntl.ioctl(fd, request, argument)
        finally:
            os.close(fd)

    def unmount(self):
        run("umount", "--lazy", self.path)
        if self.slow_image:
            self.slow_image.close()

    def delay_flushes(self, milliseconds):
        self.slow_image.set_delay(milliseconds)

    def _read_counter(self, field):
        device = self.path.stat().st_dev
        counters = pathlib.Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat").read_text()
        return int(counters.split()[field])

    def written_bytes(self):
        return self._read_counter(WRITTEN_SECTORS_FIELD) * SECTOR_BYTES

    def flush_count(self):
        return self._read_counter(FLUSHES_FIELD)

    def cut(self):
        """Unflushed writes are lost, and every access fails with EIO until remount()."""
        self._control(FS_IOC_SHUTDOWN, WITHOUT_LOG_FLUSH)

    def flush(self):
        run("sync", "--file-system", self.path)

    def fill(self, file):
        """Extends an open file over the free space. Nothing is written, so the image takes no memory."""
        for exponent in range((self.size_mib << 20).bit_length(), 11, -1):
            try:
                os.posix_fallocate(file.fileno(), os.fstat(file.fileno()).st_size, 1 << exponent)
            except OSError as error:
                if error.errno != errno.ENOSPC:
                    raise

    def turn_read_only(self):
        """The journal aborts, as after an I/O error. Reads go on working."""
        run("mount", "-o", "remount,abort", self.path)

    @contextlib.contextmanager
    def frozen(self):
        """Every write blocks."""
        self._control(FIFREEZE)
        try:
            yield
        finally:
            self._control(FITHAW)

    def _disconnect_device(self):
        """Shrinks the loop device to one sector, so that it can no longer write to the file system's blocks.

        Another mount namespace can hold the stopped file system for minutes. Its last unmount writes out the cached
        metadata, which would corrupt the image under the next mount.
        """
        with open(self.device, "rb", buffering=0) as device:
            status = bytearray(LOOP_STATUS_BYTES)
            fcntl.ioctl(device, LOOP_GET_STATUS64, status)
            struct.pack_into("Q", status, LOOP_SIZE_LIMIT_OFFSET, SECTOR_BYTES)
            fcntl.ioctl(device, LOOP_SET_STATUS64, status)

    def remount(self):
        self.cut()
        self._disconnect_device()
        self.unmount()
        self._mount()

    def replace(self):
        self.unmount()
        self._format()
        self._mount()
