/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Who may acknowledge what, what is current, and with what a service starts: rows named by their
 * rule. Then clusters of two to five nodes whose messages are lost, come late, twice and in another
 * order, and whose nodes lose what is not on disk, and their disks: no generation ever has two
 * digests. The same clusters with a rule that lets a node vote too early must show two.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/policy/bundle_order.h"

#define A "aa"
#define B "bb"

/* A node in few letters; generation 0: none. */
struct node {
    /*
     * '-': silent, 'h': heard, 'b': heard and blank, 'w': heard, without files, 'm': heard, has met
     * us since we are blank
     */
    char said;
    uint64_t acknowledged;
    const char *acknowledged_digest;
    uint64_t current;
    const char *current_digest;
    const char *files;
    uint64_t known, floor;
};

#define NODE(SAID, ACKNOWLEDGED, DIGEST, CURRENT, CURRENT_DIGEST, FILES)                           \
    {                                                                                              \
        .said = SAID, .acknowledged = ACKNOWLEDGED, .acknowledged_digest = DIGEST,                 \
        .current = CURRENT, .current_digest = CURRENT_DIGEST, .files = FILES                       \
    }

static void set(struct bundle_order_version *version, uint64_t generation, const char *digest)
{
    version->generation = generation;
    snprintf(version->digest, sizeof(version->digest), "%s", digest ? digest : "");
}

static struct bundle_order order_of(const struct node *nodes, size_t count)
{
    struct bundle_order order = {.count = count, .self = 0};

    for (size_t at = 0; at < count; at++) {
        struct bundle_order_report *report = &order.reports[at];

        report->is_reachable = nodes[at].said != '-';
        report->lacks_vote_record = nodes[at].said == 'b';
        report->has_files = nodes[at].said != 'w';
        report->knows_our_store_id = nodes[at].said == 'm';
        report->highest_seen = nodes[at].known;
        report->vote_floor = nodes[at].floor;
        set(&report->acknowledged, nodes[at].acknowledged, nodes[at].acknowledged_digest);
        set(&report->current, nodes[at].current, nodes[at].current_digest);
        snprintf(report->files_digest, sizeof(report->files_digest), "%s",
                 nodes[at].files ? nodes[at].files : "");
    }
    return order;
}

static void test_judge(void **state)
{
    static const struct {
        const char *rule;
        size_t count;
        struct node nodes[4];
        uint64_t generation;
        const char *digest;
        enum bundle_order_vote answer;
    } rows[] = {
        {"the first one", 1, {{.said = 'h'}}, 1, A, BUNDLE_ORDER_YES},
        {"a newer generation", 1, {NODE('h', 4, A, 4, A, A)}, 5, B, BUNDLE_ORDER_YES},
        {"the same again", 1, {NODE('h', 4, A, 3, A, A)}, 4, A, BUNDLE_ORDER_DUPLICATE},
        {"one digest per generation", 1, {NODE('h', 4, A, 3, A, A)}, 4, B, BUNDLE_ORDER_CONFLICT},
        {"never back", 1, {NODE('h', 4, A, 3, A, A)}, 3, A, BUNDLE_ORDER_TOO_OLD},
        {"blank: nothing, whatever is heard",
         3,
         {{.said = 'b'}, NODE('m', 4, A, 3, A, A), NODE('m', 4, A, 3, A, A)},
         5,
         B,
         BUNDLE_ORDER_NO_VOTE_RECORD},
        {"blank: what is newer than all that is heard",
         3,
         {{.said = 'b'}, NODE('m', 4, A, 3, A, A), {.said = '-'}},
         5,
         B,
         BUNDLE_ORDER_NO_VOTE_RECORD},
        {"learnt: not what others knew",
         1,
         {{.said = 'h', .floor = 5}},
         5,
         A,
         BUNDLE_ORDER_TOO_OLD},
        {"learnt: what is newer", 1, {{.said = 'h', .floor = 5}}, 6, A, BUNDLE_ORDER_YES},
        {"learnt: not between what it has and what it might have",
         1,
         {{.said = 'h',
           .acknowledged = 3,
           .acknowledged_digest = A,
           .current = 3,
           .current_digest = A,
           .files = A,
           .floor = 5}},
         4,
         B,
         BUNDLE_ORDER_TOO_OLD},
    };

    (void)state;
    for (size_t at = 0; at < ARRAY_SIZE(rows); at++) {
        const struct bundle_order order = order_of(rows[at].nodes, rows[at].count);
        struct bundle_order_version offered;

        set(&offered, rows[at].generation, rows[at].digest);
        if (bundle_order_check_offer(&order, &offered) != rows[at].answer)
            fail_msg("%s: %s", rows[at].rule,
                     bundle_order_vote_text(bundle_order_check_offer(&order, &offered)));
    }
}

