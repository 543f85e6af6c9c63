# SPDX-License-Identifier: GPL-2.0-or-later
"""Both registries acknowledge an image's deletion although the store has failed to delete its tag. gc removes it."""

import json

import pytest

from paths import PROGRAMS
from s3_relay import Relay
from supervisord.gc import real
from supervisord.gc.pretended import Reghad

pytestmark = [pytest.mark.slow, pytest.mark.plain, pytest.mark.usefixtures("build")]


def fail_deletion_of_tags(request):
    """Without a quorum, Garage answers DeleteObjects with status 200 and an error for each key."""
    if request.method == "POST" and b"/_manifests/tags/" in request.body:
        request.status = 200
        request.answer = b"<DeleteResult><Error><Code>ServiceUnavailable</Code></Error></DeleteResult>"


def list_tags(server):
    return sorted(json.loads(server.request("GET", "/v2/app/tags/list", expect=200).body)["tags"])


@pytest.mark.parametrize("version", [2, 3])
def test_storage_error_leaves_a_tag_that_gc_removes(version, tmp_path):
    real.require("minio", versions=[version])
    with real.Minio(tmp_path) as minio, Relay(minio.port) as relay:
        bucket = minio.bucket()
        with real.Registry(version, bucket.yaml_for(relay.server_port), tmp_path) as server:
            deleted, _, _ = (server.image("app", tag) for tag in ("deleted", "kept", "other"))
            relay.fault = fail_deletion_of_tags
            server.request("DELETE", f"/v2/app/manifests/{deleted['digest']}", expect=202)
            server.request("GET", "/v2/app/manifests/deleted", expect=404)
            assert list_tags(server) == ["deleted", "kept", "other"]

            (tmp_path / "gc.yml").write_text("version: 0.1\n" + bucket.yaml)
            minio.wait_for_next_second()
            report = Reghad([PROGRAMS / "regha-gc", "serve", tmp_path / "gc.yml"]).run(grace=1e-9)
            assert report.reason == ""
            assert list_tags(server) == ["kept", "other"]
            assert server.missing("app", "kept") == []
