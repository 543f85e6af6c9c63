/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests how probe results (MinIO health checks, bucket reads and writes) become evidence about the
 * storage.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/macro.h"
#include "probes/health.h"
#include "supervisord/core/inputs/policy_inputs.h"
#include "tests/supervisord/world_fixture.h"

#define READ_AND_WRITE (STORAGE_OPERATION_READ | STORAGE_OPERATION_WRITE)

static const struct row {
    const char *rule;
    bool writes;
    enum probe_health health;
    enum probe_storage_access readable;
    size_t count;
    struct {
        unsigned uses;
        enum probe_health health;
    } wanted[2];
} rows[] = {
    {"well",
     true,
     PROBE_HEALTH_UP,
     PROBE_STORAGE_ACCESS_WORKS,
     1,
     {{READ_AND_WRITE, PROBE_HEALTH_UP}}},
    {"reads work, writes do not",
     true,
     PROBE_HEALTH_DOWN,
     PROBE_STORAGE_ACCESS_WORKS,
     2,
     {{STORAGE_OPERATION_WRITE, PROBE_HEALTH_DOWN}, {STORAGE_OPERATION_READ, PROBE_HEALTH_UP}}},
    {"nothing works",
     true,
     PROBE_HEALTH_DOWN,
     PROBE_STORAGE_ACCESS_FAILS,
     2,
     {{STORAGE_OPERATION_WRITE, PROBE_HEALTH_DOWN}, {STORAGE_OPERATION_READ, PROBE_HEALTH_DOWN}}},
    {"of reads nothing is known",
     true,
     PROBE_HEALTH_DOWN,
     PROBE_STORAGE_ACCESS_UNKNOWN,
     1,
     {{READ_AND_WRITE, PROBE_HEALTH_DOWN}}},
    {"not yet known",
     true,
     PROBE_HEALTH_UNKNOWN,
     PROBE_STORAGE_ACCESS_UNKNOWN,
     1,
     {{READ_AND_WRITE, PROBE_HEALTH_UNKNOWN}}},
    {"nothing is written",
     false,
     PROBE_HEALTH_DOWN,
     PROBE_STORAGE_ACCESS_FAILS,
     1,
     {{STORAGE_OPERATION_READ, PROBE_HEALTH_DOWN}}},
};

/*
 * Turns the fixture's last probe into a bucket probe and gathers the evidence. The other probes
 * check MinIO.
 */
static void gather(const struct row *row, struct world_fixture *fixture,
                   struct collected_failover_inputs *got)
{
    struct core core = {.world = fixture->world};
    struct probe_state *bucket = &fixture->probes.states[fixture->probes.count - 1];

    bucket->params.type = PROBE_TYPE_S3;
    bucket->params.failure_scope = PROBE_FAILURE_SCOPE_SHARED;
    bucket->params.bucket.write_key[0] = row->writes ? 'w' : '\0';
    bucket->health = row->health;
    bucket->read_access = row->readable;
    bucket->has_refused_write = row->writes && row->health == PROBE_HEALTH_DOWN;
    policy_inputs_gather(&core, &fixture->routers[0], fixture->now, got);
}

/* The read state has its own change time, however long writes have been failing. */
static void test_read_state_has_own_change_time(void **unused)
{
    struct world_fixture fixture;
    struct collected_failover_inputs got;

    (void)unused;
    world_fixture_init(&fixture);
    struct probe_state *bucket = &fixture.probes.states[fixture.probes.count - 1];
    bucket->health_changed_at.ns = fixture.now.ns - 300 * NS_PER_S;
    bucket->read_access_changed_at.ns = fixture.now.ns - NS_PER_S;
    gather(&rows[1], &fixture, &got);
    assert_int_equal(got.inputs.storage_probes[2].cluster_wide_state.changed_at.ns,
                     bucket->health_changed_at.ns);
    assert_int_equal(got.inputs.storage_probes[3].cluster_wide_state.changed_at.ns,
                     bucket->read_access_changed_at.ns);
    gather(&rows[2], &fixture, &got);
    assert_int_equal(got.inputs.storage_probes[3].cluster_wide_state.failing_since.ns,
                     bucket->read_access_changed_at.ns);
}

static void test_full_storage_is_not_write_inputs(void **unused)
{
    struct world_fixture fixture;
    struct collected_failover_inputs got;

    (void)unused;
    world_fixture_init(&fixture);
    fixture.probes.states[fixture.probes.count - 1].is_storage_full = true;
    gather(&rows[1], &fixture, &got);
    assert_int_equal(got.inputs.storage_probes[2].operation_mask, 0);
    assert_int_equal(got.inputs.storage_probes[3].operation_mask, STORAGE_OPERATION_READ);
}

