#!/usr/bin/env tests/python
# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs a Python module of tests/lab under Debian's kernel in an emulator, with an NFS server and client.

usage: nfs_machine.py MODULE [ARGUMENT...]   The build is in $REGHA_BUILD, by default build/ of this tree.
The output and the exit status are the module's. The machine has no network device and no disk. Its clock counts
instructions, so regha keeps its default timers however busy this host is, and idle time costs almost nothing.
"""
import ctypes
import importlib.util
import os
import pathlib
import py_compile
import re
import shlex
import shutil
import signal
import stat
import subprocess
import sys
import tempfile

import registry
from boot import emulator
from processes import run

RELEASE = "bookworm"
MODULES = re.compile(emulator.MODULES.pattern +
                     r"|fs/(nfs|lockd|fscache|netfs)|net/(sunrpc|dns_resolver)/|drivers/block/brd|crypto/")
PACKAGES = ("nfs-common", "nfs-kernel-server", "rpcbind", "libtirpc3", "libtirpc-common", "libwrap0", "libnsl2",
            "libevent-core-2.1-7", "libsqlite3-0")
NFS_PROGRAMS = ["mount.nfs", "exportfs", "rpc.mountd", "rpc.nfsd", "rpc.statd", "sm-notify", "rpcbind"]
TOOLS = ["busybox", "cp", "docker-registry", "install", "ip", "mkfs.ext4", "mount", "nft", "nsenter", "sh",
         "systemd-sysusers", "umount"]
ETC_FILES = ["passwd", "group", "protocols", "services"]
INIT = """#!/bin/busybox sh
export PATH=/usr/sbin:/usr/bin LANG=C.UTF-8 HOME=/root PYTHONPATH=/regha/tests/kit:/regha/tests/lab
export REGHA_LAB_REGISTRY={registry_version}
/bin/busybox --install -s /usr/bin
chmod 755 /
mount -t proc proc /proc
mount -t sysfs sysfs /sys
mount -t devtmpfs devtmpfs /dev
mount -t tmpfs tmpfs /tmp
ln -s /proc/self/fd /dev/fd
ln -s /proc/self/mounts /etc/mtab
ln -s /run /var/run
modprobe brd rd_nr=2 rd_size=65536
modprobe -a nfsd nfsv3 nfsv4
/usr/bin/python3 -u -B -m {command} </dev/null 2>&1
echo "EXIT STATUS $?"
sleep 1
"""


def find_system():
    """The directory with vmlinuz, the modules in lib/ and the unpacked NFS packages in nfs/; downloaded once."""
    system, wanted = emulator.CACHE / f"nfs-system-{RELEASE}", f"{MODULES.pattern} {PACKAGES}"
    stamp = system / "regha-stamp"
    if stamp.exists() and stamp.read_text() == wanted:
        return system
    emulator.CACHE.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=emulator.CACHE, prefix="nfs-system-") as name:
        work = pathlib.Path(name)
        package, made, debs = emulator.download(RELEASE, work), work / "system", work / "debs"
        made.mkdir()
        debs.mkdir()
        shutil.copy(next((package / "boot").glob("vmlinuz-*")), made / "vmlinuz")
        emulator.take_modules(package, made, MODULES)
        emulator.apt(work, "apt-get", "download", "-q", *PACKAGES, cwd=debs)
        for deb in debs.iterdir():
            run("dpkg-deb", "-x", deb, made / "nfs")
        (made / stamp.name).write_text(wanted)
        shutil.rmtree(system, ignore_errors=True)
        made.rename(system)
    return system


def copy_programs(files, system):
    for library in (system / "nfs").rglob("x86_64-linux-gnu/lib*.so.*"):
        files.copy(library, f"usr/lib/x86_64-linux-gnu/{library.name}")
    for name in NFS_PROGRAMS:
        files.copy(next((system / "nfs").rglob(f"sbin/{name}")), f"usr/sbin/{name}")
    files.copy(system / "nfs/etc/netconfig", "etc/netconfig")
    tools = [emulator.find_tool(name) for name in TOOLS]
    for tool in tools:
        files.copy(tool)
    files.copy(registry.program(), registry.Registry().path)
    emulator.copy_python(files)
    files.copy_tree(emulator.BUILD / "bin", "regha/build/bin")
    files.copy_libraries([*tools, *(emulator.BUILD / "bin").iterdir()])


def copy_lab(files):
    """With bytecode, because compiling is slow in the emulator."""
    for path in (*(emulator.ROOT / "tests/kit").glob("*.py"), *(emulator.ROOT / "tests/lab").rglob("*.py")):
        name = f"regha/{path.relative_to(emulator.ROOT)}"
        files.copy(path, name)
        with tempfile.NamedTemporaryFile() as compiled:
            py_compile.compile(path, compiled.name, f"/{name}", doraise=True)
            files.copy(compiled.name, importlib.util.cache_from_source(name))
    for directory in ("etc/sysusers.d", "man"):
        files.copy_tree(emulator.ROOT / directory, f"regha/{directory}")


def write_files(path, system, command):
    files = emulator.Files(path)
    for name in ("bin", "sbin", "lib", "lib64"):
        files.put(name, stat.S_IFLNK | 0o777, f"usr/{name}".encode())
    for name in ("proc", "sys", "run", "tmp", "srv", "media", "mnt", "root", "var/lib", "usr/local/sbin"):
        files.put(name, stat.S_IFDIR | 0o755)
    files.put("dev/console", stat.S_IFCHR | 0o600, device=(5, 1))
    init = INIT.format(command=shlex.join(command), registry_version=registry.selected_version())
    files.put("init", stat.S_IFREG | 0o755, init.encode())
    files.put("usr/sbin/modprobe", stat.S_IFLNK | 0o777, b"/bin/busybox")
    files.copy_tree(system / "lib", "usr/lib")
    for name in ETC_FILES:
        files.copy(f"/etc/{name}")
    copy_programs(files, system)
    copy_lab(files)
    files.close()


def boot(system, files):
    larger = {"shift=3,sleep=off": "shift=0,sleep=off", "640": "2048", "tcg,tb-size=128": "tcg,tb-size=512"}
    kernel_options = f"{emulator.KERNEL_OPTIONS} loglevel=1 norandmaps"  # Fixed addresses save translation time.
    machine = subprocess.Popen(["qemu-system-x86_64", *(larger.get(word, word) for word in emulator.MACHINE),
                                "-kernel", system / "vmlinuz", "-initrd", files, "-append", kernel_options],
                               stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True, errors="replace",
                               preexec_fn=lambda: ctypes.CDLL(None).prctl(1, signal.SIGKILL))  # PR_SET_PDEATHSIG
    # The machine is killed at the end, because a power-off would wait for NFS servers that are gone.
    try:
        for line in machine.stdout:
            if line.startswith("EXIT STATUS "):
                return int(line.split()[2])
            print(line.rstrip(), flush=True)
        return os.EX_SOFTWARE
    finally:
        machine.kill()
        machine.wait()


def main():
    if len(sys.argv) < 2 or sys.argv[1].startswith("-"):
        sys.exit(__doc__)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    with tempfile.TemporaryDirectory(prefix="regha-nfs-") as directory:
        system, files = find_system(), pathlib.Path(directory, "files")
        write_files(files, system, sys.argv[1:])
        return boot(system, files)


if __name__ == "__main__":
    sys.exit(main())
