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

static void test_write_probe_rests_only_without_writers_and_faults(void **unused)
{
    enum {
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
        COUNT
    };
    static struct world_fixture fixture;
    static struct core core;

    (void)unused;
    for (int situation = IDLE; situation < COUNT; situation++) {
        world_fixture_init_healthy(&fixture);
        world_fixture_report_healthy_nodes(&fixture);
        core.world = fixture.world;
        core.push_activity = (struct push_activity){0};
        core.push_tokens_expire_at = monotime_add(fixture.now, situation == OWN_TOKEN ? S : -S);
        core.world.started_at =
            monotime_add(fixture.now, situation == REBOOTED ? -650 * S : -670 * S);
        fixture.registries[0].settings.token_lifetime_ns = 600 * S;
        fixture.peers[2].status_received_at =
            monotime_add(fixture.now, situation == PEER_DOWN ? -650 * S : -670 * S);
        core.has_push_report = situation != NO_REPORT;
        fixture.peers[0].status.has_push_tokens = situation == PEER_TOKEN;
        fixture.peers[0].status.gc_removal_name_hash = situation == GC;
        fixture.registries[0].settings.issuer_port = situation == NO_ROLES ? 0 : 5002;
        fixture.registries[0].space.worst_level =
            situation == LOW_SPACE ? FREE_SPACE_LOW : FREE_SPACE_OK;
        for (size_t i = 0; i < fixture.probes.count; i++)
            fixture.probes.states[i].outcome =
                situation == FAILED_READ ? PROBE_OUTCOME_FAILURE : PROBE_OUTCOME_SUCCESS;
        if (storage_watch_evaluate_idleness(&core, fixture.now) != (situation == IDLE))
            fail_msg("wrong result in situation %d", situation);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_failing_peer_needs_newer_success),
        cmocka_unit_test(test_write_probe_rests_only_without_writers_and_faults),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
