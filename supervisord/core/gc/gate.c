/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/gc/gate.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "supervisord/core/gc/marker.h"
#include "supervisord/core/gc/precondition.h"
#include "supervisord/core/state/launcher.h"
#include "supervisord/world/journal.h"
#include "supervisord/world/ready.h"

#define POLL_INTERVAL_NS (10 * NS_PER_MS)
/*
 * Delay between blocking new connections and stopping the registry. An exiting registry drops
 * connections whose first request it has not read yet.
 */
#define FIRST_REQUEST_GRACE_NS (100 * NS_PER_MS)
/*
 * Maximum wait for the registry to become ready after a pause. The limit is needed because the SYN
 * hold may also block the readiness probe.
 */
#define RESUME_TIMEOUT_NS (2 * NS_PER_S)

enum state {
    GC_GATE_REGISTRY_RUNNING,
    GC_GATE_HOLDING_SYNS,
    GC_GATE_REGISTRY_STOPPING,
    GC_GATE_REGISTRY_PAUSED,
    GC_GATE_REGISTRY_RESUMING
};

struct gc_gate {
    struct core *core;
    enum state state;
    struct monotime state_since;
    struct gc_request order; /* The collector's request that started the pause. */
    /* The pause was restored from the marker file; this reghad has not seen the registry stop. */
    bool is_restored;
    /* Token of the last resume request, which may arrive before the matching pause request. */
    uint64_t resumed_token;
    /* When regha-net confirmed that it drops new SYNs; 0 until then. */
    struct monotime hold_confirmed_at;
    /* Serial number of the status query to regha-launcher; 0 if no query was sent yet. */
    uint32_t query_serial;
    uint32_t exit_count_before_pause; /* The registry's exit count before the pause. */
    /* The requester that waits for a reply; its `on_reply` is NULL if nobody waits. */
    struct gc_gate_client client;
    struct gc_marker marker;
    struct loop_timer timer;
};

static bool is_pause_in_effect(const struct gc_gate *gate)
{
    return gate->state != GC_GATE_REGISTRY_RUNNING && gate->state != GC_GATE_REGISTRY_RESUMING;
}

static void enter_state(struct gc_gate *gate, enum state state, struct monotime now)
{
    struct world_gc_pause *gc_pause = &gate->core->world.gc_pause;

    gate->state = state;
    gate->state_since = now;
    memcpy(gc_pause->registry_name, gate->order.registry, sizeof(gc_pause->registry_name));
    if (state == GC_GATE_REGISTRY_STOPPING || state == GC_GATE_REGISTRY_PAUSED)
        gc_pause->effects =
            gate->order.readonly ? WORLD_GC_READONLY : WORLD_GC_SYNS_HELD | WORLD_GC_STOPPED;
    else
        gc_pause->effects = state == GC_GATE_REGISTRY_RUNNING ? 0 : WORLD_GC_SYNS_HELD;
    gate->core->is_dirty = true;
}

static void reply_to_client(struct gc_gate *gate, const char *refusal)
{
    const struct gc_gate_client client = gate->client;

    gate->client.on_reply = NULL;
    if (client.on_reply)
        client.on_reply(client.owner, client.call_id, refusal);
}

static void resume_registry(struct gc_gate *gate, const char *refusal, struct monotime now)
{
    enter_state(gate, gate->order.readonly ? GC_GATE_REGISTRY_RUNNING : GC_GATE_REGISTRY_RESUMING,
                now);
    gc_marker_set(&gate->marker, NULL, now);
    reply_to_client(gate, refusal);
}

static void handle_deadline(struct gc_gate *gate, struct monotime now)
{
    const struct journal_entry entry = {WORLD_EVENT_GC, LOG_LEVEL_WARNING, gate->order.registry,
                                        "closed", "open"};
    const char *reason = gate->state == GC_GATE_HOLDING_SYNS
                             ? "new connections could not be held in time"
                         : gate->state == GC_GATE_REGISTRY_STOPPING
                             ? "the registry did not finish its requests in time"
                             : "the close has reached its deadline";

    journal_add(&gate->core->world, now, &entry, "%s", reason);
    resume_registry(gate, reason, now);
}

static uint32_t count_exits(const struct registry_status *status)
{
    uint32_t count = 0;

    for (size_t cause = 0; cause < REGISTRY_EXIT_CAUSE_COUNT; cause++)
        count += status->exit_counts[cause];
    return count;
}

static bool is_registry_unable_to_write(const struct gc_gate *gate,
                                        const struct world_registry *registry)
{
    const struct registry_status *status = &registry->status;

    return registry->is_reported && status->draining_pid == 0 &&
           ((status->state == REGISTRY_STOPPED && status->pid == 0) ||
            (gate->order.readonly && status->readonly));
}

