/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/ctl/fit.h"

#include <stdbool.h>
#include <string.h>
#include <sys/ioctl.h>

#include "base/macro.h"

#define COLUMNS_MAX 48
#define LINE_MOST   1024 /* of all columns but the last */
#define GAP         2    /* blanks between two columns */
#define WRAP_LEAST  20   /* a sentence is not made narrower */

struct column {
    size_t start, width;
    bool is_empty; /* "-" in each row */
};

struct table {
    const char *text, *end;
    size_t count;
    struct column columns[COLUMNS_MAX];
};

struct line {
    const char *text;
    size_t length;
};

size_t ctl_fit_width(FILE *out)
{
    struct winsize size = {0};

    return ioctl(fileno(out), TIOCGWINSZ, &size) == 0 ? size.ws_col : 0;
}

/* Lines. */

/* The line at `*at`, which moves behind it; false: there is none. */
static bool next_line(const struct table *table, const char **at, struct line *ret_line)
{
    const char *end = memchr(*at, '\n', (size_t)(table->end - *at));

    if (*at == table->end)
        return false;
    *ret_line = (struct line){*at, (size_t)((end ? end : table->end) - *at)};
    *at = end ? end + 1 : table->end;
    return true;
}

/* The part of a line that stands in this column, without blanks around it. */
static struct line cell_of(const struct table *table, size_t which, const struct line *line)
{
    const struct column *column = &table->columns[which];
    size_t from = column->start, to = line->length;

    if (which + 1 < table->count && to > from + column->width)
        to = from + column->width;
    while (from < to && line->text[from] == ' ')
        from++;
    while (to > from && line->text[to - 1] == ' ')
        to--;
    return (struct line){line->text + from, to > from ? to - from : 0};
}

/* Titles have no small letter, and there are two at least. */
static bool is_title(const struct line *line)
{
    for (size_t at = 0; at < line->length; at++)
        if (line->text[at] >= 'a' && line->text[at] <= 'z')
            return false;
    return line->length < LINE_MOST && memmem(line->text, line->length, "  ", GAP) != NULL;
}

/* Finding the columns. */

/* The last column is not padded and may hold anything: its title says where it begins. */
static size_t last_start(const struct line *title)
{
    size_t at = title->length;

    while (at > GAP && (title->text[at - 1] != ' ' || title->text[at - 2] != ' '))
        at--;
    return at;
}

/* Where no line has anything for two characters one column ends. */
static void find_columns(struct table *table, size_t last)
{
    bool used[LINE_MOST] = {false};
    const char *at = table->text;
    struct line line;

    while (next_line(table, &at, &line))
        for (size_t place = 0; place < line.length && place < last; place++)
            used[place] |= line.text[place] != ' ';
    for (size_t place = 0; place < last && table->count + 1 < COLUMNS_MAX;) {
        size_t end = place;

        while (end < last && (used[end] || used[end + 1]))
            end++;
        table->columns[table->count++] = (struct column){.start = place, .width = end - place};
        while (end < last && !used[end])
            end++;
        place = end;
    }
    table->columns[table->count++] = (struct column){.start = last};
}

static void measure(struct table *table)
{
    struct column *last = &table->columns[table->count - 1];

    for (size_t which = 0; which < table->count; which++) {
        const char *at = table->text;
        struct line line;
        bool is_empty = which > 0, is_first = true;

        while (next_line(table, &at, &line)) {
            const struct line cell = cell_of(table, which, &line);

            is_empty &= is_first || (cell.length == 1 && cell.text[0] == '-');
            is_first = false;
            if (&table->columns[which] == last && cell.length > last->width)
                last->width = cell.length;
        }
        table->columns[which].is_empty = is_empty;
    }
}

/* Writing. */

/* Where a line may be broken so that the first part has at most `room`. */
static size_t break_at(const struct line *cell, size_t room)
{
    size_t at = room;

    if (cell->length <= room)
        return cell->length;
    while (at > 0 && cell->text[at] != ' ')
        at--;
    return at > 0 ? at : room;
}

static void write_wrapped(struct line cell, size_t indent, size_t room, FILE *out)
{
    for (;;) {
        const size_t length = break_at(&cell, room);

        fprintf(out, "%.*s\n", (int)length, cell.text);
        cell.text += length;
        cell.length -= length;
        while (cell.length > 0 && cell.text[0] == ' ') {
            cell.text++;
            cell.length--;
        }
        if (cell.length == 0)
            return;
        fprintf(out, "%*s", (int)indent, "");
    }
}

/* Some columns, the first one before them. */
struct band {
    size_t from, to; /* without `to` */
    size_t width;    /* of the terminal */
};

static size_t room_behind(const struct band *band, size_t used)
{
    return band->width > used + WRAP_LEAST ? band->width - used : WRAP_LEAST;
}

static void write_line(const struct table *table, const struct band *band, const struct line *line,
                       FILE *out)
{
    size_t used = 0, written = 0;

    for (size_t which = 0; which < band->to; which++) {
        const struct column *column = &table->columns[which];
        const struct line cell = cell_of(table, which, line);
        const size_t before =
            cell.length > 0 ? (size_t)(cell.text - line->text) - column->start : 0;

        if ((which > 0 && which < band->from) || column->is_empty)
            continue;
        fprintf(out, "%*s", cell.length > 0 ? (int)(used + before - written) : 0, "");
        if (which + 1 == table->count) {
            write_wrapped(cell, used, room_behind(band, used), out);
            return;
        }
        fprintf(out, "%.*s", (int)cell.length, cell.text);
        written = cell.length > 0 ? used + before + cell.length : written;
        used += column->width + GAP;
    }
    fputc('\n', out);
}

/* How many columns fit beside the first one, at least one of them. */
static size_t end_of_band(const struct table *table, size_t from, size_t width)
{
    size_t used = from > 0 ? table->columns[0].width + GAP : 0, to = from;

    for (; to < table->count; to++) {
        const struct column *column = &table->columns[to];
        const bool is_last = to + 1 == table->count;
        const size_t least = is_last && column->width > WRAP_LEAST ? WRAP_LEAST : column->width;

        if (column->is_empty)
            continue;
        if (used + least > width && to > from)
            break;
        used += column->width + GAP;
    }
    return to;
}

static void write_bands(const struct table *table, size_t width, FILE *out)
{
    for (size_t from = 0; from < table->count;) {
        const struct band band = {from, end_of_band(table, from, width), width};
        const char *at = table->text;
        struct line line;

        fputs(from > 0 ? "\n" : "", out);
        while (next_line(table, &at, &line))
            write_line(table, &band, &line, out);
        from = band.to;
        while (from < table->count && table->columns[from].is_empty)
            from++;
    }
}

static size_t widest(const struct table *table)
{
    const char *at = table->text;
    struct line line;
    size_t most = 0;

    while (next_line(table, &at, &line))
        most = MAX(line.length, most);
    return most;
}

void ctl_fit_write(const char *text, size_t bytes, size_t width, FILE *out)
{
    struct table table = {.text = text, .end = text + bytes};
    const char *at = text;
    struct line title;

    if (width < 2 * WRAP_LEAST || widest(&table) <= width || !next_line(&table, &at, &title) ||
        !is_title(&title)) {
        fwrite(text, 1, bytes, out);
        return;
    }
    find_columns(&table, last_start(&title));
    measure(&table);
    write_bands(&table, width, out);
}
