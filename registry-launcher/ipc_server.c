/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/ipc_server.h"

#include <errno.h>
#include <stdlib.h>

#include "base/os/process.h"
#include "registry-launcher/gc_runner.h"

#define CLIENTS_MAX               8 /* Maximum connections: reghad and diagnostic clients. */
#define PROCESS_STATS_INTERVAL_NS (1 * NS_PER_S)

struct peer {
    struct channel_peer *peer;   /* NULL if the slot is free. */
    bool has_sent_desired_state; /* This client has sent its desired state at least once. */
};

struct registry_ipc_server {
    struct loop *loop;
    struct registry_supervisor *supervisor;
    struct registry_hooks *hooks;
    struct registry_exec_probes *exec_probes;
    struct registry_gc_runner gc_runner, trim_runner;
    struct channel_server *server;
    struct peer clients[CLIENTS_MAX];
    struct loop_timer timer;
};

static struct peer *find_client_slot(struct registry_ipc_server *ipc_server,
                                     const struct channel_peer *peer)
{
    for (size_t i = 0; i < CLIENTS_MAX; i++)
        if (ipc_server->clients[i].peer == peer)
            return &ipc_server->clients[i];
    return NULL;
}

/*
 * Sends the complete state to a newly connected client. Send errors are ignored, because a failed
 * send disconnects the client, which gets the state again when it reconnects.
 */
static void handle_connected(void *owner, struct channel_peer *peer)
{
    struct registry_ipc_server *ipc_server = owner;
    struct peer *client_slot = find_client_slot(ipc_server, NULL);
    struct process_stats stats;

    if (client_slot != NULL)
        *client_slot = (struct peer){.peer = peer};
    process_read_stats(ipc_server->loop, &stats);
    (void)channel_send(peer, &process_stats_layout, &stats, -1);
    for (size_t i = 0; i < ipc_server->supervisor->count; i++) {
        const struct registry_instance *instance = ipc_server->supervisor->instances[i];
        const struct registry_config_capture *capture = &instance->config_capture;

        (void)channel_send(peer, &registry_message_status_layout, &instance->status, -1);
        if (capture->bundle_fd >= 0)
            (void)channel_send(peer, &registry_message_bundle_layout, &capture->captured_bundle,
                               capture->bundle_fd);
    }
    const struct registry_hook_status *hook = registry_hooks_get_status(ipc_server->hooks, 0);
    for (size_t i = 0; hook != NULL; hook = registry_hooks_get_status(ipc_server->hooks, ++i))
        (void)channel_send(peer, &registry_message_hook_status_layout, hook, -1);
}

/* Collects the payloads of all received messages of the type `layout`. Returns their number. */
static size_t collect_messages_of_type(const struct channel_desired_state *received_desired_states,
                                       const struct wire_layout *layout, const void **ret_payloads,
                                       size_t capacity)
{
    size_t count = 0;

    for (size_t i = 0; i < received_desired_states->count && count < capacity; i++)
        if (received_desired_states->messages[i].layout == layout)
            ret_payloads[count++] = received_desired_states->messages[i].value;
    return count;
}

static void handle_gc_request(struct registry_ipc_server *ipc_server,
                              struct channel_message *message, struct monotime now)
{
    struct registry_gc_runner *runner = message->layout == &registry_message_trim_cache_layout
                                            ? &ipc_server->trim_runner
                                            : &ipc_server->gc_runner;
    const struct registry_run_gc_request *request = message->value;

    if (message->fd >= 0)
        registry_gc_runner_start(runner, request->name, channel_take_fd(message), now);
}

/* Handles the one-shot messages, which are not part of the desired state. */
static void handle_one_shot_request(struct registry_ipc_server *ipc_server,
                                    struct channel_message *message, struct monotime now)
{
    const struct registry_bundle_info *bundle = message->value;
    const struct registry_read_config_request *read_request = message->value;
    struct registry_instance *instance = NULL;

    if (message->layout == &registry_message_run_gc_layout ||
        message->layout == &registry_message_trim_cache_layout)
        handle_gc_request(ipc_server, message, now);
    if (message->layout == &registry_message_bundle_layout)
        instance = registry_supervisor_find_instance(ipc_server->supervisor, bundle->name);
    if (instance != NULL)
        registry_instance_receive_bundle(instance, bundle, channel_take_fd(message), now);
    if (message->layout != &registry_message_read_config_layout)
        return;
    instance = registry_supervisor_find_instance(ipc_server->supervisor, read_request->name);
    if (instance != NULL && instance->is_configured)
        registry_config_capture_request(&instance->config_capture, read_request->request_id, now);
}

static void
apply_hook_and_probe_desired_states(struct registry_ipc_server *ipc_server,
                                    const struct channel_desired_state *received_desired_states,
                                    struct monotime now)
{
    const struct registry_hook_desired_state *hooks[REGISTRY_HOOKS_MAX];
    const struct registry_exec_probe_desired_state *probes[REGISTRY_EXEC_PROBES_MAX];
    const size_t hook_count = collect_messages_of_type(received_desired_states,
                                                       &registry_message_hook_desired_state_layout,
                                                       (const void **)hooks, REGISTRY_HOOKS_MAX);
    const size_t probe_count = collect_messages_of_type(
        received_desired_states, &registry_message_exec_probe_desired_state_layout,
        (const void **)probes, REGISTRY_EXEC_PROBES_MAX);

