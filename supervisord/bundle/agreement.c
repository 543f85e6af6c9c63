/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/bundle/agreement.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <sodium.h>

#include "base/macro.h"
#include "base/os/directory_lock.h"
#include "base/strbuf.h"

#define PROPOSAL_TIMEOUT_NS (10 * NS_PER_S)

void bundle_agreement_log(const struct agreement *agreement, enum log_level level,
                          struct monotime now, const char *format, ...)
{
    /* Operators know the shared configuration by the revisions that root logs. */
    if (agreement == agreement->replication->shared.agreement && level == LOG_LEVEL_INFO)
        return;
    const struct journal_entry entry = {WORLD_EVENT_CONFIG_BUNDLE, level,
                                        agreement->registry->settings.params.name, "", ""};
    char message[160];
    va_list args;

    va_start(args, format);
    strbuf_vformat_message(message, sizeof(message), format, args);
    va_end(args);
    journal_add(agreement->replication->world, now, &entry, "%s", message);
}

struct agreement *bundle_agreement_new(struct world_registry *registry)
{
    struct agreement *agreement = calloc(1, sizeof(*agreement));

    if (agreement)
        agreement->registry = registry;
    return agreement;
}

void bundle_agreement_free(struct agreement *agreement)
{
    if (!agreement)
        return;
    bundle_store_fini(&agreement->store);
    bundle_buffer_unref(agreement->local_bundle);
    bundle_buffer_unref(agreement->voted_bundle);
    bundle_buffer_unref(agreement->current_bundle);
    free(agreement);
}

void bundle_agreement_unload(struct agreement *agreement)
{
    struct bundle_buffer *local_bundle = agreement->local_bundle;

    if (agreement->replication && agreement->state.is_proposing_version)
        bundle_agreement_end_proposal(agreement, false, "this node has joined another history",
                                      monotime_now());
    bundle_store_fini(&agreement->store);
    bundle_buffer_unref(agreement->voted_bundle);
    bundle_buffer_unref(agreement->current_bundle);
    *agreement = (struct agreement){.registry = agreement->registry, .local_bundle = local_bundle};
    if (local_bundle)
        memcpy(agreement->state.own_report.config_files_digest, local_bundle->digest,
               DIGEST_TEXT_BYTES);
}

struct agreement *bundle_agreement_find_by_registry(const struct bundle_replication *replication,
                                                    const char *name)
{
    struct agreement *agreement;

    for (size_t i = 0; (agreement = bundle_agreement_get(replication, i)); i++)
        if (strcmp(agreement->registry->settings.params.name, name) == 0)
            return agreement->replication ? agreement : NULL;
    return NULL;
}

struct agreement *bundle_agreement_get(const struct bundle_replication *replication, size_t index)
{
    const struct world *world = replication->world;

    if (index < world->registry_count)
        return world->registries[index]->bundle_consensus;
    return index == world->registry_count ? replication->shared.agreement : NULL;
}

bool bundle_agreement_has_node_restarted(const struct agreement *agreement, size_t node)
{
    const struct bundle_consensus_node_report *report = &agreement->state.consensus.reports[node];

    return report->has_registry_restarted &&
           strcmp(report->current_version.digest,
                  agreement->state.own_report.current_version.digest) == 0;
}

struct bundle_buffer *bundle_agreement_find_by_digest(const struct agreement *agreement,
                                                      const char *digest)
{
    struct bundle_buffer *const bundle_buffers[] = {
        agreement->current_bundle, agreement->voted_bundle, agreement->local_bundle};

    for (size_t i = 0; i < ARRAY_SIZE(bundle_buffers); i++)
        if (bundle_buffers[i] && strcmp(bundle_buffers[i]->digest, digest) == 0)
            return bundle_buffers[i];
    return NULL;
}

/* Saving and loading the consensus state. */

static void apply_saved_state(struct agreement *agreement,
                              const struct bundle_store_state *saved_state)
{
    struct bundle_consensus *consensus = &agreement->state.consensus;
    struct bundle_consensus_node_report *saved_report = &consensus->reports[consensus->self_index];
    struct world_bundle *bundle_status = &agreement->registry->bundle;

    *saved_report = saved_state->own_report;
    saved_report->has_registry_restarted = false; /* Until the next evaluation. */
    memcpy(saved_report->config_files_digest, agreement->state.own_report.config_files_digest,
           sizeof(saved_report->config_files_digest));
    bundle_status->history_count = saved_state->history_count;
    memcpy(bundle_status->history, saved_state->history, sizeof(bundle_status->history));
}

