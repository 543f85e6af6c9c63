# SPDX-License-Identifier: GPL-2.0-or-later
"""A cluster without storage that shares one port out in both families, and connections that say where they ended up.

n2 answers with SYN cookies, n3 has its address on a bridge, and
n4's service is behind a port mapping, as a container's is.
"""
import contextlib
import socket
import threading

from cluster import CLUSTER_KEY, Cluster
from lab import ADDRESSES, CLIENT, VIP
from machine import FOLDER, PYTHON, Machine
from scenario import require
from waiting import PATIENCE_S, LabError, wait_for

VIP6 = "2001:db8::100"
PORT, OTHER_PORT = 7000, 7001
MAPPING = f"""table inet mapping {{
    chain published {{ fib daddr type local tcp dport {PORT} dnat ip to 198.51.100.2
                 fib daddr type local tcp dport {PORT} dnat ip6 to 2001:db8:1::2; }}
    chain arriving {{ type nat hook prerouting priority -100; jump published; }}
    chain leaving {{ type nat hook output priority -100; jump published; }}
}}
"""


def ipv6_of(address):
    return "2001:db8::" + address.rpartition(".")[2]


def states(node):
    """{name: its states at all shared ports}, as this node sees them."""
    found = {}
    with contextlib.suppress(LabError):  # its reghad may be starting
        for row in node.ctl_json("show", "shares"):
            found.setdefault(row["node"], set()).add(row["state"])
    return found


def wait_states(nodes, **others):
    """Until each of `nodes` says that all serve, but those that are named with another state."""
    wanted = {name: {others.get(name, "serves")} for name in ADDRESSES}
    for node in nodes:
        try:
            wait_for("states", lambda: states(node) == wanted, 60, every=0.1)
        except LabError:
            raise LabError(f"{node.name} sees {states(node)}, not {wanted}") from None


class Sharing(Cluster):
    router_name = "both"

    def __init__(self):
        super().__init__(storage=False)
        self.services = {}

    def _set_up(self):
        super()._set_up()
        self.ip(self.client, f"address add {ipv6_of(CLIENT)}/64 dev eth0 nodad")
        for node in self.nodes:
            self.equip(node)

    def configure(self, router="", weights=None):
        nodes = ", ".join(f'{{ name = "{name}"; address = "{address}"; weight = {(weights or {}).get(name, 10)}; }}'
                          for name, address in ADDRESSES.items())
        self.write("/etc/regha/regha.conf", f"""nodes = ( {nodes} );
virtual_routers = ( {{ name = "both"; vrid = 51; addresses = ( "{VIP}", "{VIP6}" ); {router}
                      share = ( {{ port = {PORT}; probe = "here"; }} ); }} );
probes = ( {{ name = "here"; type = "file"; url = "file:///tmp/serves"; scope = "local";
             interval = "500ms"; rise = 1; fall = 2; }} );
""")
        self.write("/etc/regha/cluster.key", CLUSTER_KEY + "\n", 0o600, owner="regha")

    def ip(self, machine, *lines):
        self._net(machine, *lines)

    def behind(self, router, name, number, mtu=1500):
        """A machine that is reached through `router`, in a network of that number."""
        machine = self.add(Machine(name))
        machine.switch_on()
        router.run("sysctl", "-q", "net.ipv4.ip_forward=1", "net.ipv6.conf.all.forwarding=1",
                   "net.ipv6.conf.default.accept_dad=0")
        ipv4, ipv6 = [f"198.51.100.{4 * number - 4 + at}" for at in (1, 2)], f"2001:db8:{number}::"
        self.ip(router, f"link add {name} mtu {mtu} type veth peer name eth0 mtu 1500 netns {machine.pid}",
                f"address add {ipv4[0]}/30 dev {name}", f"address add {ipv6}1/64 dev {name}", f"link set {name} up")
        self.ip(machine, "link set lo up", "link set eth0 up", f"address add {ipv4[1]}/30 dev eth0",
                f"address add {ipv6}2/64 dev eth0 nodad", f"route add default via {ipv4[0]}",
                f"route add ::/0 via {ipv6}1")
        return machine

    def equip(self, node):
        """Its network and its service, after it got power."""
        device = "br0" if node.name == "n3" else "eth0"
        if device == "br0":
            self.ip(node, "link add br0 type bridge mcast_snooping 0", "address flush dev eth0",
                    "link set eth0 master br0", "link set br0 up", f"address add {node.address}/24 dev br0")
        self.ip(node, f"address add {ipv6_of(node.address)}/64 dev {device} nodad")
        node.run("sh", "-c", "sysctl -q net.ipv4.conf.all.rp_filter=1; echo 0 >/tmp/serves")
        node.run("sysctl", "-q", f"net.ipv4.tcp_syncookies={2 if node.name == 'n2' else 1}")
        home = node
        if node.name == "n4":
            home = self.behind(node, "box", 1)
            self.nft(node, MAPPING)
        self.serve(node, home)

    def serve(self, node, home):
        source = (FOLDER / "name_program.py").read_text()  # a node has a /tmp of its own, where this tree may be
        self.services[node.name] = home.spawn(PYTHON, "-c", source, node.name, OTHER_PORT, PORT)
        wait_for(f"the service of {node.name}", lambda: home.run("ss", "-Hltn", f"sport = {PORT}").stdout, 30)

    def start_and_wait(self):
        self.start()
        wait_states(self.nodes)
        return self.wait_primary()

    def revive(self, node, regha=True):
        super().revive(node, regha=False)
        self.equip(node)
        self.start([node])


