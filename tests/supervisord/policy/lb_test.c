/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests a node's state in a shared port, and when a leaving node has finished draining.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/policy/lb.h"

#define REPORTS_SERVING       .has_forwarding_address = true, .is_reported_ready = true
#define REACHABLE_AND_SERVING REPORTS_SERVING, .is_reachable = true

static void test_lb_state_follows_inputs(void **state)
{
    static const struct {
        const char *rule;
        struct lb_node_inputs inputs;
        enum lb_node_state wanted;
    } rows[] = {
        {"all is well",
         {REACHABLE_AND_SERVING, .forwarding_path_state = VRRP_LB_PATH_WORKING},
         LB_NODE_TAKING_CONNECTIONS},
        {"an older regha",
         {.is_reachable = true, .is_local_daemon_starting = true},
         LB_NODE_NOT_PARTICIPATING},
        {"it joins, and is not tested yet", {REACHABLE_AND_SERVING}, LB_NODE_NOT_PARTICIPATING},
        {"this reghad has just started",
         {REACHABLE_AND_SERVING, .is_local_daemon_starting = true},
         LB_NODE_SUSPECT},
        {"drained",
         {.has_forwarding_address = true,
          .is_reachable = true,
          .forwarding_path_state = VRRP_LB_PATH_WORKING},
         LB_NODE_STANDBY},
        {"it runs the former bundle",
         {REACHABLE_AND_SERVING, .is_excluded_from_new_connections = true,
          .forwarding_path_state = VRRP_LB_PATH_WORKING},
         LB_NODE_STANDBY},
        {"a partition has just healed",
         {REACHABLE_AND_SERVING, .has_just_reconnected = true,
          .forwarding_path_state = VRRP_LB_PATH_WORKING},
         LB_NODE_SUSPECT},
        {"one frame is missed",
         {REACHABLE_AND_SERVING, .is_heartbeat_late = true,
          .forwarding_path_state = VRRP_LB_PATH_WORKING},
         LB_NODE_SUSPECT},
        {"its regha has crashed",
         {REPORTS_SERVING, .forwarding_path_state = VRRP_LB_PATH_WORKING},
         LB_NODE_SUSPECT},
        {"its reghad stays away",
         {REACHABLE_AND_SERVING, .is_heartbeat_late = true, .is_supervisor_down = true,
          .forwarding_path_state = VRRP_LB_PATH_WORKING},
         LB_NODE_NOT_PARTICIPATING},
        {"a full link loses test packets",
         {REACHABLE_AND_SERVING, .forwarding_path_state = VRRP_LB_PATH_REPLY_OVERDUE},
         LB_NODE_SUSPECT},
        {"a switch drops them",
         {REACHABLE_AND_SERVING, .forwarding_path_state = VRRP_LB_PATH_BROKEN},
         LB_NODE_FORWARDING_PATH_DOWN},
        {"power-off",
         {REPORTS_SERVING, .forwarding_path_state = VRRP_LB_PATH_REPLY_OVERDUE},
         LB_NODE_UNREACHABLE},
        {"and it stays off",
         {REPORTS_SERVING, .is_supervisor_down = true,
          .forwarding_path_state = VRRP_LB_PATH_BROKEN},
         LB_NODE_UNREACHABLE},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        if (lb_evaluate_node(&rows[i].inputs) != rows[i].wanted)
            fail_msg("%s: %s", rows[i].rule, lb_node_state_name(lb_evaluate_node(&rows[i].inputs)));
}

static void test_leave_ends_when_idle_or_at_limit(void **state)
{
    struct lb_drain_state leave = {.last_traffic_at = {5 * NS_PER_S}, .timeout_ns = 60 * NS_PER_S};

    (void)state;
    assert_int_equal(lb_drain_deadline(&leave).ns, 0);
    leave.started_at.ns = 100 * NS_PER_S;
    assert_int_equal(lb_drain_deadline(&leave).ns, 100 * NS_PER_S + LB_DRAIN_IDLE_TIMEOUT_NS);
    leave.last_traffic_at.ns = 130 * NS_PER_S;
    assert_int_equal(lb_drain_deadline(&leave).ns, 130 * NS_PER_S + LB_DRAIN_IDLE_TIMEOUT_NS);
    leave.last_traffic_at.ns = 159 * NS_PER_S;
    assert_int_equal(lb_drain_deadline(&leave).ns, 160 * NS_PER_S);
}

static void test_unanswered_syns_cause_backoff(void **state)
{
    struct lb_syn_backoff backoff = {.last_unanswered_syn_count = 0};
    const struct monotime first = {NS_PER_S},
                          second = monotime_add(first, LB_SYN_BACKOFF_INITIAL_NS);

    (void)state;
    assert_false(lb_syn_backoff_update(&backoff, 2, first));
    assert_true(lb_syn_backoff_update(&backoff, 3, first));
    /* These SYNs were already in flight. */
    assert_false(lb_syn_backoff_update(&backoff, 9, first));
    assert_int_equal(backoff.ends_at.ns, second.ns);
    assert_false(lb_syn_backoff_update(&backoff, 9, second));
    assert_true(lb_syn_backoff_update(&backoff, 12, second));
    assert_int_equal(backoff.ends_at.ns, second.ns + 2 * LB_SYN_BACKOFF_INITIAL_NS);
    assert_false(lb_syn_backoff_update(&backoff, 0, second)); /* A SYN was answered. */
    assert_int_equal(backoff.ends_at.ns, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_lb_state_follows_inputs),
                                       cmocka_unit_test(test_leave_ends_when_idle_or_at_limit),
                                       cmocka_unit_test(test_unanswered_syns_cause_backoff)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
