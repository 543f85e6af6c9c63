# SPDX-License-Identifier: GPL-2.0-or-later
"""The shared configuration: a change on one node reaches all nodes, or is undone without a person."""
import concurrent.futures
import json
import time

import pytest

import registry
from load import Load
from scenario import require
from shared_config import (ADMIN, COMMAND_S, REGHA_CONF, SharedCluster, edit, everywhere, files_of, path_of, run, status_of,
                           take_saved_edit)
from waiting import wait_for

CONFIG = registry.PATH

pytestmark = pytest.mark.cluster(make=SharedCluster)


def test_changes_under_load(cluster, repeat):
    n1, n2, n3 = cluster.nodes
    pulled, pushed = cluster.make_images({"pulled": [200_000], "pushed": [200_000]})
    cluster.push(pulled)
    load = Load(cluster, pulled, [pushed], pullers=1, readers=1)
    try:
        load.wait_flowing()
        started = time.monotonic()
        edit(n2, CONFIG, "", "  headers:\n    X-Lab: [one]\n")
        edit(n2, REGHA_CONF, "", 'policy = { forget = "6m"; };\n')
        edit(n3, REGHA_CONF, "", "# not published\n")
        require('+ line 12:   headers:' in run(n2, "apply", "--dry-run"), "the dry run shows no difference")
        require("X-Lab" not in path_of(n1, CONFIG).read_text(), "the dry run changed a file")
        require(json.loads(n2.ctl("-j", "apply", seconds=COMMAND_S).stdout) == {"changed": True}, "not changed")
        apply_s = time.monotonic() - started
        require(everywhere(cluster, CONFIG, "X-Lab") and everywhere(cluster, REGHA_CONF, "6m"), "files differ")
        for node in cluster.nodes:
            require(node.http("GET", 5000, "/v2/", seconds=30).headers.get("X-Lab") == "one", f"{node.name} serves the old files")
        require("moved to backup files" in run(n3, "apply", status=6), "n3 was not informed that its edit was replaced")
        require("# not published" in take_saved_edit(n3, REGHA_CONF), "the edit on n3 is lost")
        require(json.loads(n1.ctl("-j", "apply", seconds=COMMAND_S).stdout) == {"changed": False}, "changed twice")
        for number in range(1, repeat):
            edit(cluster.nodes[number % 3], CONFIG, "", f"# {number}\n")
            run(cluster.nodes[number % 3], "apply")
        key, pids = path_of(n1, "/etc/regha/cluster.key").read_text(), [node.registry_pid() for node in cluster.nodes]
        started = time.monotonic()
        run(n3, "key", "rotate")
        rotate_s = time.monotonic() - started
        cluster.wait_in_sync()
        require(not any(key.encode() in text for text in files_of(n1).values()), "the old key is still there")
        require(pids == [node.registry_pid() for node in cluster.nodes], "the rotation restarted a registry")
    finally:
        load.stop()
    require(not load.failed and set(load.results()) <= {"ok", "idle"}, f"clients saw failures: {load.failed} {load.results()}")
    return f"apply {apply_s:.1f} s, key rotate {rotate_s:.1f} s, {load.pulls} pulls and {load.pushes} pushes without a failure"


def test_broken_registry(cluster, repeat):
    n3 = cluster.nodes[2]
    before = files_of(n3)
    meter = cluster.meter_api(every_ms=50)
    meter.wait_good(0, 30)
    for _ in range(repeat):  # a second attempt must be rolled back as well
        started = time.monotonic()
        edit(n3, CONFIG, "/media/registry", "/proc/self/environ/registry")
        require("did not become ready" in run(n3, "apply", status=1), "the reason is missing")
        cluster.wait_in_sync()
        require(files_of(n3) == before, "the files were not restored")
        require("/proc/self" in take_saved_edit(n3, CONFIG), "the rejected edit is lost")
    meter.stop()
    require(cluster.serves(), "the registry does not serve")
    return f"undone in {time.monotonic() - started:.1f} s, {len(meter.failures(0))} of {len(meter.records())} requests failed"


@pytest.mark.long
@pytest.mark.cluster(make=SharedCluster, group="input")
def test_refusals(cluster):
    n1, n2, _ = cluster.nodes
    stale = path_of(n2, CONFIG).read_text()
    edit(n1, CONFIG, "", "  relativeurls: true\n")
    run(n1, "bundle", "publish")
    path_of(n2, CONFIG).write_text(stale)
    require("relativeurls: true" in run(n2, "apply", status=6), "the refusal does not show the lost line")
    run(n2, "apply", "--force")
    require(path_of(n1, CONFIG).read_text() == stale, "--force did not publish")
    text = path_of(n1, REGHA_CONF).read_text()
    for old, new, status, reason in (("vrid = 51", "vrid = 999", 1, f"{REGHA_CONF}:6"), ('"n3"', '"n9"', 6, "node remove")):
        edit(n1, REGHA_CONF, old, new)
        require(reason in run(n1, "apply", status=status), f"no mention of {reason}")
        run(n1, "apply", "--discard")
        require(path_of(n1, REGHA_CONF).read_text() == text and new in take_saved_edit(n1, REGHA_CONF), "not discarded")
    key = path_of(n1, "/etc/regha/cluster.key")
    key.rename(key.with_name(".hidden"))
    require("cluster.key is missing" in run(n1, "apply", status=6), "a vanished file was not refused")
    key.with_name(".hidden").rename(key)
    cluster.wait_in_sync()


