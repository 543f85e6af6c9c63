/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * diag - diagnostics that explain why lines of keepalived.conf were changed or left out.
 *
 * A diagnostic never quotes a secret; for a line that contains one, it shows only the keyword.
 */
#ifndef SUPERVISORD_IMPORT_DIAG_H
#define SUPERVISORD_IMPORT_DIAG_H

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "base/arena.h"

#define IMPORT_DIAG_COUNT_MAX 20000

/* Compares two strings; NULL equals only NULL. */
static inline bool import_diag_streq(const char *a, const char *b)
{
    return a == b || (a != NULL && b != NULL && strcmp(a, b) == 0);
}

struct import_source_location {
    const char *file; /* NULL if there is no source line. */
    unsigned line;
};

enum import_diag_kind {
    /* The setting was dropped, because regha has no equivalent or needs none. */
    IMPORT_DIAG_SETTING_DROPPED,
    IMPORT_DIAG_SETTING_CHANGED, /* The setting was converted, but not exactly. */
    IMPORT_DIAG_NEEDS_REVIEW,    /* The operator must complete the setting or make a decision. */
    /* The configuration check (reghad -t) would reject the generated file. */
    IMPORT_DIAG_INVALID_OUTPUT,
    IMPORT_DIAG_INVALID_INPUT, /* The line is invalid even for keepalived. */
    IMPORT_DIAG_KIND_COUNT,
};

struct import_diag {
    enum import_diag_kind kind;
    struct import_source_location loc;
    const char *subject; /* The affected line, shortened. */
    const char *reason;
    size_t sequence_number;
    struct import_diag *next;
};

struct import_diag_list {
    struct arena *arena;
    struct import_diag *first, *last;
    size_t count;
    size_t count_by_kind[IMPORT_DIAG_KIND_COUNT];
};

/*
 * Adds a diagnostic and copies its strings. If memory runs out or IMPORT_DIAG_COUNT_MAX is reached,
 * the diagnostic is only counted.
 */
void import_diag_add(struct import_diag_list *diags, enum import_diag_kind kind,
                     struct import_source_location loc, const char *subject, const char *reason);

/* Returns true if a diagnostic with this subject and reason exists at any location. */
bool import_diag_exists(const struct import_diag_list *diags, const char *subject,
                        const char *reason);

/*
 * Writes the diagnostics of `kind` as "PREFIX file:line: subject: reason", sorted by location and
 * without duplicates.
 */
void import_diag_write(const struct import_diag_list *diags, enum import_diag_kind kind,
                       const char *prefix, FILE *out);

#endif
