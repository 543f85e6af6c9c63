# SPDX-License-Identifier: GPL-2.0-or-later
"""Full disks, crowds, limits, damaged files and a clock that is set, seen from outside the programs."""
import resource
import subprocess
import time

import pytest

import changing_tree
from machine import PYTHON
from pair import SECONDS, ip, shown, wait_router, wait_said
from registry import PATH, Registry
from scenario import require
from waiting import wait_for

REGISTRY = f'registries = ( {{ config = "{PATH}"; {Registry().required_keys}}} );'
PASSWORDS = "/etc/docker/registry/htpasswd"
CROWD = """\
import signal, socket
held = [socket.socket(socket.AF_UNIX) for _ in range(32)]
for each in held:
    each.connect("/run/regha/control.sock")
print("connected", flush=True)
signal.pause()
"""
# The machines share the host's clock, so the programs of one node are told another time.
CLOCK = """\
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
int clock_gettime(clockid_t clock, struct timespec *time)
{
    const int result = (int)syscall(SYS_clock_gettime, clock, time);
    if (clock == CLOCK_REALTIME && access("/media/yesterday", F_OK) == 0)
        time->tv_sec -= 86400;
    return result;
}
"""


def judge(pair):
    return pair.nodes[0].run("/usr/local/sbin/reghad", "-t", check=False)


def probes(count, keys=""):
    return "probes = ( " + ",\n".join(f'{{ name = "p{at}"; type = "http"; url = "http://127.0.0.1:9"; {keys} }}'
                                      for at in range(count)) + " );"


@pytest.mark.long
def test_full_run(pair):
    node = pair.nodes[0]
    node.run("sh", "-c", "mkdir -p /run/regha/vrrp && mount -t tmpfs -o size=1m tmpfs /run/regha/vrrp")
    ip(node, "link add eth1 type veth peer name end1", "link set eth1 up", "link set end1 up",
       "address add 198.51.100.11/24 dev eth1")
    pair.begin(1)
    before = node.pid_of("regha-vrrp")
    node.run("dd", "if=/dev/zero", "of=/run/regha/vrrp/filler", "bs=4k", "count=300", check=False)
    pair.configure(routers=', { vrid = 52; interface = "eth1"; addresses = ( "198.51.100.100" ); }')
    node.ctl("reload", check=False)
    wait_for("the new address", lambda: require(node.pid_of("regha-vrrp") == before, "regha-vrrp died") or
             node.holds_vip("198.51.100.100"), SECONDS)


