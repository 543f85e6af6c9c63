/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the bundle quorum protocol.
 *
 * Tables check which versions a node may acknowledge, which one is current, and with which one a
 * registry starts. A simulation then runs clusters of two to five nodes with lost, delayed,
 * duplicated and reordered messages, restarts and disk loss: no generation may ever have two
 * digests. With rules that let a node vote too early, the simulation must find a violation.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/policy/bundle_consensus.h"

#define DIGEST_A "aa"
#define DIGEST_B "bb"

/* Compact description of a node; generation 0 means none. */
struct node {
    /*
     * '-': unreachable; 'h': reachable; 'b': reachable, without vote record; 'w': reachable,
     * without files; 'm': reachable, and has seen us since we lost our vote record.
     */
    char status;
    uint64_t acknowledged;
    const char *acknowledged_digest;
    uint64_t current;
    const char *current_digest;
    const char *files;
    uint64_t known, floor;
};

#define NODE(STATUS, ACKNOWLEDGED, DIGEST, CURRENT, CURRENT_DIGEST, FILES)                         \
    {                                                                                              \
        .status = STATUS, .acknowledged = ACKNOWLEDGED, .acknowledged_digest = DIGEST,             \
        .current = CURRENT, .current_digest = CURRENT_DIGEST, .files = FILES                       \
    }

static void set_version(struct bundle_consensus_version *version, uint64_t generation,
                        const char *digest)
{
    version->generation = generation;
    snprintf(version->digest, sizeof(version->digest), "%s", digest ? digest : "");
}

static struct bundle_consensus make_order(const struct node *nodes, size_t count)
{
    struct bundle_consensus order = {.node_count = count, .self_index = 0};

    for (size_t i = 0; i < count; i++) {
        struct bundle_consensus_node_report *report = &order.reports[i];

        report->is_reachable = nodes[i].status != '-';
        report->lacks_vote_record = nodes[i].status == 'b';
        report->has_config_files = nodes[i].status != 'w';
        report->has_received_our_vote_record_id = nodes[i].status == 'm';
        report->highest_seen_generation = nodes[i].known;
        report->highest_unvotable_generation = nodes[i].floor;
        set_version(&report->last_voted_version, nodes[i].acknowledged,
                    nodes[i].acknowledged_digest);
        set_version(&report->current_version, nodes[i].current, nodes[i].current_digest);
        snprintf(report->config_files_digest, sizeof(report->config_files_digest), "%s",
                 nodes[i].files ? nodes[i].files : "");
    }
    return order;
}

static void test_vote_rules_for_offered_version(void **state)
{
    static const struct {
        const char *rule;
        size_t count;
        struct node nodes[4];
        uint64_t generation;
        const char *digest;
        enum bundle_consensus_vote answer;
    } rows[] = {
        {"the first one", 1, {{.status = 'h'}}, 1, DIGEST_A, BUNDLE_CONSENSUS_VOTE_YES},
        {"a newer generation",
         1,
         {NODE('h', 4, DIGEST_A, 4, DIGEST_A, DIGEST_A)},
         5,
         DIGEST_B,
         BUNDLE_CONSENSUS_VOTE_YES},
        {"the same again",
         1,
         {NODE('h', 4, DIGEST_A, 3, DIGEST_A, DIGEST_A)},
         4,
         DIGEST_A,
         BUNDLE_CONSENSUS_VOTE_DUPLICATE},
        {"one digest per generation",
         1,
         {NODE('h', 4, DIGEST_A, 3, DIGEST_A, DIGEST_A)},
         4,
         DIGEST_B,
         BUNDLE_CONSENSUS_VOTE_CONFLICT},
        {"never back",
         1,
         {NODE('h', 4, DIGEST_A, 3, DIGEST_A, DIGEST_A)},
         3,
         DIGEST_A,
         BUNDLE_CONSENSUS_VOTE_GENERATION_TOO_OLD},
        {"blank: nothing, whatever is heard",
         3,
         {{.status = 'b'},
          NODE('m', 4, DIGEST_A, 3, DIGEST_A, DIGEST_A),
          NODE('m', 4, DIGEST_A, 3, DIGEST_A, DIGEST_A)},
         5,
         DIGEST_B,
         BUNDLE_CONSENSUS_VOTE_HISTORY_LOST},
        {"blank: what is newer than all that is heard",
         3,
         {{.status = 'b'}, NODE('m', 4, DIGEST_A, 3, DIGEST_A, DIGEST_A), {.status = '-'}},
         5,
         DIGEST_B,
         BUNDLE_CONSENSUS_VOTE_HISTORY_LOST},
        {"learnt: not what others knew",
         1,
         {{.status = 'h', .floor = 5}},
         5,
         DIGEST_A,
         BUNDLE_CONSENSUS_VOTE_GENERATION_TOO_OLD},
        {"learnt: what is newer",
         1,
         {{.status = 'h', .floor = 5}},
         6,
         DIGEST_A,
         BUNDLE_CONSENSUS_VOTE_YES},
        {"learnt: not between what it has and what it might have",
         1,
         {{.status = 'h',
           .acknowledged = 3,
           .acknowledged_digest = DIGEST_A,
           .current = 3,
           .current_digest = DIGEST_A,
           .files = DIGEST_A,
           .floor = 5}},
         4,
         DIGEST_B,
         BUNDLE_CONSENSUS_VOTE_GENERATION_TOO_OLD},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const struct bundle_consensus order = make_order(rows[i].nodes, rows[i].count);
        struct bundle_consensus_version offered;

        set_version(&offered, rows[i].generation, rows[i].digest);
        if (bundle_consensus_decide_vote(&order, &offered) != rows[i].answer)
            fail_msg(
                "%s: %s", rows[i].rule,
                bundle_consensus_vote_description(bundle_consensus_decide_vote(&order, &offered)));
    }
}

