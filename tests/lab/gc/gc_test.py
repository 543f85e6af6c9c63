# SPDX-License-Identifier: GPL-2.0-or-later
"""reghactl gc on four nodes with a real MinIO. clients_test.py measures."""
import json

import pytest

import guide
import minio
import oci
from gc_clients import Client
from gc_cluster import SECONDS, Collected, collect, gc, is_offered, is_swept, make_garbage, patiently, shown, wait_open
from lab import say
from scenario import require
from waiting import wait_for

pytestmark = pytest.mark.cluster(make=Collected)


def test_by_command(cluster):
    client, gone = make_garbage(cluster)
    node, before = cluster.nodes[2], {each.registry_pid() for each in cluster.nodes} - {None}
    text = collect(node).partition("\n")[0]  # the rest lists the removed repositories
    require(before <= {each.registry_pid() for each in cluster.nodes}, "a registry has restarted")
    require(text in node.ctl("show", "history", "60").stdout, f"the history lacks: {text}")
    require(node.metric("regha_gc_freed_bytes_total") > 2000, "the metrics have not counted it")
    is_swept(cluster, client, gone)
    return text


def test_by_schedule(cluster):
    client, gone = make_garbage(cluster)
    freed = lambda: sum(node.metric("regha_gc_freed_bytes_total") for node in cluster.nodes)
    ended = lambda: {node.name: node.metric("regha_gc_collections_total") for node in cluster.nodes}
    elected = lambda: {node.name: node.metric("regha_vrrp_transitions_total", to="active") for node in cluster.nodes}
    before, ended_before, elected_before = freed(), ended(), elected()
    active = cluster.primary()
    cluster.reload('every = "2s";')
    wait_for("a collection by the schedule", lambda: freed() > before, SECONDS, every=0.3)
    cluster.reload()
    wait_for("the last one to end", lambda: not any(shown(node)["running"] for node in cluster.nodes), SECONDS, every=0.3)
    collectors = {name for name, count in ended().items() if count > ended_before[name]}
    # On a busy machine the address may move meanwhile.
    actives = {active.name, *(name for name, count in elected().items() if count > elected_before[name])}
    require(collectors and collectors <= actives, f"{sorted(collectors)} have collected, and {sorted(actives)} were Active")
    is_swept(cluster, client, gone)
    return f"only {', '.join(sorted(collectors))} collected"


def test_retention(cluster):
    """A tag moves from one image to another. gc relies on the registry to write the manifest's link with each tag."""
    client, node = Client(cluster), cluster.nodes[0]
    gone, kept = (patiently("a push", lambda: client.push(repository="gc/moved")) for _ in range(2))
    link = f"/srv/d1/registry/docker/registry/v2/repositories/gc/moved/_manifests/revisions/{kept.digest.replace(':', '/')}/link/xl.meta"
    before = node.run("sha256sum", link).stdout
    client.ask("PUT", f"/v2/gc/moved/manifests/{gone.tag}", (201,), client.ask("GET", f"/v2/gc/moved/manifests/{kept.tag}", (200,)).body)
    require(node.run("sha256sum", link).stdout != before, "the registry has tagged a manifest and left its link")
    client.images[0] = kept._replace(tag=gone.tag)
    wait_for("the age to pass", lambda: collect(node, "--untagged", "1s") and not is_offered(client, gone), SECONDS, every=0.3)
    is_swept(cluster, client, gone)
    return shown(node)["text"]