static void test_learn(void **state)
{
    static const struct {
        const char *rule;
        size_t count;
        struct node nodes[4];
        bool may;
        uint64_t known;
    } rows[] = {
        {"the only node", 1, {{.said = 'b'}}, true, 0},
        {"a new cluster", 3, {{.said = 'b'}, {.said = 'm'}, {.said = 'm'}}, true, 0},
        {"one of three is silent",
         3,
         {{.said = 'b'}, {.said = 'm', .acknowledged = 4, .acknowledged_digest = A}, {.said = '-'}},
         false,
         4},
        {"one has not met us yet",
         3,
         {{.said = 'b'},
          {.said = 'm', .acknowledged = 4, .acknowledged_digest = A},
          {.said = 'h', .acknowledged = 4, .acknowledged_digest = A}},
         false,
         4},
        {"all have",
         3,
         {{.said = 'b'},
          {.said = 'm',
           .acknowledged = 4,
           .acknowledged_digest = A,
           .current = 3,
           .current_digest = B},
          {.said = 'm',
           .acknowledged = 3,
           .acknowledged_digest = B,
           .current = 3,
           .current_digest = B}},
         true,
         4},
        {"by hearsay",
         3,
         {{.said = 'b'},
          {.said = 'm', .acknowledged = 3, .acknowledged_digest = A, .known = 7},
          {.said = 'm', .acknowledged = 3, .acknowledged_digest = A}},
         true,
         7},
        {"what was said by who is silent now",
         4,
         {{.said = 'b'},
          {.said = 'm', .acknowledged = 3, .acknowledged_digest = A},
          {.said = 'm', .acknowledged = 3, .acknowledged_digest = A},
          {.said = '-', .acknowledged = 9, .acknowledged_digest = B}},
         false,
         9},
        {"what is current only",
         2,
         {{.said = 'b'},
          {.said = 'm',
           .acknowledged = 0,
           .acknowledged_digest = NULL,
           .current = 6,
           .current_digest = A}},
         true,
         6},
        {"who remembers need not learn",
         2,
         {{.said = 'h'}, {.said = 'm', .acknowledged = 3, .acknowledged_digest = A}},
         false,
         3},
    };

    (void)state;
    for (size_t at = 0; at < ARRAY_SIZE(rows); at++) {
        const struct bundle_order order = order_of(rows[at].nodes, rows[at].count);

        if (bundle_order_may_rejoin(&order) != rows[at].may ||
            bundle_order_highest_seen(&order) != rows[at].known)
            fail_msg("%s: %d, %llu is known", rows[at].rule, bundle_order_may_rejoin(&order),
                     (unsigned long long)bundle_order_highest_seen(&order));
    }
}

