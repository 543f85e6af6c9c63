/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * bundle_consensus - the consensus rules that decide which configuration bundle is current in the
 * cluster.
 *
 * Pure: no I/O, clock or global state. A bundle is a set of registry configuration files. A version
 * is a generation number plus the digest of a bundle. A node acknowledges (votes for) at most one
 * digest per generation, and never a generation older than its last vote. A vote counts only once
 * it is on disk. A generation is current once a majority of all nodes has acknowledged it. Any two
 * majorities have a node in common, so no generation has two digests, and two partitions of a
 * cluster cannot both publish. A generation that may have become current must be settled before a
 * newer one is proposed.
 *
 * A node that lost its disk has no vote record, and creates a new one with a new random ID. It runs
 * the current bundle, but does not vote until all other nodes are reachable and have received that
 * ID. Afterwards it votes only for generations above the highest that any node has seen.
 *
 * A reachable majority would not be enough. This node and an unreachable node may have committed a
 * bundle unknown to all others, and a second bundle could win the same generation. The other nodes
 * need the new ID to reject offers that were sent before the loss. The unit test loses disks at
 * random and shows that weaker rules are unsafe.
 */
#ifndef SUPERVISORD_POLICY_BUNDLE_CONSENSUS_H
#define SUPERVISORD_POLICY_BUNDLE_CONSENSUS_H

#include <stddef.h>
#include <stdint.h>

#include "base/digest.h"

#define BUNDLE_CONSENSUS_NODES_MAX 32

struct bundle_consensus_version {
    uint64_t generation; /* Counts from 1; 0 means none. */
    char digest[DIGEST_TEXT_BYTES];
};

/*
 * State of the trial period of a newly published configuration bundle. The trial lasts until a
 * registry has answered requests with the new configuration; if the registry fails before that, the
 * bundle is rolled back. If nodes report different states, the higher value wins. The rules are in
 * bundle_trial.h.
 */
enum bundle_config_trial_state {
    /* No trial is known for the bundle, so it is never rolled back. */
    BUNDLE_CONFIG_TRIAL_NONE,
    /*
     * A new bundle with which no registry has worked yet. If it fails, `other_version` is restored.
     */
    BUNDLE_CONFIG_TRIAL_IN_PROGRESS,
    /*
     * The new bundle (`other_version`) failed and the previous bundle was restored. No registry has
     * worked with the restored bundle yet.
     */
    BUNDLE_CONFIG_TRIAL_ROLLING_BACK,
    /* The previous bundle was restored, and a registry works with it. */
    BUNDLE_CONFIG_TRIAL_ROLLED_BACK,
    /*
     * The rollback did not help: the previous bundle (`other_version`) failed too, so the new
     * bundle was made current again.
     */
    BUNDLE_CONFIG_TRIAL_NEW_AND_OLD_FAILED,
    /* A registry ran successfully with the bundle, or an operator chose it. */
    BUNDLE_CONFIG_TRIAL_ACCEPTED,
    BUNDLE_CONFIG_TRIAL_STATE_COUNT,
};

#define BUNDLE_CONSENSUS_FAILURE_REASON_BYTES 192

struct bundle_config_trial {
    /*
     * Generation of the configuration bundle that is on trial. This struct is ignored unless that
     * generation is current.
     */
    uint64_t generation;
    uint8_t state;
    struct bundle_consensus_version other_version;
    /* Why the new bundle failed; empty if unknown. */
    char failure_reason[BUNDLE_CONSENSUS_FAILURE_REASON_BYTES];
};

/*
 * A node's report of its bundle consensus state. The local node's report reflects what is saved on
 * disk.
 */
