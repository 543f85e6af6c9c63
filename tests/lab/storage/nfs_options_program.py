# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs in the emulator: two NFS clients do what registries and gc do, under each set of mount options.

usage: nfs_options_program.py OPTIONS...   Prints one JSON object per set, with the anomalies that occurred and
whether setup refuses the options.
"""
import contextlib
import faulthandler
import fcntl
import json
import os
import pathlib
import struct
import sys
import time

import nfs
from lab import VIP, Lab
from node import Node
from registry import InstalledRegistry

ROUNDS = 20


def missing_name(writer, reader):
    """A client checks for a layer on one node, uploads it to another, and sends the manifest to the first."""
    for number in range(ROUNDS):
        os.listdir(reader)
        (reader / f"{number}").exists()
        (writer / f"{number}").mkdir()
        if not (reader / f"{number}").exists():
            return True
    return False


def deleted_file(writer, reader):
    """gc deletes a layer. A registry that still sees it discards the next upload of that layer."""
    for _ in range(ROUNDS):
        (writer / "data").write_text("layer")
        os.listdir(reader)
        (reader / "data").exists()
        time.sleep(0.02)  # gc deletes only what is older than a tick of the server's clock.
        (writer / "data").unlink()
        if (reader / "data").exists():
            return True
    return False


def old_listing(writer, reader):
    """gc must see every new tag."""
    for number in range(ROUNDS):
        os.listdir(reader)
        time.sleep(0.02)  # The pause of gc is longer than a tick of the server's clock.
        (writer / f"{number}").mkdir()
        if f"{number}" not in os.listdir(reader):
            return True
    return False


def old_content(writer, reader):
    """A tag is moved by rewriting its link."""
    for number in range(10, 10 + ROUNDS):
        (writer / "link").write_text(f"{number}")
        os.listdir(reader)
        with contextlib.suppress(FileNotFoundError):
            if (reader / "link").read_text() != f"{number}":
                return True
        time.sleep(0.02)
    return False


def old_mtime(writer, reader):
    """gc spares a link that was written recently."""
    for _ in range(ROUNDS):
        (writer / "link").write_text("digest")
        os.listdir(reader)
        with contextlib.suppress(FileNotFoundError):
            if (reader / "link").stat().st_mtime_ns != (writer / "link").stat().st_mtime_ns:
                return True
        time.sleep(0.02)
    return False


def two_locks(writer, reader):
    """Two collectors must not both get the lock."""
    whole_file = struct.pack("hhqqi4x", fcntl.F_WRLCK, 0, 0, 0, 0)
    with open(writer / "lock", "w") as first, open(reader / "lock", "w") as second:
        fcntl.fcntl(first, fcntl.F_OFD_SETLKW, whole_file)
        try:
            fcntl.fcntl(second, fcntl.F_OFD_SETLK, whole_file)
        except BlockingIOError:
            return False
    return True


def timeout_anomalies(server, writer, reader):
    """What a soft mount does when the server is too slow."""
    found = []
    for name in ("deleted", "victim"):
        (writer / name).write_text("layer")
        (reader / name).stat()
    server.set_frozen(True)
    with contextlib.suppress(OSError):
        (reader / "victim").unlink()
    server.set_frozen(False)
    time.sleep(5)  # The emulator's clock advances this far only after the server has become idle.
    if not (writer / "victim").exists():
        found.append("deletion_after_error")
    (writer / "deleted").unlink()
    server.set_responsive(False)
    if os.access(reader / "deleted", os.F_OK):
        found.append("deleted_file_after_timeout")
    server.set_responsive(True)
    return found


def examine(server, clients, number, options):
    def directories(name):
        path = pathlib.Path(f"/proc/{server.pid}/root{nfs.EXPORT}/{number}-{name}")
        path.mkdir()
        path.chmod(0o777)
        return [pathlib.Path(f"/proc/{client.pid}/root/srv/{number}/{number}-{name}") for client in clients]

    for client in clients:
        nfs.mount(client, options, f"/srv/{number}")
    setup = clients[0].run("reghactl", "setup", "--dry-run", "--yes", "--folder", f"/srv/{number}/registry",
                           "--nodes", clients[0].address, "--address", VIP, check=False)
    assert setup.returncode == 0 or "unsafe options" in setup.stderr, setup.stderr
    checks = (missing_name, deleted_file, old_listing, old_content, old_mtime, two_locks)
    found = [check.__name__ for check in checks if check(*directories(check.__name__))]
    if ",timeo=" in options:
        found += timeout_anomalies(server, *directories("timeout"))
    for client in clients:
        client.run("umount", f"/srv/{number}")
    print(json.dumps({"options": options, "anomalies": found, "is_refused": setup.returncode != 0}))


def examine_exports(server, client):
    """Which files that fsync() has confirmed survive a power failure of the server?"""
    for mode in ("sync", "async"):
        server.export(f"{nfs.EXPORT} 192.0.2.0/24(rw,{mode},no_subtree_check)")
        nfs.mount(client, "vers=4.2", f"/srv/{mode}")
        with open(f"/proc/{client.pid}/root/srv/{mode}/{mode}", "w") as file:
            file.write("layer")
            file.flush()
            os.fsync(file.fileno())
    disk = pathlib.Path(server.lose_power())
    print(json.dumps({"durable": [mode for mode in ("sync", "async")
                                  if (disk / mode).exists() and (disk / mode).read_text() == "layer"]}))


def main():
    faulthandler.dump_traceback_later(1200, exit=True)  # A call can hang for ever.
    lab = Lab(()).__enter__()  # The emulator is powered off afterwards, which is faster than cleaning up.
    server = nfs.Server(lab, f"{nfs.EXPORT} 192.0.2.0/24(rw,sync,no_subtree_check)")
    clients = [Node(lab, name, InstalledRegistry()) for name in ("n1", "n2")]
    for client in clients:
        client.power_on()
        nfs.start_lock_services(client)
    for number, options in enumerate(sys.argv[1:]):
        examine(server, clients, number, options)
    examine_exports(server, clients[0])
    os._exit(0)


if __name__ == "__main__":
    main()
