# SPDX-License-Identifier: GPL-2.0-or-later
"""The manual's move to a new Garage, from one machine and from three, the move away from it, and a second site."""

import concurrent.futures
import contextlib
import json
import os
import ssl
import tempfile
import threading

import pytest

from boot.move_load import Load
from boot.operate import REGHA_CONF, blocks
from boot.recommended import ADDRESSES, FIRST_NODES, VIP
from boot.run import say
from oci import make_image
from paths import ROOT
from registry_client import REQUEST_ERRORS, RegistryClient, StatusError
from waiting import wait_for

pytestmark = pytest.mark.long

MOVE = blocks("Move to a new Garage", "sh", ROOT / "man/regha-install.7.md")[0]
SHARED, SECOND_VIP = "/srv/backup", "10.0.0.101"


@pytest.fixture
def cluster(open_cluster):
    with (
        tempfile.TemporaryDirectory(prefix="regha-move-", dir="/dev/shm") as shared,
        open_cluster(nspawn_options=[f"--bind={shared}:{SHARED}"]) as cluster,
    ):
        os.chmod(shared, 0o755)
        yield cluster


def set_up(cluster, names, directory="/var/lib/docker-registry", vip=VIP):
    """Returns a client of the new cluster."""
    first, *others = (cluster.nodes[name] for name in names)
    nodes = ",".join(f"{name}={ADDRESSES[name]}" for name in names)
    options = f"--nodes {nodes} --address {vip} --vrid {vip.rpartition('.')[2]} --folder {directory}"
    result = json.loads(first.run(*f"reghactl setup --recommended --yes --json {options}".split(), seconds=300))
    for node in others:
        node.shell(f"reghactl setup --join - <<<{result['token']}")
    first.shell("reghactl wait 60s ready registry")
    tls = ssl.create_default_context(cadata=first.read("/etc/regha/ca.crt"))
    return RegistryClient(cluster.lan.name, f"{vip}:5000", tls, ("admin", result["password"]), reuses_connection=False)


def health(node):
    return node.output("reghactl", "-j", "show", "health")[1]


def test_one_machine_grows_to_three(cluster):
    cluster.boot(*FIRST_NODES)
    (first,) = cluster.members = [cluster.nodes["n1"]]
    with contextlib.closing(Load(set_up(cluster, ["n1"]))) as load:
        output = first.shell(f"script -qec 'reghactl node add n2 {ADDRESSES['n2']}' /dev/null")
        assert "remove that node, and first run `reghactl store move`" in output, output
        first.shell("reghactl node remove n2 --force")
        assert "reghactl node add" in first.shell(MOVE)
        for name in FIRST_NODES[1:]:
            cluster.paste_join_line(first.shell(f"reghactl node add {name} {ADDRESSES[name]}"), name)
        status, output = cluster.nodes["n2"].try_shell(MOVE)
        assert status == 1 and "has no images on this node" in output
        say(output := first.shell(MOVE))
        assert "same drop-ins" not in output and "regha-launcher has restarted" not in health(first)
        first.shell("rm -r /var/lib/docker-registry/docker; reghactl verify --deep")
        cluster.wait_healthy(90)
        figure = load.check()
    assert "Nothing to change" in first.shell(MOVE)
    return figure


def test_killed_move_of_three_nodes_keeps_a_slow_push(cluster):
    def slow_manifest():
        yield late.manifest
        has_begun.set()
        while not may_finish.wait(1):
            yield b" "

    cluster.boot(*FIRST_NODES)
    first, second, _ = cluster.members = [cluster.nodes[name] for name in FIRST_NODES]
    client, late = set_up(cluster, FIRST_NODES, f"{SHARED}/registry"), make_image("late")
    has_begun, may_finish = threading.Event(), threading.Event()
    with contextlib.closing(Load(client)) as load, contextlib.ExitStack() as stack:
        for node in cluster.members:
            assert "No image has moved yet" in node.shell(MOVE)
        command = stack.enter_context(client.command("late"))
        command.push("early", late, None)
        pool = stack.enter_context(concurrent.futures.ThreadPoolExecutor())
        stack.callback(may_finish.set)
        put = pool.submit(command.request, "PUT", "manifests/v1", 201, body=slow_manifest(), media_type=late.media_type)
        assert has_begun.wait(30)
        first.shell(f"systemd-run --unit=move --property=StandardOutput=file:/root/move.log {MOVE}")
        wait_for("the wait for the push", lambda: "may still accept" in first.try_shell("cat move.log")[1], 90, 0.5)
        first.shell("systemctl kill --kill-who=main --signal=KILL move")
        assert "move-unfinished" in health(second)
        may_finish.set()
        digest = put.result().headers["Docker-Content-Digest"]
        say(first.shell(MOVE))
        first.shell(f"rm -r {SHARED}/registry/docker")
        assert client.pull("late", "v1") == digest
        cluster.wait_healthy(90)
        return load.check()


def test_cluster_leaves_its_garage(cluster):
    move = f"reghactl setup --yes --move --folder {SHARED}/registry"
    cluster.create()
    with contextlib.closing(Load(cluster.client.using(reuses_connection=False))) as load:
        for node in cluster.members:
            say(node.shell(move))
        for node in cluster.members:
            node.shell("systemctl stop garage")
        cluster.wait_healthy(90)
        figure = load.check()
    cluster.members[1].shell("reghactl verify --deep; reghactl gc")
    return figure


def test_second_site(cluster):
    def tags(client):
        with contextlib.suppress(*REQUEST_ERRORS):
            return {tag: client.pull("app", tag) for tag in client.tags("app")}

    (follow,) = blocks("Run a second site", "sh")
    cluster.boot("n1", "n2")
    main, second = cluster.nodes.values()
    writer, reader = set_up(cluster, ["n1"]), set_up(cluster, ["n2"], vip=SECOND_VIP)
    for tag in ("kept", "moved", "deleted"):
        writer.push("app", tag, make_image(tag))
    main.shell(f"reghactl backup init {SHARED}")
    wait_for("a scheduled backup", lambda: "complete" in main.shell("reghactl backup list"), 60, 0.5)
    second.shell(follow + f"""sed -i 's/every = "5m"/every = "5s"/' {REGHA_CONF}; reghactl apply""")
    assert tags(reader) == tags(writer)
    with pytest.raises(StatusError, match="405"):
        reader.push("app", "own", make_image("own"))

    second.cut_power()
    for tag in ("moved", "new"):
        writer.push("app", tag, make_image(f"second {tag}"))
    writer.delete("app", make_image("deleted").digest)
    main.shell("reghactl backup")
    expected = tags(writer)
    assert set(expected) == {"kept", "moved", "new"}
    main.cut_power()
    second.power_on()
    wait_for("the same tags", lambda: tags(reader) == expected, 60, 0.5)
    wait_for("the lag", lambda: "its lag is" in (text := health(second)) and "not known" not in text, 30, 0.5)

    say(second.shell(f"reghactl show health || true; umount {SHARED}; reghactl backup promote"))
    second.shell("reghactl gc; reghactl undelete app:deleted")
    reader.push("app", "own", make_image("own"))
    assert tags(reader) == expected | {tag: make_image(tag).digest for tag in ("own", "deleted")}
    assert "second-site" not in health(second)
