/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * protocol/no_address - decides when an Active router without any of its addresses resigns, and
 * when it retries.
 *
 * Pure. Owned by vrrp/group. The router resigns after 3 to 4 s without any address, which is longer
 * than a restart of regha-net takes. If the kernel rejects the addresses, it retries after a minute
 * and doubles the delay after each further failure, because each attempt takes the addresses away
 * from the node that is serving them.
 */
#ifndef VRRP_PROTOCOL_NO_ADDRESS_H
#define VRRP_PROTOCOL_NO_ADDRESS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/monotime.h"

struct vrrp_no_address {
    unsigned failed_check_count; /* Consecutive checks that found no address while Active. */
    bool has_failed;             /* No address could be added, and the retry is not due yet. */
    struct monotime failed_at;
    /* Delay from `failed_at` to the retry while a healthy router is Active elsewhere. */
    int64_t retry_delay_ns;
};

enum vrrp_address_presence {
    VRRP_PRESENCE_NOT_NEEDED, /* The router is not Active, or is about to resign. */
    VRRP_PRESENCE_NONE,
    VRRP_PRESENCE_SOME, /* At least one address is present. */
};

/* Call once a second. `active_priority` is the priority of the other Active router, if any. */
void vrrp_no_address_update(struct vrrp_no_address *state, enum vrrp_address_presence presence,
                            bool kernel_ready, uint8_t active_priority, struct monotime now);

#endif
