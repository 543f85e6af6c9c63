/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs outlier detection against simulated clients, one sample per simulated second. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/policy/lb/outlier.h"

#define SEEDS 40

/* The probabilities are per connection. */
struct behaviour {
    double handshake_failure, slow, retransmitting;
    bool drops_syns, is_down, reports_no_counters;
    uint8_t test_loss_percent;
    uint64_t bytes; /* Per second; 0 means 100 kB. */
};

/* Node 0 is Active. */
struct simulation {
    uint64_t random_state;
    size_t node_count;
    double connections_per_s;
    struct behaviour all, nodes[NET_LB_NODES_MAX];
    bool does_bypass_work;
    struct lb_outlier_detector detector;
    struct monotime now;
    enum lb_suspension_cause suspension;
};

static double next_random(struct simulation *sim)
{
    sim->random_state = sim->random_state * 6364136223846793005U + 1442695040888963407U;
    return (double)(sim->random_state >> 11) / (double)(UINT64_C(1) << 53);
}

static struct simulation make_simulation(unsigned seed, size_t node_count, double connections_per_s)
{
    return (struct simulation){.random_state = seed * UINT64_C(0x9e3779b97f4a7c15) + 1,
                               .node_count = node_count,
                               .connections_per_s = connections_per_s,
                               .now = {1000 * NS_PER_S}};
}

static struct lb_outlier_verdict get_verdict(const struct simulation *sim, size_t index)
{
    return sim->detector.nodes[index].verdict;
}

static size_t pick_node(struct simulation *sim, const struct lb_outlier_sample *sample)
{
    for (;;) {
        const size_t i = (size_t)(next_random(sim) * (double)sim->node_count);

        if (sample->nodes[i].gets_connections &&
            (!get_verdict(sim, i).is_on_trial || next_random(sim) < 0.25))
            return i;
    }
}

static void add_connection(struct simulation *sim, struct lb_outlier_sample *sample)
{
    const bool fails_anywhere = next_random(sim) < sim->all.handshake_failure;

    if (sim->detector.has_control_group && next_random(sim) < 0.25) {
        sample->control_group.started++;
        sample->control_group.completed += sim->does_bypass_work || !fails_anywhere;
        return;
    }
    const size_t i = pick_node(sim, sample);
    const struct behaviour *node = &sim->nodes[i];
    struct lb_outlier_node_sample *counts = &sample->nodes[i];
    counts->handshakes.started++;
    if (node->drops_syns || (fails_anywhere && sim->all.drops_syns))
        return;
    counts->has_answered_syn = true;
    counts->handshakes.completed += !fails_anywhere && next_random(sim) >= node->handshake_failure;
    if (node->reports_no_counters)
        return;
    counts->transfers.total++;
    counts->transfers.slow += next_random(sim) < sim->all.slow + node->slow;
    counts->transfers.retransmitting +=
        next_random(sim) < sim->all.retransmitting + node->retransmitting;
}

static int count_outliers(const struct simulation *sim)
{
    int count = 0;

    for (size_t i = 0; i < sim->node_count; i++)
        count += get_verdict(sim, i).cause != LB_OUTLIER_NONE;
    return count;
}

static void step(struct simulation *sim)
{
    struct lb_outlier_sample sample = {.node_count = sim->node_count};

    for (size_t i = 0; i < sim->node_count; i++)
        sample.nodes[i] = (struct lb_outlier_node_sample){
            .is_member = !sim->nodes[i].is_down,
            .gets_connections =
                !sim->nodes[i].is_down && !lb_outlier_is_ejected(get_verdict(sim, i)),
            .bytes = sim->nodes[i].bytes != 0 ? sim->nodes[i].bytes : 100000,
            .is_test_loss_known = !sim->nodes[i].reports_no_counters,
            .test_loss_percent = MAX(sim->nodes[i].test_loss_percent, sim->all.test_loss_percent),
        };
    for (int count = (int)(sim->connections_per_s + next_random(sim)); count > 0; count--)
        add_connection(sim, &sample);
    sim->now = monotime_add(sim->now, NS_PER_S);
    lb_outlier_observe(&sim->detector, &sample);
    sim->suspension = lb_outlier_decide(&sim->detector, &sample, sim->now);
    assert_in_range(count_outliers(sim), 0, sim->node_count / 2);
}

static void run_without_outliers(struct simulation *sim, int seconds)
{
    for (int i = 0; i < seconds; i++) {
        step(sim);
        assert_int_equal(count_outliers(sim), 0);
        assert_int_equal(sim->suspension, LB_SUSPENSION_NONE);
    }
}

/* Returns the seconds until node 1 is ejected, or until it is no longer. */
static int run_until_ejected_is(struct simulation *sim, bool is_ejected)
{
    int seconds = 0;

    for (; lb_outlier_is_ejected(get_verdict(sim, 1)) != is_ejected; seconds++) {
        assert_in_range(seconds, 0, 3600);
        step(sim);
    }
    return seconds;
}

