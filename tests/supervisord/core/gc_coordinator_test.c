/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the preconditions of garbage collection, the pause that an older release left behind, and
 * the jobs that reghad starts by itself.
 */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/bundle.h"
#include "base/log.h"
#include "base/macro.h"
#include "supervisord/commands/command.h"
#include "supervisord/core/gc/coordinator.h"
#include "supervisord/core/gc/precondition.h"
#include "supervisord/core/state/launcher.h"
#include "tests/supervisord/core_fixture.h"
#include "tests/supervisord/replace.h"

REPLACE(launcher_send_request_with_fd);
REPLACE(log_write);
REPLACE(probe_set_run_probe_now);

static struct core *const core = &core_fixture.core;
static struct world *const world = &core_fixture.core.world;
static struct world_registry *const registry = &core_fixture.world.registries[0];
static struct gc_request order;
static struct monotime now;
static char dir[32];
static int collectors; /* Number of collectors requested from the launcher. */
/* If set, the collector sends this report and exits, and the next log line stops the loop. */
static const struct gc_report *final_report;
static bool keeps_collector_fd;
static int collector_fd;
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
    if (keeps_collector_fd)
        collector_fd = dup(fd);
    if (final_report)
        answer_scheduled_job(fd);
    return 0;
}

/* Returns why a collector on this node may not write; "" if it may. */
static const char *check_preconditions(void)
{
    static struct err err;

    return gc_precondition_check(core, &order, &err) < 0 ||
                   gc_precondition_check_start(world, registry, &err) < 0
               ? err.text
               : "";
}

static int set_up(void **state)
{
    struct err err;

    (void)state;
    core_fixture_init();
    core_fixture.result = -ENOTCONN; /* No ballot waits for replies of peers. */
    world_fixture_init_healthy(&core_fixture.world);
    *world = core_fixture.world.world;
    command_register_names_for_metrics(world);
    world->breakers = (struct breaker_view){.peer_count = 1};
    registry->is_cache_use_known = true;
    core->may_send_desired_state = true;
    snprintf(dir, sizeof(dir), "/tmp/regha-gate-XXXXXX");
    assert_non_null(mkdtemp(dir));
    assert_int_equal(loop_new(NS_PER_S, &core->loop, &err), 0);
    now = monotime_now();
    order = (struct gc_request){.id = 7, .duration_ns = NS_PER_HOUR};
    gc_precondition_fill_request(world, registry, &order);
    return 0;
}

static void remove_stamp(const char *name)
{
    char path[64 + REGISTRY_NAME_BYTES];

    snprintf(path, sizeof(path), "%s/%s.%s", dir, name, registry->settings.params.name);
    unlink(path);
}

static int tear_down(void **state)
{
    (void)state;
    gc_coordinator_free(core);
    loop_free(core->loop);
    remove_stamp("gc-stamp");
    remove_stamp("gc-completed");
    remove_stamp("gc-due");
    rmdir(dir);
    return 0;
}

#define EXPECT_WITH_VALUE(lvalue, value, result, message)                                          \
    do {                                                                                           \
        const typeof(lvalue) saved = lvalue;                                                       \
        lvalue = value;                                                                            \
        assert_non_null(strstr(result, message));                                                  \
        lvalue = saved;                                                                            \
    } while (0)
#define EXPECT_REFUSED(lvalue, value, message)                                                     \
    EXPECT_WITH_VALUE(lvalue, value, check_preconditions(), message)