static void test_wiped_node_rejoins_once_all_noticed(void **state)
{
    static const struct {
        const char *rule;
        size_t count;
        struct node nodes[4];
        bool may_rejoin;
        uint64_t known;
    } rows[] = {
        {"the only node", 1, {{.status = 'b'}}, true, 0},
        {"a new cluster", 3, {{.status = 'b'}, {.status = 'm'}, {.status = 'm'}}, true, 0},
        {"one of three is silent",
         3,
         {{.status = 'b'},
          {.status = 'm', .acknowledged = 4, .acknowledged_digest = DIGEST_A},
          {.status = '-'}},
         false,
         4},
        {"one has not met us yet",
         3,
         {{.status = 'b'},
          {.status = 'm', .acknowledged = 4, .acknowledged_digest = DIGEST_A},
          {.status = 'h', .acknowledged = 4, .acknowledged_digest = DIGEST_A}},
         false,
         4},
        {"all have",
         3,
         {{.status = 'b'},
          {.status = 'm',
           .acknowledged = 4,
           .acknowledged_digest = DIGEST_A,
           .current = 3,
           .current_digest = DIGEST_B},
          {.status = 'm',
           .acknowledged = 3,
           .acknowledged_digest = DIGEST_B,
           .current = 3,
           .current_digest = DIGEST_B}},
         true,
         4},
        {"by hearsay",
         3,
         {{.status = 'b'},
          {.status = 'm', .acknowledged = 3, .acknowledged_digest = DIGEST_A, .known = 7},
          {.status = 'm', .acknowledged = 3, .acknowledged_digest = DIGEST_A}},
         true,
         7},
        {"what was said by who is silent now",
         4,
         {{.status = 'b'},
          {.status = 'm', .acknowledged = 3, .acknowledged_digest = DIGEST_A},
          {.status = 'm', .acknowledged = 3, .acknowledged_digest = DIGEST_A},
          {.status = '-', .acknowledged = 9, .acknowledged_digest = DIGEST_B}},
         false,
         9},
        {"what is current only",
         2,
         {{.status = 'b'},
          {.status = 'm',
           .acknowledged = 0,
           .acknowledged_digest = NULL,
           .current = 6,
           .current_digest = DIGEST_A}},
         true,
         6},
        {"who remembers need not learn",
         2,
         {{.status = 'h'}, {.status = 'm', .acknowledged = 3, .acknowledged_digest = DIGEST_A}},
         false,
         3},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const struct bundle_consensus order = make_order(rows[i].nodes, rows[i].count);

        if (bundle_consensus_may_resume_voting(&order) != rows[i].may_rejoin ||
            bundle_consensus_highest_generation(&order) != rows[i].known)
            fail_msg("%s: %d, %llu is known", rows[i].rule,
                     bundle_consensus_may_resume_voting(&order),
                     (unsigned long long)bundle_consensus_highest_generation(&order));
    }
}

