/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/format/field_table.h"

#include <assert.h>
#include <errno.h>
#include <string.h>

#include "base/macro.h"
#include "supervisord/console/format/display.h"
#include "supervisord/console/format/html.h"

#define COLUMNS_MAX        48
#define SHORT_DIGEST_CHARS 12
/*
 * Layout of the HTML status page. A table with more than HTML_PLAIN_TABLE_MAX_COLUMNS columns is
 * shown as a grid of labeled cells. A text longer than HTML_NARROW_CELL_MAX_CHARS spans two grid
 * cells.
 */
#define HTML_PLAIN_TABLE_MAX_COLUMNS 7
#define HTML_NARROW_CELL_MAX_CHARS   16
#define URL_BYTES                    128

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

static bool is_json_format(const struct writer *writer)
{
    return writer->format == FIELD_TABLE_FORMAT_JSON_ARRAY ||
           writer->format == FIELD_TABLE_FORMAT_JSON_OBJECT;
}

static void choose_columns(struct writer *writer, const struct field *fields)
{
    const bool is_single_object_view = writer->format == FIELD_TABLE_FORMAT_TEXT_DETAIL ||
                                       writer->format == FIELD_TABLE_FORMAT_JSON_OBJECT;

    for (const struct field *field = fields; field->help; field++) {
        const char *title =
            is_single_object_view && field->detail_title ? field->detail_title : field->title;
        /*
         * A field that has a `detail_title` but no `title` appears only when a single object is
         * shown.
         */
        const bool is_hidden = field->detail_title && !title;

        if (is_json_format(writer) ? !field->json_key || is_hidden : !title)
            continue;
        assert(writer->column_count < COLUMNS_MAX);
        writer->columns[writer->column_count++] =
            (struct column){field, title, title ? (int)strlen(title) : 0, false};
    }
}

static struct field_value read_value_if_known(struct field_iterator *iterator,
                                              const struct field *field)
{
    return field_has_value(&iterator->ctx, field, &field->valid_if)
               ? field_read_value(iterator, field)
               : (struct field_value){.text = ""};
}

static bool is_number(const struct field *field)
{
    return field->kind >= FIELD_KIND_COUNTER_SUM && field->kind <= FIELD_KIND_KIBIBYTES;
}

/* Formats a value for human readers. Returns either an existing string or `text`. */
static const char *format_value(const struct field *field, const struct field_value *value,
                                char text[DISPLAY_TIME_TEXT_BYTES])
{
    if (!value->has_value)
        return field->kind == FIELD_KIND_STATE ? "unknown" : "-";
    if (field->kind == FIELD_KIND_DIGEST)
        snprintf(text, SHORT_DIGEST_CHARS + 1, "%s", value->text);
    else if (field->kind <= FIELD_KIND_COUNTER_ARRAY)
        return value->text[0] || field->kind == FIELD_KIND_STRING ? value->text : "-";
    else if (field->kind == FIELD_KIND_FLAG)
        return value->number ? "yes" : "no";
    else if (field->kind == FIELD_KIND_STATE)
        return field->get_enum_name((int)value->number);
    else if (field->kind == FIELD_KIND_WALL_TIME)
        return value->number == INT64_MAX ? field->infinite_time_text
                                          : display_format_local_time(value->number, text);
    else if (field->kind >= FIELD_KIND_DURATION)
        return display_format_duration(value->number, text);
    else if (field->kind == FIELD_KIND_BYTES)
        return world_gc_format_size((uint64_t)value->number, text);
    else
        snprintf(text, DISPLAY_TIME_TEXT_BYTES, "%lld",
                 (long long)value->number / (field->kind == FIELD_KIND_KIBIBYTES ? 1024 : 1));
    return text;
}

/*
 * First pass over the objects: computes the column widths and detects the numeric columns, which
 * are right-aligned.
 */
static void update_column_widths(struct field_iterator *iterator)
{
    struct writer *writer = iterator->owner;

    writer->object_count++;
    for (size_t i = 0; i < writer->column_count; i++) {
        struct column *column = &writer->columns[i];
        const struct field_value value = read_value_if_known(iterator, column->field);
        char text[DISPLAY_TIME_TEXT_BYTES];
        const int width = (int)strlen(format_value(column->field, &value, text));

        column->width = MAX(width, column->width);
        column->is_number = column->is_number || (value.has_value && is_number(column->field));
    }
}

