/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * retention - decides which tags have expired under the retention rules.
 *
 * A tag's age is the time of its last push. Tags expire only once, after the first scan; a review can
 * only keep more. An expired tag protects its image like any other until a pause has removed it.
 *
 * The file regha/gc-retention in the storage has lines "HEX TIME", with 19 digits of nanoseconds by
 * the storage's clock. Each names a released manifest and its last write. It lets the next run
 * finish the work if this one ends between removing a tag and deleting its manifest. The line whose
 * HEX is all zeros holds the time up to which the operator has confirmed the tags' timestamps.
 *
 * Functions return 0, or a negative errno with a message in `store->err`.
 */
#ifndef SUPERVISORD_GC_RETENTION_H
#define SUPERVISORD_GC_RETENTION_H

#include "supervisord/tools/gc/tag_record.h"

/* To initialize it, zero it and set the first four members. */
struct gc_retention {
    struct gc_mark_state *mark;
    const struct gc_job *job;
    struct gc_report *report;
    int64_t now_ns; /* Start of the run, by the storage's clock. */
    struct gc_tag_record record;
    int64_t confirmed_until_ns;
    bool has_reset_timestamps; /* A copy seems to have reset the timestamp of an expired tag. */
};

void gc_retention_parse_file(struct gc_retention *retention, const char *bytes, size_t length);

/* Reads what earlier runs have recorded. Call after the first scan, before gc_plan_find_garbage(). */
int gc_retention_load(struct gc_retention *retention);

/*
 * Sets `is_expired` of each tag that is older than gc.grace and that no rule keeps. A job that
 * deletes on request has set it already. Fails if the removal needs a confirmation. Call once, after
 * gc_plan_find_garbage().
 */
int gc_retention_expire_tags(struct gc_retention *retention);

/*
 * Writes what later runs need. Call before the first deletion, with the result of a preview by
 * gc_plan_find_garbage().
 */
int gc_retention_save(const struct gc_retention *retention);

/*
 * Keeps the expired tags that are now among the newest, because clients have deleted newer ones.
 * Call after each rescan outside a pause.
 */
int gc_retention_review(struct gc_retention *retention);

/* Writes why no rule keeps the tag. */
void gc_retention_explain(const struct settings_gc *settings, const struct gc_tag *tag, char *text,
                          size_t size_bytes);

#endif
