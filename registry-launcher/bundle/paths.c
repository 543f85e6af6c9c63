/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/bundle/paths.h"

#include <errno.h>
#include <string.h>

#include "base/strbuf.h"
#include "base/text/ascii.h"

/* Returns true for characters that are safe in a path and need no quoting in YAML. */
static bool is_safe_file_name_char(char byte)
{
    return ascii_is_alnum_or(byte, "._-");
}

static bool is_path_char(char byte)
{
    return ascii_is_alnum_or(byte, "._-/+~@%") || (unsigned char)byte >= 0x80;
}

void registry_bundle_paths_format_file_name(const struct bundle *bundle, size_t item_index,
                                            char ret_name[REGISTRY_BUNDLE_FILE_NAME_BYTES])
{
    const char *path = bundle->items[item_index].name, *slash = strrchr(path, '/');
    struct strbuf name = strbuf_from_buffer(ret_name, REGISTRY_BUNDLE_FILE_NAME_BYTES);

    strbuf_format(&name, "%zu-", item_index);
    for (const char *basename_pos = slash ? slash + 1 : path; *basename_pos != '\0'; basename_pos++)
        strbuf_add_bytes(&name, is_safe_file_name_char(*basename_pos) ? basename_pos : "_", 1);
}

static bool starts_with(const char *text, size_t remaining_bytes, const char *prefix,
                        size_t *ret_length)
{
    *ret_length = strlen(prefix);
    return *ret_length <= remaining_bytes && memcmp(text, prefix, *ret_length) == 0;
}

/* Returns the index of the item whose complete path starts at `text`, or BUNDLE_ITEMS_MAX. */
static size_t find_item_by_path(const struct bundle *bundle, const char *text,
                                size_t remaining_bytes, size_t *ret_length)
{
    for (size_t i = 0; i < bundle->count; i++) {
        const struct bundle_item *item = &bundle->items[i];

        if ((item->kind == BUNDLE_ITEM_FILE || item->kind == BUNDLE_ITEM_MISSING_FILE) &&
            starts_with(text, remaining_bytes, item->name, ret_length) &&
            (*ret_length == remaining_bytes || !is_path_char(text[*ret_length])))
            return i;
    }
    return BUNDLE_ITEMS_MAX;
}

/*
 * If `text` starts with "{bundle}" or the path of a bundled file, appends the replacement to
 * `output`. Returns the number of bytes consumed, or 0 if nothing matches.
 */
static size_t replace_path(const struct registry_bundle_rewrite_params *rewrite_params,
                           const char *text, size_t remaining_bytes, struct strbuf *output)
{
    char name[REGISTRY_BUNDLE_FILE_NAME_BYTES];
    size_t length;

    if (rewrite_params->expand_placeholder &&
        starts_with(text, remaining_bytes, REGISTRY_BUNDLE_PLACEHOLDER, &length)) {
        strbuf_add(output, rewrite_params->dir);
        return length;
    }
    if (text[0] != '/')
        return 0;
    const size_t item_index =
        find_item_by_path(rewrite_params->bundle, text, remaining_bytes, &length);
    if (item_index == BUNDLE_ITEMS_MAX)
        return 0;
    registry_bundle_paths_format_file_name(rewrite_params->bundle, item_index, name);
    strbuf_format(output, "%s/%s", rewrite_params->dir, name);
    return length;
}

int64_t registry_bundle_paths_rewrite(const struct registry_bundle_rewrite_params *rewrite_params,
                                      const char *text, size_t length_bytes, char *output_text,
                                      size_t size_bytes)
{
    size_t offset = 0;

    if (size_bytes == 0)
        return -EMSGSIZE;
    struct strbuf output = strbuf_from_buffer(output_text, size_bytes);
    while (offset < length_bytes) {
        const bool at_path_start = offset == 0 || !is_path_char(text[offset - 1]);
        const size_t consumed_bytes =
            at_path_start || text[offset] == '{'
                ? replace_path(rewrite_params, text + offset, length_bytes - offset, &output)
                : 0;

        if (consumed_bytes == 0)
            strbuf_add_bytes(&output, text + offset, 1);
        offset += consumed_bytes == 0 ? 1 : consumed_bytes;
    }
    if (output.is_truncated)
        return -EMSGSIZE;
    return (int64_t)output.length;
}
