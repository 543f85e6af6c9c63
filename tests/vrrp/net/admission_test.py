# SPDX-License-Identifier: GPL-2.0-or-later
"""One regha-net limits the downloads of a port. The test is both the server and its clients."""

import contextlib
import pathlib
import re
import select
import signal
import socket
import struct

import pytest

from paths import PROGRAMS
from processes import run
from vrrp.net import stage
from vrrp.net.stage import LOG, Client, Net, in_peer, nft, share_goal
from waiting import LabError, wait_for

pytestmark = [pytest.mark.isolated("net", "pid"), pytest.mark.sanitized, pytest.mark.usefixtures("on_stage")]
PORT = 7000
# By VIP: the addresses of this node, of another node and of a client.
ADDRESSES = {"10.9.0.100": ("10.9.0.1", "10.9.0.2", "10.9.0.77"), "fd09::100": ("fd09::1", "fd09::2", "fd09::77")}
IPV4, IPV6 = ADDRESSES
UNIT = pathlib.Path("/sys/fs/cgroup/system.slice/garage.service")
UNIT_BASE_MIB, LIMIT, LIMIT_MIN = 128, 10, 8
MESSAGE = bytes(200)
CLIENT_HELLO, TLS_REQUEST = b"\x16\x03" + MESSAGE[2:], b"\x17\x03" + MESSAGE[2:]
HTTP2_PING = bytes(39)
NODE_PROXY_ADDRESS = "127.0.4.43"


def expect(what, condition):
    try:
        wait_for(what, condition, every=0.002)
    except LabError:
        print(nft("list table inet regha_admit"))
        raise


def expect_allowance(count):
    expect(f"an allowance of {count}", lambda: f">= {count} " in nft("list chain inet regha_admit allowance"))


def count_delayed():
    return int(re.search(r"packets (\d+)", nft("list counter inet regha_admit delayed"))[1])


def readable(sockets):
    return select.select(sockets, [], [], 0)[0]


def abort(connection):
    with contextlib.suppress(OSError), connection:
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))


def exchange(client, server, message=MESSAGE):
    client.sendall(message)
    server.sendall(server.recv(len(message)))
    assert client.recv(len(message)) == message


def stall_download(server):
    assert server.recv(len(MESSAGE)) == MESSAGE
    server.send(bytes(1 << 20))


