# SPDX-License-Identifier: GPL-2.0-or-later
"""Health names each process that the kernel really kills for lack of memory."""

import contextlib
import pathlib
import re
import shutil

import pytest

import engines
from boot.faults import process_ids
from waiting import wait_for

pytestmark = [pytest.mark.long, pytest.mark.steps]

MEMORY_MIB = 1024


@pytest.fixture(scope="module")
def node(open_cluster):
    engines.unpack("nginx", "nginx")
    with open_cluster(memory_mib=MEMORY_MIB) as cluster:
        node = cluster.create().members[-1]
        shutil.copy(f"{engines.UNPACKED}/usr/sbin/nginx", node.path("/usr/sbin"))
        node.shell("systemctl start regha-proxy")
        yield node


@pytest.fixture(autouse=True)
def known_processes(node):
    """A process counts once it was in two of reghad's samples, which no interface shows."""
    node.shell("reghactl wait 2m ready; sleep 3")


def find_process(node, pattern):
    """Returns the oldest process with such a command line, as the test sees it."""
    start_times = {}
    for pid in process_ids(node):
        with contextlib.suppress(OSError):
            if re.match(pattern, pathlib.Path(f"/proc/{pid}/cmdline").read_text()):
                start_times[pid] = int(pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[19])
    return min(start_times, key=start_times.get)


def victims(node):
    text = " ".join(node.output("reghactl", "show", "health")[1].split())
    return set(re.findall(r"killed a process of (.+?) for lack of memory", text))


def test_other_kills_are_not_reported(node):
    node.shell("systemctl kill -s KILL regha-issuer; reghactl -t 90s registry restart")
    assert not victims(node)


@pytest.mark.parametrize(
    "pattern, name",
    [
        (r"\S*registry\0serve", "registry registry"),
        ("nginx: worker", "regha-proxy.service"),
        (r"\S*/regha-net\0", "regha-net"),
        (r"\S*/reghad\0", "reghad"),
    ],
    ids=["registry", "nginx", "regha-net", "reghad"],
)
def test_limit_of_the_machine(node, pattern, name):
    """The kernel chooses the process with the raised score, and then the one that fills the memory."""
    expected = victims(node) | {name}
    pathlib.Path(f"/proc/{find_process(node, pattern)}/oom_score_adj").write_text("1000")
    node.try_shell(f"systemd-run --wait --collect dd if=/dev/zero of=/dev/null count=1 bs={MEMORY_MIB}M")
    wait_for(f"notes about {expected}", lambda: victims(node) >= expected, 30, 0.5)
    assert victims(node) == expected


def test_limit_of_a_unit(node):
    expected = victims(node) | {"garage.service"}
    if node.memory_events.name == "memory.events":
        node.shell("systemctl set-property --runtime garage MemorySwapMax=0 MemoryMax=4K")
    else:  # With cgroup v1, the machine's systemd cannot set limits.
        group = node.memory_events.parent / "garage"
        group.mkdir()
        (group / "memory.limit_in_bytes").write_text("4K")
        (group / "cgroup.procs").write_text(find_process(node, r"\S*/garage\0--config"))
    wait_for(f"notes about {expected}", lambda: victims(node) >= expected, 60, 0.5)
    assert victims(node) == expected
    return ", ".join(sorted(expected))
