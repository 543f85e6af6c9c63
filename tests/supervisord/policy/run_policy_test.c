/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/run_policy.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/macro.h"

#define STANDBY       RUN_MODE_ACTIVE_STANDBY
#define ACTIVE_ACTIVE RUN_MODE_ACTIVE_ACTIVE

static const struct {
    const char *rule;
    struct run_policy_inputs inputs;
    enum registry_run_reason reason;
    bool wanted;
} rows[] = {
    {"no election yet: as found", {.mode = STANDBY}, RUN_REASON_UNCHANGED_DURING_STARTUP, false},
    {"no election yet, everywhere",
     {.mode = ACTIVE_ACTIVE, .may_become_active = true},
     RUN_REASON_UNCHANGED_DURING_STARTUP,
     false},
    {"Active: it runs",
     {.mode = STANDBY, .is_router_state_known = true, .is_active_or_taking_over = true},
     RUN_REASON_FOLLOWS_VRRP_STATE,
     true},
    {"Backup: it does not",
     {.mode = STANDBY,
      .is_router_state_known = true,
      .may_become_active = true,
      .previous_should_run = true},
     RUN_REASON_FOLLOWS_VRRP_STATE,
     false},
    {"the role went a moment ago",
     {.mode = STANDBY,
      .is_router_state_known = true,
      .previous_should_run = true,
      .was_recently_active = true},
     RUN_REASON_RECENTLY_ACTIVE,
     true},
    {"a running registry stops without its filter",
     {.mode = STANDBY,
      .was_already_started = true,
      .previous_should_run = true,
      .lacks_filter = true},
     RUN_REASON_NO_FILTER,
     false},
    {"its configuration is awaited",
     {.mode = STANDBY,
      .is_router_state_known = true,
      .is_active_or_taking_over = true,
      .is_config_pending = true},
     RUN_REASON_WAITING_FOR_CONFIG,
     false},
    {"awaited, but it runs already",
     {.mode = STANDBY,
      .is_router_state_known = true,
      .is_active_or_taking_over = true,
      .is_config_pending = true,
      .was_already_started = true},
     RUN_REASON_FOLLOWS_VRRP_STATE,
     true},
    {"awaited, runs already, and shall not",
     {.mode = STANDBY,
      .is_router_state_known = true,
      .is_config_pending = true,
      .was_already_started = true},
     RUN_REASON_FOLLOWS_VRRP_STATE,
     false},
    {"everywhere: on a Backup, too",
     {.mode = ACTIVE_ACTIVE, .is_router_state_known = true, .may_become_active = true},
     RUN_REASON_FOLLOWS_VRRP_STATE,
     true},
    {"everywhere: not where nothing may serve",
     {.mode = ACTIVE_ACTIVE, .is_router_state_known = true},
     RUN_REASON_FOLLOWS_VRRP_STATE,
     false},
    {"everywhere: not where the store's state forbids it",
     {.mode = ACTIVE_ACTIVE,
      .is_router_state_known = true,
      .may_become_active = true,
      .is_stopped_for_storage = true,
      .previous_should_run = true},
     RUN_REASON_FOLLOWS_VRRP_STATE,
     false},
    {"everywhere: a drained node finishes its connections",
     {.mode = ACTIVE_ACTIVE,
      .is_router_state_known = true,
      .is_draining_connections = true,
      .previous_should_run = true},
     RUN_REASON_DRAINING_CONNECTIONS,
     true},
    {"but starts no registry for that",
     {.mode = ACTIVE_ACTIVE, .is_router_state_known = true, .is_draining_connections = true},
     RUN_REASON_FOLLOWS_VRRP_STATE,
     false},
    {"everywhere: first results are awaited",
     {.mode = ACTIVE_ACTIVE,
      .is_router_state_known = true,
      .is_in_startup_wait = true,
      .was_already_started = true},
     RUN_REASON_UNCHANGED_DURING_STARTUP,
     true},
    {"Active-standby does not ask for first results here",
     {.mode = STANDBY, .is_router_state_known = true, .is_in_startup_wait = true},
     RUN_REASON_FOLLOWS_VRRP_STATE,
     false},
    {"everywhere: a cold cluster elects who purges first",
     {.mode = ACTIVE_ACTIVE,
      .is_router_state_known = true,
      .may_become_active = true,
      .is_election_pending = true},
     RUN_REASON_WAITING_FOR_ELECTION,
     false},
    {"its bundle is awaited",
     {.mode = STANDBY,
      .is_router_state_known = true,
      .is_active_or_taking_over = true,
      .is_bundle_unconfirmed = true},
     RUN_REASON_WAITING_FOR_BUNDLE,
     false},
    {"its bundle is awaited, and it runs already",
     {.mode = STANDBY,
      .is_router_state_known = true,
      .is_active_or_taking_over = true,
      .is_bundle_unconfirmed = true,
      .was_already_started = true},
     RUN_REASON_FOLLOWS_VRRP_STATE,
     true},
    {"people stopped it",
     {.mode = STANDBY,
      .is_router_state_known = true,
      .is_active_or_taking_over = true,
      .previous_should_run = true,
      .is_stopped_by_operator = true},
     RUN_REASON_STOPPED_BY_OPERATOR,
     false},
    {"people stopped it, whatever was found",
     {.mode = STANDBY, .was_already_started = true, .is_stopped_by_operator = true},
     RUN_REASON_STOPPED_BY_OPERATOR,
     false},
    {"it ends before the addresses go",
     {.mode = STANDBY,
      .is_router_state_known = true,
      .is_active_or_taking_over = true,
      .previous_should_run = true,
      .must_stop_for_handover = true},
     RUN_REASON_STOPPED_FOR_HANDOVER,
     false},
    {"everywhere: one that runs is not stopped for an election",
     {.mode = ACTIVE_ACTIVE,
      .is_router_state_known = true,
      .may_become_active = true,
      .is_election_pending = true,
      .previous_should_run = true},
     RUN_REASON_FOLLOWS_VRRP_STATE,
     true},
};

