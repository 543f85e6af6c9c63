/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the GC write pause: a node confirms it only while its registry cannot write, and a round
 * succeeds only if all nodes confirm.
 */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/bundle.h"
#include "base/log.h"
#include "base/macro.h"
#include "supervisord/commands/command.h"
#include "supervisord/core/gc/broadcast.h"
#include "supervisord/core/gc/coordinator.h"
#include "supervisord/core/gc/precondition.h"
#include "supervisord/core/handover/syn_hold.h"
#include "supervisord/core/state/launcher.h"
#include "tests/supervisord/core_fixture.h"
#include "tests/supervisord/replace.h"

REPLACE(launcher_send_request_with_fd);
REPLACE(log_write);
REPLACE(probe_set_run_probe_now);

#define FULLY_PAUSED (WORLD_GC_PAUSE_DELAYS_SYNS | WORLD_GC_PAUSE_STOPS_REGISTRY)
#define PENDING      "(waits)"

static struct core *const core = &core_fixture.core;
static struct world *const world = &core_fixture.core.world;
static struct world_registry *const registry = &core_fixture.world.registries[0];
static struct gc_pause_fsm *gate;
static struct gc_request order;
static struct monotime now;
static char last_reply[ERR_TEXT_BYTES], dir[32], marker_path[48];
static int collectors; /* Number of collectors requested from the launcher. */
/* If set, the collector sends this report and exits, and the next log line stops the loop. */
static const struct gc_report *final_report;
static int probe_request_count;
static enum log_level last_log_level;
static char last_log_fields[1024];

__attribute__((format(printf, 3, 4))) void
__wrap_log_write(enum log_level level, const char *message, const char *fields, ...)
{
    va_list args;

    (void)message;
    last_log_level = level;
    va_start(args, fields);
    vsnprintf(last_log_fields, sizeof(last_log_fields), fields, args);
    va_end(args);
    if (final_report)
        loop_stop(core->loop, 0);
}

void __wrap_probe_set_run_probe_now(struct probe_set *set, const char *name, struct monotime at)
{
    (void)set;
    (void)name;
    (void)at;
    probe_request_count++;
}

static void answer_scheduled_job(int fd)
{
    uint8_t bytes[WIRE_MESSAGE_BYTES_MAX];
    struct gc_job job;
    const ssize_t length = recv(fd, bytes, sizeof(bytes), MSG_DONTWAIT);

    assert_true(length > 0);
    assert_int_equal(wire_decode(&gc_message_job_layout, bytes, (size_t)length, &job, sizeof(job)),
                     0);
    assert_true(job.is_scheduled && !job.is_confirmed);
    assert_int_equal(gc_message_send(fd, &gc_message_report_layout, final_report), 0);
}

int __wrap_launcher_send_request_with_fd(struct core *caller, const struct wire_layout *layout,
                                         const void *desired_state, int fd)
{
    (void)caller;
    (void)layout;
    (void)desired_state;
    collectors++;
    if (final_report)
        answer_scheduled_job(fd);
    return 0;
}

static void record_result(void *owner, const char *refusal)
{
    (void)owner;
    snprintf(last_reply, sizeof(last_reply), "%s", refusal);
    loop_stop(core->loop, 0);
}

static void record_reply(void *owner, uint64_t call, const char *refusal)
{
    (void)call;
    record_result(owner, refusal);
}

static const char *send_order(enum gc_request_kind kind)
{
    order.kind = (uint8_t)kind;
    record_result(NULL, PENDING);
    gc_pause_fsm_handle_request(gate, &order,
                                (struct gc_pause_fsm_requester){record_reply, NULL, 0}, now);
    return last_reply;
}

static const char *advance_time(int64_t duration_ns)
{
    now = monotime_add(now, duration_ns);
    gc_pause_fsm_step(gate, now);
    return last_reply;
}

