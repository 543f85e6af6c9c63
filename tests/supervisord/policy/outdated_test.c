/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests when a node counts as outdated, and when it leaves the election. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "supervisord/policy/outdated.h"

#define PEER       (1u << 1)
#define OTHER_PEER (1u << 2)
#define BOTH_PEERS (PEER | OTHER_PEER)

static struct outdated outdated;
static struct outdated_inputs inputs;
static struct outdated_node *const peer = &inputs.peers[1];
static struct monotime now;

static enum outdated_action decide_after(int64_t delay_ns, uint32_t serving_mask)
{
    now = monotime_add(now, delay_ns);
    outdated_evaluate(&outdated, &inputs, now);
    return outdated_decide(&outdated, serving_mask);
}

/* reghad has loaded generation 10, and no peer has replied yet. */
static int boot(void **state)
{
    (void)state;
    now.ns = 1000 * NS_PER_S;
    outdated = (struct outdated){.state = OUTDATED_NO};
    inputs = (struct outdated_inputs){
        .self.generation = 10, .node_count = 3, .peers[0].is_checked = true};
    assert_int_equal(decide_after(0, 0), OUTDATED_WAIT);
    return 0;
}

static void set_peers(uint64_t generation, bool is_installed)
{
    inputs.peers[1] = inputs.peers[2] =
        (struct outdated_node){generation, is_installed, true, false};
    inputs.has_majority = inputs.reaches_majority = inputs.is_stable = generation != 0;
}

static int run_cluster(void **state)
{
    boot(state);
    set_peers(10, true);
    inputs.self.is_installed = true;
    assert_int_equal(decide_after(NS_PER_MS, BOTH_PEERS), OUTDATED_SERVE);
    now = monotime_add(now, NS_PER_MINUTE);
    assert_int_equal(decide_after(0, BOTH_PEERS), OUTDATED_SERVE);
    return 0;
}

static void one_node_of_a_fork_does_not_displace_the_others(void **state)
{
    (void)state;
    inputs.self.is_installed = inputs.peers[2].is_installed = false;
    inputs.has_install_failed = inputs.has_conflict = true;
    assert_int_equal(decide_after(NS_PER_MINUTE, BOTH_PEERS), OUTDATED_SERVE);
    inputs.peers[2].is_installed = true;
    assert_int_equal(decide_after(NS_PER_MS, BOTH_PEERS), OUTDATED_YIELD);
}

static void start_waits_for_each_peer_but_not_forever(void **state)
{
    (void)state;
    peer->is_checked = true;
    assert_int_equal(decide_after(OUTDATED_STARTUP_WAIT_NS - 1, 0), OUTDATED_WAIT);
    assert_int_equal(decide_after(1, 0), OUTDATED_SERVE);
}

static void lone_node_serves_once_its_requests_have_failed(void **state)
{
    (void)state;
    set_peers(0, false);
    assert_int_equal(decide_after(NS_PER_MS, 0), OUTDATED_SERVE);
    assert_int_equal(decide_after(NS_PER_MINUTE, 0), OUTDATED_SERVE);
    assert_int_equal(outdated.state, OUTDATED_NO);
}

static void node_that_was_off_yields_until_it_has_installed(void **state)
{
    (void)state;
    set_peers(12, true);
    assert_int_equal(decide_after(NS_PER_MS, 0), OUTDATED_WAIT); /* The peers boot too. */
    assert_int_equal(decide_after(NS_PER_MS, PEER), OUTDATED_YIELD);
    inputs.self.generation = 12;
    assert_int_equal(decide_after(NS_PER_MINUTE, PEER), OUTDATED_YIELD);
    assert_int_equal(decide_after(0, 0), OUTDATED_SERVE);
    assert_int_equal(outdated.state, OUTDATED_GENERATION);
    inputs.self.is_installed = true;
    assert_int_equal(decide_after(0, PEER), OUTDATED_SERVE);
    assert_int_equal(outdated.state, OUTDATED_NO);
}

static void node_that_was_cut_off_yields_at_once(void **state)
{
    (void)state;
    set_peers(0, false);
    assert_int_equal(decide_after(NS_PER_MINUTE, 0), OUTDATED_SERVE);
    set_peers(12, true);
    assert_int_equal(decide_after(0, PEER), OUTDATED_YIELD);
}