static void decides_whether_registry_runs(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        print_message("%s\n", rows[i].rule);
        const struct registry_run_decision decision = run_policy_evaluate(&rows[i].inputs);
        assert_int_equal(decision.reason, rows[i].reason);
        assert_int_equal(decision.should_run, rows[i].wanted);
    }
}

#define SINCE                                                                                      \
    {                                                                                              \
        100 * NS_PER_S                                                                             \
    }
#define PURGING_DEFAULTS                                                                           \
    .mode = ACTIVE_ACTIVE, .is_running = true, .restarts_gracefully = true,                        \
    .router_state_since = SINCE

static const struct {
    const char *rule;
    struct run_policy_upload_purge_inputs purging;
    int64_t after_ns; /* Time since the router entered its state. */
    bool moves;
    bool is_reevaluated;
} purging_rows[] = {
    {"as it should be, Active", {PURGING_DEFAULTS, .is_active = true}, 0, false, false},
    {"as it should be, Backup",
     {PURGING_DEFAULTS, .is_upload_purge_disabled = true},
     0,
     false,
     false},
    {"became Active a moment ago",
     {PURGING_DEFAULTS, .is_active = true, .is_upload_purge_disabled = true},
     NS_PER_S,
     false,
     true},
    {"has been Active for long",
     {PURGING_DEFAULTS, .is_active = true, .is_upload_purge_disabled = true},
     UPLOAD_PURGE_TOGGLE_DELAY_NS,
     true,
     false},
    {"scheduled gc spares the new Active node",
     {PURGING_DEFAULTS, .is_active = true, .is_upload_purge_disabled = true,
      .is_gc_scheduled = true},
     UPLOAD_PURGE_TOGGLE_DELAY_NS,
     false,
     false},
    {"scheduled gc spares the former Active node",
     {PURGING_DEFAULTS, .is_gc_scheduled = true},
     UPLOAD_PURGE_TOGGLE_DELAY_NS,
     false,
     false},
    {"has been Backup for long", {PURGING_DEFAULTS}, UPLOAD_PURGE_TOGGLE_DELAY_NS, true, false},
    {"has been Active for long, and paused",
     {PURGING_DEFAULTS, .is_active = true, .is_upload_purge_disabled = true, .is_paused = true},
     UPLOAD_PURGE_TOGGLE_DELAY_NS,
     false,
     false},
    {"a restart would cut somebody",
     {.mode = ACTIVE_ACTIVE,
      .is_running = true,
      .is_active = true,
      .is_upload_purge_disabled = true,
      .router_state_since = SINCE},
     UPLOAD_PURGE_TOGGLE_DELAY_NS,
     false,
     false},
    {"does not run",
     {.mode = ACTIVE_ACTIVE,
      .restarts_gracefully = true,
      .is_active = true,
      .is_upload_purge_disabled = true,
      .router_state_since = SINCE},
     UPLOAD_PURGE_TOGGLE_DELAY_NS,
     false,
     false},
    {"runs on one node only: it always purges",
     {.mode = STANDBY,
      .is_running = true,
      .restarts_gracefully = true,
      .router_state_since = SINCE},
     UPLOAD_PURGE_TOGGLE_DELAY_NS,
     false,
     false},
};

static void purging_moves_once_role_has_settled(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(purging_rows); i++) {
        const struct monotime now = {100 * NS_PER_S + purging_rows[i].after_ns};
        struct monotime again;

        print_message("%s\n", purging_rows[i].rule);
        assert_int_equal(
            run_policy_needs_restart_for_upload_purge(&purging_rows[i].purging, now, &again),
            purging_rows[i].moves);
        assert_int_equal(again.ns, purging_rows[i].is_reevaluated
                                       ? 100 * NS_PER_S + UPLOAD_PURGE_TOGGLE_DELAY_NS
                                       : MONOTIME_NEVER.ns);
    }
}

static void purging_move_waits_for_idle_port(void **state)
{
    const struct run_policy_upload_purge_inputs busy = {PURGING_DEFAULTS,
                                                        .has_active_transfers = true};
    const struct run_policy_upload_purge_inputs slow = {PURGING_DEFAULTS, .is_slow = true};
    const struct monotime now = {200 * NS_PER_S + UPLOAD_PURGE_TOGGLE_DELAY_NS};
    struct monotime again;

    (void)state;
    assert_false(run_policy_needs_restart_for_upload_purge(&slow, now, &again));
    assert_false(run_policy_needs_restart_for_upload_purge(&busy, now, &again));
    assert_int_equal(again.ns, now.ns + NS_PER_S);
}

static void only_active_node_purges(void **state)
{
    (void)state;
    assert_false(run_policy_must_disable_upload_purge(STANDBY, false));
    assert_false(run_policy_must_disable_upload_purge(STANDBY, true));
    assert_false(run_policy_must_disable_upload_purge(ACTIVE_ACTIVE, true));
    assert_true(run_policy_must_disable_upload_purge(ACTIVE_ACTIVE, false));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(decides_whether_registry_runs),
        cmocka_unit_test(purging_moves_once_role_has_settled),
        cmocka_unit_test(purging_move_waits_for_idle_port),
        cmocka_unit_test(only_active_node_purges),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