static void test_start(void **state)
{
    static const struct {
        const char *rule;
        size_t count;
        struct node nodes[4];
        bool waited;
        enum bundle_order_start start;
        uint64_t current, undecided, next;
    } rows[] = {
        {"one node decides alone",
         1,
         {NODE('h', 1, A, 1, A, A)},
         false,
         BUNDLE_ORDER_CURRENT,
         1,
         0,
         2},
        {"nothing published yet",
         1,
         {NODE('h', 0, NULL, 0, NULL, A)},
         false,
         BUNDLE_ORDER_FILES,
         0,
         0,
         1},
        {"a majority of two is two",
         2,
         {NODE('h', 1, A, 1, A, A), {.said = '-'}},
         false,
         BUNDLE_ORDER_WAIT,
         1,
         0,
         2},
        {"without one: the last current",
         2,
         {NODE('h', 1, A, 1, A, A), {.said = '-'}},
         true,
         BUNDLE_ORDER_UNCONFIRMED,
         1,
         0,
         2},
        {"without one and without a bundle",
         2,
         {NODE('b', 0, NULL, 0, NULL, A), {.said = '-'}},
         true,
         BUNDLE_ORDER_FILES,
         0,
         0,
         1},
        {"acknowledged by a majority is current",
         3,
         {NODE('h', 1, A, 1, A, A), NODE('h', 2, B, 1, A, A), NODE('h', 2, B, 1, A, A)},
         false,
         BUNDLE_ORDER_CURRENT,
         2,
         0,
         3},
        {"one of three may be two of three",
         3,
         {NODE('h', 1, A, 1, A, A), NODE('h', 2, B, 1, A, A), {.said = '-'}},
         false,
         BUNDLE_ORDER_WAIT,
         1,
         2,
         3},
        {"one of three cannot be, if all are heard",
         3,
         {NODE('h', 1, A, 1, A, A), NODE('h', 2, B, 1, A, A), NODE('h', 1, A, 1, A, A)},
         false,
         BUNDLE_ORDER_CURRENT,
         1,
         0,
         3},
        {"a split generation is skipped",
         4,
         {NODE('h', 2, A, 1, A, A), NODE('h', 2, A, 1, A, A), NODE('h', 2, B, 1, A, A),
          NODE('h', 2, B, 1, A, A)},
         false,
         BUNDLE_ORDER_CURRENT,
         1,
         0,
         3},
        {"who remembers nothing may have acknowledged it, and confirms nothing",
         3,
         {NODE('h', 1, A, 1, A, A), NODE('h', 2, B, 1, A, A), {.said = 'b'}},
         false,
         BUNDLE_ORDER_WAIT,
         1,
         2,
         3},
        {"two of three remember nothing",
         3,
         {NODE('h', 1, A, 1, A, A), {.said = 'b'}, {.said = 'b'}},
         true,
         BUNDLE_ORDER_UNCONFIRMED,
         1,
         0,
         2},
        {"the next one is beyond hearsay",
         3,
         {NODE('h', 1, A, 1, A, A),
          {.said = 'h',
           .acknowledged = 1,
           .acknowledged_digest = A,
           .current = 1,
           .current_digest = A,
           .files = A,
           .known = 6},
          {.said = '-'}},
         false,
         BUNDLE_ORDER_CURRENT,
         1,
         0,
         7},
        {"whom we do not hear does not count",
         3,
         {NODE('h', 1, A, 1, A, A), NODE('-', 7, B, 7, B, B), NODE('h', 1, A, 1, A, A)},
         false,
         BUNDLE_ORDER_CURRENT,
         1,
         0,
         2},
    };

    (void)state;
    for (size_t at = 0; at < ARRAY_SIZE(rows); at++) {
        const struct bundle_order order = order_of(rows[at].nodes, rows[at].count);

        if (bundle_order_start(&order, rows[at].waited) != rows[at].start ||
            bundle_order_current(&order).generation != rows[at].current ||
            bundle_order_undecided(&order).generation != rows[at].undecided ||
            bundle_order_next_generation(&order) != rows[at].next)
            fail_msg("%s: start %d current %llu undecided %llu next %llu", rows[at].rule,
                     (int)bundle_order_start(&order, rows[at].waited),
                     (unsigned long long)bundle_order_current(&order).generation,
                     (unsigned long long)bundle_order_undecided(&order).generation,
                     (unsigned long long)bundle_order_next_generation(&order));
    }
}

/* A node that has acknowledged something else would refuse it for ever in its own generation. */
static void test_settling(void **state)
{
    static const struct {
        const char *rule;
        struct node nodes[4];
        uint64_t generation;
    } rows[] = {
        {"all may still acknowledge it",
         {NODE('h', 2, A, 1, A, A), NODE('h', 2, A, 1, A, A), NODE('h', 1, A, 1, A, A),
          NODE('-', 1, A, 1, A, A)},
         2},
        {"one has acknowledged a newer one",
         {NODE('h', 2, A, 1, A, A), NODE('h', 2, A, 1, A, A), NODE('h', 3, B, 1, A, A),
          NODE('-', 1, A, 1, A, A)},
         4},
        {"one has acknowledged another one in this generation",
         {NODE('h', 2, A, 1, A, A), NODE('h', 2, A, 1, A, A), NODE('h', 2, B, 1, A, A),
          NODE('-', 1, A, 1, A, A)},
         3},
    };

    (void)state;
    for (size_t at = 0; at < ARRAY_SIZE(rows); at++) {
        const struct bundle_order order = order_of(rows[at].nodes, 4);
        const struct bundle_order_version version = bundle_order_version_to_settle(&order);

        if (version.generation != rows[at].generation || strcmp(version.digest, A) != 0)
            fail_msg("%s: %llu %s", rows[at].rule, (unsigned long long)version.generation,
                     version.digest);
    }
}

