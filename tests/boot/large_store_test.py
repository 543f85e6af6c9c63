# SPDX-License-Identifier: GPL-2.0-or-later
"""`wait redundant` on a store that is too large for a scan in each catch-up. Small blocks keep it in memory."""

import hashlib

import pytest

from boot import faults
from boot.storage_steps import eventually, wait_for_issue
from oci import make_image
from waiting import wait_for

pytestmark = pytest.mark.long
BLOCK_BYTES, BLOCKS_PER_IMAGE = 4096, 100
# Just above the limits of admin_workers_choose_method(), for Garage 2.2 and 2.5.
BLOCK_COUNTS = {False: 4700, True: 84_000}


def list_blocks(node):
    return {path for path in node.disk.path.glob("data/??/??/*") if "tmp" not in path.name}


def wait_redundant(node):
    status, output = node.output("reghactl", "wait", "1h", "redundant", seconds=3700)
    assert status == 0, output
    return output


@pytest.fixture(scope="module")
def old_blocks(recommended):
    """The files on n3 of blocks that Garage has already checked."""
    first, _, third = recommended.members
    edit = f"sed -i 's/^block_size.*/block_size = {BLOCK_BYTES}/' /etc/garage.toml"
    recommended.on_all(lambda node: node.shell(f"{edit}; systemctl restart garage"))
    hashes = set()
    for number in range(BLOCK_COUNTS["Block resync queue" in wait_for_workers(first)] // BLOCKS_PER_IMAGE):
        image = make_image(f"large {number}", BLOCKS_PER_IMAGE * BLOCK_BYTES)
        eventually(recommended.client.push, "large", f"v{number}", image)
        layer = image.blobs[-1]
        for start in range(0, len(layer), BLOCK_BYTES):
            hashes.add(hashlib.blake2b(layer[start : start + BLOCK_BYTES]).hexdigest()[:64])
    wait_redundant(first)
    blocks = sorted(path for path in list_blocks(third) if path.stem in hashes)
    assert len(blocks) == len(hashes)
    return blocks


def wait_for_workers(node):
    wait_for("Garage", lambda: node.status("garage", "worker", "list") == 0, 60, 1)
    return node.shell("garage worker list")


def test_blocks_lost_in_a_disk_fault_are_back(recommended, old_blocks):
    """Too few files are lost for their number to show it."""
    first, _, third = recommended.members
    lost = old_blocks[:: len(old_blocks) // 2]
    third.disk.turn_read_only()
    with faults.power_off(third):
        third.disk.remount()
        for path in lost:
            path.unlink()
        third.disk.flush()
    wait_for_issue(first, r"n3.*checking all blocks.* \d+ % done")
    output = wait_redundant(first)
    assert all(path.exists() for path in lost), output
    assert "n3: the metadata and all blocks" in output and "n1: the metadata and the new blocks" in output, output
    return output.splitlines()[-1]


def test_reboot_needs_no_scan(recommended, old_blocks):
    first, _, third = recommended.members
    with faults.reboot(third):
        eventually(recommended.push, "reboot", "v0")
    output = wait_redundant(first)
    assert "all blocks" not in output and "Block repair" not in third.shell("garage worker list"), output


def test_many_blocks_lost_without_a_fault_are_back(recommended, old_blocks):
    """The number of files reveals only a loss that exceeds Garage's queue."""
    first, _, third = recommended.members
    lost = old_blocks[::2]
    third.shell("systemctl stop garage")
    for path in lost:
        path.unlink()
    third.shell("systemctl start garage")
    output = wait_redundant(first)
    assert all(path.exists() for path in lost), output
