# SPDX-License-Identifier: GPL-2.0-or-later
"""Makes rows of a stopped Garage server unreadable, so that it can store no update of them."""

import pytest

lmdb = pytest.importorskip("lmdb")


def damage_objects(directory, text):
    """Returns the number of objects whose name contains that text."""
    with lmdb.open(str(directory / "meta/db.lmdb"), 1 << 40, max_dbs=1, lock=False) as database:
        table = database.open_db(b"object:table", create=False)
        with database.begin(table, write=True) as transaction:
            keys = [key for key in transaction.cursor().iternext(values=False) if text.encode() in key]
            for key in keys:
                transaction.put(key, b"damaged")
    return len(keys)
