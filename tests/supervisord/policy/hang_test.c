/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the verdicts on a registry whose probe times out, and the order of the restarts. */
#include "supervisord/policy/hang.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "supervisord/policy/storage_policy.h"

#define NODE_COUNT       3
#define STATUS_DELAY_S   (PEER_STATUS_DELAY_MAX_NS / NS_PER_S)
#define SIMULATED_S      200
#define START_TIMEOUT_NS (10 * NS_PER_S)

struct registry {
    struct hang_state state;
    struct probe_state readiness, liveness;
    struct monotime started_at;
    bool is_paused;
};

static struct monotime at(int seconds)
{
    return (struct monotime){(1000 + seconds) * NS_PER_S};
}

static enum hang_verdict evaluate(struct registry *registry, int seconds)
{
    const struct hang_inputs inputs = {&registry->readiness, &registry->liveness,
                                       registry->started_at, registry->is_paused};

    hang_update_verdict(&registry->state, &inputs, at(seconds));
    return registry->state.verdict;
}

static void pass(struct probe_state *probe, int seconds)
{
    probe->outcome = PROBE_OUTCOME_SUCCESS;
    probe->attempt_ended_at = at(seconds);
}

static struct registry begin_timeouts(void)
{
    struct registry registry = {.readiness = {.params.timeout_ns = 2 * NS_PER_S,
                                              .is_applicable = true,
                                              .health = PROBE_HEALTH_DOWN,
                                              .outcome = PROBE_OUTCOME_FAILURE,
                                              .reason = PROBE_REASON_TIMEOUT}};

    assert_int_equal(evaluate(&registry, 0), HANG_VERDICT_PENDING);
    return registry;
}

static void registry_is_slow_as_long_as_it_responds(void **unused)
{
    struct registry registry = begin_timeouts();

    (void)unused;
    for (int seconds = 20; seconds <= 100; seconds += 20) {
        pass(&registry.liveness, seconds);
        assert_int_equal(evaluate(&registry, seconds + 19), HANG_VERDICT_SLOW);
    }
    assert_int_equal(evaluate(&registry, 130), HANG_VERDICT_HUNG);
}

static void each_process_gets_the_whole_limit(void **unused)
{
    struct registry registry = begin_timeouts();

    (void)unused;
    assert_int_equal(evaluate(&registry, 30), HANG_VERDICT_HUNG);
    registry.started_at = at(40);
    assert_int_equal(evaluate(&registry, 69), HANG_VERDICT_PENDING);
    assert_int_equal(evaluate(&registry, 70), HANG_VERDICT_HUNG);
    registry.readiness.params.timeout_ns = 60 * NS_PER_S;
    assert_int_equal(evaluate(&registry, 159), HANG_VERDICT_PENDING);
}

static int64_t get_unanswered_ns_after_timeout(struct registry *registry, int seconds)
{
    registry->readiness.attempt_ended_at = at(seconds);
    evaluate(registry, seconds);
    return registry->state.unanswered_at.ns;
}

static void only_a_silent_registry_is_checked_for_an_inert_process(void **unused)
{
    struct registry registry = begin_timeouts();

    (void)unused;
    registry.readiness.health = PROBE_HEALTH_UP;
    assert_int_equal(get_unanswered_ns_after_timeout(&registry, 2), 0);
    registry.readiness.health = PROBE_HEALTH_DOWN;
    assert_int_equal(get_unanswered_ns_after_timeout(&registry, 4), at(4).ns);
    registry.is_paused = true;
    assert_int_equal(get_unanswered_ns_after_timeout(&registry, 6), 0);
    registry.is_paused = false;
    pass(&registry.liveness, 7);
    assert_int_equal(get_unanswered_ns_after_timeout(&registry, 8), 0);
    assert_int_equal(get_unanswered_ns_after_timeout(&registry, 37), at(37).ns);
    registry.readiness.reason = PROBE_REASON_CONNECTION_REFUSED;
    assert_int_equal(get_unanswered_ns_after_timeout(&registry, 38), 0);
}