static void test_p_value_matches_known_tables(void **state)
{
    const struct lb_evidence tea = {{4, 4}, {4, 0}}, three_of_four = {{4, 3}, {4, 1}},
                             empty = {{0, 0}, {0, 0}};

    (void)state;
    assert_float_equal(lb_evidence_p_value(&tea), 1.0 / 70, 1e-6);
    assert_float_equal(lb_evidence_p_value(&three_of_four), 17.0 / 70, 1e-6);
    assert_float_equal(lb_evidence_p_value(&empty), 1, 1e-6);
    assert_float_equal(lb_evidence_excess(&empty), 0, 1e-6);
}

static void test_bad_node_is_ejected_and_returns(void **state)
{
    static const struct {
        struct behaviour fault;
        enum lb_outlier_cause cause;
        int seconds_max;
    } rows[] = {
        {{.handshake_failure = 1}, LB_OUTLIER_HANDSHAKES, 8},
        {{.drops_syns = true}, LB_OUTLIER_NO_SYN_ACK, 8},
        {{.handshake_failure = 0.3, .test_loss_percent = 30}, LB_OUTLIER_PACKET_LOSS, 4},
        {{.handshake_failure = 0.3}, LB_OUTLIER_HANDSHAKES, 25},
        {{.slow = 1, .bytes = 1000}, LB_OUTLIER_SLOW, 8},
        {{.retransmitting = 0.8}, LB_OUTLIER_RETRANSMISSIONS, 10},
    };

    (void)state;
    for (unsigned run = 0; run < SEEDS * ARRAY_SIZE(rows); run++) {
        struct simulation sim = make_simulation(run, 4, 20);
        const size_t row = run % ARRAY_SIZE(rows);

        run_without_outliers(&sim, 60);
        sim.nodes[1] = rows[row].fault;
        assert_in_range(run_until_ejected_is(&sim, true), 1, rows[row].seconds_max);
        assert_int_equal(get_verdict(&sim, 1).cause, rows[row].cause);
        for (unsigned i = 0; i < 200 + run % 100; i++)
            step(&sim);
        sim.nodes[1] = (struct behaviour){.bytes = 0};
        for (int i = 0; i < 120; i++)
            step(&sim);
        run_without_outliers(&sim, 10);
    }
}

static void test_problems_of_all_nodes_eject_none(void **state)
{
    static const struct behaviour rows[] = {
        {.bytes = 0},
        {.handshake_failure = 0.05},
        {.handshake_failure = 0.5},
        {.handshake_failure = 1},
        {.handshake_failure = 1, .drops_syns = true},
        {.handshake_failure = 0.1, .drops_syns = true},
        {.slow = 0.5, .retransmitting = 0.2},
        {.test_loss_percent = 30},
    };
    static const double rates[] = {0, 0.2, 3, 20, 200};

    (void)state;
    for (unsigned run = 0; run < 4 * ARRAY_SIZE(rows) * ARRAY_SIZE(rates); run++) {
        struct simulation sim =
            make_simulation(run, 2 + run % 3 * 2, rates[run % ARRAY_SIZE(rates)]);

        run_without_outliers(&sim, 30);
        sim.all = rows[run % ARRAY_SIZE(rows)];
        run_without_outliers(&sim, 600);
    }
}

static void test_node_that_joins_during_a_general_problem_is_kept(void **state)
{
    struct simulation sim = make_simulation(1, 4, 20);

    (void)state;
    sim.nodes[1].is_down = true;
    run_without_outliers(&sim, 60);
    sim.nodes[1].is_down = false;
    sim.all.handshake_failure = 0.9;
    run_without_outliers(&sim, 60);
}

static void test_node_with_a_full_link_is_kept(void **state)
{
    struct simulation sim = make_simulation(1, 4, 20);

    (void)state;
    sim.nodes[1] = (struct behaviour){.handshake_failure = 0.1,
                                      .slow = 1,
                                      .retransmitting = 0.5,
                                      .test_loss_percent = 15,
                                      .bytes = 12000000};
    run_without_outliers(&sim, 600);
}

static void test_slightly_higher_loss_is_no_outlier(void **state)
{
    struct simulation sim = make_simulation(1, 4, 20), pair = make_simulation(1, 2, 20);

    (void)state;
    sim.all.test_loss_percent = 6;
    sim.nodes[1].test_loss_percent = pair.nodes[1].test_loss_percent = 14;
    run_without_outliers(&sim, 60);
    run_without_outliers(&pair, 60);
}

static void test_missing_counters_are_unknown(void **state)
{
    struct simulation sim = make_simulation(1, 4, 20);

    (void)state;
    sim.nodes[0].reports_no_counters = sim.nodes[2].reports_no_counters =
        sim.nodes[3].reports_no_counters = true;
    sim.nodes[1] =
        (struct behaviour){.slow = 1, .retransmitting = 1, .test_loss_percent = 30, .bytes = 1000};
    run_without_outliers(&sim, 600);
}

