# SPDX-License-Identifier: GPL-2.0-or-later
"""regha's build of Distribution keeps upstream's command lines, middleware, tracing and checks."""

import json
import os
import pathlib
import subprocess
import tempfile
import unittest

import pytest

import garage
import oci
import registry
from s3_relay import Relay
from supervisord.gc import real
from supervisord.gc.pretended import data
from waiting import wait_for

pytestmark = [pytest.mark.slow, pytest.mark.plain]

CDN = "https://cdn.example.org"  # No test follows a redirect.
MIB = 1 << 20


def is_part(request):
    return "partNumber=" in request.target


class OnGarage(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        real.require("garage", versions=[3])
        cls.new_store = staticmethod(cls.enterClassContext(real.stores_of("garage")))
        cls.directory = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))

    def setUp(self):
        self.store = self.new_store()
        self.relay = self.enterContext(Relay(self.store.minio.port))
        self.created = {"REGHA_CREATED_STORE": f"http://127.0.0.1:{self.relay.server_port}"}

    def start(self, more="", **environment):
        storage = self.store.yaml_for(self.relay.server_port)
        return self.enterContext(real.Registry(3, storage, self.directory, more, **environment))

    def unsigned_requests(self):
        return [each for each in self.relay.requests if each.headers["X-Amz-Content-Sha256"] == "UNSIGNED-PAYLOAD"]

    def test_only_parts_for_the_created_store_omit_their_hash(self):
        for environment in {}, {"REGHA_CREATED_STORE": ""}, {"REGHA_CREATED_STORE": "http://127.0.0.1"}:
            self.start(**environment).image("app", "v1")
        self.assertEqual(self.unsigned_requests(), [])
        self.start(**self.created).image("app", "v1")
        self.assertEqual([is_part(request) for request in self.unsigned_requests()], [True, True])
        self.assertRegex(self.unsigned_requests()[0].headers["Authorization"], r"SignedHeaders=\S*content-md5")

    def test_flipped_bit_in_a_part_is_refused(self):
        def flip_bit(request):
            if f"partNumber={number}&" in request.target:
                request.body = request.body[:-1] + bytes([request.body[-1] ^ 1])

        server = self.start(**self.created)
        for size, number, has_patch in (100, 1, False), (100, 1, True), (11 * MIB, 1, False), (11 * MIB, 2, True):
            print(f"{size=} {number=} {has_patch=}")
            layer, self.relay.fault, self.relay.requests = os.urandom(size), flip_bit, []
            response, digest = server.request("POST", "/v2/app/blobs/uploads/"), oci.digest(layer)
            if has_patch:
                response = server.request("PATCH", response.headers["Location"], layer)
            if response.status == 202:
                target = f"{response.headers['Location']}&digest={digest}"
                response = server.request("PUT", target, None if has_patch else layer)
            self.assertGreaterEqual(response.status, 400)
            self.assertIn(400, [request.status for request in self.unsigned_requests()])
            server.request("HEAD", f"/v2/app/blobs/{digest}", expect=404)
            self.relay.fault = lambda _: None
            self.assertTrue(server.has_blob("app", server.blob("app", layer)["digest"]))

    def test_lookups_are_merged_only_within_a_request(self):
        server = self.start()
        for kind, item in ("manifests/v1", server.image("app", "v1")), ("blobs/{}", server.blob("app", b"layer")):
            target = f"/v2/app/{kind.format(item['digest'])}"
            for _ in range(2):
                self.relay.requests.clear()
                self.assertEqual(oci.digest(server.request("GET", target).body), item["digest"])
                self.assertEqual(len(self.relay.requests), 3)
            self.store.remove(data(item["digest"].removeprefix("sha256:")))
            server.request("HEAD", target, expect=404)

    def test_unreadable_or_oversized_manifest_is_an_error(self):
        server, index = self.start(), json.dumps({"schemaVersion": 2, "mediaType": real.INDEX, "manifests": []})
        for tag, size, status in ("largest", 4 * MIB, 200), ("oversized", 4 * MIB + 1, 500):
            self.store.manifest(index.ljust(size), tag, "app")
            server.request("GET", f"/v2/app/manifests/{tag}", expect=status)
        self.relay.fault = lambda request: "blobs" in request.target and request.refuse(403, "AccessDenied")
        server.request("GET", "/v2/app/manifests/largest", expect=500)

    def test_middleware_of_the_operator_works_beside_ours(self):
        key = self.directory / "cloudfront.pem"
        subprocess.run(["openssl", "genrsa", "-traditional", "-out", key], check=True, capture_output=True)
        for name, options in ("redirect", {}), ("cloudfront", {"privatekey": str(key), "keypairid": "id"}):
            entries = json.dumps([{"name": name, "options": {"baseurl": CDN, **options}}])
            for source in {"more": f"middleware:\n  storage: {entries}\n"}, {"REGISTRY_MIDDLEWARE_STORAGE": entries}:
                server = self.start(**source, **self.created, REGISTRY_STORAGE_REDIRECT_DISABLE="false")
                self.relay.requests.clear()
                response = server.request("GET", f"/v2/app/blobs/{server.blob('app', b'layer')['digest']}", expect=307)
                self.assertTrue(response.headers["Location"].startswith(f"{CDN}/docker/"), source)
                self.assertTrue(self.unsigned_requests())
                server.request("GET", "/v2/unknown/tags/list", expect=404)

    def test_spans_reach_an_exporter_or_the_debug_log(self):
        for environment in {"OTEL_TRACES_EXPORTER": "console"}, {"REGISTRY_LOG_LEVEL": "debug"}:
            server = self.start(**environment, OTEL_BSP_SCHEDULE_DELAY="10")
            server.request("GET", "/v2/_catalog")
            log = server.config.with_suffix(".log")
            for span in "List", "GET /v2/_catalog":
                wait_for(span, lambda: f'"Name":"{span}"' in log.read_text().replace("\\", ""))

    def test_debug_server_has_its_pages(self):
        port = garage.reserve_port()
        self.start(f"  debug: {{addr: '127.0.0.1:{port}', prometheus: {{enabled: true}}}}\n")
        for page in "metrics", "debug/health", "debug/vars", "debug/pprof/":
            curl = ["curl", "-fs", "--noproxy", "*", f"http://127.0.0.1:{port}/{page}"]
            wait_for(page, lambda: subprocess.run(curl, capture_output=True, check=False).returncode == 0)

    @pytest.mark.long
    def test_command_lines_have_the_results_of_the_stock_program(self):
        def run(program, line, **environment):
            words = ["registry", *line.split()]
            done = subprocess.run(words, executable=program, env=environment, capture_output=True, check=False)
            return done.returncode, done.stdout, done.stderr

        server = self.start()
        server.image("app", "v1")
        lines = "", "--version", "--help", "--bad", "serve", "serve -h", "serve /absent", "serve /dev/null"
        for line in *lines, "garbage-collect", f"garbage-collect --dry-run {server.config}":
            for environment in {}, {"REGISTRY_CONFIGURATION_PATH": "/missing"}:
                if not (environment and "/" in line):  # A warning about the variable has the time.
                    expected = run(registry.stock_program(), line, **environment)
                    self.assertEqual(run(registry.program(3), line, **environment), expected)
