# SPDX-License-Identifier: GPL-2.0-or-later
"""An ext4 disk for a booted machine, which can fail as a real one does."""

import contextlib
import errno
import fcntl
import os
import struct

from machine import run

FIFREEZE, FITHAW, FS_IOC_SHUTDOWN = 0xC0045877, 0xC0045878, 0x8004587D
WITHOUT_LOG_FLUSH = struct.pack("I", 2)


class Disk:
    def __init__(self, directory, size_mib):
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
        device = run("losetup", "--find", "--show", self.image).strip()
        try:
            run("mount", "-o", "errors=remount-ro", device, self.path)
        finally:
            run("losetup", "--detach", device)  # takes effect when the file system is unmounted

    def _control(self, request, argument=0):
        assert self.path.is_mount(), f"{self.path} is not mounted"
        fd = os.open(self.path, os.O_RDONLY)
        try:
            fcntl.ioctl(fd, request, argument)
        finally:
            os.close(fd)

    def unmount(self):
        run("umount", "--lazy", self.path)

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

    def remount(self):
        self.cut()
        self.unmount()
        self._mount()

    def replace(self):
        self.unmount()
        self._format()
        self._mount()
