# SPDX-License-Identifier: GPL-2.0-or-later
"""A patched Garage server that was down gets the rows that it missed, and destroys none of the others."""

import json
import os
import subprocess
import unittest

import pytest

import garage
from garage_damage import damage_objects
from supervisord.gc import garage_rows
from supervisord.gc.garage_trio import GarageTrio, Upload
from supervisord.gc.real import IMAGE, Registry, S3Bucket, require
from waiting import wait_for

pytestmark = [pytest.mark.root, pytest.mark.plain]

TAG = "t" * 128
STORABLE_LENGTH, LONGEST_LENGTH = 347, 255 + len(TAG)  # of a repository's name and a tag together


def read_rows(node):
    return garage_rows.read_tables(node)["object"]


def find_worker(node, name):
    answer = json.loads(node.run("json-api", "ListWorkers", '{"node": "self", "body": {}}').stdout)
    (workers,) = answer["success"].values()
    return next((worker for worker in workers if worker["name"] == name), {"state": "starting"})


class SyncTest(unittest.TestCase):
    def setUp(self):
        require("garage", versions=[3])
        self.program = garage.find()
        if b"+regha" not in subprocess.check_output([self.program, "-V"]):
            self.skipTest("needs the patched Garage; set REGHA_GARAGE=crate")

    def create(self, program=None):
        self.trio = self.enterContext(GarageTrio())
        self.trio.create(program or self.program, {"RUST_LOG": "garage=warn"})
        self.first, _, self.last = self.nodes = self.trio.nodes

    def start_registry(self):
        return self.enterContext(Registry(3, S3Bucket(self.first, garage.BUCKET, "").yaml, self.first.config.parent))

    def revive(self, node):
        node.start(node.program)
        self.trio.connect()

    def sync(self):
        """Returns the servers' reports of undelivered rows. A server that has just started may still reconnect."""
        reports = []

        def has_reached_all_servers():
            reports[:] = self.sync_once()
            return not any("Network error" in line for line in reports)

        wait_for("a sync between connected servers", has_reached_all_servers, 180)
        return reports

    def sync_once(self):
        def read_status(node, previous=None):
            worker = find_worker(node, "object sync")
            return worker["state"] == "idle" and previous not in worker["freeform"] and worker["freeform"]

        reports = []
        for node in self.nodes:
            previous = wait_for("an idle worker", lambda: read_status(node), 120, every=0.3)[0]
            node.run("repair", "--yes", "tables").check_returncode()
            reports += wait_for("the sync", lambda: read_status(node, previous), 120, every=0.3)[1:]
        return reports

    def miss_rows_on_each_server(self):
        for number, node in enumerate(self.nodes):
            node.stop()
            for index in range(20):
                self.nodes[number - 1].request("PUT", f"missed/{number}/{index}", body=b"link")
            self.revive(node)

    def assert_sync_makes_rows_equal(self):
        self.assertEqual(self.sync(), [])
        first, *others = map(read_rows, self.nodes)
        self.assertEqual(others, [first, first])

    def push_and_delete_tag(self, registry, length):
        name = "r" * (length - len(TAG))
        digest = registry.image(name, "short")["digest"]
        manifest = registry.request("GET", f"/v2/{name}/manifests/{digest}", expect=200).body
        is_storable = length <= STORABLE_LENGTH
        answer = registry.request("PUT", f"/v2/{name}/manifests/{TAG}", manifest, IMAGE, 201 if is_storable else 500)
        self.assertEqual(b"MDB_BAD_VALSIZE" in answer.body, not is_storable, answer.body)
        self.assertEqual(registry.missing(name, TAG), [] if is_storable else [TAG])
        registry.request("DELETE", f"/v2/{name}/manifests/{TAG}", expect=202 if is_storable else 404)
        self.assertEqual(registry.missing(name, "short"), [])

    def test_long_names(self):
        self.create()
        registry = self.start_registry()
        for length in 339, 340, 344, STORABLE_LENGTH, STORABLE_LENGTH + 1, LONGEST_LENGTH:
            self.push_and_delete_tag(registry, length)
        self.miss_rows_on_each_server()
        self.assert_sync_makes_rows_equal()

    @pytest.mark.long
    def test_upgrade_heals_a_stuck_server(self):
        self.create(garage.require("former"))
        self.push_and_delete_tag(self.start_registry(), STORABLE_LENGTH)
        self.miss_rows_on_each_server()
        self.first.run("repair", "--all-nodes", "--yes", "tables").check_returncode()
        wait_for("a refused row", lambda: any("VALSIZE" in node.log.read_text() for node in self.nodes), 120)
        self.trio.restart([self.program] * 3)
        self.assert_sync_makes_rows_equal()

    def test_bad_row_blocks_no_others_and_is_reported(self):
        self.create()
        bad_names = [f"bad/{index}" for index in range(8)]
        for name in bad_names:
            self.first.request("PUT", name, body=b"old")
        self.assert_sync_makes_rows_equal()
        self.last.stop()
        self.assertEqual(damage_objects(self.last.config.parent, "bad/"), len(bad_names))
        for name in bad_names + [f"good/{index}" for index in range(600)]:  # A sync sends 256 rows at a time.
            self.first.request("PUT", name, body=b"new")
        self.revive(self.last)
        identity = self.last.run("node", "id", "-q").stdout.partition("@")[0]
        self.assertEqual([line.partition(":")[0] for line in self.sync()], [f"Not delivered to {identity}"] * 2)
        missing = garage_rows.decode("object", read_rows(self.first) - read_rows(self.last))
        self.assertCountEqual([row["key"] for row in missing], bad_names)

    @pytest.mark.long
    def test_outdated_server_aborts_no_finished_upload(self):
        self.create()
        finished, abandoned, data = Upload(self.first), Upload(self.first), os.urandom(10_000)
        finished.put_part(data)
        self.assert_sync_makes_rows_equal()
        self.last.stop()
        self.assertTrue(finished.complete(self.first))
        self.revive(self.last)
        self.last.run("bucket", "cleanup-incomplete-uploads", "--older-than", "0s", garage.BUCKET).check_returncode()
        self.assertEqual(self.first.try_request("GET", finished.key).body, data)
        self.assertNotIn(abandoned.key, self.first.request("GET", query={"uploads": ""}))
