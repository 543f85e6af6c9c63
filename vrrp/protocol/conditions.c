/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/protocol/conditions.h"

bool vrrp_conditions_equal(const struct vrrp_conditions *a, const struct vrrp_conditions *b)
{
    return a->advert_interval_ns == b->advert_interval_ns &&
           a->preempt_delay_ns == b->preempt_delay_ns && a->link_delay_ns == b->link_delay_ns &&
           a->priority == b->priority && a->version == b->version && a->preempt == b->preempt &&
           a->candidate == b->candidate && a->yield == b->yield && a->successor == b->successor &&
           a->kernel_ready == b->kernel_ready && a->addresses_failed == b->addresses_failed &&
           a->unsupervised == b->unsupervised;
}

struct vrrp_conditions vrrp_conditions_merge(const struct vrrp_conditions *a,
                                             const struct vrrp_conditions *b)
{
    struct vrrp_conditions merged = *a;

    if (b->version < merged.version)
        merged.version = b->version;
    if (b->advert_interval_ns < merged.advert_interval_ns)
        merged.advert_interval_ns = b->advert_interval_ns;
    if (b->preempt_delay_ns > merged.preempt_delay_ns)
        merged.preempt_delay_ns = b->preempt_delay_ns;
    if (b->link_delay_ns > merged.link_delay_ns)
        merged.link_delay_ns = b->link_delay_ns;
    if (b->priority < merged.priority)
        merged.priority = b->priority;
    merged.preempt = a->preempt && b->preempt;
    merged.candidate = a->candidate && b->candidate;
    /*
     * The group hands over gracefully only if every router that gives up its candidacy has `yield`
     * set.
     */
    merged.yield = (a->candidate || a->yield) && (b->candidate || b->yield);
    merged.successor = a->successor || b->successor;
    merged.kernel_ready = a->kernel_ready && b->kernel_ready;
    merged.unsupervised = a->unsupervised || b->unsupervised;
    return merged;
}

bool vrrp_conditions_may_take_over(const struct vrrp_conditions *conditions)
{
    return conditions->candidate && conditions->kernel_ready && !conditions->addresses_failed;
}

/*
 * A node without reghad must not take over, because it would not start the registry. This matters
 * if reghad fails on all nodes at once: the Active node then advertises a degraded priority
 * slightly before its peers do.
 */
bool vrrp_conditions_may_preempt_degraded(const struct vrrp_conditions *conditions)
{
    return vrrp_conditions_may_take_over(conditions) && !conditions->unsupervised &&
           conditions->priority > VRRP_PRIORITY_DEGRADED_MAX;
}

bool vrrp_conditions_is_owner(const struct vrrp_conditions *conditions)
{
    return conditions->priority == VRRP_PRIORITY_OWNER && vrrp_conditions_may_take_over(conditions);
}
