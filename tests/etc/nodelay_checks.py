# SPDX-License-Identifier: GPL-2.0-or-later
"""The checks of nodelay_test.py, each of which needs a process that has preloaded the library."""

import errno
import socket
import subprocess

import kernel

NEARBY_RECEIVE_BYTES = 2 * 128 * 1024  # The kernel doubles the option's value.


def read_receive_buffers(port):
    """Of several connections, because a stall of the machine can make one look distant."""
    sizes = set()
    with socket.create_server(("127.0.0.1", port)) as listener:
        for _ in range(10):
            with socket.create_connection(("127.0.0.1", port)), listener.accept()[0] as accepted:
                sizes.add(accepted.getsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF))
    return sizes


def both_ends_of_a_connection_have_the_option():
    for family, host in ((socket.AF_INET, "127.0.0.1"), (socket.AF_INET6, "::ffff:127.0.0.1")):
        with socket.create_server(("127.0.0.1", 0)) as listener, socket.socket(family) as client:
            client.connect((host, listener.getsockname()[1]))
            with listener.accept()[0] as accepted:
                assert client.getsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY)
                assert accepted.getsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY)
                assert accepted.getsockopt(socket.IPPROTO_TCP, kernel.TCP_NOTSENT_LOWAT)


def only_the_proxy_gives_nearby_clients_a_fixed_buffer():
    kernel.unshare(kernel.NEW_NETWORK)
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    subprocess.run(["sysctl", "-q", "net.ipv4.tcp_rmem=4096 131072 6291456"], check=True)
    assert NEARBY_RECEIVE_BYTES in read_receive_buffers(443)
    assert NEARBY_RECEIVE_BYTES not in read_receive_buffers(3900)


def other_sockets_keep_their_type_and_flags():
    for family, kind in ((socket.AF_UNIX, socket.SOCK_STREAM), (socket.AF_INET, socket.SOCK_DGRAM)):
        with socket.socket(family, kind) as other:
            assert other.getsockopt(socket.SOL_SOCKET, socket.SO_TYPE) == kind
            assert not other.get_inheritable()


def failure_keeps_its_errno():
    try:
        socket.socket(socket.AF_INET, socket.SOCK_STREAM, socket.IPPROTO_UDP)
    except OSError as error:
        assert error.errno == errno.EPROTONOSUPPORT, error
    else:
        raise AssertionError("a stream socket has accepted UDP")