static int set_up(void **state)
{
    struct err err;

    (void)state;
    core_fixture_init();
    world_fixture_init_healthy(&core_fixture.world);
    *world = core_fixture.world.world;
    command_register_names_for_metrics(world);
    world->breakers = (struct breaker_view){.peer_count = 1};
    registry->is_cache_use_known = true;
    core->may_send_desired_state = registry->settings.has_drain_timeout =
        registry->is_desired_state_sent = registry->last_desired_state.should_run = true;
    snprintf(registry->settings.params.listen_address, REGISTRY_LISTEN_ADDRESS_BYTES, ":5000");
    snprintf(dir, sizeof(dir), "/tmp/regha-gate-XXXXXX");
    assert_non_null(mkdtemp(dir));
    snprintf(marker_path, sizeof(marker_path), "%s/gc-closed", dir);
    assert_int_equal(loop_new(NS_PER_S, &core->loop, &err), 0);
    now = monotime_now();
    gate = gc_pause_fsm_new(core, dir, now);
    order = (struct gc_request){.pause_id = 7, .duration_ns = NS_PER_HOUR};
    gc_precondition_fill_request(world, registry, &order);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    gc_coordinator_free(core);
    gc_pause_fsm_free(gate);
    loop_free(core->loop);
    unlink(marker_path);
    rmdir(dir);
    return 0;
}

/*
 * Requests a pause and simulates the registry's exit, up to the last step before the gate confirms.
 */
static void pause_and_stop_registry(void)
{
    assert_string_equal(send_order(GC_REQUEST_PAUSE_REGISTRY), PENDING);
    advance_time(NS_PER_MS);
    assert_int_equal(world->gc_pause.effect_mask, WORLD_GC_PAUSE_DELAYS_SYNS);
    core->syn_hold =
        (struct syn_hold_state){.status.is_installed = true, .answered_request_sent_at = now};
    advance_time(0);
    advance_time(100 * NS_PER_MS);
    assert_int_equal(world->gc_pause.effect_mask, FULLY_PAUSED);
    registry->last_desired_state.should_run = false;
    registry->status.state = REGISTRY_STOPPED;
    registry->status.pid = registry->status.exit_code = 0;
    registry->status.exit_cause = REGISTRY_EXIT_STOP_REQUESTED;
    registry->status.exit_counts[REGISTRY_EXIT_STOP_REQUESTED]++;
    assert_string_equal(advance_time(0), PENDING); /* That status may be stale. */
    registry->status.config_read_request_id = UINT32_MAX;
}

static const char *send_keep_order(void)
{
    for (send_order(GC_REQUEST_EXTEND_PAUSE); strcmp(last_reply, PENDING) == 0;)
        loop_run(core->loop);
    return last_reply;
}

#define EXPECT_WITH_VALUE(lvalue, value, result, message)                                          \
    do {                                                                                           \
        const __typeof__(lvalue) saved = lvalue;                                                   \
        lvalue = value;                                                                            \
        assert_non_null(strstr(result, message));                                                  \
        lvalue = saved;                                                                            \
    } while (0)
#define EXPECT_PAUSE_REFUSED(lvalue, value, message)                                               \
    EXPECT_WITH_VALUE(lvalue, value, send_order(GC_REQUEST_PAUSE_REGISTRY), message)

