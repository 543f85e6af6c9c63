# SPDX-License-Identifier: GPL-2.0-or-later
"""reghactl setup on a real Ceph and on a simulated Amazon S3, Garage and Swift."""
import contextlib
import http.server
import math
import re
import threading
import time

import pytest

import ceph
from registry import Registry
from supervisord.setup.stage import ADDRESS, NODE, open_stage
from waiting import wait_for

pytestmark = [pytest.mark.root, pytest.mark.sanitized]


@pytest.fixture(scope="module")
def stage(build):
    with open_stage(mounts=Registry().mounts()) as stage:
        (stage.folder / "etc/default/minio").unlink()
        yield stage


@pytest.fixture
def ceph_server(stage):
    programs = ceph.find() or pytest.skip("needs Ceph")
    with contextlib.ExitStack() as stack:
        with stage.machine.inside_network():
            server = stack.enter_context(ceph.Loopback(programs))
        yield server


@contextlib.contextmanager
def serve(stage, handler):
    with stage.machine.inside_network():
        server = http.server.HTTPServer(("127.0.0.1", 0), handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    try:
        yield server
    finally:
        server.shutdown()
        server.server_close()


def run_setup(stage, url, *words):
    stage.forget_answers()
    (stage.folder / "secret").write_text(ceph.SECRET_KEY + "\n")
    return stage.setup("--yes", "--nodes", NODE, "--address", ADDRESS, "--s3", url, "--access-key", ceph.ACCESS_KEY,
                       "--secret-file", stage.folder / "secret", *words)


class Amazon(http.server.BaseHTTPRequestHandler):
    """Throttles the first CreateBucket, and denies all objects, so that setup ends once it has made the bucket."""

    def log_message(self, *_):
        pass

    def version_string(self):
        return self.server.product

    def reply(self, status, code):
        self.send_response(status)
        self.send_header("Retry-After", "1")
        self.end_headers()
        self.wfile.write(f"<Error><Code>{code}</Code></Error>".encode())

    def do_GET(self):
        self.reply(404, "NoSuchBucket")

    def do_PUT(self):
        body = self.rfile.read(int(self.headers["Content-Length"])).decode()
        if self.path.rstrip("/") != "/registry":
            return self.reply(403, "AccessDenied")
        location = "".join(re.findall("<LocationConstraint>(.*)</LocationConstraint>", body))
        self.server.creations.append((time.monotonic(), location))
        if len(self.server.creations) == 1:
            return self.reply(503, "SlowDown")
        if location != self.server.location:
            return self.reply(400, "IllegalLocationConstraintException")
        return self.reply(200, "")


@pytest.mark.parametrize(("product", "region", "locations"), [
    ("AmazonS3", "eu-west-1", ["eu-west-1"] * 2),
    ("AmazonS3", "us-east-1", ["", ""]),
    ("nginx", "eu-west-1", ["", "", "eu-west-1"]),
], ids=["other_region", "default_region", "behind_a_proxy"])
def test_bucket_is_created_on_a_throttling_amazon(stage, product, region, locations):
    with serve(stage, Amazon) as server:
        server.product, server.creations, server.location = product, [], locations[-1]
        done = run_setup(stage, f"http://127.0.0.1:{server.server_port}", "--region", region)
    assert "is denied PUT registry/regha/setup" in done.stderr, done.stderr
    assert [location for _, location in server.creations] == locations, server.creations
    assert server.creations[1][0] - server.creations[0][0] >= 1, "Retry-After was ignored"


class ReconnectingGarage(Amazon):
    """The first signed request makes it notice that its peers have restarted. It then knows no access key."""

    def do_GET(self):
        if "Authorization" not in self.headers:
            return self.reply(403, "AccessDenied")
        self.server.noticed_at = self.server.noticed_at or time.monotonic()
        if time.monotonic() - self.server.noticed_at >= self.server.reconnection_s:
            return self.reply(403, "InvalidAccessKeyId")
        self.send_response(503)  # Garage sends no Retry-After.
        self.end_headers()
        return self.wfile.write(b"<Error><Code>ServiceUnavailable</Code></Error>")


@pytest.mark.parametrize(("reconnection_s", "error"), [(2, "has no access key"), (math.inf, "is not ready")],
                         ids=["reconnects", "stays_unavailable"])
def test_setup_waits_until_garage_has_reconnected_to_its_peers(stage, reconnection_s, error):
    with serve(stage, ReconnectingGarage) as server:
        server.product, server.noticed_at, server.reconnection_s = "", None, reconnection_s
        done = run_setup(stage, f"http://127.0.0.1:{server.server_port}")
    assert error in done.stderr, done.stderr


class Swift(Amazon):
    """Only a signed request reaches its S3 API. stores_test.py runs the real Swift."""

    def do_GET(self):
        if self.server.has_s3_api and "Authorization" in self.headers:
            return self.reply(403, "SignatureDoesNotMatch")
        return self.send_error(404)


def test_signed_request_decides_whether_a_server_has_an_s3_api(stage):
    with serve(stage, Swift) as server:
        server.product = ""
        for server.has_s3_api, error in ((True, "the secret key is wrong"), (False, "is not the port of an S3 API")):
            done = run_setup(stage, f"http://127.0.0.1:{server.server_port}")
            assert error in done.stderr, done.stderr


def test_setup_quota_and_gc_on_ceph(stage, ceph_server):
    def reghactl(*words):
        return stage.machine.run("reghactl", *words, check=False, seconds=120)

    def set_quota(*words):
        with stage.machine.inside_network():
            ceph_server.run("radosgw-admin", "quota", *words, "--quota-scope=bucket", "--bucket=registry")

    # Ceph rejects this region as a LocationConstraint.
    done = run_setup(stage, ceph_server.url, "--region", "eu-west-1")
    assert done.returncode == 0, done.stdout + done.stderr
    assert 'kind = "ceph"' in stage.read("/etc/regha/regha.conf")
    assert "multipartcopythresholdsize: 5368709120" in stage.read("/etc/docker/registry/config.yml")
    assert stage.machine.pids(Registry().process)
    set_quota("set", "--max-objects=1")
    set_quota("enable")
    wait_for("health to name the quota", lambda: "storage-quota-reached" in reghactl("-j", "show", "health").stdout,
             120, every=0.5)
    set_quota("disable")
    path = stage.folder / "etc/regha/regha.conf"
    path.write_text(path.read_text().replace('kind = "ceph"', 'kind = "s3"'))
    assert reghactl("apply").returncode == 0
    wait_for('gc with kind = "s3"', lambda: reghactl("gc").returncode == 0, 60, every=0.5)
