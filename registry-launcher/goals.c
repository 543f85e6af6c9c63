/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/goals.h"

#include <errno.h>
#include <stdlib.h>

#include "base/os/process.h"
#include "registry-launcher/collector.h"

#define PEERS_MAX      8 /* reghad, and people who look */
#define STATE_EVERY_NS (1 * NS_PER_S)

struct peer {
    struct channel_peer *peer; /* NULL: free */
    bool has_wanted;           /* its first set of goals has come */
};

struct registry_goals {
    struct loop *loop;
    struct registry_supervise *supervise;
    struct registry_hooks *hooks;
    struct registry_exec_probes *exec_probes;
    struct registry_collector collector;
    struct channel_server *server;
    struct peer peers[PEERS_MAX];
    struct loop_timer timer;
};

static struct peer *find(struct registry_goals *goals, const struct channel_peer *peer)
{
    for (size_t at = 0; at < PEERS_MAX; at++)
        if (goals->peers[at].peer == peer)
            return &goals->peers[at];
    return NULL;
}

/* A peer that is cut while it is sent to connects again, and gets all of it. */
static void handle_connected(void *owner, struct channel_peer *peer)
{
    struct registry_goals *goals = owner;
    struct peer *known = find(goals, NULL);
    struct process_state state;

    if (known != NULL)
        *known = (struct peer){.peer = peer};
    process_state_read(goals->loop, &state);
    (void)channel_send(peer, &process_state_layout, &state, -1);
    for (size_t at = 0; at < registry_supervise_count(goals->supervise); at++) {
        const struct registry_instance *instance = registry_supervise_at(goals->supervise, at);
        const struct registry_files *files = &instance->files;

        (void)channel_send(peer, &registry_message_status, &instance->status, -1);
        if (files->bundle_fd >= 0)
            (void)channel_send(peer, &registry_message_bundle, &files->captured, files->bundle_fd);
    }
    const struct registry_hook_status *hook = registry_hooks_status(goals->hooks, 0);
    for (size_t at = 0; hook != NULL; hook = registry_hooks_status(goals->hooks, ++at))
        (void)channel_send(peer, &registry_message_hook_status, hook, -1);
}

/* The values of one kind; returns their number. */
static size_t pick(const struct channel_goals *said, const struct wire_layout *layout,
                   const void **values, size_t room)
{
    size_t count = 0;

    for (size_t at = 0; at < said->count && count < room; at++)
        if (said->messages[at].layout == layout)
            values[count++] = said->messages[at].value;
    return count;
}

static void collect(struct registry_goals *goals, const struct channel_message *message,
                    struct monotime now)
{
    const struct registry_collect_goal *goal = message->value;
    struct registry_instance *instance = registry_supervise_find(goals->supervise, goal->name);

    if (instance != NULL && instance->wanted && message->fd >= 0)
        registry_collector_start(&goals->collector, instance, message->fd, now);
}

/* Messages that are not part of the set. */
static void take_message(struct registry_goals *goals, struct channel_message *message,
                         struct monotime now)
{
    const struct registry_bundle *bundle = message->value;
    const struct registry_read_goal *read = message->value;
    struct registry_instance *instance = NULL;

    if (message->layout == &registry_message_collect_goal)
        collect(goals, message, now);
    if (message->layout == &registry_message_bundle)
        instance = registry_supervise_find(goals->supervise, bundle->name);
    if (instance != NULL)
        registry_instance_give(instance, bundle, channel_take_fd(message), now);
    if (message->layout != &registry_message_read_goal)
        return;
    instance = registry_supervise_find(goals->supervise, read->name);
    if (instance != NULL && instance->wanted)
        registry_files_ask(&instance->files, read->serial, now);
}

