/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/gc/pause_fsm.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "supervisord/core/gc/pause_marker.h"
#include "supervisord/core/gc/precondition.h"
#include "supervisord/core/state/launcher.h"
#include "supervisord/world/journal.h"
#include "supervisord/world/readiness.h"

#define POLL_INTERVAL_NS (10 * NS_PER_MS)
/*
 * Delay between blocking new connections and stopping the registry. An exiting registry drops
 * connections whose first request it has not read yet.
 */
#define REGISTRY_STOP_DELAY_AFTER_SYN_DROP_NS (100 * NS_PER_MS)
/*
 * Maximum wait for the registry to become ready after a pause. The limit is needed because new
 * connections are still being delayed, which may also block the readiness probe.
 */
#define REGISTRY_RESUME_TIMEOUT_NS (2 * NS_PER_S)

enum state {
    GC_PAUSE_FSM_REGISTRY_RUNNING,
    GC_PAUSE_FSM_DROPPING_SYNS,
    GC_PAUSE_FSM_REGISTRY_STOPPING,
    GC_PAUSE_FSM_REGISTRY_PAUSED,
    GC_PAUSE_FSM_REGISTRY_RESUMING,
    GC_PAUSE_FSM_AWAITING_RECOVERY
};

struct gc_pause_fsm {
    struct core *core;
    enum state state;
    struct monotime state_entered_at;
    /* The collector's request that started the pause, with the `kind` of its last extension. */
    struct gc_request pause_request;
    /* The pause comes from the marker file or a peer; this reghad has not seen the registry stop. */
    bool is_restored;
    /*
     * Pause ID in the last resume request. It is kept because a resume request may arrive before
     * the matching pause request.
     */
    uint64_t last_resumed_pause_id;
    /* When regha-net confirmed that it drops new SYNs; 0 until then. */
    struct monotime syn_drop_confirmed_at;
    /* Serial number of the status query to regha-launcher; 0 if no query was sent yet. */
    uint32_t launcher_query_serial;
    /* How often the registry process had exited before the pause. */
    uint32_t exit_count_before_pause;
    /* The requester that waits for a reply; its `on_reply` is NULL if nobody waits. */
    struct gc_pause_fsm_requester requester;
    struct gc_pause_marker marker_file;
    struct loop_timer timer;
};

static bool is_pause_in_effect(const struct gc_pause_fsm *fsm)
{
    return fsm->state != GC_PAUSE_FSM_REGISTRY_RUNNING &&
           fsm->state != GC_PAUSE_FSM_REGISTRY_RESUMING;
}

static void publish_unrecovered_pause(const struct gc_pause_fsm *fsm)
{
    const struct gc_request *request = &fsm->pause_request;
    struct peer_status_gc_pause *pause = &fsm->core->world.gc_pause.unrecovered;

    *pause = (struct peer_status_gc_pause){.pause_id = 0};
    if (!is_pause_in_effect(fsm) || request->kind != GC_REQUEST_EXTEND_PAUSE_UNTIL_RECOVERED)
        return;
    pause->pause_id = request->pause_id;
    pause->registry_name_hash = peer_status_hash_name(request->registry);
    if (fsm->state != GC_PAUSE_FSM_AWAITING_RECOVERY)
        pause->duration_ms = (uint32_t)(request->duration_ns / NS_PER_MS);
}

static void enter_state(struct gc_pause_fsm *fsm, enum state state, struct monotime now)
{
    struct world_gc_pause *gc_pause = &fsm->core->world.gc_pause;

    fsm->state = state;
    fsm->state_entered_at = now;
    memcpy(gc_pause->registry_name, fsm->pause_request.registry, sizeof(gc_pause->registry_name));
    gc_pause->interrupted_pause_id =
        state == GC_PAUSE_FSM_AWAITING_RECOVERY ? fsm->pause_request.pause_id : 0;
    gc_pause->recovery_error[0] = '\0';
    if (state == GC_PAUSE_FSM_AWAITING_RECOVERY)
        gc_pause->effect_mask = WORLD_GC_PAUSE_MAKES_READONLY;
    else if (state == GC_PAUSE_FSM_REGISTRY_STOPPING || state == GC_PAUSE_FSM_REGISTRY_PAUSED)
        gc_pause->effect_mask = fsm->pause_request.readonly
                                    ? WORLD_GC_PAUSE_MAKES_READONLY
                                    : WORLD_GC_PAUSE_DELAYS_SYNS | WORLD_GC_PAUSE_STOPS_REGISTRY;
    else
        gc_pause->effect_mask =
            state == GC_PAUSE_FSM_REGISTRY_RUNNING ? 0 : WORLD_GC_PAUSE_DELAYS_SYNS;
    publish_unrecovered_pause(fsm);
    fsm->core->needs_reconcile = true;
}

