/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * descent - decides whether one generation may replace another.
 *
 * Generations are ordered by the histories of their proven files, and only then by their serials.
 */
#ifndef SUPERVISORD_ADMIN_SHARED_DESCENT_H
#define SUPERVISORD_ADMIN_SHARED_DESCENT_H

#include "supervisord/tools/admin/shared/generation.h"
#include "supervisord/tools/admin/shared/history.h"

/* A forced removal skips this many serials, so that older releases take it for the newer state. */
#define ADMIN_DESCENT_FORCED_SERIAL_STEP 1000

/* Files without the entry have an empty history. */
void admin_descent_get_history(const struct admin_snapshot *files,
                               struct admin_history *ret_history);
struct admin_history_mark admin_descent_get_mark(const struct admin_snapshot *files);

/* How the generation that this node's reghad holds relates to the installed one. */
enum admin_history_relation admin_descent_compare(const struct admin_generation *own,
                                                  const struct admin_generation *cluster);

/*
 * The same for the generation in a join ticket. Only a ticket that is older in the same epoch, as
 * when a join is repeated, leaves the node's files in place.
 */
enum admin_history_relation admin_descent_compare_ticket(const struct admin_generation *own,
                                                         const struct admin_generation *ticket);

#endif
