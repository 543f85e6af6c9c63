/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the circuit breaker with a table of one row per rule, and with a randomized simulation of
 * two invariants: the breaker never makes readable storage unreadable, and it never opens unless a
 * peer, host or link has failed.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/policy/breaker.h"

#define MS  NS_PER_MS
#define NOW (1000 * NS_PER_S)

static const struct breaker_params params = {
    .probe_interval_ns = 1000 * MS,
    .suspect_probe_interval_ns = 100 * MS,
    .connect_timeout_ns = 150 * MS,
    .answer_timeout_ns = 1500 * MS,
    .host_silence_timeout_ns = 500 * MS,
    .max_open_breakers = 1,
};

/*
 * Times are ages relative to now; 0 means never. The first of three peers is evaluated, and the
 * others answer.
 */
struct row {
    const char *rule;
    enum breaker_host_reachability host;
    int64_t missed_ago, first_probe_ago, second_probe_ago, last_probe_ago, connected_ago,
        answered_ago, refused_ago;
    int probe_count;
    int64_t others_answered; /* Their probes began 2 ms earlier. */
    /* If set, they describe the third peer, whose last answer is then old. */
    int64_t third_probed, third_connected, third_refused;
    bool is_excluded, is_off;
    bool is_third_on_same_host, lacks_third_heartbeats;
    enum breaker_state state;           /* State before the evaluation. */
    int64_t since, renewed, barred_for; /* Timing of that state. */
    int64_t late;                       /* How late the evaluation runs. */
    int64_t all_silent_ago;             /* When all peers were last silent at once. */
    int64_t evaluated_ago;              /* Age of the previous evaluation, if this one is late. */
    int64_t slow, others_slow;          /* Longest recent response time. */
    int64_t scan_pause;
    unsigned max_open, drives_per_node, drives_per_set, quorum;
    /* Expected result. */
    enum breaker_state expected_state;
    enum breaker_reason reason;
    bool is_trusted; /* The peer is not under suspicion. */
};

#define HEALTHY_PEER                                                                               \
    .host = BREAKER_HOST_REACHABLE, .answered_ago = 400 * MS, .others_answered = 30 * MS,          \
    .max_open = 1
#define SILENT_HOST                                                                                \
    .host = BREAKER_HOST_HEARTBEATS_MISSING, .missed_ago = 515 * MS, .first_probe_ago = 490 * MS,  \
    .second_probe_ago = 415 * MS, .last_probe_ago = 6 * MS, .probe_count = 5,                      \
    .answered_ago = 900 * MS, .others_answered = 30 * MS, .max_open = 1
#define FROZEN_HOST SILENT_HOST, .connected_ago = 489 * MS
#define HUNG_SERVER                                                                                \
    .host = BREAKER_HOST_REACHABLE, .first_probe_ago = 1510 * MS, .second_probe_ago = 1430 * MS,   \
    .connected_ago = 1509 * MS, .probe_count = 5, .answered_ago = 2200 * MS,                       \
    .others_answered = 30 * MS, .max_open = 1
#define TWO_HOSTS_OFF SILENT_HOST, .third_probed = 160 * MS, .lacks_third_heartbeats = true
#define OPEN_BREAKER  SILENT_HOST, .state = BREAKER_OPEN, .since = 400 * MS

