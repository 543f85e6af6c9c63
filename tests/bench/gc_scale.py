#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""regha-gc beside `registry garbage-collect --dry-run`, on images of ten blobs in a hundred repositories.

Usage: gc_scale.py BIN folder|minio IMAGES... The store grows from one number to the next. MinIO is one server on
loopback, and both are in memory. reghad is pretended, so a close lacks the time that a registry takes to end.
"""
import contextlib
import io
import pathlib
import socket
import subprocess
import sys
import tarfile
import tempfile
import time

TESTS = pathlib.Path(__file__).resolve().parent.parent
sys.path += [str(TESTS / "lab"), str(TESTS / "supervisord/gc")]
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
        self.yaml, self.waiting = registry.configuration(f"http://{self.address}").partition("\n")[2], []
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


def measure(program, config):
    """GNU time tells the memory: a child of this process would count ours, too."""
    figures = config.with_name("figures")
    timed = ["/usr/bin/time", "-o", figures, "-f", "%e s, %M KiB"]
    dry = Reghad([*timed, program, "serve", config]).run(dry_run=True)
    print(f"{dry.manifests} images, {dry.stored} blobs: dry run {figures.read_text().strip()}, {dry.requests} requests {dry.reason}")
    real = Reghad([*timed, program, "serve", config]).run(closed=2)
    print(f"  collection {figures.read_text().strip()}, {real.deleted} of {real.garbage} blobs deleted in {real.closes} closes "
          f"of at most {real.closed_ns / 1e9:.2f} s {real.reason}", flush=True)
    old = Reghad([*timed, program, "serve", config]).run(closed=2, untagged=1e-9)
    print(f"  with --untagged {figures.read_text().strip()}, {old.deleted_manifests} of {old.garbage_manifests} manifests deleted in "
          f"{old.closes} closes of at most {old.closed_ns / 1e9:.2f} s {old.reason}", flush=True)
    subprocess.run([*timed, "/usr/bin/docker-registry", "garbage-collect", "--dry-run", config], env={}, capture_output=True, check=True)
    print(f"  registry garbage-collect --dry-run {figures.read_text().strip()}", flush=True)


def main(programs, kind, *counts):
    with contextlib.ExitStack() as undo:
        folder = pathlib.Path(undo.enter_context(tempfile.TemporaryDirectory(dir="/dev/shm")))
        store = Minio(folder, undo) if kind == "minio" else Folder(folder)
        (folder / "config.yml").write_text("version: 0.1\n" + store.yaml)
        for first, end in zip((0, *counts), counts):
            for number in range(int(first), int(end)):
                name = f"team/r{number % 100}"
                store.image(*(store.layer(f"{number} {layer}", name) for layer in range(9)), tag=f"t{number}", repository=name)
            for number in range(500):
                store.layer(f"garbage {number}")
            for number in range(100):
                store.image(store.layer(f"untagged {number}", f"team/r{number}"), repository=f"team/r{number}")
            if kind == "minio":
                store.flush()
            measure(pathlib.Path(programs).resolve() / "regha-gc", folder / "config.yml")


main(*sys.argv[1:])
