/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/bundle/bundle_show.h"

#include <stdio.h>
#include <string.h>

/* Packages are upgraded node by node: that is shown, and changes nothing. */
static void show_binaries(const struct agreement *agreement, struct world_bundle *shown)
{
    const struct bundle_order *order = &agreement->state.order;

    memcpy(shown->binary, agreement->registry->status.binary_digest, sizeof(shown->binary));
    shown->other_binaries = 0;
    for (size_t at = 0; at < order->count; at++) {
        const struct bundle_order_report *report = &order->reports[at];

        if (at == order->self || !report->is_heard || report->binary[0] == '\0' ||
            shown->binary[0] == '\0' || strcmp(report->binary, shown->binary) == 0)
            continue;
        shown->other_binaries++;
        snprintf(shown->other_node, sizeof(shown->other_node), "%s",
                 agreement->bundles->world->nodes[at]->settings.name);
    }
}

bool bundle_show_blank(const struct agreement *agreement, char *words, size_t size_bytes)
{
    const struct bundle_order *order = &agreement->state.order;

    if (bundle_order_has_majority(order) ||
        bundle_order_heard(order) < bundle_order_majority(order->count))
        return false;
    for (size_t at = 0; at < order->count; at++) {
        if (at == order->self || !order->reports[at].is_heard || !order->reports[at].is_blank)
            continue;
        snprintf(words, size_bytes,
                 "%s has no record of its votes and does not count until all nodes are heard: "
                 "see bundle forget, there",
                 agreement->bundles->world->nodes[at]->settings.name);
        return true;
    }
    return false;
}

/* The first reason why something is not as it should be. */
static void show_trouble(const struct agreement *agreement, char *words, size_t size_bytes)
{
    const struct bundles *bundles = agreement->bundles;
    size_t stranger = 0;

    words[0] = '\0';
    while (stranger < agreement->state.order.count && !bundles->peers[stranger].is_stranger)
        stranger++;
    if (agreement->disk_words[0] != '\0')
        snprintf(words, size_bytes, "%s", agreement->disk_words);
    else if (bundles->obstacle)
        snprintf(words, size_bytes, "%s", bundles->obstacle);
    else if (agreement->hold)
        snprintf(words, size_bytes, "%s", agreement->hold);
    else if (stranger < agreement->state.order.count)
        snprintf(words, size_bytes, "%s has another list of nodes, and does not count",
                 bundles->world->nodes[stranger]->settings.name);
    else if (agreement->state.wanted.is_blank)
        snprintf(words, size_bytes,
                 "no record of its votes: it votes when all other nodes have been heard");
    else
        (void)bundle_show_blank(agreement, words, size_bytes);
}

void bundle_show_update(struct agreement *agreement)
{
    const struct bundle_step_state *state = &agreement->state;
    struct world_bundle *shown = &agreement->registry->bundle;

    shown->can_agree = !agreement->bundles->obstacle;
    shown->is_ready = state->is_ready;
    shown->is_confirmed = state->is_confirmed;
    shown->generation = state->in_force.generation;
    memcpy(shown->digest, state->in_force.digest, sizeof(shown->digest));
    memcpy(shown->files, state->wanted.files, sizeof(shown->files));
    shown->differs = shown->digest[0] != '\0' && shown->files[0] != '\0' &&
                     strcmp(shown->digest, shown->files) != 0;
    show_binaries(agreement, shown);
    shown->is_blank = state->wanted.is_blank;
    shown->undecided = bundle_order_undecided(&state->order).generation;
    shown->heard = bundle_order_heard(&state->order);
    shown->nodes = state->order.count;
    shown->strangers = 0;
    for (size_t at = 0; at < state->order.count; at++)
        shown->strangers += agreement->bundles->peers[at].is_stranger;
    shown->trial = state->wanted.trial;
    shown->trial.state = (uint8_t)bundle_trial_state(&state->wanted);
    shown->is_unwritable = agreement->disk_words[0] != '\0';
    show_trouble(agreement, shown->trouble, sizeof(shown->trouble));
}
