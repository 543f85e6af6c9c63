/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A node says that it is closed only while nothing of it can write, and a round only if all say so. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/bundle.h"
#include "base/macro.h"
#include "supervisord/commands/command.h"
#include "supervisord/core/gc/coordinator.h"
#include "supervisord/core/gc/precondition.h"
#include "supervisord/core/gc/round.h"
#include "supervisord/core/handover/holds.h"
#include "supervisord/core/state/launcher.h"
#include "tests/supervisord/core_fixture.h"
#include "tests/supervisord/replace.h"

REPLACE(launcher_send_with_fd);

#define CLOSED (WORLD_GC_HELD | WORLD_GC_STOPPED)
#define WAITS  "(waits)"

static struct core *const core = &core_fixture.core;
static struct world *const world = &core_fixture.core.world;
static struct world_registry *const registry = &core_fixture.world.registries[0];
static struct gc_gate *gate;
static struct gc_order order;
static struct monotime now;
static char said[ERR_TEXT_BYTES], folder[32], note[48];
static int collectors; /* that the launcher was asked for */

int __wrap_launcher_send_with_fd(struct core *asker, const struct wire_layout *layout,
                                 const void *goal, int fd)
{
    (void)asker;
    (void)layout;
    (void)goal;
    (void)fd;
    collectors++;
    return 0;
}

static void take_result(void *owner, const char *refusal)
{
    (void)owner;
    snprintf(said, sizeof(said), "%s", refusal);
    loop_stop(core->loop, 0);
}

static void take_answer(void *owner, uint64_t call, const char *refusal)
{
    (void)call;
    take_result(owner, refusal);
}

static const char *give(enum gc_order_kind kind)
{
    order.kind = (uint8_t)kind;
    take_result(NULL, WAITS);
    gc_gate_handle_order(gate, &order, (struct gc_gate_client){take_answer, NULL, 0}, now);
    return said;
}

static const char *step(int64_t span_ns)
{
    now = monotime_add(now, span_ns);
    gc_gate_step(gate, now);
    return said;
}

static int set_up(void **state)
{
    struct err err;

    (void)state;
    core_fixture_init();
    world_fixture_init_well(&core_fixture.world);
    *world = core_fixture.world.world;
    command_register_names(world);
    world->breakers = (struct breaker_view){.peer_count = 1};
    core->may_send_goals = registry->settings.drains = registry->is_sent = registry->sent.run =
        true;
    snprintf(registry->settings.params.listen, REGISTRY_LISTEN_BYTES, ":5000");
    snprintf(folder, sizeof(folder), "/tmp/regha-gate-XXXXXX");
    assert_non_null(mkdtemp(folder));
    snprintf(note, sizeof(note), "%s/gc-closed", folder);
    assert_int_equal(loop_new(NS_PER_S, &core->loop, &err), 0);
    now = monotime_now();
    gate = gc_gate_new(core, folder, now);
    order = (struct gc_order){.token = 7, .span_ns = NS_PER_HOUR};
    gc_precondition_fill_order(world, registry, &order);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    gc_coordinator_free(core);
    gc_gate_free(gate);
    loop_free(core->loop);
    unlink(note);
    rmdir(folder);
    return 0;
}

/* Up to the step that would find it closed. */
static void end_registry(void)
{
    assert_string_equal(give(GC_ORDER_CLOSE), WAITS);
    step(NS_PER_MS);
    assert_int_equal(world->gc_pause.effects, WORLD_GC_HELD);
    core->holds = (struct holds){.status.held = true, .confirmed_goal_at = now};
    step(0);
    step(100 * NS_PER_MS);
    assert_int_equal(world->gc_pause.effects, CLOSED);
    registry->sent.run = false;
    registry->status.state = REGISTRY_STOPPED;
    registry->status.pid = registry->status.code = 0;
    registry->status.cause = REGISTRY_CAUSE_ASKED;
    registry->status.exits[REGISTRY_CAUSE_ASKED]++;
    assert_string_equal(step(0), WAITS); /* that status may be an old one */
    registry->status.read_serial = UINT32_MAX;
}

static const char *keep(void)
{
    for (give(GC_ORDER_KEEP); strcmp(said, WAITS) == 0;)
        loop_run(core->loop);
    return said;
}

#define WHILE(place, value, result, words)                                                         \
    do {                                                                                           \
        const __typeof__(place) former = place;                                                    \
        place = value;                                                                             \
        assert_non_null(strstr(result, words));                                                    \
        place = former;                                                                            \
    } while (0)
#define REFUSES(place, value, words) WHILE(place, value, give(GC_ORDER_CLOSE), words)