/* Rows deliberately override the initializers of these macros. */
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Woverride-init"
#ifdef __clang__
#pragma clang diagnostic ignored "-Winitializer-overrides"
#endif
static const struct row rows[] = {
    {"all well: closed", HEALTHY_PEER, .is_trusted = true},
    {"the first missed frame starts a probe at once", HEALTHY_PEER, .missed_ago = 20 * MS},
    {"a missed frame whose host has answered since says nothing", HEALTHY_PEER,
     .missed_ago = 420 * MS, .is_trusted = true},

    {"a large store may pause", HUNG_SERVER, .scan_pause = 14000 * MS,
     .reason = BREAKER_REASON_TIMEOUT_NOT_EXPIRED},
    {"a pausing server would accept connections", HUNG_SERVER, .scan_pause = 14000 * MS,
     .connected_ago = 0, .expected_state = BREAKER_OPEN, .reason = BREAKER_REASON_NO_ANSWER},
    {"slow responses do not multiply the pause", HUNG_SERVER, .scan_pause = 14000 * MS,
     .others_slow = 11000 * MS, .first_probe_ago = 14010 * MS, .answered_ago = 15000 * MS,
     .expected_state = BREAKER_OPEN, .reason = BREAKER_REASON_NO_ANSWER},

    {"fast: host silent and no SYN-ACK", SILENT_HOST, .expected_state = BREAKER_OPEN,
     .reason = BREAKER_REASON_HOST_SILENT},
    {"fast: the host is heard: wait for the slow path", SILENT_HOST, .host = BREAKER_HOST_REACHABLE,
     .reason = BREAKER_REASON_TIMEOUT_NOT_EXPIRED},
    {"fast: nobody listens for the host: wait for the slow path", SILENT_HOST,
     .host = BREAKER_HOST_UNKNOWN, .reason = BREAKER_REASON_TIMEOUT_NOT_EXPIRED},
    {"fast: never without our own failing probe", SILENT_HOST, .first_probe_ago = 0,
     .probe_count = 0, .second_probe_ago = 0},
    {"fast: a connection has 150 ms", SILENT_HOST, .first_probe_ago = 149 * MS,
     .second_probe_ago = 75 * MS, .probe_count = 2},
    {"fast: one early repeat", SILENT_HOST, .probe_count = 1, .second_probe_ago = 0,
     .reason = BREAKER_REASON_TIMEOUT_NOT_EXPIRED},
    {"fast: the repeat has its time, too", SILENT_HOST, .probe_count = 2,
     .second_probe_ago = 60 * MS, .reason = BREAKER_REASON_TIMEOUT_NOT_EXPIRED},
    {"fast: a link that is away for half a second is no silence", SILENT_HOST,
     .missed_ago = 490 * MS, .reason = BREAKER_REASON_TIMEOUT_NOT_EXPIRED},
    {"fast: its regha was stopped long ago, so the probes tell how long", SILENT_HOST,
     .missed_ago = 60000 * MS, .reason = BREAKER_REASON_TIMEOUT_NOT_EXPIRED},
    {"fast: its regha was stopped long ago, and half a second without answer", SILENT_HOST,
     .missed_ago = 60000 * MS, .first_probe_ago = 515 * MS, .expected_state = BREAKER_OPEN,
     .reason = BREAKER_REASON_HOST_SILENT},
    {"fast: the last question decides", SILENT_HOST, .last_probe_ago = 40 * MS,
     .reason = BREAKER_REASON_TIMEOUT_NOT_EXPIRED},
    {"fast: which is asked twice", SILENT_HOST, .last_probe_ago = 12 * MS,
     .reason = BREAKER_REASON_TIMEOUT_NOT_EXPIRED},
    {"fast: and has its time", SILENT_HOST, .last_probe_ago = 4 * MS,
     .reason = BREAKER_REASON_TIMEOUT_NOT_EXPIRED},
    {"fast: a silent host whose frames were never missed is not known to be silent", SILENT_HOST,
     .missed_ago = 0, .reason = BREAKER_REASON_TIMEOUT_NOT_EXPIRED},
    {"fast: a probe answered within the last two intervals is a veto", SILENT_HOST,
     .answered_ago = 190 * MS, .reason = BREAKER_REASON_TIMEOUT_NOT_EXPIRED},
    {"fast: connected and not answered: frozen with all that is on it", FROZEN_HOST,
     .expected_state = BREAKER_OPEN, .reason = BREAKER_REASON_HOST_FROZEN},
    {"fast: back this moment: it connects at once, and answers a little later", FROZEN_HOST,
     .connected_ago = 5 * MS, .reason = BREAKER_REASON_TIMEOUT_NOT_EXPIRED},
    {"fast: an answer has twice the time of a connection", FROZEN_HOST, .first_probe_ago = 290 * MS,
     .second_probe_ago = 200 * MS, .connected_ago = 289 * MS,
     .reason = BREAKER_REASON_TIMEOUT_NOT_EXPIRED},
    {"fast: a peer that has never answered", SILENT_HOST, .answered_ago = 0,
     .expected_state = BREAKER_OPEN, .reason = BREAKER_REASON_HOST_SILENT},

    {"slow: connected, no answer", HUNG_SERVER, .expected_state = BREAKER_OPEN,
     .reason = BREAKER_REASON_NO_ANSWER},
    {"slow: not before its time", HUNG_SERVER, .first_probe_ago = 1490 * MS,
     .reason = BREAKER_REASON_TIMEOUT_NOT_EXPIRED},
    {"slow: a probe answered within the last two intervals is a veto", HUNG_SERVER,
     .answered_ago = 1990 * MS, .reason = BREAKER_REASON_TIMEOUT_NOT_EXPIRED},
    {"slow: of a host that nobody listens to", HUNG_SERVER, .host = BREAKER_HOST_UNKNOWN,
     .connected_ago = 0, .expected_state = BREAKER_OPEN, .reason = BREAKER_REASON_NO_ANSWER},
    {"slow: others are busy, so it may be: eight times what they took", HUNG_SERVER,
     .others_slow = 200 * MS, .reason = BREAKER_REASON_TIMEOUT_NOT_EXPIRED},
    {"slow: eight times that are over", HUNG_SERVER, .first_probe_ago = 1601 * MS,
     .others_slow = 200 * MS, .expected_state = BREAKER_OPEN, .reason = BREAKER_REASON_NO_ANSWER},
    {"slow: it was busy itself before", HUNG_SERVER, .slow = 1000 * MS,
     .first_probe_ago = 7900 * MS, .answered_ago = 8200 * MS,
     .reason = BREAKER_REASON_TIMEOUT_NOT_EXPIRED},
    {"slow: no longer than six times the answer_timeout", HUNG_SERVER, .slow = 60000 * MS,
     .first_probe_ago = 9000 * MS, .answered_ago = 9500 * MS, .expected_state = BREAKER_OPEN,
     .reason = BREAKER_REASON_NO_ANSWER},
    {"fast: how busy all are does not matter there", SILENT_HOST, .slow = 60000 * MS,
     .others_slow = 60000 * MS, .expected_state = BREAKER_OPEN,
     .reason = BREAKER_REASON_HOST_SILENT},

    {"a refused connection opens nothing", HEALTHY_PEER, .answered_ago = 2200 * MS,
     .refused_ago = 100 * MS, .is_trusted = true},
    {"leaving is not silence, refused or not", HEALTHY_PEER, .answered_ago = 0,
     .refused_ago = 100 * MS, .is_trusted = true},

    {"nothing opens when all look silent", SILENT_HOST, .others_answered = 2000 * MS,
     .reason = BREAKER_REASON_NO_PEER_ANSWERS},
    {"nor when the others answered what was asked before", SILENT_HOST, .others_answered = 500 * MS,
     .reason = BREAKER_REASON_NO_PEER_ANSWERS},
    {"nor when they answered before the silence began", SILENT_HOST, .first_probe_ago = 700 * MS,
     .second_probe_ago = 600 * MS, .answered_ago = 900 * MS, .others_answered = 520 * MS,
     .reason = BREAKER_REASON_NO_PEER_ANSWERS},
    {"while all were silent it may have been us: what counts begins after that", SILENT_HOST,
     .all_silent_ago = 200 * MS, .reason = BREAKER_REASON_TIMEOUT_NOT_EXPIRED},
    {"slow: the same", HUNG_SERVER, .all_silent_ago = 200 * MS,
     .reason = BREAKER_REASON_TIMEOUT_NOT_EXPIRED},
    {"all were silent a while ago", SILENT_HOST, .first_probe_ago = 700 * MS,
     .missed_ago = 800 * MS, .all_silent_ago = 550 * MS, .expected_state = BREAKER_OPEN,
     .reason = BREAKER_REASON_HOST_SILENT},
    {"slow: nor when their answers are older than two intervals", HUNG_SERVER,
     .first_probe_ago = 3000 * MS, .answered_ago = 4000 * MS, .others_answered = 2000 * MS,
     .reason = BREAKER_REASON_NO_PEER_ANSWERS},
    {"this host never", SILENT_HOST, .is_excluded = true,
     .reason = BREAKER_REASON_PEER_IS_LOCAL_HOST},
    {"without a key never", SILENT_HOST, .is_off = true, .reason = BREAKER_REASON_DISABLED},
    {"one more is refusing: the store may not spare two", SILENT_HOST, .third_refused = 100 * MS,
     .reason = BREAKER_REASON_TOO_MANY_PEERS_UNAVAILABLE},
    {"two silent ports of one host count as one loss", SILENT_HOST, .third_probed = 160 * MS,
     .is_third_on_same_host = true, .expected_state = BREAKER_OPEN,
     .reason = BREAKER_REASON_HOST_SILENT},
    {"one more is silent: the store may not spare two", SILENT_HOST, .third_probed = 160 * MS,
     .reason = BREAKER_REASON_TOO_MANY_PEERS_UNAVAILABLE},
    {"one more is busy: it makes connections", SILENT_HOST, .third_probed = 160 * MS,
     .third_connected = 159 * MS, .expected_state = BREAKER_OPEN,
     .reason = BREAKER_REASON_HOST_SILENT},
    {"busy for too long is lost", SILENT_HOST, .third_probed = 1500 * MS,
     .third_connected = 1499 * MS, .reason = BREAKER_REASON_TOO_MANY_PEERS_UNAVAILABLE},
    {"nothing opens when all look silent, though one makes connections", SILENT_HOST,
     .others_answered = 2000 * MS, .third_probed = 160 * MS, .third_connected = 159 * MS,
     .reason = BREAKER_REASON_NO_PEER_ANSWERS},
    {"two where drives are known: 4 nodes of 1, quorum 2", SILENT_HOST, .third_probed = 160 * MS,
     .max_open = 2, .drives_per_node = 1, .drives_per_set = 4, .quorum = 2,
     .expected_state = BREAKER_OPEN, .reason = BREAKER_REASON_HOST_SILENT},
    {"more than one only where drives are known", SILENT_HOST, .third_probed = 160 * MS,
     .max_open = 2, .reason = BREAKER_REASON_TOO_MANY_PEERS_UNAVAILABLE},
    {"two hosts are off, and the rest are a read quorum", TWO_HOSTS_OFF, .quorum = 2,
     .expected_state = BREAKER_OPEN, .reason = BREAKER_REASON_HOST_SILENT},
    {"two hosts are off, and stay blocked", TWO_HOSTS_OFF, .quorum = 2, .state = BREAKER_OPEN,
     .since = 400 * MS, .third_probed = 1600 * MS, .expected_state = BREAKER_OPEN,
     .reason = BREAKER_REASON_HOST_SILENT},
    {"two hosts are off, and the rest are too few", TWO_HOSTS_OFF, .quorum = 3,
     .reason = BREAKER_REASON_TOO_MANY_PEERS_UNAVAILABLE},
    {"two hosts are off, in a store without a known quorum", TWO_HOSTS_OFF,
     .reason = BREAKER_REASON_TOO_MANY_PEERS_UNAVAILABLE},
    {"two hosts are off, with max_open 0", TWO_HOSTS_OFF, .quorum = 2, .max_open = 0,
     .reason = BREAKER_REASON_TOO_MANY_PEERS_UNAVAILABLE},
    {"the second host accepts connections, so it may be slow", TWO_HOSTS_OFF, .quorum = 2,
     .third_connected = 159 * MS, .reason = BREAKER_REASON_TOO_MANY_PEERS_UNAVAILABLE},
    {"the second host sends heartbeats, so it may be slow", SILENT_HOST, .third_probed = 160 * MS,
     .quorum = 2, .reason = BREAKER_REASON_TOO_MANY_PEERS_UNAVAILABLE},
    {"4 nodes of 4, quorum 12: one", SILENT_HOST, .third_probed = 160 * MS, .max_open = 2,
     .drives_per_node = 4, .drives_per_set = 16, .quorum = 12,
     .reason = BREAKER_REASON_TOO_MANY_PEERS_UNAVAILABLE},
    {"drives say that none may be missing", SILENT_HOST, .drives_per_node = 4, .drives_per_set = 16,
     .quorum = 14, .reason = BREAKER_REASON_TOO_MANY_PEERS_UNAVAILABLE},
    {"max_open 0: never", SILENT_HOST, .max_open = 0,
     .reason = BREAKER_REASON_TOO_MANY_PEERS_UNAVAILABLE},

    {"we stood still: what was asked before does not open fast", SILENT_HOST, .late = 120 * MS,
     .evaluated_ago = 145 * MS, .reason = BREAKER_REASON_TIMEOUT_NOT_EXPIRED},
    {"slow: the time that we stood still does not count", HUNG_SERVER, .first_probe_ago = 1640 * MS,
     .late = 120 * MS, .evaluated_ago = 145 * MS, .reason = BREAKER_REASON_TIMEOUT_NOT_EXPIRED},
    {"slow: the rest of it does", HUNG_SERVER, .first_probe_ago = 1650 * MS, .late = 120 * MS,
     .evaluated_ago = 145 * MS, .expected_state = BREAKER_OPEN, .reason = BREAKER_REASON_NO_ANSWER},
    {"we stood still for all the time that it was asked", HUNG_SERVER, .first_probe_ago = 1510 * MS,
     .late = 1500 * MS, .evaluated_ago = 1510 * MS, .is_trusted = true},
    {"a little late is not standing still", SILENT_HOST, .late = 60 * MS, .evaluated_ago = 85 * MS,
     .expected_state = BREAKER_OPEN, .reason = BREAKER_REASON_HOST_SILENT},
    {"we stood still for long: the kernel has closed it", OPEN_BREAKER, .late = 900 * MS,
     .evaluated_ago = 1001 * MS},
    {"we stood still for a moment: it stays open", OPEN_BREAKER, .late = 120 * MS,
     .evaluated_ago = 145 * MS, .expected_state = BREAKER_OPEN,
     .reason = BREAKER_REASON_TIMEOUT_NOT_EXPIRED},

    {"open: stays while nobody answers", OPEN_BREAKER, .expected_state = BREAKER_OPEN,
     .reason = BREAKER_REASON_HOST_SILENT},
    {"open: half-open once it answers", OPEN_BREAKER, .first_probe_ago = 0, .answered_ago = 10 * MS,
     .expected_state = BREAKER_HALF_OPEN},
    {"open: what it answered before does not count", OPEN_BREAKER, .answered_ago = 410 * MS,
     .since = 400 * MS, .expected_state = BREAKER_OPEN, .reason = BREAKER_REASON_HOST_SILENT},
    {"open: a refusal is an answer: its host is back", OPEN_BREAKER, .first_probe_ago = 0,
     .refused_ago = 10 * MS, .expected_state = BREAKER_HALF_OPEN},
    {"open: another one is gone, and the store may not spare two", OPEN_BREAKER,
     .third_refused = 50 * MS, .reason = BREAKER_REASON_TOO_MANY_PEERS_UNAVAILABLE},
    {"open: another one is slow to connect: stays", OPEN_BREAKER, .third_probed = 200 * MS,
     .expected_state = BREAKER_OPEN, .reason = BREAKER_REASON_HOST_SILENT},
    {"open: another one pauses for a scan: stays", OPEN_BREAKER, .scan_pause = 14000 * MS,
     .third_probed = 1600 * MS, .third_connected = 1599 * MS, .expected_state = BREAKER_OPEN,
     .reason = BREAKER_REASON_HOST_SILENT},
    {"open: the key is gone", OPEN_BREAKER, .is_off = true, .reason = BREAKER_REASON_DISABLED},
    {"open: it is this host's address now", OPEN_BREAKER, .is_excluded = true,
     .reason = BREAKER_REASON_PEER_IS_LOCAL_HOST},

    {"half-open: trusted after an interval", HEALTHY_PEER, .state = BREAKER_HALF_OPEN,
     .since = 1001 * MS, .is_trusted = true},
    {"half-open: not before", HEALTHY_PEER, .state = BREAKER_HALF_OPEN, .since = 990 * MS,
     .expected_state = BREAKER_HALF_OPEN},
    {"re-opening needs a new failure", SILENT_HOST, .state = BREAKER_HALF_OPEN, .since = 480 * MS,
     .renewed = 480 * MS, .expected_state = BREAKER_HALF_OPEN, .reason = BREAKER_REASON_BACKOFF},
    {"re-opening waits", SILENT_HOST, .state = BREAKER_HALF_OPEN, .since = 900 * MS,
     .renewed = 900 * MS, .barred_for = 100 * MS, .expected_state = BREAKER_HALF_OPEN,
     .reason = BREAKER_REASON_BACKOFF},
    {"re-opening after the wait", SILENT_HOST, .state = BREAKER_HALF_OPEN, .since = 1100 * MS,
     .renewed = 1100 * MS, .expected_state = BREAKER_OPEN, .reason = BREAKER_REASON_HOST_SILENT},
};
#pragma GCC diagnostic pop

