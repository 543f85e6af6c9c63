# SPDX-License-Identifier: GPL-2.0-or-later
"""Mistakes in a first setup, each corrected as the messages advise, and new setups after a reset and a purge.

The tests share three machines, and each test begins with a reset of all.
"""

import contextlib
import os
import pty
import re
import select
import subprocess
import tempfile

import pytest

from boot.recommended import ADDRESSES, DIRECTORY, FIRST_NODES, NAME, VIP, find_join_line, find_password, garage_package
from paths import ROOT
from waiting import wait_for

pytestmark = pytest.mark.long

CTRL_C = "\x03"
WRONG_NODE, WRONG_VIP = "10.0.0.31", "10.0.0.101"
NODES = ",".join(ADDRESSES[name] for name in FIRST_NODES)
RESET = "reghactl reset --yes"
FIRST_ANSWERS = {
    "Addresses of all nodes": NODES,
    "Address that clients use": VIP,
    "Directory for the images": "",
    "Name that clients use": "",
    "Daily backup to": "",
    "installs nginx?": "",
    "Make these changes?": "y",
}
OTHER_ANSWERS = {"Change an answer?": "", "Use TLS,": "", "Require a login?": "", "first user": "", "your ssh?": "n"}


@pytest.fixture(scope="module")
def machines(open_cluster):
    with tempfile.TemporaryDirectory() as export, open_cluster(nspawn_options=[f"--bind={export}:/export"]) as cluster:
        os.chmod(export, 0o755)
        cluster.boot(*FIRST_NODES)
        yield cluster


@pytest.fixture
def cluster(machines):
    machines.members = list(machines.nodes.values())
    machines.on_all(lambda node: node.shell(f"{RESET} --force"))
    return machines


def converse(node, command, answers=(), interrupt_when=lambda: False):
    """Runs `command` on a terminal, and returns the exit status and the output."""
    answers = FIRST_ANSWERS | OTHER_ANSWERS | dict(answers)
    master, terminal = pty.openpty()
    words = node.enter("setsid", "--ctty", "--wait", "env", "--default-signal", "bash", "-c", f"exec {command}")
    process = subprocess.Popen(words, stdin=terminal, stdout=terminal, stderr=terminal)
    output, is_interrupted = "", False

    def has_ended():
        nonlocal output, is_interrupted
        status = process.poll()
        while select.select([master], [], [], 0)[0]:
            output += os.read(master, 65536).decode().replace("\r", "")
        for question in [question for question in answers if question in output]:
            os.write(master, f"{answers.pop(question)}\n".encode())
        if not is_interrupted and interrupt_when():
            is_interrupted = True
            os.write(master, CTRL_C.encode())
        return status is not None

    try:
        wait_for(f"the end of {command[:30]}", has_ended, 120, 0.002)
    finally:
        print(output)
        os.close(master)
        os.close(terminal)
    return process.returncode, output


def refusal(node, command):
    status, output = node.try_shell(command)
    assert status != 0, output
    return output


def advised_command(output):
    return re.search("run `(.*?)`", output)[1]


def wait_for_cause(node, text):
    def is_only_cause():
        lines = re.findall(r"(?m)^(?:down|degraded): .*\]", node.output("reghactl", "show", "health")[1])
        return [text in line for line in lines if "vip-not-served" not in line] == [True]

    try:
        wait_for(f"one cause with {text}", is_only_cause, 60, 0.5)
    finally:
        print(node.output("reghactl", "show", "health")[1])


def check_service(cluster, setup_output):
    cluster.wait_healthy(90)
    cluster.log_in(find_password(setup_output))
    cluster.push("first", "image")
    cluster.pull("first", "image")