static void test_agreed(void **state)
{
    static const struct {
        const char *rule;
        struct node nodes[3];
        const char *agreed;
    } rows[] = {
        {"the first bundle",
         {NODE('b', 0, NULL, 0, NULL, A), NODE('b', 0, NULL, 0, NULL, A),
          NODE('b', 0, NULL, 0, NULL, A)},
         A},
        {"one still has the old files",
         {NODE('h', 1, A, 1, A, B), NODE('h', 1, A, 1, A, B), NODE('h', 1, A, 1, A, A)},
         NULL},
        {"rolled out everywhere",
         {NODE('h', 1, A, 1, A, B), NODE('h', 1, A, 1, A, B), NODE('h', 1, A, 1, A, B)},
         B},
        {"it is current",
         {NODE('h', 1, A, 1, A, A), NODE('h', 1, A, 1, A, A), NODE('h', 1, A, 1, A, A)},
         NULL},
        {"it is current, but nodes that ran apart have another one of that generation",
         {NODE('h', 1, A, 1, A, A), NODE('h', 1, A, 1, A, A), NODE('h', 1, B, 1, B, A)},
         A},
        {"one is silent",
         {NODE('h', 1, A, 1, A, B), NODE('h', 1, A, 1, A, B), NODE('-', 1, A, 1, A, B)},
         NULL},
        {"one cannot read its own",
         {NODE('h', 1, A, 1, A, B), NODE('h', 1, A, 1, A, B), NODE('h', 1, A, 1, A, NULL)},
         NULL},
        {"a witness has none",
         {NODE('h', 1, A, 1, A, B), NODE('h', 1, A, 1, A, B), NODE('w', 1, A, 1, A, NULL)},
         B},
    };

    (void)state;
    for (size_t at = 0; at < ARRAY_SIZE(rows); at++) {
        const struct bundle_order order = order_of(rows[at].nodes, 3);
        const char *agreed = bundle_order_common_files(&order);

        if ((agreed == NULL) != (rows[at].agreed == NULL) ||
            (agreed != NULL && strcmp(agreed, rows[at].agreed) != 0))
            fail_msg("%s: %s", rows[at].rule, agreed ? agreed : "none");
    }
}

static void test_calm(void **state)
{
    static const struct {
        const char *rule;
        struct node nodes[3];
        bool is_calm;
    } rows[] = {
        {"all the same",
         {NODE('h', 2, A, 2, A, A), NODE('h', 2, A, 2, A, A), NODE('h', 2, A, 2, A, A)},
         true},
        {"a witness has no files",
         {NODE('h', 2, A, 2, A, A), NODE('h', 2, A, 2, A, A), NODE('w', 2, A, 2, A, NULL)},
         true},
        {"one is silent",
         {NODE('h', 2, A, 2, A, A), NODE('h', 2, A, 2, A, A), NODE('-', 2, A, 2, A, A)},
         false},
        {"one is blank",
         {NODE('h', 2, A, 2, A, A), NODE('h', 2, A, 2, A, A), NODE('b', 2, A, 2, A, A)},
         false},
        {"one has acknowledged more",
         {NODE('h', 2, A, 2, A, A), NODE('h', 3, B, 2, A, A), NODE('h', 2, A, 2, A, A)},
         false},
        {"one does not know yet",
         {NODE('h', 2, A, 2, A, A), NODE('h', 2, A, 2, A, A), NODE('h', 2, A, 1, B, A)},
         false},
        {"we do not know yet",
         {NODE('h', 2, A, 1, B, A), NODE('h', 2, A, 2, A, A), NODE('h', 2, A, 2, A, A)},
         false},
        {"one has other files",
         {NODE('h', 2, A, 2, A, A), NODE('h', 2, A, 2, A, B), NODE('h', 2, A, 2, A, A)},
         false},
        {"all have, and they are to be published",
         {NODE('h', 2, A, 2, A, B), NODE('h', 2, A, 2, A, B), NODE('h', 2, A, 2, A, B)},
         false},
    };

    (void)state;
    for (size_t at = 0; at < ARRAY_SIZE(rows); at++) {
        const struct bundle_order order = order_of(rows[at].nodes, 3);

        if (bundle_order_is_idle(&order) != rows[at].is_calm)
            fail_msg("%s", rows[at].rule);
    }
}

