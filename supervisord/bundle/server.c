/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/bundle/server.h"

#include <errno.h>
#include <string.h>

#include "base/bundle.h"
#include "supervisord/bundle/message.h"

static void send_state(const struct bundles *bundles, const struct incoming_request *call)
{
    const struct world *world = bundles->world;
    struct bundle_message_state state = {.count = 0};
    uint8_t bytes[BUNDLE_MESSAGE_STATE_BYTES + BUNDLE_MESSAGE_VERIFICATIONS_BYTES];

    memcpy(state.node_list_digest, bundles->node_list_digest, sizeof(state.node_list_digest));
    for (size_t i = 0; i < world->registry_count; i++) {
        const struct agreement *agreement = world->registries[i]->agreement;
        const struct bundle_consensus *order = &agreement->state.consensus;
        struct bundle_message_registry *registry = &state.registries[state.count++];

        memcpy(registry->name, world->registries[i]->settings.params.name, sizeof(registry->name));
        registry->report = order->reports[order->self_index];
        registry->report.highest_seen_generation =
            bundle_step_highest_generation(&agreement->state);
        memcpy(registry->report.binary_digest, world->registries[i]->status.binary_digest,
               sizeof(registry->report.binary_digest));
        registry->requester_vote_record_id =
            call->node < order->node_count ? order->reports[call->node].vote_record_id : 0;
    }
    int length = bundle_message_encode_state(&state, bytes);
    const int verification_bytes =
        length < 0 || call->body_bytes == 0
            ? 0
            : bundle_message_encode_verifications(&state, bytes + length);
    length = verification_bytes < 0 ? verification_bytes : length + verification_bytes;
    request_transport_send_reply(bundles->requests, call->call_id, length < 0 ? length : 0, bytes,
                                 length < 0 ? 0 : (size_t)length);
}

/*
 * Counts a peer's proposal of a configuration bundle and logs our vote. Repeats are not logged,
 * because the peer retries a refused proposal.
 */
static void log_bundle_offer(struct agreement *agreement, const struct incoming_request *call,
                             const struct bundle_consensus_version *offer, int result,
                             struct monotime now)
{
    const struct world *world = agreement->bundles->world;
    const bool is_accepted =
        result == BUNDLE_CONSENSUS_VOTE_YES || result == BUNDLE_CONSENSUS_VOTE_DUPLICATE;

    agreement->registry->bundle
        .offer_result_counts[result < 0 ? WORLD_BUNDLE_OFFER_FAILED : result]++;
    if (bundle_consensus_is_same_version(&agreement->logged_offer, offer) &&
        agreement->logged_offer_result == result)
        return;
    agreement->logged_offer = *offer;
    agreement->logged_offer_result = result;
    agreement_log(agreement, is_accepted ? LOG_LEVEL_INFO : LOG_LEVEL_WARNING, now,
                  "generation %llu, %.12s, offered by %s for uid %u: %s",
                  (unsigned long long)offer->generation, offer->digest,
                  call->node < world->node_count ? world->nodes[call->node]->settings.name : "?",
                  (unsigned)call->uid,
                  result < 0 ? strerror(-result)
                             : bundle_consensus_vote_text((enum bundle_consensus_vote)result));
}

/*
 * Checks an offered bundle. Returns our vote as an enum bundle_consensus_vote, or a negative errno.
 * `blob` is NULL if allocation failed.
 */
static int validate_bundle_offer(struct agreement *agreement, size_t node,
                                 const struct bundle_message_version *offer,
                                 const struct blob *blob)
{
    const struct bundle_consensus *order = &agreement->state.consensus;
    struct bundle bundle;

    if (!blob)
        return -ENOMEM;
    if (strcmp(blob->digest, offer->version.digest) != 0 ||
        bundle_decode(blob->bytes, blob->length_bytes, &bundle) < 0) {
        agreement->registry->bundle.damaged_counts[WORLD_BUNDLE_DAMAGE_IN_OFFER]++;
        return -EPROTO;
    }
    if (agreement->state.has_save_failed)
        return -EROFS;
    if (strcmp(offer->node_list_digest, agreement->bundles->node_list_digest) != 0)
        return BUNDLE_CONSENSUS_VOTE_NODES_DIFFER;
    if (node >= order->node_count || (order->reports[node].vote_record_id != 0 &&
                                      order->reports[node].vote_record_id != offer->vote_record_id))
        return BUNDLE_CONSENSUS_VOTE_STALE_SENDER;
    return (int)bundle_step_check_offer(&agreement->state, &offer->version);
}

