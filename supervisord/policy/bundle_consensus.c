/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/bundle_consensus.h"

#include <assert.h>
#include <string.h>

#include "base/macro.h"

static bool is_same_digest(const char *a, const char *b)
{
    return strcmp(a, b) == 0;
}

bool bundle_consensus_is_same_version(const struct bundle_consensus_version *a,
                                      const struct bundle_consensus_version *b)
{
    return a->generation == b->generation && is_same_digest(a->digest, b->digest);
}

size_t bundle_consensus_majority_size(size_t count)
{
    return count / 2 + 1;
}

size_t bundle_consensus_tolerated_failures(size_t count)
{
    return count - bundle_consensus_majority_size(count);
}

size_t bundle_consensus_count_reachable_nodes(const struct bundle_consensus *consensus)
{
    size_t reachable_count = 0;

    for (size_t i = 0; i < consensus->node_count; i++)
        reachable_count += consensus->reports[i].is_reachable;
    return reachable_count;
}

bool bundle_consensus_has_majority(const struct bundle_consensus *consensus)
{
    size_t voter_count = 0;

    for (size_t i = 0; i < consensus->node_count; i++)
        voter_count +=
            consensus->reports[i].is_reachable && !consensus->reports[i].lacks_vote_record;
    return voter_count >= bundle_consensus_majority_size(consensus->node_count);
}

static uint64_t get_highest_generation_in_report(const struct bundle_consensus_node_report *report)
{
    return MAX(MAX(report->last_voted_version.generation, report->current_version.generation),
               MAX(report->highest_seen_generation, report->highest_unvotable_generation));
}

/* Returns the highest generation in the report of any reachable node. */
static uint64_t get_highest_reachable_generation(const struct bundle_consensus *consensus)
{
    uint64_t generation = 0;

    for (size_t i = 0; i < consensus->node_count; i++)
        if (consensus->reports[i].is_reachable)
            generation = MAX(generation, get_highest_generation_in_report(&consensus->reports[i]));
    return generation;
}

uint64_t bundle_consensus_highest_generation(const struct bundle_consensus *consensus)
{
    uint64_t generation = 0;

    for (size_t i = 0; i < consensus->node_count; i++)
        generation = MAX(generation, get_highest_generation_in_report(&consensus->reports[i]));
    return generation;
}

bool bundle_consensus_may_resume_voting(const struct bundle_consensus *consensus)
{
    for (size_t i = 0; i < consensus->node_count; i++)
        if (i != consensus->self_index && !(consensus->reports[i].is_reachable &&
                                            consensus->reports[i].has_received_our_vote_record_id))
            return false;
    return consensus->reports[consensus->self_index].lacks_vote_record;
}

enum bundle_consensus_vote
bundle_consensus_decide_vote(const struct bundle_consensus *consensus,
                             const struct bundle_consensus_version *offered_version)
{
    const struct bundle_consensus_node_report *own_report =
        &consensus->reports[consensus->self_index];
    const struct bundle_consensus_version *last_vote = &own_report->last_voted_version;

    if (own_report->lacks_vote_record)
        return BUNDLE_CONSENSUS_VOTE_HISTORY_LOST;
    if (offered_version->generation == last_vote->generation)
        return is_same_digest(offered_version->digest, last_vote->digest)
                   ? BUNDLE_CONSENSUS_VOTE_DUPLICATE
                   : BUNDLE_CONSENSUS_VOTE_CONFLICT;
    return offered_version->generation >
                   MAX(last_vote->generation, own_report->highest_unvotable_generation)
               ? BUNDLE_CONSENSUS_VOTE_YES
               : BUNDLE_CONSENSUS_VOTE_GENERATION_TOO_OLD;
}

const char *bundle_consensus_vote_name(enum bundle_consensus_vote vote)
{
    static const char *const names[BUNDLE_CONSENSUS_VOTE_COUNT] = {
        "acknowledged", "again", "older", "other", "blank", "nodes-differ", "former",
    };

    assert(vote < BUNDLE_CONSENSUS_VOTE_COUNT);
    return names[vote];
}

const char *bundle_consensus_vote_description(enum bundle_consensus_vote vote)
{
    static const char *const descriptions[BUNDLE_CONSENSUS_VOTE_COUNT] = {
        [BUNDLE_CONSENSUS_VOTE_YES] = "acknowledged",
        [BUNDLE_CONSENSUS_VOTE_DUPLICATE] = "already acknowledged",
        [BUNDLE_CONSENSUS_VOTE_GENERATION_TOO_OLD] = "rejected, because a newer generation exists",
        [BUNDLE_CONSENSUS_VOTE_CONFLICT] =
            "rejected, because a different bundle has this generation number",
        [BUNDLE_CONSENSUS_VOTE_HISTORY_LOST] =
            "the node has no record of earlier votes and cannot vote until all nodes are reachable",
        [BUNDLE_CONSENSUS_VOTE_NODE_LIST_DIFFERS] = "rejected, because the node lists differ",
        [BUNDLE_CONSENSUS_VOTE_STALE_PROPOSAL] =
            "rejected, because the publisher does not know yet that the voter lost its state file",
    };

    assert(vote < BUNDLE_CONSENSUS_VOTE_COUNT);
    return descriptions[vote];
}