static void test_ballot(void **state)
{
    const struct bundle_order_version version = {1, A};
    struct bundle_order_ballot ballot;

    (void)state;
    assert_int_equal(bundle_order_tolerated_failures(2), 0);
    assert_int_equal(bundle_order_tolerated_failures(4), 1);
    assert_int_equal(bundle_order_tolerated_failures(5), 2);
    bundle_order_begin_ballot(&ballot, 4, &version);
    bundle_order_record_vote(&ballot, 0, true);
    bundle_order_record_vote(&ballot, 1, true);
    bundle_order_record_vote(&ballot, 1, false); /* it stays acknowledged: it is on its disk */
    assert_int_equal(bundle_order_outcome(&ballot), BUNDLE_ORDER_PENDING);
    bundle_order_record_vote(&ballot, 2, false);
    assert_int_equal(bundle_order_outcome(&ballot), BUNDLE_ORDER_PENDING);
    struct bundle_order_ballot lost = ballot;
    bundle_order_record_vote(&lost, 3, false);
    assert_int_equal(bundle_order_outcome(&lost), BUNDLE_ORDER_LOST);
    bundle_order_record_vote(&ballot, 3, true);
    assert_int_equal(bundle_order_outcome(&ballot), BUNDLE_ORDER_WON);
}

/* The simulation. */

#define NODES       5
#define MESSAGES    64
#define GENERATIONS 512
#define RUNS        6000
#define STEPS       600

enum message_kind { STATE, OFFER, ACKNOWLEDGEMENT, REFUSAL, COMMIT };

struct message {
    enum message_kind kind;
    size_t from, to;
    uint64_t number; /* a STATE that was asked for earlier is not heard after a later one */
    unsigned memory, process; /* whose word it is, and to whom it goes */
    unsigned met;             /* of a STATE: the memory of `to`, as far as known */
    struct bundle_order_version version;
    struct bundle_order_report report;
};

struct machine {
    struct bundle_order order;
    unsigned process;         /* another one after each restart: answers to a former one are lost */
    unsigned memory;          /* another one after each loss of the disk */
    unsigned memories[NODES]; /* of the others, as heard; 0: not yet */
    uint64_t numbers[NODES];
    bool is_trying;
    struct bundle_order_ballot ballot;
};

enum rule {
    RULE_OURS,
    RULE_MAJORITY, /* who is blank votes for what is newer than what the heard majority knows */
    RULE_UNMET,    /* learns from all others, but not whether they know it to be blank */
    RULE_COMMIT,   /* what is current ends blankness */
    RULES,
};

struct simulation {
    uint64_t random;
    size_t count;
    struct machine machines[NODES];
    size_t message_count;
    struct message messages[MESSAGES];
    unsigned side; /* a bit per node: only nodes of one side hear each other */
    uint64_t number;
    enum rule rule;
    const char *broken; /* what must not be */
    /* What was ever acknowledged, as bits of nodes, per generation and digest. */
    unsigned votes[GENERATIONS][NODES * 2];
    /* The same of what is still on a disk. */
    unsigned kept[GENERATIONS][NODES * 2];
    size_t won, undecided, split, wiped, learnt;
};

static unsigned draw(struct simulation *simulation, unsigned limit)
{
    simulation->random ^= simulation->random << 13;
    simulation->random ^= simulation->random >> 7;
    simulation->random ^= simulation->random << 17;
    return (unsigned)(simulation->random % limit);
}

static void send_message(struct simulation *simulation, const struct message *message)
{
    const bool is_cut =
        ((simulation->side >> message->from) & 1) != ((simulation->side >> message->to) & 1);

    if (is_cut || simulation->message_count == MESSAGES || draw(simulation, 8) == 0)
        return;
    struct message *copy = &simulation->messages[simulation->message_count++];
    *copy = *message;
    copy->number = ++simulation->number;
    copy->memory = simulation->machines[message->from].memory;
    copy->process = simulation->machines[message->to].process;
}