static void write_html_column_heading(const struct column *column, FILE *out)
{
    fputs(column->is_number ? "<th class=\"number\">" : "<th>", out);
    html_write_escaped(column->title, out);
    fputs("</th>", out);
}

/* Returns the URL of the object's page, or "" if it has none. */
static const char *format_link_url(const struct field *field, const struct field_context *ctx,
                                   char url[URL_BYTES])
{
    FILE *out = field->write_url ? fmemopen(url, URL_BYTES, "w") : NULL;

    url[0] = '\0';
    if (!out)
        return url;
    field->write_url(ctx, out);
    fclose(out);
    return url;
}

/*
 * Writes one HTML table cell. It repeats the column title in a data-title attribute, for narrow
 * layouts that hide the heading row.
 */
static void write_html_cell(const struct column *column, const struct field_context *ctx,
                            const char *css_class, const char *text, FILE *out)
{
    const bool is_wide_cell = column->width > HTML_NARROW_CELL_MAX_CHARS,
               is_empty_value = strcmp(text, "-") == 0;
    char url[URL_BYTES];

    fprintf(out, "<td class=\"%s%s%s\" data-title=\"", css_class, is_wide_cell ? " long" : "",
            is_empty_value ? " none" : "");
    html_write_escaped(column->title, out);
    fputs("\">", out);
    if (format_link_url(column->field, ctx, url)[0]) {
        fputs("<a href=\"", out);
        html_write_escaped(url, out);
        fputs("\">", out);
    }
    html_write_escaped(text, out);
    fputs(url[0] ? "</a></td>" : "</td>", out);
}

/*
 * Writes one cell of a text table. The last column is not padded, because it often holds long
 * messages.
 */
static void write_text_cell(const struct writer *writer, size_t i, const char *text)
{
    const struct column *column = &writer->columns[i];

    if (i + 1 == writer->column_count)
        fprintf(writer->out, "%s\n", text);
    else
        fprintf(writer->out, "%*s  ", column->is_number ? column->width : -column->width, text);
}

static void write_column_headings(const struct writer *writer)
{
    const bool is_html = writer->format == FIELD_TABLE_FORMAT_HTML;

    if (is_html)
        fprintf(writer->out, "<table%s>\n<tr>",
                writer->column_count > HTML_PLAIN_TABLE_MAX_COLUMNS ? " class=\"wide\"" : "");
    for (size_t i = 0; i < writer->column_count; i++)
        if (is_html)
            write_html_column_heading(&writer->columns[i], writer->out);
        else
            write_text_cell(writer, i, writer->columns[i].title);
    fputs(is_html ? "</tr>\n" : "", writer->out);
}

/* Second pass over the objects: writes one table row. */
static void write_row(struct field_iterator *iterator)
{
    const struct writer *writer = iterator->owner;
    const bool is_html = writer->format == FIELD_TABLE_FORMAT_HTML;

    fputs(is_html ? "<tr>" : "", writer->out);
    for (size_t i = 0; i < writer->column_count; i++) {
        const struct field *field = writer->columns[i].field;
        const struct field_value value = read_value_if_known(iterator, field);
        char text[DISPLAY_TIME_TEXT_BYTES];
        const char *display_text = format_value(field, &value, text);

        if (is_html)
            write_html_cell(&writer->columns[i], &iterator->ctx,
                            writer->columns[i].is_number
                                ? "number"
                                : html_get_css_class_for_state(display_text),
                            display_text, writer->out);
        else
            write_text_cell(writer, i, display_text);
    }
    fputs(is_html ? "</tr>\n" : "", writer->out);
}

static void write_detail_view(struct field_iterator *iterator)
{
    const struct writer *writer = iterator->owner;
    int width = 0;

    for (size_t i = 0; i < writer->column_count; i++)
        if (writer->columns[i].width > width)
            width = writer->columns[i].width;
    for (size_t i = 0; i < writer->column_count; i++) {
        const struct column *column = &writer->columns[i];
        const struct field_value value = read_value_if_known(iterator, column->field);
        char text[DISPLAY_TIME_TEXT_BYTES];

        fprintf(writer->out, "%-*s  %s\n", width, column->title,
                format_value(column->field, &value, text));
    }
}

