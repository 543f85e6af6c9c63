/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/bundle_paths.h"

#include <errno.h>
#include <string.h>

#include "base/strbuf.h"

static bool is_letter_or_digit(char byte)
{
    return (byte >= 'a' && byte <= 'z') || (byte >= 'A' && byte <= 'Z') ||
           (byte >= '0' && byte <= '9');
}

/* Fit for a name that needs no quotes in YAML, and may stand in a path. */
static bool is_plain(char byte)
{
    return is_letter_or_digit(byte) || byte == '.' || byte == '_' || byte == '-';
}

static bool is_of_path(char byte)
{
    return is_plain(byte) || byte == '/' || byte == '+' || byte == '~' || byte == '@' ||
           byte == '%' || (unsigned char)byte >= 0x80;
}

void registry_bundle_paths_name(const struct bundle *bundle, size_t at,
                                char ret_name[REGISTRY_BUNDLE_PATHS_NAME_BYTES])
{
    const char *path = bundle->items[at].name, *slash = strrchr(path, '/');
    struct strbuf name = strbuf_from(ret_name, REGISTRY_BUNDLE_PATHS_NAME_BYTES);

    strbuf_format(&name, "%zu-", at);
    for (const char *base = slash ? slash + 1 : path; *base != '\0'; base++)
        strbuf_add_bytes(&name, is_plain(*base) ? base : "_", 1);
}

static bool begins(const char *text, size_t left_bytes, const char *with, size_t *ret_length)
{
    *ret_length = strlen(with);
    return *ret_length <= left_bytes && memcmp(text, with, *ret_length) == 0;
}

/* The item whose path stands at `text` as a whole; BUNDLE_ITEMS_MAX: none. */
static size_t find_path(const struct bundle *bundle, const char *text, size_t left_bytes,
                        size_t *ret_length)
{
    for (size_t at = 0; at < bundle->count; at++) {
        const struct bundle_item *item = &bundle->items[at];

        if ((item->kind == BUNDLE_FILE || item->kind == BUNDLE_ABSENT) &&
            begins(text, left_bytes, item->name, ret_length) &&
            (*ret_length == left_bytes || !is_of_path(text[*ret_length])))
            return at;
    }
    return BUNDLE_ITEMS_MAX;
}

/* Returns how many bytes of `text` it took; 0: nothing to replace stands there. */
static size_t replace(const struct registry_bundle_paths *resolve, const char *text,
                      size_t left_bytes, struct strbuf *output)
{
    char name[REGISTRY_BUNDLE_PATHS_NAME_BYTES];
    size_t length;

    if (resolve->has_word && begins(text, left_bytes, REGISTRY_BUNDLE_WORD, &length)) {
        strbuf_add(output, resolve->folder);
        return length;
    }
    if (text[0] != '/')
        return 0;
    const size_t at = find_path(resolve->bundle, text, left_bytes, &length);
    if (at == BUNDLE_ITEMS_MAX)
        return 0;
    registry_bundle_paths_name(resolve->bundle, at, name);
    strbuf_add(output, resolve->folder);
    strbuf_add(output, "/");
    strbuf_add(output, name);
    return length;
}

int64_t registry_bundle_paths_text(const struct registry_bundle_paths *resolve, const char *text,
                                   size_t length_bytes, char *resolved, size_t size_bytes)
{
    size_t at = 0;

    if (size_bytes == 0)
        return -EMSGSIZE;
    struct strbuf output = strbuf_from(resolved, size_bytes);
    while (at < length_bytes) {
        const bool is_start = at == 0 || !is_of_path(text[at - 1]);
        const size_t taken = is_start || text[at] == '{'
                                 ? replace(resolve, text + at, length_bytes - at, &output)
                                 : 0;

        if (taken == 0)
            strbuf_add_bytes(&output, text + at, 1);
        at += taken == 0 ? 1 : taken;
    }
    if (output.truncated)
        return -EMSGSIZE;
    return (int64_t)output.length;
}