class Connection:
    def __init__(self, machine, address, port=PORT, seconds=PATIENCE_S):
        with machine.inside_network():
            self.socket = socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET)
        self.socket.settimeout(seconds)
        self.what = f"{machine.name} to {address}"
        try:
            self.socket.connect((address, port))
        except OSError as error:
            raise LabError(f"{self.what}: {error}") from None
        self.node = self.ask()

    def ask(self):
        """The name of the node, or how the connection ended."""
        try:
            self.socket.sendall(b"?")
            return self.socket.recv(64).decode().strip() or "FIN"
        except OSError as error:
            return type(error).__name__

    def read(self, count):
        """None, or how it ended before so many bytes had come."""
        try:
            while count > 0:
                if not (data := self.socket.recv(min(count, 1 << 20))):
                    return "FIN"
                count -= len(data)
        except OSError as error:
            return type(error).__name__
        return None


def connect(machine, names=tuple(ADDRESSES), each=4):
    """So many connections of each family to each of these nodes."""
    kept = []
    for address in (VIP, VIP6):
        missing = list(names) * each

        def are_all_there():
            connection = Connection(machine, address)
            require(connection.node in ADDRESSES, f"{connection.what}: {connection.node}")
            if connection.node in missing:
                missing.remove(connection.node)
                kept.append(connection)
            return not missing
        wait_for(f"connections from {machine.name} to {names} at {address}", are_all_there, 30, every=0.002)
    return kept


@contextlib.contextmanager
def new_clients(machine):
    """Keeps connecting, because a node is ejected only by comparison with the others' recent connections."""
    stop = threading.Event()

    def run():
        while not stop.wait(0.005):
            for address in (VIP, VIP6):
                with contextlib.suppress(LabError):
                    Connection(machine, address, seconds=0.02).socket.close()

    thread = threading.Thread(target=run)
    thread.start()
    try:
        yield
    finally:
        stop.set()
        thread.join()


class Talk(contextlib.AbstractContextManager):
    """Asks on each connection all the time: each must be answered by the node where it began."""

    def __init__(self, connections):
        self.connections, self.rounds, self.cut = connections, 0, []
        self._stop = threading.Event()
        self._thread = threading.Thread(target=self._run)
        self._thread.start()

    def _run(self):
        while not self._stop.wait(0.005) and not self.cut:
            self.cut = [f"{each.what} at {each.node}: {answer}" for each in list(self.connections)
                        if (answer := each.ask()) != each.node]
            self.rounds += 1

    def goes_on(self, after):
        rounds = self.rounds
        wait_for(f"answers after {after}", lambda: self.cut or self.rounds > rounds + 2, 60)
        require(not self.cut, f"{after} cut {len(self.cut)} connections: {self.cut[:4]}")

    def __exit__(self, *_):
        self._stop.set()
        for each in self.connections:
            with contextlib.suppress(OSError):
                each.socket.shutdown(socket.SHUT_RDWR)
        self._thread.join()
