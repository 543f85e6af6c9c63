# SPDX-License-Identifier: GPL-2.0-or-later
"""Garage with the patches of etc/garage-patches lists what it lists without them, also in a mixed cluster.

gc deletes what no listed link refers to, so one missing key can cost an image. Three servers on loopback keep their
data while their programs change, so that even upload IDs and times must be equal.
"""

import collections
import itertools
import os
import random
import re
import xml.etree.ElementTree

import pytest

import garage
from supervisord.gc.garage_trio import GarageTrio
from waiting import wait_for

pytestmark = [pytest.mark.long, pytest.mark.root]

# "." and "0" are the neighbours of "/". The successors of the last three characters are special cases of UTF-8.
ALPHABET = "aaabb///.0é\x7f\ud7ff\U0010fffe\U0010ffff"
DELIMITERS = (None, "/", "/", "/", "a", "b/", "\U0010ffff")
# Around the patch's first batch, and the largest page.
PAGE_SIZES = (1, 2, 3, 7, 30, 31, 32, 33, 100, 999, 1000)
DIRECTORY_SIZES = (1, 31, 32, 33, 64, 65, 1100)
PAGE_COUNT_MAX = 25
LISTING_COUNT = 300

Kind = collections.namedtuple("Kind", "query size start next_page")
V1 = Kind({}, "max-keys", "marker", {"NextMarker": "marker"})
V2 = Kind({"list-type": "2"}, "max-keys", "start-after", {"NextContinuationToken": "continuation-token"})
UPLOADS = Kind(
    {"uploads": ""},
    "max-uploads",
    "key-marker",
    {"NextKeyMarker": "key-marker", "NextUploadIdMarker": "upload-id-marker"},
)


class Cluster(GarageTrio):
    """`keys` and `uploads` are what a complete listing must have. An upload is a key and an ID."""

    def __init__(self):
        super().__init__()
        self.keys, self.uploads = set(), set()

    def put(self, key):
        self.nodes[0].request("PUT", key)
        self.keys.add(key)

    def delete(self, key):
        self.nodes[0].request("DELETE", key)
        self.keys.remove(key)
        # A deletion also ends the key's uploads.
        self.uploads = {upload for upload in self.uploads if upload[0] != key}

    def begin_upload(self, key):
        answer = self.nodes[0].request("POST", key, {"uploads": ""})
        self.uploads.add((key, parse(answer).findtext("{*}UploadId")))

    def abort_upload(self, upload):
        self.nodes[0].request("DELETE", upload[0], {"uploadId": upload[1]})
        self.uploads.remove(upload)


def parse(text):
    return xml.etree.ElementTree.fromstring(text)


def make_word(generator, shortest, longest):
    return "".join(generator.choices(ALPHABET, k=generator.randint(shortest, longest)))


def fill(cluster, generator):
    for _ in range(1200):
        cluster.put("k" + make_word(generator, 0, 7))
    for size in DIRECTORY_SIZES:
        for number in range(size):
            cluster.put(f"kd/{size}/{number}")
    for number in range(150):
        cluster.put(f"kd/deleted/{number}")
    for key in sorted(cluster.keys):
        if key.startswith("kd/deleted/") or (not key.startswith("kd/") and generator.random() < 0.3):
            cluster.delete(key)
    for _ in range(400):
        cluster.begin_upload("k" + make_word(generator, 0, 4))
    for upload in generator.sample(sorted(cluster.uploads), 100):
        cluster.abort_upload(upload)


def make_listing(generator, keys):
    """Returns a kind and its first query. Most prefixes are those of a key."""
    kind, key = generator.choice((V1, V2, V2, UPLOADS)), generator.choice(keys)
    prefix = generator.choice(
        ("", "kd/", key[: generator.randint(1, 4)], key[: generator.randint(1, 8)], "k" + make_word(generator, 0, 2))
    )
    start = generator.choice((None, None, None, generator.choice(keys), prefix + make_word(generator, 1, 3)))
    query = {"prefix": prefix, "delimiter": generator.choice(DELIMITERS), kind.start: start}
    query |= {kind.size: str(generator.choice(PAGE_SIZES)), **kind.query}
    return kind, {name: value for name, value in query.items() if value is not None}


def fetch_pages(nodes, kind, query):
    """Requests each page from the next node, so that one program continues the other one's listing."""
    for node in itertools.cycle(nodes):
        page = node.request("GET", query=query)
        # The only part that may differ.
        yield re.sub(r"(?<=ContinuationToken>)[^<]+", "", page)
        root = parse(page)
        if root.findtext("{*}IsTruncated") == "false":
            return
        markers = {name: root.findtext("{*}" + element) for element, name in kind.next_page.items()}
        query = {name: value for name, value in (query | markers).items() if value is not None}


