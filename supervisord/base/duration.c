/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/duration.h"

#include <errno.h>
#include <stdckdint.h>
#include <stddef.h>
#include <string.h>

#include "base/macro.h"
#include "base/text/ascii.h"

/*
 * Duration units, largest first. The last one is 1 ns, so every duration is a whole number of some
 * unit.
 */
static const struct unit {
    const char *name;
    int64_t length_ns;
} units[] = {
    {"w", INT64_C(604800000000000)}, {"d", INT64_C(86400000000000)},
    {"h", INT64_C(3600000000000)},   {"m", INT64_C(60000000000)},
    {"s", INT64_C(1000000000)},      {"ms", INT64_C(1000000)},
    {"us", INT64_C(1000)},           {"ns", INT64_C(1)},
};

#define UNIT_COUNT                ARRAY_SIZE(units)
#define LONGEST_FORMATTED_UNIT_NS INT64_C(3600000000000)

static const struct unit *find_unit(const char *name)
{
    for (size_t i = 0; i < UNIT_COUNT; i++)
        if (strcmp(name, units[i].name) == 0)
            return &units[i];
    return NULL;
}

int duration_parse(const char *text, int64_t *ret_ns)
{
    const char *cursor = text;
    int64_t duration_ns = 0;

    for (; ascii_is_digit(*cursor); cursor++)
        if (ckd_mul(&duration_ns, duration_ns, 10) ||
            ckd_add(&duration_ns, duration_ns, *cursor - '0'))
            return -ERANGE;

    const struct unit *unit = find_unit(cursor);
    if (cursor == text || !unit)
        return -EINVAL;
    if (ckd_mul(&duration_ns, duration_ns, unit->length_ns))
        return -ERANGE;
    *ret_ns = duration_ns;
    return 0;
}

struct duration duration_from_ns(int64_t duration_ns)
{
    size_t i = 0;

    while (units[i].length_ns > LONGEST_FORMATTED_UNIT_NS || duration_ns % units[i].length_ns != 0)
        i++;
    return (struct duration){duration_ns / units[i].length_ns, units[i].name};
}
