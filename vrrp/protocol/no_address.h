/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * no_address - when an Active without any of its addresses gives up, and when it tries again.
 *
 * Pure. Owned by vrrp/group. It gives up if none has been there for 3 to 4 s, which is longer than a restart
 * of regha-net takes. If the kernel refuses them, it tries again after a minute, and twice as late after
 * each further failure: an attempt takes the addresses from the node that serves them meanwhile.
 */
#ifndef VRRP_PROTOCOL_NO_ADDRESS_H
#define VRRP_PROTOCOL_NO_ADDRESS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/monotime.h"

struct vrrp_no_address {
    unsigned empty_checks; /* in a row without any, while Active */
    bool has_failed;       /* none could be had, and the retry is yet to come */
    struct monotime failed_at;
    int64_t retry_ns; /* after that, if a healthy router is Active elsewhere */
};

enum vrrp_address_presence {
    VRRP_PRESENCE_NOT_WANTED, /* it is not Active, or about to end that */
    VRRP_PRESENCE_NONE,
    VRRP_PRESENCE_SOME, /* one at least is here */
};

/* Once a second; `active_priority` is that of another Active. */
void vrrp_no_address_update(struct vrrp_no_address *state, enum vrrp_address_presence presence,
                            bool kernel_ready, uint8_t active_priority, struct monotime now);

#endif
