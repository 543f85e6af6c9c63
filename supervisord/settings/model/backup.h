/* SPDX-License-Identifier: GPL-2.0-or-later */
/* model/backup - where and when a registry is backed up. */
#ifndef SUPERVISORD_SETTINGS_MODEL_BACKUP_H
#define SUPERVISORD_SETTINGS_MODEL_BACKUP_H

#include <stdint.h>

#include "supervisord/policy/backup/retention.h"

#define SETTINGS_BACKUP_DEFAULT_MAX_LAG_HOURS 48

struct settings_backup {
    char location[256];  /* See tools/backup/location.h; "" if the registry has no backup. */
    int64_t interval_ns; /* 0 means only on command. */
    int64_t schedule_offset_ns;
    struct backup_retention_rules retention;
    int64_t check_period_ns; /* 0 turns the scheduled reads off. */
    /* This is a second site: it copies the newest snapshot at `location` instead of writing one. */
    bool is_followed;
    int64_t max_lag_ns; /* 0 selects SETTINGS_BACKUP_DEFAULT_MAX_LAG_HOURS. */

    /* The source of `setup --restore`, until the cluster takes the backup over; otherwise "". */
    char rebuild_location[256];
    char rebuild_snapshot[32];
    bool is_drill;
};

#endif
