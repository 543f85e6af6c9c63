# SPDX-License-Identifier: GPL-2.0-or-later
"""gc deletes exactly the garbage of random registries, and loses no push that races with it; see property_run.py."""

import pytest

from supervisord.gc import property_run

pytestmark = [pytest.mark.slow, pytest.mark.sanitized, pytest.mark.usefixtures("build")]


def long(store, count):
    return pytest.param(store, f"--count {count}", marks=pytest.mark.long)


def check(store, options):
    assert property_run.main(["--store", store, *options.split()]) == 0, "the output has the command that repeats it"


@pytest.mark.parametrize(
    ("store", "options"),
    [
        ("minio", "--count 12"),
        ("minio", "--count 1 --version 3 --seed 365"),  # has an untagged index of an expired image's referrer
        ("ceph", "--count 1 --version 3"),
        long("minio", 500),
        long("garage", 100),
        long("ceph", 30),
        long("directory", 100),
    ],
)
def test_random_registries(store, options):
    check(store, options)


@pytest.mark.parametrize(
    ("store", "options"),
    [("minio", "--count 2 --version 3"), long("directory", 32), long("minio", 32), long("garage", 32), long("ceph", 6)],
)
def test_hostile_load(store, options):
    check(store, f"--hostile {options}")


@pytest.mark.needs("redis-server")
@pytest.mark.parametrize(("store", "options"), [("directory", "--count 3"), long("minio", 12)])
def test_hostile_load_with_redis(store, options):
    check(store, f"--redis {options}")
