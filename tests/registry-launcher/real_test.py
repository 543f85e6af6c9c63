# SPDX-License-Identifier: GPL-2.0-or-later
"""regha-launcher with a real docker-registry: started, killed, left alone, refused, drained."""
import contextlib, hashlib, os, pathlib, signal, socket, statistics, subprocess, threading, time

import pytest

from launcher_stage import OFTEN_S, PORT, PYTHON, REGISTRY, RUNTIME, check, check_loop, is_alive, is_there, proc, proc_status
from waiting import wait_for

pytestmark = [pytest.mark.isolated("net", "pid"), pytest.mark.sanitized, pytest.mark.steps]

NOEXEC = pathlib.Path("/proc/sys/vm/memfd_noexec")  # since Linux 6.3
IGNORES_TERM = "import signal,time; signal.signal(signal.SIGTERM, signal.SIG_IGN); time.sleep(1000)"
MOVES_CHILD = ("import os,time; child = os.fork(); child or os.setsid(); child and open('/tmp/regha-left','w').write('x'); "
               "time.sleep(1000)")
LEAVES_CHILD = MOVES_CHILD.replace("child or os.setsid(); ", "")
LISTENS = f"import os,socket,time; server = socket.create_server(('127.0.0.1', {PORT})); "
SLOW_SERVERS = {
    "busy": LISTENS + "sum(iter(int, 1))",
    "waiting": LISTENS + "list(iter(server.accept, None))",
    "wrapper": "import os; os.fork() and os.wait(); " + LISTENS + "time.sleep(1000)",
}


@pytest.fixture(scope="module", autouse=True)
def no_executable_memfds(stage):
    if NOEXEC.exists():
        NOEXEC.write_text("2")  # of this process namespace; the kernel seals more than it is asked for


def open_files(pid):
    found = set()
    for fd in os.listdir(f"/proc/{pid}/fd"):
        with contextlib.suppress(FileNotFoundError):  # closed meanwhile
            found.add(os.readlink(f"/proc/{pid}/fd/{fd}"))
    return found


def zombies(parent):
    return [pid for pid in proc(parent, f"task/{parent}/children").split() if not is_alive(pid)]


class Requests:
    """GET /v2/ fifty times a second, and how many failed: none by being slow."""

    def __init__(self):
        self.count, self.failed, self.stopping = 0, [], False
        self.thread = threading.Thread(target=self._run, daemon=True)
        self.thread.start()

    def _run(self):
        while not self.stopping:
            self.count += 1
            if not is_there():
                self.failed.append(time.monotonic())
            time.sleep(0.02)

    def stop(self):
        self.stopping = True
        self.thread.join()


