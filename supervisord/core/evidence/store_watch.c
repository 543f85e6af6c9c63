/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/evidence/store_watch.h"

#include "supervisord/policy/role_store.h"
#include "supervisord/world/ready.h"

#define DOWN_INTERVAL_NS (2 * NS_PER_S)

static bool is_store(const struct probe_state *state)
{
    return state->params.scope == PROBE_SCOPE_SHARED &&
           probe_params_is_storage_probe(&state->params);
}

static int find_keys(void *owner, const char *config, struct s3_config *ret_s3)
{
    return facts_s3(owner, config, ret_s3);
}

void store_watch_open(struct core *core)
{
    probe_set_key_source(core->world.probes,
                         (struct probe_key_source){.owner = &core->facts, .find = find_keys});
}

/*
 * Includes the client probes of the virtual address, so that the other nodes confirm a finding at
 * once.
 */
static bool is_shared(const struct probe_state *state)
{
    return state->params.scope == PROBE_SCOPE_SHARED;
}

void store_watch_probe_now(struct core *core, struct monotime now)
{
    struct probe_set *probes = core->world.probes;

    for (size_t i = 0; i < probe_set_count(probes); i++) {
        const struct probe_state *state = probe_set_state(probes, i);
        if (is_shared(state))
            probe_set_run_now(probes, state->params.name, now);
    }
}

void store_watch_handle_ready(struct core *core, const struct world_registry *registry,
                              struct monotime now)
{
    const struct probe_state *bucket = world_ready_bucket_probe(&core->world, registry);

    if (bucket)
        probe_set_run_now(core->world.probes, bucket->params.name, now);
}

void store_watch_handle_peer_status(struct core *core, const struct peer_status *before,
                                    const struct peer_status *status, struct monotime now)
{
    for (size_t i = 0; i < status->probe_count; i++) {
        const struct peer_status_probe *a = &before->probes[i], *b = &status->probes[i];

        if (i >= before->probe_count || a->name_hash != b->name_hash ||
            (a->health == b->health && (a->failure_age_ns < 0) == (b->failure_age_ns < 0)))
            continue;
        store_watch_probe_now(core, now);
        return;
    }
}

/*
 * Reacts to the first failure or success of a probe that tests a part of the storage or depends on
 * it.
 */
void store_watch_handle_result(struct core *core, const struct probe_state *state,
                               struct monotime now)
{
    if (state->outcome == PROBE_OUTCOME_FAILURE && is_store(state))
        core->store_failed_at = now;
    if (state->outcome == PROBE_OUTCOME_UNKNOWN || state->streak != 1 || is_store(state))
        return;
    if (probe_params_is_storage_probe(&state->params) || state->params.depends[0] != '\0')
        store_watch_probe_now(core, now);
}

/* A failing bucket is probed more often, so that the affected registries recover promptly. */
static bool is_due(const struct probe_state *state, struct monotime now)
{
    return state->health == PROBE_DOWN && state->params.type == PROBE_TYPE_S3 &&
           monotime_since(state->started_at, now) >= DOWN_INTERVAL_NS;
}

bool store_watch_peer_needs_proof(const struct world *world, const struct probe_state *state,
                                  struct monotime now)
{
    bool needs_probe = false;

    for (size_t i = 0; i < world->node_count && state->health == PROBE_UP; i++) {
        const struct world_node *node = world->nodes[i];
        const struct peer_status_probe *theirs =
            node->self || !world_node_is_fresh(node, now)
                ? NULL
                : peer_status_probe(&node->status, state->params.name);

        if (!theirs || theirs->failure_age_ns < 0)
            continue;
        const struct monotime proof =
            monotime_add(node->status_at, ROLE_STATUS_DELAY_NS - theirs->failure_age_ns);
        needs_probe |= monotime_since(proof, now) > 0 && state->success_started_at.ns <= proof.ns;
    }
    return needs_probe;
}

void store_watch_tick(struct core *core, struct monotime now)
{
    struct probe_set *probes = core->world.probes;

    for (size_t i = 0; i < probe_set_count(probes); i++) {
        const struct probe_state *state = probe_set_state(probes, i);
        const bool contradicts =
            (state->health == PROBE_UP && state->streak_outcome == PROBE_OUTCOME_FAILURE) ||
            (state->health == PROBE_DOWN && state->streak_outcome == PROBE_OUTCOME_SUCCESS);

        const bool needs_probe =
            contradicts || store_watch_peer_needs_proof(&core->world, state, now);

        if ((is_shared(state) && needs_probe) || (is_store(state) && is_due(state, now)))
            probe_set_run_now(probes, state->params.name, now);
    }
}
