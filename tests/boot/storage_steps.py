# SPDX-License-Identifier: GPL-2.0-or-later
"""Steps that the scenarios about the disks of the recommended cluster share."""

import contextlib
import itertools
import re
import time

import garage
from oci import make_image
from registry_client import REQUEST_ERRORS
from waiting import wait_for

LAYER_BYTES = 150_000  # More than the blocks of the base layers and the write probe.
COLLECT = "reghactl gc --grace 1s --keep-deleted 0 --confirm"
DELETE_REPOSITORY = f"{COLLECT} --delete-repository"


def succeeds(action, *arguments):
    with contextlib.suppress(*REQUEST_ERRORS):
        action(*arguments)
        return True
    return False


def eventually(action, *arguments):
    wait_for(f"{action.__name__} of {arguments[:2]}", lambda: succeeds(action, *arguments), 300, 0.5)


def push_images(cluster, repository, count=3):
    images = {f"v{number}": make_image(f"{repository} {number}", LAYER_BYTES) for number in range(count)}
    for tag, image in images.items():
        eventually(cluster.client.using(timeout_s=15).push, repository, tag, image)
    return images


def health(node):
    return node.output("reghactl", "show", "health")[1]


def wait_for_issue(node, pattern):
    started = time.monotonic()
    wait_for(f"{pattern} in the health of {node.node_name}", lambda: re.search(pattern, health(node)), 120, 0.5)
    return time.monotonic() - started


def refuses(node, command, reason):
    status, output = node.try_shell(command)
    assert status != 0 and re.search(reason, output), output


def garage_metric(node, name, label=""):
    """The sum of the series whose labels contain that text. None if there is none, or the server is down."""
    request = r"exec 3<>/dev/tcp/127.0.0.1/3903; printf 'GET /metrics HTTP/1.0\r\n\r\n' >&3; cat <&3"
    values = re.findall(rf"^{name}\S*{re.escape(label)}\S* (\S+)$", node.try_shell(request)[1], re.M)
    return sum(map(float, values)) if values else None


def layer_blocks(node):
    return {file.relative_to(node.disk.path) for file in garage.block_files(node.disk.path, LAYER_BYTES)}


def push_until(has_ended, client, repository, images, pause_s=2):
    """Pushes the same layers to ever new repositories, and returns those of the acknowledged pushes."""
    acknowledged = []
    for number, image in enumerate(itertools.cycle(images)):
        if succeeds(client.push, f"{repository}/{number}", "v0", image):
            acknowledged.append(f"{repository}/{number}")
        if has_ended.wait(pause_s):
            break
    return acknowledged