static void gc_is_refused_if_any_precondition_fails(void **state)
{
    struct probe_state *probe = &core_fixture.world.probes.states[0];
    struct world_registry other = *registry, *both[] = {registry, &other};

    (void)state;
    world->nodes[2]->is_reachable = false;
    world->breakers.peers[0].is_refusing_connections = true;
    world->routers[0]->handover.phase = HANDOVER_RELEASING_VIPS;
    assert_string_equal(check_preconditions(), "");
    probe->params.type = PROBE_TYPE_MINIO;
    EXPECT_REFUSED(probe->health, PROBE_HEALTH_DOWN, "is down");
    EXPECT_REFUSED(probe->healing_drive_count, 1, "healing");
    EXPECT_REFUSED(world->lacks_cluster_key, true, "without a cluster key");
    EXPECT_REFUSED(world->nodes[0]->is_reachable, false, "can reach only 2 of 4");
    EXPECT_REFUSED(world->nodes[2]->settings.is_witness, true, "node list");
    EXPECT_REFUSED(order.bundle_digest[0], 'x', "bundle");
    EXPECT_REFUSED(order.registry[0], 'x', "not known");
    world->registries = both;
    EXPECT_REFUSED(world->registry_count, 2, "same storage");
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

static unsigned bundle_port = 5000;

/* Loads a bundle whose file has `bucket`, and whose environment overrides it with `override`. */
static void run_on_bucket(const char *config, const char *bucket, const char *override)
{
    char yaml[200], digest[DIGEST_TEXT_BYTES];
    uint8_t bytes[1024];
    const int length = snprintf(yaml, sizeof(yaml),
                                "version: 0.1\nhttp: {addr: ':%u'}\n"
                                "storage: {cache: {blobdescriptor: inmemory}, "
                                "s3: {region: us-east-1, bucket: %s}}\n",
                                bundle_port, bucket);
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
    EXPECT_REFUSED(world->registry_count, 2, "same storage");
    run_on_bucket("/other.yml", "images", "elsewhere");
    world->registry_count = 2;
    assert_string_equal(check_preconditions(), "");
    world->registry_count = 1;
}

static void activate_bundle(unsigned port, const char *bucket)
{
    const char *config = registry->settings.params.config_path;

    bundle_port = port;
    run_on_bucket(config, bucket, bucket);
    memcpy(registry->bundle.digest,
           registry_cache_find(&core->registry_cache, config)->bundle_digest, DIGEST_TEXT_BYTES);
}

static void job_outlasts_a_new_bundle_with_the_same_storage(void **state)
{
    (void)state;
    activate_bundle(5000, "images");
    gc_precondition_fill_storage_hash(core, &order);
    assert_int_equal(order.storage_hash, 0); /* The job has another bundle. */
    gc_precondition_fill_request(world, registry, &order);
    gc_precondition_fill_storage_hash(core, &order);
    activate_bundle(5001, "images");
    assert_string_equal(check_preconditions(), "");
    EXPECT_REFUSED(order.storage_hash, 0, "bundle differs");
    activate_bundle(5001, "elsewhere");
    assert_non_null(strstr(check_preconditions(), "bundle differs"));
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

static void due_gc_is_postponed_while_healing_or_paused(void **state)
{
    (void)state;
    schedule_hourly();
    const int64_t due_ns = registry->gc.next_run_wall_ns;
    EXPECT_WITH_VALUE(core_fixture.world.probes.states[0].healing_drive_count, 1, tick_at(due_ns),
                      "healing");
    EXPECT_WITH_VALUE(world->overrides.paused_until_wall_ns, INT64_MAX, tick_at(due_ns + NS_PER_S),
                      "paused");
    EXPECT_WITH_VALUE(registry->settings.backup.rebuild_location[0], '/',
                      tick_at(due_ns + 2 * NS_PER_S), "rebuild");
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

static void collector_learns_that_the_store_has_a_single_copy(void **state)
{
    (void)state;
    registry->settings.store.has_single_copy = true;
    schedule_hourly();
    run_scheduled_gc(&(const struct gc_report){.phase = GC_PHASE_DONE});
    assert_true(gc_coordinator_get_run(core)->job.has_single_copy);
}

static void replica_counts_as_down_if_its_breaker_or_its_node_fails(void **state)
{
    struct err err;

    (void)state;
    registry->settings.store.is_on_nodes = true;
    assert_int_equal(gc_precondition_check_replicas(world, registry, now, &err), 0);
    world->breakers.has_recent_peer_failure = true;
    world->breakers.peer_count = 1;
    world->breakers.peers[0] = (struct breaker_view_peer){
        .verdict.is_suspect = true, .last_reply_at = monotime_add(now, -NS_PER_S / 2)};
    assert_int_equal(gc_precondition_check_replicas(world, registry, now, &err), 0);
    world->breakers.peers[0].last_reply_at = monotime_add(now, -3 * NS_PER_S);
    assert_int_equal(gc_precondition_check_replicas(world, registry, now, &err), -EAGAIN);
    world->breakers.has_recent_peer_failure = false;
    world->nodes[2]->is_reachable = false;
    assert_int_equal(gc_precondition_check_replicas(world, registry, now, &err), -EAGAIN);
    registry->settings.store.is_on_nodes = false;
    assert_int_equal(gc_precondition_check_replicas(world, registry, now, &err), 0);
}

static void stop_loop(struct loop_timer *timer, struct monotime at)
{
    (void)timer;
    (void)at;
    loop_stop(core->loop, 0);
}

static void run_loop_briefly(void)
{
    struct loop_timer timer;

    loop_timer_init(&timer, "test", stop_loop, NULL);
    assert_int_equal(loop_timer_set(core->loop, &timer, monotime_add(monotime_now(), NS_PER_MS)),
                     0);
    loop_run(core->loop);
}

/* Sends a request as the collector, which exits after the reply. Returns the refusal. */
static const char *send_last_request(enum gc_request_kind kind)
{
    static struct gc_reply reply;
    uint8_t bytes[WIRE_MESSAGE_BYTES_MAX];
    ssize_t length;

    assert_int_equal(gc_message_send(collector_fd, &gc_message_request_layout,
                                     &(struct gc_request){.kind = (uint8_t)kind}),
                     0);
    do {
        run_loop_briefly();
        length = recv(collector_fd, bytes, sizeof(bytes), MSG_DONTWAIT);
    } while (length <= 0 || wire_decode(&gc_message_reply_layout, bytes, (size_t)length, &reply,
                                        sizeof(reply)) < 0);
    close(collector_fd);
    keeps_collector_fd = false;
    while (gc_coordinator_get_run(core)->is_running)
        run_loop_briefly();
    return reply.refusal_reason;
}

static void resume_stops_an_inspection_first(void **state)
{
    struct world_node *witness = world->nodes[3];
    const struct gc_job usage = {.task = GC_TASK_USAGE, .dry_run = true};
    struct err err;

    (void)state;
    schedule_hourly();
    keeps_collector_fd = true;
    assert_int_equal(gc_coordinator_start_collection(core, registry, usage, now, &err), 0);
    witness->settings.is_witness = true;
    witness->status.gc_removal_name_hash = peer_status_hash_name(order.registry);
    for (int seconds = 0; seconds < 5; seconds++) {
        witness->status_received_at = now = monotime_add(now, NS_PER_S);
        tick_at(world->wall_ns);
    }
    assert_int_not_equal(registry->gc.interrupted_at.ns, 0);
    assert_non_null(
        strstr(send_last_request(GC_REQUEST_CHECK_GC_ALLOWED), "must be finished first"));
    tick_at(world->wall_ns);
    assert_int_equal(gc_coordinator_get_run(core)->job.task, GC_TASK_RESUME);
}

static void due_gc_waits_for_all_nodes_of_a_replicated_garage(void **state)
{
    (void)state;
    registry->settings.store =
        (struct settings_store){.kind = STORE_KIND_GARAGE, .is_on_nodes = true};
    schedule_hourly();
    EXPECT_WITH_VALUE(world->nodes[2]->is_reachable, false, tick_at(registry->gc.next_run_wall_ns),
                      "n3");
    assert_int_equal(collectors, 0);
    assert_string_equal(tick_at(world->wall_ns + NS_PER_MINUTE), "");
    assert_int_equal(collectors, 1);
}

static void new_active_node_takes_over_a_postponed_gc_once(void **state)
{
    struct world_node *peer = world->nodes[0];

    (void)state;
    schedule_hourly();
    peer->status_received_at = now;
    peer->status.registry_count = 1;
    peer->status.registries[0] = (struct peer_status_registry){
        .name_hash = peer_status_hash_name(order.registry), .is_gc_postponed = true};
    registry->tracked_router->group_leader->status.state = VRRP_BACKUP;
    tick_at(world->wall_ns);
    assert_int_equal(collectors, 0);
    registry->tracked_router->group_leader->status.state = VRRP_ACTIVE;
    tick_at(world->wall_ns);
    while (registry->gc.is_running)
        run_loop_briefly();
    tick_at(world->wall_ns);
    assert_int_equal(collectors, 1);
    assert_false(registry->gc.is_failure_handled); /* The collector has exited without a result. */
}

static void last_success_of_any_node_is_kept_unless_it_is_in_the_future(void **state)
{
    static const struct {
        uint32_t reported_s, clock_s, expected_s;
    } steps[] = {{900, 1000, 900}, {800, 1000, 900}, {1100, 1000, 900}, {800, 850, 800}};
    struct peer_status *peer = &world->nodes[0]->status;

    (void)state;
    schedule_hourly();
    peer->registry_count = 1;
    peer->registries[0].name_hash = peer_status_hash_name(order.registry);
    for (size_t i = 0; i < ARRAY_SIZE(steps); i++) {
        peer->registries[0].gc_success_s = steps[i].reported_s;
        tick_at(steps[i].clock_s * NS_PER_S);
        assert_int_equal(registry->gc.cluster_success_wall_ns, steps[i].expected_s * NS_PER_S);
    }
}

static void lose_replica_during_run(int64_t wall_ns)
{
    keeps_collector_fd = true;
    assert_string_equal(tick_at(wall_ns), "");
    assert_true(registry->gc.is_running);
    EXPECT_WITH_VALUE(world->breakers.open_breaker_count, 1,
                      send_last_request(GC_REQUEST_CHECK_REPLICAS), "does not answer");
}

static void gc_that_loses_a_replica_is_repeated_five_times(void **state)
{
    (void)state;
    schedule_hourly();
    lose_replica_during_run(registry->gc.next_run_wall_ns);
    for (int retry = 0; retry < 5; retry++) {
        assert_true(registry->gc.is_failure_handled);
        now = monotime_add(registry->gc.schedule.retry_at, -1);
        assert_string_not_equal(tick_at(world->wall_ns), "");
        now = registry->gc.schedule.retry_at;
        lose_replica_during_run(world->wall_ns);
    }
    now = monotime_add(now, NS_PER_HOUR);
    assert_string_equal(tick_at(world->wall_ns), "");
    assert_int_equal(collectors, 6);
    assert_false(registry->gc.is_failure_handled);
}

static void release_of_a_stopped_run_ends_the_pending_run(void **state)
{
    (void)state;
    schedule_hourly();
    assert_string_equal(tick_at(registry->gc.next_run_wall_ns), "");
    assert_true(registry->gc.is_running);
    registry->gc.schedule.is_pending = true; /* As on a peer, which gets the same release. */
    gc_coordinator_abort_collection(core);
    while (registry->gc.is_running)
        run_loop_briefly();
    assert_false(registry->gc.schedule.is_pending);
}

static void wait_for_stamp_writer(void)
{
    siginfo_t child;

    while (waitid(P_ALL, 0, &child, WEXITED | WNOHANG | WNOWAIT) == 0)
        run_loop_briefly();
}

/* Restarts reghad, which waits for the stamp that it is writing. */
static void restart_after(int64_t off_ns)
{
    struct err err;

    gc_coordinator_free(core);
    registry->gc = (struct world_gc){.is_running = false};
    world->wall_ns += off_ns;
    assert_int_equal(gc_coordinator_new(core, &err), 0);
    gc_coordinator_load_schedules(core, dir);
    tick_at(world->wall_ns);
}

static const char *tick_after(int64_t delay_ns)
{
    wait_for_stamp_writer();
    now = monotime_add(now, delay_ns);
    return tick_at(world->wall_ns + delay_ns);
}

/* Starts reghad for the first time, a minute after a scheduled time. */
static void start_with_stamps(void)
{
    world->wall_ns = 1000 * NS_PER_HOUR;
    schedule_hourly();
    restart_after(registry->gc.next_run_wall_ns + NS_PER_MINUTE - world->wall_ns);
    tick_after(NS_PER_MINUTE);
    assert_int_equal(collectors, 0);
}

static void runs_missed_while_off_are_made_up_once(void **state)
{
    (void)state;
    start_with_stamps();
    restart_after(3 * NS_PER_HOUR);
    restart_after(NS_PER_MINUTE);
    tick_after(NS_PER_MINUTE - 1);
    assert_int_equal(collectors, 0);
    tick_after(1);
    assert_int_equal(collectors, 1);
    restart_after(NS_PER_MINUTE);
    tick_after(NS_PER_MINUTE);
    assert_int_equal(collectors, 1);
}

static void postponed_run_outlasts_a_restart(void **state)
{
    (void)state;
    start_with_stamps();
    restart_after(0);
    EXPECT_WITH_VALUE(world->overrides.paused_until_wall_ns, INT64_MAX, tick_after(NS_PER_HOUR),
                      "paused");
    restart_after(NS_PER_MINUTE);
    tick_after(NS_PER_MINUTE);
    assert_int_equal(collectors, 1);
}

static const struct gc_report complete_run = {.phase = GC_PHASE_DONE};

static bool is_overdue_after(const struct gc_report *report)
{
    run_scheduled_gc(report);
    tick_after(NS_PER_S);
    return registry->gc.lag.is_overdue;
}

static void second_incomplete_run_in_a_row_is_overdue(void **state)
{
    static const struct gc_report skipped = {.phase = GC_PHASE_DONE, .retention_warning = "many"},
                                  failed = {.phase = GC_PHASE_FAILED};

    (void)state;
    schedule_hourly();
    assert_false(is_overdue_after(&failed));
    assert_false(is_overdue_after(&complete_run));
    assert_false(is_overdue_after(&failed));
    assert_true(is_overdue_after(&skipped));
    assert_false(is_overdue_after(&complete_run));
    assert_false(is_overdue_after(&failed));
    assert_true(is_overdue_after(&failed));
    EXPECT_WITH_VALUE(registry->settings.gc.interval_ns, 0, tick_after(99 * NS_PER_HOUR), "");
    assert_false(registry->gc.lag.is_overdue);
    tick_after(NS_PER_S);
    assert_false(registry->gc.lag.is_overdue);
}

static void shutdown_or_clock_step_alone_is_not_overdue(void **state)
{
    (void)state;
    start_with_stamps();
    restart_after(99 * NS_PER_HOUR);
    assert_false(registry->gc.lag.is_overdue);
    tick_after(99 * NS_PER_HOUR);
    assert_true(registry->gc.is_running && !registry->gc.lag.is_overdue);
}

static void lag_outlasts_a_restart_and_a_failover(void **state)
{
    struct vrrp_status *router = &registry->tracked_router->group_leader->status;
    struct peer_status *peer = &world->nodes[0]->status;

    (void)state;
    start_with_stamps();
    router->state = VRRP_BACKUP;
    router->active_address.family = AF_INET;
    const int64_t completed_s = world->wall_ns / NS_PER_S;
    peer->registry_count = 1;
    peer->registries[0].name_hash = peer_status_hash_name(order.registry);
    peer->registries[0].gc_completed_s = (uint32_t)completed_s;
    tick_after(2 * NS_PER_HOUR);
    for (int i = 0; i < WORLD_GC_STAMP_COUNT; i++)
        tick_after(0);
    peer->registries[0].gc_completed_s = 0;
    restart_after(NS_PER_MINUTE);
    assert_int_equal(registry->gc.lag.completed_ns, completed_s * NS_PER_S);
    assert_false(registry->gc.lag.is_overdue);
    router->state = VRRP_ACTIVE;
    tick_after(NS_PER_S);
    assert_true(registry->gc.lag.is_overdue);
    peer->registries[0].gc_completed_s = (uint32_t)(world->wall_ns / NS_PER_S);
    tick_after(NS_PER_S);
    assert_false(registry->gc.lag.is_overdue);
}

static void run_of_another_node_is_not_made_up(void **state)
{
    struct peer_status *peer = &world->nodes[0]->status;

    (void)state;
    start_with_stamps();
    restart_after(NS_PER_HOUR);
    peer->registry_count = 1;
    peer->registries[0].name_hash = peer_status_hash_name(order.registry);
    peer->registries[0].gc_success_s = (uint32_t)((world->wall_ns - NS_PER_MINUTE) / NS_PER_S);
    tick_after(NS_PER_MINUTE);
    assert_int_equal(collectors, 0);
}

static void backup_leaves_a_missed_run_to_the_active_node(void **state)
{
    struct world_router *router = registry->tracked_router->group_leader;

    (void)state;
    start_with_stamps();
    restart_after(NS_PER_HOUR);
    router->status.active_address.family = AF_INET;
    EXPECT_WITH_VALUE(router->status.state, VRRP_BACKUP, tick_after(NS_PER_MINUTE), "");
    tick_after(NS_PER_MINUTE);
    tick_after(NS_PER_MINUTE);
    assert_int_equal(collectors, 0);
}

static void run_without_an_active_node_is_made_up(void **state)
{
    struct world_router *router = registry->tracked_router->group_leader;

    (void)state;
    start_with_stamps();
    router->status.state = VRRP_BACKUP;
    router->status.active_address.family = 0;
    tick_after(NS_PER_HOUR);
    tick_after(10 * NS_PER_MINUTE);
    router->status.state = VRRP_ACTIVE;
    tick_after(NS_PER_S);
    assert_int_equal(collectors, 0);
    tick_after(NS_PER_MINUTE);
    assert_int_equal(collectors, 1);
}

static void stamp_from_the_future_is_replaced(void **state)
{
    (void)state;
    start_with_stamps();
    restart_after(-100 * NS_PER_HOUR);
    tick_after(NS_PER_MINUTE);
    assert_int_equal(collectors, 0);
    restart_after(NS_PER_HOUR);
    tick_after(NS_PER_MINUTE);
    assert_int_equal(collectors, 1);
}

static void time_without_a_schedule_is_not_made_up(void **state)
{
    (void)state;
    start_with_stamps();
    registry->settings.gc.interval_ns = 0;
    restart_after(NS_PER_HOUR);
    tick_after(NS_PER_MINUTE);
    registry->settings.gc.interval_ns = NS_PER_HOUR;
    restart_after(NS_PER_HOUR);
    tick_after(NS_PER_MINUTE);
    assert_int_equal(collectors, 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(gc_is_refused_if_any_precondition_fails),
        TEST(unreadable_objects_need_evidence_of_all_storage_nodes),
        TEST(second_writer_is_found_through_the_environment),
        TEST(job_outlasts_a_new_bundle_with_the_same_storage),
        TEST(collector_learns_that_the_store_has_a_single_copy),
        TEST(replica_counts_as_down_if_its_breaker_or_its_node_fails),
        TEST(resume_stops_an_inspection_first),
        TEST(only_active_node_runs_scheduled_gc),
        TEST(due_gc_is_postponed_while_healing_or_paused),
        TEST(due_gc_waits_for_all_nodes_of_a_replicated_garage),
        TEST(new_active_node_takes_over_a_postponed_gc_once),
        TEST(last_success_of_any_node_is_kept_unless_it_is_in_the_future),
        TEST(runs_missed_while_off_are_made_up_once),
        TEST(postponed_run_outlasts_a_restart),
        TEST(second_incomplete_run_in_a_row_is_overdue),
        TEST(shutdown_or_clock_step_alone_is_not_overdue),
        TEST(lag_outlasts_a_restart_and_a_failover),
        TEST(run_of_another_node_is_not_made_up),
        TEST(backup_leaves_a_missed_run_to_the_active_node),
        TEST(run_without_an_active_node_is_made_up),
        TEST(stamp_from_the_future_is_replaced),
        TEST(time_without_a_schedule_is_not_made_up),
        TEST(gc_that_loses_a_replica_is_repeated_five_times),
        TEST(release_of_a_stopped_run_ends_the_pending_run),
        TEST(skipped_retention_warns_until_a_run_applies_it),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
