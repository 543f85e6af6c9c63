/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/format/field_table.h"

#include <assert.h>
#include <errno.h>
#include <string.h>

#include "base/macro.h"
#include "supervisord/console/format/display.h"
#include "supervisord/console/format/html.h"

#define COLUMNS_MAX        48
#define DIGEST_CHARS_SHOWN 12
/*
 * Layout of the status page. A table with more than HTML_COLUMNS_MAX columns is shown as a grid of
 * tiles. A text longer than TILE_BYTES spans two tiles.
 */
#define HTML_COLUMNS_MAX 7
#define TILE_BYTES       16
#define URL_BYTES        128

/* A field that is included in the selected output format. */
struct column {
    const struct field *field;
    const char *title;
    int width;
    bool is_number; /* Numbers are right-aligned. */
};

struct writer {
    enum field_table_format format;
    FILE *out;
    size_t object_count; /* Number of objects visited so far. */
    size_t column_count;
    struct column columns[COLUMNS_MAX];
};

static bool is_json(const struct writer *writer)
{
    return writer->format == FIELD_TABLE_JSON || writer->format == FIELD_TABLE_JSON_DETAIL;
}

static void choose_columns(struct writer *writer, const struct field *fields)
{
    const bool is_detail =
        writer->format == FIELD_TABLE_DETAIL || writer->format == FIELD_TABLE_JSON_DETAIL;

    for (const struct field *field = fields; field->help; field++) {
        const char *title = is_detail && field->detail_title ? field->detail_title : field->title;
        /* A field with only a detail_title is hidden except in the single-object view. */
        const bool is_hidden = field->detail_title && !title;

        if (is_json(writer) ? !field->key || is_hidden : !title)
            continue;
        assert(writer->column_count < COLUMNS_MAX);
        writer->columns[writer->column_count++] =
            (struct column){field, title, title ? (int)strlen(title) : 0, false};
    }
}

static struct field_value read_value_if_known(struct field_walk *walk, const struct field *field)
{
    return field_is_known(&walk->ctx, field, &field->known) ? field_read(walk, field)
                                                            : (struct field_value){.text = ""};
}

static bool is_number(const struct field *field)
{
    return field->kind >= FIELD_KIND_SUM && field->kind <= FIELD_KIND_KIBIBYTES;
}

/* Formats a value for human readers. Returns either an existing string or `text`. */
static const char *format_value(const struct field *field, const struct field_value *value,
                                char text[DISPLAY_TIME_BYTES])
{
    if (!value->is_known)
        return field->kind == FIELD_KIND_STATE ? "unknown" : "-";
    if (field->kind == FIELD_KIND_DIGEST)
        snprintf(text, DIGEST_CHARS_SHOWN + 1, "%s", value->text);
    else if (field->kind <= FIELD_KIND_COUNTS)
        return value->text[0] || field->kind == FIELD_KIND_NAME ? value->text : "-";
    else if (field->kind == FIELD_KIND_FLAG)
        return value->number ? "yes" : "no";
    else if (field->kind == FIELD_KIND_STATE)
        return field->name((int)value->number);
    else if (field->kind == FIELD_KIND_TIME)
        return value->number == INT64_MAX ? field->forever_text : display_time(value->number, text);
    else if (field->kind >= FIELD_KIND_DURATION)
        return display_duration(value->number, text);
    else
        snprintf(text, DISPLAY_TIME_BYTES, "%lld",
                 (long long)value->number / (field->kind == FIELD_KIND_KIBIBYTES ? 1024 : 1));
    return text;
}

/*
 * First pass over the objects: computes the column widths and detects the numeric columns, which
 * are right-aligned.
 */
static void measure_object(struct field_walk *walk)
{
    struct writer *writer = walk->owner;

    writer->object_count++;
    for (size_t i = 0; i < writer->column_count; i++) {
        struct column *column = &writer->columns[i];
        const struct field_value value = read_value_if_known(walk, column->field);
        char text[DISPLAY_TIME_BYTES];
        const int width = (int)strlen(format_value(column->field, &value, text));

        column->width = MAX(width, column->width);
        column->is_number = column->is_number || (value.is_known && is_number(column->field));
    }
}

