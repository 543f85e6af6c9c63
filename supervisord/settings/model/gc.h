/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * model/gc - when and how garbage is collected in a registry's storage.
 */
#ifndef SUPERVISORD_SETTINGS_MODEL_GC_H
#define SUPERVISORD_SETTINGS_MODEL_GC_H

#include <stdbool.h>
#include <stdint.h>

struct settings_gc {
    int64_t interval_ns; /* Interval between garbage collections; 0 means only on command. */
    int64_t schedule_offset_ns;
    int64_t untagged_retention_ns; /* Age at which untagged manifests are deleted; 0 means never. */
    int64_t min_blob_age_ns;
    int64_t registry_pause_duration_ns;
    int64_t unanswered_request_wait_ns;
    uint32_t max_requests_per_s; /* Storage requests per second; 0 means no limit. */
    /*
     * The operator declares that the storage's object listings are strongly consistent. Garbage
     * collection requires this if it does not recognize the storage product.
     */
    bool has_consistent_listing;
};

#endif
