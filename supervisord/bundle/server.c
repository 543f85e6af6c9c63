/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/bundle/server.h"

#include <errno.h>
#include <string.h>

#include "base/bundle.h"
#include "supervisord/bundle/epoch.h"
#include "supervisord/bundle/message.h"
#include "supervisord/bundle/shared.h"

static void send_bundle_state_reply(const struct bundle_replication *replication,
                                    const struct incoming_request *request)
{
    const struct agreement *agreement;
    struct bundle_state_message state = {.count = 0};
    uint8_t bytes[BUNDLE_STATE_MESSAGE_BYTES_MAX + BUNDLE_CONFIG_TRIAL_MESSAGE_BYTES_MAX];

    memcpy(state.node_list_digest, replication->node_list_digest, sizeof(state.node_list_digest));
    memcpy(state.epoch, replication->epoch, sizeof(state.epoch));
    state.install = bundle_shared_get_own_failure(replication);
    for (size_t i = 0; (agreement = bundle_agreement_get(replication, i)); i++) {
        const struct bundle_consensus *consensus = &agreement->state.consensus;
        struct bundle_state_message_entry *registry = &state.registries[state.count++];

        memcpy(registry->name, agreement->registry->settings.params.name, sizeof(registry->name));
        registry->report = consensus->reports[consensus->self_index];
        registry->report.highest_seen_generation =
            bundle_step_highest_generation(&agreement->state);
        memcpy(registry->report.registry_binary_digest, agreement->registry->status.binary_digest,
               sizeof(registry->report.registry_binary_digest));
        if (agreement->save_error < 0)
            state.save_error = (uint8_t)-agreement->save_error;
        state.restarted_mask |= (uint16_t)(registry->report.has_registry_restarted << i);
        state.ready_mask |= (uint16_t)(registry->report.is_registry_ready << i);
        registry->requester_vote_record_id = request->node < consensus->node_count
                                                 ? consensus->reports[request->node].vote_record_id
                                                 : 0;
    }
    int length = bundle_message_encode_state(&state, bytes);
    const int config_trial_bytes =
        length < 0 || request->body_bytes == 0
            ? 0
            : bundle_message_encode_config_trials(&state, bytes + length);
    length = config_trial_bytes < 0 ? config_trial_bytes : length + config_trial_bytes;
    request_transport_send_reply(replication->request_transport, request->call_id,
                                 length < 0 ? length : 0, bytes, length < 0 ? 0 : (size_t)length);
}

const char *bundle_server_describe_vote(int result)
{
    if (result < 0)
        return strerror(-result);
    return result < BUNDLE_CONSENSUS_VOTE_COUNT
               ? bundle_consensus_vote_description((enum bundle_consensus_vote)result)
               : "rejected the bundle";
}

/*
 * Counts a peer's proposal of a configuration bundle and logs our vote. Repeats are not logged,
 * because the peer retries a refused proposal.
 */
static void log_bundle_offer(struct agreement *agreement, const struct incoming_request *request,
                             const struct bundle_consensus_version *offered_version, int result,
                             struct monotime now)
{
    const struct world *world = agreement->replication->world;
    const bool is_accepted =
        result == BUNDLE_CONSENSUS_VOTE_YES || result == BUNDLE_CONSENSUS_VOTE_DUPLICATE;

    agreement->registry->bundle
        .offer_result_counts[result < 0 ? WORLD_BUNDLE_OFFER_FAILED : result]++;
    if (bundle_consensus_is_same_version(&agreement->last_logged_proposal, offered_version) &&
        agreement->last_logged_vote == result)
        return;
    agreement->last_logged_proposal = *offered_version;
    agreement->last_logged_vote = result;
    bundle_agreement_log(
        agreement, is_accepted ? LOG_LEVEL_INFO : LOG_LEVEL_WARNING, now,
        "vote on generation %llu (%.12s), proposed by %s for uid %u: %s",
        (unsigned long long)offered_version->generation, offered_version->digest,
        request->node < world->node_count ? world->nodes[request->node]->settings.name : "?",
        (unsigned)request->uid, bundle_server_describe_vote(result));
}

static bool is_from_same_cluster(const struct agreement *agreement,
                                 const struct bundle_version_message *message)
{
    return strcmp(message->node_list_digest, agreement->replication->node_list_digest) == 0 &&
           !bundle_epoch_differs(agreement->replication, message->epoch);
}

/*
 * Checks an offered bundle. Returns our vote as an enum bundle_consensus_vote, or a negative errno.
 * `bundle_data` is NULL if allocation failed.
 */
static int validate_bundle_offer(struct agreement *agreement, size_t node,
                                 const struct bundle_version_message *offered_version,
                                 const struct bundle_buffer *bundle_data)
{
    const struct bundle_consensus *consensus = &agreement->state.consensus;
    struct bundle bundle;

    if (!bundle_data)
        return -ENOMEM;
    if (strcmp(bundle_data->digest, offered_version->version.digest) != 0 ||
        !bundle_buffer_decode(bundle_data, &bundle)) {
        agreement->registry->bundle.corrupt_bundle_counts[WORLD_BUNDLE_CORRUPT_IN_OFFER]++;
        return -EPROTO;
    }
    if (agreement->state.has_save_failed)
        return -EROFS;
    if (!is_from_same_cluster(agreement, offered_version))
        return BUNDLE_CONSENSUS_VOTE_NODE_LIST_DIFFERS;
    if (node >= consensus->node_count ||
        (consensus->reports[node].vote_record_id != 0 &&
         consensus->reports[node].vote_record_id != offered_version->vote_record_id))
        return BUNDLE_CONSENSUS_VOTE_STALE_PROPOSAL;
    if (agreement == agreement->replication->shared.agreement &&
        !bundle_consensus_accepts_base(&agreement->state.own_report.current_version,
                                       &offered_version->base, &offered_version->version))
        return BUNDLE_CONSENSUS_VOTE_GENERATION_TOO_OLD;
    if (!bundle_shared_allows_vote(agreement, bundle_data->digest))
        return -EPERM;
    return (int)bundle_step_check_offer(&agreement->state, &offered_version->version);
}

