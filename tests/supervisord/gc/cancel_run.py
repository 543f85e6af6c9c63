# SPDX-License-Identifier: GPL-2.0-or-later
"""Cancelled pushes, mounts and deletions destroy nothing that was acknowledged, and leave no space behind.

A client hangs up in each step, beside a second client with the same content. It aims at single S3 requests of the
registry, or chooses a random time. Every acknowledged image must then pull, three Garage servers must have equal rows,
and gc and the abort of incomplete uploads must leave no unused block.

The seed chooses the content and the points of the hang-ups. The timing within the servers does not repeat.
"""

import argparse
import collections
import concurrent.futures
import contextlib
import functools
import http.client
import itertools
import os
import pathlib
import random
import re
import sys
import tempfile
import threading
import time
import unittest

import garage
import oci
from paths import BUILD, PROGRAMS
from supervisord.gc import garage_rows, real
from supervisord.gc.cancel_jobs import BASE, CONFIG, Job, cancel_overwrites
from supervisord.gc.garage_trio import GarageTrio, Upload, find_faketime
from supervisord.gc.hang_up import Canceller
from supervisord.gc.pretended import Reghad, data
from waiting import LabError, wait_for

JOBS_PER_MEASUREMENT = 15
COPY_THRESHOLDS = (5 << 30, 5 << 30, 4096)  # As from setup, but one cancelled client's layers count as huge.
LIFECYCLE = b"""<LifecycleConfiguration><Rule><Status>Enabled</Status><AbortIncompleteMultipartUpload>
<DaysAfterInitiation>1</DaysAfterInitiation></AbortIncompleteMultipartUpload></Rule></LifecycleConfiguration>"""


def pull(registry, image):
    """The digest of an image that is complete."""
    repository, tag = image
    digest = oci.digest(registry.request("GET", f"/v2/{repository}/manifests/{tag}").body)
    return None if registry.missing(repository, digest) else digest


def read_object(server, path):
    return real.Minio.request(server, "GET", path).body


def find_losses(expected, servers, read):
    for (name, value), server in zip(expected.items(), itertools.cycle(servers)):
        with contextlib.suppress(http.client.HTTPException):  # A missing block cuts the response short.
            if read(server, name) == value:
                continue
        yield name


class Scenario(contextlib.ExitStack):
    def __init__(self, options):
        super().__init__()
        self.options, self.started = options, time.monotonic()
        self.directory = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(dir="/dev/shm")))
        self.images, self.objects, self.abandoned_layers = {}, {}, []
        self.hang_ups, self.failures, self.has_ended = [], [], threading.Event()

    def expect_none(self, what, found):
        print(f"{time.monotonic() - self.started:4.0f} s  {what}: {len(found)}", flush=True)
        for example in found[:3]:
            print(f"        {example!s:.500}")
        if found:
            self.failures.append(what)

    def start_registry(self, port, copy_threshold=COPY_THRESHOLDS[0]):
        storage = f"{self.bucket.yaml_for(port)}    multipartcopythresholdsize: {copy_threshold}\n"
        return self.enter_context(real.Registry(self.options.version, storage, self.directory))

    def run_job(self, name, canceller, registry, is_measurement):
        def interrupt(step, request, second_client):
            if is_measurement:
                canceller.measure(step, request)
                second_client()
            elif (point := canceller.cancel(generator, step, request, second_client)) is not None:
                self.hang_ups.append((step, point))

        generator = random.Random(f"{self.options.seed} {name}")
        job = Job(generator, name, registry, interrupt)
        self.images.update(job.run(deletes_tags=self.options.version == 3))
        self.abandoned_layers.append(oci.digest(job.abandoned_layer))

    def run_jobs(self, lane):
        """The two clients use different registries and servers."""
        start_registry = functools.partial(self.start_registry, copy_threshold=COPY_THRESHOLDS[lane])
        with Canceller(self.servers[lane].port, start_registry) as canceller:
            canceller.callback(self.has_ended.set)
            for number in itertools.count():
                is_measurement = number % JOBS_PER_MEASUREMENT == 0
                self.run_job(f"{lane}-{number}", canceller, self.registries[lane - 1], is_measurement)
                has_all_steps = {step for step, _ in self.hang_ups} == set(canceller.profiles)
                if self.has_ended.is_set() or (has_all_steps and len(self.hang_ups) >= self.options.count):
                    return

    def cancel(self):
        self.registries = [self.start_registry(server.port) for server in self.servers]
        self.registries[0].blob(BASE, CONFIG)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(self.run_jobs, range(len(self.servers))))
        generator = random.Random(self.options.seed)
        self.objects = cancel_overwrites(generator, self.bucket.name, self.servers, self.options.overwrites)
        for step, count in sorted(collections.Counter(step for step, _ in self.hang_ups).items()):
            print(f"{step:16}{count:5} hang-ups at {sum(each == step for each, _ in set(self.hang_ups))} points")
        print(f"{len(self.hang_ups)} cancellations, {len(self.images)} images, {len(self.objects)} overwrites")

    def check_content(self, when):
        self.expect_none(f"lost images {when}", list(find_losses(self.images, self.registries, pull)))
        self.expect_none(f"lost objects {when}", list(find_losses(self.objects, self.servers, read_object)))

    def collect(self):
        config = self.directory / "gc.yml"
        config.write_text(f"version: 0.1\n{self.bucket.yaml}")
        for _ in range(2):  # The grace period passes by the store's clock.
            real.Minio.wait_for_next_second()
        reghad = Reghad([PROGRAMS / "regha-gc", "serve", config])
        reghad.socket.settimeout(None)
        report = reghad.run(consistent=True, grace=1, grace_for_uploads=True, confirm=True)
        self.expect_none("problems of gc", [*reghad.offenders, *filter(None, [report.reason])])
        garbage = set(map(data, self.abandoned_layers))
        self.expect_none("keys left", [key for key in self.bucket.objects() if key in garbage or "/_uploads/" in key])


