/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * diag - diagnostics that explain why lines of keepalived.conf were changed or left out.
 *
 * A diagnostic never quotes a secret; for a line that contains one, it shows only the keyword.
 */
#ifndef SUPERVISORD_KEEPALIVED_DIAG_H
#define SUPERVISORD_KEEPALIVED_DIAG_H

#include <stdio.h>
#include <string.h>

#include "base/arena.h"

#define KEEPALIVED_DIAG_COUNT_MAX 20000

/* Compares two strings; NULL equals only NULL. */
static inline bool keepalived_diag_streq(const char *a, const char *b)
{
    return a == b || (a != NULL && b != NULL && strcmp(a, b) == 0);
}

struct keepalived_source_location {
    const char *file; /* NULL if there is no source line. */
    unsigned line;
};

enum keepalived_diag_kind {
    /* The setting was dropped, because regha has no equivalent or needs none. */
    KEEPALIVED_DIAG_SETTING_DROPPED,
    KEEPALIVED_DIAG_SETTING_CHANGED, /* The setting was converted, but not exactly. */
    KEEPALIVED_DIAG_NEEDS_REVIEW, /* The operator must complete the setting or make a decision. */
    /* The configuration check (reghad -t) would reject the generated file. */
    KEEPALIVED_DIAG_INVALID_OUTPUT,
    KEEPALIVED_DIAG_INVALID_INPUT, /* The line is invalid even for keepalived. */
    KEEPALIVED_DIAG_KIND_COUNT,
};

struct keepalived_diag {
    enum keepalived_diag_kind kind;
    struct keepalived_source_location loc;
    const char *subject; /* The affected line, shortened. */
    const char *reason;
    size_t sequence_number;
    struct keepalived_diag *next;
};

struct keepalived_diag_list {
    struct arena *arena;
    struct keepalived_diag *first, *last;
    size_t count;
    size_t count_by_kind[KEEPALIVED_DIAG_KIND_COUNT];
};

/*
 * Adds a diagnostic and copies its strings. If memory runs out or KEEPALIVED_DIAG_COUNT_MAX is reached,
 * the diagnostic is only counted.
 */
void keepalived_diag_add(struct keepalived_diag_list *diags, enum keepalived_diag_kind kind,
                         struct keepalived_source_location loc, const char *subject,
                         const char *reason);

/* Returns true if a diagnostic with this subject and reason exists at any location. */
bool keepalived_diag_exists(const struct keepalived_diag_list *diags, const char *subject,
                            const char *reason);

/*
 * Writes the diagnostics of `kind` as "PREFIX file:line: subject: reason", sorted by location and
 * without duplicates.
 */
void keepalived_diag_write(const struct keepalived_diag_list *diags, enum keepalived_diag_kind kind,
                           const char *prefix, FILE *out);

#endif
