/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/bundle/status.h"

#include <stdio.h>
#include <string.h>

#include "base/bundle.h"
#include "base/strbuf.h"

/*
 * Counts the nodes with a different registry binary. This is only informational, because packages
 * are upgraded node by node.
 */
static void count_nodes_with_different_binary(const struct agreement *agreement,
                                              struct world_bundle *bundle_status)
{
    const struct bundle_consensus *consensus = &agreement->state.consensus;

    memcpy(bundle_status->binary_digest, agreement->registry->status.binary_digest,
           sizeof(bundle_status->binary_digest));
    bundle_status->binary_mismatch_count = 0;
    for (size_t i = 0; i < consensus->node_count; i++) {
        const struct bundle_consensus_node_report *report = &consensus->reports[i];

        if (i == consensus->self_index || !report->is_reachable ||
            report->registry_binary_digest[0] == '\0' || bundle_status->binary_digest[0] == '\0' ||
            strcmp(report->registry_binary_digest, bundle_status->binary_digest) == 0)
            continue;
        bundle_status->binary_mismatch_count++;
        snprintf(bundle_status->binary_mismatch_node, sizeof(bundle_status->binary_mismatch_node),
                 "%s", agreement->replication->world->nodes[i]->settings.name);
    }
}

bool bundle_status_describe_lost_votes(const struct agreement *agreement, char *message,
                                       size_t size_bytes)
{
    const struct bundle_consensus *consensus = &agreement->state.consensus;

    if (bundle_consensus_has_majority(consensus) ||
        bundle_consensus_count_reachable_nodes(consensus) <
            bundle_consensus_majority_size(consensus->node_count))
        return false;
    for (size_t i = 0; i < consensus->node_count; i++) {
        if (i == consensus->self_index || !consensus->reports[i].is_reachable ||
            !consensus->reports[i].lacks_vote_record)
            continue;
        strbuf_format_message(
            message, size_bytes,
            "node %s has no record of its votes on configuration changes; it needs all nodes "
            "reachable, or run reghactl bundle forget there",
            agreement->replication->world->nodes[i]->settings.name);
        return true;
    }
    return false;
}

/*
 * Describes the most important problem that affects bundle replication. `message` is empty if there
 * is no problem.
 */
static void describe_replication_problem(const struct agreement *agreement, char *message,
                                         size_t size_bytes)
{
    const struct bundle_replication *replication = agreement->replication;
    size_t differing_node_index = 0;

    message[0] = '\0';
    while (differing_node_index < agreement->state.consensus.node_count &&
           !replication->peers[differing_node_index].node_list_differs)
        differing_node_index++;
    if (agreement->save_error_message[0] != '\0')
        strbuf_format_message(message, size_bytes, "%s", agreement->save_error_message);
    else if (replication->disabled_reason)
        strbuf_format_message(message, size_bytes, "%s", replication->disabled_reason);
    else if (agreement->delay_reason)
        strbuf_format_message(message, size_bytes, "%s", agreement->delay_reason);
    else if (differing_node_index < agreement->state.consensus.node_count)
        strbuf_format_message(
            message, size_bytes,
            "node %s has a different node list and does not count towards the quorum",
            replication->world->nodes[differing_node_index]->settings.name);
    else if (agreement->state.own_report.lacks_vote_record)
        strbuf_format_message(
            message, size_bytes,
            "this node has no record of its votes on configuration changes and cannot vote "
            "until it has reached all other nodes");
    else
        (void)bundle_status_describe_lost_votes(agreement, message, size_bytes);
}

uint16_t bundle_status_find_users_item(const struct agreement *agreement, const char *digest)
{
    const struct registry_cache_entry *entry = registry_cache_find(
        agreement->replication->registry_cache, agreement->registry->settings.params.config_path);
    const struct bundle_buffer *buffer = bundle_agreement_find_by_digest(agreement, digest);
    struct bundle bundle;

    if (!entry || !bundle_buffer_decode(buffer, &bundle))
        return 0;
    const struct registry_config_info *info =
        entry->has_bundle_info ? &entry->bundle_info : &entry->local_file_info;
    return (uint16_t)bundle_find_file(&bundle, info->htpasswd_path);
}