/* Of one node, in one generation: its vote is on disk, and may never be another one. */
static void note_vote(struct simulation *simulation, size_t node,
                      const struct bundle_order_version *version)
{
    const size_t generation = version->generation % GENERATIONS;
    const size_t which = (size_t)(version->digest[0] - 'a');
    unsigned winners = 0;

    simulation->votes[generation][which] |= 1u << node;
    simulation->kept[generation][which] |= 1u << node;
    for (size_t at = 0; at < NODES * 2; at++) {
        winners += (size_t)__builtin_popcount(simulation->votes[generation][at]) >=
                   bundle_order_majority(simulation->count);
        if (at != which && ((simulation->kept[generation][at] >> node) & 1))
            simulation->broken = "a node acknowledged two digests in a generation";
    }
    if (winners > 1)
        simulation->broken = "a generation has two bundles";
}

/* What was wrong once, to see that this would be seen. */
static enum bundle_order_vote judge(const struct simulation *simulation, size_t node,
                                    const struct bundle_order_version *version)
{
    struct bundle_order order = simulation->machines[node].order;

    if (simulation->rule != RULE_MAJORITY || !order.reports[node].lacks_vote_record)
        return bundle_order_check_offer(&order, version);
    if (bundle_order_count_reachable(&order) < bundle_order_majority(order.count))
        return BUNDLE_ORDER_NO_VOTE_RECORD;
    return version->generation < bundle_order_next_generation(&order) ? BUNDLE_ORDER_TOO_OLD
                                                                      : BUNDLE_ORDER_YES;
}

static bool acknowledge(struct simulation *simulation, size_t node,
                        const struct bundle_order_version *version)
{
    struct bundle_order_report *self = &simulation->machines[node].order.reports[node];
    const enum bundle_order_vote answer = judge(simulation, node, version);

    if (answer != BUNDLE_ORDER_YES && answer != BUNDLE_ORDER_DUPLICATE)
        return false;
    self->acknowledged = *version;
    self->lacks_vote_record = false;
    note_vote(simulation, node, version);
    return true;
}

static void learn(struct simulation *simulation, size_t node)
{
    struct bundle_order order = simulation->machines[node].order;

    for (size_t at = 0; at < order.count; at++)
        order.reports[at].knows_our_store_id |= simulation->rule == RULE_UNMET;
    if (!bundle_order_may_rejoin(&order))
        return;
    simulation->machines[node].order.reports[node].vote_floor = bundle_order_highest_seen(&order);
    simulation->machines[node].order.reports[node].lacks_vote_record = false;
    simulation->learnt++;
}

/* Nothing that was current once is another one later. */
static void commit(struct simulation *simulation, size_t node,
                   const struct bundle_order_version *version)
{
    struct bundle_order_report *self = &simulation->machines[node].order.reports[node];
    const unsigned given =
        simulation->votes[version->generation % GENERATIONS][version->digest[0] - 'a'];

    if ((size_t)__builtin_popcount(given) < bundle_order_majority(simulation->count))
        simulation->broken = "what no majority acknowledged is taken as current";
    if (version->generation > self->current.generation)
        self->current = *version;
    if (version->generation > self->acknowledged.generation) {
        self->acknowledged = *version;
        note_vote(simulation, node, version);
    }
    if (simulation->rule == RULE_COMMIT || simulation->rule == RULE_MAJORITY)
        self->lacks_vote_record = false;
}

static void propose(struct simulation *simulation, size_t node)
{
    struct machine *machine = &simulation->machines[node];
    struct bundle_order_version version = bundle_order_version_to_settle(&machine->order);

    if (!bundle_order_has_majority(&machine->order) || machine->is_trying)
        return;
    simulation->undecided += version.generation > 0;
    if (version.generation == 0) {
        version.generation = bundle_order_next_generation(&machine->order);
        version.digest[0] = (char)('a' + draw(simulation, NODES * 2));
    }
    bundle_order_begin_ballot(&machine->ballot, simulation->count, &version);
    if (!acknowledge(simulation, node, &version))
        return;
    machine->is_trying = true;
    bundle_order_record_vote(&machine->ballot, node, true);
    for (size_t to = 0; to < simulation->count; to++) {
        const struct message offer = {.kind = OFFER, .from = node, .to = to, .version = version};
        if (to != node)
            send_message(simulation, &offer);
    }
}