static struct monotime ago(int64_t age_ns)
{
    return (struct monotime){age_ns == 0 ? 0 : NOW - age_ns};
}

static struct breaker_inputs make_inputs(const struct row *row)
{
    const struct breaker_peer_probe_status other = {
        .host_reachability = BREAKER_HOST_REACHABLE,
        .answered_at = ago(row->others_answered),
        .answered_probe_started_at = ago(row->others_answered + 2 * MS),
        .slowest_response_ns = row->others_slow,
    };
    struct breaker_inputs inputs = {.params = params,
                                    .is_disabled = row->is_off,
                                    .peer_count = 3,
                                    .peers[1] = other,
                                    .peers[2] = other};

    inputs.params.scan_pause_ns = row->scan_pause;
    inputs.params.max_open_breakers = row->max_open;
    inputs.params.drives_per_node = row->drives_per_node;
    inputs.params.drives_per_erasure_set = row->drives_per_set;
    inputs.params.read_quorum = row->quorum;
    inputs.peers[0] = (struct breaker_peer_probe_status){
        .is_local_host = row->is_excluded,
        .host_reachability = row->host,
        .heartbeat_missed_at = ago(row->missed_ago),
        .unanswered_since = ago(row->first_probe_ago),
        .connect_attempt_count = (unsigned)row->probe_count,
        .second_connect_attempt_at = ago(row->second_probe_ago),
        .last_connect_attempt_at = ago(row->last_probe_ago),
        .connected_at = ago(row->connected_ago),
        .answered_at = ago(row->answered_ago),
        .answered_probe_started_at = ago(row->answered_ago ? row->answered_ago + 2 * MS : 0),
        .refused_at = ago(row->refused_ago),
        .refused_probe_started_at = ago(row->refused_ago ? row->refused_ago + MS : 0),
        .slowest_response_ns = row->slow,
    };
    if (row->third_probed || row->third_refused)
        inputs.peers[2] = (struct breaker_peer_probe_status){
            .host_reachability = row->lacks_third_heartbeats ? BREAKER_HOST_HEARTBEATS_MISSING
                                                             : BREAKER_HOST_REACHABLE,
            .answered_at = ago(5000 * MS),
            .answered_probe_started_at = ago(5001 * MS),
            .unanswered_since = ago(row->third_probed),
            .connected_at = ago(row->third_connected),
            .refused_at = ago(row->third_refused),
            .refused_probe_started_at = ago(row->third_refused ? row->third_refused + MS : 0),
        };
    inputs.peers[0].host_id = inputs.peers[2].host_id = row->is_third_on_same_host;
    return inputs;
}