static void set_redirects(struct world_bundle *bundle_status,
                          const struct registry_config_info *info, const char *digest)
{
    bundle_status->must_disable_redirects =
        info->plain_redirect == REGISTRY_PLAIN_REDIRECT_BY_DEFAULT;
    bundle_status->requests_plain_redirects =
        info->plain_redirect == REGISTRY_PLAIN_REDIRECT_REQUESTED;
    snprintf(bundle_status->redirects_digest, sizeof(bundle_status->redirects_digest), "%s",
             digest);
}

/* Parses each bundle only once, because that reads the registry's executable. */
static void update_redirects(const struct agreement *agreement, struct world_bundle *bundle_status)
{
    const struct registry_cache_entry *entry = registry_cache_find(
        agreement->replication->registry_cache, agreement->registry->settings.params.config_path);
    const char *digest = agreement->state.active_version.digest;
    const struct bundle_buffer *buffer = bundle_agreement_find_by_digest(agreement, digest);
    struct registry_config_info info;
    struct err ignored_err;

    if (!buffer && entry) {
        set_redirects(bundle_status, &entry->local_file_info, "");
    } else if (buffer && strcmp(bundle_status->redirects_digest, digest) != 0) {
        /* An invalid bundle leaves `info` zeroed. */
        (void)registry_cache_parse_bundle(buffer->bytes, buffer->length_bytes, &info, &ignored_err);
        set_redirects(bundle_status, &info, digest);
    }
}

void bundle_status_update(struct agreement *agreement)
{
    const struct bundle_step_state *state = &agreement->state;
    struct world_bundle *bundle_status = &agreement->registry->bundle;

    bundle_status->is_consensus_possible = !agreement->replication->disabled_reason;
    bundle_status->is_startup_bundle_known = state->is_active_version_known;
    bundle_status->is_confirmed_by_majority = state->is_confirmed_by_majority;
    /* Only a majority can change the users, so that an isolated node never returns to former ones. */
    bundle_status->users_item =
        state->is_confirmed_by_majority
            ? bundle_status_find_users_item(agreement, state->active_version.digest)
            : 0;
    update_redirects(agreement, bundle_status);
    bundle_status->generation = state->active_version.generation;
    memcpy(bundle_status->digest, state->active_version.digest, sizeof(bundle_status->digest));
    memcpy(bundle_status->local_files_digest, state->own_report.config_files_digest,
           sizeof(bundle_status->local_files_digest));
    bundle_status->differs_from_local_files =
        bundle_status->digest[0] != '\0' && bundle_status->local_files_digest[0] != '\0' &&
        strcmp(bundle_status->digest, bundle_status->local_files_digest) != 0;
    count_nodes_with_different_binary(agreement, bundle_status);
    bundle_status->lacks_vote_record = state->own_report.lacks_vote_record;
    bundle_status->unresolved_vote_generation =
        bundle_consensus_undecided_version(&state->consensus).generation;
    bundle_status->reachable_count = bundle_consensus_count_reachable_nodes(&state->consensus);
    bundle_status->node_count = state->consensus.node_count;
    bundle_status->node_list_mismatch_count = 0;
    for (size_t i = 0; i < state->consensus.node_count; i++)
        bundle_status->node_list_mismatch_count +=
            agreement->replication->peers[i].node_list_differs;
    bundle_status->config_trial = state->own_report.config_trial;
    bundle_status->config_trial.state = (uint8_t)bundle_trial_state(&state->own_report);
    bundle_status->is_dir_unwritable = agreement->save_error_message[0] != '\0';
    describe_replication_problem(agreement, bundle_status->replication_issue,
                                 sizeof(bundle_status->replication_issue));
}
