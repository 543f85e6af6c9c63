# SPDX-License-Identifier: GPL-2.0-or-later
"""regha-gc beside `registry garbage-collect --dry-run`, on images of ten blobs in a hundred repositories.

Usage: gc_scale.py [--peer BIN [--rounds N]] BIN folder|minio IMAGES... The store grows from one number to the next.
MinIO is one server on loopback, and both are in memory. reghad is pretended. "Working" is a run's time without its waits
and copying. With --peer, this build and the peer take turns on the same store, which gets the same garbage again before
each turn, and the medians of both are printed with their ratio; the exit status is 1 if this build works over 3 times as
long or needs 256 MiB. With --inspect, usage and verify are compared with a dry
run instead; the exit status is 1 if one takes over 1.5 times as long, needs 256 MiB, or grows 1.5 times faster than the store.
--collect adds the collections to --inspect, which saves filling the store a second time.
With --race, a real registry receives pushes just before gc deletes their keys, in a run with the default waits; the exit
status is 1 if one of them cannot be pulled for 10 s.
"""
import argparse
import collections
import concurrent.futures
import contextlib
import io
import itertools
import pathlib
import statistics
import subprocess
import sys
import tarfile
import tempfile
import threading
import time

from supervisord.gc import real
from supervisord.gc.intercept import intercepted
from supervisord.gc.pretended import TREE, Folder, Reghad, Rule
from supervisord.gc.property_hostile import HOLD_MAX_S, KEYS, Image, Pusher, Refused, Requests, missing
from registry import program, selected_version

DEFAULT_SETTLE_S = 30


class Minio(real.S3Bucket):
    """Filled by archives, which MinIO unpacks with the times of their files."""

    def __init__(self, folder, undo):
        server = undo.enter_context(real.Minio(folder))
        super().__init__(server, server.bucket().name, "")
        self.yaml, self.waiting = "version: 0.1\n" + self.yaml, []

    def put(self, key, content):
        self.waiting.append((key, content))
        if len(self.waiting) == 10000:
            self.flush()

    def flush(self):
        with tarfile.open(fileobj=(packed := io.BytesIO()), mode="w") as archive:
            for key, content in self.waiting:
                member = tarfile.TarInfo(TREE + key)
                member.size, member.mtime = len(content), int(time.time() - self.age)
                archive.addfile(member, io.BytesIO(content.encode()))
        self.waiting = []
        self.request("PUT", "archive.tar", body=packed.getvalue(), headers={"X-Amz-Meta-Snowball-Auto-Extract": "true"})


RETENTION = {"rules": [Rule("team/*", keep_younger_than=3600, keep_tags=("t*",))], "confirm": True}
RUNS = {"dry run": {"dry_run": True}, "collection": {}, "with --untagged": {"untagged": 1e-9}, "retention": RETENTION}
INSPECTIONS = {"dry run": {"dry_run": True}, "usage": {"task": "usage"}, "verify": {"task": "verify"}}


def timed(argv, figures):
    """GNU time reports the memory, because a child of this process would count ours too."""
    return ["/usr/bin/time", "-o", figures, "-f", "%e %M %U %S", *argv]


def measure(programs, config, name):
    figures = config.with_name("figures")
    reghad = Reghad(timed([pathlib.Path(programs).resolve() / "regha-gc", "serve", config], figures))
    reghad.socket.settimeout(None)
    report = reghad.run(**{**RUNS, **INSPECTIONS}[name])
    assert not report.reason, report.reason
    seconds, kibibytes, *cpu_seconds = map(float, figures.read_text().split())
    working_s = seconds - reghad.waiting_ns / 1e9
    print(f"  {programs} {name}: {seconds} s, {working_s:.2f} s working, {kibibytes:.0f} KiB, {report.requests} requests; {report.deleted} of "
          f"{report.garbage} blobs and {report.deleted_manifests} of {report.garbage_manifests} manifests deleted", flush=True)
    return {"seconds": seconds, "working seconds": working_s, "CPU seconds": sum(cpu_seconds), "KiB": kibibytes, "requests": report.requests}


def add_images(store, numbers, name):
    for number in numbers:
        repository, tag = f"team/r{number % 100}", f"{name}{number}"
        store.image(*(store.layer(f"{tag} {layer}", repository) for layer in range(9)), tag=tag, repository=repository)


def add_expired_images(store):
    add_images(store, range(500), "expired")
    if isinstance(store, Minio):
        store.flush()


def add_garbage(store):
    for number in range(500):
        store.layer(f"garbage {number}")
    for number in range(100):
        store.image(store.layer(f"untagged {number}", f"team/r{number}"), repository=f"team/r{number}")
    if isinstance(store, Minio):
        store.flush()


def take_turn(programs, store, config):
    add_garbage(store)
    figures = {name: measure(programs, config, name) for name in ("dry run", "collection")}
    time.sleep(1.01 - time.time() % 1)  # untagged manifests expire in the next second of the store's clock
    figures["with --untagged"] = measure(programs, config, "with --untagged")
    add_expired_images(store)
    return {**figures, "retention": measure(programs, config, "retention")}


