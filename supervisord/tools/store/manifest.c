/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/store/manifest.h"

#include <errno.h>
#include <stdint.h>
#include <string.h>

#include "base/macro.h"
#include "base/text/ascii.h"
#include "supervisord/tools/store/key.h"

#define JSON_DEPTH_MAX        10000 /* The nesting limit of Go's encoding/json. */
#define JSON_STRING_BYTES     STORE_KEY_DIGEST_BYTES
#define NON_ASCII_PLACEHOLDER '?'

enum manifest_part {
    MANIFEST_PART_OTHER,
    MANIFEST_PART_ROOT_OBJECT,
    MANIFEST_PART_CHILD_LIST,
    MANIFEST_PART_CHILD_ENTRY,
    MANIFEST_PART_LAYER_LIST,
    MANIFEST_PART_BLOB_ENTRY, /* The config, or an element of the layer list. */
    MANIFEST_PART_URL_LIST,
    MANIFEST_PART_SUBJECT,
    MANIFEST_PART_ANNOTATIONS
};

/* A JSON object or array that the scanner is inside of. */
struct json_container {
    /* Position in the input of this object's last valid digest value; 0 if it has none. */
    uint32_t digest_offset;
    uint8_t manifest_part;
    bool is_object, has_manifest_media_type;
};

