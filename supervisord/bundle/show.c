/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/bundle/show.h"

#include <stdio.h>
#include <string.h>

/*
 * Counts the nodes with a different registry binary. This is only informational, because packages
 * are upgraded node by node.
 */
static void show_binaries(const struct agreement *agreement, struct world_bundle *view)
{
    const struct bundle_order *order = &agreement->state.order;

    memcpy(view->binary_digest, agreement->registry->status.binary_digest,
           sizeof(view->binary_digest));
    view->other_binaries = 0;
    for (size_t i = 0; i < order->count; i++) {
        const struct bundle_order_report *report = &order->reports[i];

        if (i == order->self || !report->is_reachable || report->binary_digest[0] == '\0' ||
            view->binary_digest[0] == '\0' ||
            strcmp(report->binary_digest, view->binary_digest) == 0)
            continue;
        view->other_binaries++;
        snprintf(view->other_node, sizeof(view->other_node), "%s",
                 agreement->bundles->world->nodes[i]->settings.name);
    }
}

bool bundle_show_missing_vote_record(const struct agreement *agreement, char *message,
                                     size_t size_bytes)
{
    const struct bundle_order *order = &agreement->state.order;

    if (bundle_order_has_majority(order) ||
        bundle_order_count_reachable(order) < bundle_order_majority(order->count))
        return false;
    for (size_t i = 0; i < order->count; i++) {
        if (i == order->self || !order->reports[i].is_reachable ||
            !order->reports[i].lacks_vote_record)
            continue;
        snprintf(message, size_bytes,
                 "%s has no record of its votes and does not count until all nodes are heard: "
                 "see bundle forget, there",
                 agreement->bundles->world->nodes[i]->settings.name);
        return true;
    }
    return false;
}

/* Describes the first problem with the agreement, if there is any. */
static void show_issue(const struct agreement *agreement, char *message, size_t size_bytes)
{
    const struct bundles *bundles = agreement->bundles;
    size_t mismatched = 0;

    message[0] = '\0';
    while (mismatched < agreement->state.order.count &&
           !bundles->peers[mismatched].node_list_differs)
        mismatched++;
    if (agreement->disk_message[0] != '\0')
        snprintf(message, size_bytes, "%s", agreement->disk_message);
    else if (bundles->blocked_reason)
        snprintf(message, size_bytes, "%s", bundles->blocked_reason);
    else if (agreement->delay_reason)
        snprintf(message, size_bytes, "%s", agreement->delay_reason);
    else if (mismatched < agreement->state.order.count)
        snprintf(message, size_bytes, "%s has another list of nodes, and does not count",
                 bundles->world->nodes[mismatched]->settings.name);
    else if (agreement->state.own_report.lacks_vote_record)
        snprintf(message, size_bytes,
                 "no record of its votes: it votes when all other nodes have been heard");
    else
        (void)bundle_show_missing_vote_record(agreement, message, size_bytes);
}

void bundle_show_update(struct agreement *agreement)
{
    const struct bundle_step_state *state = &agreement->state;
    struct world_bundle *view = &agreement->registry->bundle;

    view->can_agree = !agreement->bundles->blocked_reason;
    view->is_ready = state->is_ready;
    view->is_confirmed = state->is_confirmed;
    view->generation = state->active.generation;
    memcpy(view->digest, state->active.digest, sizeof(view->digest));
    memcpy(view->files_digest, state->own_report.files_digest, sizeof(view->files_digest));
    view->differs = view->digest[0] != '\0' && view->files_digest[0] != '\0' &&
                    strcmp(view->digest, view->files_digest) != 0;
    show_binaries(agreement, view);
    view->lacks_vote_record = state->own_report.lacks_vote_record;
    view->undecided = bundle_order_undecided(&state->order).generation;
    view->reachable = bundle_order_count_reachable(&state->order);
    view->nodes = state->order.count;
    view->mismatched_nodes = 0;
    for (size_t i = 0; i < state->order.count; i++)
        view->mismatched_nodes += agreement->bundles->peers[i].node_list_differs;
    view->trial = state->own_report.trial;
    view->trial.state = (uint8_t)bundle_trial_state(&state->own_report);
    view->is_unwritable = agreement->disk_message[0] != '\0';
    show_issue(agreement, view->issue, sizeof(view->issue));
}
