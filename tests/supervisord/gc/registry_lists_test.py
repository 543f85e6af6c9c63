# SPDX-License-Identifier: GPL-2.0-or-later
"""The shipped registry lists each tag and repository exactly once, at any page size.

A storage error is no empty list. REGHA_SEED sets the first seed, and REGHA_REGISTRY selects another program.
"""

import http.client
import json
import os
import random
import re
import tempfile
import threading
import unittest

import pytest

import registry
from s3_relay import Relay
from supervisord.gc import real

pytestmark = [pytest.mark.slow, pytest.mark.plain]

CATALOG = "/v2/_catalog"
FIRST_SEED = int(os.environ.get("REGHA_SEED", 0))
NAME_COUNT = 25
# These sort on both sides of "/" and of "_manifests".
REPOSITORY_ENDINGS = [separator + word for separator in ("", "-", "--", ".", "_", "__", "/", "/") for word in "0az"]
TAG_ENDINGS = "-._0Aa"


def grow_names(rng, names, endings):
    """Each new name begins with an earlier one."""
    while len(set(names)) < NAME_COUNT:
        names.append(rng.choice(names) + rng.choice(endings))
    return sorted(set(names))


def tags_of(repository):
    return f"/v2/{repository}/tags/list"


def read_page(server, target):
    """Returns the names, and the target of the next page."""
    response = server.request("GET", target, expect=200)
    link = re.fullmatch(r'<(.*)>; rel="next"', response.headers.get("Link", ""))
    return json.loads(response.body)["repositories" if target.startswith(CATALOG) else "tags"], link and link[1]


def read_pages(server, path, next_size):
    names, target = [], f"{path}?n=0"
    while target:
        size = next_size()
        page, target = read_page(server, re.sub(r"\bn=\d+", f"n={size}", target))
        assert len(page) == size if target else len(page) <= size, (size, page)
        assert not set(page) & set(names), f"{page} repeats a name"
        names += page
    return names


class Lists:
    @classmethod
    def setUpClass(cls):
        real.require(cls.kind, versions=[3])
        cls.new_store = staticmethod(cls.enterClassContext(real.stores_of(cls.kind)))
        cls.directory = cls.enterClassContext(tempfile.TemporaryDirectory())

    def start(self, storage, program=None):
        program = program or os.environ.get("REGHA_REGISTRY")
        return self.enterContext(real.Registry(3, storage, self.directory, program=program))

    def fill(self, server, rng):
        repositories = grow_names(rng, ["a", "a/0", "a-0", "0/tags"], REPOSITORY_ENDINGS)
        tags = grow_names(rng, ["main", "main-1", "_manifests"], TAG_ENDINGS)
        for repository in repositories:
            server.index(repository, [], "main")
        for tag in tags:
            server.index("a", [], tag)
        server.blob("a/only-blobs", b"no manifest")
        return {CATALOG: sorted(repositories, key=self.catalog_key), tags_of("a"): tags}

    def check_pages(self, seed):
        print(f"REGHA_SEED={seed}")
        rng, server = random.Random(seed), self.start(self.new_store("/below/root" * (seed % 2)).yaml)
        for path, names in self.fill(server, rng).items():
            self.assertEqual(read_page(server, path), (names, None))
            for least, most in (1, 1), (1, 4), (2, 12), (NAME_COUNT, NAME_COUNT):
                self.assertEqual(read_pages(server, path, lambda: rng.randint(least, most)), names)
            key = self.catalog_key if path == CATALOG else str
            for absent in (name + rng.choice(("-m", "m")) for name in rng.sample(names, 4)):
                rest = [name for name in names if key(name) > key(absent)]
                self.assertEqual(read_page(server, f"{path}?last={absent}")[0], rest)

    def test_pages_have_each_name_once(self):
        self.check_pages(FIRST_SEED)

    @pytest.mark.long
    def test_pages_with_more_seeds(self):
        for offset in range(1, 10):
            self.check_pages(FIRST_SEED + offset)

    @pytest.mark.long
    def test_correct_pages_of_the_stock_program_are_unchanged(self):
        store = self.new_store()
        ours, stock = self.start(store.yaml), self.start(store.yaml, registry.stock_program())
        names, compared = self.fill(ours, random.Random(FIRST_SEED))[CATALOG], 0
        for target in tags_of("a"), *(f"{CATALOG}?n={size}&last={last}" for last in ("", *names) for size in (3, 99)):
            try:
                expected, _ = read_page(stock, target)
            except http.client.RemoteDisconnected:  # It has panicked.
                continue
            if "a/_manifests/tags" not in expected:  # It can take the tag "_manifests" for a repository.
                self.assertEqual(read_page(ours, target)[0], expected, target)
                compared += 1
        self.assertGreater(compared, NAME_COUNT)

    @pytest.mark.long
    def test_more_names_than_one_listing_of_the_store(self):
        store, names = self.new_store(), sorted(["main", *(f"main-{number}" for number in range(1100))])
        for name in names:
            store.put(f"repositories/main/_manifests/tags/{name}/current/link", "link")
            store.put(f"repositories/{name}/_manifests/tags/main/current/link", "link")
        server = self.start(store.yaml)
        self.assertEqual(read_pages(server, tags_of("main"), lambda: 1000), names)
        self.assertEqual(read_pages(server, CATALOG, lambda: 1000), sorted(names, key=self.catalog_key))

    def test_unknown_repository_differs_from_one_without_tags(self):
        server = self.start(self.new_store().yaml)
        self.assertEqual(read_page(server, CATALOG), ([], None))
        server.index("team/app", [], "v1")
        server.request("DELETE", "/v2/team/app/manifests/v1", expect=202)
        for query in "", "?n=5", "?n=5&last=a":
            self.assertEqual(read_page(server, tags_of("team/app") + query), ([], None))
            for name in "team", "team/ap":
                self.assertIn(b"NAME_UNKNOWN", server.request("GET", tags_of(name) + query, expect=404).body)

    def test_stray_files_are_ignored(self):
        store = self.new_store()
        server = self.start(store.yaml)
        server.index("team/app", [], "v1")
        for name in "README", "team/.DS_Store", "team/a copy/notes", *self.markers:
            store.put(f"repositories/{name}", "")
        self.assertEqual(read_pages(server, CATALOG, lambda: 1), ["team/app"])
        self.assertEqual(read_pages(server, tags_of("team/app"), lambda: 1), ["v1"])


