# SPDX-License-Identifier: GPL-2.0-or-later OR AGPL-3.0-only
"""A row that one server cannot store keeps every sync from delivering the other rows of the bucket to it.

Two servers use SQLite. The third uses LMDB, which refuses a key above 511 bytes; a damaged row has the same effect.
SIGKILL ends that server, so that it misses some objects.
"""

from harness import Cluster, main, require

GOOD_COUNT, BAD_COUNT = 50, 10  # A sync sends the rows in the order of their hashes, so some bad row comes early.


def is_fault_present(cluster: Cluster) -> bool:
    cluster.create('db_engine = "sqlite"', 'db_engine = "sqlite"', 'db_engine = "lmdb"')
    first, _, last = cluster.start()
    last.kill()
    for number in range(GOOD_COUNT):
        first.request("PUT", f"good{number}", b"data")
    for number in range(BAD_COUNT):
        first.request("PUT", f"bad{number}{'x' * 600}", b"data")
    print(f"The third server has missed {GOOD_COUNT} objects with short keys and {BAD_COUNT} with long keys.")
    last.start()
    cluster.connect()

    for number in 1, 2:
        first.sync()
        stored = last.metric("table_size", "object")
        print(f"Objects on that server after full sync {number}: {stored:.0f}")
    require("MDB_BAD_VALSIZE" in first.log.read_text(), "the third server has refused no row")
    return stored < GOOD_COUNT


if __name__ == "__main__":
    main(is_fault_present)
