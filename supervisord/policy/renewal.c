/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/renewal.h"

#include "base/duration.h"
#include "base/macro.h"
#include "base/monotime.h"

/* Let's Encrypt allows an account five failed validations per hour. The timer can take two. */
#define RETRY_DELAY_NS      (30 * NS_PER_MINUTE)
#define ATTEMPT_MAX_NS      (40 * NS_PER_MINUTE) /* The timeout of regha-renew.service. */
#define HANDOVER_SETTLE_NS  (5 * NS_PER_S)
#define ROUND_MIN_NS        (6 * NS_PER_HOUR)
#define ROUNDS_WHILE_URGENT 7

int renewal_choose_stand_in(const struct renewal_inputs *inputs)
{
    const bool has_had_turn =
        inputs->nodes[inputs->self_index].failure_age_ns < inputs->active_age_ns;
    const bool is_urgent = inputs->remaining_s < inputs->urgent_warning_s;
    const int64_t round_ns =
        MAX(inputs->urgent_warning_s * NS_PER_S / ROUNDS_WHILE_URGENT, ROUND_MIN_NS);
    int64_t longest_wait_ns = round_ns;
    int chosen = -1;

    if (!has_had_turn)
        return -1;
    for (size_t i = 0; i < inputs->node_count; i++) {
        const struct renewal_node *node = &inputs->nodes[i];
        const int64_t wait_ns = MIN(node->failure_age_ns, node->offer_age_ns);

        if (node->can_take_over && (node->keeps_connections || is_urgent) &&
            wait_ns > longest_wait_ns) {
            longest_wait_ns = wait_ns;
            chosen = (int)i;
        }
    }
    return chosen;
}

bool renewal_should_stand_in(const struct renewal_inputs *inputs)
{
    const int64_t own_age_ns = inputs->nodes[inputs->self_index].failure_age_ns;

    if (inputs->active_age_ns < HANDOVER_SETTLE_NS || !renewal_may_retry(own_age_ns))
        return false;
    for (size_t i = 0; i < inputs->node_count; i++)
        if (inputs->nodes[i].failure_age_ns < own_age_ns)
            return true;
    return false;
}

bool renewal_may_retry(int64_t failure_age_ns)
{
    return failure_age_ns >= RETRY_DELAY_NS;
}

bool renewal_delays_preemption(int64_t failure_age_ns)
{
    return failure_age_ns < ATTEMPT_MAX_NS;
}
