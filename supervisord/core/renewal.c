/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/renewal.h"

#include <fcntl.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/macro.h"
#include "base/os/process.h"
#include "base/os/version.h"
#include "supervisord/bundle/publish.h"
#include "supervisord/core/handover/handover.h"
#include "supervisord/core/handover/stand_in.h"
#include "supervisord/core/lb/outliers.h"
#include "supervisord/core/lb/ports.h"
#include "supervisord/policy/renewal.h"
#include "supervisord/world/journal.h"
#include "supervisord/world/readiness.h"
#include "supervisord/world/sync_group.h"

#define FIRST_RETRY_NS (5 * NS_PER_S)
/* systemd ignores a request that arrives while the service runs. */
#define STAND_IN_REPEAT_NS NS_PER_MINUTE

static void request_renewal(void)
{
    const int fd = open(PROCESS_RENEWAL_TRIGGER, O_WRONLY | O_CREAT | O_NONBLOCK | O_CLOEXEC, 0600);

    cleanup_close(&fd);
}

static int64_t get_age(struct monotime time, struct monotime now)
{
    return time.ns != 0 ? monotime_since(time, now) : RENEWAL_NEVER;
}

static void request_for_expired(struct core *core, const struct world_registry *registry,
                                struct monotime now)
{
    const struct renewal_report *failure = &registry->renewal_failure;

    if (monotime_since(core->renewal_requested_at, now) < core->renewal_retry_ns ||
        (failure->needs_other_node && !renewal_may_retry(core->world.wall_ns - failure->wall_ns)))
        return;
    request_renewal();
    core->renewal_requested_at = now;
    /* The delay is never reset, because a renewal that is rolled back would repeat without pause. */
    core->renewal_retry_ns = MIN(2 * core->renewal_retry_ns + FIRST_RETRY_NS, NS_PER_HOUR);
}

/* A node with another release might neither report its own failure nor pass the VIP on. */
static bool can_take_over(const struct core *core, const struct world_router *router, size_t index,
                          struct monotime now)
{
    const struct world *world = &core->world;

    return !world->nodes[index]->is_local &&
           strcmp(world->nodes[index]->version, version_get()) == 0 &&
           !lb_outliers_is_outlier(world, router, index) &&
           core_handover_choose_successor(core, router, (int)index, now) >= 0;
}

static bool keeps_connections(const struct world *world, const struct world_router *router,
                              size_t index)
{
    for (size_t i = 0; i < world->registry_count; i++)
        if (world_sync_group_needs_registry(router, world->registries[i]) &&
            !lb_ports_keep_connections_on_handover(world, world->registries[i], (int)index))
            return false;
    return true;
}

static void hand_over(struct core *core, struct world_router *router, int index,
                      struct monotime now)
{
    struct world *world = &core->world;
    const struct core_handover_request request = {.target_node = index};
    const struct journal_entry entry = {WORLD_EVENT_ELIGIBILITY_DECISION, LOG_LEVEL_WARNING,
                                        router->settings.params.name, "", ""};
    struct err ignored_err;

    if (operator_is_paused(&world->overrides, world->wall_ns) ||
        !monotime_is_deadline_reached(router->pinned_until, now) ||
        core_handover_begin(core, router, &request, now, &ignored_err) < 0)
        return;
    world->nodes[index]->renewal_offered_at = now;
    journal_add(world, now, &entry, "%s takes over, because certbot has failed on this node",
                world->nodes[index]->settings.name);
}

static void take_turns(struct core *core, struct world_registry *registry, int64_t remaining_s,
                       struct monotime now)
{
    const struct world *world = &core->world;
    const struct renewal_report *failure = &registry->renewal_failure;
    struct world_router *router = registry->tracked_router->group_leader;
    struct renewal_node nodes[SETTINGS_NODES_MAX];

    /* This node has a certificate that it cannot install, so only the timer tries again. */
    if (failure->wall_ns != 0 && !failure->needs_other_node)
        return;
    for (size_t i = 0; i < world->node_count; i++)
        nodes[i] = (struct renewal_node){
            .failure_age_ns = core_stand_in_get_failure_age(world, registry, world->nodes[i], now),
            .offer_age_ns = get_age(world->nodes[i]->renewal_offered_at, now),
            .can_take_over = failure->needs_other_node && can_take_over(core, router, i, now),
            .keeps_connections = keeps_connections(world, router, i),
        };
    const struct renewal_inputs inputs = {
        .nodes = nodes,
        .node_count = world->node_count,
        .self_index = (size_t)world->settings->self_index,
        .active_age_ns = now.ns - router->status.state_changed_ns,
        .urgent_warning_s = certificate_get_urgent_warning_s(
            world_readiness_get_certificate_lifetime(world, registry)),
        .remaining_s = remaining_s,
    };
    const int stand_in = renewal_choose_stand_in(&inputs);

    if (stand_in >= 0) {
        hand_over(core, router, stand_in, now);
    } else if (renewal_should_stand_in(&inputs) &&
               get_age(registry->stand_in_requested_at, now) >= STAND_IN_REPEAT_NS) {
        request_renewal();
        registry->stand_in_requested_at = now;
    }
}

/* The next failure then begins a new round. A certificate that is briefly unknown does not count. */
static void forget_turns_if_renewed(const struct world *world)
{
    for (size_t i = 0; i < world->registry_count; i++)
        if (world->registries[i]->renewal_failure.wall_ns != 0 ||
            world_readiness_get_certificate_expiry(world, world->registries[i]) == 0)
            return;
    for (size_t i = 0; i < world->node_count; i++)
        world->nodes[i]->renewal_offered_at = (struct monotime){0};
}

void core_renewal_poll(struct core *core, struct monotime now)
{
    const struct world *world = &core->world;

    for (size_t i = 0; i < world->registry_count; i++) {
        struct world_registry *registry = world->registries[i];
        const struct world_router *router = registry->tracked_router;
        const int64_t expiry_s = world_readiness_get_certificate_expiry(world, registry);
        const int64_t remaining_s = expiry_s - world->wall_ns / NS_PER_S;

        registry->renewal_failure = renewal_report_load(registry->settings.params.name, expiry_s);
        /* Only the Active node renews, once a majority can commit the result. */
        if (expiry_s == 0 || (router && router->status.state != VRRP_ACTIVE) ||
            bundle_publish_is_waiting_for_nodes(world))
            continue;
        if (remaining_s < 0)
            request_for_expired(core, registry, now);
        if (router && world->node_count > 1)
            take_turns(core, registry, remaining_s, now);
    }
    forget_turns_if_renewed(world);
}
