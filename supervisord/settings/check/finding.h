/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * check/finding - the list in which the validation of regha.conf collects errors and warnings.
 */
#ifndef SUPERVISORD_SETTINGS_CHECK_FINDING_H
#define SUPERVISORD_SETTINGS_CHECK_FINDING_H

#include "supervisord/settings/model/model.h"

#define REFUSED(name, message) SETTINGS_FAULT_##name,
#define WARNED(name, message)  SETTINGS_FAULT_##name,
enum settings_fault {
#include "supervisord/settings/check/faults.h"
    SETTINGS_FAULT_NONE, /* No fault; also the number of faults. */
};
#undef REFUSED
#undef WARNED

struct settings_finding {
    enum settings_fault fault;
    const void *field;       /* The invalid field, inside the settings. */
    const void *other_field; /* The settings field that `field` was compared with, or NULL. */
};

/*
 * State of a validation run with the findings so far. `count` may exceed `capacity`; the excess
 * findings are not stored.
 */
struct settings_checker {
    const struct settings *settings;
    struct settings_finding *findings;
    size_t capacity;
    size_t count;
    /*
     * Bloom filter (with one hash function) of the VIPs seen so far; speeds up the search for
     * duplicates.
     */
    uint8_t seen_vips_bloom_filter[1 << 15];
};

static inline void settings_check_add_finding(struct settings_checker *checker,
                                              enum settings_fault fault, const void *field,
                                              const void *other_field)
{
    if (checker->count < checker->capacity)
        checker->findings[checker->count] = (struct settings_finding){fault, field, other_field};
    checker->count++;
}

#endif