static void each_doubt_refuses(void **state)
{
    struct probe_state *probe = &core_fixture.world.probes.states[0];
    struct world_registry other = *registry, *both[] = {registry, &other};

    (void)state;
    assert_string_equal(give(GC_ORDER_ASK), "");
    probe->params.type = PROBE_TYPE_MINIO;
    REFUSES(probe->health, PROBE_DOWN, "is down");
    REFUSES(probe->healing_drives, 1, "healing");
    REFUSES(world->breakers.in_doubt, true, "silent");
    REFUSES(world->breakers.peers[0].is_refusing, true, "degraded");
    REFUSES(world->has_no_key, true, "no cluster key");
    REFUSES(world->nodes[2]->reachable, false, "n3 is not heard");
    REFUSES(world->nodes[2]->settings.witness, true, "list of nodes");
    REFUSES(world->processes[WORLD_LAUNCHER].connected, false, "is away");
    REFUSES(world->routers[0]->handover.phase, HANDOVER_RELEASING, "handed over");
    REFUSES(order.bundle[0], 'x', "bundle");
    REFUSES(order.registry[0], 'x', "not known");
    REFUSES(registry->settings.drains, false, "draintimeout");
    REFUSES(registry->status.draining_pid, 1, "former process");
    registry->status.pid = 0;
    REFUSES(registry->status.cause, REGISTRY_CAUSE_PORT_TAKEN, "another program");
    world->registries = both;
    REFUSES(world->registry_count, 2, "same storage");
    give(GC_ORDER_OPEN);
    assert_string_equal(give(GC_ORDER_CLOSE), "that close is over");
    assert_int_equal(world->gc_pause.effects, 0);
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
        {{BUNDLE_CONFIG, "", yaml, (size_t)length},
         {BUNDLE_ARGUMENT, "", "/none", strlen("/none")},
         {BUNDLE_ENVIRONMENT, "REGISTRY_STORAGE_S3_BUCKET", override, strlen(override)}}};
    const int64_t encoded = bundle_encode(&bundle, bytes, sizeof(bytes));

    assert_true(encoded > 0);
    digest_of(bytes, (size_t)encoded, digest);
    assert_true(facts_set_running(&core->facts, config, digest, bytes, (size_t)encoded));
    /* A known digest is not parsed again: these bytes would fail and change the facts. */
    assert_false(facts_set_running(&core->facts, config, digest, bytes, 1));
}

static void second_writer_is_found_through_the_environment(void **state)
{
    struct world_registry other = *registry, *both[] = {registry, &other};

    (void)state;
    snprintf(other.settings.params.config, sizeof(other.settings.params.config), "/other.yml");
    world->registries = both;
    run_on_bucket(registry->settings.params.config, "images", "images");
    run_on_bucket("/other.yml", "placeholder", "images");
    REFUSES(world->registry_count, 2, "same storage");
    run_on_bucket("/other.yml", "images", "elsewhere");
    world->registry_count = 2;
    assert_string_equal(give(GC_ORDER_ASK), "");
    world->registry_count = 1;
}

static void closed_when_the_process_is_gone_and_until_the_deadline(void **state)
{
    struct kernel_hold_goal goal;

    (void)state;
    end_registry();
    WHILE(registry->status.state, REGISTRY_STOPPING, step(0), WAITS);
    WHILE(registry->status.draining_pid, 1, step(0), WAITS);
    assert_string_equal(step(0), "");
    holds_collect(world, &goal);
    assert_int_equal(goal.endpoint_count, 1 + world->routers[0]->settings.params.address_count);
    REFUSES(order.token, 8, "earlier close");
    WHILE(order.token, 8, give(GC_ORDER_KEEP), "not stayed closed");
    WHILE(order.token, 8, give(GC_ORDER_OPEN), "");
    assert_int_equal(world->gc_pause.effects, CLOSED);
    step(order.span_ns);
    assert_string_equal(give(GC_ORDER_KEEP), "it has not stayed closed");
    step(NS_PER_MINUTE);
    assert_int_equal(world->gc_pause.effects, 0);
}

static void read_only_when_the_registry_says_so(void **state)
{
    (void)state;
    order.readonly = true;
    registry->status.read_serial = UINT32_MAX;
    assert_string_equal(give(GC_ORDER_CLOSE), WAITS);
    assert_int_equal(world->gc_pause.effects, WORLD_GC_READONLY);
    WHILE(registry->status.readonly, true, step(0), WAITS); /* the launcher is not told yet */
    registry->sent.readonly = true;
    assert_string_equal(step(0), WAITS); /* the process that writes still runs */
    registry->status.readonly = true;
    WHILE(registry->status.draining_pid, 1, step(0), WAITS);
    assert_string_equal(step(0), "");
    WHILE(registry->status.readonly, false, give(GC_ORDER_KEEP), "not stayed closed");
    assert_string_equal(keep(), "");
    give(GC_ORDER_OPEN);
    assert_int_equal(world->gc_pause.effects, 0);
}