static void short_partition_during_a_change_yields_at_once(void **state)
{
    (void)state;
    set_peers(0, false);
    assert_int_equal(decide_after(NS_PER_S, 0), OUTDATED_SERVE);
    /* The heartbeats return before the first reply. */
    set_peers(10, true);
    inputs.has_majority = false;
    assert_int_equal(decide_after(NS_PER_S, PEER), OUTDATED_SERVE);
    set_peers(12, true);
    assert_int_equal(decide_after(NS_PER_S, PEER), OUTDATED_YIELD);
}

/* A peer's generation counts only once its heartbeats arrive. */
static void node_that_got_replies_before_heartbeats_yields_at_once(void **state)
{
    (void)state;
    set_peers(0, false);
    assert_int_equal(decide_after(NS_PER_S, 0), OUTDATED_SERVE);
    inputs.has_majority = true;
    assert_int_equal(decide_after(NS_PER_S, 0), OUTDATED_SERVE);
    set_peers(12, true);
    assert_int_equal(decide_after(NS_PER_S, PEER), OUTDATED_YIELD);
}

static void node_that_got_only_heartbeats_yields_at_once(void **state)
{
    (void)state;
    set_peers(0, false);
    inputs.reaches_majority = true;
    assert_int_equal(decide_after(NS_PER_MINUTE, BOTH_PEERS), OUTDATED_SERVE);
    set_peers(12, true);
    assert_int_equal(decide_after(0, PEER), OUTDATED_YIELD);
}

/* A lost proposal has used up generation 11, so the trial looks like a whole change. */
static void last_node_to_install_a_node_list_keeps_serving(void **state)
{
    (void)state;
    inputs.self = (struct outdated_node){.generation = 12};
    inputs.is_on_trial = true;
    inputs.has_majority = false;
    assert_int_equal(decide_after(NS_PER_S, BOTH_PEERS), OUTDATED_SERVE);
    set_peers(12, true);
    assert_int_equal(decide_after(NS_PER_S, BOTH_PEERS), OUTDATED_SERVE);
    assert_int_equal(decide_after(OUTDATED_INSTALL_GRACE_NS, BOTH_PEERS), OUTDATED_YIELD);
}

static void rebooted_node_that_cannot_install_never_enters_the_election(void **state)
{
    (void)state;
    set_peers(10, true);
    for (int i = 0; i < 100; i++)
        assert_int_not_equal(decide_after(NS_PER_S, PEER), OUTDATED_SERVE);
    assert_int_equal(outdated.state, OUTDATED_GENERATION);
}

static void slow_installation_causes_no_failover(void **state)
{
    (void)state;
    for (uint64_t generation = 12; generation < 30; generation += 2) {
        set_peers(generation, true);
        assert_int_equal(decide_after(NS_PER_S, BOTH_PEERS), OUTDATED_SERVE);
        inputs.self = (struct outdated_node){.generation = generation};
        assert_int_equal(decide_after(OUTDATED_INSTALL_GRACE_NS - 1, BOTH_PEERS), OUTDATED_SERVE);
        inputs.self.is_installed = true;
        assert_int_equal(decide_after(0, BOTH_PEERS), OUTDATED_SERVE);
    }
}

static void full_disk_yields_also_during_later_changes(void **state)
{
    (void)state;
    set_peers(12, true);
    inputs.self = (struct outdated_node){.generation = 12};
    assert_int_equal(decide_after(0, PEER), OUTDATED_SERVE);
    assert_int_equal(decide_after(OUTDATED_INSTALL_GRACE_NS, PEER), OUTDATED_YIELD);
    set_peers(13, false);
    inputs.self.generation = 13;
    assert_int_equal(decide_after(NS_PER_S, PEER), OUTDATED_YIELD);
}

static void failed_installation_yields_once_the_change_is_final(void **state)
{
    (void)state;
    set_peers(11, true);
    inputs.self = (struct outdated_node){.generation = 11};
    inputs.has_install_failed = inputs.is_on_trial = true;
    assert_int_equal(decide_after(0, PEER), OUTDATED_SERVE);
    set_peers(12, true);
    inputs.self.generation = 12;
    inputs.is_on_trial = false;
    assert_int_equal(decide_after(0, PEER), OUTDATED_YIELD);
}

