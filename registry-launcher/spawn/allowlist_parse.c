/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/spawn/allowlist_parse.h"

#include <string.h>

struct token {
    const char *text;
    size_t length_bytes;
};

enum allowlist_column {
    COLUMN_NAME,
    COLUMN_USER,
    COLUMN_BINARY_PATH,
    COLUMN_COUNT,
};

struct line {
    struct token tokens[COLUMN_COUNT];
    size_t count; /* Number of tokens found. */
};

static bool is_blank(char byte)
{
    return byte == ' ' || byte == '\t';
}

/* Only printable ASCII is allowed; names and paths need nothing else. */
static bool is_token_char(char byte)
{
    return byte > ' ' && byte < 0x7f;
}

/* Splits a line at whitespace. Returns false for an invalid character or too many tokens. */
static bool split_line(const char *text, size_t length_bytes, struct line *ret_line)
{
    bool in_token = false;

    *ret_line = (struct line){.count = 0};
    for (size_t i = 0; i < length_bytes && text[i] != '#'; i++) {
        if (!is_blank(text[i]) && !is_token_char(text[i]))
            return false;
        if (is_blank(text[i])) {
            in_token = false;
            continue;
        }
        if (!in_token && ret_line->count == COLUMN_COUNT)
            return false;
        if (!in_token)
            ret_line->tokens[ret_line->count++] = (struct token){text + i, 0};
        in_token = true;
        ret_line->tokens[ret_line->count - 1].length_bytes++;
    }
    return true;
}

static bool token_equals(const struct token *token, const char *text)
{
    return strlen(text) == token->length_bytes &&
           memcmp(token->text, text, token->length_bytes) == 0;
}

static enum registry_allowlist_result validate_line(const struct line *line)
{
    const struct registry_allowlist_entry *const entry_for_sizeof = NULL;

    if (line->count != COLUMN_COUNT ||
        line->tokens[COLUMN_NAME].length_bytes >= REGISTRY_NAME_BYTES ||
        line->tokens[COLUMN_USER].length_bytes >= sizeof(entry_for_sizeof->user) ||
        line->tokens[COLUMN_BINARY_PATH].length_bytes >= sizeof(entry_for_sizeof->binary_path))
        return REGISTRY_ALLOWLIST_BAD_LINE;
    if (line->tokens[COLUMN_BINARY_PATH].text[0] != '/')
        return REGISTRY_ALLOWLIST_PATH_NOT_ABSOLUTE;
    return REGISTRY_ALLOWLIST_FOUND;
}

static void copy_token(char *destination, const struct token *token)
{
    memcpy(destination, token->text, token->length_bytes);
    destination[token->length_bytes] = '\0';
}

static bool matches_query(const struct line *line, const struct registry_allowlist_query *query)
{
    return token_equals(&line->tokens[COLUMN_NAME], query->name) &&
           (query->program == NULL ||
            token_equals(&line->tokens[COLUMN_BINARY_PATH], query->program));
}

/* Parses one line and increments `match_count` if it matches `query`. */
static enum registry_allowlist_result parse_line(const struct token *text,
                                                 const struct registry_allowlist_query *query,
                                                 struct registry_allowlist_entry *entry,
                                                 size_t *match_count)
{
    struct line line;

    if (!split_line(text->text, text->length_bytes, &line))
        return REGISTRY_ALLOWLIST_BAD_LINE;
    if (line.count == 0)
        return REGISTRY_ALLOWLIST_FOUND;

    const enum registry_allowlist_result result = validate_line(&line);
    if (result != REGISTRY_ALLOWLIST_FOUND || !matches_query(&line, query))
        return result;
    if ((*match_count)++ > 0)
        return REGISTRY_ALLOWLIST_DUPLICATE_ENTRY;
    copy_token(entry->user, &line.tokens[COLUMN_USER]);
    copy_token(entry->binary_path, &line.tokens[COLUMN_BINARY_PATH]);
    return REGISTRY_ALLOWLIST_FOUND;
}

static struct token get_first_line(const char *text, size_t length_bytes)
{
    struct token line = {text, 0};

    while (line.length_bytes < length_bytes && text[line.length_bytes] != '\n')
        line.length_bytes++;
    return line;
}

enum registry_allowlist_result
registry_allowlist_parse_find_entry(const char *text, size_t length_bytes,
                                    const struct registry_allowlist_query *query,
                                    struct registry_allowlist_entry *ret_entry, size_t *ret_line)
{
    struct registry_allowlist_entry entry;
    size_t match_count = 0, line_number = 0, offset = 0;

    *ret_line = 0;
    if (length_bytes > REGISTRY_ALLOWLIST_FILE_BYTES_MAX)
        return REGISTRY_ALLOWLIST_FILE_TOO_LARGE;

    while (offset < length_bytes) {
        const struct token line = get_first_line(text + offset, length_bytes - offset);
        const enum registry_allowlist_result result =
            parse_line(&line, query, &entry, &match_count);

        line_number++;
        if (result != REGISTRY_ALLOWLIST_FOUND) {
            *ret_line = line_number;
            return result;
        }
        offset += line.length_bytes + 1;
    }
    if (match_count == 0)
        return REGISTRY_ALLOWLIST_NO_SUCH_NAME;
    *ret_entry = entry;
    return REGISTRY_ALLOWLIST_FOUND;
}
