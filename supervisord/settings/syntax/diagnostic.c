/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/syntax/diagnostic.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/macro.h"

struct diagnostic {
    struct source_location location;
    size_t file_sort_index; /* Files are sorted by their first appearance. */
    size_t insertion_index; /* Keeps the order of diagnostics on the same line stable. */
    size_t text_offset;     /* Offset of the message in `messages`. */
};

int diagnostic_init(struct diagnostics *diagnostics)
{
    *diagnostics = (struct diagnostics){.list = NULL};
    diagnostics->out = open_memstream(&diagnostics->messages, &diagnostics->messages_bytes);
    return diagnostics->out ? 0 : -ENOMEM;
}

void diagnostic_fini(struct diagnostics *diagnostics)
{
    if (diagnostics->out)
        fclose(diagnostics->out);
    free(diagnostics->messages);
    free(diagnostics->list);
    *diagnostics = (struct diagnostics){.list = NULL};
}

static size_t get_file_sort_index(const struct diagnostics *diagnostics, const char *file)
{
    size_t next_sort_index = 0;

    for (size_t i = 0; i < diagnostics->count; i++) {
        const struct diagnostic *other = &diagnostics->list[i];
        if (strcmp(other->location.file, file) == 0)
            return other->file_sort_index;
        if (other->file_sort_index >= next_sort_index)
            next_sort_index = other->file_sort_index + 1;
    }
    return next_sort_index;
}

/*
 * A diagnostic is counted even if there is no memory to store it, because the settings must still
 * be rejected.
 */
static void record_diagnostic(struct diagnostics *diagnostics, struct source_location location)
{
    if (diagnostics->count < diagnostics->capacity) {
        diagnostics->list[diagnostics->count] = (struct diagnostic){
            .location = location,
            .file_sort_index = get_file_sort_index(diagnostics, location.file),
            .insertion_index = diagnostics->count,
            .text_offset = (size_t)ftell(diagnostics->out),
        };
    }
    diagnostics->count++;
}

static void grow_list(struct diagnostics *diagnostics)
{
    const size_t capacity = diagnostics->capacity + 64;

    if (diagnostics->count < diagnostics->capacity || capacity > DIAGNOSTIC_LINES_MAX + 64)
        return;
    struct diagnostic *list = realloc(diagnostics->list, capacity * sizeof(*list));
    if (!list)
        return;
    diagnostics->list = list;
    diagnostics->capacity = capacity;
}

FILE *diagnostic_begin(struct diagnostics *diagnostics, struct source_location location,
                       const char *path)
{
    grow_list(diagnostics);
    if (diagnostics->count >= diagnostics->capacity)
        (void)fseek(diagnostics->out, diagnostics->stored_bytes,
                    SEEK_SET); /* Cannot fail on a memory stream. */
    record_diagnostic(diagnostics, location);
    fputs(location.file, diagnostics->out);
    if (location.line > 0)
        fprintf(diagnostics->out, ":%u", location.line);
    fprintf(diagnostics->out, ": %s%s", path, *path ? ": " : "");
    return diagnostics->out;
}

void diagnostic_end(struct diagnostics *diagnostics)
{
    fputc('\0', diagnostics->out);
    if (diagnostics->count <= diagnostics->capacity)
        diagnostics->stored_bytes = ftell(diagnostics->out);
}

static int compare_diagnostics(const void *left, const void *right)
{
    const struct diagnostic *a = left, *b = right;

    if (a->file_sort_index != b->file_sort_index)
        return a->file_sort_index < b->file_sort_index ? -1 : 1;
    if (a->location.line != b->location.line)
        return a->location.line < b->location.line ? -1 : 1;
    return a->insertion_index < b->insertion_index ? -1 : 1;
}

void diagnostic_write(struct diagnostics *diagnostics, FILE *out)
{
    const size_t stored_count = MIN(diagnostics->count, diagnostics->capacity);
    const size_t shown_count = MIN(stored_count, DIAGNOSTIC_LINES_MAX);

    if (fflush(diagnostics->out) != 0)
        fputs("cannot report the configuration errors: out of memory\n", out);
    else if (stored_count > 0) {
        qsort(diagnostics->list, stored_count, sizeof(*diagnostics->list), compare_diagnostics);
        for (size_t i = 0; i < shown_count; i++)
            fprintf(out, "%s\n", diagnostics->messages + diagnostics->list[i].text_offset);
    }
    if (diagnostics->count > shown_count)
        fprintf(out, "... and %zu more\n", diagnostics->count - shown_count);
}
