/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * backup_report - the file in which regha-admin leaves the result of a registry's backup for reghad.
 *
 * The file is on tmpfs, so the functions do not block.
 */
#ifndef SUPERVISORD_SETTINGS_BACKUP_REPORT_H
#define SUPERVISORD_SETTINGS_BACKUP_REPORT_H

#include <stdint.h>

#include "base/err.h"
#include "supervisord/policy/backup/review.h"

/* What the last run has found in the backup. */
struct backup_findings {
    bool is_misdated;      /* The name of the newest snapshot is in the future. */
    bool needs_other_node; /* This node failed to write a snapshot; another may succeed. */
    bool has_archived_blobs;
    bool is_space_low;       /* The next backups may not fit. */
    int64_t found_wall_ns;   /* The time of these findings. */
    int64_t checked_wall_ns; /* When a check last finished reading all data; 0 if never. */
    int64_t healed_wall_ns;
    int64_t shrunk_wall_ns; /* When a backup last found most images gone; 0 if never. */
    uint32_t damaged_count; /* Of snapshots. */
    char damaged_names[80];
    struct backup_review review;
};

struct backup_report {
    int64_t success_wall_ns; /* Start of the last backup that succeeded; 0 if unknown. */
    int64_t failure_wall_ns; /* End of the last backup, if that failed; otherwise 0. */
    struct err failure;
    bool is_of_second_site;   /* The times are those of a copy from the backup. */
    int64_t followed_wall_ns; /* Time of the snapshot that a second site has copied, or 0. */
    struct backup_findings findings;
};

/* Returns 0 or a negative errno. */
int backup_report_save(const char *registry, const struct backup_report *report);

/* The result is all zero if there is no valid file, or if the site has changed its role since. */
struct backup_report backup_report_load(const char *registry, bool is_second_site);

#endif
