# SPDX-License-Identifier: GPL-2.0-or-later
"""Certificate renewals on one booted node, while a program starts or exits late."""

import contextlib
import json
import shutil
from concurrent.futures import ThreadPoolExecutor

import pytest

import engines
from boot import distribution
from boot.faults import starved_cpu
from boot.nspawn_machine import Lan, make_root
from boot.recommended import CLIENT_ADDRESS, VIP, BootedNode
from boot.run import say
from paths import BUILD
from waiting import wait_for

PROXY, UPDATE, REGISTRY = "regha-proxy.service", "regha-proxy-update.service", "regha-registry@.service"
RENEW = "reghactl certificate renew --force"
HOLD, LOCK, PROXY_FILE = "/run/hold", "/run/regha/proxy/lock", "/run/regha/proxy/tls.pem"
WAIT = f"while [ -e {HOLD} ]; do sleep 0.1; done"
SPIN = f"while [ -e {HOLD} ]; do :; done"

pytestmark = pytest.mark.long


@pytest.fixture(scope="module")
def single():
    engines.unpack("nginx", "nginx")
    with contextlib.ExitStack() as stack:
        node = BootedNode("n1", make_root(say), Lan(stack, CLIENT_ADDRESS))
        stack.callback(node.close)
        node.open()
        node.boot()
        distribution.install(node)
        node.install_regha(BUILD)
        shutil.copy(engines.UNPACKED / "usr/sbin/nginx", node.path("/usr/sbin"))
        node.shell(f"reghactl setup --yes --recommended --nodes n1={node.address} --vip {VIP} --directory /srv/images")
        node.shell("systemctl enable --now regha-proxy; reghactl user enable-roles --node-proxy")
        node.shell("systemctl mask --now regha-proxy-update.timer")  # It would hide a missed change.
        yield node


@pytest.fixture
def node(single):
    """The registry and nginx serve the same certificate, and no update is due."""
    single.shell(f"systemctl restart {PROXY}")
    wait_for("the registry", lambda: served(single, 5000), 120, 0.5)
    wait_for_nginx(single)
    wait_for("the end of the update", lambda: single.show(UPDATE, "ActiveState") == "inactive", every=0.2)
    return single


def fingerprint(node, command):
    status, output = node.try_shell(f"{command} 2>/dev/null | openssl x509 -noout -fingerprint")
    return output if status == 0 else None


def served(node, port):
    return fingerprint(node, f"timeout 5 openssl s_client -connect 127.0.0.1:{port} </dev/null")


def installed(node):
    return fingerprint(node, f"cat {PROXY_FILE}")


def wait_for_nginx(node):
    def is_current():
        current = served(node, 5000)
        return current and served(node, 443) == current

    wait_for("nginx to serve the registry's certificate", is_current, 30, 0.3)


def renew(node):
    former = served(node, 5000)
    node.shell(RENEW)
    wait_for("the registry's new certificate", lambda: served(node, 5000) not in (None, former), every=0.3)


@contextlib.contextmanager
def holding(node, unit, settings, script):
    """Creates HOLD, and gives the unit these settings, in which {} is the command that runs the script."""
    drop_in = f"/etc/systemd/system/{unit}.d/hold.conf"
    node.write("/etc/hold.sh", script)
    node.write(drop_in, f"[Service]\nTimeoutStartSec=10min\n{settings.format('/bin/bash /etc/hold.sh')}\n")
    node.shell(f"touch {HOLD}; systemctl daemon-reload")
    try:
        yield
    finally:
        node.shell(f"rm -f {HOLD} {drop_in}; systemctl daemon-reload")


def test_renewal_while_the_update_exits(node):
    with holding(node, UPDATE, "ExecStartPost={}", WAIT):
        node.shell(f"systemctl start --no-block {UPDATE}")
        wait_for("the end of the program", lambda: node.show(UPDATE, "SubState") == "start-post", every=0.2)
        renew(node)
    wait_for_nginx(node)


