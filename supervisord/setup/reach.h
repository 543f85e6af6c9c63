/* SPDX-License-Identifier: GPL-2.0-or-later */
/* setup_reach - whether somebody has an address, and listens there. Waits for half a second. */
#ifndef SUPERVISORD_SETUP_REACH_H
#define SUPERVISORD_SETUP_REACH_H

#include <stdint.h>

#include "base/net/address.h"

enum setup_reach {
    SETUP_REACH_NO_RESPONSE, /* or a host that drops such packets */
    SETUP_REACH_REFUSED,
    SETUP_REACH_LISTENS,
};

enum setup_reach setup_reach_check(const struct address *address, uint16_t port);

#endif
