# SPDX-License-Identifier: GPL-2.0-or-later
"""Writing, copying and purging in each kind of store."""

import contextlib
import errno
import http.server
import itertools
import os
import tempfile
import threading
import time
import unittest

import pytest

from supervisord.gc import pretended, real
from supervisord.gc.store_driver import run

pytestmark = [pytest.mark.slow, pytest.mark.sanitized, pytest.mark.usefixtures("build")]

SOURCE, TARGET = "blobs/sha256/ab/abcd/data", "regha/gc-trash/1/abcd"


class CopyLimit(http.server.BaseHTTPRequestHandler):
    """A proxy that rejects every single copy, as Amazon S3 does above 5 GiB."""

    protocol_version = "HTTP/1.1"

    def log_message(self, *_):
        pass

    def forward(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.requests.append((self.command, self.path, self.headers))
        if "x-amz-copy-source" in self.headers and "partNumber" not in self.path:
            status, text = pretended.error(400, "InvalidRequest")
        elif self.server.failing_part in self.path:
            status, text = pretended.error(507, "XMinioStorageFull")
        elif self.server.completion_errors and self.command == "POST" and "uploadId" in self.path:
            if not (error := next(self.server.completion_errors)):
                raise ConnectionAbortedError
            status, text = pretended.error(*error)
        else:
            response = real.send(self.server.target_port, self.command, self.path, body, dict(self.headers))
            status, text = response.status, response.body.decode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(text.encode())))
        self.end_headers()
        self.wfile.write(text.encode())

    do_GET = do_HEAD = do_PUT = do_POST = do_DELETE = forward


@contextlib.contextmanager
def copy_limit(bucket, failing_part=0, completion_errors=None):
    """`completion_errors` yields the status and the code of each response, or None to close the connection."""
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), CopyLimit) as proxy:
        proxy.target_port, proxy.requests, proxy.failing_part = bucket.minio.port, [], f"partNumber={failing_part}&"
        proxy.completion_errors = completion_errors
        proxy.handle_error = lambda *_: None  # the collector resets its connections
        proxy.yaml = bucket.yaml_for(proxy.server_port)
        threading.Thread(target=proxy.serve_forever, args=(0.01,), daemon=True).start()
        yield proxy
        proxy.shutdown()


class AnyStore:
    @classmethod
    def setUpClass(cls):
        real.require(cls.kind)
        cls.new_store = staticmethod(cls.enterClassContext(real.stores_of(cls.kind)))

    def setUp(self):
        self.store = self.new_store("a root+/ä")
        self.store.put(SOURCE, "data")

    def test_writes_create_and_replace_objects(self):
        contents = {SOURCE: "new", **{f"repositories/a/_layers/{i}/link": "x" * i for i in range(20)}}
        result = run(self.store.yaml, "write", *(word for pair in contents.items() for word in pair))
        self.assertEqual(result.error, 0, result)
        self.assertEqual({key: self.store.get(key).decode() for key in self.store.objects()}, contents)

    def test_a_copy_replaces_its_target_and_outlives_its_source(self):
        self.store.put(TARGET, "old")
        for _ in range(2):
            self.assertEqual(run(self.store.yaml, "copy", SOURCE, TARGET, 4).error, 0)
        self.store.remove(SOURCE)
        self.assertEqual(run(self.store.yaml, "copy", TARGET, SOURCE, 4).error, 0)
        self.store.remove(TARGET)
        self.assertEqual({key: self.store.get(key) for key in self.store.objects()}, {SOURCE: b"data"})

    def test_a_missing_source_is_reported(self):
        self.assertEqual(run(self.store.yaml, "copy", "blobs/none", TARGET, 4).error, errno.ENOENT)

    def test_purging_keeps_current_objects(self):
        self.store.put(TARGET, "copy")
        self.assertEqual(run(self.store.yaml, "purge", "regha/gc-trash/").error, 0)
        self.assertEqual(self.store.get(TARGET), b"copy")


