/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests when a peer that cannot reach the storage needs a fresh successful probe from this node as
 * proof, and when the write probe may rest.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/core/inputs/storage_watch.h"
#include "tests/supervisord/world_fixture.h"

#define S (NS_PER_S)

static const struct row {
    const char *rule;
    enum probe_health health;
    /* Age of the peer's failure, as reported a second ago; -1 if it has none. */
    int64_t failure_age_ns;
    int64_t success_ago_ns; /* How long ago our last successful probe began. */
    bool is_self, needs_proof;
} rows[] = {
    {"it works there", PROBE_HEALTH_UP, -1, 8 * S, false, false},
    {"it began a moment ago: any success may be older", PROBE_HEALTH_UP, S / 2, S, false, false},
    {"ours began before it", PROBE_HEALTH_UP, 3 * S, 8 * S, false, true},
    {"ours began after it, within what hearsay may take", PROBE_HEALTH_UP, 3 * S, 3 * S, false,
     true},
    {"ours is proof already", PROBE_HEALTH_UP, 3 * S, S, false, false},
    {"and stays it", PROBE_HEALTH_UP, 600 * S, 9 * S, false, false},
    {"it fails here, too", PROBE_HEALTH_DOWN, 3 * S, 8 * S, false, false},
    {"that is our own word", PROBE_HEALTH_UP, 3 * S, 8 * S, true, false},
};

static void test_failing_peer_needs_newer_success(void **unused)
{
    const struct monotime now = {100 * S};

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const struct row *row = &rows[i];
        struct probe_state state = {.health = row->health,
                                    .last_success_started_at = {now.ns - row->success_ago_ns}};
        struct world_node node = {
            .is_local = row->is_self, .is_reachable = true, .status_received_at = {now.ns - S}};
        struct world_node *pointer = &node;
        const struct world world = {.nodes = &pointer, .node_count = 1};

        snprintf(state.params.name, sizeof(state.params.name), "store");
        node.status.probe_count = 1;
        node.status.probes[0] =
            (struct peer_status_probe){.name_hash = peer_status_hash_name("store"),
                                       .health = PROBE_HEALTH_UP,
                                       .failure_streak_age_ns = row->failure_age_ns};
        if (storage_watch_should_reprobe_for_peer(&world, &state, now) != row->needs_proof)
            fail_msg("%s", row->rule);
    }
}

enum situation {
    IDLE,
    OWN_TOKEN,
    PEER_TOKEN,
    REBOOTED,
    PEER_DOWN,
    GC,
    NO_REPORT,
    NO_ROLES,
    LOW_SPACE,
    FAILED_READ,
    SITUATION_COUNT
};

enum store { OTHER_STORE, CREATED_GARAGE, CREATED_GARAGE_WITHOUT_USAGE, STORE_COUNT };

static int64_t evaluate_rest_ns(enum situation situation, enum store store)
{
    static struct world_fixture fixture;
    static struct core core;
    struct world_registry *registry = &fixture.registries[0];

    world_fixture_init_healthy(&fixture);
    world_fixture_report_healthy_nodes(&fixture);
    core.world = fixture.world;
    core.push_activity = (struct push_activity){0};
    core.push_tokens_expire_at = monotime_add(fixture.now, situation == OWN_TOKEN ? S : -S);
    core.world.started_at = monotime_add(fixture.now, situation == REBOOTED ? -650 * S : -670 * S);
    registry->settings.token_lifetime_ns = 600 * S;
    fixture.peers[2].status_received_at =
        monotime_add(fixture.now, situation == PEER_DOWN ? -650 * S : -670 * S);
    core.has_push_report = situation != NO_REPORT;
    fixture.peers[0].status.has_push_tokens = situation == PEER_TOKEN;
    fixture.peers[0].status.gc_removal_name_hash = situation == GC;
    registry->settings.issuer_port = situation == NO_ROLES ? 0 : 5002;
    registry->space.worst_level = situation == LOW_SPACE ? FREE_SPACE_LOW : FREE_SPACE_OK;
    strcpy(registry->settings.store.managed_directory, store == OTHER_STORE ? "" : "/srv");
    registry->space.disk_count = store != CREATED_GARAGE_WITHOUT_USAGE;
    registry->space.disks[0] = (struct world_disk){.usage.bytes = {.total = 9000, .free = 8000}};
    for (size_t i = 0; i < fixture.probes.count; i++)
        fixture.probes.states[i].outcome =
            situation == FAILED_READ ? PROBE_OUTCOME_FAILURE : PROBE_OUTCOME_SUCCESS;
    return storage_watch_evaluate_rest_ns(&core, fixture.now);
}

static void
test_write_probe_rests_without_faults_and_between_pushes_to_a_created_garage(void **unused)
{
    (void)unused;
    for (enum store store = 0; store < STORE_COUNT; store++) {
        const int64_t token_rest_ns = store == CREATED_GARAGE ? STORAGE_WATCH_LIGHT_REST_NS : 0;
        const int64_t expected_ns[SITUATION_COUNT] = {[IDLE] = STORAGE_WATCH_IDLE_REST_NS,
                                                      [OWN_TOKEN] = token_rest_ns,
                                                      [PEER_TOKEN] = token_rest_ns,
                                                      [REBOOTED] = token_rest_ns};

        for (enum situation situation = 0; situation < SITUATION_COUNT; situation++)
            if (evaluate_rest_ns(situation, store) != expected_ns[situation])
                fail_msg("wrong result in situation %d with store %d", situation, store);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_failing_peer_needs_newer_success),
        cmocka_unit_test(
            test_write_probe_rests_without_faults_and_between_pushes_to_a_created_garage),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
