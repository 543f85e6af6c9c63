# SPDX-License-Identifier: GPL-2.0-or-later
"""Files that a former commit stored open whole: on the disk, and what its programs noted for the next ones of a boot.

This build's programs find them on two machines of the lab.
"""
import json
import pathlib
import re
import shutil
import signal
import socket
import struct

import pytest

from kept import breaks, stage
from kept.releases import STAGE_MARKS, releases_with
from kept.stage import check
from kernel import now_ns
from lab import VIP
from machine import start_ticks
from waiting import wait_for

pytestmark = [*STAGE_MARKS, pytest.mark.sanitized]

REGISTRY = "docker-registry"


@pytest.fixture(scope="module", params=releases_with("n1"))
def nodes(request, build):
    with stage.Stage(request.param, build=build) as nodes:
        yield nodes


def put(node, files, target, user):
    """A copy of the folder as that user's, whose files are closed to others."""
    shutil.copytree(files, target, dirs_exist_ok=True)
    path = f"/{target.relative_to(node.root)}"
    node.run("chown", "-R", f"{user}:", path)
    node.run("chmod", "-R", "u=rwX,go=", path)
    node.run("chmod", "755", path)


def boot_id():
    return pathlib.Path("/proc/sys/kernel/random/boot_id").read_bytes()


def inside(pid):
    """The number of a process in the machine's own namespace."""
    return int(re.search(r"^NSpid:.*?(\d+)$", pathlib.Path(f"/proc/{pid}/status").read_text(), re.M).group(1))


def test_disk(nodes):
    """Bundles and what people said: a registry runs with the files that were agreed on, not with those in /etc."""
    configuration = breaks.read_text(nodes.kept / "node/regha.conf")
    nodes.write("/etc/regha/regha.conf", configuration.replace("vrid = 51;", 'vrid = 51; advert_interval = "1s";'))
    for node in nodes.nodes:
        put(node, nodes.kept / node.name / "var/lib/regha", node.root / "var/lib/regha", "regha")
        with open(node.etc / "docker/registry/config.yml", "a") as file:
            file.write(f"# of {node.name}, so that nothing new is agreed on\n")
    nodes.start()
    first, second = nodes.nodes
    wanted = json.loads((nodes.kept / "n1/bundle.json").read_text())[0]
    for node in nodes.nodes:
        wait_for("a bundle", lambda: node.ctl_json("show", "bundle")[0]["state"] == "confirmed")
        found = node.ctl_json("show", "bundle")[0]
        check(f"the bundle of {node.name}", all(found[key] == wanted[key] for key in ("generation", "digest")), found)
        check(f"no trouble on {node.name}", not node.metric("regha_bundle_damaged_total") and not found["blank"], found)
    wait_for("the registry", lambda: first.ctl_json("show", "registries")[0]["state"] == "running")
    runs = first.ctl_json("show", "registries")[0]
    check("it runs with what was agreed on", runs["digest"] == wanted["digest"] and runs["readonly"], runs)
    folder = f"run/regha/bundle/images/{wanted['digest']}"
    for path in (nodes.kept / "n1" / folder).iterdir():
        check(path.name, (first.root / folder / path.name).read_bytes() == path.read_bytes())
    check("a probe that nobody asks", first.metric("regha_probe_disabled", probe="refused") == 1)
    said = second.ctl_json("show", "info")
    check("maintenance, and a pause", said["mode"] == "maintenance" and said["paused_until"], said)


def test_once(nodes):
    """A drain until the next start ends with it."""
    node = nodes.nodes[1]
    node.stop(30)
    put(node, nodes.kept / "n2/var/lib/regha", node.root / "var/lib/regha", "regha")
    (node.root / "var/lib/regha/operator").write_bytes((nodes.kept / "n2/operator.once").read_bytes())
    nodes.start([node])
    wait_for("a node that takes part again", lambda: node.ctl_json("show", "info")["mode"] == "ready")


