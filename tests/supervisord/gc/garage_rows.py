# SPDX-License-Identifier: GPL-2.0-or-later
"""Reads one Garage server's own rows. Its API would merge them with those of the other servers."""

import os
import signal

import pytest

lmdb, msgpack = pytest.importorskip("lmdb"), pytest.importorskip("msgpack")

FORMAT_MARKERS = {"object": b"G2s3ob", "multipart_upload": b"G09s3mpu", "version": b"G09s3v", "block_ref": b""}


def read_tables(node):
    """Garage's lock file has another format than this library's, so the server is stopped meanwhile."""
    node.process.send_signal(signal.SIGSTOP)
    try:
        os.waitid(os.P_PID, node.process.pid, os.WSTOPPED)
        path, tables = node.config.parent / "meta/db.lmdb", {}
        with lmdb.open(str(path), max_dbs=len(FORMAT_MARKERS), readonly=True, lock=False) as database:
            for name in FORMAT_MARKERS:
                with database.begin(database.open_db(f"{name}:table".encode(), create=False)) as transaction:
                    tables[name] = set(transaction.cursor().iternext(keys=False))
        return tables
    finally:
        node.process.send_signal(signal.SIGCONT)


def decode(name, rows):
    return [msgpack.unpackb(row.removeprefix(FORMAT_MARKERS[name])) for row in rows]


def find_unequal_rows(nodes):
    servers, unequal = list(map(read_tables, nodes)), []
    for name in FORMAT_MARKERS:
        copies = [tables[name] for tables in servers]
        unequal += decode(name, set.union(*copies) - set.intersection(*copies))
    return unequal


def find_versions(tables, state):
    """The key of each version of an object in this state, by the version's ID."""
    objects = decode("object", tables["object"])
    return {each["uuid"]: row["key"] for row in objects for each in row["versions"] if state in each["state"]}


def is_tombstone(row):
    """Garage removes such a row of the table `object` after a day."""
    return [version["state"] for version in row["versions"]] == [{"Complete": "DeleteMarker"}]


def find_upload_rows(node):
    """The keys in the directories of uploads that have more than a tombstone. No listing shows an aborted one."""
    rows = decode("object", read_tables(node)["object"])
    return [row["key"] for row in rows if "/_uploads/" in row["key"] and not is_tombstone(row)]


def find_references(tables):
    return [row for row in decode("block_ref", tables["block_ref"]) if not row["deleted"]]


def find_leaked_references(node):
    """The references to blocks that belong to no complete object, each as the row of its version."""
    tables = read_tables(node)
    complete = find_versions(tables, "Complete")
    versions = {row["uuid"]: row for row in decode("version", tables["version"])}
    return [versions.get(row["version"], row) for row in find_references(tables) if row["version"] not in complete]


def find_files_outside(node, references):
    names = {f"{row['block'].hex()}.zst" for row in references}
    return [path.name for path in node.config.parent.glob("data/??/??/*") if path.name not in names]


def find_unknown_files(node):
    """Garage plans no deletion for a file that never had a reference."""
    return find_files_outside(node, decode("block_ref", read_tables(node)["block_ref"]))


def find_unreferenced_files(node):
    return find_files_outside(node, find_references(read_tables(node)))
