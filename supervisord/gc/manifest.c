/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/gc/manifest.h"

#include <errno.h>
#include <stdint.h>
#include <string.h>

#include "base/macro.h"
#include "supervisord/gc/key.h"

#define JSON_DEPTH_MAX        10000 /* The nesting limit of Go's encoding/json. */
#define JSON_STRING_BYTES     GC_KEY_DIGEST_BYTES
#define NON_ASCII_PLACEHOLDER '?'

enum manifest_part {
    PART_OTHER,
    PART_ROOT_OBJECT,
    PART_MANIFESTS_ARRAY,
    PART_MANIFESTS_ENTRY,
    PART_SUBJECT,
    PART_ANNOTATIONS
};

/* A JSON object or array that the scanner is inside of. */
struct json_container {
    /* Position in the input of this object's last valid digest value; 0 if it has none. */
    uint32_t digest_offset;
    uint8_t part;
    bool is_object, has_manifest_type;
};

struct scanner {
    const char *start, *cursor, *end;
    gc_manifest_callback *callback; /* NULL during the first pass, which only validates. */
    void *owner;
    char
        key[JSON_STRING_BYTES]; /* Name of the current JSON member in lower case; "" in an array. */
    bool is_schema1, is_schema2, has_known_media_type, has_unknown_media_type;
    size_t depth;
    struct json_container containers[JSON_DEPTH_MAX];
};

static bool is_manifest_media_type(const char *media_type)
{
    static const char types[][64] = {
        "application/vnd.oci.image.manifest.v1+json",
        "application/vnd.oci.image.index.v1+json",
        "application/vnd.docker.distribution.manifest.v2+json",
        "application/vnd.docker.distribution.manifest.list.v2+json",
        "application/vnd.docker.distribution.manifest.v1+json",
        "application/vnd.docker.distribution.manifest.v1+prettyjws",
    };

    for (size_t i = 0; i < ARRAY_SIZE(types); i++)
        if (strcmp(media_type, types[i]) == 0)
            return true;
    return false;
}

/* Returns true if the next input character is one of those in `set`. */

static bool next_char_is_in(const struct scanner *scanner, const char *set)
{
    return scanner->cursor < scanner->end && *scanner->cursor && strchr(set, *scanner->cursor);
}

static size_t skip_chars(struct scanner *scanner, const char *set)
{
    const char *start = scanner->cursor;

    while (next_char_is_in(scanner, set))
        scanner->cursor++;
    return (size_t)(scanner->cursor - start);
}

static void skip_space(struct scanner *scanner)
{
    (void)skip_chars(scanner, " \t\r\n");
}

static bool consume_token(struct scanner *scanner, const char *token)
{
    const size_t length = strlen(token);

    if ((size_t)(scanner->end - scanner->cursor) < length ||
        memcmp(scanner->cursor, token, length) != 0)
        return false;
    scanner->cursor += length;
    return true;
}

/* Parses the escape sequence after a backslash. Returns its UTF-16 code unit, or -1. */
static int read_escape(struct scanner *scanner)
{
    static const char escape_letters[] = "\"\\/bfnrt", escaped_chars[] = "\"\\/\b\f\n\r\t";
    int code = 0;

    if (next_char_is_in(scanner, escape_letters))
        return escaped_chars[strchr(escape_letters, *scanner->cursor++) - escape_letters];
    if (!consume_token(scanner, "u"))
        return -1;
    for (int i = 0; i < 4; i++) {
        if (!next_char_is_in(scanner, "0123456789abcdefABCDEF"))
            return -1;
        const int digit = *scanner->cursor++;
        code = code * 16 + (digit <= '9' ? digit - '0' : (digit | 0x20) - 'a' + 10);
    }
    return code;
}