static void handle_save_result(void *owner, int result, struct monotime now)
{
    struct agreement *agreement = owner;
    struct bundle_step_state *state = &agreement->state;
    const struct bundle_consensus_node_report *saved_report =
        &state->consensus.reports[state->consensus.self_index];
    char previous_message[sizeof(agreement->save_error_message)];

    agreement->needs_evaluation = true;
    agreement->save_error = result;
    state->is_saving_to_disk = false;
    state->has_save_failed = result < 0;
    memcpy(previous_message, agreement->save_error_message, sizeof(previous_message));
    agreement->save_error_message[0] = '\0';
    if (result == 0) {
        apply_saved_state(agreement, &agreement->store.job.state);
        return;
    }
    strbuf_format_message(agreement->save_error_message, sizeof(previous_message),
                          "cannot write to %s: %s", agreement->store.job.dir,
                          result == -EBUSY ? "an earlier write still hangs" : strerror(-result));
    /* Log only once, because the save is retried. */
    if (strcmp(previous_message, agreement->save_error_message) != 0)
        bundle_agreement_log(agreement, LOG_LEVEL_ERR, now, "%s", agreement->save_error_message);
    /*
     * The save failed, so revert to the last vote that is on disk. An unsaved vote must not count,
     * because it would be forgotten in a crash.
     */
    state->own_report.last_voted_version =
        saved_report->last_voted_version.generation > state->own_report.current_version.generation
            ? saved_report->last_voted_version
            : state->own_report.current_version;
    state->own_report.lacks_vote_record = saved_report->lacks_vote_record;
    state->own_report.highest_unvotable_generation = saved_report->highest_unvotable_generation;
    state->next_retry_at = monotime_add(now, BUNDLE_STEP_RETRY_DELAY_NS);
}

static void add_to_history(struct bundle_store_state *state, int64_t wall_clock_time_ns)
{
    const struct bundle_consensus_version *current = &state->own_report.current_version;

    /*
     * Do not add the same generation twice. It is saved again if its file was damaged and had to be
     * fetched from another node.
     */
    if (current->generation == 0 ||
        (state->history_count > 0 && state->history[0].generation == current->generation))
        return;
    memmove(&state->history[1], &state->history[0],
            (WORLD_BUNDLE_HISTORY_MAX - 1) * sizeof(state->history[0]));
    state->history[0] = (struct world_bundle_history_entry){.generation = current->generation,
                                                            .wall_ns = wall_clock_time_ns};
    memcpy(state->history[0].digest, current->digest, DIGEST_TEXT_BYTES);
    if (state->history_count < WORLD_BUNDLE_HISTORY_MAX)
        state->history_count++;
}

void bundle_agreement_save_to_disk(struct agreement *agreement, struct monotime now)
{
    struct bundle_step_state *state = &agreement->state;
    const struct bundle_consensus_node_report *saved_report =
        &state->consensus.reports[state->consensus.self_index];
    const struct world_bundle *bundle_status = &agreement->registry->bundle;
    struct bundle_store_write_job *job = &agreement->store.job;

    job->state.own_report = state->own_report;
    job->state.history_count = (uint8_t)bundle_status->history_count;
    memcpy(job->state.history, bundle_status->history, sizeof(bundle_status->history));
    add_to_history(&job->state, agreement->replication->world->wall_ns);
    job->bundles[0] = bundle_consensus_is_same_version(&saved_report->last_voted_version,
                                                       &state->own_report.last_voted_version)
                          ? NULL
                          : bundle_agreement_find_by_digest(
                                agreement, state->own_report.last_voted_version.digest);
    job->bundles[1] =
        bundle_consensus_is_same_version(&saved_report->current_version,
                                         &state->own_report.current_version)
            ? NULL
            : bundle_agreement_find_by_digest(agreement, state->own_report.current_version.digest);
    state->is_saving_to_disk = true;
    const int r = bundle_store_start_write(&agreement->store, now);
    if (r < 0)
        handle_save_result(agreement, r, now);
}

/* Reads a stored bundle. A damaged one is ignored and later fetched again from another node. */
static struct bundle_buffer *read_stored_bundle(struct agreement *agreement,
                                                const struct bundle_consensus_version *version,
                                                struct monotime now)
{
    struct err err;

