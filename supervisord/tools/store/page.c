/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/store/page.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/macro.h"
#include "base/strbuf.h"

#define DIGITS                "0123456789"
#define TIMESTAMP_SECONDS_MAX (INT64_MAX / NS_PER_S - 1)

struct text_slice {
    const char *begin, *end;
};

static const char *find_string(struct text_slice text_slice, const char *string)
{
    return memmem(text_slice.begin, (size_t)(text_slice.end - text_slice.begin), string,
                  strlen(string));
}

/* Finds the next XML element with this name, and advances `rest` past it. */
static bool find_next_element(struct text_slice *rest, const char *name,
                              struct text_slice *ret_content)
{
    char tag[32];

    snprintf(tag, sizeof(tag), "<%s>", name);
    const char *begin = find_string(*rest, tag);
    if (!begin)
        return false;
    begin += strlen(tag);
    snprintf(tag, sizeof(tag), "</%s>", name);
    const char *end = find_string((struct text_slice){begin, rest->end}, tag);
    if (!end)
        return false;
    *ret_content = (struct text_slice){begin, end};
    rest->begin = end + strlen(tag);
    return true;
}

/*
 * Decodes a numeric XML character reference such as "&#xA;" or "&#34;". Returns NUL unless it is
 * ASCII; S3 servers use such references for nothing else.
 */
static char decode_character_reference(struct text_slice *rest)
{
    char reference[8] = "", *end;

    memcpy(reference, rest->begin, MIN(sizeof(reference) - 1, (size_t)(rest->end - rest->begin)));
    if (strncmp(reference, "&#", 2) != 0)
        return '\0';
    const bool is_hex = reference[2] == 'x';
    const long code = strtol(reference + 2 + is_hex, &end, is_hex ? 16 : 10);
    if (*end != ';' || code <= 0 || code > 0x7f)
        return '\0';
    rest->begin += end + 1 - reference;
    return (char)code;
}

/* Decodes the next character of XML text. Returns NUL for markup and for unknown entities. */
static char decode_xml_character(struct text_slice *rest)
{
    static const struct {
        const char *name;
        char character;
    } entities[] = {
        {"&amp;", '&'}, {"&lt;", '<'}, {"&gt;", '>'}, {"&quot;", '"'}, {"&apos;", '\''}};

    if (*rest->begin != '&' && *rest->begin != '<')
        return *rest->begin++;
    for (size_t i = 0; i < ARRAY_SIZE(entities); i++) {
        const size_t length = strlen(entities[i].name);

        if (length <= (size_t)(rest->end - rest->begin) &&
            memcmp(rest->begin, entities[i].name, length) == 0) {
            rest->begin += length;
            return entities[i].character;
        }
    }
    return decode_character_reference(rest);
}

/*
 * Copies the text of the named XML element. Returns false and "" if the element is missing, empty,
 * too long or not plain text.
 */
static bool read_element_text(struct text_slice text_slice, const char *name, char *ret_string,
                              size_t size_bytes)
{
    struct text_slice content;
    size_t used_bytes = 0;
    bool is_valid = find_next_element(&text_slice, name, &content);

    while (is_valid && content.begin < content.end)
        is_valid = used_bytes + 1 < size_bytes &&
                   (ret_string[used_bytes++] = decode_xml_character(&content)) != '\0';
    ret_string[is_valid ? used_bytes : 0] = '\0';
    return ret_string[0] != '\0';
}

static bool read_element_number(struct text_slice text_slice, const char *name,
                                uint64_t *ret_number)
{
    char string[19];

    if (!read_element_text(text_slice, name, string, sizeof(string)) ||
        string[strspn(string, DIGITS)] != '\0')
        return false;
    *ret_number = strtoull(string, NULL, 10);
    return true;
}