/*
 * S: success. T: the read times out. W: the write times out. I: the write is interrupted.
 * B: the write is throttled. R: the write is refused.
 */
static struct probe_verdict make_verdict(char letter)
{
    struct probe_verdict verdict = {.outcome = PROBE_OUTCOME_FAILURE,
                                    .reason = PROBE_REASON_TIMEOUT,
                                    .read_access = PROBE_STORAGE_ACCESS_WORKS};

    if (letter == 'S') {
        verdict.outcome = PROBE_OUTCOME_SUCCESS;
        verdict.reason = PROBE_REASON_NONE;
        verdict.write_access = PROBE_STORAGE_ACCESS_WORKS;
    } else if (letter == 'T') {
        verdict.read_access = PROBE_STORAGE_ACCESS_FAILS;
    } else if (letter == 'W' || letter == 'I') {
        verdict.outcome = PROBE_OUTCOME_UNKNOWN;
        verdict.reason = letter == 'I' ? PROBE_REASON_CONNECTION_RESET : PROBE_REASON_TIMEOUT;
    } else {
        verdict.reason = PROBE_REASON_BAD_STATUS;
        verdict.write_access = PROBE_STORAGE_ACCESS_FAILS;
        verdict.is_write_throttled = letter == 'B';
    }
    return verdict;
}

/* `outages` has an x for each attempt after which the storage must count as unwritable. */
static void expect_write_outages(const char *attempts, const char *outages)
{
    struct world_fixture fixture;
    struct collected_failover_inputs got;
    const struct storage_probe_status *writes = &got.inputs.storage_probes[2];

    world_fixture_init(&fixture);
    gather(&rows[0], &fixture, &got);
    const struct core core = {.world = fixture.world};
    struct probe_state *bucket = &fixture.probes.states[fixture.probes.count - 1];
    bucket->params.rise = 2;
    bucket->params.fall = 3;
    for (size_t i = 0; attempts[i] != '\0'; i++) {
        const struct probe_verdict verdict = make_verdict(attempts[i]);

        (void)probe_health_record_attempt(bucket, &verdict, fixture.now, fixture.now);
        policy_inputs_gather(&core, &fixture.routers[0], fixture.now, &got);
        const bool is_outage = (writes->operation_mask & STORAGE_OPERATION_WRITE) &&
                               writes->cluster_wide_state.health == PROBE_HEALTH_DOWN;
        if (is_outage != (outages[i] == 'x'))
            fail_msg("%s: attempt %zu", attempts, i + 1);
    }
}

static void test_slow_writes_count_only_after_a_refused_one(void **unused)
{
    (void)unused;
    expect_write_outages("STTTWWSS", "--------");
    expect_write_outages("STTTI", "-----");
    expect_write_outages("SBBBBSS", "-------");
    expect_write_outages("SRSTTTWS", "--------");
    expect_write_outages("SRRRWSRSSTTT", "---xxxxx----");
    expect_write_outages("STTTRW", "----xx");
}

/* A registry counts as recovered once it has served for some time without a failure. */
static void test_registry_recovers_after_stable_period(void **unused)
{
    struct world_fixture fixture;
    struct collected_failover_inputs got;

    (void)unused;
    world_fixture_init_healthy(&fixture);
    struct core core = {.world = fixture.world};
    struct probe_state *ready = &fixture.probes.states[3];
    policy_inputs_gather(&core, &fixture.routers[0], fixture.now, &got);
    assert_int_equal(got.inputs.registry_count, 1);
    assert_true(got.inputs.registries[0].is_healthy);
    ready->health_changed_at = monotime_add(fixture.now, -4 * NS_PER_S);
    policy_inputs_gather(&core, &fixture.routers[0], fixture.now, &got);
    assert_false(got.inputs.registries[0].is_healthy);
    ready->health_changed_at = monotime_add(fixture.now, -5 * NS_PER_S);
    ready->first_failure_started_at = fixture.now;
    policy_inputs_gather(&core, &fixture.routers[0], fixture.now, &got);
    assert_false(got.inputs.registries[0].is_healthy);
}

/*
 * During a bundle trial the start timeout is longer, so that the registry is not restarted just
 * before the rollback.
 */