class OnMinio(Scenario):
    def run(self):
        server = self.enter_context(real.Minio(self.directory))
        self.servers, self.bucket = [server] * 3, server.bucket()
        self.cancel()
        self.check_content("before cleanup")
        self.collect()
        self.check_content("after cleanup")


class OnGarage(Scenario):
    def wait_for_none(self, what, find):
        """The limit is far below the ten minutes after which Garage's periodic sync would hide a difference."""
        with contextlib.suppress(LabError):
            wait_for(what, lambda: not find(), 30 if self.failures else 120, every=0.5)
        self.expect_none(what, find())

    def find_on_all(self, find):
        return [each for server in self.servers for each in find(server)]

    def start_servers(self):
        self.trio = self.enter_context(GarageTrio())
        preloaded = (BUILD / "lib/garage-nodelay.so").resolve(strict=True)
        self.trio.create(garage.find(), {"RUST_LOG": "garage=warn", "LD_PRELOAD": preloaded})
        self.trio.edit_settings('"10MiB"', '"1MiB"\nrpc_timeout_msec = 60000')
        self.trio.edit_settings("[s3_api]\n", "[s3_api]\ncopy_parts_without_reading = true\n")
        self.trio.restart([garage.find()] * 3)
        self.servers, self.bucket = self.trio.nodes, self.trio.nodes[0].open_bucket()
        self.bucket.request("PUT", "", {"lifecycle": ""}, LIFECYCLE)
        self.servers[0].run("worker", "set", "--all-nodes", "resync-tranquility", "0").check_returncode()

    def abort_incomplete_uploads(self):
        """As regha does in a created Garage. No S3 listing shows an unfinished copy, so gc cannot remove it."""
        words = ("bucket", "cleanup-incomplete-uploads", "--older-than", "1s", garage.BUCKET)
        self.servers[0].run(*words).check_returncode()
        self.wait_for_none("leaked references", lambda: self.find_on_all(garage_rows.find_leaked_references))
        self.wait_for_none("block files without a row", lambda: self.find_on_all(garage_rows.find_unknown_files))

    def complete_upload_without(self, server):
        """That server will apply an operator's lifecycle rule while its own row still shows an incomplete upload."""
        upload, content = Upload(self.servers[0]), os.urandom(10_000)
        upload.put_part(content)
        self.wait_for_none("unequal rows after gc", lambda: garage_rows.find_unequal_rows(self.servers))
        server.stop()
        assert upload.complete(self.servers[0])
        self.objects[f"/{garage.BUCKET}/{upload.key}"] = content

    def apply_lifecycle_rule(self):
        def read_date(server):
            return re.findall(r"\d{4}-\d\d-\d\d", server.run("worker", "get", "lifecycle-last-completed").stdout)

        self.complete_upload_without(self.servers[-1])
        self.trio.restart_with_clock("+3d")
        today = [time.strftime("%F", time.gmtime())]
        for server in self.servers:
            wait_for("the lifecycle worker", lambda: read_date(server) > today, 300, every=0.5)
        self.servers[0].run("repair", "--all-nodes", "--yes", "tables").check_returncode()
        self.wait_for_none("leaks after the sync", lambda: self.find_on_all(garage_rows.find_leaked_references))

    def free_blocks(self):
        def find_files(server):
            server.run("block", "retry-now", "--all")  # A deletion fails while another server restarts.
            return garage_rows.find_unreferenced_files(server)

        self.trio.restart_with_clock("+73h")
        # The restarts kill the servers, which then forget the deletions that they planned in the last two seconds.
        self.servers[0].run("repair", "--all-nodes", "--yes", "blocks").check_returncode()
        self.wait_for_none("unreferenced block files", lambda: self.find_on_all(find_files))

    def run(self):
        self.start_servers()
        self.cancel()
        self.check_content("before cleanup")
        self.wait_for_none("unequal rows", lambda: garage_rows.find_unequal_rows(self.servers))
        self.collect()
        self.wait_for_none("rows of uploads", lambda: self.find_on_all(garage_rows.find_upload_rows))
        self.abort_incomplete_uploads()
        self.apply_lifecycle_rule()
        self.free_blocks()
        self.trio.restart_with_clock("+0")  # Garage checks the date of a signature.
        self.check_content("after cleanup")


def require_servers(options):
    real.require(options.store, versions=[options.version])
    if options.store == "minio":
        return
    if not find_faketime():
        raise unittest.SkipTest("needs libfaketime")
    if not options.any_garage and not garage.survives_cancellation():
        raise unittest.SkipTest("a Garage before 2.5.0+regha4 fails; set REGHA_GARAGE=crate, or use --any-garage")


def main(argv):
    """Returns the failed checks, or None."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--count", type=int, default=5000, help="requests to a registry that end without an answer")
    parser.add_argument("--overwrites", type=int, default=1000, help="further hang-ups, directly on the store")
    parser.add_argument("--seed", type=int, default=random.randrange(10**6))
    parser.add_argument("--store", choices=("garage", "minio"), default="garage")
    parser.add_argument("--version", type=int, choices=(2, 3), default=3, help="of Distribution")
    parser.add_argument("--any-garage", action="store_true", help="do not skip a Garage that is known to fail")
    options = parser.parse_args(argv)
    require_servers(options)
    print("repeat: tests/python", __file__, *argv, "--seed", options.seed, flush=True)
    with {"garage": OnGarage, "minio": OnMinio}[options.store](options) as scenario:
        scenario.run()
    return f"FAILED: {', '.join(scenario.failures)}" if scenario.failures else None


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