def fetch_first_pages(nodes, listing):
    return list(itertools.islice(fetch_pages(nodes, *listing), PAGE_COUNT_MAX))


def list_elements(node, kind, path, **query):
    return [element for page in fetch_pages([node], kind, kind.query | query) for element in parse(page).findall(path)]


def is_complete(cluster, node, prefix=""):
    """Compares with what was written, independently of the unpatched program."""
    keys = sorted(key for key in cluster.keys if key.startswith(prefix))
    directories = sorted({prefix + key[len(prefix) :].split("/")[0] + "/" for key in keys if "/" in key[len(prefix) :]})
    uploads = sorted(upload for upload in cluster.uploads if upload[0].startswith(prefix))
    listed_keys = [list_elements(node, kind, "{*}Contents/{*}Key", prefix=prefix) for kind in (V1, V2)]
    listed_directories = list_elements(node, V2, "{*}CommonPrefixes/{*}Prefix", prefix=prefix, delimiter="/")
    listed_uploads = list_elements(node, UPLOADS, "{*}Upload", prefix=prefix)
    return (
        all([element.text for element in elements] == keys for elements in listed_keys)
        and [element.text for element in listed_directories] == directories
        and sorted((each.findtext("{*}Key"), each.findtext("{*}UploadId")) for each in listed_uploads) == uploads
    )


def compare_listings(cluster, mixtures, listings):
    for node in cluster.nodes:
        wait_for("all writes on each server", lambda: is_complete(cluster, node), 120)
    expected = [fetch_first_pages(cluster.nodes, listing) for listing in listings]
    pages = list(itertools.chain(*expected))
    entry_count = sum(len(re.findall("<(?:Contents|CommonPrefixes|Upload)>", page)) for page in pages)
    assert entry_count > len(listings), "the listings are nearly empty"
    for name, programs in mixtures.items():
        cluster.restart(programs)
        for first in range(3):
            nodes = cluster.nodes[first:] + cluster.nodes[:first]
            assert is_complete(cluster, nodes[0]), f"{name}: server {first} lists other keys than were written"
            for listing, wanted in zip(listings, expected, strict=True):
                for page, wanted_page in itertools.zip_longest(fetch_first_pages(nodes, listing), wanted):
                    assert page == wanted_page, f"{name}, server {first}: {listing[1]}\n{page}\n{wanted_page}"
        print(f"{name}: {len(listings)} listings, {len(pages)} pages, {entry_count} entries are equal", flush=True)


def check_scan_is_bounded(cluster):
    """A prefix before all keys costs no more than one after them."""

    def measure(prefix):
        before = sum(node.read_cpu_ticks() for node in cluster.nodes)
        for _ in range(500):
            cluster.nodes[0].request("GET", query={"uploads": "", "prefix": prefix})
        return sum(node.read_cpu_ticks() for node in cluster.nodes) - before

    first, last = measure("a"), measure("z")
    print(f"CPU ticks for 500 listings of uploads: {first} before all keys, {last} after them", flush=True)
    assert first < 3 * last


def check_server_that_missed_writes(cluster, mixtures, generator):
    """The answers of two servers differ, and are merged."""
    for number, (name, programs) in enumerate(mixtures.items()):
        prefix = f"j{number}/"
        cluster.restart(programs)
        cluster.nodes[1].stop()
        for _ in range(100):
            cluster.put(prefix + make_word(generator, 1, 5))
        for _ in range(10):
            cluster.begin_upload(prefix + make_word(generator, 1, 3))
        cluster.restart(programs)
        assert all(is_complete(cluster, node, prefix) for node in cluster.nodes), name
        print(f"{name}: complete after a server has missed writes", flush=True)


@pytest.mark.parametrize("reference", ["plain-crate", "prebuilt"])
def test_listings_equal_those_of_the_reference(build, reference):
    seed = int(os.environ.get("REGHA_SEED") or random.randrange(1 << 16))
    print(f"repeat with REGHA_SEED={seed}")
    generator = random.Random(seed)
    plain, patched = garage.require(reference), garage.require("crate")
    mixtures = {f"{count} of 3 patched": [patched] * count + [plain] * (3 - count) for count in (1, 2, 3)}
    preloaded = (build / "lib/garage-nodelay.so").resolve(strict=True)
    with Cluster() as cluster:
        cluster.create(plain, {"RUST_LOG": "garage=warn", "LD_PRELOAD": preloaded})
        fill(cluster, generator)
        keys = sorted({key for key, _ in cluster.uploads} | {key for key in cluster.keys if "/1100/" not in key})
        compare_listings(cluster, mixtures, [make_listing(generator, keys) for _ in range(LISTING_COUNT)])
        check_scan_is_bounded(cluster)
        check_server_that_missed_writes(cluster, mixtures, generator)
