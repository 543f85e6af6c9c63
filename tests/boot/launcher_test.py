# SPDX-License-Identifier: GPL-2.0-or-later
"""regha-launcher with a real systemd: the registry as a unit of its own."""
import contextlib, os, pathlib, shutil, signal, statistics, subprocess, threading, time

import pytest

from boot.nspawn_machine import Machine
from launcher_stage import check
from paths import ROOT
from waiting import LabError, wait_for

pytestmark = [pytest.mark.steps, pytest.mark.needs("systemd-nspawn")]

REGISTRY, UNIT, PORT = "/usr/bin/docker-registry", "regha-registry@registry.service", 5055
SECOND = "regha-registry@registry:2.service"
CONFIG = "/etc/regha/registry.yml"
YAML = f"version: 0.1\nstorage: {{filesystem: {{rootdirectory: /var/lib/docker-registry}}}}\nhttp: {{addr: ':{PORT}'}}\n"
HOLD = "/etc/regha/hold"  # while it is there no launcher starts
HOME = "/var/lib/docker-registry"
PODMAN_ENVIRONMENT = (f"HOME={HOME}", "PATH=/usr/bin:/bin")
PODMAN = ("/usr/bin/podman", "--cgroup-manager=cgroupfs", "run", "--rm", "--replace", "--name", "registry", "--network", "host",
          "--cgroupns=private",  # the default with cgroup v2
          "--cgroups=disabled", "--volume", "{bundle}/registry.yml:/registry.yml:ro",
          "--volume", f"{HOME}/storage:/var/lib/docker-registry", "localhost/registry:lab", REGISTRY, "serve", "/registry.yml")
# Of nothing but the registry's binary.
MAKE_IMAGE = f"""set -e
install -d -o docker-registry -g docker-registry -m 700 {HOME} {HOME}/storage
mkdir /root/image
cp --parents {REGISTRY} $(ldd {REGISTRY} | grep -o '/[^ ]*') /root/image
tar -C /root/image -cf /var/tmp/image.tar .
cd /
setpriv --reuid=docker-registry --regid=docker-registry --clear-groups env -i {" ".join(PODMAN_ENVIRONMENT)} \\
    podman --cgroup-manager=cgroupfs import /var/tmp/image.tar localhost/registry:lab
"""
# An upload that goes on until its input ends; says when it has its address, and its status.
UPLOAD = f"""set -o pipefail
at=$(curl -si -X POST http://{Machine.ADDRESS}:{PORT}/v2/x/blobs/uploads/ | sed -n 's/^Location: *//Ip' | tr -d '\\r')
echo posted
while head -c 1024 /dev/zero; read -rt 0.2; [ $? -gt 128 ]; do :; done |
    curl -s -o /dev/null -w '%{{http_code}}' -X PATCH -T - -H 'Expect: 100-continue' -H 'Content-Type: application/octet-stream' "$at"
"""
HELD_UP_NS = 1_000_000_000  # what it would wait for takes longer, a busy machine does not


