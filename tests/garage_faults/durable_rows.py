# SPDX-License-Identifier: GPL-2.0-or-later OR AGPL-3.0-only
"""A power failure loses an acknowledged PutObject, although metadata_fsync is on.

LMDB's meta page reaches the disk only with the next commit. Needs root, mkfs.ext4 and strace: the metadata is on
a loop device, strace delays each flush like a slow disk, and ext4's shutdown ioctl discards what was not flushed.
"""

import ctypes
import fcntl
import os
import pathlib
import struct
import subprocess

from harness import Cluster, Server, main, require, wait_for

FS_IOC_SHUTDOWN, WITHOUT_LOG_FLUSH = 0x8004587D, struct.pack("I", 2)
CLONE_NEWNS = 0x20000
ROUNDS = 5  # The fault does not show if the next commit ends before the answer arrives.


def run(*argv: str | pathlib.Path) -> None:
    subprocess.run(argv, check=True)


def put_and_cut_power(server: Server, key: str, mount_point: pathlib.Path) -> None:
    pid = server.process.pid
    status = pathlib.Path(f"/proc/{pid}/status")
    delay = ["-e", "trace=fdatasync", "-e", "inject=fdatasync:delay_enter=500ms"]
    with subprocess.Popen(["strace", "-f", *delay, "-p", str(pid)], stderr=subprocess.DEVNULL):
        filesystem = os.open(mount_point, os.O_RDONLY)
        try:
            wait_for("strace to attach", lambda: "TracerPid:\t0\n" not in status.read_text(), 30)
            server.request("PUT", key, b"data")
            fcntl.ioctl(filesystem, FS_IOC_SHUTDOWN, WITHOUT_LOG_FLUSH)
        finally:
            os.close(filesystem)
            server.kill()


def is_fault_present(cluster: Cluster) -> bool:
    # Otherwise a container that starts meanwhile would copy the mount, and keep the failed filesystem in use.
    require(ctypes.CDLL(None).unshare(CLONE_NEWNS) == 0, "a mount namespace needs root")
    run("mount", "--make-rprivate", "/")
    (server,) = cluster.create('db_engine = "lmdb"\nmetadata_fsync = true\ndata_fsync = true')
    image, mount_point = cluster.directory / "disk", server.directory / "meta"
    with image.open("wb") as file:
        file.truncate(64 << 20)
    run("mkfs.ext4", "-q", "-b", "4096", image)
    run("mount", "-o", "loop", image, mount_point)
    cluster.callback(run, "umount", mount_point)
    cluster.start()
    server.request("PUT", "earlier", b"data")

    for number in range(1, ROUNDS + 1):
        run("sync", "--file-system", mount_point)
        put_and_cut_power(server, f"key{number}", mount_point)
        run("umount", mount_point)
        run("mount", "-o", "loop", image, mount_point)
        server.start()
        server.request("GET", "earlier")
        response = server.try_request("GET", f"key{number}")
        print(f"Round {number}: PUT 200, power failure, GET {response}")
        if response.body != b"data":
            require(response.status == 404, "the GET has failed for another reason")
            return True
    return False


if __name__ == "__main__":
    main(is_fault_present)
