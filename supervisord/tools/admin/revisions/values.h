/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * values - a configuration as a flat list of keys and values, without its secrets.
 *
 * Pure: no I/O, clock or global state.
 *
 * Keys look like "policy.forget", "registries[NAME].gc.every" and "config.yml[NAME].log.level". A
 * value is one line in the syntax of its file. An element such as "registries[NAME]" has an entry of
 * its own before its keys. Every other file has its path as the key, and a withheld value.
 */
#ifndef SUPERVISORD_ADMIN_REVISIONS_VALUES_H
#define SUPERVISORD_ADMIN_REVISIONS_VALUES_H

#include <stddef.h>

#define ADMIN_VALUES_KEY_BYTES       512
#define ADMIN_VALUES_YAML_LIST       "config.yml"
#define ADMIN_VALUES_ELEMENT         "{ ... }"
#define ADMIN_VALUES_WITHHELD_PREFIX "#" /* Followed by a checksum. */

/* Alternating keys and values, each with a final NUL. Any bytes are valid. */
struct admin_values {
    const char *bytes;
    size_t length;
};

struct admin_values_entry {
    const char *key, *value;
    size_t end;
};

/* Advances `entry`, which is initially all zero. Returns false at the end. */
bool admin_values_next(struct admin_values values, struct admin_values_entry *entry);

#define ADMIN_VALUES_FOR_EACH(entry, values)                                                       \
    for (struct admin_values_entry entry = {.end = 0}; admin_values_next(values, &(entry));)

const char *admin_values_find(struct admin_values values, const char *key); /* NULL if unset. */
bool admin_values_is_withheld(const char *value);                           /* Accepts NULL. */

struct admin_values_difference {
    const char *key;
    const char *from, *to; /* NULL if the key is unset. */
    struct admin_values_entry from_cursor, to_cursor;
};

/* Like admin_values_next(). The removed keys come first. */
bool admin_values_next_difference(struct admin_values from, struct admin_values to,
                                  struct admin_values_difference *difference);

#define ADMIN_VALUES_FOR_EACH_DIFFERENCE(difference, from, to)                                     \
    for (struct admin_values_difference difference = {.key = NULL};                                \
         admin_values_next_difference(from, to, &(difference));)

#endif
