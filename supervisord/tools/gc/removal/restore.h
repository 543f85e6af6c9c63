/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * restore - writes the deleted keys that a concurrent push needs back into the storage.
 */
#ifndef SUPERVISORD_GC_REMOVAL_RESTORE_H
#define SUPERVISORD_GC_REMOVAL_RESTORE_H

#include "supervisord/tools/gc/state.h"

/*
 * Revives entries by what the graph shows, and restores them, until nothing is left to restore.
 * Returns 0, or a negative errno with a message.
 */
int gc_restore_revived_keys(struct gc_run *gc_run, struct gc_entry *entries);

#endif
