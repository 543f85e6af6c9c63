/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * bundle_order - which bundle is the cluster's: generations, and the agreement on each.
 *
 * Pure. A node acknowledges at most one digest per generation, never an older generation than it
 * did, and only once that is on its disk. A generation is current when a majority of all nodes has
 * acknowledged it; as any two majorities share a node, no generation has two digests, and two
 * halves of a cluster that do not hear each other cannot both publish. One that may have become
 * current is settled before a newer one is begun.
 *
 * A node that lost its disk is blank: it does not know what it acknowledged. It runs what is
 * current and votes for nothing until every other node is heard and knows its new store_id. Then it
 * votes beyond all generations that any of them has heard of. To hear a majority would not be
 * enough: the blank node and one that is silent may have made a bundle current that no other node
 * knows, and a second one could win the same generation. The other nodes must know the store_id so
 * that they refuse offers from before the loss that are still on their way. bundle_order_test loses
 * disks at random, and shows these weaker rules to be unsafe.
 */
#ifndef SUPERVISORD_BUNDLE_ORDER_H
#define SUPERVISORD_BUNDLE_ORDER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/digest.h"

#define BUNDLE_ORDER_NODES 32

struct bundle_order_version {
    uint64_t generation; /* 1, 2, ...; 0: none */
    char digest[DIGEST_TEXT_BYTES];
};

/* How the trial of a generation goes; the further state counts. bundle_trial has the rules. */
enum bundle_order_trial_state {
    BUNDLE_ORDER_TRIAL_NONE,        /* nothing is known: it stays */
    BUNDLE_ORDER_TRIAL_NEW,         /* it has not served yet; if it does not, `other` comes back */
    BUNDLE_ORDER_TRIAL_ROLLBACK,    /* the former one, for `other` did not serve; it has not yet */
    BUNDLE_ORDER_TRIAL_ROLLED_BACK, /* the same, and it serves */
    BUNDLE_ORDER_TRIAL_BOTH_FAILED, /* the new one again, for `other`, the former, did not serve */
    BUNDLE_ORDER_TRIAL_ACCEPTED,    /* it has served, or people want it */
    BUNDLE_ORDER_TRIAL_STATES,
};

#define BUNDLE_ORDER_REASON_BYTES 192

struct bundle_order_trial {
    uint64_t generation; /* that it is about; another one than the current: it says nothing */
    uint8_t state;
    struct bundle_order_version other;
    char reason[BUNDLE_ORDER_REASON_BYTES]; /* why the new one did not serve; "": unknown */
};

/* The report of a node on itself; our own is what is on our disk. */
struct bundle_order_report {
    bool is_reachable; /* lately; else the rest is what it said last and does not count */
    bool
        lacks_vote_record; /* it does not know what it acknowledged: a new node, or its disk was lost */
    bool knows_our_store_id; /* it knows our state by the number that this has now: see store_id */
    bool has_files;          /* it runs the registry: its files count for when-all-agree */
    struct bundle_order_version acknowledged;
    struct bundle_order_version current;
    uint64_t highest_seen;                /* the highest generation it has heard of, from anybody */
    uint64_t vote_floor;                  /* our own: nothing up to here is acknowledged any more */
    char files_digest[DIGEST_TEXT_BYTES]; /* of its own files; "" while unknown */
    char binary_digest[DIGEST_TEXT_BYTES]; /* of the registry's program there; "" while unknown */
    uint64_t store_id; /* of the state on its disk: another number after each loss; 0: not heard */
    char replaced_files[DIGEST_TEXT_BYTES]; /* our own, when another bundle became current: these
                                               files are not new and not published by themselves */
    struct bundle_order_trial trial;        /* of `current` */
};

struct bundle_order {
    size_t count; /* of the nodes, us included */
    size_t self;
    struct bundle_order_report reports[BUNDLE_ORDER_NODES];
};

size_t bundle_order_majority(size_t count);
size_t bundle_order_count_reachable(const struct bundle_order *order); /* us included */

/* A majority is heard of those that know what they acknowledged. */
bool bundle_order_has_majority(const struct bundle_order *order);

/* The highest generation in any report that we have, also in those of nodes that are silent now. */
uint64_t bundle_order_highest_seen(const struct bundle_order *order);

/* We are blank, and may vote again, for generations beyond bundle_order_known(). */
bool bundle_order_may_rejoin(const struct bundle_order *order);

