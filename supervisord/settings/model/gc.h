/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * model/gc - when and how garbage is collected in a registry's storage.
 */
#ifndef SUPERVISORD_SETTINGS_MODEL_GC_H
#define SUPERVISORD_SETTINGS_MODEL_GC_H

#include <stddef.h>
#include <stdint.h>

#define SETTINGS_GC_RETENTION_RULES_MAX 64
#define SETTINGS_GC_PATTERN_BYTES       256

/* The tags to keep in some repositories. Patterns are those of fnmatch(3), without flags. */
struct settings_retention_rule {
    char repository_pattern[SETTINGS_GC_PATTERN_BYTES];
    uint32_t keep_last;           /* 0 keeps no tag because of its rank. */
    int64_t keep_younger_than_ns; /* 0 keeps no tag because of its age. */
    char tag_patterns[1024];      /* Consecutive NUL-terminated strings. */
    uint16_t tag_patterns_bytes;
    uint32_t keep_images;
    int64_t untagged_retention_ns; /* 0 leaves untagged manifests to gc.untagged. */
    char selected_tags[1024];      /* Like `tag_patterns`; empty selects all tags. */
    uint16_t selected_tags_bytes;
    char excluded_repositories[1024];
    uint16_t excluded_repositories_bytes;
    char group_separator[2];
};

/* Returns true if the rule keeps tags by their number or age. */
static inline bool settings_retention_rule_has_limit(const struct settings_retention_rule *rule)
{
    return rule->keep_last > 0 || rule->keep_images > 0 || rule->keep_younger_than_ns > 0;
}

struct settings_gc {
    int64_t interval_ns; /* Interval between garbage collections; 0 means only on command. */
    int64_t schedule_offset_ns;
    int64_t daily_at_ns; /* If it is in the file, it supplies the defaults of the two above. */
    int64_t untagged_retention_ns; /* Age at which untagged manifests are deleted; 0 means never. */
    int64_t min_blob_age_ns;
    int64_t keep_deleted_ns; /* The undo period: how long removed images keep their data. */
    int64_t registry_pause_duration_ns;
    int64_t unanswered_request_wait_ns;
    uint32_t max_requests_per_s; /* Storage requests per second; 0 means no limit. */
    /*
     * The operator declares that the storage's object listings are strongly consistent. Garbage
     * collection requires this if it does not recognize the storage product.
     */
    bool has_consistent_listing;
    uint32_t verify_mib_per_s; /* Rate at which `verify` reads blobs; 0 means no limit. */
    struct settings_retention_rule *retention_rules;
    size_t retention_rule_count;
    char keep_file[256]; /* Path of the list of images that must stay, or empty. */
};

#endif