/* Reads one character of a string. Returns it as ASCII, NON_ASCII_PLACEHOLDER, or -1 for a syntax error. */
static int read_character(struct scanner *scanner, bool fold_case)
{
    /* The non-ASCII letters that Unicode case mapping treats as equal to ASCII letters. */
    static const struct {
        int code;
        char utf8[4], ascii;
    } case_foldings[] = {{0x17f, "\xc5\xbf", 's'},
                         {0x212a, "\xe2\x84\xaa", 'k'},
                         {0x130, "\xc4\xb0", 'i'},
                         {0x131, "\xc4\xb1", 'i'}};

    if (scanner->cursor == scanner->end || (unsigned char)*scanner->cursor < ' ')
        return -1;
    const bool is_escape = consume_token(scanner, "\\");
    const int code = is_escape ? read_escape(scanner) : (unsigned char)*scanner->cursor;
    for (size_t i = 0; fold_case && code >= 0x80 && i < ARRAY_SIZE(case_foldings); i++)
        if (is_escape ? code == case_foldings[i].code
                      : consume_token(scanner, case_foldings[i].utf8))
            return case_foldings[i].ascii;
    scanner->cursor += !is_escape;
    if (fold_case && code >= 'A' && code <= 'Z')
        return code | 0x20;
    return code == 0 || code >= 0x80 ? NON_ASCII_PLACEHOLDER : code;
}

/*
 * Reads a JSON string. An overlong string is truncated and ends with NON_ASCII_PLACEHOLDER, so that it matches
 * no known name or digest.
 */
static bool read_string(struct scanner *scanner, bool fold_case, char ret_string[JSON_STRING_BYTES])
{
    size_t length = 0;

    if (!consume_token(scanner, "\""))
        return false;
    while (!consume_token(scanner, "\"")) {
        const int character = read_character(scanner, fold_case);

        if (character < 0)
            return false;
        if (length + 1 < JSON_STRING_BYTES)
            ret_string[length++] = (char)character;
        else
            ret_string[length - 1] = NON_ASCII_PLACEHOLDER;
    }
    ret_string[length] = '\0';
    return true;
}

/* Returns true if the current JSON member has this name. */

static bool is_member_named(const struct scanner *scanner, const char *key)
{
    return strcmp(scanner->key, key) == 0;
}

static struct json_container *current_container(struct scanner *scanner)
{
    return &scanner->containers[scanner->depth - 1];
}

static int read_string_value(struct scanner *scanner)
{
    struct json_container *container = current_container(scanner);
    const uint32_t offset = (uint32_t)(scanner->cursor - scanner->start);
    char value[JSON_STRING_BYTES], digest[GC_KEY_DIGEST_BYTES];

    if (!read_string(scanner, false, value))
        return -EBADMSG;
    if (is_member_named(scanner, "mediatype")) {
        const bool is_known_type = is_manifest_media_type(value);

        container->has_manifest_type |= is_known_type;
        scanner->has_known_media_type |=
            container->part == PART_ROOT_OBJECT && (is_known_type || value[0] == '\0');
        scanner->has_unknown_media_type |= container->part == PART_ROOT_OBJECT && !is_known_type;
    }
    if (!scanner->callback || container->part == PART_ANNOTATIONS ||
        !(is_member_named(scanner, "digest") || is_member_named(scanner, "blobsum")) ||
        !gc_key_parse_digest(value, strlen(value), digest))
        return 0;
    if (container->part == PART_SUBJECT)
        return scanner->callback(scanner->owner, digest, GC_REFERENCE_SUBJECT);
    if (container->part == PART_MANIFESTS_ENTRY)
        return scanner->callback(scanner->owner, digest, GC_REFERENCE_CHILD);
    container->digest_offset = offset;
    return scanner->callback(scanner->owner, digest, GC_REFERENCE_BLOB);
}

/*
 * Skips true, false, null or a number, and records the schemaVersion. Numbers are not converted, so
 * they may have any size.
 */
static int read_scalar(struct scanner *scanner)
{
    const char *start = scanner->cursor;

    if (consume_token(scanner, "true") || consume_token(scanner, "false") ||
        consume_token(scanner, "null"))
        return 0;
    if (!next_char_is_in(scanner, "-0123456789"))
        return -EBADMSG;
    if (skip_chars(scanner, "+-.eE0123456789") == 1 && scanner->depth == 1 &&
        is_member_named(scanner, "schemaversion")) {
        scanner->is_schema1 |= *start == '1';
        scanner->is_schema2 |= *start == '2';
    }
    return 0;
}

/*
 * Determines which part of a manifest (index entry, subject, annotations ...) the JSON object or
 * array at the cursor is.
 */
