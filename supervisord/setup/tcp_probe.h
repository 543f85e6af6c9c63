/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * tcp_probe - tests with a TCP connect whether an address is in use and a port is open. Blocks for
 * up to 0.5 s.
 */
#ifndef SUPERVISORD_SETUP_TCP_PROBE_H
#define SUPERVISORD_SETUP_TCP_PROBE_H

#include <stdint.h>

#include "base/net/address.h"

enum setup_tcp_probe_result {
    SETUP_TCP_PROBE_NO_RESPONSE, /* No host has the address, or the host drops the packets. */
    SETUP_TCP_PROBE_REFUSED,
    SETUP_TCP_PROBE_CONNECTED,
};

enum setup_tcp_probe_result setup_tcp_probe_connect(const struct address *address, uint16_t port);

#endif