def test_renewal_while_nginx_starts(node):
    """nginx has read its files, but systemd does not count it as started yet."""
    with holding(node, PROXY, "ExecStartPost={}", WAIT):
        node.shell(f"systemctl restart --no-block {PROXY}")
        wait_for("nginx", lambda: node.show(PROXY, "SubState") == "start-post", every=0.2)
        renew(node)
        wait_for("the update to end or to wait", lambda: node.show(UPDATE, "ActiveState") == "inactive", every=0.2)
    wait_for_nginx(node)


def test_renewal_while_nginx_reloads(node):
    with holding(node, PROXY, "ExecReload={}", WAIT):
        node.shell(f"systemctl reload --no-block {PROXY}")
        wait_for("the reload", lambda: node.status("pgrep", "-f", "/etc/hold.sh") == 0, every=0.2)
        renew(node)
    wait_for_nginx(node)


def test_late_writer_keeps_the_newer_certificate(node):
    """The command that precedes each start of nginx gets the lock only after an update."""
    node.shell(f"systemd-run --unit=holder flock {LOCK} sleep infinity")
    wait_for("the lock", lambda: node.status("flock", "--nonblock", LOCK, "true") != 0, every=0.2)
    node.shell("systemd-run --unit=writer /usr/lib/regha/regha-admin proxy")
    waiter = f"> +FLOCK.* {node.pid('writer')} "
    wait_for("the writer to wait", lambda: node.status("grep", "-Eq", waiter, "/proc/locks") == 0, every=0.2)
    node.shell("systemctl kill --signal=STOP writer; systemctl stop holder")
    renew(node)
    wait_for_nginx(node)
    node.shell("systemctl kill --signal=CONT writer")
    wait_for("the writer's exit", lambda: node.pid("writer") == 0, every=0.2)
    assert installed(node) == served(node, 5000)


def delayed_registry(node, script):
    """Each process of the registry begins with this script."""
    start = 'exec /usr/lib/regha/regha-launcher --exec "$1"'
    return holding(node, REGISTRY, "ExecStart=\nExecStart={} %i", f"{script}\n{start}")


def test_slow_start_on_starved_cpus_keeps_the_renewal(node):
    with delayed_registry(node, "while ((SECONDS < 16)); do :; done"), starved_cpu(node, 0.15):
        renew(node)
    wait_for_nginx(node)


@pytest.mark.parametrize(
    ("script", "cpu_fraction", "min_s", "max_s"),
    [
        pytest.param(WAIT, None, 9, 15, id="hangs"),
        pytest.param(WAIT.replace("0.1", "2"), 0.15, 9, 20, id="hangs-on-starved-cpus"),
        pytest.param(f"[ ! -e {HOLD} ] || exit 1", 0.15, 0, 15, id="exits-on-starved-cpus"),
        pytest.param(SPIN, 0.15, 30, 55, id="spins-on-starved-cpus"),
    ],
)
def test_registry_that_never_listens_is_rolled_back(node, script, cpu_fraction, min_s, max_s):
    def find_time_s(text):
        lines = node.output("journalctl", "--output=json", f"--after-cursor={cursor}", "--grep", text)[1].splitlines()
        return next((int(json.loads(line)["__MONOTONIC_TIMESTAMP"]) / 1e6 for line in lines if line[:1] == "{"), None)

    former = served(node, 5000)
    cursor = json.loads(node.run("journalctl", "--output=json", "--lines=1"))["__CURSOR"]
    starvation = starved_cpu(node, cpu_fraction) if cpu_fraction else contextlib.nullcontext()
    with ThreadPoolExecutor() as pool, delayed_registry(node, script), starvation:
        renewal = pool.submit(node.try_shell, RENEW)
        failed_s = wait_for("the rollback", lambda: find_time_s("the registry failed with generation"), 90, 2)
    trial_s = failed_s - find_time_s("to=starting")
    say(f"rolled back {trial_s:.1f} s after the start")
    assert min_s <= trial_s <= max_s
    assert renewal.result()[0] != 0
    wait_for("the former certificate", lambda: served(node, 5000) == former, 120, 0.5)