static void step_holding(struct gc_gate *gate, struct monotime now)
{
    const struct syn_hold_state *holds = &gate->core->syn_hold;

    if (gate->hold_confirmed_at.ns == 0 && holds->status.is_installed &&
        holds->confirmed_goal_at.ns >= gate->state_since.ns)
        gate->hold_confirmed_at = now;
    if (gate->hold_confirmed_at.ns != 0 &&
        monotime_since(gate->hold_confirmed_at, now) >= FIRST_REQUEST_GRACE_NS)
        enter_state(gate, GC_GATE_REGISTRY_STOPPING, now);
}

/*
 * Enters the paused state once the registry can no longer write. An old launcher status could miss
 * a registry start that is in progress. A query is therefore sent after the stop request: the
 * launcher handles messages in order, so its answer is current.
 */
static void step_stopping(struct gc_gate *gate, struct world_registry *registry,
                          struct monotime now)
{
    const struct registry_status *status = &registry->status;
    const bool is_goal_sent =
        registry->is_goal_sent &&
        (gate->order.readonly ? registry->last_goal.readonly : !registry->last_goal.should_run);
    struct err err;

    if (is_goal_sent && gate->query_serial == 0 &&
        launcher_request_file_reread(gate->core, registry, &gate->query_serial, &err) < 0) {
        resume_registry(gate, err.text, now);
        return;
    }
    if (gate->query_serial == 0 || status->config_read_serial < gate->query_serial ||
        !is_registry_unable_to_write(gate, registry))
        return;
    if (!gate->order.readonly && count_exits(status) != gate->exit_count_before_pause &&
        (status->cause != REGISTRY_EXIT_STOP_REQUESTED || status->code != 0)) {
        resume_registry(gate, "the registry did not end in good order, so a write may be under way",
                        now);
        return;
    }
    enter_state(gate, GC_GATE_REGISTRY_PAUSED, now);
    reply_to_client(gate, "");
}

/*
 * Replies to a request to extend the pause (GC_REQUEST_EXTEND) once the marker file is on disk or
 * writing it has failed.
 */
static void step_paused(struct gc_gate *gate)
{
    struct err err = {""};

    if (gate->marker.error != 0)
        (void)err_set(&err, gate->marker.error, "the close cannot be noted in %s: %s",
                      gate->marker.dir, strerror(gate->marker.error));
    if (gate->marker.error != 0 || gc_marker_is_written(&gate->marker))
        reply_to_client(gate, err.text);
}

static bool has_resumed(const struct gc_gate *gate, const struct world_registry *registry,
                        struct monotime now)
{
    if (!registry || monotime_since(gate->state_since, now) >= RESUME_TIMEOUT_NS)
        return true;
    if (gate->core->is_dirty)
        return false; /* An evaluation is pending, so `should_run` is out of date. */
    return !registry->should_run ||
           (world_ready_is_alive(registry) && world_ready_serves(&gate->core->world, registry));
}

void gc_gate_step(struct gc_gate *gate, struct monotime now)
{
    struct world *world = &gate->core->world;
    struct world_registry *registry = world_find_registry(world, gate->order.registry);

    if (is_pause_in_effect(gate) && monotime_reached(world->gc_pause.until, now))
        handle_deadline(gate, now);
    else if (gate->state == GC_GATE_HOLDING_SYNS)
        step_holding(gate, now);
    else if (gate->state == GC_GATE_REGISTRY_STOPPING && registry)
        step_stopping(gate, registry, now);
    else if (gate->state == GC_GATE_REGISTRY_PAUSED)
        step_paused(gate);
    else if (gate->state == GC_GATE_REGISTRY_RESUMING && has_resumed(gate, registry, now))
        enter_state(gate, GC_GATE_REGISTRY_RUNNING, now);
    if (gate->state != GC_GATE_REGISTRY_RUNNING)
        (void)loop_timer_set(gate->core->loop, &gate->timer,
                             gate->state == GC_GATE_REGISTRY_PAUSED && !gate->client.on_reply
                                 ? world->gc_pause.until
                                 : monotime_add(now, POLL_INTERVAL_NS));
}

static void handle_timer(struct loop_timer *timer, struct monotime now)
{
    gc_gate_step(timer->owner, now);
}

/* Handling the garbage collector's pause, extend and resume requests. */

static int handle_pause_order(struct gc_gate *gate, const struct gc_request *order,
                              struct monotime now, struct err *err)
{
    struct world *world = &gate->core->world;
    const struct world_registry *registry = world_find_registry(world, order->registry);

