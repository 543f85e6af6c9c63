# SPDX-License-Identifier: GPL-2.0-or-later
"""After a power failure, only the new mount writes to a machine's disk."""

import contextlib
import pathlib
import subprocess

import pytest

from boot.disk import Disk
from processes import run
from waiting import wait_for

pytestmark = pytest.mark.long  # A machine that boots meanwhile would hold the mount too.


@contextlib.contextmanager
def held_in_another_namespace(disk):
    """As by a machine that boots while the disk is mounted. Afterwards, waits for the file system's last unmount."""
    state = pathlib.Path("/sys/fs/ext4", pathlib.Path(disk.device).name)
    inode = state.stat().st_ino  # Another test can get the same loop device next.

    def is_unmounted():
        try:
            return state.stat().st_ino != inode
        except FileNotFoundError:
            return True

    argv = ["unshare", "--mount", "sh", "-c", "echo ready; exec cat"]
    with subprocess.Popen(argv, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as holder:
        assert holder.stdout.readline() == b"ready\n"
        yield
    wait_for("the last unmount", is_unmounted)


def test_late_unmount_does_not_overwrite_the_disk(tmp_path):
    disk = Disk(tmp_path, 256)
    with contextlib.ExitStack() as undo:
        undo.callback(disk.unmount)
        with held_in_another_namespace(disk):
            run("sh", "-ec", "touch $(seq 200); sync 200; chmod 600 $(seq 200)", cwd=disk.path)
            disk.remount()
            run("sh", "-ec", "rm $(seq 200); mkdir $(seq 300)", cwd=disk.path)
            undo.enter_context(disk.frozen())
            checksum = run("cksum", disk.image)
        assert run("cksum", disk.image) == checksum