static void want_programs(struct registry_goals *goals, const struct channel_goals *said,
                          struct monotime now)
{
    const struct registry_hook_goal *hooks[REGISTRY_HOOKS_MAX];
    const struct registry_exec_goal *probes[REGISTRY_EXECS_MAX];
    const size_t hook_count =
        pick(said, &registry_message_hook_goal, (const void **)hooks, REGISTRY_HOOKS_MAX);
    const size_t probe_count =
        pick(said, &registry_message_exec_goal, (const void **)probes, REGISTRY_EXECS_MAX);

    registry_hooks_want(goals->hooks, hooks, hook_count, said->partial, now);
    registry_exec_probes_want(goals->exec_probes, probes, probe_count, said->partial, now);
}

static void handle_wanted(void *owner, struct channel_peer *peer, const struct channel_goals *said,
                          struct monotime now)
{
    struct registry_goals *goals = owner;
    struct peer *known = find(goals, peer);
    const struct registry_goal *wanted[REGISTRY_STATE_FILES_MAX];
    struct registry_supervise_set set = {
        .goals = wanted, .partial = said->partial, .first = known == NULL || !known->has_wanted};

    set.count = pick(said, &registry_message_goal, (const void **)wanted, REGISTRY_STATE_FILES_MAX);
    if (known != NULL)
        known->has_wanted = true;
    registry_supervise_want(goals->supervise, &set, now);
    for (size_t at = 0; at < said->count; at++)
        take_message(goals, &said->messages[at], now);
    want_programs(goals, said, now);
}

static void handle_closed(void *owner, struct channel_peer *peer, struct monotime now)
{
    struct peer *known = find(owner, peer);

    (void)now;
    if (known != NULL)
        *known = (struct peer){.peer = NULL};
}

static void handle_timer(struct loop_timer *timer, struct monotime now)
{
    struct registry_goals *goals = timer->owner;
    struct process_state state;

    process_state_read(goals->loop, &state);
    channel_broadcast(goals->server, &process_state_layout, &state);
    (void)loop_timer_set(goals->loop, timer, monotime_add(now, STATE_EVERY_NS));
}

int registry_goals_open(struct loop *loop, const struct registry_goals_params *params,
                        struct registry_goals **ret_goals, struct err *err)
{
    static const struct wire_layout *const layouts[] = {&registry_message_goal,
                                                        &registry_message_bundle,
                                                        &registry_message_hook_goal,
                                                        &registry_message_exec_goal,
                                                        &registry_message_read_goal,
                                                        &registry_message_collect_goal,
                                                        NULL};
    struct registry_goals *goals = calloc(1, sizeof(*goals));

    if (goals == NULL)
        return err_set(err, ENOMEM, "no memory for the channel");
    goals->loop = loop;
    registry_collector_init(&goals->collector, loop);
    goals->supervise = params->supervise;
    goals->hooks = params->hooks;
    goals->exec_probes = params->exec_probes;
    loop_timer_init(&goals->timer, "state", handle_timer, goals);
    const struct channel_server_params server = {
        .path = params->path,
        .users = {params->user},
        .user_count = 1,
        .group = params->group,
        .goals = layouts,
        .owner = goals,
        .connected = handle_connected,
        .goals_received = handle_wanted,
        .closed = handle_closed,
    };
    const int failed = channel_server_open(loop, &server, &goals->server, err);
    if (failed < 0) {
        free(goals);
        return failed;
    }
    handle_timer(&goals->timer, monotime_now());
    *ret_goals = goals;
    return 0;
}

void registry_goals_close(struct registry_goals *goals)
{
    if (goals == NULL)
        return;
    loop_timer_cancel(goals->loop, &goals->timer);
    channel_server_close(goals->server);
    registry_collector_fini(&goals->collector);
    free(goals);
}

void registry_goals_report(struct registry_goals *goals, const struct wire_layout *layout,
                           const void *value, int fd)
{
    if (fd < 0)
        channel_broadcast(goals->server, layout, value);
    for (size_t at = 0; fd >= 0 && at < PEERS_MAX; at++)
        if (goals->peers[at].peer != NULL)
            (void)channel_send(goals->peers[at].peer, layout, value, fd);
}
