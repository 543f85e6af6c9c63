/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/ctl/table_fit.h"

#include <string.h>
#include <sys/ioctl.h>

#include "base/macro.h"

#define COLUMNS_MAX    48
#define LINE_WIDTH_MAX 1024 /* Maximum total width of all columns but the last. */
#define COLUMN_GAP     2    /* Spaces between two columns. */
#define WRAP_WIDTH_MIN 20   /* Text is never wrapped to less than this width. */

struct column {
    size_t start_offset, width;
    bool is_empty; /* Every row has "-" in this column. */
};

struct table {
    const char *text, *end;
    size_t column_count;
    struct column columns[COLUMNS_MAX];
};

struct line {
    const char *text;
    size_t length;
};

size_t ctl_table_fit_get_terminal_width(FILE *out)
{
    struct winsize size = {0};

    return ioctl(fileno(out), TIOCGWINSZ, &size) == 0 ? size.ws_col : 0;
}

/* Splitting into lines and cells. */

/* Gets the line at `*cursor` and advances the cursor. Returns false at the end. */
static bool read_next_line(const struct table *table, const char **cursor, struct line *ret_line)
{
    const char *end = memchr(*cursor, '\n', (size_t)(table->end - *cursor));

    if (*cursor == table->end)
        return false;
    *ret_line = (struct line){*cursor, (size_t)((end ? end : table->end) - *cursor)};
    *cursor = end ? end + 1 : table->end;
    return true;
}

/* Returns the line's text in this column, without surrounding spaces. */
static struct line get_cell_text(const struct table *table, size_t column_index,
                                 const struct line *line)
{
    const struct column *column = &table->columns[column_index];
    size_t start = column->start_offset, end = line->length;

    if (column_index + 1 < table->column_count && end > start + column->width)
        end = start + column->width;
    while (start < end && line->text[start] == ' ')
        start++;
    while (end > start && line->text[end - 1] == ' ')
        end--;
    return (struct line){line->text + start, end > start ? end - start : 0};
}

/* A header line has no lower-case letters and at least two columns. */
static bool is_header_line(const struct line *line)
{
    for (size_t i = 0; i < line->length; i++)
        if (line->text[i] >= 'a' && line->text[i] <= 'z')
            return false;
    return line->length < LINE_WIDTH_MAX &&
           memmem(line->text, line->length, "  ", COLUMN_GAP) != NULL;
}

/* Detecting the column boundaries. */

/*
 * Returns the offset of the last column. It is taken from the header line, because that column's
 * cells are not padded and may contain spaces.
 */
static size_t find_last_column_start(const struct line *header)
{
    size_t pos = header->length;

    while (pos > COLUMN_GAP && (header->text[pos - 1] != ' ' || header->text[pos - 2] != ' '))
        pos--;
    return pos;
}

/* A column ends where two consecutive positions are blank in every line. */
static void find_columns(struct table *table, size_t last_column_offset)
{
    bool has_text_at_offset[LINE_WIDTH_MAX] = {false};
    const char *cursor = table->text;
    struct line line;

    while (read_next_line(table, &cursor, &line))
        for (size_t pos = 0; pos < line.length && pos < last_column_offset; pos++)
            has_text_at_offset[pos] |= line.text[pos] != ' ';
    for (size_t pos = 0; pos < last_column_offset && table->column_count + 1 < COLUMNS_MAX;) {
        size_t end = pos;

        while (end < last_column_offset && (has_text_at_offset[end] || has_text_at_offset[end + 1]))
            end++;
        table->columns[table->column_count++] =
            (struct column){.start_offset = pos, .width = end - pos};
        while (end < last_column_offset && !has_text_at_offset[end])
            end++;
        pos = end;
    }
    table->columns[table->column_count++] = (struct column){.start_offset = last_column_offset};
}

static void measure_columns(struct table *table)
{
    struct column *last_column = &table->columns[table->column_count - 1];

    for (size_t column_index = 0; column_index < table->column_count; column_index++) {
        const char *cursor = table->text;
        struct line line;
        bool is_empty = column_index > 0, is_header_row = true;

        while (read_next_line(table, &cursor, &line)) {
            const struct line cell = get_cell_text(table, column_index, &line);

            is_empty &= is_header_row || (cell.length == 1 && cell.text[0] == '-');
            is_header_row = false;
            if (&table->columns[column_index] == last_column && cell.length > last_column->width)
                last_column->width = cell.length;
        }
        table->columns[column_index].is_empty = is_empty;
    }
}

