/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * syntax/config_key - table-driven handling of configuration keys. A table row is the single
 * definition of a key.
 *
 * The parser, the checks, the defaults, the dump and the manual all use the same rows. These
 * functions convert between the text in a configuration file and a typed field of the struct that
 * the table describes.
 */
#ifndef SUPERVISORD_SETTINGS_SYNTAX_CONFIG_KEY_H
#define SUPERVISORD_SETTINGS_SYNTAX_CONFIG_KEY_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "base/macro.h"
#include "base/net/address.h"

/* The value type of a configuration key. */

enum config_key_kind {
    CONFIG_KEY_KIND_GROUP,
    CONFIG_KEY_KIND_GROUP_LIST, /* A list of groups, whose structs are allocated in the arena. */
    CONFIG_KEY_KIND_BOOL,
    CONFIG_KEY_KIND_INT,
    CONFIG_KEY_KIND_DURATION, /* For example "100ms". */
    CONFIG_KEY_KIND_TEXT,
    CONFIG_KEY_KIND_NAME, /* A string that needs no escaping in logs, labels and file names. */
    CONFIG_KEY_KIND_PATH, /* An absolute path. */
    CONFIG_KEY_KIND_HOST_ADDRESS, /* An address without a prefix length: "10.0.0.11". */
    CONFIG_KEY_KIND_CIDR_ADDRESS, /* An address with an optional prefix length: "10.0.0.100/24". */
    CONFIG_KEY_KIND_ENUM,
    CONFIG_KEY_KIND_INTEGER_RANGE, /* "200-299" or 401, stored as two uint16_t. */
    CONFIG_KEY_KIND_REGEX,         /* An extended regular expression. */
    CONFIG_KEY_KIND_COUNT,
};

/* How many values a key takes, and how they are stored. */
enum config_key_arity {
    CONFIG_KEY_ARITY_SINGLE_VALUE,
    /* An array of elements of element_bytes each; the field at count_offset holds their number. */
    CONFIG_KEY_ARITY_ARRAY,
    /* Consecutive NUL-terminated strings; the field at count_offset holds the bytes used. */
    CONFIG_KEY_ARITY_PACKED_STRINGS,
};

struct config_key {
    const char *name; /* NULL terminates a table. */
    enum config_key_kind kind;
    enum config_key_arity arity;
    size_t offset;
    size_t size_bytes; /* Size of the field; for a list of groups, the size of a pointer. */
    size_t count_offset;
    size_t count_field_bytes;
    size_t element_bytes;
    /* Table of the member keys, for a group or a list of groups. */
    const struct config_key *members;
    const char *const *choices; /* Value names for BOOL and ENUM, indexed from min to max. */
    /* Allowed range: in nanoseconds for a duration, in characters for a string. */
    int64_t min, max;
    size_t min_elements, max_elements;
    /* If set, replaces the description of the allowed values that follows from `kind`. */
    const char *allowed_description;
    /* String lists: a single value may be written without brackets. */
    bool allows_value_without_brackets;
    /* For CONFIG_KEY_KIND_GROUP_LIST: extra list capacity for elements that regha generates. */
    size_t extra_list_capacity;
    const char *default_text;        /* Default value in configuration syntax, or NULL. */
    const char *default_description; /* Description of the default, if it is not a fixed value. */
    /*
     * If set, a list element may also be written as a group with these keys; see struct
     * config_path_list_entry.
     */
    const struct config_key *element_group_keys;
    /*
     * Name of the list (such as "local_files") that receives the elements marked with `local =
     * true`.
     */
    const char *node_local_list_key;
    bool is_secret;     /* The value is never printed. */
    bool omit_if_unset; /* The configuration dump omits the key if it is not set. */
    const char *help;
};

extern const char *const config_key_bool_names[]; /* The strings "false" and "true". */

#define CONFIG_KEY_PATH_ENTRY_BYTES 256

/* An element of a path list that is written as a group: { path = "..."; local = true; }. */
struct config_path_list_entry {
    char path[CONFIG_KEY_PATH_ENTRY_BYTES];
    bool is_node_local;
};

/*
 * Macros that initialize the members of a struct config_key. The compiler checks that the field's
 * type matches the key's kind; an enum without negative values counts as unsigned. `field` may be
 * nested, as in params.vrid.
 */
