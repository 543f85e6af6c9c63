/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/import/import_note.h"

#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#define WHAT_MAX 72 /* characters of a line that are shown */

void import_note_add(struct import_notes *notes, enum import_note_kind kind,
                     struct import_place place, const char *what, const char *why)
{
    struct import_note *note = NULL;

    notes->of_kind[kind]++;
    if (notes->count < IMPORT_NOTE_MAX)
        note = arena_allocate(notes->arena, 1, sizeof(*note));
    if (note == NULL)
        return;
    *note = (struct import_note){.kind = kind, .place = place, .serial = notes->count};
    note->what = arena_strdup(notes->arena, what);
    note->why = arena_strdup(notes->arena, why);
    if (notes->last != NULL)
        notes->last->next = note;
    else
        notes->first = note;
    notes->last = note;
    notes->count++;
}

bool import_note_has(const struct import_notes *notes, const char *what, const char *why)
{
    const struct import_note *note = notes->first;

    while (note != NULL &&
           !(import_note_is_same(note->what, what) && import_note_is_same(note->why, why)))
        note = note->next;
    return note != NULL;
}

static int compare(const void *a, const void *b)
{
    const struct import_note *left = *(const struct import_note *const *)a;
    const struct import_note *right = *(const struct import_note *const *)b;
    const char *const left_file = left->place.file ? left->place.file : "";
    const int files = strcmp(left_file, right->place.file ? right->place.file : "");

    if (files != 0)
        return files;
    if (left->place.line != right->place.line)
        return left->place.line > right->place.line ? 1 : -1;
    return left->serial > right->serial ? 1 : -1;
}

/* One file may have been read for several nodes. */
static bool is_same(const struct import_note *a, const struct import_note *b)
{
    return a->place.line == b->place.line && import_note_is_same(a->place.file, b->place.file) &&
           import_note_is_same(a->what, b->what) && import_note_is_same(a->why, b->why);
}

/* In printable characters, and not for ever. */
static void write_shortened(const char *text, size_t most, FILE *out)
{
    size_t at = 0;

    for (; text != NULL && text[at] != '\0' && at < most; at++) {
        const unsigned char byte = (unsigned char)text[at];
        fputc(byte < ' ' || byte == 0x7f ? '?' : byte, out);
    }
    if (text != NULL && text[at] != '\0')
        fputs("...", out);
}

static void write_note(const struct import_note *note, const char *prefix, FILE *out)
{
    fputs(prefix, out);
    if (note->place.file != NULL) {
        write_shortened(note->place.file, SIZE_MAX, out);
        fprintf(out, ":%u: ", note->place.line);
    }
    write_shortened(note->what, WHAT_MAX, out);
    if (note->what != NULL && note->what[0] != '\0')
        fputs(": ", out);
    write_shortened(note->why, SIZE_MAX, out);
    fputc('\n', out);
}

void import_note_write(const struct import_notes *notes, enum import_note_kind kind,
                       const char *prefix, FILE *out)
{
    const struct import_note **sorted =
        notes->count > 0 ? calloc(notes->count, sizeof(*sorted)) : NULL;
    size_t count = 0;

    if (sorted == NULL)
        return;
    for (const struct import_note *note = notes->first; note != NULL; note = note->next)
        if (note->kind == kind)
            sorted[count++] = note;
    qsort(sorted, count, sizeof(*sorted), compare);
    for (size_t at = 0; at < count; at++)
        if (at == 0 || !is_same(sorted[at - 1], sorted[at]))
            write_note(sorted[at], prefix, out);
    free(sorted);
}
