/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests when a peer that cannot reach the storage needs a fresh successful probe from this node as
 * proof.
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

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_failing_peer_needs_newer_success)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
