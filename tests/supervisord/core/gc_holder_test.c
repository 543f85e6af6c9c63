/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the ballots for the garbage collector's lease, and this node's own vote. The cluster has
 * four nodes, of which this is n2.
 */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/commands/command.h"
#include "supervisord/core/gc/holder.h"
#include "supervisord/core/gc/precondition.h"
#include "supervisord/core/start_options.h"
#include "tests/supervisord/core_fixture.h"
#include "tests/supervisord/replace.h"

REPLACE(probe_set_run_probe_now);

#define PENDING "(waits)"
#define YES     GC_LEASE_VOTE_GRANTED

static struct core *const core = &core_fixture.core;
static struct world *const world = &core_fixture.core.world;
static struct world_registry *const registry = &core_fixture.world.registries[0];
static struct monotime *const now = &core_fixture.world.now;
static struct gc_voter voter;
static struct gc_holder holder;
static struct gc_request request;
static char last_reply[ERR_TEXT_BYTES], dir[32], marker_path[48];
static int answered_count;

void __wrap_probe_set_run_probe_now(struct probe_set *set, const char *name, struct monotime at)
{
    (void)set;
    (void)name;
    (void)at;
}

static void record_reply(void *owner, const char *refusal)
{
    (void)owner;
    snprintf(last_reply, sizeof(last_reply), "%s", refusal);
}

/* Answers each open request of the latest ballot: n1 with `first`, the others with `others`. */
static const char *answer(int32_t first, int32_t others)
{
    const int sent_count = core_fixture.requests_sent;

    for (size_t node = 0; answered_count < sent_count; node++) {
        if (world->nodes[node]->is_local || !world->nodes[node]->is_reachable)
            continue;
        answered_count++;
        core_fixture.last_request.node = node;
        core_fixture_reply(node == 0 ? first : others, "reason");
    }
    return last_reply;
}

static const char *send_request(enum gc_request_kind kind)
{
    record_reply(NULL, PENDING);
    gc_holder_handle_request(&holder, &(struct gc_request){.kind = (uint8_t)kind}, *now);
    return last_reply;
}

/* Lets the period of retries pass, so that a failed ballot is final. */
static const char *answer_late(int32_t first, int32_t others)
{
    *now = monotime_add(*now, 4 * NS_PER_S);
    return answer(first, others);
}

static enum gc_lease_vote vote_for(uint64_t job_id, enum gc_request_kind kind)
{
    struct err err;

    request.id = job_id;
    request.kind = (uint8_t)kind;
    return gc_voter_vote(&voter, &request, 0, *now, &err);
}

static void stop_loop(struct loop_timer *timer, struct monotime at)
{
    (void)timer;
    (void)at;
    loop_stop(core->loop, 0);
}

static void wait_for_marker(void)
{
    struct loop_timer timer;

    loop_timer_init(&timer, "test", stop_loop, NULL);
    while (!gc_marker_is_written(&voter.removal_marker)) {
        assert_int_equal(
            loop_timer_set(core->loop, &timer, monotime_add(monotime_now(), NS_PER_MS)), 0);
        loop_run(core->loop);
    }
}

static bool is_interrupted(void)
{
    return gc_voter_is_removal_interrupted(&voter, request.registry, *now);
}

static int set_up(void **state)
{
    struct err err;

    (void)state;
    core_fixture_init();
    world_fixture_init_healthy(&core_fixture.world);
    *world = core_fixture.world.world;
    command_register_names_for_metrics(world);
    core->may_send_desired_state = registry->settings.is_config_parsed = true;
    start_options_track_cache_use(registry);
    snprintf(dir, sizeof(dir), "/tmp/regha-lease-XXXXXX");
    assert_non_null(mkdtemp(dir));
    snprintf(marker_path, sizeof(marker_path), "%s/gc-removal", dir);
    assert_int_equal(loop_new(NS_PER_S, &core->loop, &err), 0);
    request = (struct gc_request){.duration_ns = GC_LEASE_DURATION_NS};
    gc_precondition_fill_request(world, registry, &request);
    gc_voter_init(&voter, core, dir);
    gc_holder_init(&holder, &voter, record_reply, NULL);
    gc_holder_begin_job(&holder, &request, false);
    answered_count = core_fixture.requests_sent;
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    answer(YES, YES);
    gc_holder_end_job(&holder, GC_OUTCOME_NONE, *now);
    answer(YES, YES);
    gc_voter_fini(&voter);
    loop_free(core->loop);
    unlink(marker_path);
    rmdir(dir);
    return 0;
}

