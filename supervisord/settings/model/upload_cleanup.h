/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * upload_cleanup - selects the buckets of a created Garage in which old unfinished writes are aborted.
 *
 * Pure: no I/O, clock or global state. A cancelled CopyObject, or a PUT on a server that crashes,
 * leaves a version that keeps its blocks. No S3 listing shows it, so only the admin API can abort it.
 *
 * In Garage's tables, "aborted" replaces "complete". A server that has missed the end of a write would
 * therefore destroy the object, and all servers must have caught up first. For that reason a lifecycle
 * rule is no alternative: a returning server applies it to its own rows as soon as it starts.
 */
#ifndef SUPERVISORD_SETTINGS_MODEL_UPLOAD_CLEANUP_H
#define SUPERVISORD_SETTINGS_MODEL_UPLOAD_CLEANUP_H

#include <stddef.h>

#include "base/monotime.h"

#define UPLOAD_CLEANUP_BUCKETS_MAX  16
#define UPLOAD_CLEANUP_BUCKET_BYTES 64

struct upload_cleanup_registry {
    char bucket[UPLOAD_CLEANUP_BUCKET_BYTES];
    bool is_on_created_garage;
    bool is_purged; /* The registry or a scheduled collection removes its abandoned uploads. */
    int64_t max_age_ns;
};

struct upload_cleanup_bucket {
    char name[UPLOAD_CLEANUP_BUCKET_BYTES];
    uint16_t max_age_h; /* Garage's arithmetic would wrap around for a time before 1970. */
};

struct upload_cleanup_plan {
    uint8_t bucket_count;
    struct upload_cleanup_bucket buckets[UPLOAD_CLEANUP_BUCKETS_MAX];
};

/* If registries share a bucket, the one that keeps its uploads longest decides. */
struct upload_cleanup_plan upload_cleanup_select(const struct upload_cleanup_registry *registries,
                                                 size_t count);

/* Adds a margin, because Garage counts from the start of an upload, and gc from its last part. */
uint32_t upload_cleanup_get_abort_age_s(const struct upload_cleanup_bucket *bucket);

#endif
