/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/ipc/wire.h"

#include <errno.h>
#include <stdbool.h>
#include <string.h>

#include "base/integer.h"
#include "base/net/address.h"

const struct wire_field wire_address_fields[] = {
    WIRE_UPTO(address, family, AF_INET6),
    WIRE_UPTO(address, prefix_bits, 128),
    WIRE_BYTES(address, bytes),
    WIRE_END,
};

/* Position in a message being encoded or decoded; `error` is sticky. */
struct cursor {
    uint8_t *to;         /* Used for encoding. */
    const uint8_t *from; /* Used for decoding. */
    size_t left_bytes;
    int error; /* 0 or a negative errno */
};

static void put_bytes(struct cursor *cursor, const void *bytes, size_t length_bytes)
{
    if (cursor->error == 0 && length_bytes > cursor->left_bytes)
        cursor->error = -EMSGSIZE;
    if (cursor->error != 0)
        return;
    memcpy(cursor->to, bytes, length_bytes);
    cursor->to += length_bytes;
    cursor->left_bytes -= length_bytes;
}

static void get_bytes(struct cursor *cursor, void *ret_bytes, size_t length_bytes)
{
    if (cursor->error == 0 && length_bytes > cursor->left_bytes)
        cursor->error = -EPROTO;
    if (cursor->error != 0)
        return;
    memcpy(ret_bytes, cursor->from, length_bytes);
    cursor->from += length_bytes;
    cursor->left_bytes -= length_bytes;
}

static void put_number(struct cursor *cursor, uint64_t number, size_t length_bytes)
{
    uint8_t bytes[sizeof(number)];

    integer_put_le(bytes, sizeof(bytes), number);
    put_bytes(cursor, bytes, length_bytes);
}

static uint64_t get_number(struct cursor *cursor, size_t length_bytes)
{
    uint8_t bytes[sizeof(uint64_t)] = {0};

    get_bytes(cursor, bytes, length_bytes);
    return integer_get_le(bytes, sizeof(bytes));
}

static void put_fields(struct cursor *cursor, const struct wire_field *fields, const void *value);

static void put_block(struct cursor *cursor, const struct wire_field *field, const void *value)
{
    const char *source = (const char *)value + field->offset;
    uint16_t used;

    memcpy(&used, (const char *)value + field->count_offset, sizeof(used));
    if (used > field->size) {
        cursor->error = -EINVAL;
        return;
    }
    put_number(cursor, used, sizeof(used));
    put_bytes(cursor, source, used);
}

static void put_array(struct cursor *cursor, const struct wire_field *field, const void *value)
{
    const uint8_t count = *((const uint8_t *)value + field->count_offset);

    if (count > field->max) {
        cursor->error = -EINVAL;
        return;
    }
    put_number(cursor, count, sizeof(count));
    for (size_t i = 0; i < count; i++)
        put_fields(cursor, field->members, (const char *)value + field->offset + i * field->size);
}

/* A string is encoded as its length followed by its characters. */
static void put_text(struct cursor *cursor, const struct wire_field *field, const void *value)
{
    const char *text = (const char *)value + field->offset;
    size_t length = 0;

    while (length < field->size && text[length] != '\0')
        length++;
    if (length == field->size) {
        cursor->error = -EINVAL;
        return;
    }
    put_number(cursor, length, sizeof(uint16_t));
    put_bytes(cursor, text, length);
}

static void put_field(struct cursor *cursor, const struct wire_field *field, const void *value)
{
    const char *source = (const char *)value + field->offset;
    uint64_t number;

    switch (field->kind) {
    case WIRE_KIND_BOOL:
    case WIRE_KIND_INT:
        number = integer_load(source, field->size);
        if (number > field->max)
            cursor->error = -EINVAL;
        put_number(cursor, number, field->size);
        break;
    case WIRE_KIND_TEXT:
        put_text(cursor, field, value);
        break;
    case WIRE_KIND_BYTES:
        put_bytes(cursor, source, field->size);
        break;
    case WIRE_KIND_ARRAY:
        put_array(cursor, field, value);
        break;
    case WIRE_KIND_BLOCK:
        put_block(cursor, field, value);
        break;
    }
}

static void put_fields(struct cursor *cursor, const struct wire_field *fields, const void *value)
{
    for (const struct wire_field *field = fields; field->size > 0 && cursor->error == 0; field++)
        put_field(cursor, field, value);
}

static void get_fields(struct cursor *cursor, const struct wire_field *fields, void *value);

static void get_block(struct cursor *cursor, const struct wire_field *field, void *value)
{
    const uint16_t used = (uint16_t)get_number(cursor, sizeof(used));

    if (cursor->error == 0 && used > field->size)
        cursor->error = -EPROTO;
    if (cursor->error != 0)
        return;
    memcpy((char *)value + field->count_offset, &used, sizeof(used));
    get_bytes(cursor, (char *)value + field->offset, used);
}

