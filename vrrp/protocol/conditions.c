/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/protocol/conditions.h"

#include "base/macro.h"

bool vrrp_conditions_equal(const struct vrrp_election_conditions *a,
                           const struct vrrp_election_conditions *b)
{
    return a->advert_interval_ns == b->advert_interval_ns &&
           a->preempt_delay_ns == b->preempt_delay_ns &&
           a->link_up_delay_ns == b->link_up_delay_ns && a->priority == b->priority &&
           a->version == b->version && a->preempt_mode == b->preempt_mode &&
           a->is_allowed_to_be_active == b->is_allowed_to_be_active &&
           a->should_hand_over_gracefully == b->should_hand_over_gracefully &&
           a->is_handover_target == b->is_handover_target &&
           a->is_regha_net_ready == b->is_regha_net_ready &&
           a->has_failed_to_add_addresses == b->has_failed_to_add_addresses &&
           a->is_reghad_unavailable == b->is_reghad_unavailable;
}

struct vrrp_election_conditions vrrp_conditions_merge(const struct vrrp_election_conditions *a,
                                                      const struct vrrp_election_conditions *b)
{
    struct vrrp_election_conditions merged_conditions = *a;

    merged_conditions.version = MIN(a->version, b->version);
    merged_conditions.advert_interval_ns = MIN(a->advert_interval_ns, b->advert_interval_ns);
    merged_conditions.preempt_delay_ns = MAX(a->preempt_delay_ns, b->preempt_delay_ns);
    merged_conditions.link_up_delay_ns = MAX(a->link_up_delay_ns, b->link_up_delay_ns);
    merged_conditions.priority = MIN(a->priority, b->priority);
    merged_conditions.preempt_mode = a->preempt_mode && b->preempt_mode;
    merged_conditions.is_allowed_to_be_active =
        a->is_allowed_to_be_active && b->is_allowed_to_be_active;
    /*
     * The group hands over gracefully only if every router that must stop being Active asks for a
     * graceful handover.
     */
    merged_conditions.should_hand_over_gracefully =
        (a->is_allowed_to_be_active || a->should_hand_over_gracefully) &&
        (b->is_allowed_to_be_active || b->should_hand_over_gracefully);
    merged_conditions.is_handover_target = a->is_handover_target || b->is_handover_target;
    merged_conditions.is_regha_net_ready = a->is_regha_net_ready && b->is_regha_net_ready;
    merged_conditions.is_reghad_unavailable = a->is_reghad_unavailable || b->is_reghad_unavailable;
    return merged_conditions;
}

bool vrrp_conditions_may_take_over(const struct vrrp_election_conditions *conditions)
{
    return conditions->is_allowed_to_be_active && conditions->is_regha_net_ready &&
           !conditions->has_failed_to_add_addresses;
}

/*
 * A node without reghad must not preempt, because it would not start the registry. This matters if
 * reghad fails on all nodes at once: the Active node then lowers its priority slightly before its
 * peers do, and would be replaced needlessly.
 */
bool vrrp_conditions_may_preempt_degraded_router(const struct vrrp_election_conditions *conditions)
{
    return vrrp_conditions_may_take_over(conditions) && !conditions->is_reghad_unavailable &&
           conditions->priority > VRRP_PRIORITY_DEGRADED_MAX;
}

bool vrrp_conditions_is_address_owner(const struct vrrp_election_conditions *conditions)
{
    return conditions->priority == VRRP_PRIORITY_ADDRESS_OWNER &&
           vrrp_conditions_may_take_over(conditions);
}