/* A probe that is down without timeouts would cause a restart. */
static void timeouts_last_until_the_probe_is_up(void **unused)
{
    struct registry registry = begin_timeouts();

    (void)unused;
    pass(&registry.readiness, 5);
    assert_int_equal(evaluate(&registry, 5), HANG_VERDICT_SLOW);
    registry.readiness.health = PROBE_HEALTH_UP;
    assert_int_equal(evaluate(&registry, 6), HANG_VERDICT_NO_TIMEOUT);
    assert_int_equal(hang_get_report(&registry.state, at(14)), HANG_REPORT_TIMEOUTS);
    assert_int_equal(hang_get_report(&registry.state, at(15)), HANG_REPORT_NONE);
}

static void refused_connection_ends_the_wait(void **unused)
{
    struct registry registry = begin_timeouts();

    (void)unused;
    registry.readiness.reason = PROBE_REASON_CONNECTION_REFUSED;
    assert_int_equal(evaluate(&registry, 1), HANG_VERDICT_NO_TIMEOUT);
}

static void turn_ends_with_the_first_response(void **unused)
{
    struct registry registry = begin_timeouts();

    (void)unused;
    pass(&registry.liveness, 1);
    assert_int_equal(evaluate(&registry, 31), HANG_VERDICT_HUNG);
    hang_record_restart(&registry.state, START_TIMEOUT_NS, at(35));
    (void)evaluate(&registry, 36);
    assert_int_equal(hang_get_report(&registry.state, at(36)), HANG_REPORT_RESTARTING);
    pass(&registry.liveness, 37);
    (void)evaluate(&registry, 37);
    assert_int_equal(hang_get_report(&registry.state, at(37)), HANG_REPORT_TIMEOUTS);
}

struct node {
    int hung_at_s;
    bool was_restarted;
    struct hang_state state;
    /* What the peers have received, by second. */
    enum hang_report reports[SIMULATED_S + STATUS_DELAY_S];
};

static enum hang_report step_node(struct node nodes[NODE_COUNT], size_t self, int seconds)
{
    struct node *node = &nodes[self];
    bool has_turn = hang_is_restart_announced(&node->state, at(seconds));

    for (size_t peer = 0; peer < NODE_COUNT; peer++)
        if (peer != self && hang_has_peer_precedence(nodes[peer].reports[seconds], peer < self))
            has_turn = false;
    if (has_turn) {
        node->was_restarted = true;
        hang_record_restart(&node->state, START_TIMEOUT_NS, at(seconds));
    }
    hang_set_awaits_restart(&node->state, seconds >= node->hung_at_s && !node->was_restarted,
                            at(seconds));
    node->reports[seconds + STATUS_DELAY_S] = hang_get_report(&node->state, at(seconds));
    return node->reports[seconds + STATUS_DELAY_S];
}

static void check_restarts(int first_hung_at_s, int second_hung_at_s, int third_hung_at_s)
{
    struct node nodes[NODE_COUNT] = {{.hung_at_s = first_hung_at_s},
                                     {.hung_at_s = second_hung_at_s},
                                     {.hung_at_s = third_hung_at_s}};

    for (int seconds = 0; seconds < SIMULATED_S; seconds++) {
        int restarting_count = 0;

        for (size_t i = 0; i < NODE_COUNT; i++)
            restarting_count += step_node(nodes, i, seconds) == HANG_REPORT_RESTARTING;
        assert_true(restarting_count <= 1);
    }
    for (size_t i = 0; i < NODE_COUNT; i++)
        assert_true(nodes[i].was_restarted);
}

/* No restart helps here, so each turn must also end by itself. */
static void hung_registries_restart_one_at_a_time(void **unused)
{
    (void)unused;
    for (int first_s = 0; first_s < 70; first_s++)
        for (int second_s = 0; second_s < 70; second_s++)
            check_restarts(first_s, second_s, 10);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(registry_is_slow_as_long_as_it_responds),
        cmocka_unit_test(each_process_gets_the_whole_limit),
        cmocka_unit_test(only_a_silent_registry_is_checked_for_an_inert_process),
        cmocka_unit_test(timeouts_last_until_the_probe_is_up),
        cmocka_unit_test(refused_connection_ends_the_wait),
        cmocka_unit_test(turn_ends_with_the_first_response),
        cmocka_unit_test(hung_registries_restart_one_at_a_time),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
