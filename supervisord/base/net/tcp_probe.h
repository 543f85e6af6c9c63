/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * tcp_probe - tests with a TCP connect whether an address is in use and a port is open. Blocks for
 * up to 0.5 s.
 */
#ifndef BASE_NET_TCP_PROBE_H
#define BASE_NET_TCP_PROBE_H

#include <stdint.h>

#include "base/net/address.h"

enum tcp_probe_result {
    TCP_PROBE_NO_RESPONSE, /* No host has the address, or the host drops the packets. */
    TCP_PROBE_REFUSED,
    TCP_PROBE_CONNECTED,
};

enum tcp_probe_result tcp_probe_connect(const struct address *address, uint16_t port);

#endif