static void test_state_and_reason_for_each_rule(void **unused)
{
    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const struct row *row = &rows[i];
        const struct breaker_inputs inputs = make_inputs(row);
        struct breaker breaker = {
            .peers[0] = {.state = row->state,
                         .state_entered_at = ago(row->since),
                         .consecutive_open_count = row->state != BREAKER_CLOSED,
                         .ignore_failures_before = ago(row->renewed)}};

        if (row->barred_for)
            breaker.peers[0].backoff_until.ns = NOW + row->barred_for;
        breaker.evaluated_at = ago(row->evaluated_ago);
        breaker.all_peers_unreachable_at = ago(row->all_silent_ago);
        breaker.next_evaluation_at = ago(row->late);
        const struct breaker_decision verdict =
            breaker_evaluate(&breaker, &inputs, (struct monotime){NOW});
        const struct breaker_peer_decision *peer = &verdict.peers[0];
        if (peer->state != row->expected_state || peer->reason != row->reason ||
            peer->is_suspect == row->is_trusted ||
            peer->has_state_changed != (row->state != row->expected_state))
            fail_msg("%s: %s, %s, %s, %s", row->rule, breaker_state_name(peer->state),
                     breaker_reason_name(peer->reason), peer->is_suspect ? "doubted" : "calm",
                     peer->has_state_changed ? "changed" : "as before");
        assert_int_equal(verdict.open_breaker_count, row->expected_state == BREAKER_OPEN);
    }
}

