# SPDX-License-Identifier: GPL-2.0-or-later
"""Finds out who can pull, push and delete on any port of some machines, without changing an image."""

import collections
import concurrent.futures
import contextlib
import itertools
import socket
import ssl
import threading
import time

from boot.old_registries import USERS
from boot.recommended import CLIENT_ADDRESS, NAME, VIP
from boot.switch_bed import NamedClient
from boot.traffic import enter_namespace
from oci import MANIFEST_TYPE, digest
from processes import run
from registry_client import REQUEST_ERRORS

ALLOWED, DENIED, DENIED_IPV6 = SOURCES = (CLIENT_ADDRESS, "10.0.0.201", "fd00::201")
LOGINS = {"anonymous": (), "impostor": ("alice", "wrong")} | {login[0]: login for login in USERS.items()}
# A registry gives these errors only to a client that has the right.
PROBES = {
    "pull": ("GET", 404, b"MANIFEST_UNKNOWN"),
    "push": ("PUT", 400, b"MANIFEST_INVALID"),
    "delete": ("DELETE", 404, b"MANIFEST_UNKNOWN"),
}
ACTIONS = tuple(PROBES)
CONNECT_TIMEOUT_S, REPLY_TIMEOUT_S = 1.5, 10
PAUSE_FACTOR = 2  # Repeated surveys leave most of the time to the cluster.
THREAD_COUNT = 100  # Most of them wait for a filtered port.
UNVERIFIED_TLS = ssl._create_unverified_context()

Right = collections.namedtuple("Right", "source user action")


def grant(sources, users, actions):
    return set(itertools.starmap(Right, itertools.product(sources, users, actions)))


def listening_ports(node):
    lines = run("ss", "--net", node.name, "--no-header", "--listening", "--tcp", "--numeric").splitlines()
    return {int(line.split()[3].rpartition(":")[2]) for line in lines}


def is_permitted(client, action):
    method, status, code = PROBES[action]
    path = f"manifests/{digest(b'no such manifest')}"
    try:
        with client.command("team/app0") as command:
            return code in command.request(method, path, status, media_type=MANIFEST_TYPE).body
    except REQUEST_ERRORS:
        return False


def may_be_registry(client):
    try:
        return client.send("GET", "/v2/").status in (200, 401)
    except REQUEST_ERRORS:
        return False


class Survey:
    """A result maps each Right to the addresses and ports at which it was found."""

    def __init__(self, lan, nodes):
        self._namespace, self._nodes = lan.name, nodes

    def _paths(self):
        """A port that listens anywhere is tried everywhere, because a packet filter can forward it."""
        ports = set().union(*map(listening_ports, self._nodes))
        return [
            *itertools.product((ALLOWED, DENIED), (VIP, *(node.address for node in self._nodes)), ports),
            *itertools.product([DENIED_IPV6], (node.ipv6_address for node in self._nodes), ports),
        ]

    def _probe(self, path):
        source, address, port = path
        try:
            socket.create_connection((address, port), CONNECT_TIMEOUT_S, (source, 0)).close()
        except OSError:
            return []
        host = f"{NAME}:{port}"
        plain = NamedClient(self._namespace, host, None, (), REPLY_TIMEOUT_S, source, resolve_name=lambda: address)
        return [
            right
            for client in filter(may_be_registry, (plain, plain.using(tls=UNVERIFIED_TLS)))
            for right in grant([source], LOGINS, ACTIONS)
            if is_permitted(client.using(login=LOGINS[right.user]), right.action)
        ]

    def take(self):
        paths, result = self._paths(), {}
        with concurrent.futures.ThreadPoolExecutor(THREAD_COUNT, "survey", enter_namespace, [self._namespace]) as pool:
            for (_, address, port), rights in zip(paths, pool.map(self._probe, paths), strict=True):
                for right in rights:
                    result.setdefault(right, set()).add(f"{address} port {port}")
        return result

    @contextlib.contextmanager
    def repeat(self):
        """Yields a result that collects all rights that are found during the block."""
        result, has_ended = {}, threading.Event()

        def collect():
            pause_s = 0
            while not has_ended.wait(pause_s):
                start = time.monotonic()
                for right, places in self.take().items():
                    result.setdefault(right, set()).update(places)
                pause_s = PAUSE_FACTOR * (time.monotonic() - start)

        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            collection = pool.submit(collect)
            try:
                yield result
            finally:
                has_ended.set()
        collection.result()


def describe(result):
    actions = collections.defaultdict(list)
    for right, places in sorted(result.items()):
        actions[right.source, right.user, ", ".join(sorted(places))].append(right.action)
    return "".join(
        f"\n  {user} from {source} can {', '.join(names)} at {places}"
        for (source, user, places), names in actions.items()
    )