def test_start(stage, want):
    """A start."""
    stage.policy()
    stage.write_config()
    want.send(stage.goal())
    running = want.state("it survives its start", state="running", starts=1)
    pid = int(running["pid"])
    check("it serves", wait_for("it serves", is_there))
    check("as its own user", proc_status(pid, "Uid") == ["990"] * 4 and proc_status(pid, "Gid") == ["990"] * 4,
          " ".join(proc_status(pid, "Uid")))
    check("with its own groups", proc_status(pid, "Groups") in (["990"], []), proc_status(pid, "Groups"))
    sets = {key: proc_status(pid, key)[0] for key in ("CapInh", "CapPrm", "CapEff", "CapBnd", "CapAmb")}
    check("every capability set is empty", all(int(value, 16) == 0 for value in sets.values()), sets)
    check("no new privileges", proc_status(pid, "NoNewPrivs") == ["1"])
    check("nothing but its own environment", sorted(proc(pid, "environ").rstrip("\0").split("\0")) ==
          ["HOME=/nonexistent", "OTEL_TRACES_EXPORTER=none", "REGHA_REGISTRY_NAME=registry", "REGISTRY_HTTP_SECRET=lab"])
    check("no signal is blocked", int(proc_status(pid, "SigBlk")[0], 16) == 0)
    check("in a session of its own", os.getsid(pid) == pid)
    check("spared from nothing", proc(pid, "oom_score_adj").strip() == "0")
    check("umask", proc_status(pid, "Umask") == ["0022"])
    links = open_files(pid)
    mine = {os.readlink(f"/proc/self/fd/{stage.log_fd}"), "/dev/null"}
    check("no descriptor of ours but its output", not any("regha" in link or "pidfd" in link for link in links) and
          mine <= links, sorted(links))
    check("nobody may read the record", oct((RUNTIME / "launcher/registry.state").stat().st_mode)[-3:] == "600")
    started = want.state("its identity is known", state="running", captured_digest=want.status["registry"]["digest"],
                         captured_error="")
    check("the identity is a digest", len(started["digest"]) == 64, started["digest"][:12])
    capture = want.capture["registry"]
    check("the configuration came along, sealed",
          bytes.fromhex(capture["text"]) == stage.config.read_bytes() and capture["writable"] == "0")
    check("its digest is that of the bundle", capture["digest"] == started["digest"])
    folder = RUNTIME / "bundle/registry" / started["digest"]
    check("it reads its configuration from the folder of its bundle",
          proc(pid, "cmdline").split("\0")[2] == str(folder / "registry.yml"))
    check("which is the same", (folder / "registry.yml").read_bytes() == stage.config.read_bytes())
    check("the bundle there has that digest",
          hashlib.sha256((folder / "bundle").read_bytes()).hexdigest() == started["digest"])
    check("nobody else may read it", (oct(folder.stat().st_mode)[-3:], folder.owner()) == ("700", "docker-registry"))


def test_killed(stage, want):
    """The registry is killed."""
    spans, descriptors = [], len(os.listdir(f"/proc/{stage.launcher.pid}/fd"))
    for turn in range(12):
        pid = int(want.status["registry"]["pid"])
        want.send(stage.goal(serial=1, budget=30, first_ms=0))
        begun = time.monotonic()
        os.kill(pid, signal.SIGKILL)
        wait_for("it is back", lambda: int(want.status["registry"]["pid"]) not in (0, pid) and is_there(timeout=0.2),
                 every=OFTEN_S)
        spans.append((time.monotonic() - begun) * 1000)
        want.state("reported", state="running", cause="signalled", code=9, text="signal 9 (KILL)")
    check("from SIGKILL to 200", max(spans) < 20_000, spans)
    wait_for("no descriptor is left open by any of it",
             lambda: len(os.listdir(f"/proc/{stage.launcher.pid}/fd")) <= descriptors)
    check("no descriptor and no zombie is left by any of it",
          wait_for("no zombie is left", lambda: not zombies(stage.launcher.pid)), f"{descriptors} descriptors")
    check("exits are counted by cause", want.status["registry"]["exits_signalled"] == "12")
    return f"from SIGKILL to 200: median {statistics.median(spans):.1f} ms, worst {max(spans):.1f} ms of {len(spans)}"


def test_launcher_killed(stage, want):
    """The launcher is killed under requests."""
    pid = int(want.status["registry"]["pid"])
    requests = Requests()
    wait_for("requests are made", lambda: requests.count > 10)
    stage.end(signal.SIGKILL, want)
    check("its log goes on without a launcher", stage.is_logging())
    stage.start()
    wait_for("the channel is back", lambda: want.is_ready)
    want.state("adopted", state="running", pid=pid, run=1)
    check("its identity is remembered", len(want.status["registry"]["digest"]) == 64)
    check("its log goes on", stage.is_logging())
    wait_for("fifty requests are made", lambda: requests.count > 50)
    requests.stop()
    check("no request failed", not requests.failed, f"0 of {requests.count}")
    want.send(stage.goal(serial=77))
    time.sleep(0.3)
    check("the serial of a new sender restarts nothing", int(want.status["registry"]["pid"]) == pid)
    os.kill(pid, signal.SIGKILL)
    again = want.state("a later death is reported and mended", state="running", starts=1, cause="signalled", code=9)
    check("as another process", int(again["pid"]) != pid)
    stage.end(signal.SIGKILL, want)
    os.kill(int(again["pid"]), signal.SIGKILL)
    wait_for("both are gone", lambda: not os.path.exists(f"/proc/{again['pid']}"))
    stage.start()
    want.state("a death that nobody saw is mended, too", state="running", starts=1, cause="unknown")
    check("it serves", wait_for("it serves", is_there))