static void test_isolated_node_reports_that_no_peer_answers(void **unused)
{
    const struct row row = {SILENT_HOST};
    struct breaker_inputs inputs = make_inputs(&row);
    struct breaker breaker = {0};

    (void)unused;
    inputs.peers[1] = inputs.peers[2] = inputs.peers[0];
    const struct breaker_decision verdict =
        breaker_evaluate(&breaker, &inputs, (struct monotime){NOW + 10 * NS_PER_S});
    assert_int_equal(verdict.open_breaker_count, 0);
    for (size_t i = 0; i < inputs.peer_count; i++)
        assert_int_equal(verdict.peers[i].reason, BREAKER_REASON_NO_PEER_ANSWERS);
}

/*
 * A flapping peer doubles the reopen delay each time: 1, 2, 4 ... 60 s after the breaker leaves the
 * open state.
 */
static void test_reopen_delay_doubles_up_to_limit(void **unused)
{
    static const int64_t waits_s[] = {1, 2, 4, 8, 16, 32, 60, 60};
    struct row row = {SILENT_HOST};
    struct breaker breaker = {0};
    struct breaker_inputs inputs = make_inputs(&row);
    int64_t shift = 0;

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(waits_s); i++) {
        const struct monotime now = {NOW + shift};
        struct monotime open_again = now;
        struct breaker_decision verdict;

        for (size_t peer = 0; peer < 3; peer++) {
            inputs.peers[peer].unanswered_since.ns = peer == 0 ? now.ns - 490 * MS : 0;
            inputs.peers[peer].second_connect_attempt_at.ns = now.ns - 400 * MS;
            inputs.peers[peer].last_connect_attempt_at.ns = now.ns - 11 * MS;
            inputs.peers[peer].heartbeat_missed_at.ns = peer == 0 ? now.ns - 550 * MS : 0;
            inputs.peers[peer].answered_at.ns = now.ns - (peer == 0 ? 900 * MS : 10 * MS);
            inputs.peers[peer].answered_probe_started_at.ns =
                inputs.peers[peer].answered_at.ns - MS;
        }
        breaker.evaluated_at.ns = 0;
        verdict = breaker_evaluate(&breaker, &inputs, now);
        assert_int_equal(verdict.peers[0].state, BREAKER_OPEN);
        inputs.peers[0].answered_at.ns = inputs.peers[0].answered_probe_started_at.ns = now.ns + MS;
        inputs.peers[0].unanswered_since.ns = 0;
        verdict = breaker_evaluate(&breaker, &inputs, monotime_add(now, MS));
        assert_int_equal(verdict.peers[0].state, BREAKER_HALF_OPEN);
        open_again = breaker.peers[0].backoff_until;
        assert_int_equal(monotime_since(now, open_again), MS + waits_s[i] * NS_PER_S);
        shift += MS + waits_s[i] * NS_PER_S;
    }
    assert_int_equal(breaker.peers[0].open_counts_by_reason[BREAKER_REASON_HOST_SILENT], 8);
}