static void reply_to_requester(struct gc_pause_fsm *fsm, const char *error_text)
{
    const struct gc_pause_fsm_requester requester = fsm->requester;

    fsm->requester.on_reply = NULL;
    if (requester.on_reply)
        requester.on_reply(requester.owner, requester.call_id, error_text);
}

static void resume_registry(struct gc_pause_fsm *fsm, const char *error_text, struct monotime now)
{
    enter_state(fsm,
                fsm->pause_request.readonly || fsm->state == GC_PAUSE_FSM_AWAITING_RECOVERY
                    ? GC_PAUSE_FSM_REGISTRY_RUNNING
                    : GC_PAUSE_FSM_REGISTRY_RESUMING,
                now);
    gc_pause_marker_update(&fsm->marker_file, NULL, now);
    reply_to_requester(fsm, error_text);
}

static void handle_pause_deadline(struct gc_pause_fsm *fsm, struct monotime now)
{
    const struct journal_entry entry = {WORLD_EVENT_GC, LOG_LEVEL_WARNING,
                                        fsm->pause_request.registry, "closed", "open"};
    const char *reason = fsm->state == GC_PAUSE_FSM_DROPPING_SYNS
                             ? "timed out while holding back new connections for the gc pause"
                         : fsm->state == GC_PAUSE_FSM_REGISTRY_STOPPING
                             ? "the registry did not finish its requests in time"
                             : "the gc pause reached its time limit";

    journal_add(&fsm->core->world, now, &entry, "%s", reason);
    resume_registry(fsm, reason, now);
}

static void await_recovery(struct gc_pause_fsm *fsm, struct monotime now)
{
    static const char reason[] = "the gc pause was interrupted, so its deletions must be repeated";
    const struct journal_entry entry = {WORLD_EVENT_GC, LOG_LEVEL_WARNING,
                                        fsm->pause_request.registry, "closed", "read-only"};

    journal_add(&fsm->core->world, now, &entry, "%s", reason);
    enter_state(fsm, GC_PAUSE_FSM_AWAITING_RECOVERY, now);
    reply_to_requester(fsm, reason);
}

void gc_pause_fsm_finish_recovery(struct gc_pause_fsm *fsm, uint64_t pause_id, struct monotime now)
{
    const struct journal_entry entry = {WORLD_EVENT_GC, LOG_LEVEL_INFO, fsm->pause_request.registry,
                                        "read-only", "open"};

    if (fsm->state != GC_PAUSE_FSM_AWAITING_RECOVERY || pause_id != fsm->pause_request.pause_id)
        return;
    journal_add(&fsm->core->world, now, &entry, "%s", "the interrupted deletions are complete");
    resume_registry(fsm, "", now);
}

static uint32_t count_registry_exits(const struct registry_status *status)
{
    uint32_t count = 0;

    for (size_t cause = 0; cause < REGISTRY_EXIT_CAUSE_COUNT; cause++)
        count += status->exit_counts[cause];
    return count;
}

static bool is_registry_unable_to_write(const struct gc_pause_fsm *fsm,
                                        const struct world_registry *registry)
{
    const struct registry_status *status = &registry->status;

    return registry->has_launcher_status && status->draining_pid == 0 &&
           ((status->state == REGISTRY_STOPPED && status->pid == 0) ||
            (fsm->pause_request.readonly && status->readonly));
}

static void stop_registry_once_syns_are_dropped(struct gc_pause_fsm *fsm, struct monotime now)
{
    const struct syn_hold_state *syn_hold = &fsm->core->syn_hold;

    if (fsm->syn_drop_confirmed_at.ns == 0 && syn_hold->status.is_installed &&
        syn_hold->answered_request_sent_at.ns >= fsm->state_entered_at.ns)
        fsm->syn_drop_confirmed_at = now;
    if (fsm->syn_drop_confirmed_at.ns != 0 &&
        monotime_since(fsm->syn_drop_confirmed_at, now) >= REGISTRY_STOP_DELAY_AFTER_SYN_DROP_NS)
        enter_state(fsm, GC_PAUSE_FSM_REGISTRY_STOPPING, now);
}