static void test_start_decision_follows_quorum(void **state)
{
    static const struct {
        const char *rule;
        size_t count;
        struct node nodes[4];
        bool waited;
        enum bundle_consensus_start_decision start;
        uint64_t current, undecided, next;
    } rows[] = {
        {"one node decides alone",
         1,
         {NODE('h', 1, DIGEST_A, 1, DIGEST_A, DIGEST_A)},
         false,
         BUNDLE_CONSENSUS_START_WITH_AGREED_BUNDLE,
         1,
         0,
         2},
        {"nothing published yet",
         1,
         {NODE('h', 0, NULL, 0, NULL, DIGEST_A)},
         false,
         BUNDLE_CONSENSUS_START_WITH_LOCAL_FILES,
         0,
         0,
         1},
        {"a majority of two is two",
         2,
         {NODE('h', 1, DIGEST_A, 1, DIGEST_A, DIGEST_A), {.status = '-'}},
         false,
         BUNDLE_CONSENSUS_START_WAIT_FOR_MAJORITY,
         1,
         0,
         2},
        {"without one: the last current",
         2,
         {NODE('h', 1, DIGEST_A, 1, DIGEST_A, DIGEST_A), {.status = '-'}},
         true,
         BUNDLE_CONSENSUS_START_WITH_LAST_KNOWN_BUNDLE,
         1,
         0,
         2},
        {"without one and without a bundle",
         2,
         {NODE('b', 0, NULL, 0, NULL, DIGEST_A), {.status = '-'}},
         true,
         BUNDLE_CONSENSUS_START_WITH_LOCAL_FILES,
         0,
         0,
         1},
        {"acknowledged by a majority is current",
         3,
         {NODE('h', 1, DIGEST_A, 1, DIGEST_A, DIGEST_A),
          NODE('h', 2, DIGEST_B, 1, DIGEST_A, DIGEST_A),
          NODE('h', 2, DIGEST_B, 1, DIGEST_A, DIGEST_A)},
         false,
         BUNDLE_CONSENSUS_START_WITH_AGREED_BUNDLE,
         2,
         0,
         3},
        {"one of three may be two of three",
         3,
         {NODE('h', 1, DIGEST_A, 1, DIGEST_A, DIGEST_A),
          NODE('h', 2, DIGEST_B, 1, DIGEST_A, DIGEST_A),
          {.status = '-'}},
         false,
         BUNDLE_CONSENSUS_START_WAIT_FOR_MAJORITY,
         1,
         2,
         3},
        {"one of three cannot be, if all are heard",
         3,
         {NODE('h', 1, DIGEST_A, 1, DIGEST_A, DIGEST_A),
          NODE('h', 2, DIGEST_B, 1, DIGEST_A, DIGEST_A),
          NODE('h', 1, DIGEST_A, 1, DIGEST_A, DIGEST_A)},
         false,
         BUNDLE_CONSENSUS_START_WITH_AGREED_BUNDLE,
         1,
         0,
         3},
        {"a split generation is skipped",
         4,
         {NODE('h', 2, DIGEST_A, 1, DIGEST_A, DIGEST_A),
          NODE('h', 2, DIGEST_A, 1, DIGEST_A, DIGEST_A),
          NODE('h', 2, DIGEST_B, 1, DIGEST_A, DIGEST_A),
          NODE('h', 2, DIGEST_B, 1, DIGEST_A, DIGEST_A)},
         false,
         BUNDLE_CONSENSUS_START_WITH_AGREED_BUNDLE,
         1,
         0,
         3},
        {"who remembers nothing may have acknowledged it, and confirms nothing",
         3,
         {NODE('h', 1, DIGEST_A, 1, DIGEST_A, DIGEST_A),
          NODE('h', 2, DIGEST_B, 1, DIGEST_A, DIGEST_A),
          {.status = 'b'}},
         false,
         BUNDLE_CONSENSUS_START_WAIT_FOR_MAJORITY,
         1,
         2,
         3},
        {"two of three remember nothing",
         3,
         {NODE('h', 1, DIGEST_A, 1, DIGEST_A, DIGEST_A), {.status = 'b'}, {.status = 'b'}},
         true,
         BUNDLE_CONSENSUS_START_WITH_LAST_KNOWN_BUNDLE,
         1,
         0,
         2},
        {"the next one is beyond hearsay",
         3,
         {NODE('h', 1, DIGEST_A, 1, DIGEST_A, DIGEST_A),
          {.status = 'h',
           .acknowledged = 1,
           .acknowledged_digest = DIGEST_A,
           .current = 1,
           .current_digest = DIGEST_A,
           .files = DIGEST_A,
           .known = 6},
          {.status = '-'}},
         false,
         BUNDLE_CONSENSUS_START_WITH_AGREED_BUNDLE,
         1,
         0,
         7},
        {"whom we do not hear does not count",
         3,
         {NODE('h', 1, DIGEST_A, 1, DIGEST_A, DIGEST_A),
          NODE('-', 7, DIGEST_B, 7, DIGEST_B, DIGEST_B),
          NODE('h', 1, DIGEST_A, 1, DIGEST_A, DIGEST_A)},
         false,
         BUNDLE_CONSENSUS_START_WITH_AGREED_BUNDLE,
         1,
         0,
         2},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const struct bundle_consensus order = make_order(rows[i].nodes, rows[i].count);

        if (bundle_consensus_start_decision(&order, rows[i].waited) != rows[i].start ||
            bundle_consensus_current_version(&order).generation != rows[i].current ||
            bundle_consensus_undecided_version(&order).generation != rows[i].undecided ||
            bundle_consensus_next_generation(&order) != rows[i].next)
            fail_msg("%s: start %d current %llu undecided %llu next %llu", rows[i].rule,
                     (int)bundle_consensus_start_decision(&order, rows[i].waited),
                     (unsigned long long)bundle_consensus_current_version(&order).generation,
                     (unsigned long long)bundle_consensus_undecided_version(&order).generation,
                     (unsigned long long)bundle_consensus_next_generation(&order));
    }
}

/*
 * If a node acknowledged a conflicting version, it would always reject the undecided one, which
 * therefore needs a new generation.
 */