static void node_does_not_yield_to_an_equal_or_older_one(void **state)
{
    (void)state;
    set_peers(12, false);
    inputs.self = (struct outdated_node){.generation = 12};
    inputs.peers[2] = (struct outdated_node){10, true, true, false};
    assert_int_equal(decide_after(0, BOTH_PEERS), OUTDATED_SERVE);
    assert_int_equal(decide_after(NS_PER_MINUTE, BOTH_PEERS), OUTDATED_SERVE);
    peer->is_installed = true;
    assert_int_equal(decide_after(0, BOTH_PEERS), OUTDATED_SERVE);
    assert_int_equal(decide_after(NS_PER_MINUTE, OTHER_PEER), OUTDATED_SERVE);
    assert_int_equal(decide_after(0, PEER), OUTDATED_YIELD);
}

/* Root confirms an installation only with a majority. */
static void restart_without_majority_is_not_outdated(void **state)
{
    (void)state;
    set_peers(10, true);
    inputs.has_majority = inputs.is_stable = false;
    assert_int_equal(decide_after(NS_PER_S, PEER), OUTDATED_SERVE);
    assert_int_equal(decide_after(NS_PER_MINUTE, PEER), OUTDATED_SERVE);
}

static void retired_key_yields_only_while_that_peer_can_serve(void **state)
{
    (void)state;
    set_peers(0, false);
    peer->has_retired_key = inputs.is_on_trial = true;
    assert_int_equal(decide_after(NS_PER_MS, PEER), OUTDATED_YIELD);
    assert_int_equal(decide_after(NS_PER_MINUTE, OTHER_PEER), OUTDATED_SERVE);
    assert_int_equal(outdated.state, OUTDATED_KEY);
    peer->has_retired_key = false;
    assert_int_equal(decide_after(0, PEER), OUTDATED_SERVE);
}

static void key_change_on_trial_causes_no_failover(void **state)
{
    (void)state;
    set_peers(0, false);
    inputs.self = (struct outdated_node){.generation = 11};
    peer->has_retired_key = inputs.is_on_trial = true;
    assert_int_equal(decide_after(NS_PER_S, PEER), OUTDATED_SERVE);
    assert_int_equal(decide_after(OUTDATED_INSTALL_GRACE_NS, PEER), OUTDATED_YIELD);
}

static void removed_node_yields_even_alone(void **state)
{
    (void)state;
    inputs.is_removed = true;
    assert_int_equal(decide_after(0, 0), OUTDATED_YIELD);
    assert_int_equal(decide_after(NS_PER_MINUTE, 0), OUTDATED_YIELD);
    assert_int_equal(outdated.state, OUTDATED_REMOVED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(one_node_of_a_fork_does_not_displace_the_others, run_cluster),
        cmocka_unit_test_setup(start_waits_for_each_peer_but_not_forever, boot),
        cmocka_unit_test_setup(lone_node_serves_once_its_requests_have_failed, boot),
        cmocka_unit_test_setup(node_that_was_off_yields_until_it_has_installed, boot),
        cmocka_unit_test_setup(node_that_was_cut_off_yields_at_once, run_cluster),
        cmocka_unit_test_setup(short_partition_during_a_change_yields_at_once, run_cluster),
        cmocka_unit_test_setup(node_that_got_replies_before_heartbeats_yields_at_once, run_cluster),
        cmocka_unit_test_setup(node_that_got_only_heartbeats_yields_at_once, run_cluster),
        cmocka_unit_test_setup(last_node_to_install_a_node_list_keeps_serving, run_cluster),
        cmocka_unit_test_setup(rebooted_node_that_cannot_install_never_enters_the_election, boot),
        cmocka_unit_test_setup(slow_installation_causes_no_failover, run_cluster),
        cmocka_unit_test_setup(full_disk_yields_also_during_later_changes, run_cluster),
        cmocka_unit_test_setup(failed_installation_yields_once_the_change_is_final, run_cluster),
        cmocka_unit_test_setup(node_does_not_yield_to_an_equal_or_older_one, run_cluster),
        cmocka_unit_test_setup(restart_without_majority_is_not_outdated, boot),
        cmocka_unit_test_setup(retired_key_yields_only_while_that_peer_can_serve, boot),
        cmocka_unit_test_setup(key_change_on_trial_causes_no_failover, run_cluster),
        cmocka_unit_test_setup(removed_node_yields_even_alone, boot),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
