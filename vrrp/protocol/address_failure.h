/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * protocol/address_failure - decides when an Active router that has none of its virtual addresses
 * resigns, and when it retries.
 *
 * Pure: no I/O, clock or global state. The router resigns after 3 to 4 s without any address, which
 * is longer than a restart of regha-net takes. If the kernel rejects the addresses, the router
 * retries after a minute. The delay doubles after each further failure, because each attempt takes
 * the addresses away from a working Active node.
 *
 * A regha-net that is connected and reports no error gets 30 s. It cannot report while it loads
 * nftables rules, which takes seconds on a slow machine, and the next node may be just as slow.
 */
#ifndef VRRP_PROTOCOL_ADDRESS_FAILURE_H
#define VRRP_PROTOCOL_ADDRESS_FAILURE_H

#include <stdint.h>

#include "base/monotime.h"

struct vrrp_address_failure_state {
    /* Consecutive checks that found none of the virtual addresses while Active. */
    unsigned failed_check_count;
    bool has_failed_to_add_addresses; /* No address could be added, and the retry is not due yet. */
    struct monotime failed_at;
    /*
     * Delay from `failed_at` until this node may become Active again, if another healthy router is
     * Active.
     */
    int64_t retry_delay_ns;
};

enum vrrp_address_presence {
    /* The addresses are not needed, because the router is not Active or is about to resign. */
    VRRP_ADDRESSES_NOT_NEEDED,
    VRRP_ADDRESSES_PENDING,      /* regha-net has reported neither an address nor an error. */
    VRRP_ADDRESSES_ALL_MISSING,  /* regha-net has reported an error, or is not connected. */
    VRRP_ADDRESSES_SOME_PRESENT, /* At least one address is present. */
};

/*
 * Records whether the virtual addresses are present, and updates `has_failed_to_add_addresses`.
 * Call once a second. `active_router_priority` is the priority of the other Active router, if any.
 */
void vrrp_address_failure_update(struct vrrp_address_failure_state *state,
                                 enum vrrp_address_presence presence, bool is_regha_net_ready,
                                 uint8_t active_router_priority, struct monotime now);

#endif
