/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * breaker - the circuit breaker: cuts connections to storage peers that fell silent.
 *
 * A MinIO node that falls silent (power, cable, freeze) stalls every read of the whole cluster for 18
 * to 38 s, for the others wait for its answers; a reset of their connections ends that at once. So
 * reghad, which decides that a peer is silent (supervisord/core/breakers), sends a kernel_breaker_goal
 * with all watched peers, again and again while one is cut. For a peer that is cut
 *   - packets to it are answered by a TCP reset, those of this host and those that it forwards, by the
 *     rules of breaker_rules. The elements that cut it end KERNEL_BREAKER_LIFE_NS after the last goal:
 *     whichever process dies or stands still, the kernel closes the breaker;
 *   - sockets between this host and the peer are destroyed, once, when the cut begins: a program that
 *     only reads would meet no rule;
 *   - forwarded connections, whose sockets are on other hosts, are challenged for the same reason, once,
 *     so that their next packet meets the rule.
 * Sockets of reghad are exempt: its probes find out when the peer is back.
 *
 * Every ten seconds the status is brought up to date: how many sockets there are with each peer, and
 * whether connections of others to it pass through this host. Without watched peers there is no table,
 * no socket is listed and no timer runs.
 */
#ifndef VRRP_KERNEL_BREAKER_BREAKER_H
#define VRRP_KERNEL_BREAKER_BREAKER_H

#include <sys/types.h>

#include "base/err.h"
#include "base/loop.h"
#include "vrrp/kernel/message.h"

struct kernel_breaker;
struct nl_sock;

struct kernel_breaker_params {
    uid_t exempt_user; /* the user whose sockets are never cut: reghad's */
    void *owner;
    void (*changed)(void *owner, const struct kernel_breaker_status *status);
};

int kernel_breaker_open(struct loop *loop, const struct kernel_breaker_params *params,
                        struct kernel_breaker **ret_breaker, struct err *err);
void kernel_breaker_close(struct kernel_breaker *breaker); /* NULL is fine; the table stays */

/* A new goal of reghad. A peer that it does not cut is open again at once. */
void kernel_breaker_set_goal(struct kernel_breaker *breaker, const struct kernel_breaker_goal *goal,
                             struct monotime now);

/* As sent last. */
const struct kernel_breaker_status *kernel_breaker_status(const struct kernel_breaker *breaker);

/* An orderly end: no table. */
void kernel_breaker_remove(struct kernel_breaker *breaker, struct monotime now);

/*
 * Remove the table that a killed regha-net left, in which nothing is cut any more, unless peers are
 * watched. `queries`: of kernel_nft_query_open().
 */
void kernel_breaker_remove_stale(struct kernel_breaker *breaker, struct nl_sock *queries,
                                 struct monotime now);

#endif