struct bundle_consensus_node_report {
    /* A report arrived recently. If false, the other fields are stale and do not count. */
    bool is_reachable;
    bool lacks_vote_record; /* The node has no record of its votes: it is new or lost its disk. */
    /* The reporting node has received the current ID of the local node's on-disk vote record. */
    bool has_received_our_vote_record_id;
    /*
     * The node has registry configuration files, which must match the other nodes' files for
     * automatic publishing. False for a witness, which only votes.
     */
    bool has_config_files;
    struct bundle_consensus_version last_voted_version;
    struct bundle_consensus_version current_version;
    /* Highest generation that the node has seen from any source. */
    uint64_t highest_seen_generation;
    /*
     * This node must not vote for generations up to this number, because it may have done so before
     * it lost its vote record. Only set in the local node's report.
     */
    uint64_t highest_unvotable_generation;
    /* Digest of the node's local configuration files; empty while unknown. */
    char config_files_digest[DIGEST_TEXT_BYTES];
    /* Digest of the node's registry binary; empty while unknown. */
    char registry_binary_digest[DIGEST_TEXT_BYTES];
    /*
     * Random ID of the node's on-disk vote record, regenerated if the record is lost; 0 if not
     * received yet.
     */
    uint64_t vote_record_id;
    /*
     * Digest that the local configuration files had when a different bundle became current. These
     * superseded files are not published automatically. Only set in the local node's report.
     */
    char superseded_config_files_digest[DIGEST_TEXT_BYTES];
    /*
     * State of the trial period of `current_version`, during which a failing configuration is
     * rolled back.
     */
    struct bundle_config_trial config_trial;
    /* The node sent `current_version` in a report, so it is on disk; a commit message precedes that. */
    bool is_current_version_saved;
    /* The node's registry has restarted with `current_version`, or does not run. */
    bool has_registry_restarted;
    bool is_registry_ready;
};

struct bundle_consensus {
    size_t node_count; /* Number of nodes in the cluster, including this node. */
    size_t self_index;
    struct bundle_consensus_node_report reports[BUNDLE_CONSENSUS_NODES_MAX];
};

size_t bundle_consensus_majority_size(size_t count);
/* Counts the reachable nodes, including this node. */
size_t bundle_consensus_count_reachable_nodes(const struct bundle_consensus *consensus);

/* Whether the reachable nodes form a majority, not counting nodes that lost their saved votes. */
bool bundle_consensus_has_majority(const struct bundle_consensus *consensus);

/* Returns the highest generation in any report, including those of unreachable nodes. */
uint64_t bundle_consensus_highest_generation(const struct bundle_consensus *consensus);

/*
 * Whether this node, which lost its saved votes, may resume voting for generations above
 * bundle_consensus_highest_generation().
 */
bool bundle_consensus_may_resume_voting(const struct bundle_consensus *consensus);

/* A node's response to an offered version. */
enum bundle_consensus_vote {
    BUNDLE_CONSENSUS_VOTE_YES,
    BUNDLE_CONSENSUS_VOTE_DUPLICATE,          /* The node has already acknowledged this version. */
    BUNDLE_CONSENSUS_VOTE_GENERATION_TOO_OLD, /* The node has acknowledged a newer generation. */
    BUNDLE_CONSENSUS_VOTE_CONFLICT, /* The node has acknowledged another digest in this generation. */
    /* The node lost its saved votes and must first reach all other nodes. */
    BUNDLE_CONSENSUS_VOTE_HISTORY_LOST,
    BUNDLE_CONSENSUS_VOTE_NODE_LIST_DIFFERS, /* The sender has a different node list. */
    /* The proposal appears to be outdated: its sender has lost its saved votes since sending it. */
    BUNDLE_CONSENSUS_VOTE_STALE_PROPOSAL,
    BUNDLE_CONSENSUS_VOTE_COUNT,
};

enum bundle_consensus_vote
bundle_consensus_decide_vote(const struct bundle_consensus *consensus,
                             const struct bundle_consensus_version *offered_version);
/* Returns the name of the vote, for example "nodes-differ". */
const char *bundle_consensus_vote_name(enum bundle_consensus_vote vote);
const char *bundle_consensus_vote_description(enum bundle_consensus_vote vote);

/* Returns the highest version known to be current; generation 0 if there is none. */
struct bundle_consensus_version
bundle_consensus_current_version(const struct bundle_consensus *consensus);

/*
 * Returns a version whose vote is undecided: it is newer than the current version, and may have a
 * majority if the nodes with unknown votes voted for it. It must be offered again before any other
 * version. Generation 0 means none.
 */
struct bundle_consensus_version
bundle_consensus_undecided_version(const struct bundle_consensus *consensus);

/*
 * Returns the version to offer in order to finish an undecided vote; generation 0 means none. This
 * is normally the undecided version itself. If a node has already voted for a newer generation or a
 * conflicting bundle, the same bundle gets a new generation, because votes cannot be withdrawn.
 */