static void test_bundle_trial_extends_start_timeout(void **unused)
{
    struct world_fixture fixture;
    struct collected_failover_inputs got;

    (void)unused;
    world_fixture_init_healthy(&fixture);
    struct core core = {.world = fixture.world};
    const int64_t usual_ns = fixture.registries[0].settings.start_timeout_ns;
    policy_inputs_gather(&core, &fixture.routers[0], fixture.now, &got);
    assert_int_equal(got.inputs.registries[0].start_timeout_ns, usual_ns);
    fixture.registries[0].bundle.config_trial.state = BUNDLE_CONFIG_TRIAL_IN_PROGRESS;
    policy_inputs_gather(&core, &fixture.routers[0], fixture.now, &got);
    assert_true(got.inputs.registries[0].start_timeout_ns > usual_ns);
}

static void test_bucket_probe_yields_read_and_write_inputs(void **unused)
{
    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        struct world_fixture fixture;
        struct collected_failover_inputs got;

        world_fixture_init(&fixture);
        gather(&rows[i], &fixture, &got);
        /* Two of the MinIO probes are shared: the write quorum and the read quorum. */
        if (got.inputs.storage_probe_count != 2 + rows[i].count)
            fail_msg("%s: %zu stores", rows[i].rule, got.inputs.storage_probe_count);
        assert_int_equal(got.inputs.storage_probes[0].operation_mask, STORAGE_OPERATION_WRITE);
        assert_int_equal(got.inputs.storage_probes[1].operation_mask, STORAGE_OPERATION_READ);
        for (size_t store_index = 0; store_index < rows[i].count; store_index++) {
            const struct storage_probe_status *store = &got.inputs.storage_probes[2 + store_index];

            if (store->operation_mask != rows[i].wanted[store_index].uses ||
                store->cluster_wide_state.health != rows[i].wanted[store_index].health)
                fail_msg("%s: store %zu: uses %u, health %d", rows[i].rule, store_index,
                         store->operation_mask, (int)store->cluster_wide_state.health);
        }
    }
}

/*
 * The required probes and the registries of all group members count for the whole group, each once.
 */
static void test_group_merges_inputs_of_members(void **unused)
{
    struct world_fixture fixture;
    struct collected_failover_inputs got;

    (void)unused;
    world_fixture_init(&fixture);
    struct core core = {.world = fixture.world};
    struct settings_router *leader = &fixture.routers[0].settings;
    struct settings_router *other = &fixture.routers[1].settings;

    for (size_t i = 0; i < 2; i++)
        snprintf(other->required_probes[i], sizeof(other->required_probes[i]), "%s",
                 i == 0 ? leader->required_probes[0] : fixture.probes.states[1].params.name);
    other->required_probe_count = 2;
    snprintf(fixture.registries[0].settings.router_name, VRRP_PARAMS_NAME_BYTES, "%s",
             other->params.name);
    fixture.registries[0].tracked_router = &fixture.routers[1];
    policy_inputs_gather(&core, &fixture.routers[0], fixture.now, &got);
    assert_int_equal(got.inputs.required_probe_count, 1);
    assert_int_equal(got.inputs.registry_count, 0);
    fixture.routers[1].group_leader = &fixture.routers[0];
    policy_inputs_gather(&core, &fixture.routers[0], fixture.now, &got);
    assert_int_equal(got.inputs.required_probe_count, 2);
    assert_string_equal(got.required_probe_names[1], other->required_probes[1]);
    assert_int_equal(got.inputs.registry_count, 1);
    assert_ptr_equal(got.registries[0], &fixture.registries[0]);
}

/* An operator's stop override is evidence; a read-only override is not. */
static void test_stop_override_is_inputs(void **unused)
{
    struct world_fixture fixture;
    struct collected_failover_inputs got;

    (void)unused;
    world_fixture_init(&fixture);
    struct core core = {.world = fixture.world};
    struct operator_registry_override *override = operator_add_registry_override(
        &core.world.overrides, fixture.registries[0].settings.params.name);

    override->write_override = OPERATOR_WRITE_OVERRIDE_READONLY;
    policy_inputs_gather(&core, &fixture.routers[0], fixture.now, &got);
    assert_false(got.inputs.registries[0].is_stopped_by_operator);
    override->run_override = OPERATOR_RUN_OVERRIDE_STOP;
    policy_inputs_gather(&core, &fixture.routers[0], fixture.now, &got);
    assert_true(got.inputs.registries[0].is_stopped_by_operator);
    fixture.peers[0].is_reachable = true;
    fixture.peers[0].status_received_at = fixture.now;
    fixture.peers[0].status.registry_count = 1;
    fixture.peers[0].status.registries[0] =
        (struct peer_status_registry){.name_hash = peer_status_hash_name(override->name),
                                      .last_failure_age_ns = PEER_STATUS_AGE_NEVER};
    policy_inputs_gather(&core, &fixture.routers[0], fixture.now, &got);
    assert_int_equal(got.inputs.peers[0].stopped_registry_mask, 0);
    fixture.peers[0].status.registries[0].flags = PEER_STATUS_REGISTRY_STOPPED;
    policy_inputs_gather(&core, &fixture.routers[0], fixture.now, &got);
    assert_int_equal(got.inputs.peers[0].stopped_registry_mask, 1);
}