static void pause_is_refused_if_any_precondition_fails(void **state)
{
    struct probe_state *probe = &core_fixture.world.probes.states[0];
    struct world_registry other = *registry, *both[] = {registry, &other};

    (void)state;
    assert_string_equal(send_order(GC_REQUEST_CHECK_GC_ALLOWED), "");
    probe->params.type = PROBE_TYPE_MINIO;
    EXPECT_PAUSE_REFUSED(probe->health, PROBE_HEALTH_DOWN, "is down");
    EXPECT_PAUSE_REFUSED(probe->healing_drive_count, 1, "healing");
    EXPECT_PAUSE_REFUSED(world->breakers.has_recent_peer_failure, true, "does not answer");
    EXPECT_PAUSE_REFUSED(world->breakers.peers[0].is_refusing_connections, true, "degraded");
    EXPECT_PAUSE_REFUSED(world->lacks_cluster_key, true, "without a cluster key");
    EXPECT_PAUSE_REFUSED(world->nodes[2]->is_reachable, false, "n3 is unreachable");
    EXPECT_PAUSE_REFUSED(world->nodes[2]->settings.is_witness, true, "node list");
    EXPECT_PAUSE_REFUSED(world->processes[WORLD_PROCESS_LAUNCHER].is_connected, false,
                         "is not running");
    EXPECT_PAUSE_REFUSED(world->routers[0]->handover.phase, HANDOVER_RELEASING_VIPS, "handed over");
    EXPECT_PAUSE_REFUSED(order.bundle_digest[0], 'x', "bundle");
    EXPECT_PAUSE_REFUSED(order.registry[0], 'x', "not known");
    EXPECT_PAUSE_REFUSED(registry->settings.has_drain_timeout, false, "draintimeout");
    EXPECT_PAUSE_REFUSED(registry->status.draining_pid, 1, "previous registry process");
    registry->status.pid = 0;
    EXPECT_PAUSE_REFUSED(registry->status.exit_cause, REGISTRY_EXIT_PORT_IN_USE, "another program");
    memcpy(registry->settings.params.argv, "podman", sizeof("podman"));
    EXPECT_PAUSE_REFUSED(registry->status.exit_cause, REGISTRY_EXIT_SIGNALLED, "its container");
    registry->settings.params.argv[0] = '\0';
    world->registries = both;
    EXPECT_PAUSE_REFUSED(world->registry_count, 2, "same storage");
    send_order(GC_REQUEST_RESUME_REGISTRY);
    assert_string_equal(send_order(GC_REQUEST_PAUSE_REGISTRY), "the gc pause has already ended");
    assert_int_equal(world->gc_pause.effect_mask, 0);
}

static bool is_confirmed = true;

static const char *check_storage_nodes(void)
{
    static struct err err;

    return gc_precondition_check_storage_nodes(world, registry, is_confirmed, now, &err) < 0
               ? err.text
               : "";
}

static void unreadable_objects_need_evidence_of_all_storage_nodes(void **state)
{
    struct settings_store *store = &registry->settings.store;
    struct breaker_view_peer *peers = world->breakers.peers;
    struct probe_state *probe = &core_fixture.world.probes.states[0];

    (void)state;
    *store = (struct settings_store){.kind = STORE_KIND_MINIO, .is_on_nodes = true};
    world->breakers.peer_count = 3;
    peers[0] = (struct breaker_view_peer){.node_name = "n1", .last_reply_at = now};
    peers[1] = (struct breaker_view_peer){.node_name = "n3", .last_reply_at = now};
    peers[2] = (struct breaker_view_peer){.node_name = "n4", .last_reply_at = now};
    assert_string_equal(check_storage_nodes(), "");
    EXPECT_WITH_VALUE(peers[1].is_refusing_connections, true, check_storage_nodes(), "is down");
    EXPECT_WITH_VALUE(peers[1].is_warming_up, true, check_storage_nodes(), "just returned");
    EXPECT_WITH_VALUE(peers[1].last_reply_at.ns, 0, check_storage_nodes(), "is down");
    EXPECT_WITH_VALUE(now.ns, now.ns + 3 * NS_PER_S, check_storage_nodes(), "is down");
    EXPECT_WITH_VALUE(probe->healing_drive_count, 1, check_storage_nodes(), "healing");
    EXPECT_WITH_VALUE(world->breakers.peer_count, 2, check_storage_nodes(), "n4 is not monitored");
    store->kind = STORE_KIND_GARAGE;
    EXPECT_WITH_VALUE(store->is_on_nodes, true, check_storage_nodes(), "store.health_url");
    world->breakers.peer_count = 0;
    store->is_on_nodes = false;
    assert_string_equal(check_storage_nodes(), "");
    EXPECT_WITH_VALUE(is_confirmed, false, check_storage_nodes(), "add --confirm");
    store->is_on_nodes = true;
    probe->params.type = PROBE_TYPE_GARAGE;
    memcpy(store->health_url, probe->params.url, sizeof(store->health_url));
    probe_request_count = 0;
    assert_string_equal(check_storage_nodes(), "");
    assert_int_equal(probe_request_count, 1);
    EXPECT_WITH_VALUE(probe->has_offline_storage_nodes, true, check_storage_nodes(), "as online");
    EXPECT_WITH_VALUE(probe->outcome, PROBE_OUTCOME_UNKNOWN, check_storage_nodes(), "as online");
}