@pytest.mark.long
@pytest.mark.cluster(make=SharedCluster, group="input")
def test_outside_file(cluster):
    n1, n2, _ = cluster.nodes
    before = path_of(n1, CONFIG).read_text()
    n1.write("/etc/elsewhere/users", "# nobody\n", 0o600)
    edit(n1, CONFIG, "", "auth:\n  htpasswd:\n    realm: lab\n    path: /etc/elsewhere/users\n")
    run(n1, "apply")
    cluster.wait_in_sync()
    require(everywhere(cluster, CONFIG, "/etc/docker/registry/users"), "the file was not copied in")
    require(not path_of(n2, "/etc/elsewhere").exists(), "a node wrote outside its directories")
    require(all(node.http("GET", 5000, "/v2/", seconds=30).status == 401 for node in cluster.nodes), "the registry is open")
    take_saved_edit(n1, CONFIG)
    path_of(n1, CONFIG).write_text(before)
    assert "turns the login off" in run(n1, "apply")


@pytest.mark.long
@pytest.mark.cluster(make=SharedCluster, group="input")
def test_concurrent_changes(cluster, repeat):
    for attempt in range(2 * repeat):
        same = attempt % 2 == 0
        marks = {node: f"# {attempt} {'all' if same else node.name}\n" for node in cluster.nodes}
        for node, mark in marks.items():
            edit(node, REGHA_CONF, "", mark)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            results = list(pool.map(lambda node: node.ctl("apply", check=False, seconds=COMMAND_S), cluster.nodes))
        cluster.wait_in_sync()
        require(any(done.returncode == 0 for done in results), f"nobody won: {results}")
        for (node, mark), done in zip(marks.items(), results):
            if done.returncode == 0 or same:
                require(done.returncode == 0 and everywhere(cluster, REGHA_CONF, mark), f"{node.name} lost its change: {done}")
            else:
                require(mark in take_saved_edit(node, REGHA_CONF), f"{node.name} lost its edit")
                node.ctl("apply", check=False, seconds=COMMAND_S)  # acknowledges the notice


@pytest.mark.long
@pytest.mark.cluster(make=SharedCluster, group="input")
def test_unauthorized(cluster):
    n1, _, n3 = cluster.nodes
    old = status_of(n1)["generation"]
    edit(n1, REGHA_CONF, "", "# newer\n")
    run(n1, "apply")
    cluster.wait_in_sync()
    current = status_of(n1)["generation"]
    require(b"# newer".hex() not in current, "reghad can read regha.conf in a generation")
    n3.stop(60)
    before = files_of(n3)
    as_regha = ("setpriv", "--reuid=regha", "--regid=regha", "--clear-groups")
    require(n3.run(*as_regha, "cat", "/etc/regha/shared/state", check=False).returncode != 0, "regha can read the admin key")
    for link in ("/run/regha/reghad/sync", "/var/lib/regha/bundles/@cluster/.new"):
        n3.run(*as_regha, "ln", "-sf", REGHA_CONF, link)
    flipped = current[:200] + ("0" if current[200] != "0" else "1") + current[201:]
    for generation, reason in ((flipped, "not signed"), (current[:100], "malformed")):
        done = offer_as_regha(cluster, n3, generation)
        require(done.returncode == 1 and reason in done.stderr, f"the writer did not refuse: {done}")
    clear_part_changed = current.replace(b"/media/registry".hex(), b"/media/attacker".hex())
    require(clear_part_changed != current, "the generation has no clear copy of config.yml")
    for generation in (clear_part_changed, old):
        offer_as_regha(cluster, n3, generation)
    require(files_of(n3) == before, "root wrote files that no root authorized")
    n3.run("rm", "/run/regha/reghad/sync")
    n3.start()
    cluster.wait_in_sync()


FAKE_REGHAD = """
import os, socket, sys
path, status = "/run/regha/reghad/control.sock", open(sys.argv[1]).read()
if os.path.lexists(path):
    os.unlink(path)
server = socket.socket(socket.AF_UNIX)
server.bind(path)
server.listen()
print("listening", flush=True)
while True:
    with server.accept()[0] as client:
        line = client.makefile().readline()
        client.sendall(((status if "admin status" in line else "") + "\\n# rc=0\\n\\n").encode())
        if "offer" in line:
            status = "{}"
"""


def offer_as_regha(cluster, node, generation):
    """Runs the root writer against a stand-in for reghad that runs as user regha and presents `generation`."""
    (cluster.shared / "status.json").write_text(json.dumps({"stable": True, "majority": True, "generation": generation}))
    node.log("fake").unlink(missing_ok=True)
    fake = node.spawn("setpriv", "--reuid=regha", "--regid=regha", "--clear-groups", "/usr/bin/python3", "-c", FAKE_REGHAD,
                      "/media/status.json", log=node.log("fake"))
    try:
        wait_for("the stand-in", lambda: "listening" in node.log_text("fake"), 30)
        return node.run(ADMIN, "sync", check=False, seconds=COMMAND_S)
    finally:
        fake.stop()
