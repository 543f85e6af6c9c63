/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <string.h>

#include "base/duration.h"
#include "supervisord/commands/command_table.h"
#include "supervisord/world/world_ready.h"

/* A client that went away without a word keeps its connection for so long. */
#define LONGEST_NS (600 * NS_PER_S)

/* How the object of a condition is now, in a word; NULL: there is none of that name. */
typedef const char *look(const struct world *world, const char *name, bool *ret_so);

/* One of both families is so if each of the two is. */
static const char *look_router(const struct world *world, const char *name, enum vrrp_state state,
                               bool *ret_so)
{
    const char *now = NULL;

    *ret_so = true;
    for (size_t at = 0; at < world->router_count; at++) {
        const struct world_router *router = world->routers[at];

        if (strcmp(router->settings.params.name, name) != 0 || !*ret_so)
            continue;
        now = router->known ? vrrp_message_state_name(router->status.state) : "unknown";
        *ret_so = router->known && router->status.state == state;
    }
    return now;
}

static const char *look_active(const struct world *world, const char *name, bool *ret_so)
{
    return look_router(world, name, VRRP_ACTIVE, ret_so);
}

static const char *look_backup(const struct world *world, const char *name, bool *ret_so)
{
    return look_router(world, name, VRRP_BACKUP, ret_so);
}

static const char *look_ready(const struct world *world, const char *name, bool *ret_so)
{
    const struct world_registry *registry = world_find_registry(world, name);

    if (!registry)
        return NULL;
    *ret_so =
        registry->known && world_ready_is_alive(registry) && world_ready_serves(world, registry);
    return registry->known ? registry_message_state_name(registry->status.state) : "unknown";
}

static const char *look_up(const struct world *world, const char *name, bool *ret_so)
{
    const struct probe_state *probe = world->probes ? probe_set_find(world->probes, name) : NULL;

    *ret_so = probe && probe->health == PROBE_UP;
    return probe ? world_ready_health(world, probe) : NULL;
}

static const char *look_heard(const struct world *world, const char *name, bool *ret_so)
{
    const struct world_node *node = world_find_node(world, name);

    *ret_so = node && (node->self || node->reachable);
    return node ? "silent" : NULL;
}

static const struct condition {
    const char *word, *kind, *show;
    look *look;
} conditions[] = {
    {"active", "virtual router", "routers", look_active},
    {"backup", "virtual router", "routers", look_backup},
    {"ready", "registry", "registries", look_ready},
    {"up", "probe", "probes", look_up},
    {"heard", "node", "nodes", look_heard},
    {NULL, NULL, NULL, NULL},
};

static int is_so(struct command_call *call)
{
    const char *const word = call->arguments[1], *const name = call->arguments[2];
    const struct condition *condition = conditions;
    char span[WORDS_SPAN_BYTES];
    bool so = false;

    while (condition->word && strcmp(condition->word, word) != 0)
        condition++;
    if (!condition->word)
        return command_call_end(call, WORLD_USAGE,
                                "\"%.40s\" is none of active, backup, ready, up, heard", word);
    const char *now = condition->look(&call->desk->core->world, name, &so);
    if (!now)
        return command_call_end(call, WORLD_USAGE, "there is no %s \"%s\"; see show %s",
                                condition->kind, name, condition->show);
    if (so)
        return command_call_end(call, WORLD_DONE, "%s %s is %s after %s", condition->kind, name,
                                word, command_call_span(call, span));
    snprintf(call->wait.sentence, sizeof(call->wait.sentence), "%s %.40s is %s, not %s",
             condition->kind, name, now, word);
    return COMMAND_WAITS;
}

int command_condition_wait(struct command_call *call)
{
    const char *const delay = call->arguments[0];
    int64_t delay_ns = 0;

    if (duration_parse(delay, &delay_ns) < 0 || delay_ns < 0 || delay_ns > LONGEST_NS)
        return command_call_end(call, WORLD_USAGE,
                                "\"%.40s\" is no span up to 10m; write it as in 30s", delay);
    (void)command_call_wait(call, is_so, delay_ns, "%s", "");
    return is_so(call);
}