static void first_ballot_names_the_objection(void **state)
{
    static const struct {
        int32_t first, others;
        const char *message;
    } rows[] = {
        {-ETIMEDOUT, -ECONNREFUSED, "fewer than a majority of the nodes are reachable"},
        {WORLD_COMMAND_FAILED, YES, "n1: the node runs an older release of regha; upgrade it"},
        {-EOPNOTSUPP, YES, "n1: the node runs an older release of regha; upgrade it"},
        {GC_LEASE_VOTE_POSTPONED, YES, "n1: reason"},
        {1000, YES, "n1: reason"},
        {-ETIMEDOUT, YES, ""},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        gc_holder_begin_job(&holder, &request, false);
        assert_string_equal(send_request(GC_REQUEST_HOLD_LEASE), PENDING);
        assert_string_equal(answer_late(rows[i].first, rows[i].others), rows[i].message);
        gc_holder_end_job(&holder, GC_OUTCOME_NONE, *now);
        answer(YES, YES);
        assert_false(gc_lease_is_granted(&voter.grant, *now));
    }
}

static void collection_on_another_node_settles_a_failed_or_postponed_run(void **state)
{
    struct world_gc *gc = &registry->gc;

    (void)state;
    *gc = (struct world_gc){.is_retention_skipped = true, .schedule.is_pending = true};
    request.duration_ns = 0;
    vote_for(1, GC_REQUEST_HOLD_LEASE);
    assert_true(!gc->is_failure_handled && gc->schedule.is_pending);
    request.outcome = GC_OUTCOME_RETENTION_SKIPPED;
    vote_for(2, GC_REQUEST_HOLD_LEASE);
    assert_true(gc->is_failure_handled && !gc->schedule.is_pending && gc->is_retention_skipped);
    request.outcome = GC_OUTCOME_COLLECTED;
    vote_for(3, GC_REQUEST_HOLD_LEASE);
    assert_false(gc->is_retention_skipped);
}

static void broken_tags_change_only_with_a_job_that_has_checked_them(void **state)
{
    (void)state;
    request.duration_ns = 0;
    request.broken_tags = (struct gc_broken_tags){.is_known = true, .count = 2};
    vote_for(1, GC_REQUEST_HOLD_LEASE);
    request.broken_tags = (struct gc_broken_tags){.is_known = false};
    vote_for(2, GC_REQUEST_HOLD_LEASE);
    assert_int_equal(registry->gc.broken_tags.count, 2);
    request.broken_tags.is_known = true;
    vote_for(3, GC_REQUEST_HOLD_LEASE);
    assert_int_equal(registry->gc.broken_tags.count, 0);
}

static void run_that_another_node_has_abandoned_is_forgotten(void **state)
{
    struct world_gc *gc = &registry->gc;

    (void)state;
    *gc = (struct world_gc){.is_retention_skipped = true, .schedule.is_pending = true};
    request.duration_ns = 0;
    request.outcome = GC_OUTCOME_ABANDONED;
    vote_for(1, GC_REQUEST_HOLD_LEASE);
    assert_false(gc->schedule.is_pending);
    assert_true(!gc->is_failure_handled && gc->is_retention_skipped);
}

static void renewal_outlasts_a_brief_loss_of_the_majority(void **state)
{
    (void)state;
    send_request(GC_REQUEST_HOLD_LEASE);
    assert_string_equal(answer(YES, YES), "");
    for (int i = 0; i < 2; i++) {
        assert_string_equal(send_request(GC_REQUEST_HOLD_LEASE), "");
        answer_late(-ETIMEDOUT, -ETIMEDOUT);
    }
    assert_string_equal(send_request(GC_REQUEST_HOLD_LEASE), PENDING);
    assert_non_null(strstr(answer_late(-ETIMEDOUT, -ETIMEDOUT), "majority"));
    *now = monotime_add(*now, 3 * NS_PER_S);
    assert_non_null(strstr(send_request(GC_REQUEST_HOLD_LEASE), "has expired"));
}

