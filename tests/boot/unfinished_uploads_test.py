# SPDX-License-Identifier: GPL-2.0-or-later
"""The created Garage releases the blocks of cancelled copies, with which a registry commits its layers.

The server of n3 at first has an earlier clock, so the writes that it begins are already old.
"""

import contextlib
import functools
import json
import os
import re
import shutil
import socket
import subprocess

import pytest

import engines
import garage
import upstream
from boot.operate import CONFIG_YML
from boot.recommended import CLIENT_ADDRESS
from boot.traffic import in_namespace
from waiting import wait_for

pytestmark = [pytest.mark.long, pytest.mark.steps]
BUCKETS = REGISTRY, CACHE, FOREIGN = "registry", "regha-cache-hub", "foreign"
DROP_IN = "/etc/systemd/system/garage.service.d/clock.conf"
EARLY_CLOCK = "[Service]\nEnvironment=LD_PRELOAD=/usr/lib/faketime.so FAKETIME=-60h FAKETIME_DONT_FAKE_MONOTONIC=1\n"
COPY_COUNT = 10
OWN_RULE = """<LifecycleConfiguration><Rule><ID>own</ID><Status>Enabled</Status><Filter><Prefix>own/</Prefix></Filter>
    <Expiration><Days>30</Days></Expiration></Rule></LifecycleConfiguration>"""


def s3(node, method, path, *options, check=True):
    command = f"""ip netns exec {node.name} curl -sS --fail-with-body --noproxy * -X {method}
        --aws-sigv4 aws:amz:{garage.REGION}:s3 -u {garage.ACCESS_KEY}:{garage.SECRET_KEY}
        -H x-amz-content-sha256:UNSIGNED-PAYLOAD http://127.0.0.1:{garage.S3_PORT}/{path}"""
    done = subprocess.run([*command.split(), *options], capture_output=True, text=True, timeout=120, check=False)
    assert not check or done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def call(node, name, /, **request):
    return json.loads(node.run("garage", "json-api", name, json.dumps(request)))


def count_references(node, block):
    servers = call(node, "GetBlockInfo", node="*", body={"blockHash": block})["success"]
    return [server["refcount"] for server in servers.values()]


def cancel_copies(node, bucket):
    """Returns a block to which only unfinished copies refer, or None if each hang-up was too early or too late."""
    key = os.urandom(8).hex()
    source = f"{bucket}/{key}"

    def copy(number, timeout_s):
        options = (f"-Hx-amz-copy-source:/{source}", f"-m{timeout_s:.3f}", "-o/dev/null", "-w%{time_total}")
        return float(s3(node, "PUT", f"{source}-{number}", *options, check=False))

    s3(node, "PUT", source, "-d", os.urandom(4000).hex())
    bucket_id = call(node, "GetBucketInfo", globalAlias=bucket)["id"]
    block = call(node, "InspectObject", bucketId=bucket_id, key=key)["versions"][0]["blocks"][0]["hash"]
    step_s = copy(0, 60) / COPY_COUNT
    for number in range(1, COPY_COUNT + 1):
        copy(number, number * step_s)
    deleted = set()
    while listed := re.findall("<Key>(.*?)</Key>", s3(node, "GET", f"{bucket}?prefix={key}")):
        deleted.update(listed)
        for name in listed:
            s3(node, "DELETE", f"{bucket}/{name}")
    (info,) = call(node, "GetBlockInfo", node="self", body={"blockHash": block})["success"].values()
    owners = {version["backlink"]["object"]["key"] for version in info["versions"] if not version["refDeleted"]}
    return block if owners - deleted else None


def restart_server(node):
    node.shell("systemctl daemon-reload; systemctl restart garage")
    wait_for("the server", lambda: "<Name>" in s3(node, "GET", FOREIGN, check=False), 120, 0.5)


@contextlib.contextmanager
def next_cleanup(node):
    """A new monitor does not wait for the next day."""
    node.shell("systemctl restart regha-monitor")
    command = f"journalctl _PID={node.pid('regha-monitor')}"
    yield
    wait_for("the cleanup", lambda: "no expired unfinished uploads" in node.shell(command), 300, 1)