static void take_answer(struct simulation *simulation, const struct message *message)
{
    struct machine *machine = &simulation->machines[message->to];

    if (!machine->is_trying || !bundle_order_is_same(&machine->ballot.version, &message->version))
        return;
    bundle_order_record_vote(&machine->ballot, message->from, message->kind == ACKNOWLEDGEMENT);
    if (bundle_order_outcome(&machine->ballot) == BUNDLE_ORDER_PENDING)
        return;
    machine->is_trying = false;
    if (bundle_order_outcome(&machine->ballot) == BUNDLE_ORDER_LOST) {
        simulation->split++;
        return;
    }
    simulation->won++;
    commit(simulation, message->to, &message->version);
    for (size_t to = 0; to < simulation->count; to++) {
        const struct message word = {
            .kind = COMMIT, .from = message->to, .to = to, .version = message->version};
        if (to != message->to)
            send_message(simulation, &word);
    }
}

static void hear(struct simulation *simulation, const struct message *message)
{
    struct machine *machine = &simulation->machines[message->to];

    if (message->number < machine->numbers[message->from])
        return;
    machine->numbers[message->from] = message->number;
    machine->memories[message->from] = message->memory;
    machine->order.reports[message->from] = message->report;
    machine->order.reports[message->from].knows_our_store_id = message->met == machine->memory;
    learn(simulation, message->to);
}

/* An offer of a memory that is known to be lost is none. */
static bool is_former(const struct simulation *simulation, const struct message *message)
{
    const unsigned known = simulation->machines[message->to].memories[message->from];

    return simulation->rule != RULE_UNMET && known != 0 && known != message->memory;
}

static void deliver(struct simulation *simulation)
{
    if (simulation->message_count == 0)
        return;
    const size_t at = draw(simulation, (unsigned)simulation->message_count);
    const struct message message = simulation->messages[at];
    struct message answer = message;

    if (draw(simulation, 16) != 0) /* or it comes twice */
        simulation->messages[at] = simulation->messages[--simulation->message_count];
    answer.from = message.to;
    answer.to = message.from;
    /* Questions come whenever they come; an answer ends with the process that asked. */
    if (message.kind != OFFER && message.kind != COMMIT &&
        message.process != simulation->machines[message.to].process)
        return;
    switch (message.kind) {
    case STATE:
        hear(simulation, &message);
        break;
    case OFFER:
        answer.kind = !is_former(simulation, &message) &&
                              acknowledge(simulation, message.to, &message.version)
                          ? ACKNOWLEDGEMENT
                          : REFUSAL;
        send_message(simulation, &answer);
        break;
    case ACKNOWLEDGEMENT:
    case REFUSAL:
        take_answer(simulation, &message);
        break;
    case COMMIT:
        commit(simulation, message.to, &message.version);
        break;
    }
}

static void tell(struct simulation *simulation, size_t node)
{
    const struct machine *machine = &simulation->machines[node];
    struct message state = {.kind = STATE, .from = node, .report = machine->order.reports[node]};

    state.report.highest_seen = bundle_order_highest_seen(&machine->order);
    for (state.to = 0; state.to < simulation->count; state.to++) {
        state.met = machine->memories[state.to];
        if (state.to != node)
            send_message(simulation, &state);
    }
}

static void restart(struct simulation *simulation, size_t node)
{
    struct machine *machine = &simulation->machines[node];
    const struct machine former = *machine;

    memset(machine, 0, sizeof(*machine));
    machine->order.count = simulation->count;
    machine->order.self = node;
    machine->order.reports[node] = former.order.reports[node];
    machine->order.reports[node].is_reachable = true;
    machine->process = former.process + 1;
    machine->memory = former.memory;
    learn(simulation, node);
}

/* As many as may be lost, and a majority still remembers each bundle that was ever current. */
static bool may_wipe(const struct simulation *simulation, size_t node)
{
    size_t blank = 1;

    for (size_t at = 0; at < simulation->count; at++)
        blank += at != node && simulation->machines[at].order.reports[at].lacks_vote_record;
    return blank <= bundle_order_tolerated_failures(simulation->count);
}

