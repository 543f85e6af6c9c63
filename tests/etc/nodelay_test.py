# SPDX-License-Identifier: GPL-2.0-or-later
"""The library that garage.service preloads changes only TCP sockets: LD_PRELOAD=LIBRARY nodelay_test.py"""

import errno
import socket
import unittest


class NoDelay(unittest.TestCase):
    def test_both_ends_of_a_connection_have_the_option(self):
        for family, host in ((socket.AF_INET, "127.0.0.1"), (socket.AF_INET6, "::ffff:127.0.0.1")):
            with socket.create_server(("127.0.0.1", 0)) as listener, socket.socket(family) as client:
                client.connect((host, listener.getsockname()[1]))
                with listener.accept()[0] as accepted:
                    self.assertTrue(client.getsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY))
                    self.assertTrue(accepted.getsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY))
                    self.assertTrue(accepted.getsockopt(socket.IPPROTO_TCP, socket.TCP_NOTSENT_LOWAT))

    def test_other_sockets_keep_their_type_and_flags(self):
        for family, kind in ((socket.AF_UNIX, socket.SOCK_STREAM), (socket.AF_INET, socket.SOCK_DGRAM)):
            with socket.socket(family, kind) as other:
                self.assertEqual(other.getsockopt(socket.SOL_SOCKET, socket.SO_TYPE), kind)
                self.assertFalse(other.get_inheritable())

    def test_failure_keeps_its_errno(self):
        with self.assertRaises(OSError) as caught:
            socket.socket(socket.AF_INET, socket.SOCK_STREAM, socket.IPPROTO_UDP)
        self.assertEqual(caught.exception.errno, errno.EPROTONOSUPPORT)


unittest.main()
