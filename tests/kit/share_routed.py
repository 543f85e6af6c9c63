# SPDX-License-Identifier: GPL-2.0-or-later
"""Identical nodes with shared ports, a client behind a router, and generators of connections."""
import collections
import contextlib
import errno
import itertools
import selectors
import socket
import struct
import threading
import time

from cluster import CLUSTER_KEY
from lab import ADDRESSES, CLIENT, VIP
from machine import FOLDER, PYTHON
from sharing import PORT, VIP6, Sharing, ipv6_of, wait_states
from waiting import PATIENCE_S, wait_for

REMOTE = "198.51.100.6"

# Clients take their ports in order, below the ephemeral range. The kernel would sometimes pick the port of a
# connection that has just been reset, and SYNPROXY fails on its conntrack entry even without load balancing.
CLIENT_PORTS = itertools.cycle(range(10000, 32768))


class Routed(Sharing):
    """`client` is the router to `remote`. The long intervals keep a busy machine from moving shares."""

    ports = (PORT,)
    listeners = (PORT,)
    addresses = (VIP, VIP6)
    interval = "1s"  # None selects the defaults

    def _set_up(self):
        super()._set_up()
        self.remote = self.behind(self.client, "remote", 2)

    def configure(self, share=True, policy=""):
        nodes = ", ".join(f'{{ name = "{name}"; address = "{ADDRESSES[name]}"; }}' for name in self.names)
        ports = ", ".join(f'{{ port = {port}; probe = "here"; }}' for port in self.ports)
        addresses = ", ".join(f'"{address}"' for address in self.addresses)
        router = (f"share = ( {ports} ); " if share else "") + (
            f'advert_interval = "{self.interval}";' if self.interval else "")
        cluster = f'cluster = {{ heartbeat = "{self.interval}"; }};' if self.interval else ""
        self.write("/etc/regha/regha.conf", f"""nodes = ( {nodes} ); {cluster} {policy}
virtual_routers = ( {{ name = "both"; vrid = 51; addresses = ( {addresses} ); {router} }} );
probes = ( {{ name = "here"; type = "file"; url = "file:///tmp/serves"; scope = "local";
             interval = "500ms"; rise = 1; fall = 2; }} );
""")
        self.write("/etc/regha/cluster.key", CLUSTER_KEY + "\n", 0o600, owner="regha")

    def equip(self, node):
        self.ip(node, f"address add {ipv6_of(node.address)}/64 dev eth0 nodad",
                f"route add default via {CLIENT}", f"route add ::/0 via {ipv6_of(CLIENT)}")
        node.run("sh", "-c", "echo 0 >/tmp/serves; sysctl -q net.ipv4.ip_nonlocal_bind=1")
        node.spawn(PYTHON, "-c", (FOLDER / "name_program.py").read_text(), node.name, *self.listeners)
        wait_for(f"the service of {node.name}",
                 lambda: node.run("ss", "-Hltn").stdout.count(":70") >= len(self.listeners), 30)

    def start_and_wait(self):
        super().start_and_wait()
        self.move_to(self.nodes[0])
        wait_states(self.nodes)

    def reload(self, **options):
        self.configure(**options)
        for node in self.nodes:
            node.ctl("reload")

    @contextlib.contextmanager
    def rules(self, machines, family, chains):
        for machine in machines:
            self.nft(machine, f"table {family} lab {{\n{chains}\n}}\n")
        try:
            yield
        finally:
            for machine in machines:
                self.nft(machine, f"delete table {family} lab\n")

    def switch_rule(self, rule):
        return self.rules([self.switch], "bridge", chain("forward", 0, rule))

    @contextlib.contextmanager
    def sysctls(self, machines, *settings):
        names = [setting.partition("=")[0] for setting in settings]
        previous = [machine.run("sysctl", *names).stdout.replace(" ", "").split() for machine in machines]
        for machine in machines:
            machine.run("sysctl", "-q", *settings)
        try:
            yield
        finally:
            for machine, values in zip(machines, previous):
                machine.run("sysctl", "-q", *values)


def chain(hook, priority, *rules, kind="filter"):
    return f"chain on_{hook} {{ type {kind} hook {hook} priority {priority}\n" + "\n".join(rules) + "\n}\n"


def health(node):
    return " ".join(node.ctl("show", "health", check=False).stdout.split())


def served(results):
    return sum(count for name, count in results.items() if name in ADDRESSES)


def open_socket(machine, address=VIP, port=PORT, client_port=None):
    """Returns a non-blocking socket that has sent its SYN."""
    with machine.inside_network():
        client = socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET)
    client.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    client.setblocking(False)
    client.bind(("", client_port or next(CLIENT_PORTS)))
    client.connect_ex((address, port))
    return client


class Requests:
    """Sends one request on each socket. `results` counts the nodes that answered, and the errors."""

    def __init__(self, request, keep_open=False):
        self.request, self.keep_open = request, keep_open
        self.results, self.selector = collections.Counter(), selectors.DefaultSelector()

    def add(self, client, timeout_s):
        self.selector.register(client, selectors.EVENT_WRITE, time.monotonic() + timeout_s)

    def _finish(self, client, result):
        self.results[result] += 1
        self.selector.unregister(client)
        if not self.keep_open:
            client.close()

    def _advance(self, key):
        client = key.fileobj
        if key.events == selectors.EVENT_WRITE:
            client.sendall(self.request)
            self.selector.modify(client, selectors.EVENT_READ, key.data)
        elif not (data := client.recv(1 << 20)) or data.endswith(b"\n"):
            self._finish(client, data.strip(b"\0\n").decode() or "FIN")

    def poll(self, seconds):
        for key, _ in self.selector.select(seconds):
            try:
                self._advance(key)
            except OSError as error:
                self._finish(key.fileobj, errno.errorcode[error.errno])
        for key in list(self.selector.get_map().values()):
            if time.monotonic() > key.data:
                self._finish(key.fileobj, "timeout")

    def close(self):
        for key in list(self.selector.get_map().values()):
            key.fileobj.close()
        self.selector.close()


def ask_all(clients, request=b"?", keep_open=False):
    with contextlib.closing(Requests(request, keep_open)) as requests:
        for client in clients:
            requests.add(client, PATIENCE_S)
        while requests.selector.get_map():
            requests.poll(0.1)
        return requests.results


def burst(machine, count=60, address=VIP, port=PORT, request=b"?"):
    return ask_all([open_socket(machine, address, port) for _ in range(count)], request)


class Repeat(contextlib.AbstractContextManager):
    """Calls `action` in a thread, `rate` times a second. `wait` spends the time between the calls."""

    def __init__(self, rate, action, wait=time.sleep):
        self._stop = threading.Event()
        self._thread = threading.Thread(target=self._run, args=(1 / rate, action, wait))
        self._thread.start()

    def _run(self, interval_s, action, wait):
        due = time.monotonic()
        while not self._stop.is_set():
            action()
            due = max(due + interval_s, time.monotonic() - 1)
            while (left_s := due - time.monotonic()) > 0:
                wait(left_s)

    def __exit__(self, *_):
        self._stop.set()
        self._thread.join()


@contextlib.contextmanager
def stream(machine, rate=20, port=PORT, request=b"?"):
    """New connections at a steady rate. Yields the counter of their results."""
    with contextlib.closing(Requests(request)) as requests, \
            Repeat(rate, lambda: requests.add(open_socket(machine, port=port), 8), requests.poll):
        yield requests.results