static void test_generation_for_undecided_bundle(void **state)
{
    static const struct {
        const char *rule;
        struct node nodes[4];
        uint64_t generation;
    } rows[] = {
        {"all may still acknowledge it",
         {NODE('h', 2, DIGEST_A, 1, DIGEST_A, DIGEST_A),
          NODE('h', 2, DIGEST_A, 1, DIGEST_A, DIGEST_A),
          NODE('h', 1, DIGEST_A, 1, DIGEST_A, DIGEST_A),
          NODE('-', 1, DIGEST_A, 1, DIGEST_A, DIGEST_A)},
         2},
        {"one has acknowledged a newer one",
         {NODE('h', 2, DIGEST_A, 1, DIGEST_A, DIGEST_A),
          NODE('h', 2, DIGEST_A, 1, DIGEST_A, DIGEST_A),
          NODE('h', 3, DIGEST_B, 1, DIGEST_A, DIGEST_A),
          NODE('-', 1, DIGEST_A, 1, DIGEST_A, DIGEST_A)},
         4},
        {"one has acknowledged another one in this generation",
         {NODE('h', 2, DIGEST_A, 1, DIGEST_A, DIGEST_A),
          NODE('h', 2, DIGEST_A, 1, DIGEST_A, DIGEST_A),
          NODE('h', 2, DIGEST_B, 1, DIGEST_A, DIGEST_A),
          NODE('-', 1, DIGEST_A, 1, DIGEST_A, DIGEST_A)},
         3},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const struct bundle_consensus order = make_order(rows[i].nodes, 4);
        const struct bundle_consensus_version version =
            bundle_consensus_version_to_propose_again(&order);

        if (version.generation != rows[i].generation || strcmp(version.digest, DIGEST_A) != 0)
            fail_msg("%s: %llu %s", rows[i].rule, (unsigned long long)version.generation,
                     version.digest);
    }
}

static void test_detects_files_common_to_all_nodes(void **state)
{
    static const struct {
        const char *rule;
        struct node nodes[3];
        const char *agreed;
    } rows[] = {
        {"the first bundle",
         {NODE('b', 0, NULL, 0, NULL, DIGEST_A), NODE('b', 0, NULL, 0, NULL, DIGEST_A),
          NODE('b', 0, NULL, 0, NULL, DIGEST_A)},
         DIGEST_A},
        {"one still has the old files",
         {NODE('h', 1, DIGEST_A, 1, DIGEST_A, DIGEST_B),
          NODE('h', 1, DIGEST_A, 1, DIGEST_A, DIGEST_B),
          NODE('h', 1, DIGEST_A, 1, DIGEST_A, DIGEST_A)},
         NULL},
        {"rolled out everywhere",
         {NODE('h', 1, DIGEST_A, 1, DIGEST_A, DIGEST_B),
          NODE('h', 1, DIGEST_A, 1, DIGEST_A, DIGEST_B),
          NODE('h', 1, DIGEST_A, 1, DIGEST_A, DIGEST_B)},
         DIGEST_B},
        {"it is current",
         {NODE('h', 1, DIGEST_A, 1, DIGEST_A, DIGEST_A),
          NODE('h', 1, DIGEST_A, 1, DIGEST_A, DIGEST_A),
          NODE('h', 1, DIGEST_A, 1, DIGEST_A, DIGEST_A)},
         NULL},
        {"it is current, but nodes that ran apart have another one of that generation",
         {NODE('h', 1, DIGEST_A, 1, DIGEST_A, DIGEST_A),
          NODE('h', 1, DIGEST_A, 1, DIGEST_A, DIGEST_A),
          NODE('h', 1, DIGEST_B, 1, DIGEST_B, DIGEST_A)},
         DIGEST_A},
        {"one is silent",
         {NODE('h', 1, DIGEST_A, 1, DIGEST_A, DIGEST_B),
          NODE('h', 1, DIGEST_A, 1, DIGEST_A, DIGEST_B),
          NODE('-', 1, DIGEST_A, 1, DIGEST_A, DIGEST_B)},
         NULL},
        {"one cannot read its own",
         {NODE('h', 1, DIGEST_A, 1, DIGEST_A, DIGEST_B),
          NODE('h', 1, DIGEST_A, 1, DIGEST_A, DIGEST_B), NODE('h', 1, DIGEST_A, 1, DIGEST_A, NULL)},
         NULL},
        {"a witness has none",
         {NODE('h', 1, DIGEST_A, 1, DIGEST_A, DIGEST_B),
          NODE('h', 1, DIGEST_A, 1, DIGEST_A, DIGEST_B), NODE('w', 1, DIGEST_A, 1, DIGEST_A, NULL)},
         DIGEST_B},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const struct bundle_consensus order = make_order(rows[i].nodes, 3);
        const char *agreed = bundle_consensus_config_digest_to_publish(&order);

        if ((agreed == NULL) != (rows[i].agreed == NULL) ||
            (agreed != NULL && strcmp(agreed, rows[i].agreed) != 0))
            fail_msg("%s: %s", rows[i].rule, agreed ? agreed : "none");
    }
}