def test_wrong_node_vip_and_name(cluster):
    n1, n2, n3 = cluster.members
    mistyped = cluster.setup_command().replace(n3.address, WRONG_NODE).replace(VIP, WRONG_VIP)
    output = n1.shell(f"{mistyped} --public-name wrong.example.org")
    assert f"({WRONG_NODE}) does not answer" in output and "corrects any answer" in output
    cluster.paste_join_line(output, "n2")
    wait_for_cause(n1, "missing: n3")

    command = advised_command(refusal(n3, find_join_line(output)))
    status, output = converse(n1, command, {"Change an answer?": "y", "Address that clients use": ""})
    assert status == 0 and f"n3 ({n3.address}):" in output and WRONG_VIP in n1.read("/etc/regha/regha.conf")
    output = n1.shell(f"reghactl setup --yes --address {VIP} --public-name {NAME}")
    assert f"admin {NAME}:5000" in output and "wrong.example" not in output
    # The test's client cannot resolve a name.
    status, output = converse(n1, command, {"Change an answer?": "y", "Name that clients use": "-"})
    assert status == 0
    cluster.paste_join_line(output, "n3", "n2")
    check_service(cluster, output)
    assert not any(WRONG_VIP in node.shell("cat /proc/net/fib_trie") for node in cluster.members)
    assert "reghactl node" in refusal(n1, f"reghactl setup --yes --nodes {NODES},{WRONG_NODE}")


def test_node_that_is_off_then_reset_and_purge(cluster):
    n1, n2, n3 = cluster.members
    n3.shut_down()
    try:
        output = n1.shell(cluster.setup_command())
        assert f"n3 ({n3.address}) does not answer" in output
        cluster.paste_join_line(output, "n2")
        wait_for_cause(n2, "missing: n3")
    finally:
        n3.power_on()
    repeated = n1.shell("reghactl setup --yes")
    assert "start it over" not in repeated
    cluster.paste_join_line(repeated, "n3")
    check_service(cluster, output)

    def blocks(directory):
        return {path.name for path in n1.disk.path.glob(f"{directory}/??/??/*") if ".tmp" not in path.name}

    before = wait_for("the blocks", lambda: blocks("data"))
    assert advised_command(refusal(n1, RESET)) == "reghactl node remove n1"
    purge_and_install(cluster, n3)
    assert "reghactl node remove" in refusal(n3, RESET)
    purge_and_install(cluster, n2)
    wait_for("n1 to be alone", lambda: n1.try_shell("reghactl reset --dry-run")[0] == 0, 60, 1)
    n1.shell(f"ip route add unreachable {n2.address}")
    assert "n2 does not answer" in refusal(n1, RESET)
    n1.shell(f"ip route delete unreachable {n2.address}")
    moved = re.search(f"its data to {DIRECTORY}/(.*)", n1.shell(RESET))[1]
    assert before <= blocks(f"{moved}/data") and not n1.has_vip()
    assert not re.search("regha|registry|garage", n1.shell("cat /proc/[0-9]*/comm 2>/dev/null || true"))

    status, output = converse(n2, "reghactl setup --recommended")
    assert status != 0 and converse(n2, advised_command(output), {"Reset this node?": "y"})[0] == 0
    status, output = converse(n2, "reghactl setup --recommended")
    assert status == 0
    n3.shell(advised_command(refusal(n3, find_join_line(output))) + " --yes")
    cluster.paste_join_line(output, "n1", "n3")
    check_service(cluster, output)


def purge_and_install(cluster, node):
    """regha is installed from the build directory, so this runs the package's scripts as dpkg does."""
    for name in ("prerm", "postrm"):
        node.write(f"/root/{name}", (ROOT / "debian" / name).read_text())
    node.shell("rm -f /usr/sbin/policy-rc.d; sh prerm remove; sh postrm remove; sh postrm purge; dpkg --purge garage")
    node.install_package(garage_package())
    node.install_regha(cluster.regha)


def installation_steps(node):
    paths = [node.path(f"/etc/{name}") for name in ("regha/regha.conf", "garage.toml", "regha/shared")]
    paths += [node.disk.path / "meta/node_key", node.path("/etc/systemd/system/multi-user.target.wants/reghad.service")]
    return [lambda path=path: os.path.lexists(path) for path in paths]


