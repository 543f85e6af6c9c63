/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/bundle/bundle_answer.h"

#include <errno.h>
#include <string.h>

#include "base/bundle.h"
#include "supervisord/bundle/bundle_message.h"

static void answer_state(const struct bundles *bundles, const struct requests_call *call)
{
    const struct world *world = bundles->world;
    struct bundle_message_state state = {.count = 0};
    uint8_t bytes[BUNDLE_MESSAGE_STATE_BYTES + BUNDLE_MESSAGE_TRIALS_BYTES];

    memcpy(state.nodes, bundles->list, sizeof(state.nodes));
    for (size_t at = 0; at < world->registry_count; at++) {
        const struct agreement *agreement = world->registries[at]->agreement;
        const struct bundle_order *order = &agreement->state.order;
        struct bundle_message_registry *registry = &state.registries[state.count++];

        memcpy(registry->name, world->registries[at]->settings.params.name, sizeof(registry->name));
        registry->report = order->reports[order->self];
        registry->report.known = bundle_step_known(&agreement->state);
        memcpy(registry->report.binary, world->registries[at]->status.binary_digest,
               sizeof(registry->report.binary));
        registry->met = call->node < order->count ? order->reports[call->node].store_id : 0;
    }
    int length = bundle_message_encode_state(&state, bytes);
    const int trials_bytes = length < 0 || call->body_bytes == 0
                                 ? 0
                                 : bundle_message_encode_trials(&state, bytes + length);
    length = trials_bytes < 0 ? trials_bytes : length + trials_bytes;
    requests_answer(bundles->requests, call->call, length < 0 ? length : 0, bytes,
                    length < 0 ? 0 : (size_t)length);
}

/* Each once: an offer that is refused comes again and again. */
static void log_offer(struct agreement *agreement, const struct requests_call *call,
                      const struct bundle_order_version *offered, int result, struct monotime now)
{
    const struct world *world = agreement->bundles->world;
    const bool is_taken = result == BUNDLE_ORDER_YES || result == BUNDLE_ORDER_AGAIN;

    agreement->registry->bundle.offers[result < 0 ? WORLD_BUNDLE_OFFER_FAILED : result]++;
    if (bundle_order_is_same(&agreement->logged_offer, offered) &&
        agreement->logged_result == result)
        return;
    agreement->logged_offer = *offered;
    agreement->logged_result = result;
    agreement_log(agreement, is_taken ? LOG_LEVEL_INFO : LOG_LEVEL_WARNING, now,
                  "generation %llu, %.12s, offered by %s for uid %u: %s",
                  (unsigned long long)offered->generation, offered->digest,
                  call->node < world->node_count ? world->nodes[call->node]->settings.name : "?",
                  (unsigned)call->uid,
                  result < 0 ? strerror(-result)
                             : bundle_order_answer_text((enum bundle_order_answer)result));
}

/* An enum bundle_order_answer or a negative errno. `blob` NULL: no memory. */
static int judge_offer(struct agreement *agreement, size_t node,
                       const struct bundle_message_version *offered, const struct blob *blob)
{
    const struct bundle_order *order = &agreement->state.order;
    struct bundle bundle;

    if (!blob)
        return -ENOMEM;
    if (strcmp(blob->digest, offered->version.digest) != 0 ||
        bundle_decode(blob->bytes, blob->length_bytes, &bundle) < 0) {
        agreement->registry->bundle.damaged[WORLD_BUNDLE_OFFERED]++;
        return -EPROTO;
    }
    if (agreement->state.is_disk_broken)
        return -EROFS;
    if (strcmp(offered->nodes, agreement->bundles->list) != 0)
        return BUNDLE_ORDER_NODES_DIFFER;
    if (node >= order->count ||
        (order->reports[node].store_id != 0 && order->reports[node].store_id != offered->store_id))
        return BUNDLE_ORDER_FORMER;
    return (int)bundle_step_judge(&agreement->state, &offered->version);
}

/* A vote is given only once it is on the disk. */
static int take_offer(struct agreement *agreement, const struct requests_call *call,
                      const struct bundle_message_version *offered, size_t head_bytes,
                      struct monotime now)
{
    struct blob *blob = blob_new(call->body + head_bytes, call->body_bytes - head_bytes);
    const int result = judge_offer(agreement, call->node, offered, blob);
    const struct bundle_order *order = &agreement->state.order;
    const bool is_saved =
        bundle_order_is_same(&order->reports[order->self].acknowledged, &offered->version);

    log_offer(agreement, call, &offered->version, result, now);
    if (result == BUNDLE_ORDER_YES)
        agreement_vote(agreement, &offered->version, blob);
    blob_drop(blob);
    if (result != BUNDLE_ORDER_YES && (result != BUNDLE_ORDER_AGAIN || is_saved))
        return result;
    if (agreement->call != 0)
        requests_answer(agreement->bundles->requests, agreement->call, -EAGAIN, NULL, 0);
    agreement->call = call->call;
    agreement->state.offer = offered->version;
    agreement->is_awake = true;
    return -EINPROGRESS;
}

void bundle_answer_offer(struct agreement *agreement, struct monotime now)
{
    struct bundle_step_state *state = &agreement->state;
    const struct bundle_order_report *own = &state->order.reports[state->order.self];
    const int result = bundle_order_is_same(&own->acknowledged, &state->offer) ? BUNDLE_ORDER_YES
                       : agreement->disk_error < 0 ? agreement->disk_error
                                                   : BUNDLE_ORDER_OLDER;

    (void)now;
    requests_answer(agreement->bundles->requests, agreement->call, result, NULL, 0);
    agreement->call = 0;
    state->offer = (struct bundle_order_version){.generation = 0};
}

/* The sender knows that a majority of the same nodes acknowledged it. */
static int take_commit(struct agreement *agreement, size_t node,
                       const struct bundle_message_version *said)
{
    struct bundle_order *order = &agreement->state.order;

    if (strcmp(said->nodes, agreement->bundles->list) != 0)
        return BUNDLE_ORDER_NODES_DIFFER;
    if (node < order->count && said->version.generation > order->reports[node].current.generation)
        order->reports[node].current = said->version;
    agreement->is_awake = true;
    return 0;
}

static int take_fetch(const struct agreement *agreement, const struct requests_call *call,
                      const struct bundle_message_version *said)
{
    const struct blob *blob = agreement_blob(agreement, said->version.digest);

    if (!blob)
        return -ENOENT;
    requests_answer(agreement->bundles->requests, call->call, 0, blob->bytes, blob->length_bytes);
    return -EINPROGRESS;
}

void bundle_answer_call(void *owner, const struct requests_call *call, struct monotime now)
{
    struct bundles *bundles = owner;
    struct bundle_message_version said;

    if (call->type == REQUESTS_BUNDLE_STATE) {
        answer_state(bundles, call);
        return;
    }
    const int head_bytes = bundle_message_decode_version(call->body, call->body_bytes, &said);
    struct agreement *agreement = head_bytes < 0 ? NULL : agreement_find(bundles, said.name);
    int result = head_bytes < 0 ? head_bytes : -EPROTO;
    if (agreement && call->type == REQUESTS_BUNDLE_OFFER)
        result = take_offer(agreement, call, &said, (size_t)head_bytes, now);
    else if (agreement && call->type == REQUESTS_BUNDLE_COMMIT)
        result = take_commit(agreement, call->node, &said);
    else if (agreement && call->type == REQUESTS_BUNDLE_FETCH)
        result = take_fetch(agreement, call, &said);
    if (result != -EINPROGRESS)
        requests_answer(bundles->requests, call->call, result, NULL, 0);
}
