# SPDX-License-Identifier: GPL-2.0-or-later
"""Times clients and commands while the recommended cluster's store grows. Needs root.

Each image has ten tiny blobs of its own, which makes 24 objects, and lies in one of 100 repositories below team/.
Garage scans all later keys for each upload, so one push goes to a name before those, and one to a name after them.
The CPU time is that of all machines. gc collects one repository, with the shortest waits, while a client pushes. It
leaves the cache of manifests that the second `usage` reads.
"""

import argparse
import concurrent.futures
import os
import sys
import threading

from bench.growth_stores import OnGarage, OnMinio
from boot.resources import CpuMeter
from oci import make_image
from registry_client import REQUEST_ERRORS
from supervisord.gc.pretended import TREE, Store
from waiting import LabError

CLUSTERS = {"garage": OnGarage, "minio": OnMinio}
REPOSITORY_COUNT, BLOB_COUNT, PARALLEL_PUSHES = 100, 10, 5
TIMEOUT_S, PUSH_PAUSE_S = 7200, 5


class Images(Store):
    def __init__(self, numbers, name_of=lambda number: f"team/r{number % REPOSITORY_COUNT}"):
        self.objects = []
        for number in numbers:
            repository = name_of(number)
            blobs = (self.layer(f"{number} {index}", repository) for index in range(BLOB_COUNT))
            self.image(*blobs, tag=f"v{number}", repository=repository)

    def put(self, key, content):
        self.objects.append((TREE + key, content.encode()))


def list_operations(cluster):
    """Yields a name, a number of repetitions and a function."""
    client = cluster.client.using(timeout_s=TIMEOUT_S)
    pushed = []

    def push(team):
        """To a new repository, so that each push uploads all three blobs."""
        pushed.append(repository := f"{team}/{os.urandom(8).hex()}")
        client.push(repository, "latest", make_image(os.urandom(8).hex(), 100_000))

    def push_in_parallel():
        with concurrent.futures.ThreadPoolExecutor(PARALLEL_PUSHES) as pool:
            list(pool.map(push, ["app"] * PARALLEL_PUSHES))

    def push_until(has_ended):
        while not has_ended.wait(PUSH_PAUSE_S):
            push("busy")

    def collect_beside_pushes():
        has_ended, first = threading.Event(), len(pushed)
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            pushes = pool.submit(push_until, has_ended)
            try:
                reghactl(f"gc --grace 1s --confirm --delete-repository {pushed[0]}")()
            finally:
                has_ended.set()
        pushes.result()
        for repository in pushed[first:]:
            client.pull(repository, "latest")
        print(f"  {len(pushed) - first} images were pushed during gc, and pulled after it")

    def list_catalog():
        with client.command("app") as command:
            command.request("GET", "/v2/_catalog?n=1000", 200)

    def reghactl(arguments):
        return lambda: cluster.members[0].run("reghactl", *arguments.split(), seconds=TIMEOUT_S)

    yield "pull", 30, lambda: client.pull("team/r0", "v0")
    yield "tags", 3, lambda: client.tags("team/r0")
    yield "catalog", 1, list_catalog
    yield "push, last name", 10, lambda: push("web")
    yield "push, first name", 10, lambda: push("app")
    yield "images of one repository", 5, reghactl(f"images {pushed[0]}")
    yield "usage", 1, reghactl("usage")
    yield "verify", 1, reghactl("verify")
    yield "gc", 1, collect_beside_pushes
    yield "usage after gc", 1, reghactl("usage")
    yield f"{PARALLEL_PUSHES} pushes at once", 1, push_in_parallel


def measure(cluster, skipped):
    """Returns the number of failed operations."""
    meter, failure_count = CpuMeter(cluster.nodes.values()), 0
    for name, count, operation in list_operations(cluster):
        if name.split()[0] in skipped:
            continue
        try:
            elapsed_s, used = meter.measure(lambda: [operation() for _ in range(count)])
        except (*REQUEST_ERRORS, LabError) as error:
            print(f"  {name}: FAILED: {error}", flush=True)
            failure_count += 1
            continue
        shares = ", ".join(f"{program} {seconds / count:.2f}" for program, seconds in used.most_common(2))
        print(f"  {name}: {elapsed_s / count:.3f} s, CPU {used.total() / count:.2f} s ({shares})", flush=True)
    print(cluster.members[0].output("reghactl", "show", "health")[1], flush=True)
    return failure_count


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("store", choices=CLUSTERS)
    parser.add_argument("images", type=int, nargs="+", help="in ascending order")
    parser.add_argument("--skip", nargs="+", default=(), choices=("usage", "verify", "gc"), help="each reads all keys")
    options, failure_count = parser.parse_args(), 0
    with CLUSTERS[options.store]() as cluster:
        cluster.create().configure_gc('settle = "10s";')
        for first, end in zip([0, *options.images], options.images, strict=False):
            cluster.add_objects(Images(range(first, end)).objects)
            cluster.wait_healthy()
            cluster.members[0].shell("reghactl wait 4m redundant")
            print(f"{end} images", flush=True)
            failure_count += measure(cluster, options.skip)
        if failure_count:
            cluster.print_journals()
    return 1 if failure_count else 0


if __name__ == "__main__":
    sys.exit(main())
