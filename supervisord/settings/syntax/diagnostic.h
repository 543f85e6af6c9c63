/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mistake - what is wrong with a configuration: every one, in the order of the file.
 *
 * Collected while a configuration is read, in any order; written at the end, sorted by place. The
 * same list serves for warnings.
 */
#ifndef SUPERVISORD_SETTINGS_SYNTAX_DIAGNOSTIC_H
#define SUPERVISORD_SETTINGS_SYNTAX_DIAGNOSTIC_H

#include <stddef.h>
#include <stdio.h>

#define DIAGNOSTIC_LINES_MAX 500 /* written; the rest is counted */

struct source_location {
    const char *file;
    unsigned line; /* 0: the file as a whole */
};

struct diagnostics {
    struct diagnostic *list;
    size_t count;
    size_t capacity;
    char *messages; /* one after the other, of open_memstream() */
    size_t messages_bytes;
    FILE *out;
    long stored_bytes; /* of the texts; what comes after those remembered is overwritten */
};

int diagnostic_init(struct diagnostics *diagnostics); /* 0 or -ENOMEM */
void diagnostic_fini(struct diagnostics *diagnostics);

/*
 * Begin one at `place`, `path` being the key's ("" if it concerns none); the caller writes the
 * sentence to the stream returned and calls mistake_end().
 */
FILE *diagnostic_begin(struct diagnostics *diagnostics, struct source_location location,
                       const char *path);
void diagnostic_end(struct diagnostics *diagnostics);

/* All at once, a line each: file:line: path: sentence. */
void diagnostic_write(struct diagnostics *diagnostics, FILE *out);

#endif