static void test_detects_converged_cluster(void **state)
{
    static const struct {
        const char *rule;
        struct node nodes[3];
        bool is_calm;
    } rows[] = {
        {"all the same",
         {NODE('h', 2, DIGEST_A, 2, DIGEST_A, DIGEST_A),
          NODE('h', 2, DIGEST_A, 2, DIGEST_A, DIGEST_A),
          NODE('h', 2, DIGEST_A, 2, DIGEST_A, DIGEST_A)},
         true},
        {"a witness has no files",
         {NODE('h', 2, DIGEST_A, 2, DIGEST_A, DIGEST_A),
          NODE('h', 2, DIGEST_A, 2, DIGEST_A, DIGEST_A), NODE('w', 2, DIGEST_A, 2, DIGEST_A, NULL)},
         true},
        {"one is silent",
         {NODE('h', 2, DIGEST_A, 2, DIGEST_A, DIGEST_A),
          NODE('h', 2, DIGEST_A, 2, DIGEST_A, DIGEST_A),
          NODE('-', 2, DIGEST_A, 2, DIGEST_A, DIGEST_A)},
         false},
        {"one is blank",
         {NODE('h', 2, DIGEST_A, 2, DIGEST_A, DIGEST_A),
          NODE('h', 2, DIGEST_A, 2, DIGEST_A, DIGEST_A),
          NODE('b', 2, DIGEST_A, 2, DIGEST_A, DIGEST_A)},
         false},
        {"one has acknowledged more",
         {NODE('h', 2, DIGEST_A, 2, DIGEST_A, DIGEST_A),
          NODE('h', 3, DIGEST_B, 2, DIGEST_A, DIGEST_A),
          NODE('h', 2, DIGEST_A, 2, DIGEST_A, DIGEST_A)},
         false},
        {"one does not know yet",
         {NODE('h', 2, DIGEST_A, 2, DIGEST_A, DIGEST_A),
          NODE('h', 2, DIGEST_A, 2, DIGEST_A, DIGEST_A),
          NODE('h', 2, DIGEST_A, 1, DIGEST_B, DIGEST_A)},
         false},
        {"we do not know yet",
         {NODE('h', 2, DIGEST_A, 1, DIGEST_B, DIGEST_A),
          NODE('h', 2, DIGEST_A, 2, DIGEST_A, DIGEST_A),
          NODE('h', 2, DIGEST_A, 2, DIGEST_A, DIGEST_A)},
         false},
        {"one has other files",
         {NODE('h', 2, DIGEST_A, 2, DIGEST_A, DIGEST_A),
          NODE('h', 2, DIGEST_A, 2, DIGEST_A, DIGEST_B),
          NODE('h', 2, DIGEST_A, 2, DIGEST_A, DIGEST_A)},
         false},
        {"all have, and they are to be published",
         {NODE('h', 2, DIGEST_A, 2, DIGEST_A, DIGEST_B),
          NODE('h', 2, DIGEST_A, 2, DIGEST_A, DIGEST_B),
          NODE('h', 2, DIGEST_A, 2, DIGEST_A, DIGEST_B)},
         false},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const struct bundle_consensus order = make_order(rows[i].nodes, 3);

        if (bundle_consensus_are_all_nodes_in_sync(&order) != rows[i].is_calm)
            fail_msg("%s", rows[i].rule);
    }
}

static void test_ballot_needs_majority(void **state)
{
    const struct bundle_consensus_version version = {1, DIGEST_A};
    struct bundle_consensus_ballot ballot;

    (void)state;
    assert_int_equal(bundle_consensus_tolerated_failures(2), 0);
    assert_int_equal(bundle_consensus_tolerated_failures(4), 1);
    assert_int_equal(bundle_consensus_tolerated_failures(5), 2);
    bundle_consensus_begin_ballot(&ballot, 4, &version);
    bundle_consensus_record_vote(&ballot, 0, true);
    bundle_consensus_record_vote(&ballot, 1, true);
    /* The vote stays counted, because it is on that node's disk. */
    bundle_consensus_record_vote(&ballot, 1, false);
    assert_int_equal(bundle_consensus_ballot_outcome(&ballot), BUNDLE_CONSENSUS_BALLOT_PENDING);
    bundle_consensus_record_vote(&ballot, 2, false);
    assert_int_equal(bundle_consensus_ballot_outcome(&ballot), BUNDLE_CONSENSUS_BALLOT_PENDING);
    struct bundle_consensus_ballot lost = ballot;
    bundle_consensus_record_vote(&lost, 3, false);
    assert_int_equal(bundle_consensus_ballot_outcome(&lost), BUNDLE_CONSENSUS_BALLOT_LOST);
    bundle_consensus_record_vote(&ballot, 3, true);
    assert_int_equal(bundle_consensus_ballot_outcome(&ballot), BUNDLE_CONSENSUS_BALLOT_WON);
}

/* Randomized simulation. */

#define NODES       5
#define MESSAGES    64
#define GENERATIONS 512
#define RUNS        6000
#define STEPS       600

enum message_kind { STATE, OFFER, ACKNOWLEDGEMENT, REFUSAL, COMMIT };

struct message {
    enum message_kind kind;
    size_t from, to;
    uint64_t number; /* Sequence number; a STATE older than the last one received is ignored. */
    unsigned disk_id, process_id; /* The sender's disk ID and the receiver's process ID. */
    unsigned seen_disk_id; /* In a STATE: the receiver's disk ID as last seen by the sender. */
    struct bundle_consensus_version version;
    struct bundle_consensus_node_report report;
};

struct machine {
    struct bundle_consensus order;
    unsigned process_id;      /* Changes at each restart; replies to an earlier process are lost. */
    unsigned disk_id;         /* Changes each time the disk is lost. */
    unsigned disk_ids[NODES]; /* Last seen disk IDs of the other nodes; 0 means unknown. */
    uint64_t last_numbers[NODES];
    bool is_trying;
    struct bundle_consensus_ballot ballot;
};

