/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * import_judge - what keepalived makes of an instance as a whole: its defaults, and what it forgets
 * where two of its lines contradict each other.
 *
 * Seen with keepalived 2.2.7, whose dump (-d) shows what is in force.
 */
#ifndef SUPERVISORD_IMPORT_RESOLVE_H
#define SUPERVISORD_IMPORT_RESOLVE_H

#include "supervisord/import/rule.h"

/* Complete the virtual router of the instance `node`, and note what is not as it is written. */
void import_resolve_instance(struct import_source *source, struct import_router *router,
                             const struct import_node *node);

/* Note the scripts that keepalived ignores for their weight, once the groups are known. */
void import_resolve_weights(struct import_source *source);

#endif
