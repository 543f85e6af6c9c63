/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/gc/gc_page.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define DIGITS      "0123456789"
#define SECONDS_MAX (INT64_MAX / NS_PER_S - 1)

struct span {
    const char *begin, *end;
};

static const char *find(struct span span, const char *text)
{
    return memmem(span.begin, (size_t)(span.end - span.begin), text, strlen(text));
}

/* The content of the next such element; `rest` then begins behind it. */
static bool next_element(struct span *rest, const char *name, struct span *ret_content)
{
    char tag[32];

    snprintf(tag, sizeof(tag), "<%s>", name);
    const char *begin = find(*rest, tag);
    if (!begin)
        return false;
    begin += strlen(tag);
    snprintf(tag, sizeof(tag), "</%s>", name);
    const char *end = find((struct span){begin, rest->end}, tag);
    if (!end)
        return false;
    *ret_content = (struct span){begin, end};
    rest->begin = end + strlen(tag);
    return true;
}

/* NUL: markup, or an entity that is not known. */
static char next_character(struct span *rest)
{
    static const struct {
        const char *text;
        char character;
    } entities[] = {{"&amp;", '&'}, {"&lt;", '<'},    {"&gt;", '>'},  {"&quot;", '"'},
                    {"&#34;", '"'}, {"&apos;", '\''}, {"&#39;", '\''}};

    if (*rest->begin != '&' && *rest->begin != '<')
        return *rest->begin++;
    for (size_t at = 0; at < sizeof(entities) / sizeof(entities[0]); at++) {
        const size_t length = strlen(entities[at].text);

        if (length <= (size_t)(rest->end - rest->begin) &&
            memcmp(rest->begin, entities[at].text, length) == 0) {
            rest->begin += length;
            return entities[at].character;
        }
    }
    return '\0';
}

/* False: it is missing, empty, too long or no text. */
static bool read_text(struct span span, const char *name, char *ret_text, size_t size_bytes)
{
    struct span content;
    size_t used = 0;

    if (!next_element(&span, name, &content))
        return false;
    while (content.begin < content.end && used + 1 < size_bytes)
        if ((ret_text[used++] = next_character(&content)) == '\0')
            return false;
    ret_text[used] = '\0';
    return used > 0 && content.begin == content.end;
}

static bool read_number(struct span span, const char *name, uint64_t *ret_number)
{
    char text[19];

    if (!read_text(span, name, text, sizeof(text)) || text[strspn(text, DIGITS)] != '\0')
        return false;
    *ret_number = strtoull(text, NULL, 10);
    return true;
}

/* "2026-11-22T14:20:01.123Z" */
static bool read_time(struct span span, int64_t *ret_ns)
{
    char text[40];
    struct tm parts = {0};

    if (!read_text(span, "LastModified", text, sizeof(text)))
        return false;
    const char *at = strptime(text, "%Y-%m-%dT%H:%M:%S", &parts);
    const int64_t seconds = at ? timegm(&parts) : 0;
    if (seconds <= 0 || seconds > SECONDS_MAX)
        return false;
    *ret_ns = seconds * NS_PER_S;
    at += *at == '.';
    for (int64_t unit_ns = NS_PER_S / 10; *at >= '0' && *at <= '9'; unit_ns /= 10)
        *ret_ns += (*at++ - '0') * unit_ns;
    return strcmp(at, "Z") == 0;
}

static int take_entry(struct span span, bool is_folder, gc_page_take *take, void *owner)
{
    char key[GC_KEY_BYTES];
    struct gc_store_entry entry = {.key = key};

    if (!read_text(span, is_folder ? "Prefix" : "Key", key, sizeof(key)))
        return -EBADMSG;
    if (!is_folder &&
        !(read_number(span, "Size", &entry.size_bytes) && read_time(span, &entry.written_ns) &&
          read_text(span, "ETag", entry.version, sizeof(entry.version))))
        return -EBADMSG;
    return take(owner, &entry);
}

static bool read_end(struct span page, char ret_token[GC_PAGE_TOKEN_BYTES])
{
    char truncated[8];
    const bool has_token = read_text(page, "NextContinuationToken", ret_token, GC_PAGE_TOKEN_BYTES);

    if (!has_token)
        ret_token[0] = '\0';
    return find(page, "</ListBucketResult>") &&
           read_text(page, "IsTruncated", truncated, sizeof(truncated)) &&
           strcmp(truncated, has_token ? "true" : "false") == 0;
}

int gc_page_read(const char *bytes, size_t length_bytes, gc_page_take *take, void *owner,
                 char ret_token[GC_PAGE_TOKEN_BYTES])
{
    const struct span page = {bytes, bytes + length_bytes};
    struct span objects = page, folders = page, content;
    uint64_t promised, count = 0;
    int failed = 0;

    if (!read_end(page, ret_token) || !read_number(page, "KeyCount", &promised))
        return -EBADMSG;
    for (; failed == 0 && next_element(&objects, "Contents", &content); count++)
        failed = take_entry(content, false, take, owner);
    for (; failed == 0 && next_element(&folders, "CommonPrefixes", &content); count++)
        failed = take_entry(content, true, take, owner);
    return failed == 0 && count != promised ? -EBADMSG : failed;
}
