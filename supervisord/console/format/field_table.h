/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * format/field_table - renders a table of fields as text, JSON or HTML.
 *
 * Durations have units in text and are seconds in JSON. Timestamps are local time in text and RFC
 * 3339 in JSON. An unknown value is "-" or null. Control characters in untrusted strings never
 * reach the terminal.
 */
#ifndef SUPERVISORD_CONSOLE_FORMAT_FIELD_TABLE_H
#define SUPERVISORD_CONSOLE_FORMAT_FIELD_TABLE_H

#include "supervisord/console/format/field.h"

enum field_table_format {
    FIELD_TABLE_FORMAT_TEXT_ROWS,   /* Text: a heading line, then one line per object. */
    FIELD_TABLE_FORMAT_TEXT_DETAIL, /* Text: a single object, one line per field. */
    FIELD_TABLE_FORMAT_HTML,        /* An HTML table element. */
    FIELD_TABLE_FORMAT_JSON_ARRAY,  /* A JSON array of objects. */
    FIELD_TABLE_FORMAT_JSON_OBJECT, /* A single JSON object. */
};

/*
 * Renders all objects of the table in `format`. Returns 0 or -ENOMEM. JSON output has no trailing
 * newline.
 */
int field_table_write(const struct field_table *table, const struct field_context *ctx,
                      enum field_table_format format, FILE *out);

/* Writes `text`, which must not contain control characters, as a quoted JSON string. */
void field_table_write_json_string(const char *text, FILE *out);

#endif