struct bundle_consensus_version
bundle_consensus_version_to_propose_again(const struct bundle_consensus *consensus);

/* Whether a majority has saved `version` as current and has not voted for a newer one. */
bool bundle_consensus_is_stable(const struct bundle_consensus *consensus,
                                const struct bundle_consensus_version *version);

/*
 * Whether a node whose current version is `current` may vote for `offered`, which was made from
 * `base`. It must not if the proposer has not seen `current`. Restored disks can leave two versions
 * with one number; offering one of them again, unchanged, is the way out of that.
 */
bool bundle_consensus_accepts_base(const struct bundle_consensus_version *current,
                                   const struct bundle_consensus_version *base,
                                   const struct bundle_consensus_version *offered);

/* Returns the generation to publish next. */
uint64_t bundle_consensus_next_generation(const struct bundle_consensus *consensus);

/*
 * Whether another node has a different current bundle in the same generation. This happens when
 * separate clusters are joined, and only a newer generation resolves it.
 */
bool bundle_consensus_has_version_conflict(const struct bundle_consensus *consensus,
                                           const struct bundle_consensus_version *version);

/*
 * Returns the digest of the local configuration files if all nodes have identical files that differ
 * from some node's current bundle. Returns NULL otherwise, or if a node is unreachable.
 */
const char *bundle_consensus_config_digest_to_publish(const struct bundle_consensus *consensus);

/*
 * Whether there is nothing to agree on: all nodes are reachable, they have the same votes, current
 * bundle and files, and no files await publishing.
 */
bool bundle_consensus_are_all_nodes_in_sync(const struct bundle_consensus *consensus);

/*
 * Whether this node is responsible for publishing automatically when all nodes have the same new
 * configuration files. That is the first node in the list that has such files.
 */
bool bundle_consensus_is_auto_publisher(const struct bundle_consensus *consensus);

/* Which bundle a registry starts with. */
enum bundle_consensus_start_decision {
    /* Do not start yet: no majority is reachable, or a vote is still undecided. */
    BUNDLE_CONSENSUS_START_WAIT_FOR_MAJORITY,
    BUNDLE_CONSENSUS_START_WITH_AGREED_BUNDLE, /* The current bundle, confirmed by a majority. */
    BUNDLE_CONSENSUS_START_WITH_LAST_KNOWN_BUNDLE, /* The last bundle that this node knew to be current. */
    BUNDLE_CONSENSUS_START_WITH_LOCAL_FILES, /* This node's local files, because nothing was ever published. */
};

/*
 * Decides which bundle the registry starts with. `has_majority_wait_expired` is true once the
 * "bundle_wait" timeout has elapsed.
 */
enum bundle_consensus_start_decision
bundle_consensus_start_decision(const struct bundle_consensus *consensus,
                                bool has_majority_wait_expired);

/* The votes on one attempt to make a version current. */
struct bundle_consensus_ballot {
    struct bundle_consensus_version version;
    size_t node_count;
    bool has_node_acknowledged[BUNDLE_CONSENSUS_NODES_MAX];
    bool has_node_refused[BUNDLE_CONSENSUS_NODES_MAX]; /* The node refused or is unreachable. */
};

enum bundle_consensus_ballot_outcome {
    BUNDLE_CONSENSUS_BALLOT_PENDING,
    BUNDLE_CONSENSUS_BALLOT_WON, /* The version is now current. */
    /* So many nodes have refused or are unreachable that no majority is possible. */
    BUNDLE_CONSENSUS_BALLOT_LOST,
};

void bundle_consensus_begin_ballot(struct bundle_consensus_ballot *ballot, size_t count,
                                   const struct bundle_consensus_version *version);
void bundle_consensus_record_vote(struct bundle_consensus_ballot *ballot, size_t node,
                                  bool is_acknowledged);
enum bundle_consensus_ballot_outcome
bundle_consensus_ballot_outcome(const struct bundle_consensus_ballot *ballot);

/* Returns how many of `count` nodes may fail without losing the majority, for example 1 of 4. */
size_t bundle_consensus_tolerated_failures(size_t count);

bool bundle_consensus_is_same_version(const struct bundle_consensus_version *a,
                                      const struct bundle_consensus_version *b);

#endif