/* Loads a bundle whose file has `bucket`, and whose environment overrides it with `override`. */
static void run_on_bucket(const char *config, const char *bucket, const char *override)
{
    char yaml[200], digest[DIGEST_TEXT_BYTES];
    uint8_t bytes[1024];
    const int length = snprintf(yaml, sizeof(yaml),
                                "version: 0.1\nhttp: {addr: ':5000'}\n"
                                "storage: {s3: {region: us-east-1, bucket: %s}}\n",
                                bucket);
    const struct bundle bundle = {
        3,
        {{BUNDLE_ITEM_CONFIG_FILE, "", yaml, (size_t)length},
         {BUNDLE_ITEM_ARGUMENT, "", "/none", strlen("/none")},
         {BUNDLE_ITEM_ENV_VARIABLE, "REGISTRY_STORAGE_S3_BUCKET", override, strlen(override)}}};
    const int64_t encoded = bundle_encode(&bundle, bytes, sizeof(bytes));

    assert_true(encoded > 0);
    digest_compute(bytes, (size_t)encoded, digest);
    assert_true(registry_cache_set_active_bundle(&core->registry_cache, config, digest, bytes,
                                                 (size_t)encoded));
    /* A known digest is not parsed again: these bytes would fail and change the facts. */
    assert_false(registry_cache_set_active_bundle(&core->registry_cache, config, digest, bytes, 1));
}

static void second_writer_is_found_through_the_environment(void **state)
{
    struct world_registry other = *registry, *both[] = {registry, &other};

    (void)state;
    snprintf(other.settings.params.config_path, sizeof(other.settings.params.config_path),
             "/other.yml");
    world->registries = both;
    run_on_bucket(registry->settings.params.config_path, "images", "images");
    run_on_bucket("/other.yml", "placeholder", "images");
    EXPECT_PAUSE_REFUSED(world->registry_count, 2, "same storage");
    run_on_bucket("/other.yml", "images", "elsewhere");
    world->registry_count = 2;
    assert_string_equal(send_order(GC_REQUEST_CHECK_GC_ALLOWED), "");
    world->registry_count = 1;
}

static void pause_lasts_from_registry_exit_until_deadline(void **state)
{
    struct net_syn_hold_desired_state desired_state;

    (void)state;
    pause_and_stop_registry();
    EXPECT_WITH_VALUE(registry->status.state, REGISTRY_STOPPING, advance_time(0), PENDING);
    EXPECT_WITH_VALUE(registry->status.draining_pid, 1, advance_time(0), PENDING);
    assert_string_equal(advance_time(0), "");
    syn_hold_collect_endpoints(world, &desired_state);
    assert_int_equal(desired_state.endpoint_count,
                     1 + world->routers[0]->settings.params.address_count);
    EXPECT_PAUSE_REFUSED(order.pause_id, 8, "earlier gc pause");
    EXPECT_WITH_VALUE(order.pause_id, 8, send_order(GC_REQUEST_EXTEND_PAUSE),
                      "did not stay paused");
    EXPECT_WITH_VALUE(order.pause_id, 8, send_order(GC_REQUEST_RESUME_REGISTRY), "");
    assert_int_equal(world->gc_pause.effect_mask, FULLY_PAUSED);
    advance_time(order.duration_ns);
    assert_string_equal(send_order(GC_REQUEST_EXTEND_PAUSE), "the registry did not stay paused");
    advance_time(NS_PER_MINUTE);
    assert_int_equal(world->gc_pause.effect_mask, 0);
}

