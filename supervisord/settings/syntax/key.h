/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * key - a row in a table of settings, the only place that knows the key.
 *
 * Parser, checks, defaults, dump and manual read the same rows. Text comes in as people write it
 * and leaves as a typed field of the struct that the table describes, and back again.
 */
#ifndef SUPERVISORD_SETTINGS_SYNTAX_KEY_H
#define SUPERVISORD_SETTINGS_SYNTAX_KEY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "base/macro.h"
#include "base/net/address.h"

/*
 * a row of the tables of keys: its name, its kind, its limits, and the field it fills.
 */

enum key_kind {
    KEY_KIND_GROUP,
    KEY_KIND_GROUPS, /* a list of groups; its structs are in the arena */
    KEY_KIND_BOOL,
    KEY_KIND_INT,
    KEY_KIND_DURATION, /* "100ms" */
    KEY_KIND_TEXT,
    KEY_KIND_NAME,    /* a text that may stand in logs, labels and files as it is */
    KEY_KIND_PATH,    /* absolute */
    KEY_KIND_HOST,    /* "10.0.0.11" */
    KEY_KIND_ADDRESS, /* "10.0.0.100" or "10.0.0.100/24" */
    KEY_KIND_ENUM,
    KEY_KIND_RANGE,   /* "200-299" or 401; two uint16_t */
    KEY_KIND_PATTERN, /* an extended regular expression */
    KEY_KIND_COUNT,
};

/* How many values a key takes, and where they lie. */
enum key_arity {
    KEY_ARITY_ONE,
    KEY_ARITY_ARRAY,  /* elements of element_bytes, as many as the counter says */
    KEY_ARITY_PACKED, /* texts one after the other; the counter counts bytes */
};

struct key {
    const char *name; /* NULL ends a table */
    enum key_kind kind;
    enum key_arity arity;
    size_t offset;
    size_t size_bytes; /* of the field; of GROUPS a pointer's */
    size_t count_offset;
    size_t count_bytes;
    size_t element_bytes;
    const struct key *members;  /* of GROUP and GROUPS */
    const char *const *choices; /* of a BOOL or ENUM, from min to max */
    int64_t min, max;           /* in ns, in characters of a text */
    size_t count_min, count_max;
    bool allows_bare_value;       /* a list of texts: one may stand without brackets */
    size_t spare_capacity;        /* room in GROUPS for what is derived */
    const char *default_text;     /* the default as people write it, NULL: none */
    const char *default_rule;     /* what the default is, in words, if it has no text */
    const struct key *group_form; /* a list's element may be such a struct key_form, too */
    const char *local_list_name;  /* the list, beside this one, for elements that are local */
    bool secret;                  /* never written */
    bool quiet;                   /* a dump says nothing of it if it is not set */
    const char *help;
};

/* Reading and writing values by their rows. */

extern const char *const key_bool_names[]; /* "false" and "true" */

#define KEY_PATH_ENTRY_BYTES 256

/* An element of a list of paths as a group; its two keys are named as its members. */
struct key_path_entry {
    char path[KEY_PATH_ENTRY_BYTES];
    bool local;
};

/*
 * The columns of a row. A kind says what type its field has, and the compiler refuses another
 * (to it, an enum without negative values is unsigned). `field` may be a path: params.vrid.
 */
#define KEY_FIELD(owner, field) ((struct owner *)0)->field
#define KEY_INTEGER(owner, field)                                                                  \
    .offset = _Generic(KEY_FIELD(owner, field), int                                                \
                       : offsetof(struct owner, field), uint8_t                                    \
                       : offsetof(struct owner, field), uint16_t                                   \
                       : offsetof(struct owner, field), unsigned                                   \
                       : offsetof(struct owner, field)),                                           \
    .size_bytes = sizeof(KEY_FIELD(owner, field))
#define KEY_TYPED(owner, field, type)                                                              \
    .offset = _Generic(KEY_FIELD(owner, field), type                                               \
                       : offsetof(struct owner, field)),                                           \
    .size_bytes = sizeof(KEY_FIELD(owner, field))
#define KEY_COUNTED(owner, load_counter)                                                           \
    .count_offset = offsetof(struct owner, load_counter),                                          \
    .count_bytes = sizeof(KEY_FIELD(owner, load_counter))

#define KEY_INT(owner, field)      .kind = KEY_KIND_INT, KEY_INTEGER(owner, field)
#define KEY_ENUM(owner, field)     .kind = KEY_KIND_ENUM, KEY_INTEGER(owner, field)
#define KEY_DURATION(owner, field) .kind = KEY_KIND_DURATION, KEY_TYPED(owner, field, int64_t)
#define KEY_BOOL(owner, field)                                                                     \
    .kind = KEY_KIND_BOOL, KEY_TYPED(owner, field, bool), .choices = key_bool_names, .max = 1
