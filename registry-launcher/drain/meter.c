/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/drain/meter.h"

#include <string.h>

#include "base/macro.h"
#include "base/net/tcp_sockets.h"
#include "registry-launcher/port/listen.h"
#include "registry-launcher/spawn/allowlist.h"

#define MEASUREMENT_INTERVAL_MIN_NS (500 * NS_PER_MS)
#define MEASUREMENT_TIMEOUT_NS      (5 * NS_PER_S)
/* A commit is a series of requests to the storage, and a measurement can fall between two. */
#define STORAGE_REQUEST_GAP_MS 3000

/* The helper's reply for one slot. It has only integers, so any bytes are a valid value. */
struct slot_reply {
    uint32_t is_known, awaits_storage, client_count, idle_ms;
};

struct measurement {
    const struct registry_drain_meter *meter;
    struct tcp_socket_set sockets[REGISTRY_SLOT_COUNT];
    struct slot_reply replies[REGISTRY_SLOT_COUNT];
};

static void count_socket(void *owner, const struct tcp_socket *socket)
{
    struct measurement *measurement = owner;
    const struct registry_drain_meter *meter = measurement->meter;
    const bool is_client = socket->local_port == meter->port;

    for (size_t slot = 0; slot < REGISTRY_SLOT_COUNT; slot++) {
        struct slot_reply *reply = &measurement->replies[slot];

        if (!(is_client && meter->is_only_process) &&
            !tcp_sockets_set_contains(&measurement->sockets[slot], socket->inode))
            continue;
        if (is_client) {
            reply->client_count++;
            reply->idle_ms = MIN(reply->idle_ms, socket->statistics.idle_ms);
        } else if (socket->local_port != meter->debug_port) {
            reply->awaits_storage |= socket->statistics.awaits_response ||
                                     socket->statistics.idle_ms < STORAGE_REQUEST_GAP_MS;
        }
    }
}

static void measure_in_child(const void *argument, int socket)
{
    const struct registry_drain_meter *meter = argument;
    struct measurement measurement = {.meter = meter};

    for (size_t slot = 0; slot < REGISTRY_SLOT_COUNT; slot++) {
        const pid_t pid = meter->pids[slot];
        const bool has_sockets =
            pid != 0 && tcp_sockets_read_set(pid, &measurement.sockets[slot]) == 0;

        measurement.replies[slot] = (struct slot_reply){
            .is_known = has_sockets || meter->is_only_process, .idle_ms = UINT32_MAX};
    }
    if (tcp_sockets_for_each(TCP_SOCKETS_CONNECTED, count_socket, &measurement) == 0)
        registry_helper_process_send_reply(socket, measurement.replies, sizeof(measurement.replies),
                                           -1);
    for (size_t slot = 0; slot < REGISTRY_SLOT_COUNT; slot++)
        tcp_sockets_free_set(&measurement.sockets[slot]);
}

static void handle_reply(void *owner, struct registry_helper_process_reply *reply,
                         struct monotime now)
{
    const struct registry_drain_meter *meter = owner;
    struct slot_reply replies[REGISTRY_SLOT_COUNT];

    if (reply->error_message != NULL || reply->length_bytes != sizeof(replies))
        return;
    memcpy(replies, reply->bytes, sizeof(replies));
    for (uint8_t slot = 0; slot < REGISTRY_SLOT_COUNT; slot++) {
        /* The connections of a container with a network of its own are not visible here. */
        const bool may_be_hidden = meter->is_container && replies[slot].client_count == 0;
        const struct registry_drain_activity activity = {
            .is_known = replies[slot].is_known != 0 && !may_be_hidden,
            .awaits_storage = replies[slot].awaits_storage != 0,
            .client_count = replies[slot].client_count,
            .idle_ns = replies[slot].idle_ms * NS_PER_MS};

        if (meter->pids[slot] != 0)
            meter->on_measured(meter->owner, slot, meter->pids[slot], &activity, now);
    }
}

void registry_drain_meter_init(struct registry_drain_meter *meter, struct loop *loop, void *owner)
{
    *meter = (struct registry_drain_meter){.owner = owner};
    registry_helper_process_init(&meter->helper, loop, "registry-drain", meter);
    meter->helper.on_done = handle_reply;
}

void registry_drain_meter_start(struct registry_drain_meter *meter,
                                const struct registry_launcher_context *context,
                                const struct registry_params *params,
                                const pid_t pids[REGISTRY_SLOT_COUNT], struct monotime now)
{
    struct registry_listen_address address;
    struct registry_allowlist_entry entry;
    const struct registry_helper_process_job job = {entry.user, measure_in_child, meter, NULL};
    struct err ignored_err;

    if (registry_helper_process_is_busy(&meter->helper) ||
        !monotime_is_deadline_reached(meter->next_start_at, now) ||
        !registry_listen_parse(params->listen_address, &address) ||
        registry_allowlist_lookup(context->allowlist_path, params->name, NULL, &entry,
                                  &ignored_err) < 0)
        return;
    meter->next_start_at = monotime_add(now, MEASUREMENT_INTERVAL_MIN_NS);
    memcpy(meter->pids, pids, sizeof(meter->pids));
    meter->port = address.port;
    meter->debug_port = registry_listen_parse(params->debug_address, &address) ? address.port : 0;
    meter->is_container = registry_params_is_container_engine(params->argv);
    meter->is_only_process = meter->is_container || !params->supports_overlapping_restart;
    (void)registry_helper_process_start(&meter->helper, &job, MEASUREMENT_TIMEOUT_NS, now,
                                        &ignored_err);
}