static size_t count_votes(const struct bundle_consensus *consensus,
                          const struct bundle_consensus_version *version)
{
    size_t vote_count = 0;

    for (size_t i = 0; i < consensus->node_count; i++)
        vote_count +=
            consensus->reports[i].is_reachable &&
            bundle_consensus_is_same_version(&consensus->reports[i].last_voted_version, version);
    return vote_count;
}

struct bundle_consensus_version
bundle_consensus_current_version(const struct bundle_consensus *consensus)
{
    struct bundle_consensus_version current = {.generation = 0};

    for (size_t i = 0; i < consensus->node_count; i++) {
        const struct bundle_consensus_node_report *report = &consensus->reports[i];

        if (!report->is_reachable)
            continue;
        if (report->current_version.generation > current.generation)
            current = report->current_version;
        if (report->last_voted_version.generation > current.generation &&
            count_votes(consensus, &report->last_voted_version) >=
                bundle_consensus_majority_size(consensus->node_count))
            current = report->last_voted_version;
    }
    return current;
}

struct bundle_consensus_version
bundle_consensus_undecided_version(const struct bundle_consensus *consensus)
{
    const struct bundle_consensus_version current = bundle_consensus_current_version(consensus);
    struct bundle_consensus_version undecided_version = {.generation = 0};
    /* The votes of nodes that are unreachable or have lost their vote record are unknown. */
    size_t unknown_vote_count = 0;

    for (size_t i = 0; i < consensus->node_count; i++)
        unknown_vote_count +=
            !consensus->reports[i].is_reachable || consensus->reports[i].lacks_vote_record;
    for (size_t i = 0; i < consensus->node_count; i++) {
        const struct bundle_consensus_node_report *report = &consensus->reports[i];

        if (!report->is_reachable || report->last_voted_version.generation <= current.generation ||
            report->last_voted_version.generation <= undecided_version.generation)
            continue;
        if (count_votes(consensus, &report->last_voted_version) + unknown_vote_count >=
            bundle_consensus_majority_size(consensus->node_count))
            undecided_version = report->last_voted_version;
    }
    return undecided_version;
}

/* Whether a reachable node has voted for another bundle in the same generation. */
static bool is_vote_split(const struct bundle_consensus *consensus,
                          const struct bundle_consensus_version *version)
{
    for (size_t i = 0; i < consensus->node_count; i++)
        if (consensus->reports[i].is_reachable &&
            consensus->reports[i].last_voted_version.generation == version->generation &&
            !bundle_consensus_is_same_version(&consensus->reports[i].last_voted_version, version))
            return true;
    return false;
}

struct bundle_consensus_version
bundle_consensus_version_to_propose_again(const struct bundle_consensus *consensus)
{
    struct bundle_consensus_version version = bundle_consensus_undecided_version(consensus);

    if (version.generation != 0 &&
        (bundle_consensus_next_generation(consensus) > version.generation + 1 ||
         is_vote_split(consensus, &version)))
        version.generation = bundle_consensus_next_generation(consensus);
    return version;
}

bool bundle_consensus_is_stable(const struct bundle_consensus *consensus,
                                const struct bundle_consensus_version *version)
{
    size_t count = 0;

    for (size_t i = 0; i < consensus->node_count; i++) {
        const struct bundle_consensus_node_report *report = &consensus->reports[i];

        count += report->is_reachable && !report->lacks_vote_record &&
                 (report->is_current_version_saved || i == consensus->self_index) &&
                 bundle_consensus_is_same_version(&report->current_version, version) &&
                 report->last_voted_version.generation <= version->generation;
    }
    return count >= bundle_consensus_majority_size(consensus->node_count);
}

bool bundle_consensus_accepts_base(const struct bundle_consensus_version *current,
                                   const struct bundle_consensus_version *base,
                                   const struct bundle_consensus_version *offered)
{
    if (base->generation != current->generation)
        return base->generation > current->generation;
    return base->digest[0] == '\0' || is_same_digest(base->digest, current->digest) ||
           is_same_digest(base->digest, offered->digest);
}

uint64_t bundle_consensus_next_generation(const struct bundle_consensus *consensus)
{
    return get_highest_reachable_generation(consensus) + 1;
}

bool bundle_consensus_has_version_conflict(const struct bundle_consensus *consensus,
                                           const struct bundle_consensus_version *version)
{
    for (size_t i = 0; i < consensus->node_count; i++)
        if (consensus->reports[i].is_reachable &&
            consensus->reports[i].current_version.generation == version->generation &&
            !is_same_digest(consensus->reports[i].current_version.digest, version->digest))
            return true;
    return false;
}

