/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * field_table - a table of fields as people and programs read it: text, JSON or HTML.
 *
 * Spans are words in text and seconds in JSON; instants are local time and RFC 3339. A field that
 * is not known is "-" and null. Text of others reaches a terminal without control characters.
 */
#ifndef SUPERVISORD_CONSOLE_FORMAT_FIELD_TABLE_H
#define SUPERVISORD_CONSOLE_FORMAT_FIELD_TABLE_H

#include "supervisord/console/format/field.h"

enum field_table_format {
    FIELD_TABLE_ROWS,        /* text: a line for each object, under titles */
    FIELD_TABLE_DETAIL,      /* text: one object, a line for each field */
    FIELD_TABLE_HTML,        /* a table element */
    FIELD_TABLE_JSON,        /* an array of objects */
    FIELD_TABLE_JSON_DETAIL, /* one object */
};

/* Returns 0 or -ENOMEM. JSON ends without a newline. */
int field_table_write(const struct field_table *table, const struct field_context *ctx,
                      enum field_table_format format, FILE *out);

/* `text` as a JSON string, with its quotes. It has no control characters. */
void field_table_write_json_text(const char *text, FILE *out);

#endif