def test_upgraded(stage, want):
    """The next launcher understands no goal of the one before."""
    pid = int(want.status["registry"]["pid"])
    stage.end(signal.SIGKILL, want)
    path = RUNTIME / "launcher/registry.state"
    record = bytearray(path.read_bytes())
    record[2 + int.from_bytes(record[:2], "little") + 2 + 1] ^= 0x80  # behind the head: length, type, version
    path.write_bytes(record)
    stage.start()
    wait_for("the channel is back", lambda: want.is_ready)
    want.state("it is adopted all the same", state="running", pid=pid, run=1)
    want.send(stage.goal(serial=77))
    want.state("its files are read once it is wanted again", state="running", pid=pid, captured_error="",
               captured_digest=want.status["registry"]["digest"])
    check("it serves", is_there())


def test_restart(stage, want):
    """Restart, stop, start."""
    pid = int(want.status["registry"]["pid"])
    want.send(stage.goal(serial=77))
    want.send(stage.goal(serial=78))
    wait_for("another process", lambda: int(want.status["registry"]["pid"]) not in (0, pid))
    want.state("a new serial restarts it", state="running", cause="asked")
    want.send(stage.goal(serial=78, run=0))
    want.send(stage.goal(serial=78))
    want.state("a start while it stops comes after the end", state="running", exits_asked=2)
    wait_for("it serves", is_there)
    want.process.kill()
    want.process.wait()
    time.sleep(0.3)
    check("without anyone who wants, nothing changes", is_there())
    want.start()


def test_not_in_set(stage, want):
    want.send(stage.goal(serial=78), stage.goal(name="other", run=0))
    want.state("another one is known", name="other", state="stopped")
    want.send(stage.goal(name="other", run=0), end="partial")
    time.sleep(0.2)
    check("a partial set leaves the others", is_there())
    want.send(stage.goal(name="other", run=0))
    want.state("not in the set any more: stopped", state="stopped", pid=0)
    wait_for("gone", lambda: not is_there())
    check("nothing is noted of it", not (RUNTIME / "launcher/registry.state").exists())


def test_crash_loop(stage, want):
    """One that exits at once."""
    stage.write_config("version: nonsense\n")
    want.seen.clear()
    want.send(stage.goal(budget=3))
    want.state("the budget is spent", state="failed", cause="exited", pid=0, text="reached the limit of 3 restarts in 1m")
    states = [status["state"] for status in want.seen if status["name"] == "registry"]
    check("with back-off between", "back-off" in states, " ".join(dict.fromkeys(states)))
    check("four starts, four ends", want.status["registry"]["exits_exited"] == "4")
    stage.write_config()
    want.send(stage.goal(budget=4))
    want.state("other parameters begin anew", state="running")
    want.send(stage.goal(budget=4, run=0))
    want.state("stopped", state="stopped")


def test_refusals(stage, want):
    """What is refused."""
    stage.policy("registry docker-registry /nonexistent/docker-registry")
    want.send(stage.goal(argv="/nonexistent/docker-registry|serve"))
    want.state("a missing binary", state="failed", cause="no-binary",
               text="cannot execute /nonexistent/docker-registry: No such file or directory")
    starts = want.status["registry"]["starts"]
    stage.policy()
    want.send(stage.goal())
    want.state("a right one starts", state="running")
    check("attempts are no starts", int(want.status["registry"]["starts"]) == int(starts) + 1)
    for claim, line, goal, text in (
            ("uid 0", f"registry root {REGISTRY}", {}, "does not run programs as root"),
            ("root by another name", f"registry toor {REGISTRY}", {}, "does not run programs as root"),
            ("a user that is not there", f"registry nobody-here {REGISTRY}", {}, "user nobody-here does not exist"),
            ("another binary", f"registry docker-registry {REGISTRY}", {"argv": "/bin/sh|-c|id"}, "local policy allows"),
            ("a name that the policy has not", f"other docker-registry {REGISTRY}", {}, "does not list registry"),
            ("a policy with a wrong line", f"registry docker-registry {REGISTRY}\nnonsense", {}, "policy:3: the line must have the form NAME")):
        want.send(stage.goal(run=0))
        want.state("stopped", state="stopped")
        stage.policy(line)
        want.send(stage.goal(**goal))
        want.state(claim, state="failed", cause="refused", text=text)
    want.send(stage.goal(run=0))
    stage.policy(mode=0o666)
    want.send(stage.goal())
    want.state("a policy that others may write", state="failed", cause="refused", text="only root can write")
    stage.policy()
    want.state("it is tried again by itself", state="running")
    want.send(stage.goal(run=0))
    want.state("stopped", state="stopped")


