# SPDX-License-Identifier: GPL-2.0-or-later
"""Probes that speak no HTTP against what they are for: a real Redis, addresses, files, and file systems that hang."""
import os, pathlib, signal, socket, subprocess, threading, time

import pytest

from probes.stage import Printer
from processes import run
from waiting import LabError, wait_for

pytestmark = [pytest.mark.isolated("net"), pytest.mark.sanitized]

FAST = "interval=200ms timeout=150ms"
PASSWORD = "of-a-test"
RANGE = pathlib.Path("/proc/sys/net/ipv4/ping_group_range")


def shell(text):
    run("/bin/sh", "-ec", text)


def helpers():
    """Pids of the processes that look at files, all of this test: its mount namespace is its own."""
    here, found = os.readlink("/proc/self/ns/mnt"), []
    for entry in os.listdir("/proc"):
        try:
            if entry.isdigit() and pathlib.Path(f"/proc/{entry}/comm").read_text() == "reghad-file\n" \
                    and os.readlink(f"/proc/{entry}/ns/mnt") == here:
                found.append(int(entry))
        except OSError:
            continue
    return found


def redis(stage, name, port, *options):
    return stage.spawn(name, "/usr/bin/redis-server", "--port", str(port), "--bind", "127.0.0.1", "--save", "",
                       "--dir", str(stage.folder), *options)


@pytest.mark.needs("redis-server")
def test_redis_tls(stage):
    """A Redis that speaks nothing but TLS, and lets nobody in who shows no certificate."""
    key, certificate = stage.folder / "redis.key", stage.folder / "redis.pem"
    run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "2", "-subj", "/CN=redis", "-addext",
        "subjectAltName=DNS:redis.example", "-keyout", key, "-out", certificate)
    redis(stage, "redis-tls", 0, "--tls-port", "6390", "--tls-cert-file", str(certificate), "--tls-key-file", str(key),
          "--tls-ca-cert-file", str(certificate))
    slow = "interval=500ms timeout=5s"
    url, trust, own = "url=rediss://127.0.0.1:6390", f"ca_file={certificate}", f"cert_file={certificate} key_file={key}"
    printer = Printer(stage.program, f"name=named type=redis {url} {trust} {own} server_name=redis.example {slow}",
                      f"name=other type=redis {url} {trust} {own} {slow}", f"name=unknown type=redis {url} {own} {slow}",
                      f"name=any type=redis {url} {own} tls_verify=false {slow}",
                      f"name=stranger type=redis {url} tls_verify=false {slow}")
    printer.wait("named", "a Redis with TLS", health="up", text="PONG in")
    printer.wait("any", "whose certificate may be any", health="up", text="PONG in")
    printer.wait("other", "its name is another one", health="down", reason="tls")
    printer.wait("unknown", "nobody vouches for it", health="down", reason="tls")
    printer.wait("stranger", "it wants a certificate", health="down")
    printer.stop()


def garbage_server(port):
    """Answers PING as a web server does."""
    listener = socket.create_server(("127.0.0.1", port))

    def serve():
        while True:
            connection, _ = listener.accept()
            with connection:
                connection.recv(1024)
                connection.sendall(b"HTTP/1.1 400 Bad Request\r\n\r\n")
    threading.Thread(target=serve, daemon=True).start()


@pytest.mark.needs("redis-server")
def test_redis(stage):
    stage.secret("right", "default", PASSWORD)
    stage.secret("wrong", "default", "is-not-it")
    garbage_server(6400)
    printer = Printer(stage.program, f"name=open type=redis url=redis://127.0.0.1:6379 {FAST}",
                      f"name=nobody type=redis url=redis://127.0.0.1:6380 {FAST}",
                      f"name=known type=redis url=redis://127.0.0.1:6380 credentials=right {FAST}",
                      f"name=unknown type=redis url=redis://127.0.0.1:6380 credentials=wrong {FAST}",
                      f"name=missing type=redis url=redis://127.0.0.1:6380 credentials=none {FAST}",
                      f"name=web type=redis url=redis://127.0.0.1:6400 {FAST}")
    printer.wait("open", "nobody listens", health="down", reason="refused")
    plain = redis(stage, "redis", 6379)
    redis(stage, "redis-locked", 6380, "--requirepass", PASSWORD)
    printer.wait("open", "a Redis", health="up", text="PONG in")
    printer.wait("known", "a Redis with a password", health="up", text="PONG in")
    printer.wait("nobody", "no password", outcome="unknown", reason="denied", text="authentication required")
    printer.wait("unknown", "a wrong password", outcome="unknown", reason="denied", text="credentials rejected")
    printer.wait("missing", "no such credentials", outcome="unknown", text="cannot run the check")
    printer.wait("web", "a web server", outcome="failure", reason="content", text="is not from Redis")
    if any(PASSWORD in line.text or "is-not-it" in line.text for line in printer.lines):
        raise LabError("a password is told")
    plain.send_signal(signal.SIGSTOP)
    printer.wait("open", "a frozen Redis", health="down", reason="timeout")
    plain.send_signal(signal.SIGCONT)
    printer.wait("open", "thawed", health="up")
    files = len(os.listdir(f"/proc/{printer.process.pid}/fd"))
    plain.kill()
    printer.wait("open", "killed", health="down", reason="refused")
    wait_for("no descriptor is left open", lambda: len(os.listdir(f"/proc/{printer.process.pid}/fd")) <= files)
    printer.stop()


