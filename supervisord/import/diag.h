/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * import_note - why lines are not in the printed configuration as they were.
 *
 * Never quotes a secret: of a line that has one only the keyword is noted.
 */
#ifndef SUPERVISORD_IMPORT_DIAG_H
#define SUPERVISORD_IMPORT_DIAG_H

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "base/arena.h"

#define IMPORT_DIAG_MAX 20000

/* NULL is the same as NULL alone. */
static inline bool import_diag_streq(const char *a, const char *b)
{
    return a == b || (a != NULL && b != NULL && strcmp(a, b) == 0);
}

struct import_location {
    const char *file; /* NULL: of no line */
    unsigned line;
};

enum import_diag_kind {
    IMPORT_DIAG_LEFT_OUT, /* nothing replaces it, or nothing needs to */
    IMPORT_DIAG_CHANGED,  /* carried, but not word for word */
    IMPORT_DIAG_MANUAL,   /* to be completed or decided by hand */
    IMPORT_DIAG_REFUSED,  /* reghad -t would not take what is printed */
    IMPORT_DIAG_INVALID,  /* no keepalived.conf could mean it */
    IMPORT_DIAG_KINDS,
};

struct import_diag {
    enum import_diag_kind kind;
    struct import_location loc;
    const char *subject; /* the line, shortened */
    const char *reason;
    size_t serial;
    struct import_diag *next;
};

struct import_diag_list {
    struct arena *arena;
    struct import_diag *first, *last;
    size_t count;
    size_t count_by_kind[IMPORT_DIAG_KINDS];
};

/* Texts are copied; there is no more memory, or there are too many: only counted. */
void import_diag_add(struct import_diag_list *diags, enum import_diag_kind kind,
                     struct import_location loc, const char *subject, const char *reason);

/* Whether the same is said of the same, wherever it stands. */
bool import_diag_has(const struct import_diag_list *diags, const char *subject, const char *reason);

/* Each as "PREFIX file:line: what: why", by file and line, those of `kind` alone, none twice. */
void import_diag_write(const struct import_diag_list *diags, enum import_diag_kind kind,
                       const char *prefix, FILE *out);

#endif
