/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/outdated.h"

#define GENERATIONS_PER_CHANGE 2 /* The trial and the final one. */

static bool is_ahead(const struct outdated_inputs *inputs, const struct outdated_node *peer)
{
    if (peer->generation != inputs->self.generation)
        return peer->generation > inputs->self.generation;
    return peer->is_installed && !inputs->self.is_installed && inputs->is_stable;
}

static bool is_recently_confirmed(const struct outdated *outdated, struct monotime now)
{
    return outdated->confirmed_at.ns != 0 &&
           monotime_since(outdated->confirmed_at, now) < OUTDATED_INSTALL_GRACE_NS;
}

/* Each node lacks a majority for a moment while the nodes install a new node list. */
static bool is_cut_off(const struct outdated *outdated, const struct outdated_inputs *inputs,
                       struct monotime now)
{
    return !inputs->has_majority &&
           !(inputs->reaches_majority && is_recently_confirmed(outdated, now));
}

/* A node that was off or cut off for a whole change gets no time to catch up. */
static bool has_missed_change(const struct outdated *outdated, const struct outdated_node *peer)
{
    return outdated->was_cut_off && outdated->installed_generation != 0 &&
           peer->generation >= outdated->installed_generation + GENERATIONS_PER_CHANGE;
}

static void compare_generations(struct outdated *outdated, const struct outdated_inputs *inputs,
                                struct monotime now)
{
    uint32_t ahead_mask = 0;
    size_t ahead_count = 0;

    outdated->was_cut_off |= is_cut_off(outdated, inputs, now);
    for (size_t i = 0; i < inputs->node_count; i++)
        if (is_ahead(inputs, &inputs->peers[i])) {
            ahead_mask |= UINT32_C(1) << i;
            ahead_count++;
            outdated->is_behind |= has_missed_change(outdated, &inputs->peers[i]);
        }
    /* Neither branch of a fork is newer, so only a majority makes this node yield. */
    if (inputs->has_conflict && 2 * ahead_count <= inputs->node_count) {
        outdated->is_behind = false;
        outdated->ahead_mask = 0;
        return;
    }
    if (ahead_mask == 0 && inputs->self.is_installed) {
        outdated->was_current = true;
        if (inputs->has_majority && inputs->reaches_majority)
            outdated->was_cut_off = false;
        outdated->is_behind = false;
        outdated->ahead_mask = 0;
        outdated->installed_generation = inputs->self.generation;
        outdated->confirmed_at = inputs->has_majority ? now : outdated->confirmed_at;
        return;
    }
    if (outdated->ahead_mask == 0)
        outdated->lagging_since = now;
    outdated->ahead_mask |= ahead_mask;
    outdated->is_behind |= ahead_mask != 0 && inputs->has_install_failed && !inputs->is_on_trial;
    outdated->is_behind |= ahead_mask != 0 && monotime_since(outdated->lagging_since, now) >=
                                                  OUTDATED_INSTALL_GRACE_NS;
}

/* The other nodes may be the first to install a change of the key that this node has voted for. */
static bool is_following_trial(const struct outdated *outdated,
                               const struct outdated_inputs *inputs, struct monotime now)
{
    return inputs->is_on_trial && is_recently_confirmed(outdated, now);
}

void outdated_evaluate(struct outdated *outdated, const struct outdated_inputs *inputs,
                       struct monotime now)
{
    uint32_t key_mask = 0;
    bool is_peer_unchecked = false;

    if (outdated->started_at.ns == 0) {
        outdated->started_at = now;
        outdated->was_cut_off = true;
        outdated->installed_generation = inputs->self.generation;
    }
    compare_generations(outdated, inputs, now);
    for (size_t i = 0; i < inputs->node_count; i++) {
        is_peer_unchecked |= !inputs->peers[i].is_checked;
        if (inputs->peers[i].has_retired_key && !is_following_trial(outdated, inputs, now))
            key_mask |= UINT32_C(1) << i;
    }
    outdated->newer_mask = key_mask | outdated->ahead_mask;
    outdated->is_starting = (is_peer_unchecked || outdated->newer_mask != 0) &&
                            monotime_since(outdated->started_at, now) < OUTDATED_STARTUP_WAIT_NS;
    if (inputs->is_removed)
        outdated->state = OUTDATED_REMOVED;
    else if (key_mask != 0)
        outdated->state = OUTDATED_KEY;
    else
        outdated->state = outdated->is_behind ? OUTDATED_GENERATION : OUTDATED_NO;
}

enum outdated_action outdated_decide(const struct outdated *outdated, uint32_t serving_mask)
{
    const bool can_newer_node_serve = outdated->newer_mask & serving_mask;

    if (outdated->state == OUTDATED_REMOVED ||
        (outdated->state != OUTDATED_NO && can_newer_node_serve))
        return OUTDATED_YIELD;
    return outdated->is_starting || (can_newer_node_serve && !outdated->was_current)
               ? OUTDATED_WAIT
               : OUTDATED_SERVE;
}
