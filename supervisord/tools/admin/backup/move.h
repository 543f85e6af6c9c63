/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * move - copies a registry's images to another store, and switches to it.
 *
 * gc is locked in both stores. After the bulk of the copy, three changes follow each other:
 *
 *     old store -> old store, frozen -> (last copy) -> new store, frozen -> new store
 *
 * A failed trial goes back by one step, so the registry never returns to the old store after a push to
 * the new one. Pushes can be allowed again in either frozen state, because its store has all images.
 */
#ifndef SUPERVISORD_ADMIN_BACKUP_MOVE_H
#define SUPERVISORD_ADMIN_BACKUP_MOVE_H

#include "supervisord/tools/admin/change/change.h"

struct admin_move {
    const char *registry_name;
    const char *ca_path; /* The new store's CA, if it is not installed yet; otherwise NULL. */
    void *owner;
    /* Puts the settings of the new store into a change. */
    int (*stage)(void *owner, struct admin_change *change, struct err *err);
    /* Runs after the switch, before the registry restarts to accept pushes. */
    int (*on_switched)(void *owner, struct err *err);
};

/* Can be repeated after an interruption. No change may be open. */
int admin_move_run(struct admin_call *call, const struct admin_move *move, struct err *err);

/* Ends an interrupted move in the store that is configured now. */
int admin_move_end(struct admin_call *call, const char *registry_name, struct err *err);

#endif