def test_port(stage, want):
    """A port that is taken."""
    holder = subprocess.Popen([PYTHON, "-m", "http.server", str(PORT), "--bind", "127.0.0.1"], user=990, group=990,
                              stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    wait_for("somebody listens", lambda: socket.socket().connect_ex(("127.0.0.1", PORT)) == 0)
    want.send(stage.goal())
    want.state("its holder is named", state="failed", cause="port-taken",
               text=f"port {PORT} is in use by python3 (pid {holder.pid}")
    time.sleep(2.5)
    check("it spends no budget", want.status["registry"]["state"] == "failed")
    holder.kill()
    holder.wait()
    want.state("it starts when the port is free", state="running")
    want.send(stage.goal(run=0))
    want.state("stopped", state="stopped")
    with socket.create_server(("127.0.0.1", PORT)):
        want.state("one that does not run says that it could not", state="stopped", cause="port-taken",
                   text=f"port {PORT} is in use by a process of user root")
    want.state("and no longer than that", state="stopped", cause="none")
    with socket.create_server(("127.0.0.1", PORT)):
        want.send(stage.goal())
        want.state("somebody else's process is named as far as can be seen", state="failed", cause="port-taken",
                   text=f"port {PORT} is in use by a process of user root")
        want.send(stage.goal(listen=""))
        found = want.state("unknown to us, found by the registry itself", state="failed", cause="exited")
        check("it says where to look", "status 1" in found["detail"] or "status 2" in found["detail"])
    want.send(stage.goal(run=0))
    want.state("stopped", state="stopped")


def test_drain(stage, want):
    """Drain."""
    stage.policy(f"registry docker-registry {PYTHON}")
    want.send(stage.program(IGNORES_TERM, drain_ms=400))
    pid = int(want.state("one that ignores TERM runs", state="running")["pid"])
    wait_for("it has got so far", lambda: int(proc_status(pid, "SigIgn")[0], 16) >> signal.SIGTERM - 1 & 1)
    begun = time.monotonic()
    want.send(stage.program(IGNORES_TERM, drain_ms=400, run=0))
    want.state("it drains", state="stopping", passing=True)
    want.state("then it is killed", state="stopped", cause="killed", text="did not exit within 400ms of SIGTERM")
    check("at the deadline", 0.35 < time.monotonic() - begun < 20 and not is_alive(pid), f"{time.monotonic() - begun:.2f} s")


@contextlib.contextmanager
def unanswered_client(stage, want, text):
    """Yields the server's PID, and a function that reports another timeout of its probe."""
    goal = stage.program(text) | {"listen": f"127.0.0.1:{PORT}"}
    stage.policy(f"registry docker-registry {PYTHON}")
    want.send(goal)
    pid = want.state("the server runs", state="running")["pid"]
    with socket.socket() as client:
        wait_for("a connection", lambda: client.connect_ex(("127.0.0.1", PORT)) == 0)
        yield int(pid), lambda: want.send(goal | {"unanswered_ns": time.monotonic_ns()})
    want.send(goal | {"run": 0})
    want.state("stopped", state="stopped")


def test_inert_process_is_killed_and_replaced(stage, want):
    with unanswered_client(stage, want, LISTENS + "time.sleep(1000)") as (pid, report_timeout):
        wait_for("the kill", lambda: report_timeout() or not is_alive(pid), every=0.2)
        want.state("a new process", state="running", cause="killed", text="had stopped running")


@pytest.mark.parametrize("kind", SLOW_SERVERS)
def test_slow_process_is_not_killed(stage, want, kind):
    with unanswered_client(stage, want, SLOW_SERVERS[kind]) as (pid, report_timeout):
        ends_at = time.monotonic() + 1.2  # A check takes 0.5 s.
        wait_for("two checks", lambda: report_timeout() or time.monotonic() > ends_at, every=0.1)
        assert is_alive(pid)


def test_files(stage, want):
    """Its files."""
    stage.policy()
    secret = stage.folder / "htpasswd"
    secret.write_text("a:b\n")
    certificate = stage.folder / "tls.pem"
    subprocess.run(["openssl", "req", "-x509", "-nodes", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-subj",
                    "/CN=a", "-days", "30", "-keyout", stage.folder / "tls.key", "-out", certificate], check=True,
                   capture_output=True)
    month = time.time() + 30 * 86400
    want.send(stage.goal(files=secret, certificate=certificate))
    first = want.state("runs", state="running", captured_error="")["digest"]
    wait_for("it serves", is_there)
    wait_for("the end of its certificate is told",
             lambda: abs(int(want.status["registry"]["certificate_end_s"]) - month) < 600)
    folder = RUNTIME / "bundle/registry" / first
    check("a file beside its configuration is in its bundle", (folder / "1-htpasswd").read_text() == "a:b\n")
    secret.write_text("a:c\n")
    changed = wait_for("a changed file is seen", lambda: want.status["registry"]["captured_digest"] not in ("", first) and
                       want.status["registry"])
    check("the running one keeps its identity", changed["digest"] == first)
    secret.unlink()
    os.mkfifo(secret)
    want.send(stage.goal(files=secret, drain_ms=3001))
    want.state("a FIFO in the place of a file hangs nobody", captured_error=f"{secret} is a FIFO, must be a file")
    secret.unlink()
    stage.config.chmod(0o600)
    want.send(stage.goal())
    want.state("an unreadable configuration", captured_error=f"{stage.config} cannot be read by docker-registry")
    check("the last good one is kept", bytes.fromhex(want.capture["registry"]["text"]) == stage.config.read_bytes())
    check("the running one runs on", is_there())
    stage.config.chmod(0o644)
    content = stage.config.read_text()
    stage.config.write_text(content + "#" * (1024 * 1024))
    want.send(stage.goal(drain_ms=3002))
    want.state("a huge one", captured_error=f"{stage.config} has {stage.config.stat().st_size} bytes, must have at most 1048576")
    stage.config.unlink()
    os.mkfifo(stage.config)
    want.send(stage.goal(drain_ms=3003))
    want.state("a FIFO", captured_error=f"{stage.config} is a FIFO, must be a file")
    stage.config.unlink()
    want.send(stage.goal(drain_ms=3004))
    want.state("none at all", captured_error=f"{stage.config} cannot be opened: No such file or directory")
    stage.write_config()
    want.send(stage.goal(run=0))
    want.state("all is well again", state="stopped", captured_error="")


def test_full(stage, want):
    """A full /run."""
    launcher = RUNTIME / "launcher"
    filler = launcher / "filler"
    stage.policy()
    want.send(stage.goal())
    pid = int(want.state("runs", state="running")["pid"])
    with open(filler, "wb", 0) as file:
        try:
            while True:
                file.write(b"x" * 65536)
        except OSError:
            pass
    starts = int(want.status["registry"]["starts"])
    os.kill(pid, signal.SIGKILL)
    want.state("costs an adoption, not the registry", state="running", starts=starts + 1)
    filler.unlink()
    want.send(stage.goal(run=0))
    want.state("stopped", state="stopped")


def test_cgroup(stage, want):
    """What a registry leaves behind."""
    stage.policy(f"registry docker-registry {PYTHON}")
    marker = pathlib.Path("/tmp/regha-left")
    for name, cgroup in (("by its process group", None), ("by its cgroup, wherever it moved", make_cgroup(stage))):
        stage.end(signal.SIGTERM, want)
        stage.start((lambda: (cgroup / "cgroup.procs").write_text("0")) if cgroup else None)
        wait_for("the channel is back", lambda: want.is_ready)
        text = MOVES_CHILD if cgroup else LEAVES_CHILD
        marker.unlink(missing_ok=True)
        want.send(stage.program(text))
        pid = int(want.state("one with a child runs", state="running")["pid"])
        wait_for("the child is there", marker.exists)
        child = int(proc(pid, f"task/{pid}/children").split()[0])
        if cgroup:
            check("in a cgroup of its own", proc(pid, "cgroup").rstrip().endswith("/regha-registry-registry"))
        os.kill(pid, signal.SIGKILL)
        wait_for(f"its child is ended, {name}", lambda: not is_alive(child))
        want.send(stage.program(text, run=0))
        want.state("stopped", state="stopped")
        if cgroup:
            wait_for("its cgroup is removed", lambda: not (cgroup / "regha-registry-registry").exists())
    stage.end(signal.SIGTERM, want)
    if cgroup:
        cgroup.rmdir()


def make_cgroup(stage):
    root = next((pathlib.Path(line.split()[4]) for line in open("/proc/self/mountinfo") if " - cgroup2 " in line), None)
    if root is None:
        return None
    folder = root / f"regha-launcher-test-{stage.folder.name}"
    folder.mkdir()
    stage.cgroups.append(folder)
    for path in (folder, folder / "cgroup.procs"):
        os.chown(path, 991, 991)
    return folder


def make_memory_cgroup(stage):
    """One with a limit, of whichever version has a memory controller to give."""
    name = f"regha-memory-test-{stage.folder.name}"
    mounts = [line.split() for line in open("/proc/self/mountinfo") if " - cgroup" in line]
    own = dict(line.rstrip("\n").split(":", 2)[1:] for line in open("/proc/self/cgroup"))
    for fields in mounts:
        options, root = fields[-1].split(","), pathlib.Path(fields[4])
        if "memory" in options:
            folder, limit = root / own["memory"].lstrip("/") / name, "memory.limit_in_bytes"
        elif "cgroup2" in fields and "memory" in (root / "cgroup.subtree_control").read_text().split():
            folder, limit = root / name, "memory.max"
        else:
            continue
        folder.mkdir()
        stage.cgroups.append(folder)
        (folder / limit).write_text("67108864")
        return folder
    return None


def test_out_of_memory(stage, want):
    """Out of memory."""
    folder = make_memory_cgroup(stage)
    if folder is None:
        pytest.skip("needs the memory controller of cgroups")
    stage.policy(f"registry docker-registry {PYTHON}")
    stage.start(lambda: (folder / "cgroup.procs").write_text("0"))
    wait_for("the channel is back", lambda: want.is_ready)
    want.send(stage.program("bytearray(256 * 1024 * 1024)"))
    want.state("the kernel's kill is told from others", cause="oom", text="was killed by the kernel's OOM killer")
    want.send(stage.program("bytearray(256 * 1024 * 1024)", run=0))
    want.state("stopped", state="stopped")
    stage.end(signal.SIGTERM, want)
    folder.rmdir()


def test_end(stage, want):
    """The launcher ends."""
    stage.start()
    wait_for("the channel is back", lambda: want.is_ready)
    stage.policy()
    want.send(stage.goal())
    pid = int(want.state("runs", state="running")["pid"])
    wait_for("it serves", is_there)
    stage.end(signal.SIGUSR2, want)
    check("SIGUSR2 leaves it running", is_alive(pid) and is_there())
    stage.start()
    wait_for("the channel is back", lambda: want.is_ready)
    want.state("adopted", state="running", pid=pid)
    check_loop(want.stalls)
    status = stage.end(signal.SIGTERM, want)
    check("SIGTERM stops it first, then ends", not is_alive(pid) and status == 0, f"status {status}")
    check("nothing is left in its folder", os.listdir(RUNTIME / "launcher") == [], os.listdir(RUNTIME / "launcher"))