/*
 * Enters the paused state once the registry can no longer write. The launcher's last status might
 * predate a start of the registry, so a new status is requested after the stop request. The
 * launcher handles messages in order, so that status reflects the stop request.
 */
static void enter_pause_once_writes_have_stopped(struct gc_pause_fsm *fsm,
                                                 struct world_registry *registry,
                                                 struct monotime now)
{
    const struct registry_status *status = &registry->status;
    const bool is_stop_request_sent =
        registry->is_desired_state_sent &&
        (fsm->pause_request.readonly ? registry->last_desired_state.readonly
                                     : !registry->last_desired_state.should_run);
    struct err err;

    if (is_stop_request_sent && fsm->launcher_query_serial == 0 &&
        launcher_request_config_reread(fsm->core, registry, &fsm->launcher_query_serial, &err) <
            0) {
        resume_registry(fsm, err.text, now);
        return;
    }
    if (fsm->launcher_query_serial == 0 ||
        status->config_read_request_id < fsm->launcher_query_serial ||
        !is_registry_unable_to_write(fsm, registry))
        return;
    if (!fsm->pause_request.readonly &&
        count_registry_exits(status) != fsm->exit_count_before_pause &&
        (status->exit_cause != REGISTRY_EXIT_STOP_REQUESTED || status->exit_code != 0)) {
        resume_registry(
            fsm, "the registry did not exit cleanly, so a write may still be in progress", now);
        return;
    }
    enter_state(fsm, GC_PAUSE_FSM_REGISTRY_PAUSED, now);
    reply_to_requester(fsm, "");
}

/*
 * Replies to a request to extend the pause (GC_REQUEST_EXTEND_PAUSE) once the marker file is on
 * disk or writing it has failed.
 */
static void reply_once_pause_is_persisted(struct gc_pause_fsm *fsm)
{
    struct err err = {""};

    if (fsm->marker_file.error != 0)
        (void)err_set(&err, fsm->marker_file.error, "cannot record the gc pause in %s: %s",
                      fsm->marker_file.dir, strerror(fsm->marker_file.error));
    if (fsm->marker_file.error != 0 || gc_pause_marker_is_written(&fsm->marker_file))
        reply_to_requester(fsm, err.text);
}

static bool has_registry_resumed(const struct gc_pause_fsm *fsm,
                                 const struct world_registry *registry, struct monotime now)
{
    if (!registry || monotime_since(fsm->state_entered_at, now) >= REGISTRY_RESUME_TIMEOUT_NS)
        return true;
    /* The desired state is about to be recomputed, so `should_run` may be out of date. */
    if (fsm->core->needs_reconcile)
        return false;
    return !registry->should_run || (world_readiness_is_registry_alive(registry) &&
                                     world_readiness_has_passed_probe(&fsm->core->world, registry));
}

void gc_pause_fsm_step(struct gc_pause_fsm *fsm, struct monotime now)
{
    struct world *world = &fsm->core->world;
    struct world_registry *registry = world_find_registry(world, fsm->pause_request.registry);

    if (fsm->state == GC_PAUSE_FSM_AWAITING_RECOVERY)
        return;
    const bool has_expired =
        is_pause_in_effect(fsm) && monotime_is_deadline_reached(world->gc_pause.expires_at, now);
    if (has_expired && fsm->pause_request.kind == GC_REQUEST_EXTEND_PAUSE_UNTIL_RECOVERED)
        await_recovery(fsm, now);
    else if (has_expired)
        handle_pause_deadline(fsm, now);
    else if (fsm->state == GC_PAUSE_FSM_DROPPING_SYNS)
        stop_registry_once_syns_are_dropped(fsm, now);
    else if (fsm->state == GC_PAUSE_FSM_REGISTRY_STOPPING && registry)
        enter_pause_once_writes_have_stopped(fsm, registry, now);
    else if (fsm->state == GC_PAUSE_FSM_REGISTRY_PAUSED)
        reply_once_pause_is_persisted(fsm);
    else if (fsm->state == GC_PAUSE_FSM_REGISTRY_RESUMING &&
             has_registry_resumed(fsm, registry, now))
        enter_state(fsm, GC_PAUSE_FSM_REGISTRY_RUNNING, now);
    if (fsm->state != GC_PAUSE_FSM_REGISTRY_RUNNING)
        (void)loop_timer_set(fsm->core->loop, &fsm->timer,
                             fsm->state == GC_PAUSE_FSM_REGISTRY_PAUSED && !fsm->requester.on_reply
                                 ? world->gc_pause.expires_at
                                 : monotime_add(now, POLL_INTERVAL_NS));
}