enum rule {
    RULE_CORRECT,
    /*
     * Unsafe: a node without vote record votes for any generation newer than a reachable
     * majority's.
     */
    RULE_MAJORITY,
    /* Unsafe: a node rejoins without checking that the others have noticed its disk loss. */
    RULE_LOSS_UNNOTICED,
    RULE_COMMIT, /* Unsafe: a commit lets a node without vote record vote again. */
    RULES,
};

struct simulation {
    uint64_t random;
    size_t count;
    struct machine machines[NODES];
    size_t message_count;
    struct message messages[MESSAGES];
    /* Network partition, one bit per node: only nodes on the same side can communicate. */
    unsigned partition;
    uint64_t number;
    enum rule rule;
    const char *violation; /* The violated invariant, or NULL. */
    /* All votes ever cast, as a node bitmask per generation and digest. */
    unsigned votes[GENERATIONS][NODES * 2];
    /* The votes that are still on a disk. */
    unsigned stored_votes[GENERATIONS][NODES * 2];
    size_t won, undecided, split, wiped, rejoined;
};

static unsigned random_below(struct simulation *simulation, unsigned limit)
{
    simulation->random ^= simulation->random << 13;
    simulation->random ^= simulation->random >> 7;
    simulation->random ^= simulation->random << 17;
    return (unsigned)(simulation->random % limit);
}

static void send_message(struct simulation *simulation, const struct message *message)
{
    const bool is_cut = ((simulation->partition >> message->from) & 1) !=
                        ((simulation->partition >> message->to) & 1);

    if (is_cut || simulation->message_count == MESSAGES || random_below(simulation, 8) == 0)
        return;
    struct message *copy = &simulation->messages[simulation->message_count++];
    *copy = *message;
    copy->number = ++simulation->number;
    copy->disk_id = simulation->machines[message->from].disk_id;
    copy->process_id = simulation->machines[message->to].process_id;
}

/*
 * Records a vote, and checks that no node votes for two digests and no two digests win in one
 * generation.
 */
static void record_vote(struct simulation *simulation, size_t node,
                        const struct bundle_consensus_version *version)
{
    const size_t generation = version->generation % GENERATIONS;
    const size_t digest_index = (size_t)(version->digest[0] - 'a');
    unsigned winners = 0;

    simulation->votes[generation][digest_index] |= 1u << node;
    simulation->stored_votes[generation][digest_index] |= 1u << node;
    for (size_t i = 0; i < NODES * 2; i++) {
        winners += (size_t)__builtin_popcount(simulation->votes[generation][i]) >=
                   bundle_consensus_majority_size(simulation->count);
        if (i != digest_index && ((simulation->stored_votes[generation][i] >> node) & 1))
            simulation->violation = "a node acknowledged two digests in a generation";
    }
    if (winners > 1)
        simulation->violation = "a generation has two bundles";
}

/* Evaluates an offer, optionally with an unsafe rule, to show that the simulation detects it. */
static enum bundle_consensus_vote evaluate_offer(const struct simulation *simulation, size_t node,
                                                 const struct bundle_consensus_version *version)
{
    struct bundle_consensus order = simulation->machines[node].order;

    if (simulation->rule != RULE_MAJORITY || !order.reports[node].lacks_vote_record)
        return bundle_consensus_decide_vote(&order, version);
    if (bundle_consensus_count_reachable_nodes(&order) <
        bundle_consensus_majority_size(order.node_count))
        return BUNDLE_CONSENSUS_VOTE_HISTORY_LOST;
    return version->generation < bundle_consensus_next_generation(&order)
               ? BUNDLE_CONSENSUS_VOTE_GENERATION_TOO_OLD
               : BUNDLE_CONSENSUS_VOTE_YES;
}

static bool acknowledge(struct simulation *simulation, size_t node,
                        const struct bundle_consensus_version *version)
{
    struct bundle_consensus_node_report *self = &simulation->machines[node].order.reports[node];
    const enum bundle_consensus_vote answer = evaluate_offer(simulation, node, version);

    if (answer != BUNDLE_CONSENSUS_VOTE_YES && answer != BUNDLE_CONSENSUS_VOTE_DUPLICATE)
        return false;
    self->last_voted_version = *version;
    self->lacks_vote_record = false;
    record_vote(simulation, node, version);
    return true;
}

static void try_rejoin(struct simulation *simulation, size_t node)
{
    struct bundle_consensus order = simulation->machines[node].order;

    for (size_t i = 0; i < order.node_count; i++)
        order.reports[i].has_received_our_vote_record_id |= simulation->rule == RULE_LOSS_UNNOTICED;
    if (!bundle_consensus_may_resume_voting(&order))
        return;
    simulation->machines[node].order.reports[node].highest_unvotable_generation =
        bundle_consensus_highest_generation(&order);
    simulation->machines[node].order.reports[node].lacks_vote_record = false;
    simulation->rejoined++;
}

/* Applies a commit, and checks that a majority acknowledged the version. */
static void commit(struct simulation *simulation, size_t node,
                   const struct bundle_consensus_version *version)
{
    struct bundle_consensus_node_report *self = &simulation->machines[node].order.reports[node];
    const unsigned voters =
        simulation->votes[version->generation % GENERATIONS][version->digest[0] - 'a'];

    if ((size_t)__builtin_popcount(voters) < bundle_consensus_majority_size(simulation->count))
        simulation->violation = "what no majority acknowledged is taken as current";
    if (version->generation > self->current_version.generation)
        self->current_version = *version;
    if (version->generation > self->last_voted_version.generation) {
        self->last_voted_version = *version;
        record_vote(simulation, node, version);
    }
    if (simulation->rule == RULE_COMMIT || simulation->rule == RULE_MAJORITY)
        self->lacks_vote_record = false;
}