static void test_state_follows_peer_when_list_changes(void **unused)
{
    struct breaker breaker = {.peers[2] = {.state = BREAKER_OPEN, .consecutive_open_count = 3},
                              .peers[0] = {.consecutive_open_count = 9}};
    const size_t previous_index[] = {BREAKER_PEERS_MAX, 2};

    (void)unused;
    breaker_remap_peers(&breaker, previous_index, 2);
    assert_int_equal(breaker.peers[0].consecutive_open_count, 0);
    assert_int_equal(breaker.peers[1].consecutive_open_count, 3);
    assert_int_equal(breaker.peers[1].state, BREAKER_OPEN);
    assert_int_equal(breaker.peers[2].state, BREAKER_CLOSED);
}

static void test_slowest_response_time_expires(void **unused)
{
    struct breaker_latency_history latency = {0};
    struct monotime now = {NOW};

    (void)unused;
    breaker_record_latency(&latency, 700 * MS, now);
    breaker_record_latency(&latency, 3 * MS, now);
    assert_int_equal(breaker_max_recent_latency_ns(&latency), 700 * MS);
    breaker_record_latency(&latency, 2 * MS, monotime_add(now, 10000 * MS));
    assert_int_equal(breaker_max_recent_latency_ns(&latency), 700 * MS);
    breaker_record_latency(&latency, 4 * MS, monotime_add(now, 20000 * MS));
    assert_int_equal(breaker_max_recent_latency_ns(&latency), 4 * MS);
    breaker_record_latency(&latency, 0, monotime_add(now, 60000 * MS));
    assert_int_equal(breaker_max_recent_latency_ns(&latency), 0);
}

/*
 * Simulation of a storage cluster of NODES nodes, seen from the first node. Faults may begin or end
 * at each STEP, and probes are sent as in the real code.
 */