def test_resumed(nodes):
    """regha-vrrp finds when it last advertised, and goes on: there are three seconds, with an advert each."""
    node = nodes.nodes[0]
    wait_for("an Active node", lambda: node.has_address(VIP))
    node.init.send(signal.SIGSTOP)  # it does not start another one before the notes are there
    try:
        pid = node.kill("regha-vrrp")[1]
        wait_for("its end", lambda: node.pid_of("regha-vrrp") != pid)
        folder = node.root / "run/regha/vrrp"
        for path in (path for path in folder.iterdir() if path.is_file()):
            path.unlink()
        put(node, nodes.kept / "n1/run/regha/vrrp", folder, "regha-vrrp")
        for path in nodes.kept.glob("n1/run/regha/vrrp/*"):
            note = bytearray(path.read_bytes())
            note[8:8 + len(boot_id())] = boot_id()
            for at in range(48, 48 + 8 * 256, 8):
                if struct.unpack_from("<q", note, at)[0] > 0:
                    struct.pack_into("<q", note, at, now_ns())
            (folder / path.name).write_bytes(note)
    finally:
        node.init.send(signal.SIGCONT)

    def how():
        found = [event for event in node.ctl_json("show", "history", "512")
                 if (event["kind"], event["object"]) == ("router", "edge")]
        return found[-1] if found[-1]["from"] == "initialize" else None
    check("it goes on where it was", wait_for("another regha-vrrp", how)["cause"].startswith("resumed"), how())


def test_adopted(nodes):
    """The launcher alone finds a registry that runs, and what to start when that one dies."""
    node = nodes.nodes[1]
    node.stop(30)
    shutil.rmtree(node.root / "run/regha")
    files = nodes.kept / "n1/run/regha"
    (node.root / "run/regha").mkdir()
    for name in ("launcher", "bundle"):
        put(node, files / name, node.root / "run/regha" / name, "regha-launcher")
    shutil.copy(files / "policy", node.root / "run/regha/policy")
    digest = json.loads((nodes.kept / "n1/bundle.json").read_text())[0]["digest"]
    folder = f"/run/regha/bundle/images/{digest}"
    node.run("chmod", "711", "/run/regha/bundle", "/run/regha/bundle/images")
    node.run("chown", "-R", f"{REGISTRY}:", folder)
    runs = node.spawn("/usr/bin/setpriv", "--reuid", REGISTRY, "--regid", REGISTRY, "--clear-groups", stage.REGISTRY,
                      "serve", f"{folder}/registry.yml")
    wait_for("a registry", lambda: node.http("GET", 5000, "/v2/"))
    path = node.root / "run/regha/launcher/images.state"
    note = bytearray(path.read_bytes())
    begin = 8 + len(boot_id())  # the note's length, its head, the length of the text
    note[8:begin] = boot_id()
    struct.pack_into("<qQq", note, begin, inside(runs.pid), int(start_ticks(runs.pid)), now_ns())
    path.write_bytes(note)
    log = node.log("launcher")
    launcher = node.spawn("/usr/local/sbin/regha-launcher", log=log)
    wait_for("its adoption", lambda: f"already running registry=images pid={inside(runs.pid)}" in log.read_text())
    runs.send(signal.SIGKILL)
    wait_for("another one in its place", lambda: node.pid_of(REGISTRY) not in (None, runs.pid))
    wait_for("its answer", lambda: node.http("GET", 5000, "/v2/"))
    launcher.stop(30)


def test_noted(nodes):
    """regha-init ends what a killed one left; regha-net puts back, when it ends, the sysctls that it had changed."""
    node = nodes.nodes[1]
    files = nodes.kept / "n1/run/regha"
    left = node.spawn("/usr/bin/sleep", "600")
    pids = re.sub(r"^\d+ \d+", f"{inside(left.pid)} {start_ticks(left.pid)}", (files / "init.pids").read_text())
    (node.root / "run/regha/init.pids").write_text(pids)
    put(node, files / "net", node.root / "run/regha/net", "regha-net")
    note = node.root / "run/regha/net/sysctls"
    with node.inside_network():
        index = socket.if_nametoindex("eth0")
    note.write_text(re.sub(r"(?<=^boot ).*\n\d+", f"{boot_id().decode().strip()}\n{index}", note.read_text()))
    sysctls = "/proc/sys/net/ipv4/conf/eth0"
    node.run("sh", "-c", f"echo 1 >{sysctls}/arp_ignore; echo 2 >{sysctls}/arp_announce")
    before = len(node.journal.entries)
    nodes.start_node(node, "--only", "regha-net")
    wait_for("the end of what was left", lambda: left.poll() is not None)
    wait_for("regha-net", lambda: any("regha-net is ready" in entry["MESSAGE"]
                                      for entry in node.journal.entries[before:]))
    node.stop(30)
    found = node.run("cat", f"{sysctls}/arp_ignore", f"{sysctls}/arp_announce").stdout.split()
    check("the sysctls", found == ["0", "0"], found)
