# SPDX-License-Identifier: GPL-2.0-or-later
"""Setup warns about a slow disk, and keeps Garage's metadata on another one. The root file system is the fast disk."""

import json
import re

import pytest

from boot.operate import follow
from boot.recommended import DIRECTORY, FIRST_NODES, find_join_line, find_password
from boot.storage_steps import refuses
from waiting import wait_for

SSD, DROP_IN = "/srv/ssd", "/etc/systemd/system/garage.service.d/regha-metadata.conf"
SLOW_FLUSH_MS = 8

pytestmark = [pytest.mark.long, pytest.mark.steps]


@pytest.fixture(scope="module")
def cluster(open_cluster):
    with open_cluster() as cluster:
        cluster.can_delay_flushes = True
        cluster.boot(*FIRST_NODES)
        yield cluster


def has_database(directory):
    return (directory / "meta/db.lmdb/data.mdb").exists() and not (directory / "meta").is_symlink()


def test_setup_warns_about_the_disk_of_the_metadata(cluster):
    n1, dry_run = cluster.nodes["n1"], f"{cluster.setup_command()} --dry-run"
    n1.disk.delay_flushes(SLOW_FLUSH_MS)
    measured_ms = float(re.search(rf"a flush to the disk of {DIRECTORY} takes ([\d.]+) ms", n1.shell(dry_run))[1])
    assert measured_ms >= SLOW_FLUSH_MS
    output = n1.shell(f"{dry_run} --metadata-directory {SSD}/")
    assert f"metadata in {SSD}\n" in output and "a flush" not in output, output
    refuses(n1, f"{dry_run} --metadata-directory /run/fast", "not persistent")
    assert [path.name for path in n1.disk.path.iterdir()] == ["lost+found"] and not n1.path(SSD).exists()
    n1.disk.delay_flushes(0)
    return f"{measured_ms} ms measured for {SLOW_FLUSH_MS} ms"


def test_draft_is_corrected_and_nodes_inherit_the_directory(cluster):
    n1, n2, n3 = cluster.members = list(cluster.nodes.values())
    n1.shell(f"{cluster.setup_command()} --metadata-directory /srv/wrong")
    output = n1.shell(f"reghactl setup --yes --metadata-directory {SSD}")
    assert [has_database(path) for path in n1.path("/srv/wrong").iterdir()] == [True]
    n2.shell(find_join_line(output))
    n3.shell(find_join_line(output).replace("--join", f"--metadata-directory {DIRECTORY} --join"))
    cluster.log_in(find_password(output))
    cluster.wait_healthy()
    cluster.push("app", "1")
    assert has_database(n1.path(SSD)) and has_database(n2.path(SSD)) and has_database(n3.disk.path)
    for node in cluster.members:
        assert node.read("/etc/regha/garage/metadata-directory") == f"{SSD}\n"
        assert "Nothing to change" in node.shell("reghactl setup --yes")


def test_regha_watches_both_disks(cluster):
    n1 = cluster.nodes["n1"]
    wait_for("the monitor's test file", n1.path(f"{SSD}/meta/.regha-disk-test").exists)
    wait_for("the sizes of two disks", lambda: len(set(n1.metric_values("regha_store_size_bytes"))) == 2, every=0.5)


def test_manual_moves_the_metadata(cluster):
    n3 = cluster.nodes["n3"]
    refuses(n3, f"reghactl setup --yes --metadata-directory {SSD}", "setup does not move it")
    follow("Move the metadata", n3)
    cluster.wait_healthy()
    cluster.push("app", "2")
    cluster.pull("app", "1")
    assert has_database(n3.path(SSD)) and (n3.disk.path / "meta").is_symlink()


def test_no_server_starts_with_only_one_of_its_disks(cluster):
    n2 = cluster.nodes["n2"]
    n2.shell(f"systemctl stop garage; mv {SSD} /srv/away")
    assert n2.status("systemctl", "start", "garage") != 0
    refuses(n2, "reghactl setup --yes", f"{SSD} lacks this node's storage")
    n2.shell(f"mv /srv/away {SSD}; mkdir {DIRECTORY}/away; cd {DIRECTORY}; mv meta data regha-store-id away")
    refuses(n2, "reghactl setup --yes", f"{DIRECTORY} lacks this node's storage")
    join = find_join_line(cluster.nodes["n1"].shell("reghactl node replace n2"))
    refuses(n2, join, "belongs to no server")
    n2.shell(f"rm -r {SSD}/meta; {join}")
    cluster.wait_healthy()
    cluster.pull("app", "2")
    assert has_database(n2.path(SSD))


def test_reset_moves_the_metadata_aside_on_its_disk(cluster):
    n1 = cluster.nodes["n1"]
    result = json.loads(n1.run("reghactl", "reset", "--yes", "--force", "--json", seconds=300))
    assert result["garage_metadata"].startswith(f"{SSD}/") and has_database(n1.path(result["garage_metadata"]))
    assert not n1.path(DROP_IN).exists() and not (n1.disk.path / "meta").is_symlink()
    other_cluster = cluster.setup_command().replace("n2=10.0.0.12,n3=10.0.0.13", "n4=10.0.0.14,n5=10.0.0.15")
    assert "metadata in" not in n1.shell(f"{other_cluster} --dry-run --vip 10.0.0.101")
