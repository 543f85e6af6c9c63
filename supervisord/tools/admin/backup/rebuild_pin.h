/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * rebuild_pin - how long `reghactl restore` keeps to backup.rebuild_snapshot.
 *
 * A snapshot that setup has chosen by default applies only until it is restored, so that a spare cluster can
 * be refreshed. Only setup's node knows that. Without its files, the key always applies, as in 0.4.0.
 */
#ifndef SUPERVISORD_ADMIN_BACKUP_REBUILD_PIN_H
#define SUPERVISORD_ADMIN_BACKUP_REBUILD_PIN_H

#include "base/err.h"

struct admin_rebuild_pin {
    char snapshot[64]; /* "" unless setup has chosen one by default. */
    bool is_released;
};

struct admin_rebuild_pin admin_rebuild_pin_read(void);
int admin_rebuild_pin_write(const char *snapshot, bool is_released, struct err *err);

/* Call after a complete restore of `snapshot`. */
int admin_rebuild_pin_release(const char *snapshot, struct err *err);
bool admin_rebuild_pin_is_released(const char *snapshot);

#endif