def wait_for_release(node, block):
    wait_for("the release of the block", lambda: count_references(node, block) == [0, 0, 0], 60, 1)


@pytest.fixture(scope="module")
def cluster(open_cluster):
    if garage.find() != garage.find_cached("crate"):
        pytest.skip("regha aborts uploads only on its own build of Garage; set REGHA_GARAGE=crate")
    with open_cluster() as cluster:
        cluster.can_delay_flushes = True
        first = cluster.create().members[0]
        cluster.push("team/app", "before")
        listen = functools.partial(in_namespace, cluster.lan.name, socket.create_server)
        cluster.enter_context(upstream.Upstream(listen, (CLIENT_ADDRESS, 6080))).start()
        first.shell(f"reghactl cache add hub http://{CLIENT_ADDRESS}:6080 --size 100M")
        first.shell(f"garage bucket create {FOREIGN}; garage key import --yes {garage.ACCESS_KEY} {garage.SECRET_KEY}")
        for bucket in BUCKETS:
            first.shell(f"garage bucket allow --read --write --owner --key {garage.ACCESS_KEY} {bucket}")
        s3(first, "PUT", f"{REGISTRY}?lifecycle=", "-d", OWN_RULE)
        yield cluster


@pytest.fixture(scope="module")
def blocks(cluster):
    """A leaked block of each bucket."""
    node = cluster.members[2]
    engines.unpack("libfaketime", "faketime")
    shutil.copy(next(engines.UNPACKED.glob("usr/lib/*/faketime/libfaketimeMT.so.1")), node.path("/usr/lib/faketime.so"))
    node.write(DROP_IN, EARLY_CLOCK)
    restart_server(node)
    cluster.on_all(lambda member: member.disk.delay_flushes(5))
    found = {bucket: wait_for("an unfinished copy", lambda: cancel_copies(node, bucket), 120) for bucket in BUCKETS}
    cluster.on_all(lambda member: member.disk.delay_flushes(0))
    return found


def test_cleanup_spares_an_upload_whose_end_a_server_has_missed(cluster, blocks):
    first, _, away = cluster.members
    path, data = f"{CACHE}/finished", os.urandom(4000).hex()
    query = "uploadId=" + re.search("<UploadId>(.*?)<", s3(away, "POST", f"{path}?uploads="))[1]
    etag = s3(away, "PUT", f"{path}?partNumber=1&{query}", "-d", data, "-w", "%header{etag}")
    away.shell(f"systemctl stop garage; rm {DROP_IN}")
    part = f"<Part><PartNumber>1</PartNumber><ETag>{etag}</ETag></Part>"
    s3(first, "POST", f"{path}?{query}", "-d", f"<CompleteMultipartUpload>{part}</CompleteMultipartUpload>")
    wait_for("the outage to be noticed", lambda: first.status("reghactl", "nagios") != 0, 60, 0.5)
    with next_cleanup(first):
        assert any(count_references(first, blocks[CACHE]))
        restart_server(away)
    assert all(s3(node, "GET", path) == data for node in cluster.members)


def test_each_bucket_has_the_age_of_its_registry(cluster, blocks):
    wait_for_release(cluster.members[0], blocks[CACHE])
    assert any(count_references(cluster.members[0], blocks[REGISTRY]))


def test_cleanup_follows_a_new_age(cluster, blocks):
    first = cluster.members[0]
    purging = "  maintenance: {uploadpurging: {enabled: true, age: 24h, interval: 24h, dryrun: false}}"
    first.shell(f"sed -i '/^storage:/a\\{purging}' {CONFIG_YML}; reghactl apply")
    with next_cleanup(first):
        cluster.pull("team/app", "before")
    wait_for_release(first, blocks[REGISTRY])


def test_other_buckets_and_rules_stay(cluster, blocks):
    first = cluster.members[0]
    assert any(count_references(first, blocks[FOREIGN]))
    assert re.findall("<ID>(.*?)<", s3(first, "GET", f"{REGISTRY}?lifecycle=")) == ["own"]