class Connections(contextlib.ExitStack):
    def __init__(self, net, listener, vip):
        super().__init__()
        self.net, self.listener, self.vip = net, listener, vip

    def send_syn(self, is_node=False):
        client = in_peer(lambda: socket.socket(socket.AF_INET6 if ":" in self.vip else socket.AF_INET))
        self.callback(abort, client)
        client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1024)
        client.bind((ADDRESSES[self.vip][1 if is_node else 2], 0))
        client.setblocking(False)
        client.connect_ex((self.vip, PORT))
        client.settimeout(60)
        return client

    def accept(self):
        server, _ = self.listener.accept()
        self.callback(abort, server)
        return server

    def open_idle(self, count, is_node=False):
        """Returns the server's socket by the client's. Each connection has carried one request."""
        pairs = {}
        for number in range(count):
            if number % (LIMIT // 2) == 0 and not is_node:
                expect_full_allowance()
            client = self.send_syn(is_node)
            pairs[client] = self.accept()
            exchange(client, pairs[client])
        return pairs


def expect_full_allowance():
    expect_no_active_connection()
    expect_allowance(LIMIT)


def expect_no_active_connection():
    commands = [f"list set inet regha_admit active_{family}" for family in ("ipv4", "ipv6")]
    expect("no active connection", lambda: all("expires" not in nft(command) for command in commands))


def want(reghad, download_mib, queues_uploads=False):
    limit = download_mib, queues_uploads
    reghad.want(*(share_goal(vip, PORT, node, True, *limit) for vip, (_, node, _) in ADDRESSES.items()))
    assert reghad.until(lambda: list(reghad.shares.values()) == [stage.SHARE_IN_FORCE] * 2), reghad.shares


@pytest.fixture(scope="module")
def listener(namespaces):
    socket.setdefaulttimeout(60)
    run("ip", "address", "add", "fd09::1/64", "dev", "eth0", "nodad")
    for address in ("fd09::2/64 nodad", "fd09::77/64 nodad", "10.9.0.77/24"):
        run(*f"ip -n peer address add {address} dev eth1".split())
    for vip, (own, *_) in ADDRESSES.items():
        run("ip", "-n", "peer", "route", "add", vip, "via", own)
    run("mount", "-t", "tmpfs", "tmpfs", "/sys/fs/cgroup")  # Only this mount namespace sees it.
    UNIT.mkdir(parents=True)
    (UNIT / "memory.max").write_text(f"{(UNIT_BASE_MIB + LIMIT) << 20}\n")
    return socket.create_server(("", PORT), family=socket.AF_INET6, dualstack_ipv6=True)


@pytest.fixture(scope="module")
def net(listener):
    net = Net(PROGRAMS / "regha-net", LOG)
    yield net
    net.kill(signal.SIGTERM)
    assert net.wait() == 0, LOG.read_text()


@pytest.fixture(scope="module")
def reghad(net):
    reghad = Client(stage.USERS["regha"])
    want(reghad, download_mib=1)
    return reghad


@pytest.fixture
def vip():
    return IPV4


@pytest.fixture
def connections(net, reghad, listener, vip):
    with Connections(net, listener, vip) as connections:
        yield connections
    while reghad.read(0):
        pass


@pytest.mark.parametrize("vip", [IPV6])
def test_idle_connections_cost_nothing(connections):
    for client, server in connections.open_idle(2 * LIMIT).items():
        client.sendall(HTTP2_PING)
        assert server.recv(len(MESSAGE)) == HTTP2_PING
    expect_full_allowance()


def test_unanswered_request_is_charged(connections):
    pairs = connections.open_idle(LIMIT // 2)
    expect_full_allowance()
    for client in pairs:
        client.sendall(MESSAGE)
    expect_allowance(LIMIT - len(pairs))
    for server in pairs.values():
        server.sendall(MESSAGE)
    expect_full_allowance()


def is_active_for_seconds(client):
    family = "ipv6" if client.family == socket.AF_INET6 else "ipv4"
    element = rf" \. {client.getsockname()[1]} \. [^,]* expires \d+s"
    return bool(re.search(element, nft(f"list set inet regha_admit active_{family}")))


def test_new_connection_keeps_its_place_for_the_handshake(connections):
    def is_kept():
        client = connections.send_syn()
        connections.accept()
        return is_active_for_seconds(client)

    expect("a place for the handshake", is_kept)


@pytest.mark.parametrize("vip", [IPV4, IPV6])
def test_handshake_keeps_its_place_until_the_first_request(connections):
    client = connections.send_syn()
    server = connections.accept()

    def is_kept_after_a_handshake():
        exchange(client, server, CLIENT_HELLO)
        return is_active_for_seconds(client)

    expect("a place for the first request", is_kept_after_a_handshake)
    load_saved_table()
    exchange(client, server, TLS_REQUEST)
    assert not is_active_for_seconds(client), "an idle connection is charged"


def test_node_proxy_is_not_charged_again(connections):
    expect_full_allowance()
    for address in (NODE_PROXY_ADDRESS, "127.0.0.1"):
        for _ in range(LIMIT // 2):
            client = socket.socket()
            connections.callback(abort, client)
            client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1024)
            client.connect((address, PORT))
            client.sendall(MESSAGE)
            assert NODE_PROXY_ADDRESS not in nft("list set inet regha_admit active_ipv4")
            stall_download(connections.accept())
    exchange(connections.send_syn(), connections.accept())  # A node without clients counts nothing.
    expect("the local downloads", lambda: "127.0.0.1" in nft("list set inet regha_admit transfers_ipv4"))
    expect_allowance(LIMIT // 2)
    assert NODE_PROXY_ADDRESS not in nft("list set inet regha_admit transfers_ipv4")


def test_saved_table_can_be_loaded(connections):
    client = connections.send_syn()
    server = connections.accept()
    client.sendall(MESSAGE)
    assert server.recv(len(MESSAGE)) == MESSAGE
    load_saved_table()


def load_saved_table():
    run("unshare", "--net", "nft", "-f", "-", text_in=nft("list table inet regha_admit"))


def is_prompted(client):
    """Without a prompt, TCP doubles its timeout at each retransmission."""
    _, _, retransmit_count, _, backoff_count = client.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 5)
    return backoff_count < retransmit_count


@pytest.mark.parametrize("vip", [IPV4, IPV6])
def test_idle_connections_take_turns_to_download(connections):
    pairs = connections.open_idle(3 * LIMIT)
    waiting = set(pairs.values())
    expect_full_allowance()
    connections.net.kill(signal.SIGSTOP)  # The kernel alone must stop a burst.
    delayed_count = count_delayed()
    for client in pairs:
        client.sendall(MESSAGE)
    expect("dropped requests", lambda: count_delayed() >= delayed_count + 2 * LIMIT)
    assert len(readable(waiting)) <= LIMIT
    connections.net.kill(signal.SIGCONT)
    expect("prompts", lambda: sum(map(is_prompted, pairs)) >= LIMIT)
    expect_allowance(0)
    load_saved_table()
    while waiting:
        expect("the next turn", lambda: readable(waiting))
        for server in readable(waiting):
            waiting.remove(server)
            abort(server)


def fill_node(connections):
    """Returns the client's and the server's socket of each stalled download."""
    pairs = connections.open_idle(LIMIT)
    for client, server in pairs.items():
        client.sendall(MESSAGE)
        stall_download(server)
    expect_no_active_connection()
    expect_allowance(0)
    return list(pairs.items())


def test_waiting_requests_precede_new_connections(connections):
    waiting = connections.open_idle(LIMIT // 2)
    (_, server), *_ = fill_node(connections)
    for client in waiting:
        client.sendall(MESSAGE)
    expect("prompts", lambda: all(map(is_prompted, waiting)))
    abort(server)

    def is_place_taken():
        """SYNs arrive far more often than the repeated requests."""
        connections.send_syn()
        return select.select([connections.listener, *waiting.values()], [], [], 0.02)[0]

    expect("the place to be taken", is_place_taken)
    assert not readable([connections.listener]), "a new connection has taken the place"


def end_download(client, server):
    port = client.getsockname()[1]
    abort(server)
    expect("the download's end", lambda: f" . {port} . " not in nft("list set inet regha_admit transfers_ipv4"))


def test_ended_download_makes_no_room_until_memory_is_free(connections):
    downloads, usage = fill_node(connections), UNIT / "memory.stat"
    usage.write_text(f"anon {(UNIT_BASE_MIB + LIMIT) << 20}\n")
    connections.callback(usage.unlink)
    end_download(*downloads.pop())
    expect_allowance(0)  # regha-net has now read the memory.
    end_download(*downloads.pop())
    assert ">= 0 " in nft("list chain inet regha_admit allowance")


@pytest.mark.parametrize("vip", [IPV4, IPV6])
def test_full_node_serves_only_nodes_and_running_transfers(connections):
    (client, server), *_ = fill_node(connections)
    delayed_count = count_delayed()
    connections.open_idle(1, is_node=True)
    # With HTTP/2, the frames that let a download continue can follow another request.
    client.sendall(MESSAGE)
    assert server.recv(len(MESSAGE)) == MESSAGE
    late_client = connections.send_syn()
    expect("a dropped SYN", lambda: count_delayed() > delayed_count)
    assert not readable([connections.listener])
    abort(server)
    exchange(late_client, connections.accept())


def test_running_upload_costs_more_than_a_download(connections):
    ((client, server),) = connections.open_idle(1).items()

    def is_charged():
        client.sendall(bytes(1 << 15))
        server.recv(1 << 20)
        return f">= {LIMIT_MIN - 1} " in nft("list chain inet regha_admit allowance")

    expect("the lowest limit", is_charged)


def test_table_is_removed_without_a_limit(reghad):
    want(reghad, download_mib=0)
    expect("the table's removal", lambda: "regha_admit" not in nft("list tables"))


def test_queued_uploads_cost_nothing(reghad, connections):
    want(reghad, download_mib=1, queues_uploads=True)
    expect_allowance(LIMIT)
    clients = connections.open_idle(LIMIT // 2)
    for client in clients:
        client.sendall(bytes(1 << 14))

    def are_listed():
        listed = nft("list set inet regha_admit transfers_ipv4")
        return all(f" . {client.getsockname()[1]} . " in listed for client in clients)

    expect("the uploads to be let through", are_listed)
    expect_allowance(LIMIT)
    assert all(map(is_active_for_seconds, clients)), "the uploads were charged until their requests timed out"