/*
 * Votes on a configuration bundle that a peer proposes. A new vote is sent only after it has been
 * saved to disk.
 */
static int handle_bundle_offer(struct agreement *agreement, const struct incoming_request *request,
                               const struct bundle_version_message *offered_version,
                               size_t header_bytes, struct monotime now)
{
    struct bundle_buffer *bundle_data =
        bundle_buffer_new(request->body + header_bytes, request->body_bytes - header_bytes);
    const int result =
        validate_bundle_offer(agreement, request->node, offered_version, bundle_data);
    const struct bundle_consensus *consensus = &agreement->state.consensus;
    const bool is_vote_saved = bundle_consensus_is_same_version(
        &consensus->reports[consensus->self_index].last_voted_version, &offered_version->version);

    log_bundle_offer(agreement, request, &offered_version->version, result, now);
    if (result == BUNDLE_CONSENSUS_VOTE_YES)
        bundle_agreement_vote_for_version(agreement, &offered_version->version, bundle_data);
    bundle_buffer_unref(bundle_data);
    if (result != BUNDLE_CONSENSUS_VOTE_YES &&
        (result != BUNDLE_CONSENSUS_VOTE_DUPLICATE || is_vote_saved))
        return result;
    if (agreement->peer_proposal_request_id != 0)
        request_transport_send_reply(agreement->replication->request_transport,
                                     agreement->peer_proposal_request_id, -EAGAIN, NULL, 0);
    agreement->peer_proposal_request_id = request->call_id;
    agreement->state.pending_offer = offered_version->version;
    agreement->needs_evaluation = true;
    return -EINPROGRESS;
}

void bundle_server_reply_to_offer(struct agreement *agreement, struct monotime now)
{
    struct bundle_step_state *state = &agreement->state;
    const struct bundle_consensus_node_report *saved_report =
        &state->consensus.reports[state->consensus.self_index];
    int result = agreement->save_error < 0 ? agreement->save_error
                                           : BUNDLE_CONSENSUS_VOTE_GENERATION_TOO_OLD;

    (void)now;
    if (bundle_consensus_is_same_version(&saved_report->last_voted_version, &state->pending_offer))
        result = BUNDLE_CONSENSUS_VOTE_YES;
    request_transport_send_reply(agreement->replication->request_transport,
                                 agreement->peer_proposal_request_id, result, NULL, 0);
    agreement->peer_proposal_request_id = 0;
    state->pending_offer = (struct bundle_consensus_version){.generation = 0};
}

/*
 * Handles a peer's notification that a majority has voted for a version. It is ignored if the peer
 * has a different node list or epoch.
 */
static int handle_commit_request(struct agreement *agreement, size_t node,
                                 const struct bundle_version_message *message)
{
    struct bundle_consensus *consensus = &agreement->state.consensus;

    if (!is_from_same_cluster(agreement, message))
        return BUNDLE_CONSENSUS_VOTE_NODE_LIST_DIFFERS;
    if (node < consensus->node_count &&
        message->version.generation > consensus->reports[node].current_version.generation) {
        consensus->reports[node].current_version = message->version;
        consensus->reports[node].is_current_version_saved = false;
        consensus->reports[node].has_registry_restarted = false;
    }
    agreement->needs_evaluation = true;
    return 0;
}

static int handle_fetch_request(const struct agreement *agreement,
                                const struct incoming_request *request,
                                const struct bundle_version_message *message)
{
    const struct bundle_buffer *bundle_data =
        bundle_agreement_find_by_digest(agreement, message->version.digest);

    if (!bundle_data)
        return -ENOENT;
    request_transport_send_reply(agreement->replication->request_transport, request->call_id, 0,
                                 bundle_data->bytes, bundle_data->length_bytes);
    return -EINPROGRESS;
}

void bundle_server_handle_request(void *owner, const struct incoming_request *request,
                                  struct monotime now)
{
    struct bundle_replication *replication = owner;
    struct bundle_version_message message;

    if (request->type == REQUEST_TYPE_BUNDLE_STATE) {
        send_bundle_state_reply(replication, request);
        return;
    }
    const int header_bytes =
        bundle_message_decode_version(request->body, request->body_bytes, &message);
    struct agreement *agreement =
        header_bytes < 0 ? NULL : bundle_agreement_find_by_registry(replication, message.name);
    int result = header_bytes < 0 ? header_bytes : -EPROTO;
    if (agreement && request->type == REQUEST_TYPE_BUNDLE_OFFER)
        result = handle_bundle_offer(agreement, request, &message, (size_t)header_bytes, now);
    else if (agreement && request->type == REQUEST_TYPE_BUNDLE_COMMIT)
        result = handle_commit_request(agreement, request->node, &message);
    else if (agreement && request->type == REQUEST_TYPE_BUNDLE_FETCH)
        result = handle_fetch_request(agreement, request, &message);
    if (result != -EINPROGRESS)
        request_transport_send_reply(replication->request_transport, request->call_id, result, NULL,
                                     0);
}