const char *bundle_consensus_config_digest_to_publish(const struct bundle_consensus *consensus)
{
    const struct bundle_consensus_version current = bundle_consensus_current_version(consensus);
    const char *files_digest = NULL;

    for (size_t i = 0; i < consensus->node_count; i++) {
        const struct bundle_consensus_node_report *report = &consensus->reports[i];

        if (!report->is_reachable)
            return NULL;
        if (!report->has_config_files)
            continue;
        if (report->config_files_digest[0] == '\0' ||
            (files_digest != NULL && !is_same_digest(files_digest, report->config_files_digest)))
            return NULL;
        files_digest = report->config_files_digest;
    }
    if (files_digest == NULL ||
        (current.generation > 0 && is_same_digest(files_digest, current.digest) &&
         !bundle_consensus_has_version_conflict(consensus, &current)))
        return NULL;
    return files_digest;
}

bool bundle_consensus_is_auto_publisher(const struct bundle_consensus *consensus)
{
    for (size_t i = 0; i < consensus->self_index; i++)
        if (consensus->reports[i].has_config_files)
            return false;
    return consensus->reports[consensus->self_index].has_config_files;
}

enum bundle_consensus_start_decision
bundle_consensus_start_decision(const struct bundle_consensus *consensus,
                                bool has_majority_wait_expired)
{
    const struct bundle_consensus_node_report *own_report =
        &consensus->reports[consensus->self_index];
    const bool has_no_undecided_vote =
        bundle_consensus_undecided_version(consensus).generation == 0;

    if (bundle_consensus_has_majority(consensus) && has_no_undecided_vote)
        return bundle_consensus_current_version(consensus).generation > 0
                   ? BUNDLE_CONSENSUS_START_WITH_AGREED_BUNDLE
                   : BUNDLE_CONSENSUS_START_WITH_LOCAL_FILES;
    if (!has_majority_wait_expired)
        return BUNDLE_CONSENSUS_START_WAIT_FOR_MAJORITY;
    return own_report->current_version.generation > 0
               ? BUNDLE_CONSENSUS_START_WITH_LAST_KNOWN_BUNDLE
               : BUNDLE_CONSENSUS_START_WITH_LOCAL_FILES;
}

bool bundle_consensus_are_all_nodes_in_sync(const struct bundle_consensus *consensus)
{
    const struct bundle_consensus_node_report *own_report =
        &consensus->reports[consensus->self_index];
    const char *files_digest = NULL;

    for (size_t i = 0; i < consensus->node_count; i++) {
        const struct bundle_consensus_node_report *report = &consensus->reports[i];

        if (!report->is_reachable || report->lacks_vote_record ||
            !bundle_consensus_is_same_version(&report->last_voted_version,
                                              &own_report->last_voted_version) ||
            !bundle_consensus_is_same_version(&report->current_version,
                                              &own_report->current_version))
            return false;
        if (!report->has_config_files)
            continue;
        if (files_digest != NULL && !is_same_digest(files_digest, report->config_files_digest))
            return false;
        files_digest = report->config_files_digest;
    }
    return bundle_consensus_config_digest_to_publish(consensus) == NULL;
}

void bundle_consensus_begin_ballot(struct bundle_consensus_ballot *ballot, size_t count,
                                   const struct bundle_consensus_version *version)
{
    assert(count > 0 && count <= BUNDLE_CONSENSUS_NODES_MAX && version->generation > 0);
    memset(ballot, 0, sizeof(*ballot));
    ballot->node_count = count;
    ballot->version = *version;
}

void bundle_consensus_record_vote(struct bundle_consensus_ballot *ballot, size_t node,
                                  bool is_acknowledged)
{
    assert(node < ballot->node_count);
    if (is_acknowledged)
        ballot->has_node_acknowledged[node] = true;
    else
        ballot->has_node_refused[node] = !ballot->has_node_acknowledged[node];
}

enum bundle_consensus_ballot_outcome
bundle_consensus_ballot_outcome(const struct bundle_consensus_ballot *ballot)
{
    size_t acknowledged_count = 0, refused_count = 0;

    for (size_t i = 0; i < ballot->node_count; i++) {
        acknowledged_count += ballot->has_node_acknowledged[i];
        refused_count += ballot->has_node_refused[i];
    }
    if (acknowledged_count >= bundle_consensus_majority_size(ballot->node_count))
        return BUNDLE_CONSENSUS_BALLOT_WON;
    return ballot->node_count - refused_count < bundle_consensus_majority_size(ballot->node_count)
               ? BUNDLE_CONSENSUS_BALLOT_LOST
               : BUNDLE_CONSENSUS_BALLOT_PENDING;
}