    if (version->generation == 0)
        return NULL;
    struct bundle_buffer *bundle_data =
        bundle_store_read_bundle(agreement->store.job.dir, version->digest, &err);
    if (!bundle_data) {
        agreement->registry->bundle.corrupt_bundle_counts[WORLD_BUNDLE_CORRUPT_ON_DISK]++;
        bundle_agreement_log(agreement, LOG_LEVEL_ERR, now, "%s", err.text);
    }
    return bundle_data;
}

void bundle_agreement_load_from_disk(struct agreement *agreement,
                                     struct bundle_replication *replication, struct monotime now)
{
    struct bundle_store_state *saved_state = &agreement->store.job.state;
    struct bundle_consensus_node_report *saved_report = &saved_state->own_report;
    struct err err;

    agreement->replication = replication;
    bundle_store_init(&agreement->store, replication->loop, agreement);
    agreement->store.on_done = handle_save_result;
    snprintf(agreement->store.job.dir, sizeof(agreement->store.job.dir), "%s/%s",
             replication->store_dir, agreement->registry->settings.params.name);
    const bool must_save_again = directory_lock_is_held(agreement->store.job.dir);
    const int r = bundle_store_read_state(agreement->store.job.dir, saved_state, &err);
    bundle_store_sync(agreement->store.job.dir);
    if (r < 0 && r != -ENOENT)
        bundle_agreement_log(agreement, LOG_LEVEL_ERR, now, "%s", err.text);
    if (r < 0) {
        /*
         * Without a valid state file, this node's past votes are unknown. The backup of that file
         * may be outdated, so the vote in it is discarded.
         */
        saved_report->last_voted_version = (struct bundle_consensus_version){.generation = 0};
        saved_report->lacks_vote_record = true;
        randombytes_buf(&saved_report->vote_record_id, sizeof(saved_report->vote_record_id));
        /* Set the top bit, because an ID of 0 means unknown. */
        saved_report->vote_record_id |= UINT64_C(1) << 63;
    }
    if (strcmp(saved_report->last_voted_version.digest, saved_report->current_version.digest) != 0)
        agreement->voted_bundle =
            read_stored_bundle(agreement, &saved_report->last_voted_version, now);
    agreement->current_bundle = read_stored_bundle(agreement, &saved_report->current_version, now);
    if (!agreement->current_bundle)
        saved_report->current_version = (struct bundle_consensus_version){.generation = 0};
    apply_saved_state(agreement, saved_state);
    agreement->state.own_report = *saved_report;
    /*
     * The hung writer can still install a vote that was never sent. It cannot remove a bundle of this
     * state, because it was killed. As after a failed save, the node casts no vote until a retry has
     * replaced the file.
     */
    if (must_save_again)
        handle_save_result(agreement, -EBUSY, now);
}

/* Functions that change the voting state. */

/*
 * Remembers the digest of the local configuration files if the cluster has adopted a different
 * bundle, for example in a rollback. These files are then not published automatically until they
 * are edited.
 */
static void record_outdated_files_digest(struct agreement *agreement)
{
    struct bundle_consensus_node_report *own_report = &agreement->state.own_report;

    if (own_report->config_files_digest[0] == '\0')
        return;
    if (agreement->must_record_outdated_files_digest)
        memcpy(own_report->superseded_config_files_digest, own_report->config_files_digest,
               sizeof(own_report->config_files_digest));
    agreement->must_record_outdated_files_digest = false;
    if (strcmp(own_report->superseded_config_files_digest, own_report->config_files_digest) != 0 ||
        strcmp(own_report->current_version.digest, own_report->config_files_digest) == 0)
        memset(own_report->superseded_config_files_digest, 0,
               sizeof(own_report->superseded_config_files_digest));
}

void bundle_agreement_set_local_files(struct agreement *agreement,
                                      struct bundle_buffer *local_bundle)
{
    struct bundle_consensus *consensus = &agreement->state.consensus;

    bundle_buffer_replace_ref(&agreement->local_bundle, local_bundle);
    memcpy(agreement->state.own_report.config_files_digest, local_bundle->digest,
           sizeof(local_bundle->digest));
    memcpy(consensus->reports[consensus->self_index].config_files_digest, local_bundle->digest,
           sizeof(local_bundle->digest));
    record_outdated_files_digest(agreement);
    agreement->needs_evaluation = true;
}

void bundle_agreement_vote_for_version(struct agreement *agreement,
                                       const struct bundle_consensus_version *version,
                                       struct bundle_buffer *bundle_data)
{
    agreement->state.own_report.last_voted_version = *version;
    bundle_buffer_replace_ref(&agreement->voted_bundle, bundle_data);
    agreement->needs_evaluation = true;
}

