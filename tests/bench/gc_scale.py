#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""regha-gc beside `registry garbage-collect --dry-run`, on images of ten blobs in a hundred repositories.

Usage: gc_scale.py [--peer BIN [--rounds N]] BIN folder|minio IMAGES... The store grows from one number to the next.
MinIO is one server on loopback, and both are in memory. reghad is pretended, so a close lacks the time that a registry
takes to end. With --peer, this build and the peer take turns on the same store, which gets the same garbage again before
each turn, and the medians of both are printed with their ratio. With --inspect, usage and verify are compared with a dry
run instead; the exit status is 1 if one takes over 1.5 times as long, needs 256 MiB, or grows 1.5 times faster than the store.
--collect adds the collections to --inspect, which saves filling the store a second time.
"""
import argparse
import collections
import contextlib
import io
import pathlib
import socket
import statistics
import subprocess
import sys
import tarfile
import tempfile
import time

TESTS = pathlib.Path(__file__).resolve().parent.parent
sys.path += [str(TESTS / "lab/kit"), str(TESTS / "supervisord/gc")]
import minio
import registry
from machine import wait_for
from pretended import TREE, Folder, Reghad, Store


class Minio(Store):
    """Filled by archives, which MinIO unpacks with the times of their files."""

    def __init__(self, folder, undo):
        with socket.create_server(("127.0.0.1", 0)) as free:
            self.address = f"127.0.0.1:{free.getsockname()[1]}"
        server = subprocess.Popen([minio.find(), "server", "--quiet", "--address", self.address, folder / "drive"], stdout=subprocess.DEVNULL,
                                  env={**minio.ENVIRONMENT, "HOME": folder, "MINIO_BROWSER": "off", "MINIO_UPDATE": "off"})
        undo.callback(lambda: (server.kill(), server.wait()))
        self.yaml, self.waiting = registry.configuration(f"http://{self.address}"), []
        wait_for("the bucket", lambda: self.send("", b""), 90, every=0.5)

    def send(self, path, body):
        return subprocess.run(["curl", "-sf", "--noproxy", "*", "--aws-sigv4", "aws:amz:us-east-1:s3", "-u", f"{minio.USER}:{minio.PASSWORD}",
                               "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD", "-H", "X-Amz-Meta-Snowball-Auto-Extract: true", "-X", "PUT",
                               "--data-binary", "@-", f"http://{self.address}/{minio.BUCKET}{path}"], input=body).returncode == 0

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
        assert self.send("/archive.tar", packed.getvalue())


RUNS = {"dry run": {"dry_run": True}, "collection": {"closed": 2}, "with --untagged": {"closed": 2, "untagged": 1e-9}}
INSPECTIONS = {"dry run": {"dry_run": True}, "usage": {"task": "usage"}, "verify": {"task": "verify"}}


def timed(argv, figures):
    """GNU time reports the memory, because a child of this process would count ours too."""
    return ["/usr/bin/time", "-o", figures, "-f", "%e %M %U %S", *argv]


def measure(programs, config, name):
    figures = config.with_name("figures")
    report = Reghad(timed([pathlib.Path(programs).resolve() / "regha-gc", "serve", config], figures)).run(**{**RUNS, **INSPECTIONS}[name])
    seconds, kibibytes, *cpu_seconds = map(float, figures.read_text().split())
    print(f"  {programs} {name}: {seconds} s, {kibibytes:.0f} KiB, {report.requests} requests; {report.deleted} of {report.garbage} blobs and "
          f"{report.deleted_manifests} of {report.garbage_manifests} manifests deleted in {report.closes} closes of at most "
          f"{report.closed_ns / 1e9:.2f} s {report.reason}", flush=True)
    return {"seconds": seconds, "CPU seconds": sum(cpu_seconds), "KiB": kibibytes, "requests": report.requests, "longest close": report.closed_ns / 1e9}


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
    return {**figures, "with --untagged": measure(programs, config, "with --untagged")}


def compare(options, store, config):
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
    print(f"longest close of this build: {max(max(samples[name, 'longest close'][0]) for name in RUNS):.2f} s of 2 s", flush=True)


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
    subprocess.run(timed(["/usr/bin/docker-registry", "garbage-collect", "--dry-run", config], figures), env={}, capture_output=True, check=True)
    print("  registry garbage-collect --dry-run: {} s, {} KiB".format(*figures.read_text().split()), flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--peer", metavar="BIN")
    parser.add_argument("--inspect", action="store_true")
    parser.add_argument("--collect", action="store_true")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("bin")
    parser.add_argument("kind", choices=("folder", "minio"))
    parser.add_argument("images", type=int, nargs="+")
    options = parser.parse_args()
    is_ok, seconds_per_image = True, {}
    with contextlib.ExitStack() as undo:
        folder = pathlib.Path(undo.enter_context(tempfile.TemporaryDirectory(dir="/dev/shm")))
        store, config = Minio(folder, undo) if options.kind == "minio" else Folder(folder), folder / "config.yml"
        config.write_text(store.yaml)
        for first, end in zip((0, *options.images), options.images):
            for number in range(first, end):
                name = f"team/r{number % 100}"
                store.image(*(store.layer(f"{number} {layer}", name) for layer in range(9)), tag=f"t{number}", repository=name)
            print(f"{end} images", flush=True)
            if options.inspect:
                is_ok &= inspect(options, store, config, end, seconds_per_image)
                if options.collect:
                    take_turn(options.bin, store, config)
            elif options.peer:
                compare(options, store, config)
            else:
                take_turn(options.bin, store, config)
                measure_registry(config)
    return 0 if is_ok else 1


sys.exit(main())
