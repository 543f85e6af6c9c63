/* SPDX-License-Identifier: GPL-2.0-or-later */
/* conditions - what an election depends on besides adverts and time, and what follows from it.
 * Pure. Each router of a group has its own (vrrp/router); the group merges them into one. */
#ifndef VRRP_PROTOCOL_CONDITIONS_H
#define VRRP_PROTOCOL_CONDITIONS_H

#include "vrrp/params.h"

struct vrrp_conditions {
    int64_t advert_interval_ns;
    int64_t preempt_delay_ns;
    int64_t link_delay_ns; /* a link that has come up may not forward for so long */
    uint8_t priority;      /* the effective one */
    uint8_t version;       /* 2: RFC 3768's Skew_Time; else that of version 3 */
    bool preempt;
    bool candidate;
    bool yield;            /* without candidacy: resign only once the addresses are removed */
    bool successor;        /* take over at once when the Active resigns */
    bool kernel_ready;     /* regha-net is connected, and can move the addresses */
    bool addresses_failed; /* it was Active without any of the addresses for too long */
    bool unsupervised;     /* without a reghad, or only a moment with one: counts as degraded */
};

bool vrrp_conditions_equal(const struct vrrp_conditions *a, const struct vrrp_conditions *b);

/*
 * The conditions of two routers of a group as one: a restriction of either counts for both, in any
 * order. While a group changes from version 2 to 3, the skew of version 2 counts, the longer one.
 */
struct vrrp_conditions vrrp_conditions_merge(const struct vrrp_conditions *a,
                                             const struct vrrp_conditions *b);

/* Whether this node may become Active at all. */
bool vrrp_conditions_may_take_over(const struct vrrp_conditions *conditions);

/* Whether it may take over from a degraded Active. */
bool vrrp_conditions_may_preempt_degraded(const struct vrrp_conditions *conditions);

/* Whether it owns the addresses, and takes them without waiting; RFC 9568 section 6.4.1. */
bool vrrp_conditions_is_owner(const struct vrrp_conditions *conditions);

#endif
