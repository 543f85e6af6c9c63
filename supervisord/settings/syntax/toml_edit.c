/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/syntax/toml_edit.h"

#include <errno.h>
#include <string.h>

#include "supervisord/settings/syntax/toml.h"

struct search {
    const char *key;
    size_t table_length; /* Of the key's first part; 0 for a key of the root table. */

    unsigned error_line;
    bool is_found;
    const char *value, *value_end; /* `value` is NULL if the key is missing or is a table. */
    bool is_in_table;              /* The last header was that of the key's table. */
    bool has_other_form;           /* The table is an inline table, or consists of dotted keys. */
    const char *table_end;         /* The end of the table's last statement, or NULL. */
    const char *first_header;
};

static void examine_statement(void *owner, const struct toml_statement *statement)
{
    struct search *search = owner;
    const size_t length = search->table_length;
    const bool starts_with_table = length > 0 && strcspn(statement->key, ".") == length &&
                                   memcmp(statement->key, search->key, length) == 0;

    if (!statement->value)
        search->is_in_table = starts_with_table && statement->key[length] == '\0';
    if (!statement->value && !search->first_header)
        search->first_header = statement->start;
    if (search->is_in_table)
        search->table_end = statement->end;
    search->has_other_form |= starts_with_table && !search->first_header;
    if (strcmp(statement->key, search->key) == 0) {
        search->is_found = true;
        search->value = statement->value;
        search->value_end = statement->end;
    }
}

static struct search find_key(const struct strbuf *document, const char *key)
{
    const char *dot = strchr(key, '.');
    struct search search = {
        .key = key, .table_length = dot ? (size_t)(dot - key) : 0, .is_in_table = !dot};

    search.error_line =
        toml_scan_statements(document->data, document->length, examine_statement, &search);
    return search;
}

bool toml_edit_has(const struct strbuf *document, const char *key, const char *value)
{
    const struct search search = find_key(document, key);

    if (!value)
        return search.is_found;
    return search.value && (size_t)(search.value_end - search.value) == strlen(value) &&
           string_has_prefix(search.value, value);
}

/* Returns the offset after the inserted bytes. Sets `is_truncated` if they do not fit. */
static size_t insert_bytes(struct strbuf *document, size_t offset, const char *bytes, size_t length)
{
    const size_t tail_length = document->length - offset;

    strbuf_add_bytes(document, bytes, length);
    if (document->is_truncated)
        return offset;
    memmove(document->data + offset + length, document->data + offset, tail_length);
    memcpy(document->data + offset, bytes, length);
    return offset + length;
}

static size_t insert(struct strbuf *document, size_t offset, const char *text)
{
    return insert_bytes(document, offset, text, strlen(text));
}

static void replace_value(struct strbuf *document, const struct search *search, const char *value)
{
    const size_t start = (size_t)(search->value - document->data);
    const size_t end = (size_t)(search->value_end - document->data);

    memmove(document->data + start, document->data + end, document->length - end + 1);
    document->length -= end - start;
    (void)insert(document, start, value);
}

static size_t find_place_for_key(const struct strbuf *document, const struct search *search)
{
    const char *newline = search->table_end ? strchr(search->table_end, '\n') : NULL;

    if (newline)
        return (size_t)(newline + 1 - document->data);
    if (search->table_length == 0 && search->first_header)
        return (size_t)(search->first_header - document->data);
    return document->length;
}

static void add_key(struct strbuf *document, const struct search *search, const char *value)
{
    const bool has_table = search->table_length > 0;
    size_t offset = find_place_for_key(document, search);

    if (offset > 0 && document->data[offset - 1] != '\n')
        offset = insert(document, offset, "\n");
    if (has_table && !search->table_end) {
        offset = insert(document, offset, "[");
        offset = insert_bytes(document, offset, search->key, search->table_length);
        offset = insert(document, offset, "]\n");
    }
    offset =
        insert(document, offset, has_table ? search->key + search->table_length + 1 : search->key);
    offset = insert(document, offset, " = ");
    offset = insert(document, offset, value);
    (void)insert(document, offset, "\n");
}

int toml_edit_set(struct strbuf *document, const char *key, const char *value, struct err *err)
{
    const struct search search = find_key(document, key);
    struct strbuf message = strbuf_from_buffer(err->text, sizeof(err->text));

    if (search.error_line > 0)
        strbuf_format(&message, "is not valid TOML in line %u", search.error_line);
    else if (search.value)
        replace_value(document, &search, value);
    else if (search.is_found)
        strbuf_format(&message, "has a table instead of a value for %s", key);
    else if (search.has_other_form)
        strbuf_format(&message, "needs the header [%.*s] for that table", (int)search.table_length,
                      key);
    else
        add_key(document, &search, value);
    if (message.length == 0 && document->is_truncated)
        strbuf_add(&message, "is too large");
    return message.length > 0 ? -EINVAL : 0;
}
