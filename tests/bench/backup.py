# SPDX-License-Identifier: GPL-2.0-or-later
"""Times `reghactl backup` beside `rclone sync --fast-list --checksum`, from a store on loopback to a directory.

A size of 0 leaves a case out.
"""

import argparse
import hashlib
import os
import pathlib
import resource
import subprocess
import sys
import tempfile
import time

from supervisord.backup import one_node
from supervisord.gc import pretended, real

MB = 1000 * 1000
LAYER_MB = 50


def measure(*argv, environment=None):
    start = time.monotonic()
    subprocess.run(argv, env=environment, stdout=subprocess.DEVNULL, check=True)
    return time.monotonic() - start


def push(store, number, size):
    """Like a real layer, the data cannot be compressed."""
    repository, data = f"team/app{number % 100}", os.urandom(size)
    layer = hashlib.sha256(data).hexdigest()
    pretended.SIZES[layer] = size
    store.put(pretended.data(layer), data)
    store.put(f"repositories/{repository}/_layers/sha256/{layer}/link", f"sha256:{layer}")
    store.image(store.layer(os.urandom(50).hex(), repository), layer, tag=f"v{number}", repository=repository)


def run_rclone(bucket, directory):
    server = bucket.minio
    remote = {"TYPE": "s3", "PROVIDER": "Other", "ENDPOINT": f"http://127.0.0.1:{server.port}", "REGION": server.region}
    remote |= {"ACCESS_KEY_ID": server.access_key, "SECRET_ACCESS_KEY": server.secret_key}
    environment = {f"RCLONE_CONFIG_STORE_{name}": value for name, value in remote.items()}
    options = ("--quiet", "--config=", "--fast-list", "--checksum")
    return measure("rclone", "sync", *options, f"store:{bucket.name}", directory, environment=environment)


def set_up(options, store, directory):
    one_node.configure(store.yaml)
    one_node.run(options.bin / "regha-admin", "backup", "init", directory)


def compare(options, bucket, directory, case):
    theirs, ours = run_rclone(bucket, f"{directory}/rclone"), measure(options.bin / "regha-admin", "backup")
    print(f"{case}: {ours:.2f} s, rclone {theirs:.2f} s, ratio {ours / theirs:.2f}", flush=True)


def compare_first(options, bucket):
    for number in range(options.megabytes // LAYER_MB):
        push(bucket, number, LAYER_MB * MB)
    for _ in range(options.rounds):
        with tempfile.TemporaryDirectory(dir=options.target) as directory:
            set_up(options, bucket, directory)
            compare(options, bucket, directory, f"first backup of {options.megabytes} MB")


def compare_unchanged(options, bucket):
    """rclone's first copy of so many objects would take minutes, so the bucket is filled from that copy."""
    with tempfile.TemporaryDirectory(dir=options.target) as directory:
        copy = real.Directory(f"{directory}/rclone")
        for number in range(options.images):
            push(copy, number, 1000)
        for key in copy.keys():  # noqa: SIM118 - A store is no dict. Concurrent writes lock Garage's SQLite.
            bucket.put(key, copy.get(key))
        set_up(options, bucket, directory)
        seconds = measure(options.bin / "regha-admin", "backup")
        print(f"first backup of {options.images} images: {seconds:.2f} s", flush=True)
        for _ in range(options.rounds):
            compare(options, bucket, directory, f"{options.images} unchanged images")


def measure_memory(options):
    """The layer is a sparse file in a directory."""
    state = hashlib.sha256()
    for _ in range(options.layer_megabytes):
        state.update(bytes(MB))
    with one_node.disk() as root, tempfile.TemporaryDirectory(dir=options.target) as directory:
        store, layer = real.Directory(root), state.hexdigest()
        store.put(pretended.data(layer), "")
        os.truncate(store.tree / pretended.data(layer), options.layer_megabytes * MB)
        store.image(store.layer("{}"), layer, tag="large")
        set_up(options, store, directory)
        seconds = measure(options.bin / "regha-admin", "backup")
    peak_mib = resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss // 1024
    print(f"a layer of {options.layer_megabytes} MB: {seconds:.2f} s, at most {peak_mib} MiB", flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("bin", type=lambda path: pathlib.Path(path).resolve())
    parser.add_argument("--store", choices=("garage", "minio"), default="garage")
    parser.add_argument("--megabytes", type=int, default=2000, help=f"in layers of {LAYER_MB} MB")
    parser.add_argument("--images", type=int, default=10000)
    parser.add_argument("--layer-megabytes", type=int, default=6000)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--target", default="/var/tmp")
    options = parser.parse_args()
    if os.getpid() != 1:
        os.execvp("unshare", ["unshare", "--pid", "--kill-child", "--mount-proc", sys.executable, *sys.argv])
    one_node.enter()
    one_node.shell(f"mount --bind {options.target} {options.target}")  # A backup needs a mount of its own.
    if options.layer_megabytes:
        measure_memory(options)  # First, because the peak is that of all child processes so far.
    with real.stores_of(options.store) as new_bucket:
        if options.megabytes:
            compare_first(options, new_bucket())
        if options.images:
            compare_unchanged(options, new_bucket())


if __name__ == "__main__":
    main()