/* Parses a timestamp such as "2026-11-22T14:20:01.123Z". */
static bool read_element_time(struct text_slice text_slice, const char *name, int64_t *ret_ns)
{
    char string[40];
    struct tm time_fields = {0};

    if (!read_element_text(text_slice, name, string, sizeof(string)))
        return false;
    const char *cursor = strptime(string, "%Y-%m-%dT%H:%M:%S", &time_fields);
    const int64_t seconds = cursor ? timegm(&time_fields) : 0;
    if (seconds <= 0 || seconds > TIMESTAMP_SECONDS_MAX)
        return false;
    *ret_ns = seconds * NS_PER_S;
    cursor += *cursor == '.';
    for (int64_t unit_ns = NS_PER_S / 10; *cursor >= '0' && *cursor <= '9'; unit_ns /= 10)
        *ret_ns += (*cursor++ - '0') * unit_ns;
    return strcmp(cursor, "Z") == 0;
}

enum listing_entry_kind {
    LISTING_ENTRY_DIRECTORY,
    LISTING_ENTRY_OBJECT,
    LISTING_ENTRY_VERSION,
    LISTING_ENTRY_DELETE_MARKER
};

/*
 * Reads an entry's IsLatest and VersionId elements. If IsLatest is missing, the entry counts as the
 * latest version. That is the safe default, because only older versions may be deleted.
 */
static void read_entry_version(struct text_slice element, struct store_listing_entry *entry)
{
    entry->is_latest_version = !find_string(element, "<IsLatest>false</IsLatest>");
    (void)read_element_text(element, "VersionId", entry->version_id, sizeof(entry->version_id));
}

static int parse_entry(struct text_slice element, enum listing_entry_kind kind,
                       store_page_entry_callback *callback, void *owner)
{
    char key[STORE_KEY_BYTES];
    struct store_listing_entry entry = {.key = key, .is_latest_version = true};

    if (!read_element_text(element, kind == LISTING_ENTRY_DIRECTORY ? "Prefix" : "Key", key,
                           sizeof(key)))
        return -EBADMSG;
    entry.is_delete_marker = kind == LISTING_ENTRY_DELETE_MARKER;
    entry.is_archived = find_string(element, "<StorageClass>GLACIER<") ||
                        find_string(element, "<StorageClass>DEEP_ARCHIVE<");
    if (kind >= LISTING_ENTRY_VERSION)
        read_entry_version(element, &entry);
    if ((kind == LISTING_ENTRY_OBJECT || kind == LISTING_ENTRY_VERSION) &&
        !(read_element_number(element, "Size", &entry.size_bytes) &&
          read_element_time(element, "LastModified", &entry.written_ns) &&
          read_element_text(element, "ETag", entry.etag, sizeof(entry.etag))))
        return -EBADMSG;
    return callback(owner, &entry);
}

static bool read_next_page_cursor(struct text_slice page, bool is_version_listing,
                                  struct store_page_cursor *ret_next_cursor)
{
    char is_truncated_text[8];
    const bool has_token =
        read_element_text(page, is_version_listing ? "NextKeyMarker" : "NextContinuationToken",
                          ret_next_cursor->token, sizeof(ret_next_cursor->token));

    if (!is_version_listing ||
        !read_element_text(page, "NextVersionIdMarker", ret_next_cursor->version_id,
                           sizeof(ret_next_cursor->version_id)))
        ret_next_cursor->version_id[0] = '\0';
    return find_string(page,
                       is_version_listing ? "</ListVersionsResult>" : "</ListBucketResult>") &&
           read_element_text(page, "IsTruncated", is_truncated_text, sizeof(is_truncated_text)) &&
           strcmp(is_truncated_text, has_token ? "true" : "false") == 0;
}