static void write_html_title(const struct column *column, FILE *out)
{
    fputs(column->is_number ? "<th class=\"number\">" : "<th>", out);
    html_write(column->title, out);
    fputs("</th>", out);
}

/* Returns the URL of the object's page, or "" if it has none. */
static const char *format_link(const struct field *field, const struct field_context *ctx,
                               char url[URL_BYTES])
{
    FILE *out = field->link ? fmemopen(url, URL_BYTES, "w") : NULL;

    url[0] = '\0';
    if (!out)
        return url;
    field->link(ctx, out);
    fclose(out);
    return url;
}

/* Each cell carries its title, for layouts that are too narrow for a heading row. */
static void write_html_cell(const struct column *column, const struct field_context *ctx,
                            const char *class, const char *text, FILE *out)
{
    const bool is_long = column->width > TILE_BYTES, is_none = strcmp(text, "-") == 0;
    char url[URL_BYTES];

    fprintf(out, "<td class=\"%s%s%s\" data-title=\"", class, is_long ? " long" : "",
            is_none ? " none" : "");
    html_write(column->title, out);
    fputs("\">", out);
    if (format_link(column->field, ctx, url)[0]) {
        fputs("<a href=\"", out);
        html_write(url, out);
        fputs("\">", out);
    }
    html_write(text, out);
    fputs(url[0] ? "</a></td>" : "</td>", out);
}

/*
 * Writes one cell of a text table. The last column is not padded, because it often holds long
 * messages.
 */
static void write_cell(const struct writer *writer, size_t i, const char *text)
{
    const struct column *column = &writer->columns[i];

    if (i + 1 == writer->column_count)
        fprintf(writer->out, "%s\n", text);
    else
        fprintf(writer->out, "%*s  ", column->is_number ? column->width : -column->width, text);
}

static void write_titles(const struct writer *writer)
{
    const bool is_html = writer->format == FIELD_TABLE_HTML;

    if (is_html)
        fprintf(writer->out, "<table%s>\n<tr>",
                writer->column_count > HTML_COLUMNS_MAX ? " class=\"wide\"" : "");
    for (size_t i = 0; i < writer->column_count; i++)
        if (is_html)
            write_html_title(&writer->columns[i], writer->out);
        else
            write_cell(writer, i, writer->columns[i].title);
    fputs(is_html ? "</tr>\n" : "", writer->out);
}

/* Second pass over the objects: writes one table row. */
static void write_object(struct field_walk *walk)
{
    const struct writer *writer = walk->owner;
    const bool is_html = writer->format == FIELD_TABLE_HTML;

    fputs(is_html ? "<tr>" : "", writer->out);
    for (size_t i = 0; i < writer->column_count; i++) {
        const struct field *field = writer->columns[i].field;
        const struct field_value value = read_value_if_known(walk, field);
        char text[DISPLAY_TIME_BYTES];
        const char *display_text = format_value(field, &value, text);

        if (is_html)
            write_html_cell(&writer->columns[i], &walk->ctx,
                            value.is_known && is_number(field) ? "number"
                                                               : html_class(display_text),
                            display_text, writer->out);
        else
            write_cell(writer, i, display_text);
    }
    fputs(is_html ? "</tr>\n" : "", writer->out);
}

static void write_detail(struct field_walk *walk)
{
    const struct writer *writer = walk->owner;
    int width = 0;

    for (size_t i = 0; i < writer->column_count; i++)
        if (writer->columns[i].width > width)
            width = writer->columns[i].width;
    for (size_t i = 0; i < writer->column_count; i++) {
        const struct column *column = &writer->columns[i];
        const struct field_value value = read_value_if_known(walk, column->field);
        char text[DISPLAY_TIME_BYTES];

        fprintf(writer->out, "%-*s  %s\n", width, column->title,
                format_value(column->field, &value, text));
    }
}

