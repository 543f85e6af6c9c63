# SPDX-License-Identifier: GPL-2.0-or-later
"""A registry that drains while the next one serves: a restart with an upload under way, and what may come between."""
import os, signal, socket, time

import pytest

import launcher_stage as real
from launcher_stage import OFTEN_S, check, is_alive
from registry_client import CONNECTION_ERRORS
from waiting import wait_for

pytestmark = [pytest.mark.isolated("net", "pid"), pytest.mark.sanitized]

LONG_MS = 120_000  # a drain that no test waits for
# A program that listens at the ports of its arguments. At TERM it closes so many of them, and it ends at USR1.
LISTENS = ("import os,signal,socket,sys,time; closed, *ports = map(int, sys.argv[1:]); "
           "signal.signal(signal.SIGUSR1, lambda *_: os._exit(0)); "
           "signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM]); "
           "listeners = [socket.create_server(('127.0.0.1', port)) for port in ports]; "
           "signal.sigwait([signal.SIGTERM]); [one.close() for one in listeners[:closed]]; time.sleep(1000)")


@pytest.fixture
def want(stage):
    """Each test has a launcher of its own, whose counters begin at 0."""
    records = real.RUNTIME / "launcher"
    stage.start()
    try:
        want = real.Want(stage.want_program)
        yield want
        want.send()
        wait_for("all is stopped", lambda: not is_listening(real.PORT))
        wait_for("and forgotten", lambda: not list(records.glob("*.state")))
        want.close()
        check("the launcher ends well", stage.end(signal.SIGTERM) == 0)
    finally:
        stage.kill_all()
        for path in records.glob("*.state"):
            path.unlink()


class Upload:
    """A PATCH that the registry has begun to read."""

    BODY = b"x" * 20480

    def __init__(self):
        self.rest = self.BODY
        command = real.CLIENT.command("x")
        self.connection = command.connection
        # Until it has read the request, the connection is idle for the registry, and TERM closes it.
        headers = {"Content-Type": "application/octet-stream", "Content-Length": len(self.BODY), "Expect": "100-continue"}
        command.begin_request("PATCH", command.start_upload(), headers=headers)
        check("an upload has begun", self.connection.sock.recv(64, socket.MSG_PEEK).startswith(b"HTTP/1.1 100"))

    def send_a_byte(self):
        self.connection.send(self.rest[:1])
        self.rest = self.rest[1:]
        return True

    def finish(self):
        """The status of the answer, or the error in its place."""
        try:
            self.connection.send(self.rest)
            return self.connection.getresponse().status
        except CONNECTION_ERRORS as failed:
            return failed
        finally:
            self.connection.close()


def start_registry(stage, want, own_drain, **other):
    """Its goal and its pid, once it serves."""
    stage.policy()
    stage.write_config(f"version: 0.1\nlog: {{level: info}}\nstorage: {{filesystem: {{rootdirectory: {stage.folder}/storage}}}}\n"
                       f"http: {{addr: '127.0.0.1:{real.PORT}', draintimeout: {own_drain}}}\n")
    goal = stage.goal(handover=1, drain_ms=LONG_MS, **other)
    want.send(goal)
    pid = int(want.state("it runs", state="running")["pid"])
    wait_for("it serves", real.is_there)
    return goal, pid


def is_listening(port):
    with socket.socket() as client:
        return client.connect_ex(("127.0.0.1", port)) == 0


def start_program(stage, want, closed, ports, **other):
    """The same of LISTENS."""
    stage.policy(f"registry docker-registry {real.PYTHON}")
    goal = stage.goal(argv="|".join(map(str, (real.PYTHON, "-c", LISTENS, closed, *ports))), handover=1, **other)
    want.send(goal)
    pid = int(want.state("it runs", state="running")["pid"])
    wait_for("it listens", lambda: is_listening(ports[-1]))
    return goal, pid


def stop_program(want, goal):
    want.send({**goal, "serial": 2, "run": 0, "drain_ms": 100})
    want.state("a stop", state="stopped")


def test_upload(stage, want):
    """A restart with an upload under way."""
    goal, old = start_registry(stage, want, "100s")
    upload = Upload()
    begun = time.monotonic()
    want.send({**goal, "serial": 2})
    wait_for("another process", lambda: int(want.status["registry"]["pid"]) not in (0, old), every=OFTEN_S)
    wait_for("serves", real.is_there, every=OFTEN_S)
    gap = time.monotonic() - begun
    check("while the old one is still there", is_alive(old), f"after {gap * 1000:.0f} ms")
    want.state("both are shown", state="running", draining_pid=old)
    status = upload.finish()
    check("the upload on the old one succeeds", status == 202, status)
    want.state("then the old one is gone", state="running", draining_pid=0, exits_asked=1, exits_exited=0)
    return f"the next process served after {gap * 1000:.0f} ms"