#define NODES 4
#define STEP  (5 * MS)

enum fault {
    NO_FAULT,
    REGHA_GONE,          /* regha is killed, stopped or frozen there, so the host seems silent. */
    REGHA_STOPS_CLEANLY, /* regha shuts down cleanly. */
    MINIO_RESTARTS,
    LINK_FLAP, /* The link is down for half a second. */
    POWER_OFF,
    HOST_FROZEN,
    MINIO_FROZEN,
    FAULTS,
};

struct node {
    enum fault fault;
    int64_t until;
    int64_t last_heartbeat;
    /* Times of the current series of unanswered probes. */
    int64_t first_probe, second_probe, connected;
    int64_t next_probe, last_probe;
    unsigned probe_count;
};

struct simulation {
    struct node nodes[NODES];
    struct breaker breaker;
    struct breaker_inputs inputs;
    int64_t now, link_down_until, stalled_until, last_link_flap;
    struct monotime again;
    bool is_doubted;
    uint64_t opened, doubted, needless_opens;
    unsigned seed;
};

static unsigned random_below(struct simulation *simulation, unsigned limit)
{
    return (unsigned)rand_r(&simulation->seed) % limit;
}

/* Injects random faults. Faults that justify opening the breaker occur only if `severe` is set. */
static void inject_faults(struct simulation *simulation, bool severe)
{
    for (size_t i = 1; i < NODES; i++) {
        struct node *node = &simulation->nodes[i];

        if (node->until <= simulation->now)
            node->fault = NO_FAULT;
        if (node->fault != NO_FAULT || random_below(simulation, 600) != 0)
            continue;
        node->fault = 1 + random_below(simulation, (severe ? FAULTS : POWER_OFF) - 1);
        node->until = simulation->now + (1 + random_below(simulation, 400)) * 10 * MS;
        if (node->fault == LINK_FLAP) {
            node->until = simulation->now + 500 * MS;
            /* No local outage may follow directly, or the silence would exceed half a second. */
            simulation->last_link_flap = simulation->now;
        }
    }
    if (simulation->now >= simulation->last_link_flap + NS_PER_S &&
        random_below(simulation, 2000) == 0)
        simulation->link_down_until =
            simulation->now + (1 + random_below(simulation, 300)) * 10 * MS;
    if (random_below(simulation, 2000) == 0)
        simulation->stalled_until = simulation->now + (1 + random_below(simulation, 300)) * 10 * MS;
}

static bool is_unreachable(const struct simulation *simulation, const struct node *node)
{
    return simulation->now < simulation->link_down_until || node->fault == POWER_OFF ||
           node->fault == LINK_FLAP;
}

static void simulate_heartbeats(struct simulation *simulation, size_t node_index)
{
    struct node *node = &simulation->nodes[node_index];
    struct breaker_peer_probe_status *peer = &simulation->inputs.peers[node_index];
    const bool is_gone =
        is_unreachable(simulation, node) || node->fault == REGHA_GONE || node->fault == HOST_FROZEN;

    if (!is_gone && (simulation->now / STEP) % 20 == (int64_t)node_index)
        node->last_heartbeat = simulation->now;
    if (node->fault == REGHA_STOPS_CLEANLY)
        node->last_heartbeat = simulation->now;
    peer->heartbeat_missed_at.ns =
        simulation->now - node->last_heartbeat > 120 * MS ? node->last_heartbeat + 100 * MS : 0;
    peer->host_reachability = simulation->now - node->last_heartbeat > 330 * MS
                                  ? BREAKER_HOST_HEARTBEATS_MISSING
                                  : BREAKER_HOST_REACHABLE;
}

static void simulate_probe(struct simulation *simulation, size_t node_index)
{
    struct node *node = &simulation->nodes[node_index];
    struct breaker_peer_probe_status *peer = &simulation->inputs.peers[node_index];
    const bool is_waiting = node->first_probe != 0;

    if (simulation->now >= node->next_probe) {
        node->next_probe =
            simulation->now + (simulation->is_doubted || is_waiting ? 75 : 1000) * MS;
        node->probe_count++;
        node->last_probe = simulation->now;
        if (!is_waiting)
            node->first_probe = simulation->now;
        else if (node->probe_count == 2)
            node->second_probe = simulation->now;
    }
    if (node->first_probe != 0 && !is_unreachable(simulation, node)) {
        const bool is_unresponsive = node->fault == HOST_FROZEN || node->fault == MINIO_FROZEN;
        struct monotime *begun = &peer->answered_probe_started_at, *ended = &peer->answered_at;

        if (is_unresponsive)
            node->connected = simulation->now;
        if (node->fault == MINIO_RESTARTS) {
            begun = &peer->refused_probe_started_at;
            ended = &peer->refused_at;
        }
        if (!is_unresponsive) {
            begun->ns = node->first_probe;
            ended->ns = simulation->now;
            node->first_probe = node->second_probe = node->connected = 0;
            node->probe_count = 0;
        }
    }
    peer->unanswered_since.ns = node->first_probe;
    peer->second_connect_attempt_at.ns = node->second_probe;
    peer->last_connect_attempt_at.ns = node->last_probe;
    peer->connect_attempt_count = node->probe_count;
    peer->connected_at.ns = node->connected;
}