static void readonly_pause_waits_for_readonly_registry(void **state)
{
    (void)state;
    order.readonly = true;
    registry->status.config_read_request_id = UINT32_MAX;
    assert_string_equal(send_order(GC_REQUEST_PAUSE_REGISTRY), PENDING);
    assert_int_equal(world->gc_pause.effect_mask, WORLD_GC_PAUSE_MAKES_READONLY);
    /* The desired state has not been sent to the launcher yet. */
    EXPECT_WITH_VALUE(registry->status.readonly, true, advance_time(0), PENDING);
    registry->last_desired_state.readonly = true;
    assert_string_equal(advance_time(0), PENDING); /* The writable process is still running. */
    registry->status.readonly = true;
    EXPECT_WITH_VALUE(registry->status.draining_pid, 1, advance_time(0), PENDING);
    assert_string_equal(advance_time(0), "");
    EXPECT_WITH_VALUE(registry->status.readonly, false, send_order(GC_REQUEST_EXTEND_PAUSE),
                      "did not stay paused");
    assert_string_equal(send_keep_order(), "");
    send_order(GC_REQUEST_RESUME_REGISTRY);
    assert_int_equal(world->gc_pause.effect_mask, 0);
}

static void pause_fails_if_registry_was_killed(void **state)
{
    (void)state;
    pause_and_stop_registry();
    EXPECT_WITH_VALUE(registry->status.exit_cause, REGISTRY_EXIT_KILLED_BY_LAUNCHER,
                      advance_time(0), "did not exit cleanly");
}

static void pause_survives_reghad_restart(void **state)
{
    (void)state;
    pause_and_stop_registry();
    advance_time(0);
    EXPECT_WITH_VALUE(dir[strlen("/tmp/regha")], '/', send_keep_order(), "cannot record");
    assert_string_equal(send_keep_order(), "");
    gc_pause_fsm_free(gate);
    world->gc_pause = (struct world_gc_pause){.effect_mask = 0};
    gate = gc_pause_fsm_new(core, dir, now);
    advance_time(order.duration_ns - 1);
    assert_int_equal(world->gc_pause.effect_mask, FULLY_PAUSED);
    assert_string_equal(send_order(GC_REQUEST_EXTEND_PAUSE), "the registry did not stay paused");
    advance_time(1);
    assert_int_equal(world->gc_pause.effect_mask, WORLD_GC_PAUSE_DELAYS_SYNS);
}

static void interrupted_pause_refuses_pushes_until_its_recovery(void **state)
{
    (void)state;
    pause_and_stop_registry();
    advance_time(0);
    for (send_order(GC_REQUEST_EXTEND_PAUSE_UNTIL_RECOVERED); strcmp(last_reply, PENDING) == 0;)
        loop_run(core->loop);
    gc_pause_fsm_finish_recovery(gate, order.pause_id, now); /* The collector may still delete. */
    for (int starts = 0; starts < 2; starts++) {
        assert_int_equal(world->gc_pause.effect_mask, FULLY_PAUSED);
        advance_time(order.duration_ns);
        advance_time(NS_PER_HOUR);
        gc_pause_fsm_finish_recovery(gate, order.pause_id + 1, now);
        assert_int_equal(world->gc_pause.effect_mask, WORLD_GC_PAUSE_MAKES_READONLY);
        assert_int_equal(world->gc_pause.interrupted_pause_id, order.pause_id);
        assert_non_null(strstr(send_order(GC_REQUEST_CHECK_GC_ALLOWED), "interrupted gc"));
        gc_pause_fsm_free(gate);
        world->gc_pause = (struct world_gc_pause){.effect_mask = 0};
        gate = gc_pause_fsm_new(core, dir, now);
    }
    advance_time(order.duration_ns);
    gc_pause_fsm_finish_recovery(gate, order.pause_id, now);
    assert_int_equal(world->gc_pause.effect_mask, 0);
    assert_string_equal(send_order(GC_REQUEST_CHECK_GC_ALLOWED), "");
}

/* Turns this node's report into that of a peer, and this node into a newly installed one. */
static struct world_node *replace_this_node(void)
{
    struct world_node *peer = world->nodes[2];

