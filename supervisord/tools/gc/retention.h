/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * retention - decides which tags have expired, and which manifests are released with them.
 *
 * Tags expire only once, after the first scan; a review can only keep more.
 *
 * The file regha/gc-retention in the storage has lines "HEX TIME", with 19 digits of nanoseconds by
 * the storage's clock:
 *
 * - Most name a released manifest and its last write. They let the next run finish the work if this
 *   one ends between removing a tag and deleting all of its image.
 * - If HEX is zero, the timestamps of the manifests written up to TIME are trusted.
 * - If TIME is zero, HEX is the hash of rules that the operator has confirmed: of one repository's
 *   rules, or of the whole list, which also covers the repositories that are created later.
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
    int64_t trusted_until_ns;
    uint64_t rule_list_hash;
    bool is_rule_list_confirmed;
};

/* `owner` is a struct gc_retention. */
int gc_retention_parse_file(void *owner, const char *bytes, size_t length);

/*
 * Reads gc.keep_file and what earlier runs have recorded. Call after the first scan, before
 * gc_plan_find_garbage().
 */
int gc_retention_load(struct gc_retention *retention);

/*
 * Sets `is_expired` of each tag that is older than gc.grace and is a leftover or kept by no rule. A
 * job that deletes on request has set it already. Fails if the removal needs a confirmation. Call
 * once, after gc_plan_find_garbage().
 */
int gc_retention_expire_tags(struct gc_retention *retention);

/*
 * Writes what later runs need. Call before the first deletion, with the result of a preview by
 * gc_plan_find_garbage().
 */
int gc_retention_save(const struct gc_retention *retention);

/*
 * Keeps the expired tags that are now among the newest, because clients have deleted newer ones.
 * Call after a rescan that has listed the tags of their repositories.
 */
int gc_retention_review(struct gc_retention *retention);

#endif