#define CONFIG_KEY_STRUCT_MEMBER(struct_tag, field) ((struct struct_tag *)0)->field
#define CONFIG_KEY_INTEGER_FIELD(struct_tag, field)                                                \
    .offset = _Generic(CONFIG_KEY_STRUCT_MEMBER(struct_tag, field), int                            \
                       : offsetof(struct struct_tag, field), uint8_t                               \
                       : offsetof(struct struct_tag, field), uint16_t                              \
                       : offsetof(struct struct_tag, field), unsigned                              \
                       : offsetof(struct struct_tag, field)),                                      \
    .size_bytes = sizeof(CONFIG_KEY_STRUCT_MEMBER(struct_tag, field))
#define CONFIG_KEY_TYPE_CHECKED_FIELD(struct_tag, field, type)                                     \
    .offset = _Generic(CONFIG_KEY_STRUCT_MEMBER(struct_tag, field), type                           \
                       : offsetof(struct struct_tag, field)),                                      \
    .size_bytes = sizeof(CONFIG_KEY_STRUCT_MEMBER(struct_tag, field))
#define CONFIG_KEY_LIST_COUNT_FIELD(struct_tag, count_field)                                       \
    .count_offset = offsetof(struct struct_tag, count_field),                                      \
    .count_field_bytes = sizeof(CONFIG_KEY_STRUCT_MEMBER(struct_tag, count_field))

#define CONFIG_KEY_INT(struct_tag, field)                                                          \
    .kind = CONFIG_KEY_KIND_INT, CONFIG_KEY_INTEGER_FIELD(struct_tag, field)
#define CONFIG_KEY_ENUM(struct_tag, field)                                                         \
    .kind = CONFIG_KEY_KIND_ENUM, CONFIG_KEY_INTEGER_FIELD(struct_tag, field)
#define CONFIG_KEY_DURATION(struct_tag, field)                                                     \
    .kind = CONFIG_KEY_KIND_DURATION, CONFIG_KEY_TYPE_CHECKED_FIELD(struct_tag, field, int64_t)
#define CONFIG_KEY_BOOL(struct_tag, field)                                                         \
    .kind = CONFIG_KEY_KIND_BOOL, CONFIG_KEY_TYPE_CHECKED_FIELD(struct_tag, field, bool),          \
    .choices = config_key_bool_names, .max = 1
/*
 * A string with a minimum and maximum length. The shorthands below allow as many characters as fit
 * into the field.
 */
#define CONFIG_KEY_BOUNDED_STRING(config_key_kind, struct_tag, field, min_value, max_value)        \
    .kind = (config_key_kind), CONFIG_KEY_TYPE_CHECKED_FIELD(struct_tag, field, char *),           \
    .min = (min_value), .max = (max_value)
#define CONFIG_KEY_MAX_LENGTH(struct_tag, field)                                                   \
    (int64_t)(sizeof(CONFIG_KEY_STRUCT_MEMBER(struct_tag, field)) - 1)
#define CONFIG_KEY_TEXT(struct_tag, field)                                                         \
    CONFIG_KEY_BOUNDED_STRING(CONFIG_KEY_KIND_TEXT, struct_tag, field, 1,                          \
                              CONFIG_KEY_MAX_LENGTH(struct_tag, field))
#define CONFIG_KEY_NAME(struct_tag, field)                                                         \
    CONFIG_KEY_BOUNDED_STRING(CONFIG_KEY_KIND_NAME, struct_tag, field, 1,                          \
                              CONFIG_KEY_MAX_LENGTH(struct_tag, field))
#define CONFIG_KEY_PATH(struct_tag, field)                                                         \
    CONFIG_KEY_BOUNDED_STRING(CONFIG_KEY_KIND_PATH, struct_tag, field, 2,                          \
                              CONFIG_KEY_MAX_LENGTH(struct_tag, field))
#define CONFIG_KEY_REGEX(struct_tag, field)                                                        \
    CONFIG_KEY_BOUNDED_STRING(CONFIG_KEY_KIND_REGEX, struct_tag, field, 1,                         \
                              CONFIG_KEY_MAX_LENGTH(struct_tag, field))
#define CONFIG_KEY_HOST_ADDRESS(struct_tag, field)                                                 \
    .kind = CONFIG_KEY_KIND_HOST_ADDRESS,                                                          \
    CONFIG_KEY_TYPE_CHECKED_FIELD(struct_tag, field, struct address)
#define CONFIG_KEY_GROUP(struct_tag, field, type, keys)                                            \
    .kind = CONFIG_KEY_KIND_GROUP, CONFIG_KEY_TYPE_CHECKED_FIELD(struct_tag, field, struct type),  \
    .members = (keys)