def compare(options, store, config):
    """Returns whether this build is within its limits."""
    samples, builds = collections.defaultdict(lambda: ([], [])), [(0, options.bin), (1, options.peer)]
    for number in range(options.rounds):
        for side, programs in builds[::-1] if number % 2 else builds:
            for name, figures in take_turn(programs, store, config).items():
                for figure, value in figures.items():
                    samples[name, figure][side].append(value)
    print(f"{f'medians of {options.rounds} rounds':34}{'this':>10}{'peer':>10}{'ratio':>7}")
    for (name, figure), (ours, theirs) in samples.items():
        if statistics.median(theirs) > 0:
            print(f"{name:18}{figure:16}{statistics.median(ours):10.5g}{statistics.median(theirs):10.5g}"
                  f"{statistics.median(ours) / statistics.median(theirs):7.2f}")
    working = [[statistics.median(side) for side in samples[name, "working seconds"]] for name in RUNS]
    return all(ours <= 3 * theirs for ours, theirs in working) and all(max(samples[name, "KiB"][0]) < 256 * 1024 for name in RUNS)


def longest_outage(registry, push, is_done):
    """The longest time without a successful pull, including the half second between two attempts."""
    try:
        pushed = push.result()
    except Refused:
        return None
    longest_s, pulled_at = 0, time.monotonic()
    while not is_done.wait(0.5):
        if not missing(registry, *pushed):
            longest_s, pulled_at = max(longest_s, time.monotonic() - pulled_at), time.monotonic()
    assert not missing(registry, *pushed), f"{pushed} is lost"
    return max(longest_s, time.monotonic() - pulled_at)


def race(options, store, folder):
    """Returns whether each push is pullable again within 10 s."""
    triggers, outages, is_done = {}, {}, threading.Event()
    for number, (key_name, way) in enumerate(itertools.product(KEYS, ("same", "digest", "upload"))):
        image = Image(f"team/r{5 * number}", f"racing{number}", f"racing {number} {time.time()}")
        image.write(store)
        triggers[image.keys()[key_name]] = image, way, key_name
    add_expired_images(store)

    def before_operation(operation, key):
        if operation == "DELETE" and key in triggers:
            image, way, key_name = triggers.pop(key)
            push = pool.submit(Pusher(registry, Requests()).push, image, way)
            outages[key_name, way] = pool.submit(longest_outage, registry, push, is_done)
            concurrent.futures.wait([push], HOLD_MAX_S)
    with real.Registry(selected_version(), store.yaml, folder) as registry, concurrent.futures.ThreadPoolExecutor(2 * len(triggers)) as pool:
        try:
            with intercepted(options.bin, store, before_operation, with_listings=False) as start:
                report = start().run(settle=DEFAULT_SETTLE_S, **RETENTION)
        finally:
            is_done.set()
        seconds = {name: outage.result() for name, outage in outages.items() if outage.result() is not None}
    assert not report.reason and not triggers, (report.reason, triggers)
    for (key_name, way), outage_s in seconds.items():
        print(f"  {way} push before the deletion of its {key_name}: {outage_s:.1f} s")
    print(f"{len(seconds)} of {len(outages)} racing pushes acknowledged; unpullable for at most {max(seconds.values()):.1f} s", flush=True)
    return max(seconds.values()) < 10


def inspect(options, store, config, images, seconds_per_image):
    """Returns whether usage and verify are within their limits."""
    add_garbage(store)
    rounds = [{name: measure(options.bin, config, name) for name in INSPECTIONS} for _ in range(options.rounds)]
    seconds, cpu = ({name: statistics.median(each[name][figure] for each in rounds) for name in INSPECTIONS}
                    for figure in ("seconds", "CPU seconds"))
    is_ok = True
    for name in ("usage", "verify"):
        ratio, mebibytes = seconds[name] / seconds["dry run"], max(each[name]["KiB"] for each in rounds) / 1024
        growth = seconds[name] / images / seconds_per_image.setdefault(name, seconds[name] / images)
        is_ok &= ratio <= 1.5 and mebibytes < 256 and growth <= 1.5
        print(f"{name}: {seconds[name]} s, {ratio:.2f} times a dry run, {mebibytes:.0f} MiB, {growth:.2f} times the first time per image; "
              f"CPU {cpu[name]:.2f} s, {cpu[name] / cpu['dry run']:.2f} times a dry run", flush=True)
    return is_ok


def measure_registry(config):
    figures = config.with_name("figures")
    subprocess.run(timed([program(), "garbage-collect", "--dry-run", config], figures), env={}, capture_output=True, check=True)
    print("  registry garbage-collect --dry-run: {} s, {} KiB".format(*figures.read_text().split()), flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--peer", metavar="BIN")
    parser.add_argument("--inspect", action="store_true")
    parser.add_argument("--collect", action="store_true")
    parser.add_argument("--race", action="store_true")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("bin")
    parser.add_argument("kind", choices=("folder", "minio"))
    parser.add_argument("images", type=int, nargs="+")
    options = parser.parse_args()
    program()  # real.Registry does not build it.
    is_ok, seconds_per_image = True, {}
    with contextlib.ExitStack() as undo:
        folder = pathlib.Path(undo.enter_context(tempfile.TemporaryDirectory(dir="/dev/shm")))
        store, config = Minio(folder, undo) if options.kind == "minio" else Folder(folder), folder / "config.yml"
        config.write_text(store.yaml)
        for first, end in zip((0, *options.images), options.images):
            add_images(store, range(first, end), "t")
            print(f"{end} images", flush=True)
            if options.inspect:
                is_ok &= inspect(options, store, config, end, seconds_per_image)
                if options.collect:
                    take_turn(options.bin, store, config)
            elif options.peer:
                is_ok &= compare(options, store, config)
            elif not options.race:
                take_turn(options.bin, store, config)
                measure_registry(config)
            if options.race:
                is_ok &= race(options, store, folder)
    return 0 if is_ok else 1


sys.exit(main())
