/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests when a node concludes that only its own MinIO server lacks the quorum. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/policy/quorum.h"

/*
 * One letter per second.
 *
 * This node's cluster check succeeds (s), fails (f), is still unanswered (w), or is disabled (x).
 * The second line adds that the liveness probe is down (l), or that the other servers are out of
 * reach (c). The peers' checks succeed (s), fail (f), are unanswered (w), or succeed on all but one
 * (m); or the peers are of an older release (o), or unreachable (u).
 *
 * The verdict is unknown (?), present (-), missing (m), missing locally (L), or uncompared (U).
 */
static const struct row {
    const char *rule, *own, *evidence, *peers, *expected;
} rows[] = {
    {"rejected packets", "ssffff", "      ", "ssssss", "---LLL"},
    {"a single failure", "sfss", "    ", "ssss", "----"},
    {"dropped packets", "swwww", " cccc", "swwss", "---LL"},
    {"a hung server", "swwww", "  lll", "swwss", "---LL"},
    {"a slow server", "swswswsw", " lllllll", "ssssssss", "--------"},
    {"a busy server", "ssssss", " lllll", "ssssss", "------"},
    {"only new connections are blocked", "ssssss", " ccccc", "ssssss", "------"},
    {"one silent peer delays only this server", "swwwwws", "       ", "sssssss", "-------"},
    {"two servers are killed", "sffff", " cccc", "sffff", "--mmm"},
    {"two servers lose power", "swwwwff", " cccccc", "swwwwff", "---mmmm"},
    {"a peer's success before the failure", "sfff", "    ", "swww", "--mm"},
    {"this server reconnects last", "sfffffffss", "          ", "sffsssssss", "--mmmmmmm-"},
    {"this server does not reconnect", "sfffffffff", "          ", "sffsssssss", "--mmmmmmLL"},
    {"another server failed earlier", "sfff", "    ", "mmmm", "--LL"},
    {"the others lose the quorum later", "sffffff", "       ", "sssffuu", "--LLLLL"},
    {"recovery needs two successes", "sffsss", "      ", "ssssss", "--LL--"},
    {"the network recovers before the server", "swwwwws", " ccc   ", "sssssss", "---LLL-"},
    {"older peers", "sfff", "    ", "oooo", "--UU"},
    {"the last node", "sfff", " ccc", "uuuu", "--mm"},
    {"a dead server without heartbeats", "sfff", "  ll", "uuuu", "--UU"},
    {"a disabled probe", "sffxx", "     ", "sssss", "--L??"},
};

/* Applies the derived probe's rise and fall of 2. */
static void apply_own_result(struct quorum_inputs *inputs, char result, struct monotime now)
{
    if (result == 'x')
        inputs->health = PROBE_HEALTH_NOT_APPLICABLE;
    if (result == 'f' && inputs->failing_since.ns != 0)
        inputs->health = PROBE_HEALTH_DOWN;
    else if (result == 'f')
        inputs->failing_since = now;
    if (result != 's')
        return;
    if (inputs->failing_since.ns == 0)
        inputs->health = PROBE_HEALTH_UP;
    inputs->failing_since = (struct monotime){0};
    inputs->succeeded_at = now;
}

static void apply_peer_results(struct quorum_peers *peers, char result, struct monotime now)
{
    peers->has_unreporting_peer = result == 'o';
    peers->reporting_count = strchr("ou", result) ? 0 : 3;
    peers->failing_count = result == 'f' ? 3 : result == 'm';
    if (result != 'w')
        peers->success_started_at = strchr("sm", result) ? now : (struct monotime){0};
}

static struct quorum_inputs make_inputs(void)
{
    return (struct quorum_inputs){.health = PROBE_HEALTH_UP,
                                  .interval_ns = NS_PER_S,
                                  .answer_timeout_ns = 1500 * NS_PER_MS,
                                  .peers = {.status_delay_ns = 400 * NS_PER_MS}};
}

static void check_row(const struct row *row)
{
    struct quorum_inputs inputs = make_inputs();
    struct quorum_state state = {.verdict = QUORUM_UNKNOWN};
    struct monotime now = {NS_PER_S};
    char verdicts[16] = "";

    for (size_t i = 0; row->own[i] != '\0'; i++) {
        now = monotime_add(now, NS_PER_S);
        apply_own_result(&inputs, row->own[i], now);
        inputs.is_liveness_down = row->evidence[i] == 'l';
        inputs.is_cut_off = row->evidence[i] == 'c';
        apply_peer_results(&inputs.peers, row->peers[i], now);
        (void)quorum_update(&state, &inputs, now);
        verdicts[i] = "?-mLU"[state.verdict];
    }
    if (strcmp(verdicts, row->expected) != 0)
        fail_msg("%s: %s instead of %s", row->rule, verdicts, row->expected);
}

static void test_verdict_follows_the_results_of_all_nodes(void **unused)
{
    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        check_row(&rows[i]);
}

static void test_silence_is_checked_again_when_the_answer_is_due(void **unused)
{
    struct quorum_inputs inputs = make_inputs();
    struct quorum_state state = {.verdict = QUORUM_UNKNOWN};
    const struct monotime now = {11 * NS_PER_S};

    (void)unused;
    inputs.succeeded_at = (struct monotime){10 * NS_PER_S};
    assert_int_equal(quorum_update(&state, &inputs, now).ns, MONOTIME_NEVER.ns);
    inputs.is_cut_off = true;
    assert_int_equal(quorum_update(&state, &inputs, now).ns, 12500 * NS_PER_MS);
}

static void test_delayed_status_proves_nothing(void **unused)
{
    struct quorum_inputs inputs = make_inputs();
    struct quorum_state state = {.verdict = QUORUM_UNKNOWN};
    const struct monotime now = {20 * NS_PER_S};

    (void)unused;
    inputs.health = PROBE_HEALTH_DOWN;
    inputs.failing_since = (struct monotime){10 * NS_PER_S};
    apply_peer_results(&inputs.peers, 's', (struct monotime){10400 * NS_PER_MS});
    (void)quorum_update(&state, &inputs, now);
    assert_int_equal(state.verdict, QUORUM_MISSING);
    inputs.peers.success_started_at.ns++;
    (void)quorum_update(&state, &inputs, now);
    assert_int_equal(state.verdict, QUORUM_MISSING_LOCALLY);
}

static void test_only_a_failover_that_may_help_is_demanded(void **unused)
{
    (void)unused;
    assert_true(quorum_demands_failover(QUORUM_MISSING_LOCALLY, false, true));
    assert_true(quorum_demands_failover(QUORUM_MISSING_UNCOMPARED, false, true));
    assert_false(quorum_demands_failover(QUORUM_PRESENT, true, true));
    assert_false(quorum_demands_failover(QUORUM_MISSING, true, true));
    assert_false(quorum_demands_failover(QUORUM_MISSING, false, false));
    assert_true(quorum_demands_failover(QUORUM_MISSING, true, false));
    assert_true(quorum_demands_failover(QUORUM_UNKNOWN, true, true));
    assert_false(quorum_demands_failover(QUORUM_UNKNOWN, false, true));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_verdict_follows_the_results_of_all_nodes),
        cmocka_unit_test(test_silence_is_checked_again_when_the_answer_is_due),
        cmocka_unit_test(test_delayed_status_proves_nothing),
        cmocka_unit_test(test_only_a_failover_that_may_help_is_demanded),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