static void handle_timer(struct loop_timer *timer, struct monotime now)
{
    gc_pause_fsm_step(timer->owner, now);
}

/* Handling the garbage collector's pause, extend and resume requests. */

static int handle_pause_request(struct gc_pause_fsm *fsm, const struct gc_request *request,
                                struct monotime now, struct err *err)
{
    struct world *world = &fsm->core->world;
    const struct world_registry *registry = world_find_registry(world, request->registry);

    if (is_pause_in_effect(fsm))
        return err_set(err, EBUSY,
                       "an earlier gc pause is still in effect; see reghactl show gc on that node");
    if (request->pause_id == 0 || request->pause_id == fsm->last_resumed_pause_id ||
        request->pause_id == fsm->pause_request.pause_id)
        return err_set(err, EALREADY, "the gc pause has already ended");
    if (registry->status.draining_pid != 0)
        return err_set(err, EBUSY, "a previous registry process is still serving a request");
    fsm->pause_request = *request;
    fsm->is_restored = false;
    fsm->syn_drop_confirmed_at = (struct monotime){0};
    fsm->launcher_query_serial = 0;
    fsm->exit_count_before_pause = count_registry_exits(&registry->status);
    world->gc_pause.expires_at = monotime_add(now, request->duration_ns);
    enter_state(
        fsm, request->readonly ? GC_PAUSE_FSM_REGISTRY_STOPPING : GC_PAUSE_FSM_DROPPING_SYNS, now);
    return 0;
}

static int handle_extend_pause_request(struct gc_pause_fsm *fsm, const struct gc_request *request,
                                       struct monotime now, struct err *err)
{
    struct world *world = &fsm->core->world;

    if (fsm->state != GC_PAUSE_FSM_REGISTRY_PAUSED || fsm->is_restored || fsm->requester.on_reply ||
        request->pause_id != fsm->pause_request.pause_id ||
        !is_registry_unable_to_write(fsm, world_find_registry(world, request->registry)))
        return err_set(err, ESTALE, "the registry did not stay paused");
    world->gc_pause.expires_at = monotime_add(now, request->duration_ns);
    fsm->pause_request.kind = request->kind;
    fsm->pause_request.duration_ns = request->duration_ns;
    publish_unrecovered_pause(fsm);
    gc_pause_marker_update(&fsm->marker_file, request, now);
    return 0;
}

void gc_pause_fsm_handle_request(struct gc_pause_fsm *fsm, const struct gc_request *request,
                                 struct gc_pause_fsm_requester requester, struct monotime now)
{
    struct err err = {""};
    int r = request->kind == GC_REQUEST_RESUME_REGISTRY
                ? 0
                : gc_precondition_check(fsm->core, request, &err);

    /* The pause that follows must not rely on mount options that were read seconds ago. */
    if (r == 0 && request->kind == GC_REQUEST_CHECK_GC_ALLOWED)
        probe_set_run_probe_now(fsm->core->world.probes,
                                world_find_registry(&fsm->core->world, request->registry)
                                    ->settings.directory_probe_name,
                                now);
    if (r == 0 && request->kind == GC_REQUEST_PAUSE_REGISTRY)
        r = handle_pause_request(fsm, request, now, &err);
    if (r == 0 && (request->kind == GC_REQUEST_EXTEND_PAUSE ||
                   request->kind == GC_REQUEST_EXTEND_PAUSE_UNTIL_RECOVERED))
        r = handle_extend_pause_request(fsm, request, now, &err);
    if (request->kind == GC_REQUEST_RESUME_REGISTRY) {
        fsm->last_resumed_pause_id = request->pause_id;
        if (is_pause_in_effect(fsm) && request->pause_id == fsm->pause_request.pause_id)
            resume_registry(fsm, "the collector cancelled the gc pause", now);
    }
    if (r < 0 || request->kind == GC_REQUEST_CHECK_GC_ALLOWED ||
        request->kind == GC_REQUEST_CHECK_QUOTA_RECOVERY ||
        request->kind == GC_REQUEST_CHECK_STORAGE_NODES ||
        request->kind == GC_REQUEST_RESUME_REGISTRY)
        requester.on_reply(requester.owner, requester.call_id, err.text);
    else
        fsm->requester = requester;
    gc_pause_fsm_step(fsm, now);
}

