/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * syntax/value_origin - records where each value in the settings comes from: a line in a file, a
 * fixed default, or a default computed from other values.
 *
 * An origin is looked up by the address of the value, which works because settings never move in
 * memory. Origins give errors their location and appear in the configuration dump. All memory
 * belongs to the arena.
 */
#ifndef SUPERVISORD_SETTINGS_SYNTAX_VALUE_ORIGIN_H
#define SUPERVISORD_SETTINGS_SYNTAX_VALUE_ORIGIN_H

#include "base/arena.h"
#include "supervisord/settings/syntax/config_key.h"

/*
 * Distinguishes origins at the same address: a list, its first element and that element's first
 * field can all share one address.
 */
enum value_origin_kind {
    VALUE_ORIGIN_OF_FIELD,        /* A single value, or a list as a whole. */
    VALUE_ORIGIN_OF_LIST_ELEMENT, /* One element of a list. */
    VALUE_ORIGIN_OF_GROUP,
};

enum value_origin_source {
    VALUE_ORIGIN_CONFIG_FILE,
    VALUE_ORIGIN_FIXED_DEFAULT,
    VALUE_ORIGIN_COMPUTED_DEFAULT,
};

struct value_origin {
    const void *field;
    enum value_origin_kind kind;
    enum value_origin_source source;
    const struct config_key *key;
    const char *path; /* Key path, such as "virtual_routers[0].vrid". */
    /* File that sets the value. For a default, the file that contains the enclosing group. */
    const char *file;
    unsigned line; /* 0 if there is no line. */
    /*
     * What a default was computed from, such as "the position in the list"; NULL for other values.
     */
    const char *computed_from;
};

struct value_origin_table;

/* Returns NULL if out of memory. */
struct value_origin_table *value_origin_table_new(struct arena *arena);

/*
 * Records an origin, replacing any earlier one for the same field. All strings except `file` are
 * copied.
 */
void value_origin_set(struct value_origin_table *origins, const struct value_origin *origin);

/* Returns the origin of the value at `field`, or NULL if the value is unset. */
const struct value_origin *value_origin_find(const struct value_origin_table *origins,
                                             const void *field, enum value_origin_kind kind);

/* Returns true if the value is set explicitly in a file. */
bool value_origin_is_set_in_file(const struct value_origin_table *origins, const void *field);

/* Returns true if an allocation failed, so that some origins may be missing. */
bool value_origin_table_is_incomplete(const struct value_origin_table *origins);

#endif
