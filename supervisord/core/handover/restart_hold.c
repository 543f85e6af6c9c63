/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/handover/restart_hold.h"

/*
 * Time from the start of the hold to the restart. An exiting registry drops the connections whose
 * first request it has not read yet, and regha-net needs a moment to install the rule.
 */
#define RESTART_DELAY_NS     (300 * NS_PER_MS)
#define RESTART_DELAY_MAX_NS NS_PER_S
/* Clients repeat a SYN after 1, 3 and 7 s. A registry that does not start must not block them. */
#define HOLD_MAX_NS (2500 * NS_PER_MS)
/* A request that nginx has accepted cannot go to another node, and would get status 502. */
#define PROXY_HOLD_MAX_NS (10 * NS_PER_S)

static void update_registry(struct core *core, struct world_registry *registry, struct monotime now)
{
    struct world_restart_hold *hold = &registry->restart_hold;
    const int64_t elapsed_ns = monotime_since(hold->started_at, now);
    const bool is_confirmed = core->syn_hold.status.is_installed &&
                              core->syn_hold.answered_request_sent_at.ns >= hold->started_at.ns;
    const int64_t pid = registry->status.pid;
    const bool is_ready = pid != 0 && pid != hold->former_pid && registry->ready_pid == pid;

    if (hold->phase == WORLD_RESTART_HOLD_NONE)
        return;
    if (hold->phase == WORLD_RESTART_HOLD_BEFORE_RESTART) {
        if (elapsed_ns < (is_confirmed ? RESTART_DELAY_NS : RESTART_DELAY_MAX_NS))
            return;
        hold->phase = WORLD_RESTART_HOLD_UNTIL_READY;
        hold->former_pid = pid;
        registry->restart_serial++;
    } else if (is_ready || elapsed_ns >= PROXY_HOLD_MAX_NS) {
        hold->phase = WORLD_RESTART_HOLD_NONE;
    } else if (elapsed_ns >= HOLD_MAX_NS) {
        hold->phase = WORLD_RESTART_HOLD_PROXY_ONLY;
    }
}

void restart_hold_update(struct core *core, struct monotime now)
{
    for (size_t i = 0; i < core->world.registry_count; i++)
        update_registry(core, core->world.registries[i], now);
}
