/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/syntax/toml.h"

#include <stdint.h>

#include "base/strbuf.h"

#define BLANKS         " \t"
#define BARE_KEY_CHARS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-"
#define DEPTH_MAX      128

struct scanner {
    const char *next;
    struct strbuf key;           /* Of the current value. */
    toml_value_handler *handler; /* May be NULL. */
    void *owner;
};

/* Skips `token` if it is next. */
static bool skip(struct scanner *scanner, const char *token)
{
    const bool is_next = string_has_prefix(scanner->next, token);

    scanner->next += is_next ? strlen(token) : 0;
    return is_next;
}

static void skip_any(struct scanner *scanner, const char *chars)
{
    scanner->next += strspn(scanner->next, chars);
}

static void skip_blank_lines_and_comments(struct scanner *scanner)
{
    for (skip_any(scanner, BLANKS "\r\n"); skip(scanner, "#"); skip_any(scanner, BLANKS "\r\n"))
        scanner->next += strcspn(scanner->next, "\n");
}

/* Decodes `digit_count` hexadecimal digits into UTF-8. U+0000 becomes '?', to keep a C string. */
static bool scan_code_point(struct scanner *scanner, size_t digit_count, struct strbuf *text)
{
    static const uint8_t first_byte_prefixes[] = {0x00, 0xc0, 0xe0, 0xf0};
    uint32_t code = 0;

    if (strspn(scanner->next, "0123456789abcdefABCDEF") < digit_count)
        return false;
    for (; digit_count > 0; digit_count--, scanner->next++)
        code = code * 16 + (*scanner->next & 0xf) + (*scanner->next > '9' ? 9 : 0);
    int following = (code >= 0x80) + (code >= 0x800) + (code >= 0x10000);
    strbuf_format(text, "%c",
                  code == 0 ? '?' : (int)(first_byte_prefixes[following] | code >> 6 * following));
    while (following-- > 0)
        strbuf_format(text, "%c", (int)(0x80 | (code >> 6 * following & 0x3f)));
    return code <= 0x10ffff;
}

/* Decodes what follows a backslash. */
static bool scan_escape(struct scanner *scanner, bool is_multiline, struct strbuf *text)
{
    static const char letters[] = "btnfre\"\\", characters[] = "\b\t\n\f\r\033\"\\";
    const char *letter = memchr(letters, *scanner->next, sizeof(letters) - 1);

    if (letter) {
        strbuf_add_bytes(text, &characters[letter - letters], 1);
        scanner->next++;
        return true;
    }
    if (is_multiline && scanner->next[strspn(scanner->next, BLANKS "\r")] == '\n') {
        skip_any(scanner, BLANKS "\r\n");
        return true;
    }
    if (skip(scanner, "x"))
        return scan_code_point(scanner, 2, text);
    if (skip(scanner, "u"))
        return scan_code_point(scanner, 4, text);
    return skip(scanner, "U") && scan_code_point(scanner, 8, text);
}

static bool scan_string(struct scanner *scanner, struct strbuf *text)
{
    const bool has_escapes = *scanner->next == '"';
    const char *triple = has_escapes ? "\"\"\"" : "'''", *single = triple + 2;
    const bool is_multiline = skip(scanner, triple);

    if (!is_multiline)
        scanner->next++;
    else if (!skip(scanner, "\n"))
        (void)skip(scanner, "\r\n");
    for (;;) {
        /* A multi-line string may end with one or two quotes of its own. */
        if (is_multiline ? strspn(scanner->next, single) == 3 : *scanner->next == *single)
            return skip(scanner, is_multiline ? triple : single);
        if (*scanner->next == '\0' || (*scanner->next == '\n' && !is_multiline))
            return false;
        if (!has_escapes || !skip(scanner, "\\"))
            strbuf_add_bytes(text, scanner->next++, 1);
        else if (!scan_escape(scanner, is_multiline, text))
            return false;
    }
}

static bool is_at_string(const struct scanner *scanner)
{
    return *scanner->next == '"' || *scanner->next == '\'';
}

