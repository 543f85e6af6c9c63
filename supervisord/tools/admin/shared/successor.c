/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/shared/successor.h"

#include <string.h>

#include <sodium.h>

#include "base/integer.h"
#include "base/macro.h"
#include "supervisord/tools/admin/shared/descent.h"

/* A generation that keeps the proven files also keeps what is known about them. */
#define INHERITED_FLAGS (ADMIN_GENERATION_DISRUPTIVE | ADMIN_GENERATION_FORCED)

static void begin(const struct admin_state *state, uint64_t serial, unsigned flags,
                  const struct admin_snapshot *files, struct admin_generation *ret_generation)
{
    *ret_generation =
        (struct admin_generation){.serial = serial,
                                  .flags = flags,
                                  .origin = settings_get_local_node_name(state->settings),
                                  .failure = "",
                                  .files = *files};
}

static int put_history(const struct admin_state *state, const struct admin_history *history,
                       struct admin_generation *generation, struct err *err)
{
    char bytes[ADMIN_HISTORY_BYTES_MAX];
    const struct admin_file entry = {
        .path = ADMIN_HISTORY_ENTRY, .data = bytes, .length = admin_history_encode(history, bytes)};

    return admin_snapshot_put(&generation->files, state->arena, &entry, err);
}

/* Appends a mark to the history of this node's proven files, after the marks of `other`. */
static int add_mark(const struct admin_state *state, const struct admin_snapshot *other,
                    struct admin_generation *generation, struct err *err)
{
    struct admin_history history, other_history;
    uint64_t id;

    admin_descent_get_history(admin_generation_get_proven(&state->generation), &history);
    if (other) {
        admin_descent_get_history(other, &other_history);
        admin_history_merge(&history, &other_history);
    }
    randombytes_buf(&id, sizeof(id));
    admin_history_append(&history, id);
    return put_history(state, &history, generation, err);
}

int admin_successor_change(const struct admin_state *state, const struct admin_snapshot *files,
                           unsigned flags, struct admin_generation *ret_generation, struct err *err)
{
    const struct admin_generation *base = &state->generation;

    begin(state, base->serial + 1, flags, files, ret_generation);
    if (flags & ADMIN_GENERATION_TRIAL) {
        ret_generation->flags |= base->flags & ADMIN_GENERATION_FORCED;
        ret_generation->fallback = base->files;
    }
    return add_mark(state, NULL, ret_generation, err);
}

void admin_successor_end_trial(const struct admin_state *state,
                               const struct admin_generation *trial, const char *failure,
                               struct admin_generation *ret_generation)
{
    begin(state, trial->serial + 1, failure ? trial->flags & INHERITED_FLAGS : 0,
          failure ? &trial->fallback : &trial->files, ret_generation);
    if (failure)
        ret_generation->failure = failure;
}

void admin_successor_restore(const struct admin_state *state,
                             const struct admin_generation *cluster,
                             struct admin_generation *ret_generation)
{
    const struct admin_generation *own = &state->generation;
    const bool is_trial = own->flags & ADMIN_GENERATION_TRIAL;

    begin(state, MAX(own->serial + is_trial, cluster->serial + 1), own->flags & INHERITED_FLAGS,
          admin_generation_get_proven(own), ret_generation);
    if (is_trial)
        ret_generation->failure = "the cluster has lost its record of the change";
}

int admin_successor_overrule(const struct admin_state *state,
                             const struct admin_generation *cluster,
                             struct admin_generation *ret_generation, struct err *err)
{
    const struct admin_generation *own = &state->generation;

    begin(state, MAX(own->serial, cluster->serial) + 1, 0, admin_generation_get_proven(own),
          ret_generation);
    return add_mark(state, admin_generation_get_proven(cluster), ret_generation, err);
}

/* The sum does not depend on the order of the nodes. */
static uint64_t derive_epoch(uint64_t former_epoch, const struct settings *settings)
{
    uint8_t key[crypto_shorthash_KEYBYTES] = {0}, hash[crypto_shorthash_BYTES];
    uint64_t epoch = 0;

    integer_put_le(key, sizeof(former_epoch), former_epoch);
    for (size_t i = 0; i < settings->node_count; i++) {
        const char *name = settings->nodes[i].name;

        crypto_shorthash(hash, (const uint8_t *)name, strlen(name), key);
        epoch += integer_get_le(hash, sizeof(hash));
    }
    return epoch;
}

int admin_successor_force(const struct admin_state *state, const struct settings *settings,
                          struct admin_generation *generation, struct err *err)
{
    struct admin_history history;

    generation->serial += ADMIN_DESCENT_FORCED_SERIAL_STEP;
    generation->flags = ADMIN_GENERATION_FORCED;
    generation->origin = settings_get_local_node_name(settings);
    generation->failure = "";
    admin_descent_get_history(&generation->files, &history);
    history.epoch = derive_epoch(history.epoch, settings);
    return put_history(state, &history, generation, err);
}
