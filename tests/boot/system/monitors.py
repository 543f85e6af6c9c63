# SPDX-License-Identifier: GPL-2.0-or-later
"""Records what the nodes report and use. Like the clients, a monitor is a generator that takes one sample per step."""

import collections
import contextlib
import pathlib
import random
import re
import subprocess

from boot.faults import process_ids
from boot.operate import CONFIG_YML
from boot.recommended import CLIENT_ERROR
from waiting import wait_for

DAEMONS = ("reghad", "regha-issuer", "regha-launcher", "regha-net", "regha-vrrp")
BLOBS = "docker/registry/v2/blobs/sha256"
COUNT_SERIES = (
    r'^regha_client_requests_total{registry="registry",operation="(\w+-manifest)",source="\w+",result="(.*)"} (\d+)$'
)


def is_removing(cluster):
    return any(node.path("/var/lib/regha/gc-removal").exists() for node in cluster.members)


def watch_removals(cluster, history):
    """A recorded period begins at the last sample without a removal, so it covers the real one."""
    idle_at = history.now()
    while True:
        sampled_at = history.now()
        if is_removing(cluster):
            with history.record("removal") as event:
                event.start = idle_at
                while is_removing(cluster):
                    yield
        else:
            idle_at = sampled_at
            yield


def make_deletion_check(cluster, port):
    """Returns a function that asks the store whether a blob's data is gone. The registry shows only links."""
    settings = dict(re.findall(r"^ +(\w+): '?([^'\n]*)'?$", cluster.members[0].read(CONFIG_YML), re.M))
    curl = ("curl", "--silent", "--head", "--max-time", "3", "--config", "-")
    options = f"""
        noproxy = "*"
        user = "{settings["accesskey"]}:{settings["secretkey"]}"
        aws-sigv4 = "aws:amz:{settings["region"]}:s3"
        header = "x-amz-content-sha256: UNSIGNED-PAYLOAD"
        """

    def is_deleted(digest):
        name = digest.removeprefix("sha256:")
        node = random.choice(cluster.members)
        url = f"http://{node.address}:{port}/{settings['bucket']}/{BLOBS}/{name[:2]}/{name}/data"
        command = ["ip", "netns", "exec", node.name, *curl, url]  # A firewall closes Garage's port to the clients.
        answer = subprocess.run(command, input=options, capture_output=True, text=True, check=False).stdout
        return answer.startswith("HTTP/1.1 404")

    wait_for("the store to accept the check for deleted blobs", lambda: is_deleted("0" * 64), every=0.5)
    return is_deleted


def reports_good_health(node, history):
    status, text = node.http_get("/health", timeout_s=2)
    for line in CLIENT_ERROR.findall(text):
        with history.record("alarm", key=node.node_name, value=line):
            pass
    return status == 200 and not re.search(r"^(down|degraded)", text, re.M)


def watch_health(cluster, history):
    while True:
        with history.record("health") as event:
            event.value = all(cluster.on_all(lambda node: reports_good_health(node, history)))
        yield


def watch_verdicts(cluster, history):
    while True:
        for node in cluster.members:
            with history.record("verdict", "pull", node.node_name) as event:
                values = node.metric_values("regha_client_check_success", 'registry="registry",operation="pull"')
                event.value = bool(values[0]) if values else None
            if event.value is False:
                event.detail = node.http_get("/health")[1]
            yield


def read_counts(node):
    """Returns None if reghad or its registry's figures are absent."""
    text, counts = node.http_get("/metrics")[1], collections.Counter()
    for operation, result, count in re.findall(COUNT_SERIES, text, re.M):
        counts[f"{operation} {result}"] += int(count)
    start = re.search(r"^process_start_time_seconds (\S+)$", text, re.M)
    return {"start": start[1], **counts} if start and "pull-manifest success" in counts else None


def sample_counts(cluster, history, name="sample"):
    with history.record("counts", name) as event:
        event.value = {node.node_name: read_counts(node) for node in cluster.members}
    return event


def find_processes(node, *programs):
    for pid in process_ids(node):
        with contextlib.suppress(OSError):
            directory = pathlib.Path("/proc", pid)
            if (program := (directory / "comm").read_text().strip()) in programs:
                yield program, directory


def measure_daemons(node, history):
    for program, directory in find_processes(node, *DAEMONS):
        with contextlib.suppress(OSError):  # A child job has ended.
            _, resident_pages, shared_pages, *_ = map(int, (directory / "statm").read_text().split())
            usage = {"descriptors": len(list((directory / "fd").iterdir())), "KiB": 4 * (resident_pages - shared_pages)}
            for unit, amount in usage.items():
                with history.record("usage", unit, f"{program} {directory.name} on {node.node_name}") as event:
                    event.value = amount