static void a_killed_registry_is_no_close(void **state)
{
    (void)state;
    end_registry();
    WHILE(registry->status.cause, REGISTRY_CAUSE_KILLED, step(0), "good order");
}

static void the_next_reghad_stays_closed(void **state)
{
    (void)state;
    end_registry();
    step(0);
    WHILE(folder[strlen("/tmp/regha")], '/', keep(), "cannot be noted");
    assert_string_equal(keep(), "");
    gc_gate_free(gate);
    world->gc_pause = (struct world_gc_pause){.effects = 0};
    gate = gc_gate_new(core, folder, now);
    step(order.span_ns - 1);
    assert_int_equal(world->gc_pause.effects, CLOSED);
    assert_string_equal(give(GC_ORDER_KEEP), "it has not stayed closed");
    step(1);
    assert_int_equal(world->gc_pause.effects, WORLD_GC_HELD);
}

static void a_round_needs_every_node(void **state)
{
    static const struct {
        int32_t result;
        const char *words;
    } rows[] = {{WORLD_DONE, ""},
                {WORLD_FAILED, "n4: it refuses"},
                {-ETIMEDOUT, "n4: its reghad does not answer: Connection timed out"},
                {-EOPNOTSUPP, "n4: its version of regha cannot close a registry; upgrade it"}};
    struct gc_round_client asker = {.done = take_result};

    (void)state;
    world->nodes[3]->settings.witness = false;
    gc_precondition_fill_order(world, registry, &order);
    for (size_t at = 0; at < ARRAY_SIZE(rows); at++) {
        take_result(NULL, WAITS);
        gc_round_start(&asker, core, gate, &order, now);
        core_fixture_reply(WORLD_DONE, "");
        core_fixture_reply(WORLD_DONE, "");
        assert_string_equal(said, WAITS);
        core_fixture_reply(rows[at].result, "");
        assert_string_equal(said, rows[at].words);
    }
}

static void schedule_hourly(void)
{
    struct err err;

    collectors = 0;
    registry->gc = (struct world_gc){.is_running = false};
    registry->settings.gc = (struct settings_gc){.every_ns = NS_PER_HOUR};
    assert_int_equal(gc_coordinator_new(core, &err), 0);
    gc_coordinator_tick(core, now);
    assert_true(registry->gc.next_wall_ns > world->wall_ns);
}

/* Returns why the collection is postponed. */
static const char *tick_at(int64_t wall_ns)
{
    world->wall_ns = wall_ns;
    gc_coordinator_tick(core, now);
    return registry->gc.postponed;
}

static void only_the_active_node_follows_the_schedule(void **state)
{
    (void)state;
    schedule_hourly();
    const int64_t due_ns = registry->gc.next_wall_ns;
    WHILE(registry->follows->leader->status.state, VRRP_BACKUP, tick_at(due_ns), "");
    tick_at(due_ns + NS_PER_HOUR - 1); /* a node that is Active now does not make up for it */
    assert_int_equal(collectors, 0);
    tick_at(due_ns + NS_PER_HOUR);
    tick_at(due_ns + NS_PER_HOUR + NS_PER_S);
    assert_int_equal(collectors, 1);
}

static void a_collection_that_is_due_waits_for_the_storage(void **state)
{
    (void)state;
    schedule_hourly();
    const int64_t due_ns = registry->gc.next_wall_ns;
    WHILE(world->breakers.peers[0].is_refusing, true, tick_at(due_ns), "degraded");
    WHILE(world->operator.paused_until_wall_ns, INT64_MAX, tick_at(due_ns + NS_PER_S), "paused");
    assert_int_equal(collectors, 0);
    assert_string_equal(tick_at(due_ns + NS_PER_MINUTE), "");
    assert_int_equal(collectors, 1);
    assert_int_equal(registry->gc.next_wall_ns, due_ns + NS_PER_HOUR);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(each_doubt_refuses),
        TEST(second_writer_is_found_through_the_environment),
        TEST(closed_when_the_process_is_gone_and_until_the_deadline),
        TEST(read_only_when_the_registry_says_so),
        TEST(a_killed_registry_is_no_close),
        TEST(the_next_reghad_stays_closed),
        TEST(a_round_needs_every_node),
        TEST(only_the_active_node_follows_the_schedule),
        TEST(a_collection_that_is_due_waits_for_the_storage),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
