/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/bundle.h"

#include <errno.h>
#include <string.h>

#include "base/integer.h"

/*
 * Format, little endian: "RGHA", the version and a 16-bit item count. Each item has its kind, a
 * 16-bit name length, a 32-bit data length, the name with a NUL and the data with a NUL.
 */
#define FORMAT_VERSION          1
#define BUNDLE_HEADER_BYTES     7
#define ITEM_HEADER_BYTES       7
#define ITEM_DATA_LENGTH_OFFSET 3

static const uint8_t magic[] = {'R', 'G', 'H', 'A', FORMAT_VERSION};

bool bundle_is_file_kind(enum bundle_item_kind kind)
{
    return kind == BUNDLE_ITEM_FILE || kind == BUNDLE_ITEM_MISSING_FILE ||
           kind == BUNDLE_ITEM_DIRECTORY;
}

bool bundle_add(struct bundle *bundle, const struct bundle_item *item)
{
    if (bundle->count == BUNDLE_ITEMS_MAX)
        return false;
    bundle->items[bundle->count++] = *item;
    return true;
}

/*
 * Returns the primary sort key of an item. Files, absent files and directories have the same key.
 */
static int get_sort_key(enum bundle_item_kind kind)
{
    return bundle_is_file_kind(kind) ? BUNDLE_ITEM_FILE : (int)kind;
}

static int compare_items(const struct bundle_item *a, const struct bundle_item *b)
{
    const int a_sort_key = get_sort_key(a->kind), b_sort_key = get_sort_key(b->kind);

    return a_sort_key != b_sort_key ? a_sort_key - b_sort_key : strcmp(a->name, b->name);
}

/* Insertion sort: there are few items, and it is stable, so unnamed arguments keep their order. */
void bundle_sort(struct bundle *bundle)
{
    for (size_t i = 1; i < bundle->count; i++) {
        const struct bundle_item item = bundle->items[i];
        size_t j = i;

        for (; j > 0 && compare_items(&bundle->items[j - 1], &item) > 0; j--)
            bundle->items[j] = bundle->items[j - 1];
        bundle->items[j] = item;
    }
}

static bool has_no_nul_bytes(const struct bundle_item *item)
{
    return item->data_bytes == 0 || !memchr(item->data, '\0', item->data_bytes);
}

static bool is_valid_item(const struct bundle_item *item)
{
    const size_t name_bytes = strlen(item->name);

    if (name_bytes >= BUNDLE_ITEM_NAME_BYTES || item->data_bytes > BUNDLE_BYTES_MAX)
        return false;
    switch (item->kind) {
    case BUNDLE_ITEM_CONFIG_FILE:
        return name_bytes == 0;
    case BUNDLE_ITEM_FILE:
        return item->name[0] == '/';
    case BUNDLE_ITEM_MISSING_FILE:
    case BUNDLE_ITEM_DIRECTORY:
        return item->name[0] == '/' && item->data_bytes == 0;
    case BUNDLE_ITEM_ARGUMENT:
        return name_bytes == 0 && has_no_nul_bytes(item);
    case BUNDLE_ITEM_ENV_VARIABLE:
        return name_bytes > 0 && !strchr(item->name, '=') && has_no_nul_bytes(item);
    }
    return false;
}

bool bundle_is_canonical(const struct bundle *bundle)
{
    size_t argument_count = 0;

    if (bundle->count == 0 || bundle->items[0].kind != BUNDLE_ITEM_CONFIG_FILE)
        return false;
    for (size_t i = 0; i < bundle->count; i++) {
        const struct bundle_item *item = &bundle->items[i];
        const bool is_argument = item->kind == BUNDLE_ITEM_ARGUMENT;

        if (!is_valid_item(item))
            return false;
        if (i > 0 && compare_items(item - 1, item) > (is_argument ? 0 : -1))
            return false;
        argument_count += is_argument;
    }
    return argument_count > 0;
}

size_t bundle_get_encoded_size(const struct bundle *bundle)
{
    size_t bytes = BUNDLE_HEADER_BYTES;

    for (size_t i = 0; i < bundle->count; i++)
        bytes +=
            ITEM_HEADER_BYTES + strlen(bundle->items[i].name) + 1 + bundle->items[i].data_bytes + 1;
    return bytes;
}

