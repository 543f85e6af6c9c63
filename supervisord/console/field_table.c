/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/field_table.h"

#include <assert.h>
#include <errno.h>
#include <string.h>

#include "base/macro.h"
#include "supervisord/console/html.h"
#include "supervisord/console/words.h"

#define COLUMNS_MAX  48
#define DIGEST_SHOWN 12
/* On the page: a table of more columns is shown as tiles, and a longer text has two of them. */
#define TABLE_COLUMNS 7
#define TILE_BYTES    16
#define URL_BYTES     128

/* Those fields of the table that the form has. */
struct column {
    const struct field *field;
    const char *title;
    int width;
    bool is_number; /* and stands right */
};

struct writer {
    enum field_table_form form;
    FILE *out;
    size_t objects; /* so far */
    size_t count;
    struct column columns[COLUMNS_MAX];
};

static bool is_json(const struct writer *writer)
{
    return writer->form == FIELD_TABLE_JSON || writer->form == FIELD_TABLE_JSON_SHEET;
}

static void choose_columns(struct writer *writer, const struct field *fields)
{
    const bool is_sheet =
        writer->form == FIELD_TABLE_SHEET || writer->form == FIELD_TABLE_JSON_SHEET;

    for (const struct field *field = fields; field->help; field++) {
        const char *title = is_sheet && field->alone ? field->alone : field->title;
        const bool is_hidden = field->alone && !title; /* shown with one object only */

        if (is_json(writer) ? !field->key || is_hidden : !title)
            continue;
        assert(writer->count < COLUMNS_MAX);
        writer->columns[writer->count++] =
            (struct column){field, title, title ? (int)strlen(title) : 0, false};
    }
}

static struct field_value read_known(struct field_walk *walk, const struct field *field)
{
    return field_is_known(&walk->of, field, &field->known) ? field_read(walk, field)
                                                           : (struct field_value){.text = ""};
}

static bool is_number(const struct field *field)
{
    return field->kind >= FIELD_KIND_SUM && field->kind <= FIELD_KIND_KIBIBYTES;
}

/* The value as people read it: its own text, or one in `text`. */
static const char *format_value(const struct field *field, const struct field_value *value,
                                char text[WORDS_TIME_BYTES])
{
    if (!value->is_known)
        return field->kind == FIELD_KIND_STATE ? "unknown" : "-";
    if (field->kind == FIELD_KIND_DIGEST)
        snprintf(text, DIGEST_SHOWN + 1, "%s", value->text);
    else if (field->kind <= FIELD_KIND_COUNTS)
        return value->text[0] || field->kind == FIELD_KIND_NAME ? value->text : "-";
    else if (field->kind == FIELD_KIND_FLAG)
        return value->number ? "yes" : "no";
    else if (field->kind == FIELD_KIND_STATE)
        return field->name((int)value->number);
    else if (field->kind == FIELD_KIND_TIME)
        return value->number == INT64_MAX ? field->forever : words_time(value->number, text);
    else if (field->kind >= FIELD_KIND_SPAN)
        return words_span(value->number, text);
    else
        snprintf(text, WORDS_TIME_BYTES, "%lld",
                 (long long)value->number / (field->kind == FIELD_KIND_KIBIBYTES ? 1024 : 1));
    return text;
}

