/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * successor - builds the generation that follows another one.
 *
 * The results point into their sources and into the state's arena.
 */
#ifndef SUPERVISORD_ADMIN_SHARED_SUCCESSOR_H
#define SUPERVISORD_ADMIN_SHARED_SUCCESSOR_H

#include "supervisord/tools/admin/shared/state.h"

/* The change to `files`, with a new mark. `flags` determine whether it has a trial. */
int admin_successor_change(const struct admin_state *state, const struct admin_snapshot *files,
                           unsigned flags, struct admin_generation *ret_generation,
                           struct err *err);

/* The end of `trial`: with its new files if `failure` is NULL, and otherwise with the former. */
void admin_successor_end_trial(const struct admin_state *state,
                               const struct admin_generation *trial, const char *failure,
                               struct admin_generation *ret_generation);

/* This node's proven files, in place of the older or forged generation `cluster`. */
void admin_successor_restore(const struct admin_state *state,
                             const struct admin_generation *cluster,
                             struct admin_generation *ret_generation);

/* This node's proven files, as a descendant of both this node's and the cluster's changes. */
int admin_successor_overrule(const struct admin_state *state,
                             const struct admin_generation *cluster,
                             struct admin_generation *ret_generation, struct err *err);

/*
 * Turns `generation`, which has the new files and the serial of their base, into a forced one. All
 * survivors that force the node list of `settings` get the same new epoch, in which the longest
 * history wins.
 */
int admin_successor_force(const struct admin_state *state, const struct settings *settings,
                          struct admin_generation *generation, struct err *err);

#endif
