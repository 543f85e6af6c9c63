/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * syntax/diagnostic - collects all errors or warnings about a configuration and prints them in file
 * order.
 *
 * Diagnostics are added in any order while a configuration is loaded, and are written at the end,
 * sorted by location. Errors and warnings each use their own list.
 */
#ifndef SUPERVISORD_SETTINGS_SYNTAX_DIAGNOSTIC_H
#define SUPERVISORD_SETTINGS_SYNTAX_DIAGNOSTIC_H

#include <stddef.h>
#include <stdio.h>

/* At most this many errors or warnings are printed; the rest are only counted. */
#define DIAGNOSTIC_LINES_MAX 500

struct source_location {
    const char *file;
    unsigned line; /* 0 refers to the whole file. */
};

struct diagnostics {
    struct diagnostic *list;
    size_t count;
    size_t capacity;
    char *messages; /* Consecutive NUL-terminated messages, in a buffer from open_memstream(). */
    size_t messages_bytes;
    FILE *out;
    /*
     * Length of the stored messages. Once `list` is full, further messages are discarded: each is
     * written at this offset, where the next one overwrites it.
     */
    long stored_bytes;
};

int diagnostic_init(struct diagnostics *diagnostics); /* Returns 0 or -ENOMEM. */
void diagnostic_fini(struct diagnostics *diagnostics);

/*
 * Starts a diagnostic at `location` for the key `path` ("" for none). The caller writes the message
 * to the returned stream and then calls diagnostic_end().
 */
FILE *diagnostic_begin(struct diagnostics *diagnostics, struct source_location location,
                       const char *path);
void diagnostic_end(struct diagnostics *diagnostics);

/* Writes all diagnostics, one per line, as "file:line: path: message". */
void diagnostic_write(struct diagnostics *diagnostics, FILE *out);

#endif
