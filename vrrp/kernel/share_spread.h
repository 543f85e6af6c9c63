/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * share_spread - the chains that choose the node for a client's packet; a part of share_rules.
 */
#ifndef VRRP_KERNEL_SHARE_SPREAD_H
#define VRRP_KERNEL_SHARE_SPREAD_H

#include "vrrp/kernel/share_words.h"

#define TTL_KEPT 140 /* it is delivered here */
#define TTL_LAST 150 /* the last node of the ring has it; and one more for each node still to ask */
#define TTL_RING (TTL_LAST + KERNEL_SHARE_NODES)
#define TTL_COPY 190 /* only to be noted */

/* They begin at spread_$id. `is_netdev`: for a table of that family. */
void kernel_share_spread_write(FILE *file, const struct kernel_share_place *place, bool is_netdev);

#endif
