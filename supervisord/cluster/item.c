/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/cluster/item.h"

#include "base/integer.h"
#include "base/monotime.h"

#define NO_AGE UINT32_MAX

void item_put(struct item *item, const void *bytes, size_t length_bytes)
{
    if (length_bytes <= item->size_bytes - item->used_bytes)
        memcpy(item->to + item->used_bytes, bytes, length_bytes);
    item->used_bytes += length_bytes <= item->size_bytes - item->used_bytes ? length_bytes : 0;
}

void item_put_number(struct item *item, uint64_t number, size_t length_bytes)
{
    uint8_t bytes[8];

    integer_put(bytes, sizeof(bytes), number);
    item_put(item, bytes, length_bytes);
}

void item_put_age(struct item *item, int64_t age_ns)
{
    const int64_t age_ms = age_ns / NS_PER_MS;

    if (age_ns < 0)
        item_put_number(item, NO_AGE, 4);
    else
        item_put_number(item, age_ms < NO_AGE ? (uint32_t)age_ms : NO_AGE - 1, 4);
}

void item_put_text(struct item *item, const char *text)
{
    item_put(item, text, strlen(text));
}

uint32_t item_get_number(struct item *item, size_t length_bytes)
{
    uint32_t number = 0;

    for (size_t at = 0; at < length_bytes && item->used_bytes < item->size_bytes; at++)
        number |= (uint32_t)item->from[item->used_bytes++] << (8 * at);
    return number;
}

int64_t item_get_age(struct item *item)
{
    if (item->size_bytes - item->used_bytes < 4)
        return -1;
    const uint32_t age_ms = item_get_number(item, 4);
    return age_ms == NO_AGE ? -1 : age_ms * NS_PER_MS;
}

void item_get_text(struct item *item, char *text, size_t size_bytes)
{
    const size_t left_bytes = item->size_bytes - item->used_bytes;
    const size_t length_bytes = left_bytes < size_bytes ? left_bytes : size_bytes - 1;

    for (size_t at = 0; at < length_bytes && item->from[item->used_bytes + at] != '\0'; at++)
        text[at] = (char)item->from[item->used_bytes + at];
    item->used_bytes = item->size_bytes;
}

uint64_t item_get_long(struct item *item)
{
    const uint64_t low = item_get_number(item, 4);

    return low | (uint64_t)item_get_number(item, 4) << 32;
}

void item_put_address(struct item *item, const struct address *address)
{
    item_put_number(item, address->family, 1);
    item_put(item, address->bytes, address_bytes(address));
}

struct address item_get_address(struct item *item, uint8_t family)
{
    const size_t length_bytes = family == AF_INET6 ? ADDRESS_IPV6_BYTES : ADDRESS_IPV4_BYTES;

    if ((family != AF_INET && family != AF_INET6) ||
        item->size_bytes - item->used_bytes < length_bytes)
        return (struct address){0};
    item->used_bytes += length_bytes;
    return address_from_bytes(family, item->from + item->used_bytes - length_bytes);
}
