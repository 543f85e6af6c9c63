# SPDX-License-Identifier: GPL-2.0-or-later
"""Whenever a mistake makes skopeo fail on the production cluster, the command has warned or health names the step."""

import concurrent.futures
import contextlib
import os
import re
import ssl
import time

import pytest

from boot.client_machine import FreshMachine
from boot.mistakes import independent, independent_harmless, known, one_node
from boot.mistakes.kinds import ALL_MACHINES, ONE_NODE, SKOPEO_ADDRESS, UPSTREAM
from boot.production import ProductionCluster
from boot.recommended import NAME, VIP
from boot.system import cache
from oci import make_image
from waiting import wait_for

pytestmark = pytest.mark.long

MISTAKES = known.MISTAKES | independent.MISTAKES
HARMLESS = known.HARMLESS | independent_harmless.HARMLESS
# These affect only the client. "The client check" in regha(7) lists their kinds.
INVISIBLE = ("clients' DNS view still has the old server", "client banned by fail2ban")
# To a node, these look like harmless situations, so health only reports the step as not verified.
AMBIGUOUS = (
    "client certificates required too early",  # A rule that excludes only the nodes.
    "local rule hides the token server",  # The same.
    "name registered with a loopback address",  # Another host that still has the name.
    "large packets vanish",  # A queue of uploads.
)
# These only break the protocol, so a warning is not enough.
ROLLED_BACK = ("extra proxy header drops Host", "hidden challenge", "redirect to the web interface")
PULL_LIMIT_S, LONG_LIMIT_S = 60, 300
POLL_S = 2
WARNING = re.compile(r"Warning: (with the change|clients must trust).*")
GOOD_VERDICTS = "Pulls work. Pushes work.*Pulls work"
SUBJECTS = {"pull": rf"{NAME}: Pulls", "cache": r"\(cache hub\): Pulls", "push": "Pushes"}


class Client(FreshMachine):
    def find_failure(self):
        """Returns the first operation that fails, or None. Each push uploads its layer again."""
        copies = {
            "pull": f"docker://{NAME}/app:v1 dir:/opt/image",
            "cache": f"docker://{NAME}:{cache.PORT}/library/app:v{time.monotonic_ns()} dir:/opt/cached",
            "push": f"dir:/opt/image docker://{NAME}/copy{time.monotonic_ns()}:v1",
        }
        for operation, words in copies.items():
            if self.try_shell(f"rm -rf /var/lib/containers; skopeo --command-timeout 20s copy {words}")[0] != 0:
                return operation
        return None


@pytest.fixture(scope="module")
def cluster(open_cluster, package):
    with open_cluster(ProductionCluster, regha=package) as cluster, cache.Cache(cluster.create()) as hub:
        hub.add()
        cluster.upstream = hub.upstream
        cluster.client.push("app", "v1", make_image("app", 3_000_000))
        yield cluster


@pytest.fixture(scope="module")
def client(cluster):
    with Client(os.environ["PATH"]) as client:
        client.start(cluster.lan, SKOPEO_ADDRESS).shell(f"echo {VIP} {NAME} >>/etc/hosts")
        (ca,) = cluster.client.tls.get_ca_certs(binary_form=True)
        for host in (NAME, f"{NAME}:{cache.PORT}"):
            client.write(f"/etc/containers/certs.d/{host}/ca.crt", ssl.DER_cert_to_PEM_cert(ca))
        client.shell(f"skopeo login --username admin --password-stdin {NAME}", cluster.client.login[1])
        yield client


def read_screen(node):
    return node.output("reghactl", "show", "health", "--screen", "120x24")[1]


def find_in_first_lines(cluster, pattern):
    """For each node. Those lines are about the clients of the registry and of the cache."""
    return [re.search(pattern, " ".join(screen.splitlines()[:2])) for screen in cluster.on_all(read_screen)]


