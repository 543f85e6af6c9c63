#!/usr/bin/env tests/python
# SPDX-License-Identifier: GPL-2.0-or-later
"""Boots an offline site on which a reader tries the manual with only a release's files. Needs root; Ctrl-C ends it.

n1 to n4 are minimal machines with nginx, ssh keys for root, two disks and a shared /srv/backup. Only n1 has the files,
in /root/release. The client has docker and a local image. The upstream is a plain registry for a cache. Each script
in the printed directory runs a command as root on the machine of its name, or opens a shell there.
"""

import argparse
import contextlib
import functools
import pathlib
import shlex
import shutil
import signal
import socket
import tempfile

import upstream
from boot.client_machine import ClientMachine, find_basic_programs
from boot.disk import Disk
from boot.nspawn_machine import Lan, Machine, codename
from boot.offline_root import offline_root
from boot.production import BACKUP_DIRECTORY, METADATA_DIRECTORY
from boot.recommended import ADDRESSES, CLIENT_ADDRESS, DIRECTORY, VIP
from boot.run import say
from boot.traffic import in_namespace
from processes import run

PACKAGES = ("nginx", "openssl", "polkitd", "man-db", "less", "curl")
DOCKER_ADDRESS, UPSTREAM_PORT = "10.0.0.201", 5000
DISK_MIB = 8192
ENDING_SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)


def add_disk(node, mount_point):
    directory = pathlib.Path(tempfile.mkdtemp(dir=node.folder))
    disk = Disk(directory, DISK_MIB)
    node.undo.callback(disk.unmount)
    node.options.append(f"--bind={disk.path}:{mount_point}")


def boot_node(stack, lan, name, work):
    node = Machine(say, offline_root(codename(), PACKAGES, ()), lan, ADDRESSES[name])
    stack.callback(node.close)
    node.open()
    for mount_point in (DIRECTORY, METADATA_DIRECTORY):
        add_disk(node, mount_point)
    node.options += [f"--bind={work / 'backup'}:{BACKUP_DIRECTORY}", f"--hostname={name}"]
    node.write("/etc/hosts", f"127.0.0.1 localhost\n127.0.1.1 {name}\n")
    node.write("/root/.ssh/id_ed25519", (work / "key").read_text(), 0o600)
    node.write("/root/.ssh/authorized_keys", (work / "key.pub").read_text(), 0o600)
    node.boot()
    return node


def write_entry(path, words):
    """`words` enter the machine."""
    shell = f"{shlex.join(words)} bash -c 'cd; [ $# = 0 ] && exec bash || eval \"$*\"' bash"
    path.write_text(f'#!/bin/sh\nexec {shell} "$@"\n')
    path.chmod(0o700)


def open_site(stack, release, work):
    lan = Lan(stack, CLIENT_ADDRESS)
    (work / "backup").mkdir()
    run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", work / "key")
    for name in ADDRESSES:
        node = boot_node(stack, lan, name, work)
        write_entry(work / name, node.enter("env", "HOME=/root", "TERM=xterm"))
        if name == "n1":
            shutil.copytree(release, node.root / "root/release")

    listen = functools.partial(in_namespace, lan.name, socket.create_server)
    stack.enter_context(upstream.Upstream(listen, (CLIENT_ADDRESS, UPSTREAM_PORT))).start()

    client = stack.enter_context(ClientMachine(find_basic_programs()))
    client.start(lan, DOCKER_ADDRESS).start_docker()
    client.shell("tar -C /etc -c hosts | docker import - debian")
    environment = [f"{name}={value}" for name, value in client.environment.items()]
    nsenter = ["nsenter", "-t", str(client.pid), "-m", "-u", "-i", "-n", "-p"]
    write_entry(work / "client", [*nsenter, "env", "-i", *environment])


def interrupt_once(*_):
    """A second signal would end the cleanup."""
    for ending in ENDING_SIGNALS:
        signal.signal(ending, lambda *_: None)
    raise KeyboardInterrupt


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("release", type=pathlib.Path, help="the directory that etc/build-release has written")
    release = parser.parse_args().release
    if not list(release.glob("regha_*.deb")):
        parser.error(f"{release} has no regha_*.deb")
    for number in ENDING_SIGNALS:
        signal.signal(number, interrupt_once)
    with contextlib.ExitStack() as stack, contextlib.suppress(KeyboardInterrupt):
        work = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="regha-site-")))
        open_site(stack, release, work)
        say(f"machines: {', '.join(f'{name} at {address}' for name, address in ADDRESSES.items())}; {VIP} is unused")
        say(f"upstream: http://{CLIENT_ADDRESS}:{UPSTREAM_PORT}, with the image library/app and any tag")
        say(f"enter a machine with {work}/NAME [COMMAND]; the client's name is client")
        signal.pause()


if __name__ == "__main__":
    main()