static void propose(struct simulation *simulation, size_t node)
{
    struct machine *machine = &simulation->machines[node];
    struct bundle_consensus_version version =
        bundle_consensus_version_to_propose_again(&machine->order);

    if (!bundle_consensus_has_majority(&machine->order) || machine->is_trying)
        return;
    simulation->undecided += version.generation > 0;
    if (version.generation == 0) {
        version.generation = bundle_consensus_next_generation(&machine->order);
        version.digest[0] = (char)('a' + random_below(simulation, NODES * 2));
    }
    bundle_consensus_begin_ballot(&machine->ballot, simulation->count, &version);
    if (!acknowledge(simulation, node, &version))
        return;
    machine->is_trying = true;
    bundle_consensus_record_vote(&machine->ballot, node, true);
    for (size_t to = 0; to < simulation->count; to++) {
        const struct message offer = {.kind = OFFER, .from = node, .to = to, .version = version};
        if (to != node)
            send_message(simulation, &offer);
    }
}

static void handle_vote(struct simulation *simulation, const struct message *message)
{
    struct machine *machine = &simulation->machines[message->to];

    if (!machine->is_trying ||
        !bundle_consensus_is_same_version(&machine->ballot.version, &message->version))
        return;
    bundle_consensus_record_vote(&machine->ballot, message->from, message->kind == ACKNOWLEDGEMENT);
    if (bundle_consensus_ballot_outcome(&machine->ballot) == BUNDLE_CONSENSUS_BALLOT_PENDING)
        return;
    machine->is_trying = false;
    if (bundle_consensus_ballot_outcome(&machine->ballot) == BUNDLE_CONSENSUS_BALLOT_LOST) {
        simulation->split++;
        return;
    }
    simulation->won++;
    commit(simulation, message->to, &message->version);
    for (size_t to = 0; to < simulation->count; to++) {
        const struct message commit_message = {
            .kind = COMMIT, .from = message->to, .to = to, .version = message->version};
        if (to != message->to)
            send_message(simulation, &commit_message);
    }
}

static void handle_state(struct simulation *simulation, const struct message *message)
{
    struct machine *machine = &simulation->machines[message->to];

    if (message->number < machine->last_numbers[message->from])
        return;
    machine->last_numbers[message->from] = message->number;
    machine->disk_ids[message->from] = message->disk_id;
    machine->order.reports[message->from] = message->report;
    machine->order.reports[message->from].has_received_our_vote_record_id =
        message->seen_disk_id == machine->disk_id;
    try_rejoin(simulation, message->to);
}

/* An offer is ignored if the sender is known to have lost its disk since. */
static bool is_from_lost_disk(const struct simulation *simulation, const struct message *message)
{
    const unsigned known = simulation->machines[message->to].disk_ids[message->from];

    return simulation->rule != RULE_LOSS_UNNOTICED && known != 0 && known != message->disk_id;
}

static void deliver(struct simulation *simulation)
{
    if (simulation->message_count == 0)
        return;
    const size_t message_index = random_below(simulation, (unsigned)simulation->message_count);
    const struct message message = simulation->messages[message_index];
    struct message answer = message;

    if (random_below(simulation, 16) != 0) /* Otherwise it is delivered twice. */
        simulation->messages[message_index] = simulation->messages[--simulation->message_count];
    answer.from = message.to;
    answer.to = message.from;
    /* Requests are always delivered; replies are lost if the requesting process has restarted. */
    if (message.kind != OFFER && message.kind != COMMIT &&
        message.process_id != simulation->machines[message.to].process_id)
        return;
    switch (message.kind) {
    case STATE:
        handle_state(simulation, &message);
        break;
    case OFFER:
        answer.kind = !is_from_lost_disk(simulation, &message) &&
                              acknowledge(simulation, message.to, &message.version)
                          ? ACKNOWLEDGEMENT
                          : REFUSAL;
        send_message(simulation, &answer);
        break;
    case ACKNOWLEDGEMENT:
    case REFUSAL:
        handle_vote(simulation, &message);
        break;
    case COMMIT:
        commit(simulation, message.to, &message.version);
        break;
    }
}

static void broadcast_state(struct simulation *simulation, size_t node)
{
    const struct machine *machine = &simulation->machines[node];
    struct message state = {.kind = STATE, .from = node, .report = machine->order.reports[node]};

    state.report.highest_seen_generation = bundle_consensus_highest_generation(&machine->order);
    for (state.to = 0; state.to < simulation->count; state.to++) {
        state.seen_disk_id = machine->disk_ids[state.to];
        if (state.to != node)
            send_message(simulation, &state);
    }
}