static void test_few_connections_are_enough(void **state)
{
    struct simulation sim = make_simulation(1, 4, 0.05);

    (void)state;
    sim.nodes[1].drops_syns = true;
    assert_in_range(run_until_ejected_is(&sim, true), 1, 900);
}

static void test_backoff_doubles_up_to_a_minute(void **state)
{
    static const int backoffs_s[] = {10, 20, 40, 60, 60};
    struct simulation sim = make_simulation(1, 4, 20);

    (void)state;
    sim.nodes[1].handshake_failure = 1;
    for (size_t i = 0; i < ARRAY_SIZE(backoffs_s); i++) {
        (void)run_until_ejected_is(&sim, true);
        assert_int_equal(run_until_ejected_is(&sim, false), backoffs_s[i]);
        assert_true(get_verdict(&sim, 1).is_on_trial);
    }
}

/* The sample after an ejection includes the connections from before the rules were updated. */
static void test_failures_counted_after_ejection_do_not_prevent_the_trial(void **state)
{
    struct simulation sim = make_simulation(1, 2, 200);
    const struct lb_outlier_sample late_sample = {
        .node_count = 2,
        .nodes = {{.is_member = true, .gets_connections = true, .handshakes = {200, 200}},
                  {.is_member = true, .handshakes = {4, 0}}}};

    (void)state;
    sim.nodes[1].handshake_failure = 1;
    (void)run_until_ejected_is(&sim, true);
    lb_outlier_observe(&sim.detector, &late_sample);
    assert_int_equal(run_until_ejected_is(&sim, false), LB_OUTLIER_BACKOFF_MIN_NS / NS_PER_S);
}

static void test_last_node_is_readmitted(void **state)
{
    struct simulation sim = make_simulation(1, 2, 20);

    (void)state;
    sim.nodes[1].handshake_failure = 1;
    (void)run_until_ejected_is(&sim, true);
    sim.nodes[0].is_down = true;
    sim.connections_per_s = 0;
    run_without_outliers(&sim, 1);
}

static enum lb_suspension_cause run_until_suspended(struct simulation *sim, int seconds)
{
    for (int i = 0; i < seconds && sim->suspension == LB_SUSPENSION_NONE; i++)
        step(sim);
    return sim->suspension;
}

static void test_suspends_only_if_one_node_alone_is_better(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < SEEDS; seed++) {
        struct simulation sim = make_simulation(seed, 4, 20);

        sim.nodes[1].handshake_failure = sim.nodes[2].handshake_failure = 1;
        assert_int_equal(run_until_suspended(&sim, 100), LB_SUSPENSION_NONE);
        assert_int_equal(count_outliers(&sim), 2);
        sim.nodes[3].handshake_failure = 1;
        assert_int_equal(run_until_suspended(&sim, 15), LB_SUSPENSION_MOST_NODES_FAIL);

        sim = make_simulation(seed, 4, 100);
        sim.nodes[1].drops_syns = sim.nodes[2].drops_syns = sim.nodes[3].drops_syns = true;
        assert_int_equal(run_until_suspended(&sim, 15), LB_SUSPENSION_MOST_NODES_FAIL);

        sim = make_simulation(seed, 4, 20);
        run_without_outliers(&sim, 30);
        sim.all.handshake_failure = 1;
        sim.does_bypass_work = true;
        assert_int_equal(run_until_suspended(&sim, 15), LB_SUSPENSION_RULES_FAIL);
    }
}

static void test_suspension_doubles_and_resets(void **state)
{
    static const int durations_s[] = {30, 60, 120, 240, 240};
    struct lb_suspension suspension = {.cause = LB_SUSPENSION_NONE};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(durations_s); i++) {
        lb_outlier_suspend(&suspension, LB_SUSPENSION_RULES_FAIL, suspension.ends_at);
        assert_int_equal(suspension.duration_ns, durations_s[i] * NS_PER_S);
    }
    lb_outlier_suspend(&suspension, LB_SUSPENSION_RULES_FAIL,
                       monotime_add(suspension.ends_at, 300 * NS_PER_S));
    assert_int_equal(suspension.duration_ns, 30 * NS_PER_S);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_p_value_matches_known_tables),
        cmocka_unit_test(test_bad_node_is_ejected_and_returns),
        cmocka_unit_test(test_problems_of_all_nodes_eject_none),
        cmocka_unit_test(test_node_that_joins_during_a_general_problem_is_kept),
        cmocka_unit_test(test_node_with_a_full_link_is_kept),
        cmocka_unit_test(test_slightly_higher_loss_is_no_outlier),
        cmocka_unit_test(test_missing_counters_are_unknown),
        cmocka_unit_test(test_few_connections_are_enough),
        cmocka_unit_test(test_backoff_doubles_up_to_a_minute),
        cmocka_unit_test(test_failures_counted_after_ejection_do_not_prevent_the_trial),
        cmocka_unit_test(test_last_node_is_readmitted),
        cmocka_unit_test(test_suspends_only_if_one_node_alone_is_better),
        cmocka_unit_test(test_suspension_doubles_and_resets),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
