/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Simulates, minute by minute, how three nodes take turns at a renewal. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/duration.h"
#include "base/monotime.h"
#include "supervisord/policy/renewal.h"

enum { NODES = 3, HOUR = 60, DAY = 24 * HOUR, URGENT_S = 7 * 24 * 3600 };

/* Times are in minutes, and 0 means never. */
struct cluster {
    bool can_renew[NODES], do_handovers_fail, breaks_connections, is_urgent;
    int now, active, active_since, failed_at[NODES], offered_at[NODES][NODES];
    int attempts, handovers, renewed_at;
};

static int64_t get_age(const struct cluster *cluster, int time)
{
    return time != 0 ? (cluster->now - time) * NS_PER_MINUTE : RENEWAL_NEVER;
}

static void step(struct cluster *cluster)
{
    const int self = cluster->active;
    struct renewal_node nodes[NODES];
    const struct renewal_inputs inputs = {
        .nodes = nodes,
        .node_count = NODES,
        .self_index = (size_t)self,
        .active_age_ns = get_age(cluster, cluster->active_since),
        .urgent_warning_s = URGENT_S,
        .remaining_s = cluster->is_urgent ? 1 : URGENT_S,
    };

    for (int i = 0; i < NODES; i++)
        nodes[i] = (struct renewal_node){get_age(cluster, cluster->failed_at[i]),
                                         get_age(cluster, cluster->offered_at[self][i]), i != self,
                                         !cluster->breaks_connections};
    const int next = renewal_choose_stand_in(&inputs);
    if (next >= 0) {
        cluster->handovers++;
        cluster->offered_at[self][next] = cluster->now;
        if (cluster->do_handovers_fail)
            return;
        cluster->active = next;
        cluster->active_since = cluster->now;
    } else if (cluster->now % HOUR == 1 || renewal_should_stand_in(&inputs)) {
        cluster->attempts++;
        if (cluster->can_renew[self])
            cluster->renewed_at = cluster->now;
        else
            cluster->failed_at[self] = cluster->now;
    }
}

static void run(struct cluster *cluster, int minutes)
{
    for (; minutes > 0 && cluster->renewed_at == 0; minutes--) {
        cluster->now++;
        step(cluster);
    }
}

static void test_the_only_able_node_renews_without_waiting_for_the_timer(void **unused)
{
    struct cluster cluster = {.can_renew[2] = true};

    (void)unused;
    run(&cluster, DAY);
    assert_int_equal(cluster.renewed_at, 5);
    assert_int_equal(cluster.handovers, 2);
}

static void test_an_outage_of_the_ca_costs_one_turn_per_node_and_day(void **unused)
{
    (void)unused;
    for (int able = 0; able < NODES; able++) {
        struct cluster cluster = {.now = 0};

        run(&cluster, 10 * DAY);
        assert_in_range(cluster.handovers, 10, 10 * NODES);
        assert_in_range(cluster.attempts, 10 * 23, 10 * (24 + NODES));
        cluster.can_renew[able] = true;
        run(&cluster, DAY + HOUR);
        assert_int_not_equal(cluster.renewed_at, 0);
    }
}

static void test_a_failed_handover_is_not_repeated_in_its_round(void **unused)
{
    struct cluster cluster = {.do_handovers_fail = true};

    (void)unused;
    run(&cluster, DAY);
    assert_int_equal(cluster.handovers, NODES - 1);
}

static void test_transfers_are_put_at_risk_only_shortly_before_the_expiry(void **unused)
{
    struct cluster cluster = {.can_renew[1] = true, .breaks_connections = true};

    (void)unused;
    run(&cluster, DAY);
    assert_int_equal(cluster.handovers, 0);
    cluster.is_urgent = true;
    run(&cluster, 2);
    assert_int_not_equal(cluster.renewed_at, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_only_able_node_renews_without_waiting_for_the_timer),
        cmocka_unit_test(test_an_outage_of_the_ca_costs_one_turn_per_node_and_day),
        cmocka_unit_test(test_a_failed_handover_is_not_repeated_in_its_round),
        cmocka_unit_test(test_transfers_are_put_at_risk_only_shortly_before_the_expiry),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
