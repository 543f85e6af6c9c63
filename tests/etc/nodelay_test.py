# SPDX-License-Identifier: GPL-2.0-or-later
"""The library that garage.service preloads changes only TCP sockets: LD_PRELOAD=LIBRARY nodelay_test.py"""

import ctypes
import errno
import socket
import subprocess
import unittest

import suite

CLONE_NEWNET = 0x40000000
NEARBY_RECEIVE_BYTES = 2 * 128 * 1024  # The kernel doubles the option's value.


def read_receive_buffers(port):
    """Of several connections, because a stall of the machine can make one look distant."""
    sizes = set()
    with socket.create_server(("127.0.0.1", port)) as listener:
        for _ in range(10):
            with socket.create_connection(("127.0.0.1", port)), listener.accept()[0] as accepted:
                sizes.add(accepted.getsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF))
    return sizes


class NoDelay(unittest.TestCase):
    def test_both_ends_of_a_connection_have_the_option(self):
        for family, host in ((socket.AF_INET, "127.0.0.1"), (socket.AF_INET6, "::ffff:127.0.0.1")):
            with socket.create_server(("127.0.0.1", 0)) as listener, socket.socket(family) as client:
                client.connect((host, listener.getsockname()[1]))
                with listener.accept()[0] as accepted:
                    self.assertTrue(client.getsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY))
                    self.assertTrue(accepted.getsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY))
                    self.assertTrue(accepted.getsockopt(socket.IPPROTO_TCP, socket.TCP_NOTSENT_LOWAT))

    def test_only_the_proxy_gives_nearby_clients_a_fixed_buffer(self):
        if ctypes.CDLL(None).unshare(CLONE_NEWNET) != 0:
            self.skipTest("needs root")
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        subprocess.run(["sysctl", "-q", "net.ipv4.tcp_rmem=4096 131072 6291456"], check=True)
        self.assertIn(NEARBY_RECEIVE_BYTES, read_receive_buffers(443))
        self.assertNotIn(NEARBY_RECEIVE_BYTES, read_receive_buffers(3900))

    def test_other_sockets_keep_their_type_and_flags(self):
        for family, kind in ((socket.AF_UNIX, socket.SOCK_STREAM), (socket.AF_INET, socket.SOCK_DGRAM)):
            with socket.socket(family, kind) as other:
                self.assertEqual(other.getsockopt(socket.SOL_SOCKET, socket.SO_TYPE), kind)
                self.assertFalse(other.get_inheritable())

    def test_failure_keeps_its_errno(self):
        with self.assertRaises(OSError) as caught:
            socket.socket(socket.AF_INET, socket.SOCK_STREAM, socket.IPPROTO_UDP)
        self.assertEqual(caught.exception.errno, errno.EPROTONOSUPPORT)


suite.main()