/* May this node acknowledge what it is offered? */
enum bundle_order_vote {
    BUNDLE_ORDER_YES,
    BUNDLE_ORDER_DUPLICATE,      /* it did already */
    BUNDLE_ORDER_TOO_OLD,        /* it acknowledged a newer generation */
    BUNDLE_ORDER_CONFLICT,       /* it acknowledged another digest in this generation */
    BUNDLE_ORDER_NO_VOTE_RECORD, /* it remembers nothing and has not heard all others yet */
    BUNDLE_ORDER_NODES_DIFFER,   /* its sender has another list of nodes */
    BUNDLE_ORDER_STALE_SENDER, /* it was offered before its sender lost its state, or so it seems */
    BUNDLE_ORDER_VOTES,
};

enum bundle_order_vote bundle_order_check_offer(const struct bundle_order *order,
                                                const struct bundle_order_version *offered);
const char *bundle_order_vote_name(enum bundle_order_vote vote); /* "nodes-differ" */
const char *bundle_order_vote_text(enum bundle_order_vote vote);

/* The highest generation that is known to be current; generation 0: none is. */
struct bundle_order_version bundle_order_current(const struct bundle_order *order);

/*
 * A newer version than the current one, which a majority may have acknowledged, as far as nodes are
 * heard. It must be offered again before anything else is. Generation 0: there is none.
 */
struct bundle_order_version bundle_order_undecided(const struct bundle_order *order);

/*
 * The undecided version as it is to be offered again: in its own generation; or in the next one, if a
 * node has acknowledged a newer generation, or another bundle in this one, for that node does not go
 * back. Generation 0: there is none.
 */
struct bundle_order_version bundle_order_version_to_settle(const struct bundle_order *order);

/* The generation to publish next. */
uint64_t bundle_order_next_generation(const struct bundle_order *order);

/*
 * Another node has another bundle in that generation: nodes that ran apart were joined, and only a
 * newer generation makes them the same.
 */
bool bundle_order_is_disputed(const struct bundle_order *order,
                              const struct bundle_order_version *version);

/*
 * The digest of the files if they are the same on all nodes, and new: a node has another bundle as the
 * current one. NULL: they are not, or a node is not heard.
 */
const char *bundle_order_common_files(const struct bundle_order *order);

/*
 * All nodes are heard, have the same votes, current bundle and files as we do, and the files are not new.
 * Nothing changes until people or files do.
 */
bool bundle_order_is_idle(const struct bundle_order *order);

/* This node publishes the files that all have: it is the first one with files. */
bool bundle_order_is_publisher(const struct bundle_order *order);

/* The bundle that a registry is to start with. */
enum bundle_order_start {
    BUNDLE_ORDER_WAIT,        /* for a majority, or for what is undecided */
    BUNDLE_ORDER_CURRENT,     /* the current bundle, confirmed by a majority */
    BUNDLE_ORDER_UNCONFIRMED, /* the last one known here to be current */
    BUNDLE_ORDER_FILES,       /* nothing was ever published: this node's own files */
};

/* `waited`: bundle_wait is over. */
enum bundle_order_start bundle_order_start(const struct bundle_order *order, bool wait_expired);

/* One attempt to make a version current. */
struct bundle_order_ballot {
    struct bundle_order_version version;
    size_t count;
    bool is_acknowledged[BUNDLE_ORDER_NODES];
    bool is_refused[BUNDLE_ORDER_NODES]; /* or gone */
};

enum bundle_order_outcome {
    BUNDLE_ORDER_PENDING,
    BUNDLE_ORDER_WON,  /* it is current */
    BUNDLE_ORDER_LOST, /* too few nodes are left that could acknowledge it */
};

void bundle_order_begin_ballot(struct bundle_order_ballot *ballot, size_t count,
                               const struct bundle_order_version *version);
void bundle_order_record_vote(struct bundle_order_ballot *ballot, size_t node, bool acknowledged);
enum bundle_order_outcome bundle_order_outcome(const struct bundle_order_ballot *ballot);

/* "3 of 4 nodes decide, so it survives the loss of 1": what a majority means here. */
size_t bundle_order_tolerated_failures(size_t count);

bool bundle_order_is_same(const struct bundle_order_version *a,
                          const struct bundle_order_version *b);

#endif