    peer->status.unrecovered_pause = world->gc_pause.unrecovered;
    peer->status_received_at = now;
    gc_pause_fsm_free(gate);
    unlink(marker_path);
    world->gc_pause = (struct world_gc_pause){.effect_mask = 0};
    gate = gc_pause_fsm_new(core, dir, now);
    return peer;
}

static void new_node_adopts_an_unrecovered_pause(void **state)
{
    (void)state;
    pause_and_stop_registry();
    advance_time(0);
    assert_int_equal(world->gc_pause.unrecovered.pause_id, 0);
    for (send_order(GC_REQUEST_EXTEND_PAUSE_UNTIL_RECOVERED); strcmp(last_reply, PENDING) == 0;)
        loop_run(core->loop);
    replace_this_node();
    gc_pause_fsm_adopt_peer_pause(gate, now);
    advance_time(order.duration_ns - 1); /* The collector may still delete. */
    assert_int_equal(world->gc_pause.effect_mask, WORLD_GC_PAUSE_MAKES_READONLY);
    assert_int_equal(world->gc_pause.interrupted_pause_id, 0);
    advance_time(1);
    assert_int_equal(world->gc_pause.interrupted_pause_id, order.pause_id);

    /* The peer's pause has expired, so the recovery is due at once. */
    struct world_node *peer = replace_this_node();
    peer->is_reachable = false;
    gc_pause_fsm_adopt_peer_pause(gate, now);
    assert_int_equal(world->gc_pause.effect_mask, 0);
    peer->is_reachable = true;
    gc_pause_fsm_adopt_peer_pause(gate, now);
    assert_int_equal(world->gc_pause.interrupted_pause_id, order.pause_id);
    gc_pause_fsm_finish_recovery(gate, order.pause_id, now);
    gc_pause_fsm_adopt_peer_pause(gate, now); /* The peer has not recovered yet. */
    assert_int_equal(world->gc_pause.effect_mask, 0);
    assert_int_equal(world->gc_pause.unrecovered.pause_id, 0);
}

static void round_succeeds_only_if_all_nodes_confirm(void **state)
{
    static const struct {
        int32_t result;
        const char *message;
    } rows[] = {{WORLD_COMMAND_DONE, ""},
                {WORLD_COMMAND_FAILED, "n4: the node refused the request"},
                {-ETIMEDOUT, "n4: reghad does not respond: Connection timed out"},
                {-EOPNOTSUPP,
                 "n4: this release of regha cannot pause a registry for gc; upgrade the node"}};
    struct gc_broadcast_handle client = {.on_done = record_result};

    (void)state;
    world->nodes[3]->settings.is_witness = false;
    gc_precondition_fill_request(world, registry, &order);
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        record_result(NULL, PENDING);
        gc_broadcast_start(&client, core, gate, &order, now);
        core_fixture_reply(WORLD_COMMAND_DONE, "");
        core_fixture_reply(WORLD_COMMAND_DONE, "");
        assert_string_equal(last_reply, PENDING);
        core_fixture_reply(rows[i].result, "");
        assert_string_equal(last_reply, rows[i].message);
    }
}

static void schedule_hourly(void)
{
    struct err err;

    collectors = 0;
    registry->gc = (struct world_gc){.is_running = false};
    registry->settings.gc = (struct settings_gc){.interval_ns = NS_PER_HOUR};
    assert_int_equal(gc_coordinator_new(core, &err), 0);
    gc_coordinator_run_periodic_checks(core, now);
    assert_true(registry->gc.next_run_wall_ns > world->wall_ns);
}

/* Returns why the collection is postponed. */
static const char *tick_at(int64_t wall_ns)
{
    world->wall_ns = wall_ns;
    gc_coordinator_run_periodic_checks(core, now);
    return registry->gc.postponement_reason;
}

