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
#include "supervisord/policy/lb/lb.h"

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
    /* The commit of a slow upload takes as long as that of a fast one. */
    for (int64_t second = 200; second < 400; second++)
        lb_drain_record_traffic(&leave, 1000000, (struct monotime){second * NS_PER_S});
    assert_int_equal(leave.commit_ns, 10 * NS_PER_S);
    lb_drain_record_traffic(&leave, 0, (struct monotime){420 * NS_PER_S});
    assert_int_equal(leave.commit_ns, 0);
}

/* Makes the node late for 100 ms, and returns whether it is still treated so afterwards. */
static bool flap(struct lb_flap_damping *damping, struct monotime *now)
{
    assert_true(lb_flap_damping_update(damping, true, *now));
    *now = monotime_add(*now, 100 * NS_PER_MS);
    return lb_flap_damping_update(damping, false, *now);
}

static void test_only_repeated_delays_are_damped(void **state)
{
    struct lb_flap_damping damping = {.was_late = false};
    struct monotime now = {1000 * NS_PER_S};

    (void)state;
    for (int i = 0; i < 3; i++)
        assert_false(flap(&damping, &now));
    for (int i = 0; i < 100; i++)
        assert_true(flap(&damping, &now));
    assert_true(lb_flap_damping_update(&damping, false, monotime_add(now, 2 * NS_PER_S)));
    assert_false(lb_flap_damping_update(&damping, false, monotime_add(now, 4 * NS_PER_S)));
    now = monotime_add(now, 60 * NS_PER_S);
    assert_false(flap(&damping, &now));
}

static void full_nodes_yield_only_to_a_serving_node_with_room(void **unused)
{
    enum lb_node_state states[] = {LB_NODE_TAKING_CONNECTIONS, LB_NODE_STANDBY};
    const bool has_room[] = {false, true};

    (void)unused;
    lb_prefer_nodes_with_room(states, has_room, 2);
    assert_int_equal(states[0], LB_NODE_TAKING_CONNECTIONS);
    states[1] = LB_NODE_TAKING_CONNECTIONS;
    lb_prefer_nodes_with_room(states, has_room, 2);
    assert_int_equal(states[0], LB_NODE_STANDBY);
    assert_int_equal(states[1], LB_NODE_TAKING_CONNECTIONS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_lb_state_follows_inputs),
        cmocka_unit_test(full_nodes_yield_only_to_a_serving_node_with_room),
        cmocka_unit_test(test_leave_ends_when_idle_or_at_limit),
        cmocka_unit_test(test_only_repeated_delays_are_damped)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