/* If a peer sends no heartbeats, its adverts still show that it is Active. */
static void test_adverts_identify_unreachable_active_peer(void **unused)
{
    struct world_fixture fixture;
    struct collected_failover_inputs got;

    (void)unused;
    world_fixture_init(&fixture);
    struct core core = {.world = fixture.world};
    struct vrrp_status *status = &fixture.routers[0].status;
    struct world_node *other = &fixture.peers[0];

    other->is_reachable = false;
    other->status.operator_mode = OPERATOR_MODE_MAINTENANCE;
    status->state = VRRP_BACKUP;
    policy_inputs_gather(&core, &fixture.routers[0], fixture.now, &got);
    assert_false(got.inputs.peers[0].is_active);
    assert_true(got.inputs.peers[0].is_out_of_service);
    status->active_address = other->settings.address;
    policy_inputs_gather(&core, &fixture.routers[0], fixture.now, &got);
    assert_true(got.inputs.peers[0].is_active);
    assert_false(got.inputs.peers[0].is_out_of_service);
    assert_false(got.inputs.peers[0].is_reachable);
    assert_false(got.inputs.peers[1].is_active);
}

/*
 * A failed read may be the storage's fault. If the storage probe is disabled here, the peers'
 * results are used.
 */
static void test_peers_substitute_for_disabled_storage_probe(void **unused)
{
    struct world_fixture fixture;
    struct collected_failover_inputs got;

    (void)unused;
    world_fixture_init(&fixture);
    struct core core = {.world = fixture.world};
    struct probe_state *read_probe = &fixture.probes.states[3],
                       *storage_probe = &fixture.probes.states[1];
    struct world_node *other = &fixture.peers[0];

    assert_string_equal(fixture.routers[0].settings.required_probes[0], read_probe->params.name);
    snprintf(read_probe->params.storage_probe_name, sizeof(read_probe->params.storage_probe_name),
             "%s", storage_probe->params.name);
    read_probe->first_failure_started_at = monotime_add(fixture.now, -100 * NS_PER_S);
    storage_probe->health = PROBE_HEALTH_UNKNOWN;
    policy_inputs_gather(&core, &fixture.routers[0], fixture.now, &got);
    assert_true(got.inputs.required_probes[0].may_be_storage_failure);
    storage_probe->health = PROBE_HEALTH_NOT_APPLICABLE;
    policy_inputs_gather(&core, &fixture.routers[0], fixture.now, &got);
    assert_true(got.inputs.required_probes[0].may_be_storage_failure); /* No node has a result. */
    other->status_received_at = fixture.now;
    other->status.probe_count = 1;
    other->status.probes[0] =
        (struct peer_status_probe){peer_status_hash_name(storage_probe->params.name),
                                   PROBE_HEALTH_UP,
                                   0,
                                   PEER_STATUS_AGE_NEVER,
                                   0,
                                   false};
    other->probe_ok_on_peer_since[0] = fixture.now;
    policy_inputs_gather(&core, &fixture.routers[0], fixture.now, &got);
    /* Too recent: what failed together with the storage may still be recovering. */
    assert_true(got.inputs.required_probes[0].may_be_storage_failure);
    other->probe_ok_on_peer_since[0] = monotime_add(fixture.now, -90 * NS_PER_S);
    policy_inputs_gather(&core, &fixture.routers[0], fixture.now, &got);
    assert_false(got.inputs.required_probes[0].may_be_storage_failure);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_registry_recovers_after_stable_period),
        cmocka_unit_test(test_bundle_trial_extends_start_timeout),
        cmocka_unit_test(test_bucket_probe_yields_read_and_write_inputs),
        cmocka_unit_test(test_read_state_has_own_change_time),
        cmocka_unit_test(test_full_storage_is_not_write_inputs),
        cmocka_unit_test(test_slow_writes_count_only_after_a_refused_one),
        cmocka_unit_test(test_group_merges_inputs_of_members),
        cmocka_unit_test(test_stop_override_is_inputs),
        cmocka_unit_test(test_adverts_identify_unreachable_active_peer),
        cmocka_unit_test(test_peers_substitute_for_disabled_storage_probe)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
