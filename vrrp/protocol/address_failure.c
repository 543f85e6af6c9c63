/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/protocol/address_failure.h"

#include "base/duration.h"
#include "vrrp/params.h"

/*
 * The router resigns after this many consecutive checks find none of its addresses. At one check
 * per second this is at least 3 s, longer than a restart of regha-net takes.
 */
#define FAILED_CHECKS_BEFORE_RESIGNING  4
#define PENDING_CHECKS_BEFORE_RESIGNING 30
#define RETRY_DELAY_MIN_NS              (60 * NS_PER_S)
#define RETRY_DELAY_MAX_NS              (1800 * NS_PER_S)

/*
 * Whether this node may try again to become Active. If no healthy router is Active, an attempt
 * interrupts no service, so only the initial delay applies.
 */
static bool is_retry_due(const struct vrrp_address_failure_state *state,
                         uint8_t active_router_priority, struct monotime now)
{
    const int64_t elapsed_ns = monotime_since(state->failed_at, now);

    return elapsed_ns >= state->retry_delay_ns ||
           (elapsed_ns >= RETRY_DELAY_MIN_NS &&
            active_router_priority <= VRRP_PRIORITY_DEGRADED_MAX);
}

static void record_failure(struct vrrp_address_failure_state *state, bool is_regha_net_ready,
                           struct monotime now)
{
    state->has_failed_to_add_addresses = true;
    state->failed_at = now;
    if (is_regha_net_ready)
        state->retry_delay_ns =
            duration_next_backoff_ns(state->retry_delay_ns, RETRY_DELAY_MIN_NS, RETRY_DELAY_MAX_NS);
}

/*
 * Failed checks are counted instead of elapsed time, so that a pause of this process does not look
 * like a long address failure. A node that has at least one of the addresses stays Active.
 */
void vrrp_address_failure_update(struct vrrp_address_failure_state *state,
                                 enum vrrp_address_presence presence, bool is_regha_net_ready,
                                 uint8_t active_router_priority, struct monotime now)
{
    const bool is_pending = presence == VRRP_ADDRESSES_PENDING;
    const unsigned check_limit =
        is_pending ? PENDING_CHECKS_BEFORE_RESIGNING : FAILED_CHECKS_BEFORE_RESIGNING;

    state->failed_check_count =
        is_pending || presence == VRRP_ADDRESSES_ALL_MISSING ? state->failed_check_count + 1 : 0;
    if (presence == VRRP_ADDRESSES_SOME_PRESENT)
        state->retry_delay_ns = 0;
    if (state->has_failed_to_add_addresses)
        state->has_failed_to_add_addresses = !is_retry_due(state, active_router_priority, now);
    else if (state->failed_check_count >= check_limit)
        record_failure(state, is_regha_net_ready, now);
}