/* The start of the pause is unknown, so it lasts for its whole duration again. */
static void restore_pause(struct gc_pause_fsm *fsm, const struct gc_request *request,
                          struct monotime now)
{
    fsm->pause_request = *request;
    fsm->is_restored = true;
    fsm->core->world.gc_pause.expires_at = monotime_add(now, request->duration_ns);
    enter_state(fsm, GC_PAUSE_FSM_REGISTRY_PAUSED, now);
    gc_pause_fsm_step(fsm, now);
}

static const struct world_registry *find_registry_by_hash(const struct world *world, uint32_t hash)
{
    for (size_t i = 0; i < world->registry_count; i++)
        if (peer_status_hash_name(world->registries[i]->settings.params.name) == hash)
            return world->registries[i];
    return NULL;
}

static void adopt_pause_of_node(struct gc_pause_fsm *fsm, const struct world_node *node,
                                struct monotime now)
{
    struct world *world = &fsm->core->world;
    const struct peer_status_gc_pause *pause = &node->status.unrecovered_pause;
    const struct world_registry *registry = find_registry_by_hash(world, pause->registry_name_hash);

    if (!registry || pause->pause_id == 0 || pause->pause_id == fsm->pause_request.pause_id ||
        pause->pause_id == fsm->last_resumed_pause_id)
        return;
    const struct journal_entry entry = {WORLD_EVENT_GC, LOG_LEVEL_WARNING,
                                        registry->settings.params.name, "open", "read-only"};
    struct gc_request request = {
        .kind = GC_REQUEST_EXTEND_PAUSE_UNTIL_RECOVERED,
        .readonly = true,
        .pause_id = pause->pause_id,
        .duration_ns = MIN(pause->duration_ms * NS_PER_MS, GC_MESSAGE_DURATION_MAX_NS),
    };

    memcpy(request.registry, registry->settings.params.name, sizeof(request.registry));
    journal_add(world, now, &entry, "node %s reports unfinished deletions of a garbage collection",
                node->settings.name);
    gc_pause_marker_update(&fsm->marker_file, &request, now);
    restore_pause(fsm, &request, now);
}

void gc_pause_fsm_adopt_peer_pause(struct gc_pause_fsm *fsm, struct monotime now)
{
    const struct world *world = &fsm->core->world;
    const int self_index = world->settings->self_index;

    if (self_index == SETTINGS_NO_NODE || world->nodes[self_index]->settings.is_witness)
        return;
    for (size_t i = 0; i < world->node_count && !is_pause_in_effect(fsm); i++)
        if (!world->nodes[i]->is_local && world_node_has_recent_status(world->nodes[i], now))
            adopt_pause_of_node(fsm, world->nodes[i], now);
}

struct gc_pause_fsm *gc_pause_fsm_new(struct core *core, const char *dir, struct monotime now)
{
    struct gc_pause_fsm *fsm = calloc(1, sizeof(*fsm));

    if (!fsm)
        return NULL;
    fsm->core = core;
    loop_timer_init(&fsm->timer, "close for gc", handle_timer, fsm);
    gc_pause_marker_init(&fsm->marker_file, core->loop, dir, "gc-closed");
    if (fsm->marker_file.request_on_disk.pause_id != 0)
        restore_pause(fsm, &fsm->marker_file.request_on_disk, now);
    return fsm;
}

void gc_pause_fsm_free(struct gc_pause_fsm *fsm)
{
    if (!fsm)
        return;
    reply_to_requester(fsm, "reghad is shutting down");
    loop_timer_cancel(fsm->core->loop, &fsm->timer);
    gc_pause_marker_fini(&fsm->marker_file);
    free(fsm);
}