def test_dangling(cluster):
    """More dangling tags than the output shows."""
    client, node, count = Client(cluster), cluster.nodes[0], 52
    image = patiently("a push", lambda: client.push(repository="gc/dangling"))
    body, digits = client.ask("GET", f"/v2/gc/dangling/manifests/{image.tag}", (200,)).body, image.digest.partition(":")[2]
    for number in range(count - 1):
        client.ask("PUT", f"/v2/gc/dangling/manifests/extra{number}", (201,), body)
    node.run("curl", "-sSf", "--aws-sigv4", "aws:amz:us-east-1:s3", "-u", f"{minio.USER}:{minio.PASSWORD}", "-X", "DELETE",
             f"{cluster.endpoint}/{minio.BUCKET}/docker/registry/v2/blobs/sha256/{digits[:2]}/{digits}/data")

    def reported(*words):
        status, text = gc(node, *words)
        require(status == 1 and f"{count} problems" in text, text)
        return text
    text, answer = patiently("a refusal", reported), json.loads(patiently("a refusal", lambda: reported("--dry-run", "-j")))
    require(text.count("  gc/dangling:") == text.count("--remove-dangling-tags") == 50 and "and 2 more" in text, text)
    require((answer["result"], answer["offender_count"], len(answer["offenders"])) == ("failed", count, 50), str(answer)[:300])
    log = node.log_text("regha")
    require(all(f'tag="extra{number}"' in log for number in range(count - 1)), "the log lacks a tag")
    text = collect(node, "--remove-dangling-tags").partition("\n")[0]
    wait_open(cluster)
    require(b"extra" not in client.ask("GET", "/v2/gc/dangling/tags/list", (200, 404)).body, "a dangling tag is still listed")
    return text


def test_rules(cluster):
    """Retention from regha.conf: its preview, output and log, and the usage afterwards."""
    client, node = Client(cluster), cluster.nodes[0]
    gone, pinned, newest = (patiently("a push", lambda: client.push(repository="ci/app")) for _ in range(3))
    patiently("a push", client.push)
    rules = f'retention = ( {{ repositories = "ci/*"; keep_last = 1; keep_tags = ( "none", "{pinned.tag}" ); }} );'
    cluster.configure("retention = 1;")
    require("gc.retention: is 1" in (text := gc(node, "--preview")[1]), text)
    cluster.configure(rules)
    line = f"ci/app:{gone.tag}@{gone.digest} (retention: not among the newest 1, not in keep_tags)"
    patiently("the preview", lambda: require(f"would remove {line}" in (text := collect(node, "--preview")), text))
    require(line not in collect(node, "--preview", "--details", "--repository", "team/*"), "the filter has no effect")
    require(line not in collect(node, "--dry-run"), "the preview has loaded the rule")
    node.ctl("reload")
    patiently("a refusal", lambda: require("gc.keep_deleted differs" in (text := gc(node)[1]), text))
    require(f"would remove {line}" in collect(node, "--dry-run"), "the other nodes' rules have changed the dry run")
    cluster.reload(rules)
    text = collect(node)
    require(f'tag="{gone.tag}" digest="{gone.digest}"' in node.log_text("regha"), "the log lacks the tag")
    require(node.metric("regha_repository_tags", repository="ci/app") == 2, f"the metrics disagree with: {text}")
    cluster.reload()
    wait_open(cluster)
    for image in (pinned, newest):
        patiently("a pull", lambda: client.pull(image))
    row = next(row for row in node.ctl_json("usage")["repositories"] if row["name"] == "ci/app")
    require(row["tags"] == 2 and 4000 < row["bytes"] == row["exclusive_bytes"] < 6000, str(row))
    require("\nci/app " in node.ctl("usage").stdout, "the table lacks the repository")
    rows = node.ctl_json("usage", "--repository", "ci/*")["repositories"]
    require([row["name"] for row in rows] == ["ci/app"], f"the filter left {rows}")
    return text.partition("\n")[0]


