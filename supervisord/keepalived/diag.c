/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/keepalived/diag.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#define QUOTED_LINE_CHARS_MAX 72 /* Maximum characters of a line that are shown. */

void keepalived_diag_add(struct keepalived_diag_list *diags, enum keepalived_diag_kind kind,
                         struct keepalived_source_location loc, const char *subject,
                         const char *reason)
{
    struct keepalived_diag *diag = NULL;

    diags->count_by_kind[kind]++;
    if (diags->count < KEEPALIVED_DIAG_COUNT_MAX)
        diag = arena_allocate(diags->arena, 1, sizeof(*diag));
    if (diag == NULL)
        return;
    *diag = (struct keepalived_diag){.kind = kind, .loc = loc, .sequence_number = diags->count};
    diag->subject = arena_strdup(diags->arena, subject);
    diag->reason = arena_strdup(diags->arena, reason);
    if (diags->last != NULL)
        diags->last->next = diag;
    else
        diags->first = diag;
    diags->last = diag;
    diags->count++;
}

bool keepalived_diag_exists(const struct keepalived_diag_list *diags, const char *subject,
                            const char *reason)
{
    const struct keepalived_diag *diag = diags->first;

    while (diag != NULL && !(keepalived_diag_streq(diag->subject, subject) &&
                             keepalived_diag_streq(diag->reason, reason)))
        diag = diag->next;
    return diag != NULL;
}

static int compare_by_location(const void *a, const void *b)
{
    const struct keepalived_diag *left = *(const struct keepalived_diag *const *)a;
    const struct keepalived_diag *right = *(const struct keepalived_diag *const *)b;
    const char *const left_file = left->loc.file ? left->loc.file : "";
    const int file_order = strcmp(left_file, right->loc.file ? right->loc.file : "");

    if (file_order != 0)
        return file_order;
    if (left->loc.line != right->loc.line)
        return left->loc.line > right->loc.line ? 1 : -1;
    return left->sequence_number > right->sequence_number ? 1 : -1;
}

/* Duplicate diagnostics occur if the same keepalived.conf is imported for several nodes. */
static bool is_duplicate(const struct keepalived_diag *a, const struct keepalived_diag *b)
{
    return a->loc.line == b->loc.line && keepalived_diag_streq(a->loc.file, b->loc.file) &&
           keepalived_diag_streq(a->subject, b->subject) &&
           keepalived_diag_streq(a->reason, b->reason);
}

/* Writes at most `max_chars` characters, replacing control characters with '?'. */
static void write_truncated_text(const char *text, size_t max_chars, FILE *out)
{
    size_t i = 0;

    for (; text != NULL && text[i] != '\0' && i < max_chars; i++) {
        const unsigned char byte = (unsigned char)text[i];
        fputc(byte < ' ' || byte == 0x7f ? '?' : byte, out);
    }
    if (text != NULL && text[i] != '\0')
        fputs("...", out);
}

static void write_diag(const struct keepalived_diag *diag, const char *prefix, FILE *out)
{
    fputs(prefix, out);
    if (diag->loc.file != NULL) {
        write_truncated_text(diag->loc.file, SIZE_MAX, out);
        fprintf(out, ":%u: ", diag->loc.line);
    }
    write_truncated_text(diag->subject, QUOTED_LINE_CHARS_MAX, out);
    if (diag->subject != NULL && diag->subject[0] != '\0')
        fputs(": ", out);
    write_truncated_text(diag->reason, SIZE_MAX, out);
    fputc('\n', out);
}

void keepalived_diag_write(const struct keepalived_diag_list *diags, enum keepalived_diag_kind kind,
                           const char *prefix, FILE *out)
{
    const struct keepalived_diag **sorted =
        diags->count > 0 ? calloc(diags->count, sizeof(*sorted)) : NULL;
    size_t count = 0;

    if (sorted == NULL)
        return;
    for (const struct keepalived_diag *diag = diags->first; diag != NULL; diag = diag->next)
        if (diag->kind == kind)
            sorted[count++] = diag;
    qsort(sorted, count, sizeof(*sorted), compare_by_location);
    for (size_t i = 0; i < count; i++)
        if (i == 0 || !is_duplicate(sorted[i - 1], sorted[i]))
            write_diag(sorted[i], prefix, out);
    free(sorted);
}