def interrupt_each_step(node, command, steps):
    """Interrupts a run whenever another step begins, and returns the output of all runs."""
    outputs = ""
    while True:
        steps = [step for step in steps if not step()]
        status, output = converse(node, command, interrupt_when=lambda steps=steps: any(step() for step in steps))
        outputs += output
        if status == 0:
            return outputs
        assert "run the same command again" in output


def test_ctrl_c_at_each_step(cluster):
    n1, n2, n3 = cluster.members
    command = "reghactl setup --recommended"
    for question in FIRST_ANSWERS:
        assert "run the same command again" in converse(n1, command, {question: CTRL_C})[1]
        assert not n1.path("/etc/regha/regha.conf").exists()
    output = interrupt_each_step(n1, command, [n1.path("/var/lib/regha/draft").exists, *installation_steps(n1)])
    assert "Interrupted" in output.partition("shown only now")[0]

    def has_layout():
        with contextlib.suppress(OSError):
            return re.search(r'"version": *1', n3.read("/etc/regha/garage/layout.json"))

    join = find_join_line(output[output.rindex("Within 60") :])
    n2.shell(join)
    joins = interrupt_each_step(n3, join, [*installation_steps(n3), has_layout])
    check_service(cluster, output)
    return f"{(output + joins).count('Interrupted')} runs interrupted after the confirmation"


def test_draft_on_a_shared_directory(cluster):
    n1, n2, n3 = cluster.members
    first = f"reghactl setup --yes --recommended --address {VIP} --folder /export/images --nodes {NODES},{WRONG_NODE}"
    cluster.paste_join_line(n1.shell(first), "n2", "n3")
    wait_for_cause(n1, "missing: n4")

    pair = f"{n1.address},{n2.address}"
    correction, key = f"reghactl setup --yes --nodes {pair}", n1.path("/etc/regha/ca.key")
    assert "Interrupted" in converse(n1, correction, interrupt_when=lambda: not key.exists())[1]
    output = n1.shell(correction)
    assert "could not" not in output
    cluster.paste_join_line(output, "n2")
    wait_for("n3 to be alone", lambda: n3.try_shell(RESET)[0] == 0, 60, 1)
    cluster.members = [n1, n2]
    cluster.wait_healthy(90)
    assert "reghactl node" in refusal(n1, first)

    cluster.on_all(lambda node: node.shell("reghactl stop"))
    cluster.on_all(lambda node: node.shell(RESET))
    cluster.log_in(find_password(n1.shell(first)))
    wait_for_cause(n1, "missing: n2, n3, n4")
    cluster.push("first", "image")
    assert "the storage has images" in refusal(n1, correction)


def test_one_machine(cluster):
    cluster.members = (n1,) = cluster.members[:1]
    small_machine = "echo 'MemTotal: 1024000 kB' >meminfo; mount --bind meminfo /proc/meminfo"
    assert "has 1000 MiB" in n1.shell(f'unshare -m sh -ec "{small_machine}; {cluster.setup_command()} --dry-run"')
    status, output = converse(n1, "reghactl setup --recommended", {"Addresses of all nodes": n1.name})
    assert status == 0 and "To grow" in output
    check_service(cluster, output)


def test_wrong_vip_after_the_last_join(cluster):
    """One machine is never a draft, and the CA of an interactive setup is valid only for its VIP."""
    cluster.members = (n1,) = cluster.members[:1]
    answers = {"Addresses of all nodes": n1.name, "Address that clients use": WRONG_VIP}
    status, output = converse(n1, "reghactl setup --recommended", answers)
    assert status == 0
    correction = f"reghactl setup --yes --address {VIP}"
    replacement = re.search("with `(.*?)`", refusal(n1, correction))[1]
    n1.shell(advised_command(n1.shell(replacement)))
    assert f"answers at https://{VIP}" in n1.shell(correction)
    check_service(cluster, output)
