# SPDX-License-Identifier: GPL-2.0-or-later
"""A configuration with which the registry does not serve, on all nodes: the former one comes back by itself."""
import re

import pytest

import kernel
import minio
import registry
from bundles import CONFIGURATION, SECONDS, bundle
from scenario import require
from waiting import wait_for

FAILS_S = 20  # at most, in all
PASSWORDS = "/etc/docker/registry/htpasswd"
AUTH = f"auth: {{htpasswd: {{realm: lab, path: {PASSWORDS}}}}}\n"


def write_text(cluster, text):
    cluster.write(f"/etc/{CONFIGURATION}", text, 0o640, "docker-registry")


def write_secret(cluster, secret, more=""):
    write_text(cluster, registry.configuration().replace(f"secretkey: {minio.PASSWORD}", f"secretkey: {secret}") + more)


def has(cluster, generation, words):
    """Every node runs this generation, and says so of its trial."""
    found = [bundle(node) for node in cluster.nodes]
    return all(each["generation"] == generation and words in (each["trial"] or "") for each in found)


def failed_s(meter, since_ns):
    """From the first request that failed to the end of the last one."""
    failed = [(start, end) for start, end, result in meter.records(since_ns) if result != "200"]
    return (failed[-1][1] - failed[0][0]) / 1e9 if failed else 0


def publish(node, *words):
    """The generation that a person makes current, from the answer: a moment later the former one may be back."""
    done = node.ctl("bundle", *(words or ("publish",)), seconds=40)
    return int(re.search(r"generation (\d+) is current", done.stdout)[1])


def test_ends_at_once(cluster):
    """The registry does not know its storage, and exits again and again."""
    primary = cluster.wait_primary()
    wait_for("a bundle", lambda: bundle(primary)["generation"], SECONDS)
    before = kernel.now_ns()
    write_text(cluster, registry.configuration().replace("  s3:", "  s4:"))
    generation = publish(primary)
    wait_for("the former bundle to be back", lambda: has(cluster, generation + 1, f"the failure of generation {generation}"),
             SECONDS)
    cluster.wait_serving()
    return f"back {(kernel.now_ns() - before) / 1e9:.1f} s after bundle publish; {bundle(primary)['trial']}"


def test_wrong_secret(cluster):
    image = cluster.make_images({"trial": [10_000]})[0]
    cluster.push(image)
    primary = cluster.wait_primary()
    wait_for("a first bundle", lambda: all(bundle(node)["generation"] for node in cluster.nodes), SECONDS)
    first = bundle(primary)["generation"]
    meter = cluster.meter_manifest(image, every_ms=200, deadline_ms=5000)
    meter.wait_good(0)
    since = kernel.now_ns()
    write_secret(cluster, "wrong")
    wait_for("the former bundle to be back everywhere",
             lambda: has(cluster, first + 2, f"rolled back after the failure of generation {first + 1}"), SECONDS)
    meter.wait_good(kernel.now_ns(), count=10)
    took = failed_s(meter, since)
    meter.stop()
    is_everywhere = "active-active" in cluster.registry.keys  # then the other nodes serve meanwhile
    require((took > 0 or is_everywhere) and took < FAILS_S, f"pulls failed for {took:.1f} s")
    require(cluster.holders() == [primary], "the address moved")
    for node in cluster.nodes:
        health = node.ctl("show", "health", check=False).stdout
        require(f"generation {first + 1}" in health and f"{registry.PATH}: HTTP 50" in health, f"health of {node.name}: {health}")
    write_secret(cluster, minio.PASSWORD)
    primary.ctl("bundle", "diff")  # reads the files, which need not be waited for
    wait_for("no node to report the rollback", lambda: "was rolled back" not in primary.ctl("show", "health").stdout, 60, every=0.2)
    return f"a wrong secret on all nodes: pulls failed for {took:.1f} s in all, and every node names it"


@pytest.mark.long
def test_silent_store(cluster):
    """Another endpoint, where nobody answers: the registry runs, and no read ends."""
    primary = cluster.wait_primary()
    wait_for("a bundle", lambda: bundle(primary)["generation"], SECONDS)
    since = kernel.now_ns()
    write_text(cluster, registry.configuration("http://192.0.2.250:9000"))
    starts = primary.metric("regha_registry_starts_total")
    generation = publish(primary)
    wait_for("the former bundle to be back", lambda: has(cluster, generation + 1, f"the failure of generation {generation}"),
             SECONDS)
    cluster.wait_serving()
    starts = primary.metric("regha_registry_starts_total") - starts
    require(cluster.holders() == [primary], "the address moved")
    return f"back {(kernel.now_ns() - since) / 1e9:.1f} s after bundle publish, {starts:.0f} starts; {bundle(primary)['trial']}"


@pytest.mark.long
def test_people_insist(cluster):
    """A bundle that is published once more stays, whatever the ready probe says; and so does a rollback."""
    primary = cluster.wait_primary()
    write_secret(cluster, "other")
    former, generation = bundle(primary)["generation"], publish(primary)
    require("a failure rolls back to" in bundle(primary)["trial"], f"no trial: {bundle(primary)}")
    require(publish(primary) == generation + 1, "it is not published once more")
    ready = f"{bundle(primary)['registry']}-read"
    wait_for("its probe to be down", lambda: primary.metric("regha_probe_up", probe=ready) == 0, SECONDS)
    since = kernel.now_ns()
    wait_for("some time to pass", lambda: kernel.now_ns() - since > 12e9)
    require(bundle(primary)["generation"] == generation + 1 and not bundle(primary)["trial"], f"{bundle(primary)}")
    publish(primary, "rollback", bundle(primary)["registry"], str(former))
    cluster.wait_serving()
    return f"generation {generation + 1} stayed until people went back to {former}"


def wait_settled(cluster, generation):
    wait_for(f"generation {generation} to stay",
             lambda: all(each["generation"] == generation and not each["trial"] for each in map(bundle, cluster.nodes)), 30)


@pytest.mark.long
def test_behind_passwords(cluster):
    """The ready probe gets 401 whatever the secret is, so the probe of the bucket decides."""
    primary = cluster.wait_primary()
    wait_for("a bundle", lambda: bundle(primary)["generation"], SECONDS)
    cluster.write(PASSWORDS, "# nobody\n")
    write_secret(cluster, minio.PASSWORD, AUTH)
    wait_settled(cluster, publish(primary))
    cluster.configure(extra='policy = { forget = "6m"; };\n')  # not reloaded: the probe's keys follow all the same
    write_secret(cluster, "wrong", AUTH)
    since, wrong = kernel.now_ns(), publish(primary)
    wait_for("the former bundle to be back", lambda: has(cluster, wrong + 1, f"rolled back after the failure of generation {wrong}"), 30)
    took = (kernel.now_ns() - since) / 1e9
    health = primary.ctl("show", "health", check=False).stdout
    require(f"{registry.PATH}: HTTP 403" in health and "SignatureDoesNotMatch" in health, f"health: {health}")
    require(took < FAILS_S, f"it came back after {took:.1f} s")
    wait_settled(cluster, publish(primary))  # people insist: now the former one does not serve either
    wait_for("the bucket to be down", lambda: primary.metric("regha_probe_up", probe="bucket") == 0, 30)
    write_secret(cluster, "wrong-too", AUTH)
    wait_settled(cluster, publish(primary))
    cluster.configure()
    wait_settled(cluster, publish(primary))
    require(cluster.holders() == [primary], "the address moved")
    return f"a wrong secret: back and serving {took:.1f} s after bundle publish; after one that did not serve, another stayed"
