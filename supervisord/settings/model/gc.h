/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * settings_gc - when and how the garbage in a registry's storage is collected.
 */
#ifndef SUPERVISORD_SETTINGS_MODEL_GC_H
#define SUPERVISORD_SETTINGS_MODEL_GC_H

#include <stdbool.h>
#include <stdint.h>

struct settings_gc {
    int64_t every_ns; /* 0: on command only */
    int64_t offset_ns;
    int64_t untagged_ns; /* 0: manifests stay */
    int64_t grace_ns;
    int64_t closed_ns;
    int64_t settle_ns;
    uint32_t rate;           /* requests a second; 0: no limit */
    bool consistent_listing; /* declared by the operator, for a store that gc does not know */
};

#endif