static void get_array(struct cursor *cursor, const struct wire_field *field, void *value)
{
    const uint8_t count = (uint8_t)get_number(cursor, sizeof(count));

    uint8_t *const stored_count = (uint8_t *)value + field->count_offset;

    /* Arrays may share a count, but must then agree on it. */
    if (cursor->error == 0 &&
        (count > field->max || (*stored_count != 0 && *stored_count != count)))
        cursor->error = -EPROTO;
    if (cursor->error != 0)
        return;
    *stored_count = count;
    for (size_t i = 0; i < count; i++)
        get_fields(cursor, field->members, (char *)value + field->offset + i * field->size);
}

static void get_text(struct cursor *cursor, const struct wire_field *field, void *value)
{
    char *text = (char *)value + field->offset;
    const size_t length = (size_t)get_number(cursor, sizeof(uint16_t));

    if (cursor->error == 0 && length >= field->size)
        cursor->error = -EPROTO;
    if (cursor->error != 0)
        return;
    get_bytes(cursor, text, length);
    for (size_t i = 0; i < length; i++)
        if (text[i] == '\0')
            cursor->error = -EPROTO;
}

static void get_field(struct cursor *cursor, const struct wire_field *field, void *value)
{
    char *target = (char *)value + field->offset;
    uint64_t number;

    switch (field->kind) {
    case WIRE_KIND_BOOL:
    case WIRE_KIND_INT:
        number = get_number(cursor, field->size);
        if (cursor->error == 0 && number > field->max)
            cursor->error = -EPROTO;
        if (cursor->error == 0)
            integer_store(target, field->size, number);
        break;
    case WIRE_KIND_TEXT:
        get_text(cursor, field, value);
        break;
    case WIRE_KIND_BYTES:
        get_bytes(cursor, target, field->size);
        break;
    case WIRE_KIND_ARRAY:
        get_array(cursor, field, value);
        break;
    case WIRE_KIND_BLOCK:
        get_block(cursor, field, value);
        break;
    }
}

static void get_fields(struct cursor *cursor, const struct wire_field *fields, void *value)
{
    for (const struct wire_field *field = fields; field->size > 0 && cursor->error == 0; field++)
        get_field(cursor, field, value);
}

static bool is_extensible(const struct wire_field *fields)
{
    while (fields->size > 0)
        fields++;
    return fields->max != 0;
}

/*
 * An extensible message may end after any field if its writer is older, or have extra data if it is
 * newer.
 */
static void get_body(struct cursor *cursor, const struct wire_field *fields, void *value)
{
    const bool extensible = is_extensible(fields);

    for (const struct wire_field *field = fields; field->size > 0 && cursor->error == 0; field++) {
        if (extensible && cursor->left_bytes == 0)
            return;
        get_field(cursor, field, value);
    }
    if (!extensible && cursor->error == 0 && cursor->left_bytes > 0)
        cursor->error = -EPROTO;
}

int wire_encode(const struct wire_layout *layout, const void *value, uint8_t *bytes,
                size_t size_bytes)
{
    struct cursor cursor = {.to = bytes, .left_bytes = size_bytes};
    struct cursor header = {.to = bytes, .left_bytes = WIRE_HEADER_BYTES};

    if (size_bytes < WIRE_HEADER_BYTES)
        return -EMSGSIZE;
    cursor.to += WIRE_HEADER_BYTES;
    cursor.left_bytes -= WIRE_HEADER_BYTES;
    put_fields(&cursor, layout->fields, value);
    if (cursor.error != 0)
        return cursor.error;

    const size_t length_bytes = size_bytes - cursor.left_bytes;
    put_number(&header, layout->type, sizeof(uint8_t));
    put_number(&header, layout->version, sizeof(uint8_t));
    put_number(&header, length_bytes - WIRE_HEADER_BYTES, sizeof(uint16_t));
    return (int)length_bytes;
}

int wire_decode(const struct wire_layout *layout, const uint8_t *bytes, size_t length_bytes,
                void *value, size_t value_bytes)
{
    struct cursor cursor = {.from = bytes, .left_bytes = length_bytes};
    const uint64_t type = get_number(&cursor, sizeof(uint8_t));
    const uint64_t version = get_number(&cursor, sizeof(uint8_t));
    const uint64_t body_bytes = get_number(&cursor, sizeof(uint16_t));

    memset(value, 0, value_bytes);
    if (cursor.error != 0 || type != layout->type || body_bytes != cursor.left_bytes ||
        value_bytes != layout->struct_bytes)
        return -EPROTO;
    if (version != layout->version)
        return -EPROTONOSUPPORT;
    get_body(&cursor, layout->fields, value);
    if (cursor.error != 0)
        memset(value, 0, value_bytes);
    return cursor.error;
}