/* Writing the table. */

/* Returns where to break the cell so that the first part has at most `max_width` characters. */
static size_t find_line_break(const struct line *cell, size_t max_width)
{
    size_t pos = max_width;

    if (cell->length <= max_width)
        return cell->length;
    while (pos > 0 && cell->text[pos] != ' ')
        pos--;
    return pos > 0 ? pos : max_width;
}

static void write_wrapped_cell(struct line cell, size_t indent, size_t max_width, FILE *out)
{
    for (;;) {
        const size_t length = find_line_break(&cell, max_width);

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

/*
 * A table that is too wide for the terminal is printed in several parts. This is the range of
 * columns in one part; the table's first column is repeated before it.
 */
struct visible_column_range {
    size_t first_column, end_column; /* `end_column` is exclusive. */
    size_t terminal_width;
};

static size_t get_remaining_width(const struct visible_column_range *range, size_t used_width)
{
    return range->terminal_width > used_width + WRAP_WIDTH_MIN ? range->terminal_width - used_width
                                                               : WRAP_WIDTH_MIN;
}

static void write_line(const struct table *table, const struct visible_column_range *range,
                       const struct line *line, FILE *out)
{
    size_t used_width = 0, written_width = 0;

    for (size_t column_index = 0; column_index < range->end_column; column_index++) {
        const struct column *column = &table->columns[column_index];
        const struct line cell = get_cell_text(table, column_index, line);
        const size_t padding =
            cell.length > 0 ? (size_t)(cell.text - line->text) - column->start_offset : 0;

        if ((column_index > 0 && column_index < range->first_column) || column->is_empty)
            continue;
        fprintf(out, "%*s", cell.length > 0 ? (int)(used_width + padding - written_width) : 0, "");
        if (column_index + 1 == table->column_count) {
            write_wrapped_cell(cell, used_width, get_remaining_width(range, used_width), out);
            return;
        }
        fprintf(out, "%.*s", (int)cell.length, cell.text);
        written_width = cell.length > 0 ? used_width + padding + cell.length : written_width;
        used_width += column->width + COLUMN_GAP;
    }
    fputc('\n', out);
}

/*
 * Returns the exclusive end of the range of columns that starts at `start_column`. The range has as
 * many columns as fit beside the repeated first column, and at least one.
 */
static size_t find_last_fitting_column_end(const struct table *table, size_t start_column,
                                           size_t width)
{
    size_t used_width = start_column > 0 ? table->columns[0].width + COLUMN_GAP : 0,
           end_column = start_column;

    for (; end_column < table->column_count; end_column++) {
        const struct column *column = &table->columns[end_column];
        const bool is_last = end_column + 1 == table->column_count;
        const size_t min_width =
            is_last && column->width > WRAP_WIDTH_MIN ? WRAP_WIDTH_MIN : column->width;

        if (column->is_empty)
            continue;
        if (used_width + min_width > width && end_column > start_column)
            break;
        used_width += column->width + COLUMN_GAP;
    }
    return end_column;
}

static void write_table_in_parts(const struct table *table, size_t width, FILE *out)
{
    for (size_t start_column = 0; start_column < table->column_count;) {
        const struct visible_column_range range = {
            start_column, find_last_fitting_column_end(table, start_column, width), width};
        const char *cursor = table->text;
        struct line line;

        fputs(start_column > 0 ? "\n" : "", out);
        while (read_next_line(table, &cursor, &line))
            write_line(table, &range, &line, out);
        start_column = range.end_column;
        while (start_column < table->column_count && table->columns[start_column].is_empty)
            start_column++;
    }
}

static size_t find_max_line_length(const struct table *table)
{
    const char *cursor = table->text;
    struct line line;
    size_t longest_length = 0;

    while (read_next_line(table, &cursor, &line))
        longest_length = MAX(line.length, longest_length);
    return longest_length;
}

void ctl_table_fit_write(const char *text, size_t bytes, size_t width, FILE *out)
{
    struct table table = {.text = text, .end = text + bytes};
    const char *cursor = text;
    struct line header;

    if (width < 2 * WRAP_WIDTH_MIN || find_max_line_length(&table) <= width ||
        !read_next_line(&table, &cursor, &header) || !is_header_line(&header)) {
        fwrite(text, 1, bytes, out);
        return;
    }
    find_columns(&table, find_last_column_start(&header));
    measure_columns(&table);
    write_table_in_parts(&table, width, out);
}