static void restart(struct simulation *simulation, size_t node)
{
    struct machine *machine = &simulation->machines[node];
    const struct machine previous = *machine;

    memset(machine, 0, sizeof(*machine));
    machine->order.node_count = simulation->count;
    machine->order.self_index = node;
    machine->order.reports[node] = previous.order.reports[node];
    machine->order.reports[node].is_reachable = true;
    machine->process_id = previous.process_id + 1;
    machine->disk_id = previous.disk_id;
    try_rejoin(simulation, node);
}

/* Limits disk losses so that a majority still remembers every bundle that was ever current. */
static bool may_wipe(const struct simulation *simulation, size_t node)
{
    size_t wiped_count = 1;

    for (size_t i = 0; i < simulation->count; i++)
        wiped_count += i != node && simulation->machines[i].order.reports[i].lacks_vote_record;
    return wiped_count <= bundle_consensus_tolerated_failures(simulation->count);
}

static void wipe(struct simulation *simulation, size_t node)
{
    struct machine *machine = &simulation->machines[node];

    machine->order.reports[node] = (struct bundle_consensus_node_report){.lacks_vote_record = true};
    machine->disk_id++;
    for (size_t generation = 0; generation < GENERATIONS; generation++)
        for (size_t i = 0; i < NODES * 2; i++)
            simulation->stored_votes[generation][i] &= ~(1u << node);
    restart(simulation, node);
    simulation->wiped++;
}

static void simulate_step(struct simulation *simulation)
{
    const size_t node = random_below(simulation, (unsigned)simulation->count);
    struct machine *machine = &simulation->machines[node];

    switch (random_below(simulation, 16)) {
    case 0:
        propose(simulation, node);
        break;
    case 1:
        machine->is_trying = false; /* The attempt times out. */
        break;
    case 2:
        simulation->partition =
            random_below(simulation, 2) ? 0 : random_below(simulation, 1u << simulation->count);
        break;
    case 3:
        if (random_below(simulation, 4) == 0)
            restart(simulation, node);
        else if (random_below(simulation, 4) == 0 && may_wipe(simulation, node))
            wipe(simulation, node);
        break;
    case 4:
    case 5:
    case 6:
        broadcast_state(simulation, node);
        break;
    default:
        deliver(simulation);
        break;
    }
    const struct bundle_consensus_version current =
        bundle_consensus_current_version(&machine->order);
    if (current.generation > 0)
        commit(simulation, node, &current);
}

static void run_simulation(struct simulation *simulation, enum rule rule, unsigned seed)
{
    memset(simulation, 0, sizeof(*simulation));
    simulation->rule = rule;
    simulation->random = seed * UINT64_C(0x9e3779b97f4a7c15);
    simulation->count = 2 + seed % (NODES - 1);
    for (size_t node = 0; node < simulation->count; node++) {
        simulation->machines[node].order.reports[node].lacks_vote_record = true;
        simulation->machines[node].disk_id = 1;
        restart(simulation, node);
    }
    for (unsigned i = 0; i < STEPS && !simulation->violation; i++)
        simulate_step(simulation);
}

static void test_generation_never_has_two_digests(void **state)
{
    static struct simulation simulation;
    size_t won = 0, undecided = 0, split = 0, wiped = 0, rejoined = 0;

    (void)state;
    for (unsigned seed = 1; seed <= RUNS; seed++) {
        run_simulation(&simulation, RULE_CORRECT, seed);
        if (simulation.violation)
            fail_msg("seed %u, %zu nodes: %s", seed, simulation.count, simulation.violation);
        won += simulation.won;
        undecided += simulation.undecided;
        split += simulation.split;
        wiped += simulation.wiped;
        rejoined += simulation.rejoined;
    }
    print_message("%zu published, %zu settled again, %zu refused by too many, %zu disks lost, "
                  "%zu times learnt\n",
                  won, undecided, split, wiped, rejoined);
    /* The simulation must actually reach the interesting cases. */
    assert_true(won > RUNS && undecided > RUNS / 10 && split > RUNS / 10);
    assert_true(wiped > RUNS && rejoined > RUNS * 3);
}

/* The simulation must detect a violation under each unsafe rule. */
static void test_simulation_detects_unsafe_rules(void **state)
{
    static const char *const names[RULES] = {"", "a majority is enough", "nobody need know",
                                             "what is current ends it"};
    static struct simulation simulation;

    (void)state;
    for (enum rule rule = RULE_MAJORITY; rule < RULES; rule++) {
        size_t violations = 0;

        for (unsigned seed = 1; seed <= RUNS; seed++) {
            run_simulation(&simulation, rule, seed);
            violations += simulation.violation != NULL;
        }
        print_message("%s: %zu of %d runs have two bundles in a generation\n", names[rule],
                      violations, RUNS);
        if (violations == 0)
            fail_msg("\"%s\" was not seen to be unsafe", names[rule]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_vote_rules_for_offered_version),
        cmocka_unit_test(test_wiped_node_rejoins_once_all_noticed),
        cmocka_unit_test(test_start_decision_follows_quorum),
        cmocka_unit_test(test_detects_files_common_to_all_nodes),
        cmocka_unit_test(test_generation_for_undecided_bundle),
        cmocka_unit_test(test_detects_converged_cluster),
        cmocka_unit_test(test_ballot_needs_majority),
        cmocka_unit_test(test_generation_never_has_two_digests),
        cmocka_unit_test(test_simulation_detects_unsafe_rules),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