static enum manifest_part classify_container(struct scanner *scanner)
{
    const enum manifest_part parent = current_container(scanner)->part;

    if (parent == PART_ANNOTATIONS || is_member_named(scanner, "annotations"))
        return PART_ANNOTATIONS;
    if (parent == PART_MANIFESTS_ARRAY)
        return PART_MANIFESTS_ENTRY;
    if (parent == PART_ROOT_OBJECT && is_member_named(scanner, "manifests"))
        return PART_MANIFESTS_ARRAY;
    return parent == PART_ROOT_OBJECT && is_member_named(scanner, "subject") ? PART_SUBJECT
                                                                             : PART_OTHER;
}

static int open_container(struct scanner *scanner, enum manifest_part part)
{
    if (scanner->depth == JSON_DEPTH_MAX)
        return -EBADMSG;
    scanner->containers[scanner->depth++] =
        (struct json_container){.part = (uint8_t)part, .is_object = *scanner->cursor++ == '{'};
    return 0;
}

/*
 * Handles the end of a JSON object or array. If the object has a digest and a manifest media type,
 * reports the digest as a child manifest. This must wait until the end, because the two members can
 * come in either order.
 */
static int close_container(struct scanner *scanner)
{
    const struct json_container *container = &scanner->containers[--scanner->depth];
    const char *cursor = scanner->cursor;
    char digest[JSON_STRING_BYTES];

    if (!container->has_manifest_type || container->digest_offset == 0)
        return 0;
    scanner->cursor = scanner->start + container->digest_offset;
    const bool is_valid_string = read_string(scanner, false, digest);
    scanner->cursor = cursor;
    return is_valid_string ? scanner->callback(scanner->owner, digest, GC_REFERENCE_CHILD)
                           : -EBADMSG;
}

/*
 * Reads one object member or array element. If its value is an object or array, only the opening
 * bracket is read.
 */
static int read_member(struct scanner *scanner)
{
    scanner->key[0] = '\0';
    skip_space(scanner);
    if (current_container(scanner)->is_object) {
        if (!read_string(scanner, true, scanner->key))
            return -EBADMSG;
        skip_space(scanner);
        if (!consume_token(scanner, ":"))
            return -EBADMSG;
        skip_space(scanner);
    }
    /* Distribution 2.8 stores a schema 1 manifest without checking its schemaVersion. */
    scanner->is_schema1 |= scanner->depth == 1 && is_member_named(scanner, "fslayers");
    if (next_char_is_in(scanner, "{["))
        return open_container(scanner, classify_container(scanner));
    return next_char_is_in(scanner, "\"") ? read_string_value(scanner) : read_scalar(scanner);
}

static int scan_document(struct scanner *scanner)
{
    bool is_first_member = true;

    scanner->cursor = scanner->start;
    skip_space(scanner);
    int r = next_char_is_in(scanner, "{") ? open_container(scanner, PART_ROOT_OBJECT) : -EBADMSG;
    while (r == 0 && scanner->depth > 0) {
        const size_t depth = scanner->depth;

        skip_space(scanner);
        if (consume_token(scanner, current_container(scanner)->is_object ? "}" : "]"))
            r = close_container(scanner);
        else
            r = is_first_member || consume_token(scanner, ",") ? read_member(scanner) : -EBADMSG;
        is_first_member = scanner->depth > depth;
    }
    skip_space(scanner);
    return r == 0 && scanner->cursor != scanner->end ? -EBADMSG : r;
}

int gc_manifest_parse(const char *bytes, size_t length, gc_manifest_callback *callback, void *owner)
{
    struct scanner scanner;

    memset(&scanner, 0, offsetof(struct scanner, containers));
    scanner.start = bytes;
    scanner.end = bytes + length;
    const int r = length <= UINT32_MAX ? scan_document(&scanner) : -EBADMSG;
    if (r < 0)
        return r;
    if (!scanner.is_schema1 &&
        (!scanner.is_schema2 || (scanner.has_unknown_media_type && !scanner.has_known_media_type)))
        return -ENOTSUP;
    scanner.callback = callback;
    scanner.owner = owner;
    return scan_document(&scanner);
}