int store_page_parse(const struct store_listing_page *page, store_page_entry_callback *callback,
                     void *owner, struct store_page_cursor *ret_next_cursor)
{
    static const struct {
        const char *name;
        enum listing_entry_kind kind;
    } elements[] = {{"Contents", LISTING_ENTRY_OBJECT},
                    {"Version", LISTING_ENTRY_VERSION},
                    {"DeleteMarker", LISTING_ENTRY_DELETE_MARKER},
                    {"CommonPrefixes", LISTING_ENTRY_DIRECTORY}};
    const struct text_slice whole_page = {page->bytes, page->bytes + page->length};
    uint64_t declared_key_count = 0, count = 0;
    int r = 0;

    if (!read_next_page_cursor(whole_page, page->is_version_listing, ret_next_cursor) ||
        (!page->is_version_listing &&
         !read_element_number(whole_page, "KeyCount", &declared_key_count)))
        return -EBADMSG;
    for (size_t i = 0; i < ARRAY_SIZE(elements); i++) {
        struct text_slice rest = whole_page, element;

        if (page->is_version_listing ? elements[i].kind == LISTING_ENTRY_OBJECT
                                     : elements[i].kind >= LISTING_ENTRY_VERSION)
            continue;
        for (; r == 0 && find_next_element(&rest, elements[i].name, &element); count++)
            r = parse_entry(element, elements[i].kind, callback, owner);
    }
    return r == 0 && !page->is_version_listing && count != declared_key_count ? -EBADMSG : r;
}

static int parse_upload(struct text_slice element, store_page_entry_callback *callback, void *owner)
{
    char key[STORE_KEY_BYTES], id[STORE_PAGE_UPLOAD_ID_BYTES];
    struct store_listing_entry entry = {.key = key, .upload_id = id};

    /* The registry's keys are plain ASCII, so this upload belongs to another program. */
    if (!read_element_text(element, "Key", key, sizeof(key)))
        return 0;
    return read_element_text(element, "UploadId", id, sizeof(id)) &&
                   read_element_time(element, "Initiated", &entry.written_ns)
               ? callback(owner, &entry)
               : -EBADMSG;
}

static int parse_part(struct text_slice element, store_page_entry_callback *callback, void *owner)
{
    struct store_listing_entry entry = {.key = ""};

    return read_element_number(element, "Size", &entry.size_bytes) &&
                   read_element_time(element, "LastModified", &entry.written_ns)
               ? callback(owner, &entry)
               : -EBADMSG;
}

/* Unlike in a listing of objects, the last page may have markers too. */
static bool read_multipart_cursor(struct text_slice page, bool has_parts,
                                  struct store_page_cursor *ret_cursor)
{
    ret_cursor->token[0] = ret_cursor->version_id[0] = '\0';
    (void)read_element_text(page, "NextUploadIdMarker", ret_cursor->upload_id,
                            sizeof(ret_cursor->upload_id));
    if (!find_string(page, has_parts ? "</ListPartsResult>" : "</ListMultipartUploadsResult>"))
        return false;
    return find_string(page, "<IsTruncated>false</IsTruncated>") ||
           read_element_text(page, has_parts ? "NextPartNumberMarker" : "NextKeyMarker",
                             ret_cursor->token, sizeof(ret_cursor->token));
}

int store_page_parse_multipart(const struct store_multipart_page *page,
                               store_page_entry_callback *callback, void *owner,
                               struct store_page_cursor *ret_next_cursor)
{
    struct text_slice rest = {page->bytes, page->bytes + page->length}, element;
    int r = read_multipart_cursor(rest, page->has_parts, ret_next_cursor) ? 0 : -EBADMSG;

    while (r == 0 && find_next_element(&rest, page->has_parts ? "Part" : "Upload", &element))
        r = page->has_parts ? parse_part(element, callback, owner)
                            : parse_upload(element, callback, owner);
    return r;
}

bool store_page_read_element(const char *xml, const char *name, char *ret_text, size_t size_bytes)
{
    return read_element_text((struct text_slice){xml, xml + strlen(xml)}, name, ret_text,
                             size_bytes);
}

bool store_page_strip_prefix(const struct store *store, struct store_listing_entry *entry,
                             const char *requested_prefix)
{
    if (!string_has_prefix(entry->key, store->prefix))
        return false;
    entry->key += strlen(store->prefix);
    return string_has_prefix(entry->key, requested_prefix);
}

int store_page_fail_incomplete(const struct store *store, const char *key)
{
    return err_set(store->err, EBADMSG, "the listing of %s is incomplete", key);
}