    registry_hooks_set_desired_states(ipc_server->hooks, hooks, hook_count,
                                      received_desired_states->is_partial, now);
    registry_exec_probes_set_desired_states(ipc_server->exec_probes, probes, probe_count,
                                            received_desired_states->is_partial, now);
}

static void handle_desired_state(void *owner, struct channel_peer *peer,
                                 const struct channel_desired_state *received_desired_states,
                                 struct monotime now)
{
    struct registry_ipc_server *ipc_server = owner;
    struct peer *client_slot = find_client_slot(ipc_server, peer);
    const struct registry_desired_state *desired_registries[REGISTRY_INSTANCES_MAX];
    struct registry_supervisor_desired_state_list desired_state_list = {
        .desired_states = desired_registries,
        .is_partial = received_desired_states->is_partial,
        .is_first_since_connect = client_slot == NULL || !client_slot->has_sent_desired_state};

    desired_state_list.count =
        collect_messages_of_type(received_desired_states, &registry_message_desired_state_layout,
                                 (const void **)desired_registries, REGISTRY_INSTANCES_MAX);
    if (client_slot != NULL)
        client_slot->has_sent_desired_state = true;
    registry_supervisor_set_desired_states(ipc_server->supervisor, &desired_state_list, now);
    for (size_t i = 0; i < received_desired_states->count; i++)
        handle_one_shot_request(ipc_server, &received_desired_states->messages[i], now);
    apply_hook_and_probe_desired_states(ipc_server, received_desired_states, now);
}

static void handle_disconnected(void *owner, struct channel_peer *peer, struct monotime now)
{
    struct peer *client_slot = find_client_slot(owner, peer);

    (void)now;
    if (client_slot != NULL)
        *client_slot = (struct peer){.peer = NULL};
}

static void handle_timer(struct loop_timer *timer, struct monotime now)
{
    struct registry_ipc_server *ipc_server = timer->owner;
    struct process_stats stats;

    process_read_stats(ipc_server->loop, &stats);
    channel_broadcast(ipc_server->server, &process_stats_layout, &stats);
    (void)loop_timer_set(ipc_server->loop, timer, monotime_add(now, PROCESS_STATS_INTERVAL_NS));
}

int registry_ipc_server_open(struct loop *loop, const struct registry_ipc_server_params *params,
                             struct registry_ipc_server **ret_ipc_server, struct err *err)
{
    static const struct wire_layout *const accepted_layouts[] = {
        &registry_message_desired_state_layout,
        &registry_message_bundle_layout,
        &registry_message_hook_desired_state_layout,
        &registry_message_exec_probe_desired_state_layout,
        &registry_message_read_config_layout,
        &registry_message_run_gc_layout,
        &registry_message_trim_cache_layout,
        NULL};
    struct registry_ipc_server *ipc_server = calloc(1, sizeof(*ipc_server));

    if (ipc_server == NULL)
        return err_set(err, ENOMEM, "out of memory for the connection to reghad");
    ipc_server->loop = loop;
    registry_gc_runner_init(&ipc_server->gc_runner, loop, params->supervisor);
    registry_gc_runner_init(&ipc_server->trim_runner, loop, params->supervisor);
    ipc_server->supervisor = params->supervisor;
    ipc_server->hooks = params->hooks;
    ipc_server->exec_probes = params->exec_probes;
    loop_timer_init(&ipc_server->timer, "state", handle_timer, ipc_server);
    const struct channel_server_params server = {
        .path = params->socket_path,
        .allowed_uids = {params->allowed_uid},
        .allowed_uid_count = 1,
        .group = params->socket_gid,
        .desired_state_layouts = accepted_layouts,
        .owner = ipc_server,
        .on_connected = handle_connected,
        .on_desired_state_received = handle_desired_state,
        .on_disconnected = handle_disconnected,
    };
    const int r = channel_server_open(loop, &server, &ipc_server->server, err);
    if (r < 0) {
        free(ipc_server);
        return r;
    }
    handle_timer(&ipc_server->timer, monotime_now());
    *ret_ipc_server = ipc_server;
    return 0;
}

void registry_ipc_server_close(struct registry_ipc_server *ipc_server)
{
    if (ipc_server == NULL)
        return;
    loop_timer_cancel(ipc_server->loop, &ipc_server->timer);
    channel_server_close(ipc_server->server);
    registry_gc_runner_fini(&ipc_server->gc_runner);
    registry_gc_runner_fini(&ipc_server->trim_runner);
    free(ipc_server);
}

void registry_ipc_server_broadcast(struct registry_ipc_server *ipc_server,
                                   const struct wire_layout *layout, const void *value, int fd)
{
    if (fd < 0)
        channel_broadcast(ipc_server->server, layout, value);
    for (size_t i = 0; fd >= 0 && i < CLIENTS_MAX; i++)
        if (ipc_server->clients[i].peer != NULL)
            (void)channel_send(ipc_server->clients[i].peer, layout, value, fd);
}
