# SPDX-License-Identifier: GPL-2.0-or-later
"""`allowed_networks` on two nodes with load balancing, IPv4 and IPv6."""

import contextlib
import os
import re
import signal
import socket

import pytest

import registry
from denied_client import can_connect, stays_denied
from lab import CLIENT, VIP
from shared_config import REGHA_CONF, SharedCluster, edit, path_of, run
from sharing import VIP6, ipv6_of, states
from waiting import wait_for

DENIED = "192.0.2.201"
LIST = f'"{CLIENT}", "{ipv6_of(CLIENT)}", "10.0.0.0/8", "10.1.0.0/16"'
PORT, DEBUG_PORT, NEW_PORT = 5000, 5010, 5020


def write_list(node, networks):
    """None removes the key."""
    file = path_of(node, REGHA_CONF)
    key = "" if networks is None else f"allowed_networks = ( {networks} ); "
    file.write_text(re.sub(r"(allowed_networks = .*?; )?config = ", f"{key}config = ", file.read_text()))


class FilteredCluster(SharedCluster):
    def __init__(self, **options):
        super().__init__(nodes=("n1", "n2"), **options)

    def start_and_wait(self):
        self._net(self.client, f"address add {DENIED}/24 dev eth0")
        for address in (CLIENT, DENIED):
            self._net(self.client, f"address add {ipv6_of(address)}/64 dev eth0 nodad")
        for node in self.nodes:
            self._net(node, f"address add {ipv6_of(node.address)}/64 dev eth0 nodad")
            edit(node, REGHA_CONF, f'"{VIP}"', f'"{VIP}", "{VIP6}"')
            edit(node, registry.PATH, "5s\n", f"10m\n  debug:\n    addr: :{DEBUG_PORT}\n")
            write_list(node, LIST)
        with self.denying(PORT, DEBUG_PORT):
            return super().start_and_wait()

    def targets(self, source, ports):
        pairs = [(source, address) for address in (VIP, *(node.address for node in self.nodes))]
        pairs += [tuple(map(ipv6_of, pair)) for pair in pairs]
        return [(*pair, port) for pair in pairs for port in ports]

    def denying(self, *ports):
        return stays_denied(self.client.inside_network, self.targets(DENIED, ports))

    def wait_admitted(self, source, *ports):
        targets = self.targets(source, ports)
        wait_for(source, lambda: all(can_connect(self.client.inside_network, *each) for each in targets), 60, 0.2)

    def set_list(self, networks):
        write_list(self.nodes[0], networks)
        run(self.nodes[0], "apply")

    def connect(self, source, node):
        with self.client.inside_network():
            return socket.create_connection((node.address, PORT), 30, (source, 0))


pytestmark = pytest.mark.cluster(make=FilteredCluster)


def tables(node):
    return re.findall(r"regha_filter\w*", node.run("nft", "list", "tables").stdout)


def is_filtered(node, port):
    return f"dport {port} " in node.run("nft", "list", "table", "inet", "regha_filter").stdout


def restart(node, process):
    node.wait_pid(process, 30, other_than=node.kill(process)[1])


def occupy_table(node):
    """Lasts until the returned descriptor is closed."""
    reader, writer = os.pipe()
    node.spawn("nft", "-i", stdin=reader)
    os.close(reader)
    os.write(writer, b"add table inet regha_filter { flags owner; }\n")
    wait_for("a table that regha cannot replace", lambda: "regha_filter" in tables(node), 30)
    return writer


def test_only_listed_clients_connect(cluster):
    node = cluster.wait_primary(30)
    with cluster.denying(PORT, DEBUG_PORT):
        cluster.wait_admitted(CLIENT, PORT, DEBUG_PORT)
        wait_for("load balancing", lambda: states(node) == {"n1": {"serves"}, "n2": {"serves"}}, 60, 0.2)
        node.kill("reghad", signal.SIGSTOP)
        restart(node, "regha-net")
        node.run("nft", "flush", "ruleset")
    node.kill("reghad", signal.SIGCONT)
    wait_for("both tables", lambda: "regha_filter" in tables(node) and len(tables(node)) == 2, 30, 0.2)
    cluster.wait_admitted(CLIENT, PORT)


@pytest.mark.long
def test_new_list_cuts_connections_and_survives_an_undo(cluster):
    first, second = cluster.nodes
    cluster.set_list(None)
    cluster.wait_admitted(DENIED, PORT)
    assert tables(first) == tables(second) == []
    former = first.ctl_json("revision", "list")["revisions"][0]["revision"]
    with cluster.connect(DENIED, second) as connection:
        edit(first, REGHA_CONF, "", 'hook_timeout = "7s";\n')
        cluster.set_list("")
        connection.sendall(b"GET /v2/ HTTP/1.0\r\n\r\n")
        with cluster.denying(PORT):
            run(first, "revision", "restore", str(former), "--yes")
        assert "hook_timeout" not in path_of(first, REGHA_CONF).read_text()
        connection.setblocking(False)
        with contextlib.suppress(BlockingIOError):
            assert connection.recv(1) == b""
    assert second.http("GET", PORT, "/v2/", host=first.address).status == 200
    write_list(first, '"192.0.2.200/24"')
    assert "has host bits" in run(first, "apply", status=1)
    cluster.set_list(LIST)


@pytest.mark.long
def test_former_port_is_filtered_while_its_process_drains(cluster):
    node = cluster.nodes[0]
    cluster.wait_admitted(CLIENT, PORT)
    location = node.http("POST", PORT, "/v2/app/blobs/uploads/").headers["Location"]
    with cluster.denying(PORT, NEW_PORT):
        with cluster.connect(CLIENT, node) as upload:
            upload.sendall(f"PATCH {location} HTTP/1.1\r\nHost: n1\r\nContent-Length: 2\r\n\r\nx".encode())
            edit(node, registry.PATH, f":{PORT}", f":{NEW_PORT}")
            run(node, "apply", "--force")
            restart(node, "reghad")
            cluster.wait_admitted(CLIENT, NEW_PORT)
            wait_for("the idle node to free the port", lambda: not is_filtered(cluster.nodes[1], PORT), 30, 0.2)
            cluster.wait_in_sync()
            assert is_filtered(node, PORT)
        wait_for("the end of the drain", lambda: not is_filtered(node, PORT), 60, 0.2)
        edit(node, registry.PATH, f":{NEW_PORT}", f":{PORT}")
        run(node, "apply", "--force")


@pytest.mark.long
def test_node_without_the_rules_does_not_serve(cluster):
    node = cluster.wait_primary(30)
    with cluster.denying(PORT):
        node.kill("regha-net", signal.SIGSTOP)
        node.run("nft", "delete", "table", "inet", "regha_filter")
        writer = occupy_table(node)
        restart(node, "regha-net")
        wait_for("the issue", lambda: "client-filter-missing" in node.health_codes(), 30, 0.2)
        wait_for("the registry to stop", lambda: not node.registry_pid(), 30, 0.2)
        cluster.wait_primary(60, other_than=node)
        os.close(writer)
        cluster.wait_admitted(CLIENT, PORT)


@pytest.mark.long
def test_list_that_the_kernel_rejects_is_undone(cluster):
    node = cluster.nodes[0]
    cluster.set_list(None)
    wait_for("the removal", lambda: not tables(node), 30, 0.2)
    writer = occupy_table(node)
    write_list(node, LIST)
    assert "allowed_networks did not take effect" in run(node, "apply", status=1)
    cluster.wait_admitted(DENIED, PORT)
    os.close(writer)
    cluster.set_list(LIST)