/* A text of `least` characters or more; of the usual ones, as many as the field has room for. */
#define KEY_TEXTUAL(key_kind, owner, field, min_value, max_value)                                  \
    .kind = (key_kind), KEY_TYPED(owner, field, char *), .min = (min_value), .max = (max_value)
#define KEY_MAX_LENGTH(owner, field) (int64_t)(sizeof(KEY_FIELD(owner, field)) - 1)
#define KEY_TEXT(owner, field)                                                                     \
    KEY_TEXTUAL(KEY_KIND_TEXT, owner, field, 1, KEY_MAX_LENGTH(owner, field))
#define KEY_NAME(owner, field)                                                                     \
    KEY_TEXTUAL(KEY_KIND_NAME, owner, field, 1, KEY_MAX_LENGTH(owner, field))
#define KEY_PATH(owner, field)                                                                     \
    KEY_TEXTUAL(KEY_KIND_PATH, owner, field, 2, KEY_MAX_LENGTH(owner, field))
#define KEY_PATTERN(owner, field)                                                                  \
    KEY_TEXTUAL(KEY_KIND_PATTERN, owner, field, 1, KEY_MAX_LENGTH(owner, field))
#define KEY_HOST(owner, field) .kind = KEY_KIND_HOST, KEY_TYPED(owner, field, struct address)
#define KEY_GROUP(owner, field, type, keys)                                                        \
    .kind = KEY_KIND_GROUP, KEY_TYPED(owner, field, struct type), .members = (keys)
#define KEY_INLINE(keys) .kind = KEY_KIND_GROUP, .members = (keys) /* fields of the same struct */
#define KEY_GROUPS(owner, field, load_counter, type, keys)                                         \
    .kind = KEY_KIND_GROUPS, .arity = KEY_ARITY_ARRAY, KEY_TYPED(owner, field, struct type *),     \
    KEY_COUNTED(owner, load_counter), .element_bytes = sizeof(struct type), .members = (keys)
/* Lists of texts and addresses. */
#define KEY_ARRAY(key_kind, owner, field, load_counter)                                            \
    .kind = (key_kind), .arity = KEY_ARITY_ARRAY, .offset = offsetof(struct owner, field),         \
    .size_bytes = sizeof(KEY_FIELD(owner, field)), KEY_COUNTED(owner, load_counter),               \
    .element_bytes = sizeof(KEY_FIELD(owner, field)[0])
#define KEY_PACKED(key_kind, owner, field, load_counter)                                           \
    .kind = (key_kind), .arity = KEY_ARITY_PACKED, KEY_TYPED(owner, field, char *),                \
    KEY_COUNTED(owner, load_counter)

#define KEY_CHOICES(names)              .choices = (names), .max = ARRAY_SIZE(names) - 1
#define KEY_RANGE(min_value, max_value) .min = (min_value), .max = (max_value)
#define KEY_COUNT(min_value, max_value) .count_min = (min_value), .count_max = (max_value)
#define KEY_REQUIRED                    .default_text = NULL
#define KEY_DEFAULT(text)               .default_text = (text)
#define KEY_DEFAULT_RULE(description)   .default_rule = (description)
#define KEY_QUIET                       .quiet = true
#define KEY_SECRET                      .secret = true
#define KEY_GROUP_FORM(keys, name)      .group_form = (keys), .local_list_name = (name)
#define KEY_HELP(text)                  .help = (text)

/* NULL if no key of the table has this name. */
const struct key *key_find(const struct key *keys, const char *name);

/*
 * Write which key was most likely meant by `name`: the one of `keys` that is the least edit away,
 * or one elsewhere below `root` that is nearly the same.
 */
void key_write_nearest(const struct key *keys, const struct key *root, const char *name, FILE *out);

/* Store one value in the key's field of `base`; false, and nothing stored, if it is not allowed. */
bool key_store(const struct key *key, const char *text, void *base);

/*
 * Put one more value at the end of a list; false if it is not allowed. The caller has compared
 * with count_max and, for a PACKED list, asked key_has_room().
 */
bool key_append(const struct key *key, const char *text, void *base);

/* Whether one more text of this length has room in a PACKED list. */
bool key_has_space(const struct key *key, size_t text_bytes, const void *base);

/* How many values a list holds, and where the one at `at` lies. */
size_t key_count(const struct key *key, const void *base);
void key_set_count(const struct key *key, size_t count, void *base);
const void *key_element(const struct key *key, size_t position, const void *base);

/* A value as people write it in a configuration; `field` is the field or a list's element. */
void key_write_value(const struct key *key, const void *field, FILE *out);

/* Write what the key may be, as in: must be "10ms" to "40950ms". */
void key_write_allowed(const struct key *key, FILE *out);

/* Every key of the tables below `keys`: path: help; allowed; default. */
void key_describe(const struct key *keys, const char *prefix, FILE *out);

#endif