def test_busy_to_the_end(stage, want):
    """An upload that takes longer than the registry's own drain."""
    goal, old = start_registry(stage, want, "1s", budget=1)
    upload = Upload()
    want.send({**goal, "serial": 2})
    want.state("the old one drains", draining_pid=old, passing=True)
    now = want.state("it ends with status 1, which is no crash", state="running", draining_pid=0, exits_asked=1, exits_exited=0)
    check("the next one was not touched", int(now["starts"]) == 2 and wait_for("it serves", real.is_there))
    status = upload.finish()
    check("the upload was cut", isinstance(status, OSError), status)


def test_never_ends(stage, want):
    """One that never ends, and a launcher that is killed meanwhile."""
    goal, old = start_program(stage, want, 1, [real.PORT], drain_ms=10000)
    begun = time.monotonic()
    want.send({**goal, "serial": 2})
    new = int(want.state("the next one runs", state="running", draining_pid=old)["pid"])
    stage.end(signal.SIGKILL, want)
    stage.start()
    want.state("the next launcher finds both", state="running", pid=new, draining_pid=old)
    check("before the drain is over", is_alive(old) and time.monotonic() - begun < 10)
    want.state("it is killed at the end of its time", state="running", pid=new, draining_pid=0, exits_killed=1)
    spent = time.monotonic() - begun
    check("and not before", spent > 9.9 and not is_alive(old), f"{spent:.1f} s")
    stop_program(want, goal)


def test_keeps_its_port(stage, want):
    """One that keeps its port to its end."""
    goal, old = start_program(stage, want, 0, [real.PORT], drain_ms=LONG_MS)
    want.send({**goal, "serial": 2})
    want.state("the next one waits for the port", state="starting", pid=0, draining_pid=old)
    os.kill(old, signal.SIGUSR1)
    now = want.state("and has it then", state="running", draining_pid=0)
    check("no failed attempt was counted", now["exits_port-taken"] == "0" and now["starts"] == "2", now)
    stop_program(want, goal)


def test_keeps_its_debug_port(stage, want):
    """The next process starts without the debug server while the old one has that port."""
    debug = f"127.0.0.1:{real.PORT + 1}"
    goal, old = start_registry(stage, want, f"100s, debug: {{addr: '{debug}'}}", debug=debug)
    wait_for("the debug server", lambda: is_listening(real.PORT + 1))
    upload = Upload()
    want.send({**goal, "serial": 2})
    want.state("the next one does not wait", state="running", draining_pid=old)
    wait_for("it serves", real.is_there)
    check("the upload succeeds", upload.finish() == 202)
    now = want.state("the old one is gone", state="running", draining_pid=0)
    check("it was started once", now["starts"] == "2" and now["exits_exited"] == "0", now)
    want.send({**goal, "serial": 3})
    wait_for("the debug server after another restart", lambda: is_listening(real.PORT + 1))


def test_progress_decides(stage, want):
    """A slow upload outlives a stalled upload of a later process."""
    goal, slow_pid = start_registry(stage, want, "1h", stall_ms=5000)
    slow = Upload()
    want.send({**goal, "serial": 2})
    stalled_pid = int(want.state("a second process", state="running", draining_pid=slow_pid, starts=2)["pid"])
    wait_for("it serves", real.is_there)
    stalled = Upload()
    want.send({**goal, "serial": 3})
    wait_for("the stalled process to be killed", lambda: slow.send_a_byte() and not is_alive(stalled_pid), every=OFTEN_S)
    check("the slow upload succeeds", slow.finish() == 202)
    check("the stalled connection is closed", isinstance(stalled.finish(), OSError))
    want.state("each exit is counted", state="running", draining_pid=0, starts=3, exits_killed=1, exits_asked=1)


def test_all_slots_in_use(stage, want):
    """A restart waits for a slot, and a new launcher finds all processes."""
    goal, pid = start_registry(stage, want, "100s")
    uploads, pids = [], []
    for serial in range(2, 10):
        uploads.append(Upload())
        pids.append(pid)
        want.send({**goal, "serial": serial})
        wait_for("another process", lambda: all(map(Upload.send_a_byte, uploads)) and
                 int(want.status["registry"]["pid"]) not in (0, pid) and real.is_there(), every=OFTEN_S)
        pid = int(want.status["registry"]["pid"])
    stage.end(signal.SIGKILL, want)
    stage.start()
    want.state("the next launcher serves", state="running", pid=pid, draining_pid=pids[0])
    want.send({**goal, "serial": 9})
    all(map(Upload.send_a_byte, uploads))
    want.send({**goal, "serial": 10})
    check("all nine processes run", all(map(is_alive, [*pids, pid])) and real.is_there())
    check("an upload succeeds", uploads.pop(2).finish() == 202)
    wait_for("the deferred restart", lambda: all(map(Upload.send_a_byte, uploads)) and
             int(want.status["registry"]["pid"]) not in (0, pid), every=OFTEN_S)
    check("the other uploads succeed", [upload.finish() for upload in uploads] == [202] * 7)


def test_wanted_again(stage, want):
    """Wanted again while it drains."""
    goal, old = start_registry(stage, want, "100s")
    upload = Upload()
    want.send({**goal, "run": 0})
    want.state("it stops", state="stopping")
    want.send(goal)
    want.state("the next one does not wait for it", state="running", draining_pid=old)
    status = upload.finish()
    check("the upload succeeds", status == 202, status)