static void wipe(struct simulation *simulation, size_t node)
{
    struct machine *machine = &simulation->machines[node];

    machine->order.reports[node] = (struct bundle_order_report){.lacks_vote_record = true};
    machine->memory++;
    for (size_t generation = 0; generation < GENERATIONS; generation++)
        for (size_t at = 0; at < NODES * 2; at++)
            simulation->kept[generation][at] &= ~(1u << node);
    restart(simulation, node);
    simulation->wiped++;
}

static void step(struct simulation *simulation)
{
    const size_t node = draw(simulation, (unsigned)simulation->count);
    struct machine *machine = &simulation->machines[node];

    switch (draw(simulation, 16)) {
    case 0:
        propose(simulation, node);
        break;
    case 1:
        machine->is_trying = false; /* its deadline */
        break;
    case 2:
        simulation->side = draw(simulation, 2) ? 0 : draw(simulation, 1u << simulation->count);
        break;
    case 3:
        if (draw(simulation, 4) == 0)
            restart(simulation, node);
        else if (draw(simulation, 4) == 0 && may_wipe(simulation, node))
            wipe(simulation, node);
        break;
    case 4:
    case 5:
    case 6:
        tell(simulation, node);
        break;
    default:
        deliver(simulation);
        break;
    }
    const struct bundle_order_version current = bundle_order_current(&machine->order);
    if (current.generation > 0)
        commit(simulation, node, &current);
}

static void run(struct simulation *simulation, enum rule rule, unsigned seed)
{
    memset(simulation, 0, sizeof(*simulation));
    simulation->rule = rule;
    simulation->random = seed * UINT64_C(0x9e3779b97f4a7c15);
    simulation->count = 2 + seed % (NODES - 1);
    for (size_t node = 0; node < simulation->count; node++) {
        simulation->machines[node].order.reports[node].lacks_vote_record = true;
        simulation->machines[node].memory = 1;
        restart(simulation, node);
    }
    for (unsigned at = 0; at < STEPS && !simulation->broken; at++)
        step(simulation);
}

static void test_never_two(void **state)
{
    static struct simulation simulation;
    size_t won = 0, undecided = 0, split = 0, wiped = 0, learnt = 0;

    (void)state;
    for (unsigned seed = 1; seed <= RUNS; seed++) {
        run(&simulation, RULE_OURS, seed);
        if (simulation.broken)
            fail_msg("seed %u, %zu nodes: %s", seed, simulation.count, simulation.broken);
        won += simulation.won;
        undecided += simulation.undecided;
        split += simulation.split;
        wiped += simulation.wiped;
        learnt += simulation.learnt;
    }
    print_message("%zu published, %zu settled again, %zu refused by too many, %zu disks lost, "
                  "%zu times learnt\n",
                  won, undecided, split, wiped, learnt);
    /* The generator reaches what it is for. */
    assert_true(won > RUNS && undecided > RUNS / 10 && split > RUNS / 10);
    assert_true(wiped > RUNS && learnt > RUNS * 3);
}

/* Each of these is unsafe, and shown to be. */
static void test_unsafe_rules(void **state)
{
    static const char *const names[RULES] = {"", "a majority is enough", "nobody need know",
                                             "what is current ends it"};
    static struct simulation simulation;

    (void)state;
    for (enum rule rule = RULE_MAJORITY; rule < RULES; rule++) {
        size_t broken = 0;

        for (unsigned seed = 1; seed <= RUNS; seed++) {
            run(&simulation, rule, seed);
            broken += simulation.broken != NULL;
        }
        print_message("%s: %zu of %d runs have two bundles in a generation\n", names[rule], broken,
                      RUNS);
        if (broken == 0)
            fail_msg("\"%s\" was not seen to be unsafe", names[rule]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_judge),        cmocka_unit_test(test_learn),
        cmocka_unit_test(test_start),        cmocka_unit_test(test_agreed),
        cmocka_unit_test(test_settling),     cmocka_unit_test(test_calm),
        cmocka_unit_test(test_ballot),       cmocka_unit_test(test_never_two),
        cmocka_unit_test(test_unsafe_rules),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