struct json_scanner {
    const char *start, *cursor, *end;
    store_manifest_reference_callback
        *callback; /* NULL during the first pass, which only validates. */
    store_manifest_descriptor_callback *descriptor_callback;
    void *owner;
    struct store_descriptor descriptor; /* The config, layer or index entry that is being read. */
    bool has_urls;
    /* Name of the current JSON member in lower case; "" in an array. */
    char key[JSON_STRING_BYTES];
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

/* Returns true if the next input character is one of those in `char_set`. */

static bool next_char_is_in(const struct json_scanner *json_scanner, const char *char_set)
{
    return json_scanner->cursor < json_scanner->end && *json_scanner->cursor &&
           strchr(char_set, *json_scanner->cursor);
}

static size_t skip_chars(struct json_scanner *json_scanner, const char *char_set)
{
    const char *start = json_scanner->cursor;

    while (next_char_is_in(json_scanner, char_set))
        json_scanner->cursor++;
    return (size_t)(json_scanner->cursor - start);
}

static void skip_space(struct json_scanner *json_scanner)
{
    (void)skip_chars(json_scanner, " \t\r\n");
}

static bool consume_token(struct json_scanner *json_scanner, const char *token)
{
    const size_t length = strlen(token);

    if ((size_t)(json_scanner->end - json_scanner->cursor) < length ||
        memcmp(json_scanner->cursor, token, length) != 0)
        return false;
    json_scanner->cursor += length;
    return true;
}

/* Parses the escape sequence after a backslash. Returns its UTF-16 code unit, or -1. */
static int read_escape(struct json_scanner *json_scanner)
{
    static const char escape_letters[] = "\"\\/bfnrt", escaped_chars[] = "\"\\/\b\f\n\r\t";
    int code = 0;

    if (next_char_is_in(json_scanner, escape_letters))
        return escaped_chars[strchr(escape_letters, *json_scanner->cursor++) - escape_letters];
    if (!consume_token(json_scanner, "u"))
        return -1;
    for (int i = 0; i < 4; i++) {
        if (!next_char_is_in(json_scanner, "0123456789abcdefABCDEF"))
            return -1;
        code = code * 16 + (int)ascii_get_digit_value(*json_scanner->cursor++);
    }
    return code;
}

/*
 * Reads one character of a string. Returns it as ASCII, NON_ASCII_PLACEHOLDER, or -1 for a syntax
 * error.
 */
static int read_character(struct json_scanner *json_scanner, bool fold_case)
{
    /* The non-ASCII letters that Unicode case mapping treats as equal to ASCII letters. */
    static const struct {
        int code;
        char utf8[4], ascii;
    } case_foldings[] = {{0x17f, "\xc5\xbf", 's'},
                         {0x212a, "\xe2\x84\xaa", 'k'},
                         {0x130, "\xc4\xb0", 'i'},
                         {0x131, "\xc4\xb1", 'i'}};

    if (json_scanner->cursor == json_scanner->end || (unsigned char)*json_scanner->cursor < ' ')
        return -1;
    const bool is_escape = consume_token(json_scanner, "\\");
    const int code = is_escape ? read_escape(json_scanner) : (unsigned char)*json_scanner->cursor;
    for (size_t i = 0; fold_case && code >= 0x80 && i < ARRAY_SIZE(case_foldings); i++)
        if (is_escape ? code == case_foldings[i].code
                      : consume_token(json_scanner, case_foldings[i].utf8))
            return case_foldings[i].ascii;
    json_scanner->cursor += !is_escape;
    if (fold_case && code >= 'A' && code <= 'Z')
        return code | 0x20;
    return code == 0 || code >= 0x80 ? NON_ASCII_PLACEHOLDER : code;
}

/*
 * Reads a JSON string. An overlong string is truncated and ends with NON_ASCII_PLACEHOLDER, so that
 * it matches no known name or digest.
 */
static bool read_json_string(struct json_scanner *json_scanner, bool fold_case,
                             char ret_string[JSON_STRING_BYTES])
{
    size_t length = 0;

    if (!consume_token(json_scanner, "\""))
        return false;
    while (!consume_token(json_scanner, "\"")) {
        const int character = read_character(json_scanner, fold_case);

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

static bool is_member_named(const struct json_scanner *json_scanner, const char *key)
{
    return strcmp(json_scanner->key, key) == 0;
}

static struct json_container *get_current_container(struct json_scanner *json_scanner)
{
    return &json_scanner->containers[json_scanner->depth - 1];
}

static bool is_descriptor(enum manifest_part part)
{
    return part == MANIFEST_PART_CHILD_ENTRY || part == MANIFEST_PART_BLOB_ENTRY;
}

static int read_string_value(struct json_scanner *json_scanner)
{
    struct json_container *container = get_current_container(json_scanner);
    const uint32_t offset = (uint32_t)(json_scanner->cursor - json_scanner->start);
    char value[JSON_STRING_BYTES], digest[STORE_KEY_DIGEST_BYTES];

    if (!read_json_string(json_scanner, false, value))
        return -EBADMSG;
    if (is_member_named(json_scanner, "mediatype")) {
        const bool is_known_type = is_manifest_media_type(value);

        container->has_manifest_media_type |= is_known_type;
        json_scanner->has_known_media_type |=
            container->manifest_part == MANIFEST_PART_ROOT_OBJECT &&
            (is_known_type || value[0] == '\0');
        json_scanner->has_unknown_media_type |=
            container->manifest_part == MANIFEST_PART_ROOT_OBJECT && !is_known_type;
    }
    json_scanner->has_urls |= container->manifest_part == MANIFEST_PART_URL_LIST;
    if (container->manifest_part == MANIFEST_PART_ANNOTATIONS ||
        !(is_member_named(json_scanner, "digest") || is_member_named(json_scanner, "blobsum")) ||
        !store_key_parse_digest(value, strlen(value), digest))
        return 0;
    if (is_descriptor(container->manifest_part))
        memcpy(json_scanner->descriptor.digest, digest, strlen(digest) + 1);
    if (!json_scanner->callback)
        return 0;
    if (container->manifest_part == MANIFEST_PART_SUBJECT)
        return json_scanner->callback(json_scanner->owner, digest, STORE_REFERENCE_OCI_SUBJECT);
    if (container->manifest_part == MANIFEST_PART_CHILD_ENTRY)
        return json_scanner->callback(json_scanner->owner, digest, STORE_REFERENCE_CHILD_MANIFEST);
    container->digest_offset = offset;
    return json_scanner->callback(json_scanner->owner, digest, STORE_REFERENCE_BLOB);
}

/* Returns 0 unless the characters are a plain decimal number of up to 18 digits. */
static uint64_t parse_size(const char *digits, size_t length)
{
    uint64_t size = 0;

    for (size_t i = 0; i < length; i++) {
        if (digits[i] < '0' || digits[i] > '9' || i == 18)
            return 0;
        size = size * 10 + (uint64_t)(digits[i] - '0');
    }
    return size;
}

/*
 * Skips true, false, null or a number of any size, and records the schemaVersion and a descriptor's
 * size.
 */
static int read_json_scalar(struct json_scanner *json_scanner)
{
    const char *start = json_scanner->cursor;

    if (consume_token(json_scanner, "true") || consume_token(json_scanner, "false") ||
        consume_token(json_scanner, "null"))
        return 0;
    if (!next_char_is_in(json_scanner, "-0123456789"))
        return -EBADMSG;
    const size_t length = skip_chars(json_scanner, "+-.eE0123456789");
    if (is_descriptor(get_current_container(json_scanner)->manifest_part) &&
        is_member_named(json_scanner, "size"))
        json_scanner->descriptor.size_bytes = parse_size(start, length);
    if (length == 1 && json_scanner->depth == 1 && is_member_named(json_scanner, "schemaversion")) {
        json_scanner->is_schema1 |= *start == '1';
        json_scanner->is_schema2 |= *start == '2';
    }
    return 0;
}

/*
 * Determines which part of a manifest (index entry, subject, annotations ...) the JSON object or
 * array at the cursor is.
 */
static enum manifest_part classify_json_container(struct json_scanner *json_scanner)
{
    const enum manifest_part parent = get_current_container(json_scanner)->manifest_part;

    if (parent == MANIFEST_PART_ANNOTATIONS || is_member_named(json_scanner, "annotations"))
        return MANIFEST_PART_ANNOTATIONS;
    if (parent == MANIFEST_PART_CHILD_LIST)
        return MANIFEST_PART_CHILD_ENTRY;
    if (parent == MANIFEST_PART_LAYER_LIST)
        return MANIFEST_PART_BLOB_ENTRY;
    if (parent == MANIFEST_PART_BLOB_ENTRY && is_member_named(json_scanner, "urls"))
        return MANIFEST_PART_URL_LIST;
    if (parent != MANIFEST_PART_ROOT_OBJECT)
        return MANIFEST_PART_OTHER;
    if (is_member_named(json_scanner, "manifests"))
        return MANIFEST_PART_CHILD_LIST;
    if (is_member_named(json_scanner, "layers") || is_member_named(json_scanner, "fslayers"))
        return MANIFEST_PART_LAYER_LIST;
    if (is_member_named(json_scanner, "config"))
        return MANIFEST_PART_BLOB_ENTRY;
    return is_member_named(json_scanner, "subject") ? MANIFEST_PART_SUBJECT : MANIFEST_PART_OTHER;
}

static int enter_json_container(struct json_scanner *json_scanner, enum manifest_part part)
{
    if (json_scanner->depth == JSON_DEPTH_MAX)
        return -EBADMSG;
    json_scanner->containers[json_scanner->depth++] = (struct json_container){
        .manifest_part = (uint8_t)part, .is_object = *json_scanner->cursor++ == '{'};
    if (is_descriptor(part)) {
        json_scanner->descriptor.digest[0] = '\0';
        json_scanner->descriptor.size_bytes = 0;
        json_scanner->has_urls = false;
    }
    return 0;
}

static int report_descriptor(struct json_scanner *json_scanner,
                             const struct json_container *container)
{
    struct store_descriptor *descriptor = &json_scanner->descriptor;

    if (!is_descriptor(container->manifest_part) || descriptor->digest[0] == '\0')
        return 0;
    if (container->manifest_part == MANIFEST_PART_BLOB_ENTRY)
        descriptor->kind =
            json_scanner->has_urls ? STORE_DESCRIPTOR_FOREIGN_LAYER : STORE_DESCRIPTOR_BLOB;
    else
        descriptor->kind = container->has_manifest_media_type ? STORE_DESCRIPTOR_MANIFEST
                                                              : STORE_DESCRIPTOR_OTHER_INDEX_ENTRY;
    return json_scanner->descriptor_callback(json_scanner->owner, descriptor);
}

/*
 * Handles the end of a JSON object or array. If the object has a digest and a manifest media type,
 * reports the digest as a child manifest. This must wait until the end, because the two members can
 * come in either order.
 */
static int leave_json_container(struct json_scanner *json_scanner)
{
    const struct json_container *container = &json_scanner->containers[--json_scanner->depth];
    const char *cursor = json_scanner->cursor;
    char digest[JSON_STRING_BYTES];

    if (json_scanner->descriptor_callback)
        return report_descriptor(json_scanner, container);
    if (!container->has_manifest_media_type || container->digest_offset == 0)
        return 0;
    json_scanner->cursor = json_scanner->start + container->digest_offset;
    const bool is_valid_string = read_json_string(json_scanner, false, digest);
    json_scanner->cursor = cursor;
    return is_valid_string
               ? json_scanner->callback(json_scanner->owner, digest, STORE_REFERENCE_CHILD_MANIFEST)
               : -EBADMSG;
}

/*
 * Reads one object member or array element. If its value is an object or array, only the opening
 * bracket is read.
 */
static int read_json_member(struct json_scanner *json_scanner)
{
    json_scanner->key[0] = '\0';
    skip_space(json_scanner);
    if (get_current_container(json_scanner)->is_object) {
        if (!read_json_string(json_scanner, true, json_scanner->key))
            return -EBADMSG;
        skip_space(json_scanner);
        if (!consume_token(json_scanner, ":"))
            return -EBADMSG;
        skip_space(json_scanner);
    }
    /* Distribution 2.8 stores a schema 1 manifest without checking its schemaVersion. */
    json_scanner->is_schema1 |=
        json_scanner->depth == 1 && is_member_named(json_scanner, "fslayers");
    if (next_char_is_in(json_scanner, "{["))
        return enter_json_container(json_scanner, classify_json_container(json_scanner));
    return next_char_is_in(json_scanner, "\"") ? read_string_value(json_scanner)
                                               : read_json_scalar(json_scanner);
}

static int scan_json_document(struct json_scanner *json_scanner)
{
    bool is_first_member = true;

    json_scanner->cursor = json_scanner->start;
    skip_space(json_scanner);
    int r = next_char_is_in(json_scanner, "{")
                ? enter_json_container(json_scanner, MANIFEST_PART_ROOT_OBJECT)
                : -EBADMSG;
    while (r == 0 && json_scanner->depth > 0) {
        const size_t depth = json_scanner->depth;

        skip_space(json_scanner);
        if (consume_token(json_scanner, get_current_container(json_scanner)->is_object ? "}" : "]"))
            r = leave_json_container(json_scanner);
        else
            r = is_first_member || consume_token(json_scanner, ",") ? read_json_member(json_scanner)
                                                                    : -EBADMSG;
        is_first_member = json_scanner->depth > depth;
    }
    skip_space(json_scanner);
    return r == 0 && json_scanner->cursor != json_scanner->end ? -EBADMSG : r;
}

static void init_scanner(struct json_scanner *json_scanner, const char *bytes, size_t length)
{
    memset(json_scanner, 0, offsetof(struct json_scanner, containers));
    json_scanner->start = bytes;
    json_scanner->end = bytes + length;
}

int store_manifest_parse(const char *bytes, size_t length,
                         store_manifest_reference_callback *callback, void *owner)
{
    struct json_scanner json_scanner;

    init_scanner(&json_scanner, bytes, length);
    const int r = length <= UINT32_MAX ? scan_json_document(&json_scanner) : -EBADMSG;
    if (r < 0)
        return r;
    if (!json_scanner.is_schema1 &&
        (!json_scanner.is_schema2 ||
         (json_scanner.has_unknown_media_type && !json_scanner.has_known_media_type)))
        return -ENOTSUP;
    json_scanner.callback = callback;
    json_scanner.owner = owner;
    return scan_json_document(&json_scanner);
}

bool store_manifest_is_schema1(const char *bytes, size_t length)
{
    struct json_scanner json_scanner;

    init_scanner(&json_scanner, bytes, length);
    return length <= UINT32_MAX && scan_json_document(&json_scanner) == 0 &&
           json_scanner.is_schema1;
}

int store_manifest_list_descriptors(const char *bytes, size_t length,
                                    store_manifest_descriptor_callback *callback, void *owner)
{
    struct json_scanner json_scanner;

    init_scanner(&json_scanner, bytes, length);
    json_scanner.descriptor_callback = callback;
    json_scanner.owner = owner;
    return scan_json_document(&json_scanner);
}
