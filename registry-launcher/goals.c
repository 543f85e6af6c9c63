/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/goals.h"

#include <errno.h>
#include <stdlib.h>

#include "base/os/process.h"
#include "registry-launcher/collector.h"

#define PEERS_MAX                8 /* Maximum connections: reghad and diagnostic clients. */
#define STATE_REPORT_INTERVAL_NS (1 * NS_PER_S)

struct peer {
    struct channel_peer *peer; /* NULL if the slot is free. */
    bool has_sent_goals;       /* This client has sent its desired state at least once. */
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

static struct peer *find_peer(struct registry_goals *goals, const struct channel_peer *peer)
{
    for (size_t i = 0; i < PEERS_MAX; i++)
        if (goals->peers[i].peer == peer)
            return &goals->peers[i];
    return NULL;
}

/*
 * Sends the complete state to a newly connected client. Send errors are ignored, because a failed
 * send disconnects the client, which gets the state again when it reconnects.
 */
static void handle_connected(void *owner, struct channel_peer *peer)
{
    struct registry_goals *goals = owner;
    struct peer *slot = find_peer(goals, NULL);
    struct process_stats state;

    if (slot != NULL)
        *slot = (struct peer){.peer = peer};
    process_read_stats(goals->loop, &state);
    (void)channel_send(peer, &process_stats_layout, &state, -1);
    for (size_t i = 0; i < registry_supervise_count(goals->supervise); i++) {
        const struct registry_instance *instance = registry_supervise_at(goals->supervise, i);
        const struct registry_capture *capture = &instance->capture;

        (void)channel_send(peer, &registry_message_status, &instance->status, -1);
        if (capture->bundle_fd >= 0)
            (void)channel_send(peer, &registry_message_bundle, &capture->captured_bundle,
                               capture->bundle_fd);
    }
    const struct registry_hook_status *hook = registry_hooks_status(goals->hooks, 0);
    for (size_t i = 0; hook != NULL; hook = registry_hooks_status(goals->hooks, ++i))
        (void)channel_send(peer, &registry_message_hook_status, hook, -1);
}

/* Collects the values of all messages with `layout`. Returns their number. */
static size_t filter_messages(const struct channel_goals *received,
                              const struct wire_layout *layout, const void **values,
                              size_t capacity)
{
    size_t count = 0;

    for (size_t i = 0; i < received->count && count < capacity; i++)
        if (received->messages[i].layout == layout)
            values[count++] = received->messages[i].value;
    return count;
}

static void start_collector(struct registry_goals *goals, const struct channel_message *message,
                            struct monotime now)
{
    const struct registry_collect_goal *goal = message->value;
    struct registry_instance *instance = registry_supervise_find(goals->supervise, goal->name);

    if (instance != NULL && instance->is_configured && message->fd >= 0)
        registry_collector_start(&goals->collector, instance, message->fd, now);
}

/* Handles the one-shot messages, which are not part of the desired state. */
static void handle_one_shot(struct registry_goals *goals, struct channel_message *message,
                            struct monotime now)
{
    const struct registry_bundle *bundle = message->value;
    const struct registry_read_goal *read_goal = message->value;
    struct registry_instance *instance = NULL;

    if (message->layout == &registry_message_collect_goal)
        start_collector(goals, message, now);
    if (message->layout == &registry_message_bundle)
        instance = registry_supervise_find(goals->supervise, bundle->name);
    if (instance != NULL)
        registry_instance_receive_bundle(instance, bundle, channel_take_fd(message), now);
    if (message->layout != &registry_message_read_goal)
        return;
    instance = registry_supervise_find(goals->supervise, read_goal->name);
    if (instance != NULL && instance->is_configured)
        registry_capture_request(&instance->capture, read_goal->serial, now);
}

static void apply_hook_and_probe_goals(struct registry_goals *goals,
                                       const struct channel_goals *received, struct monotime now)
{
    const struct registry_hook_goal *hooks[REGISTRY_HOOKS_MAX];
    const struct registry_exec_goal *probes[REGISTRY_EXECS_MAX];
    const size_t hook_count = filter_messages(received, &registry_message_hook_goal,
                                              (const void **)hooks, REGISTRY_HOOKS_MAX);
    const size_t probe_count = filter_messages(received, &registry_message_exec_goal,
                                               (const void **)probes, REGISTRY_EXECS_MAX);

    registry_hooks_set_goals(goals->hooks, hooks, hook_count, received->is_partial, now);
    registry_exec_probes_set_goals(goals->exec_probes, probes, probe_count, received->is_partial,
                                   now);
}

static void handle_goals(void *owner, struct channel_peer *peer,
                         const struct channel_goals *received, struct monotime now)
{
    struct registry_goals *goals = owner;
    struct peer *slot = find_peer(goals, peer);
    const struct registry_goal *desired_registries[REGISTRY_STATE_FILES_MAX];
    struct registry_supervise_set set = {.goals = desired_registries,
                                         .partial = received->is_partial,
                                         .is_first = slot == NULL || !slot->has_sent_goals};

    set.count = filter_messages(received, &registry_message_goal, (const void **)desired_registries,
                                REGISTRY_STATE_FILES_MAX);
    if (slot != NULL)
        slot->has_sent_goals = true;
    registry_supervise_set_goals(goals->supervise, &set, now);
    for (size_t i = 0; i < received->count; i++)
        handle_one_shot(goals, &received->messages[i], now);
    apply_hook_and_probe_goals(goals, received, now);
}

static void handle_closed(void *owner, struct channel_peer *peer, struct monotime now)
{
    struct peer *slot = find_peer(owner, peer);

    (void)now;
    if (slot != NULL)
        *slot = (struct peer){.peer = NULL};
}

static void handle_timer(struct loop_timer *timer, struct monotime now)
{
    struct registry_goals *goals = timer->owner;
    struct process_stats state;

    process_read_stats(goals->loop, &state);
    channel_broadcast(goals->server, &process_stats_layout, &state);
    (void)loop_timer_set(goals->loop, timer, monotime_add(now, STATE_REPORT_INTERVAL_NS));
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
        .allowed_uids = {params->user},
        .allowed_uid_count = 1,
        .group = params->group,
        .goal_layouts = layouts,
        .owner = goals,
        .on_connected = handle_connected,
        .on_goals_received = handle_goals,
        .on_disconnected = handle_closed,
    };
    const int r = channel_server_open(loop, &server, &goals->server, err);
    if (r < 0) {
        free(goals);
        return r;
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

void registry_goals_broadcast(struct registry_goals *goals, const struct wire_layout *layout,
                              const void *value, int fd)
{
    if (fd < 0)
        channel_broadcast(goals->server, layout, value);
    for (size_t i = 0; fd >= 0 && i < PEERS_MAX; i++)
        if (goals->peers[i].peer != NULL)
            (void)channel_send(goals->peers[i].peer, layout, value, fd);
}