static uint8_t *encode_item(uint8_t *bytes, const struct bundle_item *item)
{
    const size_t name_bytes = strlen(item->name);

    bytes[0] = (uint8_t)item->kind;
    integer_put_le(bytes + 1, 2, name_bytes);
    integer_put_le(bytes + ITEM_DATA_LENGTH_OFFSET, 4, item->data_bytes);
    bytes += ITEM_HEADER_BYTES;
    memcpy(bytes, item->name, name_bytes + 1);
    bytes += name_bytes + 1;
    if (item->data_bytes > 0)
        memcpy(bytes, item->data, item->data_bytes);
    bytes[item->data_bytes] = '\0';
    return bytes + item->data_bytes + 1;
}

int64_t bundle_encode(const struct bundle *bundle, uint8_t *bytes, size_t size_bytes)
{
    uint8_t *write_pos = bytes + BUNDLE_HEADER_BYTES;

    if (!bundle_is_canonical(bundle))
        return -EINVAL;
    const size_t length_bytes = bundle_get_encoded_size(bundle);
    if (length_bytes > size_bytes || length_bytes > BUNDLE_BYTES_MAX)
        return -EMSGSIZE;
    memcpy(bytes, magic, sizeof(magic));
    integer_put_le(bytes + sizeof(magic), 2, bundle->count);
    for (size_t i = 0; i < bundle->count; i++)
        write_pos = encode_item(write_pos, &bundle->items[i]);
    return (int64_t)length_bytes;
}

/* Returns the number of bytes consumed, or 0 if the item is malformed. */
static size_t decode_item(const uint8_t *bytes, size_t remaining_bytes,
                          struct bundle_item *ret_item)
{
    if (remaining_bytes < ITEM_HEADER_BYTES + 2)
        return 0;
    const size_t name_bytes = (size_t)integer_get_le(bytes + 1, 2);
    const size_t data_bytes = (size_t)integer_get_le(bytes + ITEM_DATA_LENGTH_OFFSET, 4);
    if (name_bytes > remaining_bytes || data_bytes > remaining_bytes ||
        ITEM_HEADER_BYTES + name_bytes + 1 + data_bytes + 1 > remaining_bytes)
        return 0;
    const char *name = (const char *)bytes + ITEM_HEADER_BYTES;
    const char *data = name + name_bytes + 1;
    if (name[name_bytes] != '\0' || data[data_bytes] != '\0')
        return 0;
    *ret_item = (struct bundle_item){(enum bundle_item_kind)bytes[0], name, data, data_bytes};
    return strlen(name) == name_bytes ? ITEM_HEADER_BYTES + name_bytes + 1 + data_bytes + 1 : 0;
}

static bool decode_items(const uint8_t *bytes, size_t length_bytes, struct bundle *bundle)
{
    size_t offset = BUNDLE_HEADER_BYTES;

    if (length_bytes < BUNDLE_HEADER_BYTES || length_bytes > BUNDLE_BYTES_MAX ||
        memcmp(bytes, magic, sizeof(magic)) != 0)
        return false;
    const size_t count = (size_t)integer_get_le(bytes + sizeof(magic), 2);
    if (count > BUNDLE_ITEMS_MAX)
        return false;
    for (; bundle->count < count; bundle->count++) {
        const size_t consumed_bytes =
            decode_item(bytes + offset, length_bytes - offset, &bundle->items[bundle->count]);
        if (consumed_bytes == 0)
            return false;
        offset += consumed_bytes;
    }
    return offset == length_bytes;
}

int bundle_decode(const uint8_t *bytes, size_t length_bytes, struct bundle *ret_bundle)
{
    ret_bundle->count = 0;
    if (decode_items(bytes, length_bytes, ret_bundle) && bundle_is_canonical(ret_bundle))
        return 0;
    ret_bundle->count = 0;
    return -EPROTO;
}

const struct bundle_item *bundle_get_config_file(const struct bundle *bundle)
{
    return &bundle->items[0];
}

size_t bundle_find_file(const struct bundle *bundle, const char *path)
{
    for (size_t i = 0; i < bundle->count; i++)
        if (bundle->items[i].kind == BUNDLE_ITEM_FILE && strcmp(bundle->items[i].name, path) == 0)
            return i;
    return 0;
}