class AnyBucket(AnyStore):
    def test_a_copy_that_is_too_large_is_made_in_parts(self):
        content = os.urandom(33 << 20)
        self.store.put(SOURCE, content)
        with copy_limit(self.store, failing_part=2) as proxy:
            self.assertEqual(run(proxy.yaml, "copy", SOURCE, TARGET, len(content)).error, errno.ENOSPC)
        self.assertNotIn(
            b"<Upload>", self.store.request("GET", "", {"uploads": "", "prefix": self.store.prefix + TARGET}).body
        )
        with copy_limit(self.store) as proxy:
            result = run(proxy.yaml, "copy", SOURCE, TARGET, len(content))
        self.assertEqual(result.error, 0, result)
        self.assertTrue(self.store.get(TARGET) == content)
        steps = [headers for _, path, headers in proxy.requests if "uploadId" in path]
        self.assertEqual([headers["x-amz-acl"] for headers in steps], [None] * 3)

    def test_only_a_refused_completion_is_aborted(self):
        content = os.urandom(33 << 20)
        self.store.put(SOURCE, content)
        refusal = (400, "InvalidPart")
        for errors, abort_count in ([refusal], 1), ([(503, "ServiceUnavailable")], 0), ([None, refusal], 0):
            with copy_limit(self.store, completion_errors=itertools.cycle(errors)) as proxy:
                self.assertNotEqual(run(proxy.yaml, "copy", SOURCE, TARGET, len(content)).error, 0)
            self.assertEqual([method for method, *_ in proxy.requests].count("DELETE"), abort_count)


class VersionedBucket(AnyBucket):
    def test_purging_removes_versions_and_markers_only_below_the_prefix(self):
        self.store.put(TARGET + "-unversioned", "0")
        self.store.set_versioning("Enabled")
        for key in (SOURCE, TARGET, TARGET + "-unversioned", TARGET + "-current") * 2:
            self.store.put(key, "1")
        for key in (SOURCE, TARGET, TARGET + "-unversioned"):
            self.store.remove(key)
        self.assertEqual(run(self.store.yaml, "purge", "regha/gc-trash/").error, 0)
        self.assertEqual([key for key, _ in self.store.versions("regha/")], [TARGET + "-current"])
        self.assertEqual(len(self.store.versions("blobs/")), 4)


class Minio(VersionedBucket, unittest.TestCase):
    kind = "minio"


@pytest.mark.long
class Ceph(VersionedBucket, unittest.TestCase):
    kind = "ceph"


@pytest.mark.long
class Garage(AnyBucket, unittest.TestCase):
    kind = "garage"


class Directory(AnyStore, unittest.TestCase):
    kind = "directory"

    def test_a_copy_is_a_hard_link(self):
        run(self.store.yaml, "copy", SOURCE, TARGET, 4)
        self.assertTrue((self.store.tree / TARGET).samefile(self.store.tree / SOURCE))

    def test_regha_may_be_on_another_file_system(self):
        (self.store.tree / "regha").symlink_to(self.enterContext(tempfile.TemporaryDirectory(dir="/var/tmp")))
        self.assertEqual(run(self.store.yaml, "copy", SOURCE, TARGET, 4).error, 0)
        self.assertEqual(run(self.store.yaml, "write", SOURCE, "new").error, 0)
        self.assertEqual((self.store.get(TARGET), self.store.get(SOURCE)), (b"data", b"new"))


class FaultyStore(unittest.TestCase):
    def copy(self, respond, **options):
        bucket = pretended.Bucket()
        self.addCleanup(bucket.server_close)
        self.addCleanup(bucket.shutdown)
        bucket.put(SOURCE, "data")
        bucket.fault = lambda verb, key: respond() if verb == "COPY" else None
        return run(bucket.yaml, "copy", SOURCE, TARGET, 4, **options)

    def test_status_200_without_a_result_is_a_failure(self):
        for body, error in (
            (pretended.error(0, "InternalError")[1], errno.EIO),
            ("  ", errno.EIO),
            (pretended.error(0, "XMinioStorageFull")[1], errno.ENOSPC),
            (pretended.error(0, "QuotaExceeded")[1], errno.EDQUOT),
        ):
            self.assertEqual(self.copy(lambda body=body: (200, body)).error, error, body)

    def test_a_transient_failure_is_retried(self):
        responses = [None, pretended.error(200, "InternalError")]
        self.assertEqual(self.copy(responses.pop).error, 0)

    def test_the_owner_can_abort_a_running_copy(self):
        self.assertEqual(self.copy(lambda: time.sleep(0.2), fail_at=2)[:2], (errno.ECANCELED, 2))
