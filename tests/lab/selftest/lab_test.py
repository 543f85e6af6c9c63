# SPDX-License-Identifier: GPL-2.0-or-later
"""The lab cleans up after itself however it ends, and the client really sees silence as an outage."""
import contextlib
import json
import os
import pathlib
import signal
import socket
import subprocess
import time

import pytest

import kernel
from lab import Lab, remove_stale
from machine import PYTHON, Machine, start_ticks
from meter import PATIENT_MS, Meter, of_api
from scenario import require
from paths import TESTS
from waiting import PATIENCE_S, wait_for

VICTIM = """
import signal
signal.signal(signal.SIGINT, signal.default_int_handler)  # whoever started us may ignore it
from lab import Lab
from machine import Machine
with Lab() as lab:
    machine = lab.add(Machine("n1"))
    lab.switch_on(machine, "192.0.2.11")
    sleeper = machine.spawn("sleep", "600")
    print(lab.work, sleeper.pid, flush=True)
    sleeper.wait(300)
"""


@pytest.fixture(scope="module")
def lab():
    with Lab() as lab:
        yield lab


@pytest.mark.parametrize("number", [signal.SIGKILL, signal.SIGINT, signal.SIGTERM], ids=lambda number: number.name)
def test_end_by(number):
    victim = subprocess.Popen([TESTS / "python", "-c", VICTIM], stdout=subprocess.PIPE,
                              stderr=subprocess.DEVNULL, text=True)
    work, sleeper = victim.stdout.readline().split()
    record = json.loads(pathlib.Path(work, "lab.json").read_text())
    pids = [int(sleeper), *(pid for pid, _ in record["anchors"])]
    require(all(start_ticks(pid) for pid in pids), "the machines were not there")
    victim.send_signal(number)
    victim.wait(20)
    victim.stdout.close()
    wait_for("all processes of the lab to end", lambda: not any(map(alive, pids)))
    remove_stale()
    require(not os.path.exists(work), f"{work} is still there")
    mounts = pathlib.Path("/proc/self/mountinfo").read_text()
    require(work not in mounts, "a mount is still there")
    return f"{len(pids)} processes, their namespaces and mounts are gone"


def alive(pid):
    try:
        return pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] not in "ZX"
    except OSError:
        return False


def test_outage(lab):
    """A known outage of a link is measured as long as it was."""
    served = lab.client.spawn(PYTHON, "-m", "http.server", "5000", "--bind", "127.0.0.1", "--directory", "/media")
    meter = Meter(lab, "self", "get", "127.0.0.1", 5000, "/", 10, 150)
    meter.wait_good(0, count=50)
    fault = kernel.now_ns()
    served.send(signal.SIGSTOP)
    wait_for("300 ms, and failures", lambda: kernel.now_ns() - fault > 300_000_000 and len(meter.failures(fault)) > 3, every=0.005)
    healed = kernel.now_ns()
    served.send(signal.SIGCONT)
    meter.wait_good(healed, count=50)
    seen = meter.outage(fault)
    meter.stop()
    served.stop()
    lasted = (healed - fault) / 1e6
    require(lasted - 20 < seen.back_ms < lasted + 1500, f"an outage of {lasted:.0f} ms was measured as {seen}")
    require(seen.failed > 3, f"only {seen.failed} requests failed")
    return f"an outage of {lasted:.0f} ms was measured as {seen.back_ms:.0f} ms, {seen.failed} requests failed"


def test_meter_does_not_flood_a_slow_server(lab):
    """The server answers nothing, so at its rate the meter would send 100 requests a second."""
    with lab.client.inside_network():
        server = socket.create_server(("127.0.0.1", 5003))
    with server, contextlib.ExitStack() as connections:
        server.settimeout(PATIENCE_S)
        meter = Meter(lab, "flood", "get", "127.0.0.1", 5003, "/", 10, 600_000)
        for connection in [connections.enter_context(server.accept()[0]) for _ in range(36)]:
            connection.sendall(b"HTTP/1.1 200 OK\r\n\r\n")
        meter.wait_good(0, PATIENCE_S, count=36)
        meter.stop()
    starts = sorted(start for start, _, _ in meter.records())
    require(starts[35] - starts[34] > 500_000_000, "the meter has kept its rate despite a backlog")