@pytest.fixture
def neighbour():
    shell("mount -t tmpfs none /run && mkdir /run/netns && "
          "ip netns add away && ip link add here type veth peer name there netns away && "
          "ip address add 192.0.2.1/24 dev here && ip -6 address add fd00::1/64 dev here nodad && "
          "ip link set here up && ip -n away address add 192.0.2.2/24 dev there && "
          "ip -n away -6 address add fd00::2/64 dev there nodad && "
          "ip -n away -6 address add fe80::2/64 dev there nodad && ip -n away link set there up && "
          # Who is gone is asked for by ARP within seconds instead of a minute.
          "cd /proc/sys/net/ipv4/neigh/here && echo 500 > base_reachable_time_ms && echo 1 > delay_first_probe_time")


def test_ping(stage, neighbour):
    RANGE.write_text("1 0")
    probes = [f"name=four type=ping url=ping://192.0.2.2 {FAST}", f"name=six type=ping url=ping://[fd00::2] {FAST}",
              f"name=link type=ping url=ping://[fe80::2%here] {FAST}",
              f"name=silent type=ping url=ping://192.0.2.3 {FAST}", f"name=no-way type=ping url=ping://198.51.100.1 {FAST}",
              f"name=no-link type=ping url=ping://[fe80::2%elsewhere] {FAST}"]
    # As another user: root may always ping.
    shut = Printer("/usr/bin/setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "--bounding-set=-all",
                   stage.program, *probes[:2])
    for name in ("four", "six"):
        shut.wait(name, f"closed by the kernel, {name}", outcome="unknown", text="net.ipv4.ping_group_range")
    shut.stop()
    RANGE.write_text("0 2147483647")
    printer = Printer("/usr/bin/setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "--bounding-set=-all",
                      stage.program, *probes)
    for name in ("four", "six", "link"):
        printer.wait(name, f"an address that answers, {name}", health="up", text="ping reply in")
    printer.wait("silent", "nobody has the address", health="down")
    printer.wait("no-way", "no route", health="down", reason="unreachable")
    printer.wait("no-link", "no such interface", outcome="unknown", text="no such address or interface")
    shell("ip -n away address del 192.0.2.2/24 dev there")
    printer.wait("four", "the address went", health="down")
    shell("ip -n away address add 192.0.2.2/24 dev there")
    printer.wait("four", "and came back", health="up")
    shell("ip netns exec away sh -c 'echo 1 > /proc/sys/net/ipv4/icmp_echo_ignore_all'")
    printer.wait("four", "who has just answered is missed at once", health="down", reason="timeout")
    mute = Printer(stage.program, f"name=mute type=ping url=ping://192.0.2.2 {FAST}",
                   f"name=silent type=ping url=ping://192.0.2.3 {FAST}")
    mute.wait("mute", "who drops each echo is there by ARP", health="up", text="ARP")
    mute.wait("silent", "who is not there is not", health="down")
    mute.wait_attempts(60)  # through all that becomes of an entry
    if any(line.outcome != "success" for line in mute.lines if line.name == "mute" and "stalled" not in line.text):
        raise LabError("an entry that is being renewed counts as lost")
    shell("ip -n away address del 192.0.2.2/24 dev there")
    mute.wait("mute", "and then is gone", health="down")
    shell("ip -n away address add 192.0.2.2/24 dev there")
    mute.wait("mute", "and is back", health="up", text="ARP")
    shell("ip address add 203.0.113.1/24 dev here && ip address del 192.0.2.1/24 dev here")
    mute.wait("mute", "what the kernel remembers of a network that is gone does not count", health="down",
              reason="unreachable")
    mute.stop()
    printer.stop()