static void unreachable_node_must_be_known_to_have_no_cache(void **state)
{
    struct peer_status *status = &world->nodes[0]->status;

    (void)state;
    registry->settings.is_cache_disabled = true;
    world->nodes[0]->is_reachable = false;
    status->registry_count = 1;
    status->registries[0] =
        (struct peer_status_registry){.name_hash = peer_status_hash_name(request.registry)};
    send_request(GC_REQUEST_HOLD_LEASE);
    assert_non_null(strstr(answer_late(YES, YES), "n1: the node does not respond and may still"));
    status->registries[0].flags = PEER_STATUS_REGISTRY_HAS_NO_CACHE;
    send_request(GC_REQUEST_HOLD_LEASE);
    assert_string_equal(answer(YES, YES), "");
}

static enum gc_lease_vote vote_with_processes(int64_t pid, bool has_cache, int64_t draining_pid)
{
    registry->status.pid = pid;
    registry->status.disable_descriptor_cache = !has_cache;
    registry->status.draining_pid = draining_pid;
    start_options_track_cache_use(registry);
    return vote_for(1, GC_REQUEST_HOLD_LEASE);
}

static void vote_waits_for_the_last_process_with_a_cache(void **state)
{
    (void)state;
    registry->settings.is_cache_disabled = true;
    assert_int_equal(vote_with_processes(10, true, 0), GC_LEASE_VOTE_CACHE_IN_USE);
    assert_true(registry->must_stop_using_cache);
    assert_int_equal(vote_with_processes(11, false, 10), GC_LEASE_VOTE_CACHE_IN_USE);
    assert_int_equal(vote_with_processes(11, false, 0), YES);
    assert_int_equal(vote_with_processes(12, false, 11), YES);
    registry->is_cache_use_known = false; /* reghad has restarted. */
    assert_int_equal(vote_with_processes(12, false, 11), GC_LEASE_VOTE_CACHE_IN_USE);
}

static void removal_stays_interrupted_until_a_job_ends_it(void **state)
{
    (void)state;
    assert_int_equal(vote_for(1, GC_REQUEST_BEGIN_REMOVAL), GC_LEASE_VOTE_ABSTAINED);
    wait_for_marker();
    assert_int_equal(vote_for(1, GC_REQUEST_BEGIN_REMOVAL), YES);
    assert_int_equal(vote_for(2, GC_REQUEST_HOLD_LEASE), GC_LEASE_VOTE_ABSTAINED);
    assert_false(is_interrupted());
    *now = monotime_add(*now, GC_LEASE_DURATION_NS);
    assert_true(is_interrupted());
    gc_voter_fini(&voter);
    gc_voter_init(&voter, core, dir);
    assert_true(is_interrupted());
    assert_int_equal(unlink(marker_path), 0); /* The previous reghad's writer continues. */
    assert_int_equal(vote_for(2, GC_REQUEST_BEGIN_REMOVAL), GC_LEASE_VOTE_ABSTAINED);
    wait_for_marker();
    assert_int_equal(access(marker_path, F_OK), 0);
    assert_int_equal(vote_for(2, GC_REQUEST_BEGIN_REMOVAL), YES);
    vote_for(1, GC_REQUEST_END_REMOVAL); /* The first collector was only stalled. */
    assert_true(is_interrupted());
    vote_for(2, GC_REQUEST_END_REMOVAL);
    assert_false(is_interrupted());
    wait_for_marker();
    assert_int_equal(access(marker_path, F_OK), -1);
}

static void witness_reports_a_removal_that_this_node_missed(void **state)
{
    struct world_node *witness = world->nodes[3];

    (void)state;
    witness->settings.is_witness = witness->is_reachable = true;
    witness->status_received_at = *now;
    assert_false(is_interrupted());
    witness->status.gc_removal_name_hash = peer_status_hash_name(request.registry);
    assert_true(is_interrupted());
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(first_ballot_names_the_objection),
        TEST(collection_on_another_node_settles_a_failed_or_postponed_run),
        TEST(run_that_another_node_has_abandoned_is_forgotten),
        TEST(renewal_outlasts_a_brief_loss_of_the_majority),
        TEST(unreachable_node_must_be_known_to_have_no_cache),
        TEST(vote_waits_for_the_last_process_with_a_cache),
        TEST(removal_stays_interrupted_until_a_job_ends_it),
        TEST(broken_tags_change_only_with_a_job_that_has_checked_them),
        TEST(witness_reports_a_removal_that_this_node_missed),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