/* Replaces the current key after its first `parent_length` bytes by the next, dotted key. */
static bool scan_key(struct scanner *scanner, size_t parent_length)
{
    struct strbuf *key = &scanner->key;

    key->length = parent_length;
    do {
        skip_any(scanner, BLANKS);
        strbuf_add(key, ".");
        const size_t start = key->length, bare_length = strspn(scanner->next, BARE_KEY_CHARS);
        strbuf_add_bytes(key, scanner->next, bare_length);
        scanner->next += bare_length;
        if (bare_length == 0 && !(is_at_string(scanner) && scan_string(scanner, key)))
            return false;
        /* A dot within quotes does not separate keys. */
        for (char *dot; (dot = strchr(key->data + start, '.')) != NULL;)
            *dot = '?';
        skip_any(scanner, BLANKS);
    } while (skip(scanner, "."));
    return true;
}

static bool report(struct scanner *scanner, enum toml_type type, const struct strbuf *text)
{
    const struct toml_value value = {scanner->key.data + 1, type, text ? text->data : "",
                                     text && text->is_truncated};

    return !scanner->handler || scanner->handler(scanner->owner, &value);
}

static bool scan_scalar(struct scanner *scanner)
{
    char buffer[TOML_VALUE_BYTES];
    struct strbuf text = strbuf_from_buffer(buffer, sizeof(buffer));

    if (is_at_string(scanner))
        return scan_string(scanner, &text) && report(scanner, TOML_STRING, &text);
    size_t length = strspn(scanner->next, BARE_KEY_CHARS "+.: "); /* A date may contain a space. */
    while (length > 0 && scanner->next[length - 1] == ' ')
        length--;
    strbuf_add_bytes(&text, scanner->next, length);
    scanner->next += length;
    return length > 0 && report(scanner, TOML_BARE, &text);
}

static bool scan_value(struct scanner *scanner, unsigned depth)
{
    const size_t key_length = scanner->key.length;
    const bool is_table = skip(scanner, "{");
    const char *end = is_table ? "}" : "]";

    if (!is_table && !skip(scanner, "["))
        return scan_scalar(scanner);
    if (depth == DEPTH_MAX || (is_table && !report(scanner, TOML_TABLE, NULL)))
        return false;
    do {
        skip_blank_lines_and_comments(scanner);
        if (*scanner->next == *end)
            break;
        if (is_table && !(scan_key(scanner, key_length) && skip(scanner, "=")))
            return false;
        skip_any(scanner, BLANKS);
        if (!scan_value(scanner, depth + 1))
            return false;
        scanner->key.data[scanner->key.length = key_length] = '\0';
        skip_blank_lines_and_comments(scanner);
    } while (skip(scanner, ","));
    return skip(scanner, end);
}

/* Scans a header or a key with its value. `table_length` is the length of the header's key. */
static bool scan_statement(struct scanner *scanner, size_t *table_length, const char **ret_value)
{
    if (skip(scanner, "[")) {
        const char *end = skip(scanner, "[") ? "]]" : "]";

        if (!scan_key(scanner, 0) || !skip(scanner, end))
            return false;
        *table_length = scanner->key.length;
        return report(scanner, TOML_TABLE, NULL);
    }
    if (!scan_key(scanner, *table_length) || !skip(scanner, "="))
        return false;
    skip_any(scanner, BLANKS);
    *ret_value = scanner->next;
    return scan_value(scanner, 0);
}

static unsigned scan_document(const char *text, size_t length, toml_value_handler *handler,
                              toml_statement_handler *statement_handler, void *owner)
{
    char key[TOML_VALUE_BYTES];
    struct scanner scanner = {text, strbuf_from_buffer(key, sizeof(key)), handler, owner};
    size_t table_length = 0;
    unsigned line = 1;

    (void)skip(&scanner, "\xef\xbb\xbf"); /* The byte order mark. */
    do {
        skip_blank_lines_and_comments(&scanner);
        if (scanner.next == text + length)
            return 0;
        struct toml_statement statement = {.key = key + 1, .start = scanner.next};
        if (!scan_statement(&scanner, &table_length, &statement.value))
            break;
        statement.end = scanner.next;
        if (statement_handler)
            statement_handler(owner, &statement);
        skip_any(&scanner, BLANKS "\r");
    } while (strchr("#\n", *scanner.next));
    for (; text < scanner.next; text++)
        line += *text == '\n';
    return line;
}

unsigned toml_scan(const char *text, size_t length, toml_value_handler *handler, void *owner)
{
    return scan_document(text, length, handler, NULL, owner);
}

unsigned toml_scan_statements(const char *text, size_t length, toml_statement_handler *handler,
                              void *owner)
{
    return scan_document(text, length, NULL, handler, owner);
}