def hanging_file_system(folder):
    """A FUSE whose program never answers: who looks there sleeps until it is gone. Returns what holds it."""
    import ctypes
    folder.mkdir()
    device = os.open("/dev/fuse", os.O_RDWR | os.O_CLOEXEC)
    libc = ctypes.CDLL(None, use_errno=True)
    if libc.mount(b"hanging", str(folder).encode(), b"fuse", 0,
                  f"fd={device},rootmode=40000,user_id=0,group_id=0".encode()) < 0:
        raise LabError(f"no FUSE to be had: {os.strerror(ctypes.get_errno())}")
    return device


@pytest.fixture
def unmount(stage):
    yield
    for name in ("mount", "stuck", "store"):
        subprocess.run(["umount", "-l", str(stage.folder / name)], check=False, stderr=subprocess.DEVNULL)


def test_readonly(stage, unmount):
    """The mounts are those of this test's own namespace."""
    store = stage.folder / "store"
    store.mkdir()
    shell(f"mount -t tmpfs none {store} && mount -o remount,bind,ro {store}")
    probe = f"name=store type=file url=file://{store} room=true {FAST}"
    printer = Printer(stage.program, probe)
    printer.wait("store", "a read-only mount", health="down", text="read-only")
    printer.stop()
    printer = Printer("unshare", "--mount", "sh", "-c", 'mount -o remount,bind,ro / && exec "$@"', "sh", stage.program, probe)
    printer.wait("store", "a sandbox in which all mounts are", health="up", text="has free space")
    shell(f"mount -o remount,ro {store}")
    printer.wait("store", "a read-only file system, seen from there", health="down", text="read-only")
    printer.stop()


def test_files(stage, unmount):
    plain, mount, stuck = (stage.folder / name for name in ("plain", "mount", "stuck"))
    mount.mkdir()
    printer = Printer(stage.program, f"name=plain type=file url=file://{plain} {FAST}",
                      f"name=young type=file url=file://{plain} max_age=1s {FAST}",
                      f"name=mount type=file url=file://{mount} mount=true {FAST}",
                      f"name=other type=file url=file://{stage.folder} {FAST}")
    printer.wait("plain", "no file", health="down", reason="content", text="no such file")
    printer.wait("mount", "a folder", health="down", reason="content", text="not a mount point")
    plain.write_text("x")
    shell(f"mount -t tmpfs none {mount}")
    printer.wait("plain", "a file", health="up", text="exists")
    printer.wait("mount", "a mount", health="up", text="mounted")
    printer.wait("young", "it grew old", outcome="failure", reason="content", text="expected at most 1")
    plain.write_text("y")
    printer.wait("young", "it was written", outcome="success")
    mine = helpers()
    if len(mine) != 4:
        raise LabError(f"4 probes have {len(mine)} processes")
    for pid in mine:
        os.kill(pid, signal.SIGSTOP)
    printer.wait("other", "its process does not go on", health="down", reason="timeout", text="did not respond")
    if sorted(helpers()) != sorted(mine):
        raise LabError("another process was sent after one that is stuck")
    for pid in mine:
        os.kill(pid, signal.SIGCONT)
    printer.wait("other", "it goes on", health="up")
    for pid in mine:
        os.kill(pid, signal.SIGKILL)
    printer.wait("other", "it was killed, another one looks", outcome="success")
    printer.stop()
    wait_for("their processes end with the program", lambda: not helpers())
    device = hanging_file_system(stuck)
    hanging = Printer(stage.program, f"name=stuck type=file url=file://{stuck} mount=true {FAST}",
                      f"name=other type=file url=file://{stage.folder} {FAST}")
    hanging.wait("stuck", "a file system that hangs", health="down", reason="timeout", text="did not respond")
    hanging.wait("other", "another one does not", health="up")
    count = len(helpers())
    if count != 2:
        raise LabError(f"2 probes have {count} processes")
    begun = time.monotonic()
    hanging.stop()
    if time.monotonic() - begun > 5:
        raise LabError("the end waits for the file system")
    os.close(device)
    wait_for("and ends once the file system lets it go", lambda: not helpers())
