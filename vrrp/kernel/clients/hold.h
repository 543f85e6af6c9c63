/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * hold - delays new connections to a virtual address while it moves to another node.
 *
 * During a hand-over the registry here finishes what has begun, and each status says how many
 * connections still have data that the client has not got. reghad gives the address away when there
 * are none, or after a deadline. The first packet of a new connection is dropped, so that none
 * begins that would be cut; the client sends it again after a second (RFC 6298 section 2.1), by
 * then to the next node. reghad repeats its goal every 25 ms, and the kernel ends the rules
 * KERNEL_HOLD_LIFE_NS after the last one, whichever process dies. At other times no rule is there.
 */
#ifndef VRRP_KERNEL_CLIENTS_HOLD_H
#define VRRP_KERNEL_CLIENTS_HOLD_H

#include "base/err.h"
#include "base/loop.h"
#include "vrrp/kernel/message.h"

struct kernel_hold;
struct nl_sock;

int kernel_hold_open(struct loop *loop, struct kernel_hold **ret_hold, struct err *err);
void kernel_hold_close(struct kernel_hold *hold); /* NULL is fine; the rules end by themselves */

/* A new goal of reghad; `ret_status` is the answer. */
void kernel_hold_set_goal(struct kernel_hold *hold, const struct kernel_hold_goal *goal,
                          struct monotime now, struct kernel_hold_status *ret_status);

/* An orderly end: no table. */
void kernel_hold_remove(struct kernel_hold *hold, struct monotime now);

/*
 * Remove the empty table that a killed regha-net left, unless a hand-over goes on. `queries`: of
 * kernel_nft_query_open().
 */
void kernel_hold_remove_stale(struct kernel_hold *hold, struct nl_sock *queries,
                              struct monotime now);

/* The table with its elements as commands for nft; the caller frees them. NULL: no memory. */
char *kernel_hold_rules(const struct kernel_hold_goal *goal);

#endif