def wait_for_step(cluster, client, name, operation, started):
    """The client keeps trying, because the operation that fails can change while servers restart."""
    verdict = r"(fail|are refused) \(\w+\)|may fail \((upstream|storage)\)"
    verdict += r"|are not verified \(\w+\)" if name in AMBIGUOUS else ""
    # A firewall need not affect the requests that the Active node sends to itself.
    quantifier = any if "iptables" in str(MISTAKES[name].script) else all
    with concurrent.futures.ThreadPoolExecutor() as pool:
        attempt = pool.submit(client.find_failure)
        while not quantifier(found := find_in_first_lines(cluster, f"{SUBJECTS[operation]} ({verdict})")):
            limit_s = LONG_LIMIT_S if operation == "push" or MISTAKES[name].where == UPSTREAM else PULL_LIMIT_S
            assert time.monotonic() < started + limit_s, "\n".join([operation, *cluster.on_all(read_screen)])
            if attempt.done():
                operation, attempt = attempt.result() or operation, pool.submit(client.find_failure)
            time.sleep(POLL_S)
        return f"after {time.monotonic() - started:.0f} s: {next(filter(None, found))[0]}"


def restart_cache_on_advice(node):
    """Distribution remembers that its upstream has demanded a login."""
    command = "reghactl registry hub restart"
    wait_for("the advice", lambda: command in " ".join(read_screen(node).split()), LONG_LIMIT_S, 1)
    node.shell(command)


@contextlib.contextmanager
def made(mistake, cluster, client):
    """Yields the exit status and the output on the first node."""
    cluster.wait_healthy()
    wait_for("a working client", lambda: client.find_failure() is None, 120, 1)
    wait_for("good verdicts", lambda: all(find_in_first_lines(cluster, GOOD_VERDICTS)), LONG_LIMIT_S, 1)
    with contextlib.ExitStack() as repairs:
        if mistake.where == UPSTREAM:
            repairs.callback(mistake.repair, cluster.upstream)
            mistake.script(cluster.upstream)
            yield 0, ""
            if cluster.upstream.login:
                repairs.close()
                cluster.on_all(restart_cache_on_advice)
            return
        machines = cluster.members[:1] if mistake.where == ONE_NODE else list(cluster.members)
        machines += [client] if mistake.where == ALL_MACHINES else []
        for machine in machines:
            repairs.callback(machine.shell, mistake.repair)
        results = [machine.try_shell(mistake.script) for machine in machines]
        assert all(status == 0 or "reghactl" in output for status, output in results), results
        yield results[0]


def test_harmless_changes_are_a_third_of_the_mistakes():
    assert 3 * len(HARMLESS | one_node.HARMLESS) >= len(MISTAKES)


@pytest.mark.parametrize("name", [name for name in MISTAKES if name not in INVISIBLE])
def test_failing_client_is_no_surprise(cluster, client, name):
    with made(MISTAKES[name], cluster, client) as (status, output):
        if status != 0:
            wait_for("a working client after the refusal", lambda: client.find_failure() is None, 60, 1)
            return output.splitlines()[-1]
        assert name not in ROLLED_BACK, output
        started = time.monotonic()
        operation = wait_for("the mistake to affect the client", client.find_failure, 60, 1)
        if warning := WARNING.search(output):
            return warning[0]
        return wait_for_step(cluster, client, name, operation, started)


@pytest.mark.parametrize("name", INVISIBLE)
def test_exempt_fault_spares_the_nodes(cluster, client, name):
    with made(MISTAKES[name], cluster, client):
        wait_for("the mistake to affect the client", client.find_failure, 60, 1)
        for node in cluster.members:
            assert "Pulls and pushes work" in node.shell("reghactl check")


@pytest.mark.parametrize("name", HARMLESS)
def test_working_cluster_raises_no_alarm(cluster, client, name):
    with made(HARMLESS[name], cluster, client) as (status, output):
        assert status == 0, output
        cluster.wait_healthy()
        ends_at = time.monotonic() + one_node.OBSERVATION_S
        while time.monotonic() < ends_at:
            assert client.find_failure() is None
            for node in cluster.members:
                assert 0 not in node.metric_values("regha_client_check_success"), read_screen(node)
                assert not node.read_client_errors()


@pytest.fixture(scope="module")
def small_cluster(open_cluster, package):
    with open_cluster(one_node.OneNodeCluster, package=package) as cluster:
        yield cluster.create()


@pytest.mark.parametrize("name", one_node.HARMLESS)
def test_refusal_at_another_server_raises_no_alarm(small_cluster, name):
    with one_node.HARMLESS[name](small_cluster):
        small_cluster.expect_no_alarm()
