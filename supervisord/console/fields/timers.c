/* SPDX-License-Identifier: GPL-2.0-or-later */

#include "base/macro.h"
#include "supervisord/console/fields/fields.h"
#include "supervisord/settings/model/router_family.h"
#include "vrrp/params.h"

/* One row of `show timers`: the worst-case length of a delay, computed from the configuration. */
struct timer_row {
    const char *name, *object_name;
    int64_t duration_ns;
    const char *description;
};

static void add_timer_row(struct field_iterator *iterator, const char *name, const char *object,
                          int64_t duration_ns, const char *description)
{
    const struct timer_row row = {name, object, duration_ns, description};

    field_visit_object(iterator, &row, 0);
}

/*
 * Returns the Active router's advert interval once regha-vrrp has reported it, otherwise the
 * configured one.
 */
static int64_t get_advert_interval_ns(const struct world_router *router)
{
    return router->has_vrrp_status ? router->status.advert_interval_ns
                                   : router->settings.params.advert_interval_ns;
}

static int64_t get_skew_time_ns(const struct world_router *router, int priority)
{
    return vrrp_params_skew_ns(router->settings.params.version, (uint8_t)priority,
                               get_advert_interval_ns(router));
}

/*
 * Returns the worst-case time from the last advert until a Backup takes over. The worst case is
 * that only the node with the longest VRRP Skew_Time is left.
 */
static int64_t get_worst_case_takeover_ns(const struct settings *settings,
                                          const struct world_router *router)
{
    int64_t max_skew_ns = get_skew_time_ns(router, router->settings.params.priority);

    for (size_t i = 0; i < settings->node_count; i++) {
        const struct settings_node *node = &settings->nodes[i];
        const int64_t node_skew_ns =
            node->is_witness
                ? 0
                : get_skew_time_ns(router,
                                   *router_family_get_node_priority(&router->settings, node));

        max_skew_ns = MAX(node_skew_ns, max_skew_ns);
    }
    return vrrp_params_min_active_down_ns(get_advert_interval_ns(router)) + max_skew_ns;
}

static void add_router_timer_rows(struct field_iterator *iterator, const struct settings *settings,
                                  const struct world_router *router)
{
    const struct vrrp_params *params = &router->settings.params;
    const int64_t skew_time_ns = get_skew_time_ns(router, params->priority);
    const int64_t timeout_without_skew_ns =
        vrrp_params_min_active_down_ns(get_advert_interval_ns(router));

    add_timer_row(iterator, "advert", params->name, get_advert_interval_ns(router),
                  "interval between VRRP advertisements");
    add_timer_row(iterator, "skew", params->name, skew_time_ns,
                  "this node's takeover delay after an advertisement with priority 0");
    add_timer_row(iterator, "down", params->name,
                  router->has_vrrp_status ? router->status.active_down_interval_ns
                                          : timeout_without_skew_ns + skew_time_ns,
                  "time without advertisements until this node takes over");
    if (params->fencing_timeout_ns > 0)
        add_timer_row(iterator, "guard", params->name, params->fencing_timeout_ns,
                      "time from the last advertisement until a hung node is fenced");
    add_timer_row(iterator, "takeover", params->name, get_worst_case_takeover_ns(settings, router),
                  "time from the last advertisement until the slowest node takes over");
}

/*
 * Adds the timer rows of one registry. Its failover time includes the start timeout only in
 * active-standby mode, because an active-active registry is already running.
 */
static void add_registry_timer_rows(struct field_iterator *iterator,
                                    const struct world_registry *entry)
{
    const struct settings_registry *registry = &entry->settings;
    const bool must_start_at_failover = registry->mode == RUN_MODE_ACTIVE_STANDBY;

    add_timer_row(iterator, "start", registry->params.name, registry->start_timeout_ns,
                  "grace period for failed probes after the registry starts");
    add_timer_row(iterator, "drain", registry->params.name, registry->params.drain_timeout_ns,
                  "time for the registry to exit before it is killed");
    if (entry->tracked_router)
        add_timer_row(
            iterator, "service", registry->params.name,
            get_worst_case_takeover_ns(iterator->ctx.world->settings, entry->tracked_router) +
                (must_start_at_failover ? registry->start_timeout_ns : 0),
            must_start_at_failover
                ? "failover time plus registry start time, until the registry serves or counts "
                  "as failed"
                : "failover time only, because the registry already runs on every node");
}

static void add_probe_timer_rows(struct field_iterator *iterator, const struct probe_set *probes)
{
    for (size_t i = 0; probes && i < probe_set_count(probes); i++) {
        const struct probe_params *params = &probe_set_get_state(probes, i)->params;

        add_timer_row(iterator, "judged-down", params->name,
                      probe_schedule_max_time_for_attempts_ns(params, params->fall),
                      "time from a failure until the probe is marked down");
        add_timer_row(iterator, "judged-up", params->name,
                      probe_schedule_max_time_for_attempts_ns(params, params->rise),
                      "time from a recovery until the probe is marked up");
    }
}

static void add_breaker_timer_rows(struct field_iterator *iterator,
                                   const struct settings_circuit_breaker *breaker)
{
    if (breaker->monitored_peer_count == 0 || breaker->max_blocked_peers == 0)
        return;
    add_timer_row(iterator, "breaker-connect", "", breaker->connect_timeout_ns,
                  "connect timeout after which a storage server is suspected to be down");
    add_timer_row(iterator, "breaker-silence", "", breaker->min_host_unreachable_ns,
                  "time without heartbeats until a storage host counts as unreachable");
    add_timer_row(
        iterator, "breaker-answer", "", breaker->response_timeout_ns,
        "response timeout for a storage server whose host is up; increases after slow responses");
}

static void visit_timer_rows(struct field_iterator *iterator)
{
    const struct world *world = iterator->ctx.world;

    for (size_t i = 0; i < world->router_count; i++)
        add_router_timer_rows(iterator, world->settings, world->routers[i]);
    for (size_t i = 0; i < world->registry_count; i++)
        add_registry_timer_rows(iterator, world->registries[i]);
    add_probe_timer_rows(iterator, world->probes);
    add_breaker_timer_rows(iterator, &world->settings->breaker);
}

static const struct field timer_fields[] = {
    {"timer", "TIMER", FIELD_FROM_MEMBER(STRING, timer_row, name), .help = "Name of the timer."},
    {"object", "OBJECT", FIELD_FROM_MEMBER(OPTIONAL_STRING, timer_row, object_name),
     .help = "Virtual router, registry or probe that the timer belongs to."},
    {"span_seconds", "AT MOST", FIELD_FROM_MEMBER(DURATION, timer_row, duration_ns),
     .help = "Upper bound of the duration."},
    {"meaning", "MEANING", FIELD_FROM_MEMBER(STRING, timer_row, description),
     .help = "Meaning of the timer."},
    {.help = NULL},
};

const struct field_table timer_field_table = {
    .title = "Timers",
    .show_command = "show timers",
    .empty_message = "no timers are configured",
    .fields = timer_fields,
    .for_each_object = visit_timer_rows,
};
