/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * guard - the kernel silences a node that holds virtual addresses and stops advertising.
 *
 * A host whose regha was killed, stopped or starved of memory still answers ARP and TCP for its
 * addresses, while another node takes over: software that is gone cannot fence itself, the kernel can.
 * So whatever leaves an interface with a virtual address as its source passes only while adverts leave,
 * too. The rules (see rules) are a table of the family netdev. Their egress hook sees the marked adverts
 * of regha-vrrp, and each one adds the interface to the set of its VRID for `guard_ns`. Nothing has to
 * be refreshed from outside for that, so a loaded host or a locked netlink cannot silence a healthy
 * Active.
 *
 * This file keeps the table in force. It is asked at the end of each pass in which something changed
 * (addresses.c), and owns a timer:
 *   - goals or interfaces changed: a new table replaces the old one in one transaction. The times of
 *     the last adverts are read from the old one and go into the new one, or every Active would be silent
 *     until its next advert;
 *   - another program removed the table ("nft flush ruleset" begins Debian's nftables.conf): it is put
 *     back at once, and counted. Then the kernel has lost the times of the last adverts, and an Active is
 *     taken to be alive, at most three times without a proof in between;
 *   - every 3 s the set `guarding` is renewed, without which the rules do not apply. So those of a regha
 *     that is gone for good end, and a person can add the address by hand;
 *   - the kernel refuses the table (before 5.16 it has no egress hook): said once in the log. Addresses
 *     are then not guarded, and live shorter: see reconcile.
 */
#ifndef VRRP_KERNEL_GUARD_GUARD_H
#define VRRP_KERNEL_GUARD_GUARD_H

#include "base/err.h"
#include "base/loop.h"
#include "vrrp/kernel/address/state.h"

struct kernel_guard;

struct kernel_guard_params {
    const struct kernel_state *state;
    void *owner;
    /* The table came into force, or no longer is. */
    void (*changed)(void *owner, struct monotime now);
};

int kernel_guard_open(struct loop *loop, const struct kernel_guard_params *params,
                      struct kernel_guard **ret_guard, struct err *err);
void kernel_guard_close(struct kernel_guard *guard); /* NULL is fine; the rules stay */

/* Goals or interfaces may have changed; does nothing if they have not. */
void kernel_guard_update(struct kernel_guard *guard, struct monotime now);

/* An orderly end: no table. */
void kernel_guard_remove(struct kernel_guard *guard);

/* Whether the addresses of this goal are guarded. */
bool kernel_guard_protects(const struct kernel_guard *guard, const struct kernel_goal *goal);

/* How often another program removed the rules. */
uint64_t kernel_guard_rebuild_count(const struct kernel_guard *guard);

#endif