static void only_active_node_runs_scheduled_gc(void **state)
{
    (void)state;
    schedule_hourly();
    const int64_t due_ns = registry->gc.next_run_wall_ns;
    EXPECT_WITH_VALUE(registry->tracked_router->group_leader->status.state, VRRP_BACKUP,
                      tick_at(due_ns), "");
    /* A node that becomes Active later does not catch up on the missed run. */
    tick_at(due_ns + NS_PER_HOUR - 1);
    assert_int_equal(collectors, 0);
    tick_at(due_ns + NS_PER_HOUR);
    tick_at(due_ns + NS_PER_HOUR + NS_PER_S);
    assert_int_equal(collectors, 1);
}

static void due_gc_is_postponed_while_degraded_or_paused(void **state)
{
    (void)state;
    schedule_hourly();
    const int64_t due_ns = registry->gc.next_run_wall_ns;
    EXPECT_WITH_VALUE(core_fixture.world.probes.states[0].healing_drive_count, 1, tick_at(due_ns),
                      "healing");
    EXPECT_WITH_VALUE(world->overrides.paused_until_wall_ns, INT64_MAX, tick_at(due_ns + NS_PER_S),
                      "paused");
    assert_int_equal(collectors, 0);
    assert_string_equal(tick_at(due_ns + NS_PER_MINUTE), "");
    assert_int_equal(collectors, 1);
    assert_int_equal(registry->gc.next_run_wall_ns, due_ns + NS_PER_HOUR);
}

static void run_scheduled_gc(const struct gc_report *report)
{
    final_report = report;
    assert_string_equal(tick_at(registry->gc.next_run_wall_ns), "");
    assert_int_equal(loop_run(core->loop), 0);
    final_report = NULL;
    assert_false(registry->gc.is_running);
}

static void skipped_retention_warns_until_a_run_applies_it(void **state)
{
    static const struct gc_report skipped = {.phase = GC_PHASE_DONE,
                                             .retention_warning =
                                                 "5 of all 9 tags would be removed"},
                                  failed = {.phase = GC_PHASE_FAILED,
                                            .reason = "the store is full"},
                                  applied = {.phase = GC_PHASE_DONE, .tags_in_grace_period = 2};

    (void)state;
    schedule_hourly();
    run_scheduled_gc(&skipped);
    assert_int_equal(last_log_level, LOG_LEVEL_WARNING);
    assert_non_null(
        strstr(last_log_fields, "retention was skipped and needs gc --confirm: 5 of all 9"));
    assert_true(registry->gc.is_retention_skipped);
    run_scheduled_gc(&failed);
    assert_true(registry->gc.is_retention_skipped);
    run_scheduled_gc(&applied);
    assert_int_equal(last_log_level, LOG_LEVEL_INFO);
    assert_non_null(strstr(last_log_fields, "kept for gc.grace, despite retention: 2 tags"));
    assert_false(registry->gc.is_retention_skipped);
}

static void recovery_starts_although_a_node_is_down(void **state)
{
    (void)state;
    schedule_hourly();
    world->nodes[2]->is_reachable = false;
    world->gc_pause.interrupted_pause_id = 7;
    memcpy(world->gc_pause.registry_name, order.registry, sizeof(order.registry));
    tick_at(world->wall_ns);
    tick_at(world->wall_ns);
    assert_int_equal(collectors, 1);
    assert_int_equal(gc_coordinator_get_run(core)->job.interrupted_pause_id, 7);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(pause_is_refused_if_any_precondition_fails),
        TEST(unreadable_objects_need_evidence_of_all_storage_nodes),
        TEST(second_writer_is_found_through_the_environment),
        TEST(pause_lasts_from_registry_exit_until_deadline),
        TEST(readonly_pause_waits_for_readonly_registry),
        TEST(pause_fails_if_registry_was_killed),
        TEST(pause_survives_reghad_restart),
        TEST(interrupted_pause_refuses_pushes_until_its_recovery),
        TEST(new_node_adopts_an_unrecovered_pause),
        TEST(recovery_starts_although_a_node_is_down),
        TEST(round_succeeds_only_if_all_nodes_confirm),
        TEST(only_active_node_runs_scheduled_gc),
        TEST(due_gc_is_postponed_while_degraded_or_paused),
        TEST(skipped_retention_warns_until_a_run_applies_it),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