    if (is_pause_in_effect(gate))
        return err_set(err, EBUSY, "an earlier close for gc has not ended; see show gc there");
    if (order->pause_id == 0 || order->pause_id == gate->resumed_token ||
        order->pause_id == gate->order.pause_id)
        return err_set(err, EALREADY, "that close is over");
    if (registry->status.draining_pid != 0)
        return err_set(err, EBUSY, "a former process of the registry still serves a request");
    gate->order = *order;
    gate->is_restored = false;
    gate->hold_confirmed_at = (struct monotime){0};
    gate->query_serial = 0;
    gate->exit_count_before_pause = count_exits(&registry->status);
    world->gc_pause.until = monotime_add(now, order->duration_ns);
    enter_state(gate, order->readonly ? GC_GATE_REGISTRY_STOPPING : GC_GATE_HOLDING_SYNS, now);
    return 0;
}

static int handle_extend_order(struct gc_gate *gate, const struct gc_request *order,
                               struct monotime now, struct err *err)
{
    struct world *world = &gate->core->world;

    if (gate->state != GC_GATE_REGISTRY_PAUSED || gate->is_restored || gate->client.on_reply ||
        order->pause_id != gate->order.pause_id ||
        !is_registry_unable_to_write(gate, world_find_registry(world, order->registry)))
        return err_set(err, ESTALE, "it has not stayed closed");
    world->gc_pause.until = monotime_add(now, order->duration_ns);
    gc_marker_set(&gate->marker, order, now);
    return 0;
}

void gc_gate_handle_order(struct gc_gate *gate, const struct gc_request *order,
                          struct gc_gate_client client, struct monotime now)
{
    struct err err = {""};
    int r = order->kind == GC_REQUEST_RESUME ? 0 : gc_precondition_check(gate->core, order, &err);

    if (r == 0 && order->kind == GC_REQUEST_PAUSE)
        r = handle_pause_order(gate, order, now, &err);
    if (r == 0 && order->kind == GC_REQUEST_EXTEND)
        r = handle_extend_order(gate, order, now, &err);
    if (order->kind == GC_REQUEST_RESUME) {
        gate->resumed_token = order->pause_id;
        if (is_pause_in_effect(gate) && order->pause_id == gate->order.pause_id)
            resume_registry(gate, "the collector gave the close up", now);
    }
    if (r < 0 || order->kind == GC_REQUEST_CHECK || order->kind == GC_REQUEST_RESUME)
        client.on_reply(client.owner, client.call_id, err.text);
    else
        gate->client = client;
    gc_gate_step(gate, now);
}

static void reply_to_node(void *owner, uint64_t call, const char *refusal)
{
    const struct core *core = owner;

    request_transport_send_reply(core->requests, call,
                                 refusal[0] ? WORLD_RESULT_FAILED : WORLD_RESULT_DONE,
                                 (const uint8_t *)refusal, strlen(refusal));
}

static void handle_remote_order(void *owner, const struct incoming_request *call,
                                struct monotime now)
{
    struct gc_gate *gate = owner;
    struct gc_request order;

    if (wire_decode(&gc_message_request, call->body, call->body_bytes, &order, sizeof(order)) < 0)
        reply_to_node(gate->core, call->call_id, "the order is not understood");
    else
        gc_gate_handle_order(
            gate, &order, (struct gc_gate_client){reply_to_node, gate->core, call->call_id}, now);
}

struct gc_gate *gc_gate_new(struct core *core, const char *dir, struct monotime now)
{
    struct gc_gate *gate = calloc(1, sizeof(*gate));

    if (!gate)
        return NULL;
    gate->core = core;
    core->request_handlers[REQUEST_TYPE_GC] =
        (struct core_request_handler){handle_remote_order, gate};
    loop_timer_init(&gate->timer, "close for gc", handle_timer, gate);
    gc_marker_init(&gate->marker, core->loop, dir);
    if (gate->marker.written_order.pause_id != 0) {
        gate->order = gate->marker.written_order;
        gate->is_restored = true;
        core->world.gc_pause.until = monotime_add(now, gate->order.duration_ns);
        enter_state(gate, GC_GATE_REGISTRY_PAUSED, now);
        gc_gate_step(gate, now);
    }
    return gate;
}

void gc_gate_free(struct gc_gate *gate)
{
    if (!gate)
        return;
    reply_to_client(gate, "reghad ends");
    gate->core->request_handlers[REQUEST_TYPE_GC].handle = NULL;
    loop_timer_cancel(gate->core->loop, &gate->timer);
    gc_marker_fini(&gate->marker);
    free(gate);
}