static bool may_be_opened(const struct node *node)
{
    return node->fault == POWER_OFF || node->fault == HOST_FROZEN || node->fault == MINIO_FROZEN;
}

/* The refusing peers plus those with an open breaker must leave a quorum. */
static void check_readable(const struct simulation *simulation,
                           const struct breaker_decision *verdict)
{
    unsigned gone = 0;

    for (size_t i = 1; i < NODES; i++)
        gone +=
            verdict->peers[i].state == BREAKER_OPEN ||
            simulation->inputs.peers[i].refused_at.ns > simulation->inputs.peers[i].answered_at.ns;
    if (verdict->open_breaker_count > 0 && gone > verdict->max_unavailable_peers)
        fail_msg("seed %u at %lld ms: %zu open, %u of %u gone", simulation->seed,
                 (long long)(simulation->now / MS), verdict->open_breaker_count, gone,
                 verdict->max_unavailable_peers);
}

static void probe_all_now(struct simulation *simulation)
{
    for (size_t i = 1; i < NODES; i++)
        simulation->nodes[i].next_probe = simulation->now;
}

static void evaluate_breaker(struct simulation *simulation)
{
    const struct breaker_decision verdict = breaker_evaluate(
        &simulation->breaker, &simulation->inputs, (struct monotime){simulation->now});

    simulation->again = verdict.next_evaluation_at;
    if (verdict.has_suspect_peer && !simulation->is_doubted)
        probe_all_now(simulation);
    simulation->is_doubted = verdict.has_suspect_peer;
    simulation->doubted += verdict.has_suspect_peer;
    if (verdict.has_reghad_stalled)
        probe_all_now(simulation);
    check_readable(simulation, &verdict);
    for (size_t i = 1; i < NODES; i++) {
        if (verdict.peers[i].should_probe_now)
            simulation->nodes[i].next_probe = simulation->now;
        if (!verdict.peers[i].has_state_changed || verdict.peers[i].state != BREAKER_OPEN)
            continue;
        simulation->opened++;
        simulation->needless_opens += !may_be_opened(&simulation->nodes[i]);
    }
}

static void run_simulation(struct simulation *simulation, bool severe, int steps)
{
    for (int step = 0; step < steps; step++, simulation->now += STEP) {
        inject_faults(simulation, severe);
        if (simulation->now < simulation->stalled_until)
            continue; /* Stalled: no heartbeats are read and no probes are sent. */
        for (size_t i = 1; i < NODES; i++) {
            simulate_heartbeats(simulation, i);
            simulate_probe(simulation, i);
        }
        evaluate_breaker(simulation);
    }
}

static struct simulation simulation_new(unsigned seed)
{
    struct simulation simulation = {.now = NOW, .seed = seed};

    simulation.inputs.params = params;
    simulation.inputs.peer_count = NODES;
    simulation.inputs.peers[0].is_local_host = true;
    for (size_t i = 0; i < NODES; i++)
        simulation.nodes[i].last_heartbeat = NOW;
    if (seed % 2) {
        simulation.inputs.params.max_open_breakers = 2;
        simulation.inputs.params.drives_per_node = 1;
        simulation.inputs.params.drives_per_erasure_set = 4;
        simulation.inputs.params.read_quorum = 2;
    }
    return simulation;
}

static void test_never_opens_for_harmless_faults(void **unused)
{
    uint64_t doubted = 0;

    (void)unused;
    for (unsigned seed = 1; seed <= 400; seed++) {
        struct simulation simulation = simulation_new(seed);
        run_simulation(&simulation, false, 4000);
        if (simulation.opened > 0)
            fail_msg("seed %u: opened %u times for nothing", seed, (unsigned)simulation.opened);
        doubted += simulation.doubted;
    }
    assert_true(doubted > 10000); /* The simulation did produce suspicious peers. */
}

static void test_never_makes_storage_unreadable(void **unused)
{
    uint64_t opened = 0, needless_opens = 0;

    (void)unused;
    for (unsigned seed = 1; seed <= 400; seed++) {
        struct simulation simulation = simulation_new(seed);
        run_simulation(&simulation, true, 4000);
        opened += simulation.opened;
        needless_opens += simulation.needless_opens;
    }
    print_message("%u opened, %u of them a moment after the fault had healed\n", (unsigned)opened,
                  (unsigned)needless_opens);
    assert_true(opened > 100);
    assert_true(needless_opens * 20 < opened);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_state_and_reason_for_each_rule),
        cmocka_unit_test(test_isolated_node_reports_that_no_peer_answers),
        cmocka_unit_test(test_reopen_delay_doubles_up_to_limit),
        cmocka_unit_test(test_state_follows_peer_when_list_changes),
        cmocka_unit_test(test_slowest_response_time_expires),
        cmocka_unit_test(test_never_opens_for_harmless_faults),
        cmocka_unit_test(test_never_makes_storage_unreadable),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
