/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <string.h>

#include "base/macro.h"
#include "supervisord/console/fields.h"
#include "supervisord/settings/router_family.h"
#include "vrrp/params.h"

/* How long something that this node waits for may take: a bound, and no measurement. */
struct timer {
    const char *name, *object;
    int64_t span_ns;
    const char *meaning;
};

static void row(struct field_walk *walk, const char *name, const char *object, int64_t span_ns,
                const char *meaning)
{
    const struct timer timer = {name, object, span_ns, meaning};

    field_visit(walk, &timer, 0);
}

/* The Active router's interval once regha-vrrp has learnt it, before that the configured one. */
static int64_t interval_ns(const struct world_router *router)
{
    return router->known ? router->status.advert_interval_ns
                         : router->settings.params.advert_interval_ns;
}

static int64_t skew_ns(const struct world_router *router, int priority)
{
    return vrrp_params_skew_ns(router->settings.params.version, (uint8_t)priority,
                               interval_ns(router));
}

/* The node that waits longest takes over when it is the last one left. */
static int64_t takeover_ns(const struct settings *settings, const struct world_router *router)
{
    int64_t longest_ns = skew_ns(router, router->settings.params.priority);

    for (size_t at = 0; at < settings->node_count; at++) {
        const struct settings_node *node = &settings->nodes[at];
        const int64_t wait_ns =
            node->witness ? 0 : skew_ns(router, *router_family_priority(&router->settings, node));

        longest_ns = MAX(wait_ns, longest_ns);
    }
    return vrrp_params_patience_ns(interval_ns(router)) + longest_ns;
}

static void list_router(struct field_walk *walk, const struct settings *settings,
                        const struct world_router *router)
{
    const struct vrrp_params *params = &router->settings.params;
    const int64_t skew = skew_ns(router, params->priority);
    const int64_t patience_ns = vrrp_params_patience_ns(interval_ns(router));

    row(walk, "advert", params->name, interval_ns(router), "from one advert to the next");
    row(walk, "skew", params->name, skew, "this node's wait after a resignation");
    row(walk, "down", params->name,
        router->known ? router->status.down_interval_ns : patience_ns + skew,
        "without adverts until this node takes over");
    if (params->guard_ns > 0)
        row(walk, "guard", params->name, params->guard_ns,
            "from the last advert until the kernel silences a node that stands still");
    row(walk, "takeover", params->name, takeover_ns(settings, router),
        "from the last advert until the last node that is left takes over");
}

/* One that runs everywhere need not be started. */
static void list_registry(struct field_walk *walk, const struct world_registry *entry)
{
    const struct settings_registry *registry = &entry->settings;
    const bool is_started = registry->mode == RUN_MODE_ACTIVE_STANDBY;

    row(walk, "start", registry->params.name, registry->start_timeout_ns,
        "from its start until a failing probe counts against it");
    row(walk, "drain", registry->params.name, registry->params.drain_ns,
        "from the order to end until it is killed");
    if (entry->follows)
        row(walk, "service", registry->params.name,
            takeover_ns(walk->of.world->settings, entry->follows) +
                (is_started ? registry->start_timeout_ns : 0),
            is_started ? "takeover and start: until it serves, or counts as failed"
                       : "takeover: it runs there already");
}

static void list_probes(struct field_walk *walk, const struct probe_set *probes)
{
    for (size_t at = 0; probes && at < probe_set_count(probes); at++) {
        const struct probe_params *params = &probe_set_state(probes, at)->params;

        row(walk, "judged-down", params->name, probe_schedule_worst_case_ns(params, params->fall),
            "from when it begins to fail until it is down");
        row(walk, "judged-up", params->name, probe_schedule_worst_case_ns(params, params->rise),
            "from when it is well again until it is up");
    }
}

static void list_breaker(struct field_walk *walk, const struct settings_breaker *breaker)
{
    if (breaker->watch_count == 0 || breaker->max_open == 0)
        return;
    row(walk, "breaker-connect", "", breaker->connect_timeout_ns,
        "without a connection until a peer is in doubt");
    row(walk, "breaker-silence", "", breaker->silence_ns,
        "nothing heard of its host until that is silent");
    row(walk, "breaker-answer", "", breaker->answer_timeout_ns,
        "without an answer until it is cut off though its host is heard; longer after slow answers");
}

static void each_timer(struct field_walk *walk)
{
    const struct world *world = walk->of.world;

    for (size_t at = 0; at < world->router_count; at++)
        list_router(walk, world->settings, world->routers[at]);
    for (size_t at = 0; at < world->registry_count; at++)
        list_registry(walk, world->registries[at]);
    list_probes(walk, world->probes);
    list_breaker(walk, &world->settings->breaker);
}

static const struct field fields[] = {
    {"timer", "TIMER", FIELD_IS(NAME, timer, name), .help = "Name of the timer."},
    {"object", "OF", FIELD_IS(TEXT, timer, object),
     .help = "Virtual router, registry or probe that the timer belongs to."},
    {"span_seconds", "AT MOST", FIELD_IS(SPAN, timer, span_ns),
     .help = "Longest time that it takes."},
    {"meaning", "MEANING", FIELD_IS(NAME, timer, meaning), .help = "Meaning of the timer."},
    {.help = NULL},
};

const struct field_table fields_timers = {
    .title = "Timers",
    .command = "show timers",
    .empty = "nothing is waited for",
    .fields = fields,
    .each = each_timer,
};