/* The first walk: how wide each column is. One of numbers stands right, if there are any. */
static void measure_object(struct field_walk *walk)
{
    struct writer *writer = walk->owner;

    writer->objects++;
    for (size_t at = 0; at < writer->count; at++) {
        struct column *column = &writer->columns[at];
        const struct field_value value = read_known(walk, column->field);
        char text[WORDS_TIME_BYTES];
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

/* The URL of the object's own page; "": it has none. */
static const char *link_of(const struct field *field, const struct field_of *of,
                           char url[URL_BYTES])
{
    FILE *out = field->link ? fmemopen(url, URL_BYTES, "w") : NULL;

    url[0] = '\0';
    if (!out)
        return url;
    field->link(of, out);
    fclose(out);
    return url;
}

/* Where there is no room for the titles above, each cell shows its own. */
static void write_html_cell(const struct column *column, const struct field_of *of,
                            const char *class, const char *text, FILE *out)
{
    const bool is_long = column->width > TILE_BYTES, is_none = strcmp(text, "-") == 0;
    char url[URL_BYTES];

    fprintf(out, "<td class=\"%s%s%s\" data-title=\"", class, is_long ? " long" : "",
            is_none ? " none" : "");
    html_write(column->title, out);
    fputs("\">", out);
    if (link_of(column->field, of, url)[0]) {
        fputs("<a href=\"", out);
        html_write(url, out);
        fputs("\">", out);
    }
    html_write(text, out);
    fputs(url[0] ? "</a></td>" : "</td>", out);
}

/* The last column is never padded, for long sentences stand there. */
static void write_cell(const struct writer *writer, size_t at, const char *text)
{
    const struct column *column = &writer->columns[at];

    if (at + 1 == writer->count)
        fprintf(writer->out, "%s\n", text);
    else
        fprintf(writer->out, "%*s  ", column->is_number ? column->width : -column->width, text);
}

static void write_titles(const struct writer *writer)
{
    const bool is_html = writer->form == FIELD_TABLE_HTML;

    if (is_html)
        fprintf(writer->out, "<table%s>\n<tr>",
                writer->count > TABLE_COLUMNS ? " class=\"wide\"" : "");
    for (size_t at = 0; at < writer->count; at++)
        if (is_html)
            write_html_title(&writer->columns[at], writer->out);
        else
            write_cell(writer, at, writer->columns[at].title);
    fputs(is_html ? "</tr>\n" : "", writer->out);
}

/* The second walk. */
static void write_object(struct field_walk *walk)
{
    const struct writer *writer = walk->owner;
    const bool is_html = writer->form == FIELD_TABLE_HTML;

    fputs(is_html ? "<tr>" : "", writer->out);
    for (size_t at = 0; at < writer->count; at++) {
        const struct field *field = writer->columns[at].field;
        const struct field_value value = read_known(walk, field);
        char text[WORDS_TIME_BYTES];
        const char *shown = format_value(field, &value, text);

        if (is_html)
            write_html_cell(&writer->columns[at], &walk->of,
                            value.is_known && is_number(field) ? "number" : html_class(shown),
                            shown, writer->out);
        else
            write_cell(writer, at, shown);
    }
    fputs(is_html ? "</tr>\n" : "", writer->out);
}

static void write_sheet(struct field_walk *walk)
{
    const struct writer *writer = walk->owner;
    int width = 0;

    for (size_t at = 0; at < writer->count; at++)
        if (writer->columns[at].width > width)
            width = writer->columns[at].width;
    for (size_t at = 0; at < writer->count; at++) {
        const struct column *column = &writer->columns[at];
        const struct field_value value = read_known(walk, column->field);
        char text[WORDS_TIME_BYTES];

        fprintf(writer->out, "%-*s  %s\n", width, column->title,
                format_value(column->field, &value, text));
    }
}

static void write_json_part(const char *text, size_t bytes, FILE *out)
{
    fputc('"', out);
    for (const char *at = text; at < text + bytes; at++) {
        if (*at == '"' || *at == '\\')
            fputc('\\', out);
        fputc(*at, out);
    }
    fputc('"', out);
}

void field_table_write_json_text(const char *text, FILE *out)
{
    write_json_part(text, strlen(text), out);
}

static void write_json_list(const char *words, FILE *out)
{
    fputc('[', out);
    for (const char *at = words; *at != '\0'; at += strspn(at, " ")) {
        const size_t bytes = strcspn(at, " ");

        fputs(at == words ? "" : ",", out);
        write_json_part(at, bytes, out);
        at += bytes;
    }
    fputc(']', out);
}

static void write_json_value(const struct field *field, const struct field_value *value, FILE *out)
{
    char text[WORDS_TIME_BYTES];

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
        field_table_write_json_text(words_time_utc(value->number, text), out);
    else if (field->kind >= FIELD_KIND_SPAN && field->kind != FIELD_KIND_TIME)
        fprintf(out, "%.6f", (double)value->number / 1e9);
    else
        field_table_write_json_text(format_value(field, value, text), out);
}

static void write_json_object(struct field_walk *walk)
{
    struct writer *writer = walk->owner;

    fputs(writer->objects++ > 0 ? ",\n {" : "{", writer->out);
    for (size_t at = 0; at < writer->count; at++) {
        const struct field *field = writer->columns[at].field;
        const struct field_value value = read_known(walk, field);

        fprintf(writer->out, "%s\"%s\":", at > 0 ? "," : "", field->key);
        write_json_value(field, &value, writer->out);
    }
    fputc('}', writer->out);
}

static void write_rows(const struct field_table *table, struct writer *writer,
                       struct field_walk *walk)
{
    const bool is_html = writer->form == FIELD_TABLE_HTML;

    walk->visit = measure_object;
    table->each(walk);
    if (writer->objects == 0) {
        fprintf(writer->out, is_html ? "<p class=\"calm\">%s</p>\n" : "%s\n", table->empty);
        return;
    }
    write_titles(writer);
    walk->visit = write_object;
    table->each(walk);
    fputs(is_html ? "</table>\n" : "", writer->out);
}

int field_table_write(const struct field_table *table, const struct field_of *of,
                      enum field_table_form form, FILE *out)
{
    struct writer writer = {.form = form, .out = out};
    struct field_walk walk = {.owner = &writer};

    if (field_start(&walk, of) < 0)
        return -ENOMEM;
    choose_columns(&writer, table->fields);
    if (form == FIELD_TABLE_ROWS || form == FIELD_TABLE_HTML) {
        write_rows(table, &writer, &walk);
        return field_end(&walk);
    }
    walk.visit = is_json(&writer) ? write_json_object : write_sheet;
    fputs(form == FIELD_TABLE_JSON ? "[" : "", out);
    table->each(&walk);
    fputs(form == FIELD_TABLE_JSON ? "]" : "", out);
    return field_end(&walk);
}
