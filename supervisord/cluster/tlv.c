/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/cluster/tlv.h"

#include <string.h>

#include "base/integer.h"
#include "base/monotime.h"

#define ENCODED_AGE_NEVER UINT32_MAX

void tlv_put_bytes(struct tlv_writer *writer, const void *bytes, size_t length_bytes)
{
    if (length_bytes > sizeof(writer->value) - writer->value_bytes)
        return;
    memcpy(writer->value + writer->value_bytes, bytes, length_bytes);
    writer->value_bytes += length_bytes;
}

void tlv_put_number(struct tlv_writer *writer, uint64_t number, size_t length_bytes)
{
    uint8_t bytes[8];

    integer_put_le(bytes, sizeof(bytes), number);
    tlv_put_bytes(writer, bytes, length_bytes);
}

void tlv_put_age(struct tlv_writer *writer, int64_t age_ns)
{
    const int64_t age_ms = age_ns / NS_PER_MS;

    if (age_ns < 0)
        tlv_put_number(writer, ENCODED_AGE_NEVER, 4);
    else
        tlv_put_number(writer,
                       age_ms < ENCODED_AGE_NEVER ? (uint32_t)age_ms : ENCODED_AGE_NEVER - 1, 4);
}

void tlv_put_text(struct tlv_writer *writer, const char *text)
{
    tlv_put_bytes(writer, text, strlen(text));
}

uint32_t tlv_get_number(struct tlv *tlv, size_t length_bytes)
{
    uint32_t number = 0;

    for (size_t i = 0; i < length_bytes && tlv->used_bytes < tlv->size_bytes; i++)
        number |= (uint32_t)tlv->read_buffer[tlv->used_bytes++] << (8 * i);
    return number;
}

int64_t tlv_get_age(struct tlv *tlv)
{
    if (tlv->size_bytes - tlv->used_bytes < 4)
        return -1;
    const uint32_t age_ms = tlv_get_number(tlv, 4);
    return age_ms == ENCODED_AGE_NEVER ? -1 : age_ms * NS_PER_MS;
}

void tlv_get_text(struct tlv *tlv, char *text, size_t size_bytes)
{
    size_t length_bytes = 0;

    for (uint32_t byte; (byte = tlv_get_number(tlv, 1)) != '\0';)
        if (length_bytes < size_bytes - 1)
            text[length_bytes++] = (char)byte;
}

uint64_t tlv_get_u64(struct tlv *tlv)
{
    const uint64_t low_32_bits = tlv_get_number(tlv, 4);

    return low_32_bits | (uint64_t)tlv_get_number(tlv, 4) << 32;
}

void tlv_put_address(struct tlv_writer *writer, const struct address *address)
{
    tlv_put_number(writer, address->family, 1);
    tlv_put_bytes(writer, address->bytes, address_size_bytes(address));
}

struct address tlv_get_address(struct tlv *tlv, uint8_t family)
{
    const size_t length_bytes = family == AF_INET6 ? ADDRESS_IPV6_BYTES : ADDRESS_IPV4_BYTES;

    if ((family != AF_INET && family != AF_INET6) ||
        tlv->size_bytes - tlv->used_bytes < length_bytes)
        return (struct address){0};
    tlv->used_bytes += length_bytes;
    return address_from_bytes(family, tlv->read_buffer + tlv->used_bytes - length_bytes);
}