void bundle_agreement_commit_version(struct agreement *agreement,
                                     const struct bundle_consensus_version *version,
                                     struct bundle_buffer *bundle_data, struct monotime now)
{
    struct bundle_consensus_node_report *own_report = &agreement->state.own_report;

    if (version->generation <= own_report->current_version.generation)
        return;
    bundle_agreement_log(agreement, LOG_LEVEL_INFO, now,
                         "generation %llu is now current (digest %.12s)",
                         (unsigned long long)version->generation, version->digest);
    own_report->config_trial =
        bundle_consensus_is_same_version(&agreement->state.proposal_ballot.version, version)
            ? agreement->state.proposed_trial
            : bundle_trial_guess_state(own_report, version);
    own_report->current_version = *version;
    bundle_buffer_replace_ref(&agreement->current_bundle, bundle_data);
    if (version->generation > own_report->last_voted_version.generation)
        bundle_agreement_vote_for_version(agreement, version, bundle_data);
    agreement->must_record_outdated_files_digest = true;
    record_outdated_files_digest(agreement);
    agreement->needs_evaluation = true;
}

void bundle_agreement_resume_voting(struct agreement *agreement, uint64_t generation_floor,
                                    struct monotime now)
{
    bundle_agreement_log(agreement, LOG_LEVEL_INFO, now,
                         "this node can vote again on configuration changes, after generation %llu",
                         (unsigned long long)generation_floor);
    agreement->state.own_report.lacks_vote_record = false;
    agreement->state.own_report.highest_unvotable_generation = generation_floor;
    agreement->needs_evaluation = true;
}

/* Proposing a new bundle version to the other nodes. */

void bundle_agreement_begin_proposal(struct agreement *agreement,
                                     const struct bundle_consensus_version *version,
                                     struct bundle_buffer *bundle_data, uid_t uid,
                                     struct monotime now)
{
    struct bundle_step_state *state = &agreement->state;
    struct world_bundle_publish_attempt *attempt = &agreement->registry->bundle.publish_attempt;
    const unsigned long long generation = version->generation;

    bundle_consensus_begin_ballot(&state->proposal_ballot, state->consensus.node_count, version);
    state->is_proposing_version = true;
    state->is_offer_sent = false;
    agreement->proposal_base = state->own_report.current_version;
    state->proposal_deadline = monotime_add(now, PROPOSAL_TIMEOUT_NS);
    agreement->proposer_uid = uid == BUNDLE_AGREEMENT_AUTO_PUBLISH_UID ? getuid() : uid;
    agreement->last_refusal_reason[0] = '\0';
    agreement->needs_evaluation = true;
    attempt->number++;
    attempt->is_running = true;
    attempt->generation = generation;
    if (uid != BUNDLE_AGREEMENT_AUTO_PUBLISH_UID)
        bundle_agreement_log(agreement, LOG_LEVEL_INFO, now,
                             "uid %u is publishing generation %llu (digest %.12s)", (unsigned)uid,
                             generation, version->digest);
    else
        bundle_agreement_log(agreement, LOG_LEVEL_INFO, now,
                             "generation %llu (digest %.12s) was proposed to all nodes", generation,
                             version->digest);
    if (bundle_step_check_offer(state, version) == BUNDLE_CONSENSUS_VOTE_YES)
        bundle_agreement_vote_for_version(agreement, version, bundle_data);
}

void bundle_agreement_end_proposal(struct agreement *agreement, bool succeeded, const char *message,
                                   struct monotime now)
{
    struct world_bundle_publish_attempt *attempt = &agreement->registry->bundle.publish_attempt;
    /* Log only once, because the proposal is retried. */
    const bool is_repeated_message = strcmp(attempt->message, message) == 0;

    agreement->state.is_proposing_version = false;
    agreement->state.next_retry_at = monotime_add(now, succeeded ? 0 : BUNDLE_STEP_RETRY_DELAY_NS);
    agreement->needs_evaluation = true;
    attempt->is_running = false;
    attempt->succeeded = succeeded;
    strbuf_format_message(attempt->message, sizeof(attempt->message), "%s", message);
    if (!succeeded && !is_repeated_message)
        bundle_agreement_log(agreement, LOG_LEVEL_WARNING, now,
                             "generation %llu was not published: %s",
                             (unsigned long long)attempt->generation, message);
}