class Want:
    """What reghad is for the launcher, inside the machine."""

    def __init__(self, machine):
        self.process = subprocess.Popen(machine.enter("/root/want"), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.status, self.process_state, self.is_ready, self.connections = {}, {}, False, 0
        threading.Thread(target=self._read, daemon=True).start()
        wait_for("the channel", lambda: self.is_ready)

    def _read(self):
        for line in self.process.stdout:
            kind, *fields = line.rstrip("\n").split("\t")
            values = dict(field.split("=", 1) for field in fields)
            if kind == "status":
                self.status = values
            elif kind == "process":
                self.process_state = values
            elif kind == "lost":
                self.status, self.is_ready = {}, False
            elif kind == "ready":
                self.is_ready = True
                self.connections += 1

    @contextlib.contextmanager
    def next_launcher(self):
        """Around what ends a launcher: afterwards the channel to the next one is ready."""
        before = self.connections
        yield
        wait_for("the channel is back", lambda: self.connections > before and self.is_ready)

    def send(self, **other):
        goal = {"name": "registry", "config": CONFIG, "argv": f"{REGISTRY}|serve|{CONFIG}", "backend": 0,
                "environment": "REGISTRY_HTTP_SECRET=lab|HOME=/nonexistent", "listen": f":{PORT}", "drain_ms": 3000,
                "budget": 20, "window_ms": 60000, "first_ms": 0, "max_ms": 1000, "run": 1, "serial": 1, **other}
        self.process.stdin.write("goal " + "\t".join(f"{key}={value}" for key, value in goal.items()) + "\nend\n")
        self.process.stdin.flush()

    def state(self, claim, text="", seconds=30, **fields):
        def matches():
            return text in self.status.get("detail", "") and all(self.status.get(k) == str(v) for k, v in fields.items())
        try:
            wait_for(claim, matches, seconds, 0.002)
        except LabError:
            raise LabError(f"{claim}: wanted {fields} {text!r}, is {self.status}") from None
        return dict(self.status)


def print_journal(machine):
    if machine.leader:
        print(machine.output("journalctl", "--no-pager", "-n", "60", "--output=short-monotonic")[1])


@pytest.fixture(scope="module")
def machine(plain_build):
    """The machine has no runtime for sanitizers."""
    machine = Machine(print)
    try:
        machine.open()
        machine.write(CONFIG, YAML)
        # The policy is written by hand here.
        machine.write("/etc/systemd/system/regha-launcher.service.d/test.conf", "[Service]\nExecStartPre=\n"
                      f"ExecStartPre=/bin/sh -c 'while test -e {HOLD}; do sleep 0.05; done'\n")
        shutil.copy(plain_build / "tests/registry_want", machine.root / "root/want")
        machine.boot()
        machine.install(plain_build)
        machine.run("sh", "-ec", "systemctl daemon-reload; systemd-sysusers; systemd-tmpfiles --create")
        write_policy(machine)
        machine.run("systemctl", "start", "regha-launcher")
        yield machine
    except Exception:
        print_journal(machine)
        raise
    finally:
        machine.close()


@pytest.fixture(scope="module")
def want(machine):
    want = Want(machine)
    yield want
    want.process.kill()


@pytest.fixture(autouse=True)
def journal_after_failure(request, machine):
    failed_before = request.session.testsfailed
    yield
    if request.session.testsfailed > failed_before:
        print_journal(machine)


def serves(machine):
    return machine.status("bash", "-c", f"exec 3<>/dev/tcp/127.0.0.1/{PORT} && printf 'GET /v2/ HTTP/1.0\\r\\n\\r\\n' >&3 && "
                          "head -c 12 <&3 | grep -q 200") == 0


def proc_status(machine, pid):
    return dict(line.split(":", 1) for line in machine.run("cat", f"/proc/{pid}/status").splitlines())


def kill_launcher(machine, want):
    with want.next_launcher():
        machine.run("kill", "-9", machine.pid("regha-launcher"))


def test_start(machine, want):
    want.send()
    status = want.state("it survives its start", state="running", backend=2, starts=1)
    pid = machine.pid(UNIT)
    check("it is the main process of its unit", int(status["pid"]) == pid, pid)
    wait_for("it serves", lambda: serves(machine))
    fields = proc_status(machine, pid)
    check("as its own user", fields["Uid"].split()[0] == machine.run("id", "-u", "docker-registry").strip())
    sets = {key: fields[key].strip() for key in ("CapInh", "CapPrm", "CapEff", "CapBnd", "CapAmb")}
    check("every capability set is empty", all(int(value, 16) == 0 for value in sets.values()), sets)
    names = sorted(machine.run("cat", f"/proc/{pid}/environ").rstrip("\0").split("\0"))
    check("nothing but its own environment, and no traces are sent",
          names == ["HOME=/nonexistent", "OTEL_TRACES_EXPORTER=none", "REGHA_REGISTRY_NAME=registry", "REGISTRY_HTTP_SECRET=lab"], names)
    wait_for("its lines in the journal", lambda: machine.journal("-t", "regha-registry-registry"))
    entry = machine.journal("-t", "regha-registry-registry")[0]
    check("its lines are its own in the journal", entry["_SYSTEMD_UNIT"] == UNIT)
    own = proc_status(machine, machine.pid("regha-launcher"))
    check("the launcher itself keeps three capabilities, its bounding set is empty",
          int(own["CapEff"], 16) == 0xe0 and int(own["CapBnd"], 16) == 0, own["CapEff"].strip())


def test_killed(machine, want):
    spans = []
    for turn in range(8):
        pid = int(want.status["pid"])
        machine.run("kill", "-9", pid)
        killed = time.monotonic()
        wait_for("another process", lambda: int(want.status["pid"]) not in (0, pid), every=0.001)
        spans.append((time.monotonic() - killed) * 1000)
        want.state("killed", state="running", cause="signalled", code=9)
    check("from SIGKILL to the new process", max(spans) < 20_000, spans)
    wait_for("it serves", lambda: serves(machine))
    return f"from SIGKILL to the new process: median {statistics.median(spans):.1f} ms, worst {max(spans):.1f} ms of {len(spans)}"


def test_launcher(machine, want):
    pid = int(want.status["pid"])
    kill_launcher(machine, want)
    want.state("a launcher killed: the registry is adopted", state="running", pid=pid)
    want.send()
    with want.next_launcher():
        machine.run("systemctl", "restart", "regha-launcher")
    want.state("a launcher restarted: the registry is adopted", state="running", pid=pid, starts=0)
    want.send()
    machine.run("kill", "-9", pid)
    again = want.state("a later death is reported and mended", state="running", cause="signalled", code=9, starts=1)
    check("as another process", int(again["pid"]) != pid)
    machine.run("systemctl", "kill", "--kill-whom=main", "--signal=STOP", "regha-launcher")
    machine.run("kill", "-9", again["pid"])
    begun = time.monotonic()
    kill_launcher(machine, want)
    want.state("a death without a launcher is mended by the next", state="running", starts=1, cause="unknown")
    check("at once", time.monotonic() - begun < 15, f"{time.monotonic() - begun:.2f} s, one of them to survive")
    want.send()


def test_starting(machine, want):
    """The next launcher comes when the unit that the former one asked for has the port."""
    want.send(run=0)
    want.state("stopped", state="stopped")
    slow = f"/etc/systemd/system/{UNIT}.d/slow.conf"
    machine.write(slow, f"[Service]\nExecStartPre=/bin/sh -c 'while test -e {HOLD}-unit; do sleep 0.05; done'\n")
    machine.write(HOLD, "")
    machine.write(f"{HOLD}-unit", "")
    machine.run("systemctl", "daemon-reload")
    want.send()
    wait_for("its unit starts", lambda: machine.show(UNIT, "ActiveState") == "activating")
    with want.next_launcher():
        machine.run("kill", "-9", machine.pid("regha-launcher"))
        machine.run("rm", f"{HOLD}-unit")
        wait_for("it serves", lambda: serves(machine))
        machine.run("rm", HOLD, slow)
        machine.run("systemctl", "daemon-reload")
    want.state("a launcher killed while it starts: it is adopted", state="running", pid=machine.pid(UNIT))
    want.send()


def test_failures(machine, want):
    want.send(run=0)
    want.state("drained and stopped", state="stopped", cause="asked")
    check("the unit is down", machine.show(UNIT, "ActiveState") in ("inactive", "failed"), machine.show(UNIT, "ActiveState"))
    machine.write("/etc/regha/policy-kept", "")
    write_policy(machine, "registry root " + REGISTRY)
    want.send()
    want.state("uid 0 is refused", state="failed", cause="refused", text="does not run programs as root")
    want.send(run=0)
    want.state("stopped", state="stopped")
    write_policy(machine, "registry docker-registry /nonexistent/registry")
    want.send(argv="/nonexistent/registry|serve")
    want.state("a missing binary", state="failed", cause="no-binary", text="cannot execute /nonexistent/registry: No such file")
    write_policy(machine)
    machine.write(CONFIG, "version: nonsense\n")
    want.send(budget=2)
    want.state("one that exits at once", state="failed", cause="exited", text="exited with status 1")
    machine.write(CONFIG, YAML)
    machine.run("systemctl", "unmask", "docker-registry.service")
    machine.run("sed", "-i", f"s/addr: :5000/addr: :{PORT}/", "/etc/docker/registry/config.yml")
    machine.run("systemctl", "start", "docker-registry.service")
    wait_for("Debian's own registry", lambda: serves(machine) or machine.status("bash", "-c", f"exec 3<>/dev/tcp/127.0.0.1/{PORT}") == 0)
    want.send(budget=5)
    holder = machine.pid("docker-registry.service")
    want.state("the port is Debian's registry's", state="failed", cause="port-taken",
               text=f"port {PORT} is in use by docker-registry (pid {holder}, docker-registry.service)")
    machine.run("systemctl", "stop", "docker-registry.service")
    want.state("it starts when the port is free", state="running")
    check("the loop was never held up", int(want.process_state["worst_ns"]) < HELD_UP_NS,
          f"{want.process_state['stalls']} stalls, worst {want.process_state['worst']} {want.process_state['worst_ns']} ns")


def test_bus(machine, want):
    pid = int(want.status["pid"])
    machine.run("systemctl", "restart", "dbus")
    check("a restart of the bus is nothing to the registry", machine.pid(UNIT) == pid)
    machine.run("kill", "-9", pid)
    wait_for("another process", lambda: int(want.status["pid"]) not in (0, pid))
    want.state("its end is mended once the bus is back", state="running")
    machine.run("systemctl", "kill", "--kill-whom=main", "--signal=STOP", "dbus")
    pid = int(want.status["pid"])
    os.kill(host_pid(machine, pid), 9)
    wait_for("the end is seen without the bus", lambda: not registry_is_there(machine, pid))
    want.send(run=0)
    time.sleep(1)
    check("a stopped bus stops nobody", want.is_ready)
    check("nor holds it the loop up", int(want.process_state["worst_ns"]) < HELD_UP_NS, want.process_state)
    os.kill(host_pid(machine, bus_pid(machine)), signal.SIGCONT)
    want.send()
    want.state("all is well again", state="running", seconds=40)


def host_pid(machine, pid):
    """The number outside of a process of the machine."""
    own = os.readlink(f"/proc/{machine.leader}/ns/pid")
    for status in (process / "status" for process in pathlib.Path("/proc").glob("[0-9]*")):
        try:
            if os.readlink(status.parent / "ns/pid") == own and f"\t{pid}\n" in next(
                    line for line in status.read_text().splitlines(True) if line.startswith("NSpid:")):
                return int(status.parent.name)
        except OSError:
            continue
    raise LabError(f"no process {pid} in the machine")


def registry_is_there(machine, pid):
    return machine.status("kill", "-0", pid) == 0


def bus_pid(machine):
    return int(machine.run("pgrep", "-x", "dbus-daemon").split()[0])


def test_hand_over(machine, want):
    """A restart with an upload under way: the next one serves from the other unit meanwhile."""
    machine.write(CONFIG, YAML.replace("'}", "', draintimeout: 20s}"))
    want.send(run=0)
    want.state("stopped", state="stopped")
    goal = {"handover": 1, "drain_ms": 25000}
    for serial, (mine, other) in enumerate(((UNIT, SECOND), (SECOND, UNIT)), start=1):
        want.send(**goal, serial=serial)
        old = int(want.state("it runs", state="running", backend=2, draining_pid=0)["pid"])
        check("in its unit", machine.pid(mine) == old, mine)
        wait_for("it serves", lambda: serves(machine))
        upload = subprocess.Popen(["ip", "netns", "exec", machine.client, "bash", "-c", UPLOAD], stdin=subprocess.PIPE,
                                  stdout=subprocess.PIPE, text=True)
        check("it has its address", upload.stdout.readline() == "posted\n")
        wait_for("its request is read", lambda: "bytes_sent" in machine.run("ss", "-Htni", "state", "established", f"sport = :{PORT}"))
        want.send(**goal, serial=serial + 1)
        new = int(want.state("the next one serves while it drains", state="running", draining_pid=old)["pid"])
        check("in the other unit", machine.pid(other) == new, other)
        wait_for("it answers", lambda: serves(machine))
        check("while the upload goes on", upload.poll() is None)
        if mine == UNIT:
            kill_launcher(machine, want)
            want.state("the next launcher finds both", state="running", pid=new, draining_pid=old)
            want.send(**goal, serial=serial + 1)
        check("the upload succeeds", upload.communicate()[0] == "202", upload.returncode)
        want.state("the old one is gone", state="running", pid=new, draining_pid=0)
    wait_for("its lines in the journal under its own name", lambda: machine.journal("-t", "regha-registry-registry", f"_PID={new}"))
    machine.run("kill", "-9", new)
    wait_for("another process", lambda: int(want.status["pid"]) not in (0, new))
    want.state("a crash starts it in its unit again", state="running")
    check("and in no other", machine.pid(UNIT) == int(want.status["pid"]))
    machine.write(CONFIG, YAML)
    want.send()


def test_exec(machine, want):
    want.send(run=0, backend=1)
    want.state("stopped", state="stopped")
    want.send(backend=1)
    status = want.state("the other backend works under a unit, too", state="running", backend=1)
    cgroup = machine.run("cat", f"/proc/{status['pid']}/cgroup")
    check("in a cgroup below the launcher's", "regha-launcher.service/regha-registry-registry" in cgroup)
    wait_for("its lines in the journal", lambda: machine.journal("-t", "regha-registry-registry", f"_PID={status['pid']}"))
    kill_launcher(machine, want)
    want.state("a launcher killed: it is adopted", state="running", pid=status["pid"])
    want.send(backend=1)


def test_container(machine, want):
    """podman as the command, with what etc/ has for its unit and no more."""
    want.send(run=0)
    want.state("stopped", state="stopped")
    machine.write("/root/image.sh", MAKE_IMAGE)
    machine.run("sh", "/root/image.sh", seconds=120)
    write_policy(machine, "registry docker-registry /usr/bin/podman")
    container = {"argv": "|".join(PODMAN), "environment": "|".join(PODMAN_ENVIRONMENT), "drain_ms": 8000}
    want.send(**container, budget=1)
    want.state("without a drop-in podman may not run", state="failed", cause="exited")
    want.send(**container, run=0)
    want.state("stopped", state="stopped")
    drop_in = f"/etc/systemd/system/{UNIT}.d/container.conf"
    machine.write(drop_in, (ROOT / "etc/systemd/regha-container-unit.conf").read_text())
    machine.run("systemctl", "daemon-reload")
    want.send(**container)
    pid = int(want.state("with it podman runs", state="running", backend=2)["pid"])
    wait_for("the container serves", lambda: serves(machine))
    check("in the registry's unit", UNIT in machine.run("sh", "-c", "cat /proc/$(pgrep -x docker-registry)/cgroup"))
    machine.run("kill", "-9", pid)
    wait_for("another podman", lambda: int(want.status["pid"]) not in (0, pid))
    wait_for("the container serves again", lambda: serves(machine))
    want.send(**container, run=0)
    want.state("it ends", state="stopped")
    wait_for("nothing of it is left", lambda: machine.status("pgrep", "-x", "docker-registry|conmon") != 0)
    machine.run("rm", drop_in)
    machine.run("systemctl", "daemon-reload")
    write_policy(machine)
    want.send()
    want.state("the plain one runs again", state="running")


def test_permission(machine, want):
    """Whether it may start a unit is known before the first failover needs one."""
    want.send(run=0)
    want.state("stopped", state="stopped")
    machine.run("systemctl", "mask", "--runtime", "--now", "polkit")
    with want.next_launcher():
        machine.run("systemctl", "restart", "regha-launcher")
    want.send(run=0)
    want.state("without polkitd it says what a start would meet", state="stopped", cause="refused", text="install polkitd")
    machine.run("systemctl", "unmask", "--runtime", "polkit")
    want.state("and takes it back by itself", state="stopped", cause="none")
    check("no unit was made for it", "nobody" not in machine.run("systemctl", "list-units", "--all", "regha-registry@*"))
    want.send()
    want.state("it runs again", state="running", backend=2)


def test_stop(machine, want):
    pid = int(want.status["pid"])
    with want.next_launcher():
        machine.run("systemctl", "stop", "regha-launcher")
        check("a stop of the launcher stops it first", machine.status("kill", "-0", pid) != 0)
        check("and leaves no record", machine.run("ls", "/run/regha/launcher").split() == [])
        machine.run("systemctl", "start", "regha-launcher")
    want.send()
    pid = int(want.state("as a unit again", state="running", backend=2)["pid"])
    machine.run("systemctl", "stop", "regha-launcher")
    check("a stop of the launcher stops the unit, too", machine.status("kill", "-0", pid) != 0)
    check("the unit is down", machine.show(UNIT, "ActiveState") in ("inactive", "failed"), machine.show(UNIT, "ActiveState"))


def write_policy(machine, line=f"registry docker-registry {REGISTRY}"):
    """Through the machine: its /run is not in the folder below its root."""
    machine.run("sh", "-c", f"echo '{line}' >/run/regha/policy")