/* A configuration group whose values are stored directly in the parent's struct. */
#define CONFIG_KEY_INLINE_GROUP(keys) .kind = CONFIG_KEY_KIND_GROUP, .members = (keys)
#define CONFIG_KEY_GROUP_LIST(struct_tag, field, count_field, type, keys)                          \
    .kind = CONFIG_KEY_KIND_GROUP_LIST, .arity = CONFIG_KEY_ARITY_ARRAY,                           \
    CONFIG_KEY_TYPE_CHECKED_FIELD(struct_tag, field, struct type *),                               \
    CONFIG_KEY_LIST_COUNT_FIELD(struct_tag, count_field), .element_bytes = sizeof(struct type),    \
    .members = (keys)
/* Lists of strings and addresses. */
#define CONFIG_KEY_ARRAY(config_key_kind, struct_tag, field, count_field)                          \
    .kind = (config_key_kind), .arity = CONFIG_KEY_ARITY_ARRAY,                                    \
    .offset = offsetof(struct struct_tag, field),                                                  \
    .size_bytes = sizeof(CONFIG_KEY_STRUCT_MEMBER(struct_tag, field)),                             \
    CONFIG_KEY_LIST_COUNT_FIELD(struct_tag, count_field),                                          \
    .element_bytes = sizeof(CONFIG_KEY_STRUCT_MEMBER(struct_tag, field)[0])
#define CONFIG_KEY_PACKED_STRINGS(config_key_kind, struct_tag, field, count_field)                 \
    .kind = (config_key_kind), .arity = CONFIG_KEY_ARITY_PACKED_STRINGS,                           \
    CONFIG_KEY_TYPE_CHECKED_FIELD(struct_tag, field, char *),                                      \
    CONFIG_KEY_LIST_COUNT_FIELD(struct_tag, count_field)

#define CONFIG_KEY_CHOICES(names)              .choices = (names), .max = ARRAY_SIZE(names) - 1
#define CONFIG_KEY_RANGE(min_value, max_value) .min = (min_value), .max = (max_value)
#define CONFIG_KEY_LIST_LENGTH(min_value, max_value)                                               \
    .min_elements = (min_value), .max_elements = (max_value)
#define CONFIG_KEY_REQUIRED                         .default_text = NULL
#define CONFIG_KEY_DEFAULT(text)                    .default_text = (text)
#define CONFIG_KEY_DEFAULT_DESCRIPTION(description) .default_description = (description)
#define CONFIG_KEY_OMIT_IF_UNSET                    .omit_if_unset = true
#define CONFIG_KEY_SECRET                           .is_secret = true
#define CONFIG_KEY_ALLOW_GROUP_ELEMENTS(keys, name)                                                \
    .element_group_keys = (keys), .node_local_list_key = (name)
#define CONFIG_KEY_HELP(text) .help = (text)

/* Returns NULL if the table has no key with this name. */
const struct config_key *config_key_find(const struct config_key *keys, const char *name);

/*
 * Writes a suggestion for the unknown configuration key `name`. This is the most similar key in
 * `keys`, or a nearly identical key from any other table below `root`.
 */
void config_key_suggest_similar_name(const struct config_key *keys, const struct config_key *root,
                                     const char *name, FILE *out);

/*
 * Parses `text` into the key's field of `parent_struct`. Returns false, and stores nothing, if the
 * value is invalid.
 */
bool config_key_parse_and_store(const struct config_key *key, const char *text,
                                void *parent_struct);

/*
 * Appends a value to a list. Returns false if the value is invalid. The caller must check
 * max_elements first and, for a list of packed strings, config_key_list_has_space().
 */
bool config_key_list_append(const struct config_key *key, const char *text, void *parent_struct);

/* Returns true if another string of this length fits into a list of packed strings. */
bool config_key_list_has_space(const struct config_key *key, size_t text_bytes,
                               const void *parent_struct);

/* Get and set the number of values in a list, and get the address of one element. */
size_t config_key_list_length(const struct config_key *key, const void *parent_struct);
void config_key_list_set_length(const struct config_key *key, size_t count, void *parent_struct);
const void *config_key_list_element(const struct config_key *key, size_t position,
                                    const void *parent_struct);

/* Writes a value in configuration syntax. `field` points to the field or to a list element. */
void config_key_write_value(const struct config_key *key, const void *field, FILE *out);

/* Writes the allowed values, as in: must be "10ms" to "40950ms". */
void config_key_write_allowed_values(const struct config_key *key, FILE *out);

/* Writes one line for every key in and below `keys`, in the form "path: help; allowed; default". */
void config_key_write_documentation(const struct config_key *keys, const char *prefix, FILE *out);

#endif