static void write_json_string(const char *text, size_t bytes, FILE *out)
{
    fputc('"', out);
    for (const char *cursor = text; cursor < text + bytes; cursor++) {
        if (*cursor == '"' || *cursor == '\\')
            fputc('\\', out);
        fputc(*cursor, out);
    }
    fputc('"', out);
}

void field_table_write_json_text(const char *text, FILE *out)
{
    write_json_string(text, strlen(text), out);
}

static void write_json_list(const char *list, FILE *out)
{
    fputc('[', out);
    for (const char *cursor = list; *cursor != '\0'; cursor += strspn(cursor, " ")) {
        const size_t bytes = strcspn(cursor, " ");

        fputs(cursor == list ? "" : ",", out);
        write_json_string(cursor, bytes, out);
        cursor += bytes;
    }
    fputc(']', out);
}

static void write_json_value(const struct field *field, const struct field_value *value, FILE *out)
{
    char text[DISPLAY_TIME_BYTES];

    if (!value->is_known && field->kind != FIELD_KIND_STATE)
        fputs("null", out);
    else if (field->kind == FIELD_KIND_LIST || field->kind == FIELD_KIND_COUNTS)
        write_json_list(value->text, out);
    else if (field->kind <= FIELD_KIND_COUNTS)
        field_table_write_json_text(value->text, out);
    else if (field->kind == FIELD_KIND_FLAG)
        fputs(value->number ? "true" : "false", out);
    else if (is_number(field))
        fputs(format_value(field, value, text), out);
    else if (field->kind == FIELD_KIND_TIME && value->number != INT64_MAX)
        field_table_write_json_text(display_time_utc(value->number, text), out);
    else if (field->kind >= FIELD_KIND_DURATION && field->kind != FIELD_KIND_TIME)
        fprintf(out, "%.6f", (double)value->number / 1e9);
    else
        field_table_write_json_text(format_value(field, value, text), out);
}

static void write_json_object(struct field_walk *walk)
{
    struct writer *writer = walk->owner;

    fputs(writer->object_count++ > 0 ? ",\n {" : "{", writer->out);
    for (size_t i = 0; i < writer->column_count; i++) {
        const struct field *field = writer->columns[i].field;
        const struct field_value value = read_value_if_known(walk, field);

        fprintf(writer->out, "%s\"%s\":", i > 0 ? "," : "", field->key);
        write_json_value(field, &value, writer->out);
    }
    fputc('}', writer->out);
}

static void write_rows(const struct field_table *table, struct writer *writer,
                       struct field_walk *walk)
{
    const bool is_html = writer->format == FIELD_TABLE_HTML;

    walk->visit = measure_object;
    table->each(walk);
    if (writer->object_count == 0) {
        fprintf(writer->out, is_html ? "<p class=\"calm\">%s</p>\n" : "%s\n", table->empty_message);
        return;
    }
    write_titles(writer);
    walk->visit = write_object;
    table->each(walk);
    fputs(is_html ? "</table>\n" : "", writer->out);
}

int field_table_write(const struct field_table *table, const struct field_context *ctx,
                      enum field_table_format format, FILE *out)
{
    struct writer writer = {.format = format, .out = out};
    struct field_walk walk = {.owner = &writer};

    if (field_walk_start(&walk, ctx) < 0)
        return -ENOMEM;
    choose_columns(&writer, table->fields);
    if (format == FIELD_TABLE_ROWS || format == FIELD_TABLE_HTML) {
        write_rows(table, &writer, &walk);
        return field_walk_end(&walk);
    }
    walk.visit = is_json(&writer) ? write_json_object : write_detail;
    fputs(format == FIELD_TABLE_JSON ? "[" : "", out);
    table->each(&walk);
    fputs(format == FIELD_TABLE_JSON ? "]" : "", out);
    return field_walk_end(&walk);
}