def with_passwords(pair, size_bytes=100):
    pair.write(PASSWORDS, "#\n" * (size_bytes // 2))
    pair.write(PATH, "version: 0.1\nstorage: {inmemory: {}}\nhttp: {addr: ':5000', secret: s}\n"
               f"auth: {{htpasswd: {{realm: lab, path: {PASSWORDS}}}}}\n", 0o640, "docker-registry")
    pair.configure(extra=REGISTRY)


@pytest.mark.long
def test_first_bundle(pair):
    """Generation 1 has the file that config.yml names. A single node publishes at once, several only by chance."""
    pair.members = ("n1",)
    with_passwords(pair)
    pair.start(pair.nodes[:1])
    folder = pair.nodes[0].disk / "state/regha/bundles"
    wait_for("a generation", lambda: any(row["generation"] for row in shown(pair.nodes[0], "bundle")), 60, every=0.2)
    stored = wait_for("a stored bundle", lambda: changing_tree.find(folder, "*.bundle"), SECONDS)
    require(all(b"#\n" * 50 in path.read_bytes() for path in stored), "the first bundle lacks the password file")


@pytest.mark.long
def test_large_file(pair):
    with_passwords(pair, 2 << 20)
    said = [line for line in judge(pair).stderr.splitlines() if PASSWORDS in line]
    require(any("exceeds the 1 MiB limit" in line for line in said), f"reghad -t says of a file of 2 MiB: {said}")


@pytest.mark.long
def test_idle_prompts(pair):
    node = pair.begin(1)
    node.spawn("setpriv", "--reuid", "nobody", "--regid", "regha", "--clear-groups", PYTHON, "-c",
               CROWD, log=node.log("crowd"))
    wait_for("the crowd", lambda: "connected" in node.log_text("crowd"), SECONDS)
    node.ctl("drain", "--force", seconds=SECONDS)


def children_cpu_s(work):
    before = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
    work()
    return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - before


@pytest.mark.long
def test_long_dump(pair):
    node = pair.begin(1, extra=probes(1000, 'interval = "1h";'))
    spent_s = children_cpu_s(lambda: node.ctl("-t", "30s", "dump", "support", seconds=SECONDS))
    require(spent_s < 2, f"reghactl computed for {spent_s:.1f} s")
    return f"reghactl computed for {spent_s:.2f} s"


@pytest.mark.long
def test_history(pair):
    node = pair.begin(1)
    pair.configure(extra=probes(600, 'interval = "10s"; fall = 1;'))
    node.ctl("reload")
    wait_for("600 probes to be down", lambda: sum(row["health"] == "down" for row in shown(node, "probes")) == 600,
             SECONDS, every=1)
    require(any(row["to"] == "active" for row in shown(node, "history", "512")), "the history has lost the take-over")


def test_damaged_words(pair):
    node = pair.begin(1)
    node.ctl("drain", "--force", seconds=SECONDS)
    path = node.disk / "state/regha/operator"
    wait_for("the file", path.exists, SECONDS)
    node.stop()
    path.write_bytes(b"\xff" * 64)
    pair.start([node])
    return wait_said(node, "show health", "cannot read the saved operator overrides")


@pytest.mark.long
def test_readonly_bundles(pair):
    with_passwords(pair)
    node = pair.nodes[0]
    node.run("sh", "-c", "mkdir -p /var/lib/regha/bundles/registry && cd /var/lib/regha && "
             "touch bundles/registry/.new && mount --bind -o ro bundles bundles")  # with the rest of a write
    pair.start()
    return wait_said(node, "show health", "Read-only file system")


@pytest.mark.long
def test_many_keys(pair):
    pair.configure(extra=probes(1000, 'interval = "9s"; timeout = "1s"; rise = 2; fall = 3; scope = "local"; '
                                      'method = "GET"; host = "a";'))
    done = judge(pair)
    require(done.returncode == 0, done.stderr[:200])


@pytest.mark.long
def test_many_addresses(pair):
    """With 500 addresses the start of reghad -t is most of its work, so ten times as many cost less than five times."""
    spent_s = []
    for count in (25, 250):
        pair.configure(routers="".join(
            f', {{ vrid = {vrid}; addresses = ( ' + ", ".join(f'"10.{vrid}.0.{at}"' for at in range(1, 21)) + " ); }"
            for vrid in range(1, count + 1) if vrid != 51))
        spent_s.append(min(children_cpu_s(lambda: require(judge(pair).returncode == 0, "refused")) for _ in range(3)))
    text = f"500 addresses {spent_s[0]:.3f} s, 5,000 {spent_s[1]:.3f} s"
    require(spent_s[1] < 5 * spent_s[0], text)
    return text


@pytest.mark.long
def test_clock_set(pair):
    subprocess.run(["cc", "-shared", "-fPIC", "-xc", "-", "-o", pair.shared / "clock.so"], input=CLOCK, text=True, check=True)
    pair.write("/etc/ld.so.preload", "/media/clock.so\n", nodes=pair.nodes[:1])
    node = pair.begin(1)
    begun = time.monotonic()
    node.ctl("pause", "8s")
    wait_said(node, "show health", "paused")
    (pair.shared / "yesterday").touch()
    wait_for("a pause of 8 s to end", lambda: "paused" not in node.ctl("show", "health", check=False).stdout, SECONDS, every=0.2)
    wait_router(node, state="active")
    return f"it ended after {time.monotonic() - begun:.1f} s"


@pytest.mark.long
def test_other_name(pair):
    """The holder learns from the other node that its certificate is not for http.host."""
    both = pair.shared / "both.pem"
    both.write_text(pair.client.run("openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=a", "-addext",
                                    "subjectAltName=DNS:other.example", "-keyout", "-").stdout)
    pair.write(PATH, "version: 0.1\nstorage: {inmemory: {}}\nhttp: {addr: ':5000', host: 'https://registry.example:5000', "
               "tls: {certificate: /media/both.pem, key: /media/both.pem}}\n", 0o640, "docker-registry")
    holder = pair.begin(extra=REGISTRY)
    wait_said(pair.nodes[1], "show health", "no subjectAltName for registry.example")
    return wait_said(holder, "show health", 'degraded: pulls from registry "registry" may fail')


@pytest.mark.long
def test_script_of_root(pair):
    pair.write("/etc/regha/check", "#!/bin/sh\n", 0o700)
    pair.configure(extra='probes = ( { name = "check"; type = "exec"; url = "exec:///etc/regha/check"; } );')
    require("cannot execute /etc/regha/check" in judge(pair).stderr, "reghad -t does not warn")