class InDirectory(Lists, unittest.TestCase):
    kind, markers = "directory", ()

    @staticmethod
    def catalog_key(name):
        return [*name.split("/"), "_manifests"]

    def test_unreadable_directory_is_an_error(self):
        store = self.new_store()
        server = self.start(store.yaml)
        server.index("a", [], "v1")
        (store.tree / "repositories/loop").symlink_to("loop")  # Permissions would not stop root.
        for target in CATALOG, tags_of("loop"), tags_of("loop") + "?n=5":
            server.request("GET", target, expect=500)


class OnGarage(Lists, unittest.TestCase):
    kind, markers = "garage", ("team/", "team/app/_manifests/tags/")

    @staticmethod
    def catalog_key(name):
        return f"{name}/_manifests/"

    def start_with_relay(self):
        store = self.new_store()
        relay = self.enterContext(Relay(store.minio.port))
        server = self.start(store.yaml_for(relay.server_port))
        for name, tag in ("a", "v1"), ("a/b", "v1"), ("c/untagged", None):
            server.index(name, [], tag)
        return server, relay

    def fail_each_listing(self, *errors):
        server, relay = self.start_with_relay()
        listings = {}
        for target in CATALOG, f"{CATALOG}?last=a", tags_of("a"), tags_of("a") + "?n=5", tags_of("c/untagged"):
            relay.requests.clear()
            read_page(server, target)
            listings[target] = {request.target for request in relay.requests}
        for target, needed in listings.items():
            self.assertTrue(needed)
            for failing in needed:
                for error in errors:
                    relay.fault = lambda request: request.target == failing and request.refuse(*error)
                    server.request("GET", target, expect=500)

    def test_any_refused_listing_is_an_error(self):
        self.fail_each_listing((403, "AccessDenied"), (404, "NoSuchBucket"))

    @pytest.mark.long
    def test_any_listing_that_fails_all_retries_is_an_error(self):
        self.fail_each_listing((500, "InternalError"))

    def test_catalog_reads_no_link(self):
        server, relay = self.start_with_relay()
        relay.requests.clear()
        self.assertEqual(read_page(server, CATALOG)[0], ["a", "a/b", "c/untagged"])
        self.assertEqual([b"/link" in request.answer for request in relay.requests], [False] * 5)

    def test_catalog_lists_directories_in_parallel(self):
        server, relay = self.start_with_relay()
        both = threading.Barrier(2, timeout=30)
        relay.fault = lambda request: re.search("repositories%2F[ac]%2F$", request.target) and both.wait()
        self.assertEqual(read_page(server, CATALOG)[0], ["a", "a/b", "c/untagged"])


class OnMinio(OnGarage):
    kind = "minio"
