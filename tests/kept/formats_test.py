# SPDX-License-Identifier: GPL-2.0-or-later
"""This build uses the files that formats_record.py has saved of an earlier release.

They are the files of `reghactl adopt`, of backup checks, of the return to a main site and of a large store.
regha ignores most of them if it cannot read them, so each test checks a result that needs the file.
"""

import os

import pytest

from kept import script
from kept.formats_record import ADOPT, CERTBOT, Stage
from kept.recovery_stage import BACKUP, STORE, TREE, check_images, check_push
from kept.releases import STAGE_MARKS, releases_with
from kept.stage import check

pytestmark = [*STAGE_MARKS, pytest.mark.plain]


@pytest.fixture(scope="module", params=releases_with("formats"))
def nodes(request, build):
    with Stage(request.param, build=build) as nodes:
        yield nodes


def list_column(nodes, name):
    return [snapshot[name] for snapshot in nodes.shell_json("reghactl -j backup list")["snapshots"]]


def test_snapshot_mac(nodes):
    nodes.load("main-site", "backup")
    check("the snapshot is authentic", list_column(nodes, "authenticated") == ["yes"])
    output = nodes.shell(f"cd {BACKUP}/{TREE}/regha/snapshots; mv *Z 20200101T000000Z; ! reghactl restore 2>&1")
    check("a renamed snapshot is refused", "was altered" in output, output)


def test_check_record(nodes, facts):
    """The damaged layer has the right size, so only the record reveals it."""
    nodes.load("main-site", "damaged-backup")
    check("the time of the check", nodes.shell_json("reghactl -j backup list")["checked"] == facts["checked"])
    check("the snapshot is damaged", list_column(nodes, "state") == ["damaged"])
    result = nodes.shell_json("reghactl -j backup")
    check("the layer is healed", result.get("healed") == [facts["damaged"]], result)


def test_baseline_of_a_demoted_site(nodes):
    """Without the baseline, both moved tags would be conflicts."""
    nodes.load("main-site", "demoted-backup")
    result = nodes.shell_json("reghactl -j restore --merge")
    check("the merge", result.get("restored") == ["team/second:latest"] and "conflict" not in result, result)


def test_baseline_of_a_second_site(nodes, facts):
    """The backup is lost, so only the baseline has the main site's users."""
    nodes.load("second-site")
    nodes.serve()
    nodes.shell("reghactl backup promote --key-stdin", facts["recovery_key"])
    nodes.shell("reghactl certificate renew --if-due")  # The main site's certificate expires too.
    check_images(nodes.log_in(facts["admin"]), facts["saved"])


def test_manifest_cache(nodes, facts):
    """The manifests keep only their sizes and times, so the images' sizes must come from the cache."""
    nodes.load("main-site", "large-store")
    for path in (nodes.blob(STORE, digest) for digest in facts["cached"]):
        status = path.stat()
        path.write_bytes(bytes(status.st_size))
        os.utime(path, ns=(status.st_atime_ns, status.st_mtime_ns))
    nodes.serve()
    images = nodes.shell_json("reghactl -j images")["images"]
    for kept in facts["large_images"]:
        check(f"{kept} is listed", any(kept.items() <= image.items() for image in images), images)


def test_adoption(nodes, facts):
    """serve() would try to renew the certificate with certbot."""
    nodes.load("adoption")
    nodes.start()
    nodes.wait_in_sync(("n1",))
    nodes.shell(f"{ADOPT} --cutover")
    for login in facts["logins"]:
        client = nodes.log_in(login)
        check_images(client, facts["adopted"])
        check_push(client, 201)
    check("certbot has the same settings", not nodes.shell_json(CERTBOT)["changed"])
    script.verify(nodes.nodes[0], nodes.samples)