/*
 * Votes on a configuration bundle that a peer proposes. A new vote is sent only after it has been
 * saved to disk.
 */
static int handle_bundle_offer(struct agreement *agreement, const struct incoming_request *call,
                               const struct bundle_message_version *offer, size_t header_bytes,
                               struct monotime now)
{
    struct blob *blob = blob_new(call->body + header_bytes, call->body_bytes - header_bytes);
    const int result = validate_bundle_offer(agreement, call->node, offer, blob);
    const struct bundle_consensus *order = &agreement->state.consensus;
    const bool is_saved = bundle_consensus_is_same_version(
        &order->reports[order->self_index].last_vote, &offer->version);

    log_bundle_offer(agreement, call, &offer->version, result, now);
    if (result == BUNDLE_CONSENSUS_VOTE_YES)
        agreement_vote_for_bundle(agreement, &offer->version, blob);
    blob_unref(blob);
    if (result != BUNDLE_CONSENSUS_VOTE_YES &&
        (result != BUNDLE_CONSENSUS_VOTE_DUPLICATE || is_saved))
        return result;
    if (agreement->offer_request_id != 0)
        request_transport_send_reply(agreement->bundles->requests, agreement->offer_request_id,
                                     -EAGAIN, NULL, 0);
    agreement->offer_request_id = call->call_id;
    agreement->state.pending_offer = offer->version;
    agreement->is_dirty = true;
    return -EINPROGRESS;
}

void bundle_server_reply_to_offer(struct agreement *agreement, struct monotime now)
{
    struct bundle_step_state *state = &agreement->state;
    const struct bundle_consensus_report *saved_report =
        &state->consensus.reports[state->consensus.self_index];
    const int result =
        bundle_consensus_is_same_version(&saved_report->last_vote, &state->pending_offer)
            ? BUNDLE_CONSENSUS_VOTE_YES
        : agreement->disk_error < 0 ? agreement->disk_error
                                    : BUNDLE_CONSENSUS_VOTE_TOO_OLD;

    (void)now;
    request_transport_send_reply(agreement->bundles->requests, agreement->offer_request_id, result,
                                 NULL, 0);
    agreement->offer_request_id = 0;
    state->pending_offer = (struct bundle_consensus_version){.generation = 0};
}

/*
 * Handles a peer's notification that a majority has voted for a version. It is ignored if the peer
 * has a different node list.
 */
static int handle_commit_request(struct agreement *agreement, size_t node,
                                 const struct bundle_message_version *message)
{
    struct bundle_consensus *order = &agreement->state.consensus;

    if (strcmp(message->node_list_digest, agreement->bundles->node_list_digest) != 0)
        return BUNDLE_CONSENSUS_VOTE_NODES_DIFFER;
    if (node < order->node_count &&
        message->version.generation > order->reports[node].current.generation)
        order->reports[node].current = message->version;
    agreement->is_dirty = true;
    return 0;
}

static int handle_fetch_request(const struct agreement *agreement,
                                const struct incoming_request *call,
                                const struct bundle_message_version *message)
{
    const struct blob *blob = agreement_find_bundle(agreement, message->version.digest);

    if (!blob)
        return -ENOENT;
    request_transport_send_reply(agreement->bundles->requests, call->call_id, 0, blob->bytes,
                                 blob->length_bytes);
    return -EINPROGRESS;
}

void bundle_server_handle_request(void *owner, const struct incoming_request *call,
                                  struct monotime now)
{
    struct bundles *bundles = owner;
    struct bundle_message_version message;

    if (call->type == REQUEST_TYPE_BUNDLE_STATE) {
        send_state(bundles, call);
        return;
    }
    const int header_bytes = bundle_message_decode_version(call->body, call->body_bytes, &message);
    struct agreement *agreement =
        header_bytes < 0 ? NULL : agreement_find_by_registry(bundles, message.name);
    int result = header_bytes < 0 ? header_bytes : -EPROTO;
    if (agreement && call->type == REQUEST_TYPE_BUNDLE_OFFER)
        result = handle_bundle_offer(agreement, call, &message, (size_t)header_bytes, now);
    else if (agreement && call->type == REQUEST_TYPE_BUNDLE_COMMIT)
        result = handle_commit_request(agreement, call->node, &message);
    else if (agreement && call->type == REQUEST_TYPE_BUNDLE_FETCH)
        result = handle_fetch_request(agreement, call, &message);
    if (result != -EINPROGRESS)
        request_transport_send_reply(bundles->requests, call->call_id, result, NULL, 0);
}
