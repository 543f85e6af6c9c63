/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * syntax/toml - passes each value of a TOML document, with its full key, to a callback.
 *
 * Pure: no I/O, clock or global state. It accepts all of TOML 1.0 and 1.1, and also some invalid
 * documents, such as one that repeats a key. Source: the TOML specification.
 */
#ifndef SUPERVISORD_SETTINGS_SYNTAX_TOML_H
#define SUPERVISORD_SETTINGS_SYNTAX_TOML_H

#include <stddef.h>

#define TOML_VALUE_BYTES 256

enum toml_type {
    TOML_STRING,
    TOML_BARE,  /* A boolean, number or date, as written. */
    TOML_TABLE, /* The start of a table, by a header or a brace. Its text is "". */
};

struct toml_value {
    /* Such as "admin.api_bind_addr". An array's elements all have the array's key. */
    const char *key;
    enum toml_type type;
    const char *text;
    bool is_truncated; /* The text does not fit into TOML_VALUE_BYTES. */
};

/* Returns false to end the scan with an error. */
typedef bool toml_value_handler(void *owner, const struct toml_value *value);

/* Returns 0, or the number of the line with the first error. text[length] must be NUL. */
unsigned toml_scan(const char *text, size_t length, toml_value_handler *handler, void *owner);

/* A header, or a key with its whole value. */
struct toml_statement {
    const char *key;
    const char *start, *end; /* In the document, without any comment that follows. */
    const char *value;       /* In the document; NULL for a header. */
};

typedef void toml_statement_handler(void *owner, const struct toml_statement *statement);

/* Passes each statement and its position to `handler`. Returns the same as toml_scan(). */
unsigned toml_scan_statements(const char *text, size_t length, toml_statement_handler *handler,
                              void *owner);

#endif