def test_api_meter_adapts_to_a_slow_registry(lab):
    """The server answers 25 of the meter's 100 requests a second, and never answers the first ten."""
    with lab.client.inside_network():
        server = socket.create_server(("127.0.0.1", 5000))
    with server, contextlib.ExitStack() as connections:
        server.settimeout(PATIENCE_S)
        meter = of_api(lab, "127.0.0.1")
        connections.callback(meter.stop)
        for number in range(60):
            connection = connections.enter_context(server.accept()[0])
            if number >= 10:
                time.sleep(0.04)
                connection.sendall(b"HTTP/1.1 200 OK\r\n\r\n")
        meter.wait_good(0, PATIENCE_S, count=50)
    starts = sorted(start for start, _, result in meter.records() if result == "200")
    require(starts[49] - starts[0] > 1_500_000_000, "the meter has sent more requests than the server can answer")


def test_meter_stands_still(lab):
    """The server answers a request while the meter gets no processor for longer than the deadline."""
    with lab.client.inside_network():
        server = socket.create_server(("127.0.0.1", 5001))
    with server:
        server.settimeout(PATIENCE_S)
        meter = Meter(lab, "still", "get", "127.0.0.1", 5001, "/", 60_000, 900)
        with server.accept()[0] as connection:
            os.kill(meter.pid, signal.SIGSTOP)
            stopped = kernel.now_ns()
            connection.sendall(b"HTTP/1.1 200 OK\r\n\r\n")
            wait_for("the deadline to pass", lambda: kernel.now_ns() - stopped > 1_200_000_000)
            os.kill(meter.pid, signal.SIGCONT)
            result = wait_for("the result", meter.records)[0][2]
    meter.stop()
    require(result == "200", f"a request that was answered ended as {result}")
    return "an answer that waited for the meter is no timeout"


def test_slow_or_away(lab):
    """A patient meter bears a server that gets no processor, but does not wait for a connection."""
    def first_result(name, meanwhile):
        meter = Meter(lab, name, "get", "127.0.0.1", 5002, "/", 60_000, *PATIENT_MS)
        meanwhile()
        start, end, result = wait_for("the result", meter.records)[0]
        meter.stop()
        require(end - start < PATIENT_MS[1] * 1_000_000, f"{result} after {(end - start) / 1e9:.0f} s")
        return result

    def answer_late():
        with server.accept()[0] as connection:
            connection.recv(4096)
            asked = kernel.now_ns()
            wait_for("the first deadline to pass", lambda: kernel.now_ns() - asked > 1_500_000_000)
            connection.sendall(b"HTTP/1.1 200 OK\r\n\r\n")

    with lab.client.inside_network():
        server = socket.create_server(("127.0.0.1", 5002))
    with server:
        server.settimeout(PATIENCE_S)
        slow = first_result("slow", answer_late)
        lab.nft(lab.client, "table ip lose {\nchain first {\ntype filter hook input priority 0\n"
                            "tcp dport 5002 drop\n}\n}\n")
        away = first_result("away", lambda: None)
    require((slow, away) == ("200", "no-connection"), f"a late answer ended as {slow}, a lost SYN as {away}")
    return "an answer after 1.5 s is good, a request whose SYN is lost fails by the short deadline"


def test_switched_off(lab):
    """A machine that is off has no process left, neither a frozen one nor one that takes long to end, and no nsenter."""
    machine = lab.add(Machine("n1"))
    lab.switch_on(machine, "192.0.2.11")
    frozen = machine.spawn("sleep", "600")
    big = machine.spawn(PYTHON, "-c", "import time; memory = bytearray(1 << 29); print('ready', flush=True); time.sleep(600)",
                        log=lab.logs / "big.log")
    wait_for("its memory", lambda: "ready" in (lab.logs / "big.log").read_text())
    frozen.send(signal.SIGSTOP)
    machine.switch_off()
    children = pathlib.Path(f"/proc/{os.getpid()}/task/{os.getpid()}/children").read_text().split()
    names = [pathlib.Path(f"/proc/{pid}/comm").read_text().strip() for pid in children]
    left = [name for pid, name in ((big.pid, "the big one"), (frozen.pid, "the frozen one")) if alive(pid)]
    require("nsenter" not in names and not left, f"still there: {names + left}")
    return "a frozen process, one of 512 MB and what started them are gone at once"
