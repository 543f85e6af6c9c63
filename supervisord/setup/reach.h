/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * reach - tests with a TCP connect whether an address is in use and a port is open. Blocks for up
 * to 0.5 s.
 */
#ifndef SUPERVISORD_SETUP_REACH_H
#define SUPERVISORD_SETUP_REACH_H

#include <stdint.h>

#include "base/net/address.h"

enum setup_reach {
    SETUP_REACH_NO_RESPONSE, /* No host has the address, or the host drops the packets. */
    SETUP_REACH_REFUSED,
    SETUP_REACH_LISTENS,
};

enum setup_reach setup_reach_check(const struct address *address, uint16_t port);

#endif
