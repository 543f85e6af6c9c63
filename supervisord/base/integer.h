/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * integer - reads and writes unsigned integers of 1 to 8 bytes, as native fields or as
 * little-endian bytes.
 */
#ifndef BASE_INTEGER_H
#define BASE_INTEGER_H

#include <stdint.h>
#include <string.h>

/* Returns the offset of the `size_bytes` least significant bytes within a native uint64_t. */
static inline size_t integer_low_bytes_offset(size_t size_bytes)
{
    return __BYTE_ORDER__ == __ORDER_BIG_ENDIAN__ ? sizeof(uint64_t) - size_bytes : 0;
}

static inline uint64_t integer_load_native(const void *field, size_t size_bytes)
{
    uint64_t number = 0;

    memcpy((uint8_t *)&number + integer_low_bytes_offset(size_bytes), field, size_bytes);
    return number;
}

static inline void integer_store_native(void *field, size_t size_bytes, uint64_t number)
{
    memcpy(field, (const uint8_t *)&number + integer_low_bytes_offset(size_bytes), size_bytes);
}

static inline void integer_put_le(uint8_t *bytes, size_t count, uint64_t number)
{
    for (size_t i = 0; i < count; i++)
        bytes[i] = (uint8_t)(number >> (8 * i));
}

static inline uint64_t integer_get_le(const uint8_t *bytes, size_t count)
{
    uint64_t number = 0;

    for (size_t i = 0; i < count; i++)
        number |= (uint64_t)bytes[i] << (8 * i);
    return number;
}

#endif