def test_undelete(cluster):
    """The guide's procedure, on another node than the one that collected."""
    client, node = Client(cluster), cluster.nodes[1]
    image = patiently("a push", lambda: client.push(repository="ci/app"))
    old = patiently("a push", lambda: client.push(repository="ci/old"))
    client.ask("PUT", "/v2/ci/app/manifests/v1", (201,), client.ask("GET", f"/v2/ci/app/manifests/{image.tag}", (200,)).body)
    cluster.reload('keep_deleted = "72h";')
    collect(cluster.nodes[0], "--confirm", "--delete-repository", "ci/old")
    require("kept for gc.keep_deleted" in (text := collect(cluster.nodes[0], "--confirm", "--delete-tag", "ci/app:v1")), text)
    client.ask("GET", f"/v2/ci/old/manifests/{old.tag}", (404,))
    require(node.ctl_json("usage")["undoable_bytes"] > 2000, "usage lacks the data of the undo period")
    [row] = node.ctl_json("undelete", "--repository", "ci/o*")["images"]
    require((row["tag"], row["digest"]) == (old.tag, old.digest) and row["deleted"] < row["kept_until"], str(row))
    require(f"would restore ci/old:{old.tag}@" in node.ctl("undelete", "--run", row["run"], "--dry-run").stdout, "the run is unknown")
    for words, status in (("ci/none", 1), ("ci/old:", 2), ("ci/old@sha256:1", 2), ("--run soon", 2), ("--confirm", 2), ("ci/old --repository x", 2)):
        require(node.ctl("undelete", *words.split(), check=False).returncode == status, f"undelete {words} does not exit with {status}")
    for block in guide.blocks("Undo a deletion", page=guide.PAGE.with_name("regha-operate.7.md")):
        patiently("the procedure", lambda block=block: node.run("sh", "-ec", block, seconds=300))
    require(f'repository="ci/old" tag="{old.tag}" digest="{old.digest}"' in node.log_text("regha"), "the log lacks the tag")
    cluster.reload()
    collect(node, "--keep-deleted", "0")
    for each in (old, image._replace(tag="v1")):
        patiently("a pull", lambda each=each: client.pull(each))


def test_repair(cluster):
    """A layer is overwritten in the bucket. After the repair, pushing it again heals the image."""
    client, node = Client(cluster), cluster.nodes[1]
    image = patiently("a push", lambda: client.push(repository="team/app"))
    client.pull(image)
    digits = oci.digest(image.blobs[1]).partition(":")[2]
    node.run("curl", "-sSf", "--aws-sigv4", "aws:amz:us-east-1:s3", "-u", f"{minio.USER}:{minio.PASSWORD}", "-X", "PUT", "-d", "x" * 2000,
             "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD", "-H", "Content-Type: application/octet-stream",
             f"{cluster.endpoint}/{minio.BUCKET}/docker/registry/v2/blobs/sha256/{digits[:2]}/{digits}/data")

    def verify(status, expected, *words):
        done = node.ctl("-t", "60s", "verify", *words, check=False, seconds=300)
        require(done.returncode == status and expected in done.stdout + done.stderr, f"{done.returncode}: {done.stdout}{done.stderr}")
        return done.stdout + done.stderr
    verify(0, "OK: 0 of")
    say(verify(1, f"team/app:{image.tag}: blob sha256:{digits} does not match its digest", "--deep"))
    patiently("a repair", lambda: verify(1, "is missing", "--deep", "--repair"))
    wait_open(cluster)
    patiently("a push", lambda: client.push(image, image.repository))
    patiently("a pull", lambda: client.pull(image))
    return json.loads(verify(0, "OK", "--deep", "-j"))["text"]


def stop_one(node):
    command = node.spawn("/usr/local/sbin/reghactl", "gc", log=node.log("gc"))
    wait_for("the collector", lambda: shown(node)["running"] or command.poll() is not None, SECONDS)
    gc(node, "--stop")
    status, text = command.wait(SECONDS), node.log_text("gc").strip().rpartition("\n")[2]
    assert status != 0, f"gc --stop has not ended it: {text}"  # no LabError, for another try would hide it
    require("stopped by" in text, text)
    return text


def test_refused(cluster):
    client, gone = make_garbage(cluster)
    node = cluster.primary()
    for words in (("--untagged",), ("--untagged", "0s"), ("--dryrun",), ("nothing",), ("--stop", "--dry-run")):
        require(gc(node, *words)[0] == 2, f"gc {words} is taken")
    cluster.reload("rate = 2;")
    stopped = patiently("a collection to be stopped", lambda: stop_one(node))
    for away in [each for each in cluster.nodes if each is not node][:2]:
        away.stop(60)
    status, text = gc(node)
    require(status != 0 and text.startswith("nothing was deleted") and "majority" in text, text)
    patiently("the layer", lambda: require(is_offered(client, gone), "it is gone"))
    return f"{stopped} | {text}"