static void write_json_escaped(const char *text, size_t bytes, FILE *out)
{
    fputc('"', out);
    for (const char *cursor = text; cursor < text + bytes; cursor++) {
        if (*cursor == '"' || *cursor == '\\')
            fputc('\\', out);
        fputc(*cursor, out);
    }
    fputc('"', out);
}

void field_table_write_json_string(const char *text, FILE *out)
{
    write_json_escaped(text, strlen(text), out);
}

static void write_json_list(const char *list, FILE *out)
{
    fputc('[', out);
    for (const char *cursor = list; *cursor != '\0'; cursor += strspn(cursor, " ")) {
        const size_t bytes = strcspn(cursor, " ");

        fputs(cursor == list ? "" : ",", out);
        write_json_escaped(cursor, bytes, out);
        cursor += bytes;
    }
    fputc(']', out);
}

static void write_json_value(const struct field *field, const struct field_value *value, FILE *out)
{
    char text[DISPLAY_TIME_TEXT_BYTES];

    if (!value->has_value && field->kind != FIELD_KIND_STATE)
        fputs("null", out);
    else if (field->kind == FIELD_KIND_LIST || field->kind == FIELD_KIND_COUNTER_ARRAY)
        write_json_list(value->text, out);
    else if (field->kind <= FIELD_KIND_COUNTER_ARRAY)
        field_table_write_json_string(value->text, out);
    else if (field->kind == FIELD_KIND_FLAG)
        fputs(value->number ? "true" : "false", out);
    else if (field->kind == FIELD_KIND_BYTES)
        fprintf(out, "%lld", (long long)value->number);
    else if (is_number(field))
        fputs(format_value(field, value, text), out);
    else if (field->kind == FIELD_KIND_WALL_TIME && value->number != INT64_MAX)
        field_table_write_json_string(display_format_utc_time(value->number, text), out);
    else if (field->kind >= FIELD_KIND_DURATION && field->kind != FIELD_KIND_WALL_TIME)
        fprintf(out, "%.6f", (double)value->number / 1e9);
    else
        field_table_write_json_string(format_value(field, value, text), out);
}

static void write_json_object(struct field_iterator *iterator)
{
    struct writer *writer = iterator->owner;

    fputs(writer->object_count++ > 0 ? ",\n {" : "{", writer->out);
    for (size_t i = 0; i < writer->column_count; i++) {
        const struct field *field = writer->columns[i].field;
        const struct field_value value = read_value_if_known(iterator, field);

        fprintf(writer->out, "%s\"%s\":", i > 0 ? "," : "", field->json_key);
        write_json_value(field, &value, writer->out);
    }
    fputc('}', writer->out);
}

static void write_rows(const struct field_table *table, struct writer *writer,
                       struct field_iterator *iterator)
{
    const bool is_html = writer->format == FIELD_TABLE_FORMAT_HTML;

    iterator->visit = update_column_widths;
    table->for_each_object(iterator);
    if (writer->object_count == 0) {
        fprintf(writer->out, is_html ? "<p class=\"calm\">%s</p>\n" : "%s\n", table->empty_message);
        return;
    }
    write_column_headings(writer);
    iterator->visit = write_row;
    table->for_each_object(iterator);
    fputs(is_html ? "</table>\n" : "", writer->out);
}

int field_table_write(const struct field_table *table, const struct field_context *ctx,
                      enum field_table_format format, FILE *out)
{
    struct writer writer = {.format = format, .out = out};
    struct field_iterator iterator = {.owner = &writer};

    if (field_iterator_start(&iterator, ctx) < 0)
        return -ENOMEM;
    choose_columns(&writer, table->fields);
    if (format == FIELD_TABLE_FORMAT_TEXT_ROWS || format == FIELD_TABLE_FORMAT_HTML) {
        write_rows(table, &writer, &iterator);
        return field_iterator_end(&iterator);
    }
    iterator.visit = is_json_format(&writer) ? write_json_object : write_detail_view;
    fputs(format == FIELD_TABLE_FORMAT_JSON_ARRAY ? "[" : "", out);
    table->for_each_object(&iterator);
    fputs(format == FIELD_TABLE_FORMAT_JSON_ARRAY ? "]" : "", out);
    return field_iterator_end(&iterator);
}
