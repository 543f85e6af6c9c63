/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/ipc/wire.h"

#include <errno.h>
#include <string.h>

#include "base/integer.h"
#include "base/net/address.h"

const struct wire_field wire_address_fields[] = {
    WIRE_BOUNDED_INT_FIELD(address, family, AF_INET6),
    WIRE_BOUNDED_INT_FIELD(address, prefix_bits, 128),
    WIRE_BYTES_FIELD(address, bytes),
    WIRE_END_OF_FIELDS,
};

/*
 * Position in a message being encoded or decoded. Once `error` is set, further reads and writes do
 * nothing.
 */
struct cursor {
    uint8_t *write_pos;      /* Next byte to write when encoding. */
    const uint8_t *read_pos; /* Next byte to read when decoding. */
    size_t remaining_bytes;
    int error; /* 0 or a negative errno */
};

static void encode_bytes(struct cursor *cursor, const void *bytes, size_t length_bytes)
{
    if (cursor->error == 0 && length_bytes > cursor->remaining_bytes)
        cursor->error = -EMSGSIZE;
    if (cursor->error != 0)
        return;
    memcpy(cursor->write_pos, bytes, length_bytes);
    cursor->write_pos += length_bytes;
    cursor->remaining_bytes -= length_bytes;
}

static void decode_bytes(struct cursor *cursor, void *ret_bytes, size_t length_bytes)
{
    if (cursor->error == 0 && length_bytes > cursor->remaining_bytes)
        cursor->error = -EPROTO;
    if (cursor->error != 0)
        return;
    memcpy(ret_bytes, cursor->read_pos, length_bytes);
    cursor->read_pos += length_bytes;
    cursor->remaining_bytes -= length_bytes;
}

static void encode_number(struct cursor *cursor, uint64_t number, size_t length_bytes)
{
    uint8_t bytes[sizeof(number)];

    integer_put_le(bytes, sizeof(bytes), number);
    encode_bytes(cursor, bytes, length_bytes);
}

static uint64_t decode_number(struct cursor *cursor, size_t length_bytes)
{
    uint8_t bytes[sizeof(uint64_t)] = {0};

    decode_bytes(cursor, bytes, length_bytes);
    return integer_get_le(bytes, sizeof(bytes));
}

static void encode_fields(struct cursor *cursor, const struct wire_field *fields,
                          const void *value);

static void encode_variable_bytes(struct cursor *cursor, const struct wire_field *field,
                                  const void *value)
{
    const char *source = (const char *)value + field->offset;
    uint16_t used_bytes;

    memcpy(&used_bytes, (const char *)value + field->element_count_offset, sizeof(used_bytes));
    if (used_bytes > field->size) {
        cursor->error = -EINVAL;
        return;
    }
    encode_number(cursor, used_bytes, sizeof(used_bytes));
    encode_bytes(cursor, source, used_bytes);
}

static void encode_array(struct cursor *cursor, const struct wire_field *field, const void *value)
{
    const uint8_t count = *((const uint8_t *)value + field->element_count_offset);

    if (count > field->max) {
        cursor->error = -EINVAL;
        return;
    }
    encode_number(cursor, count, sizeof(count));
    for (size_t i = 0; i < count; i++)
        encode_fields(cursor, field->element_fields,
                      (const char *)value + field->offset + i * field->size);
}

/* A string is encoded as its length followed by its characters. */
static void encode_text(struct cursor *cursor, const struct wire_field *field, const void *value)
{
    const char *text = (const char *)value + field->offset;
    size_t length = 0;

    while (length < field->size && text[length] != '\0')
        length++;
    if (length == field->size) {
        cursor->error = -EINVAL;
        return;
    }
    encode_number(cursor, length, sizeof(uint16_t));
    encode_bytes(cursor, text, length);
}

static void encode_field(struct cursor *cursor, const struct wire_field *field, const void *value)
{
    const char *source = (const char *)value + field->offset;
    uint64_t number;

    switch (field->kind) {
    case WIRE_KIND_BOOL:
    case WIRE_KIND_INT:
        number = integer_load_native(source, field->size);
        if (number > field->max)
            cursor->error = -EINVAL;
        encode_number(cursor, number, field->size);
        break;
    case WIRE_KIND_TEXT:
        encode_text(cursor, field, value);
        break;
    case WIRE_KIND_BYTES:
        encode_bytes(cursor, source, field->size);
        break;
    case WIRE_KIND_ARRAY:
        encode_array(cursor, field, value);
        break;
    case WIRE_KIND_VARIABLE_BYTES:
        encode_variable_bytes(cursor, field, value);
        break;
    }
}

static void encode_fields(struct cursor *cursor, const struct wire_field *fields, const void *value)
{
    for (const struct wire_field *field = fields; field->size > 0 && cursor->error == 0; field++)
        encode_field(cursor, field, value);
}

static void decode_fields(struct cursor *cursor, const struct wire_field *fields, void *value);

static void decode_variable_bytes(struct cursor *cursor, const struct wire_field *field,
                                  void *value)
{
    const uint16_t used_bytes = (uint16_t)decode_number(cursor, sizeof(used_bytes));

    if (cursor->error == 0 && used_bytes > field->size)
        cursor->error = -EPROTO;
    if (cursor->error != 0)
        return;
    memcpy((char *)value + field->element_count_offset, &used_bytes, sizeof(used_bytes));
    decode_bytes(cursor, (char *)value + field->offset, used_bytes);
}

static void decode_array(struct cursor *cursor, const struct wire_field *field, void *value)
{
    const uint8_t count = (uint8_t)decode_number(cursor, sizeof(count));

    uint8_t *const stored_count = (uint8_t *)value + field->element_count_offset;

    /*
     * A later version adds members to an array's elements by listing the array a second time in the
     * layout. Both occurrences must have the same element count.
     */
    if (cursor->error == 0 &&
        (count > field->max || (*stored_count != 0 && *stored_count != count)))
        cursor->error = -EPROTO;
    if (cursor->error != 0)
        return;
    *stored_count = count;
    for (size_t i = 0; i < count; i++)
        decode_fields(cursor, field->element_fields,
                      (char *)value + field->offset + i * field->size);
}

static void decode_text(struct cursor *cursor, const struct wire_field *field, void *value)
{
    char *text = (char *)value + field->offset;
    const size_t length = (size_t)decode_number(cursor, sizeof(uint16_t));

    if (cursor->error == 0 && length >= field->size)
        cursor->error = -EPROTO;
    if (cursor->error != 0)
        return;
    decode_bytes(cursor, text, length);
    for (size_t i = 0; i < length; i++)
        if (text[i] == '\0')
            cursor->error = -EPROTO;
}

static void decode_field(struct cursor *cursor, const struct wire_field *field, void *value)
{
    char *target = (char *)value + field->offset;
    uint64_t number;

    switch (field->kind) {
    case WIRE_KIND_BOOL:
    case WIRE_KIND_INT:
        number = decode_number(cursor, field->size);
        if (cursor->error == 0 && number > field->max)
            cursor->error = -EPROTO;
        if (cursor->error == 0)
            integer_store_native(target, field->size, number);
        break;
    case WIRE_KIND_TEXT:
        decode_text(cursor, field, value);
        break;
    case WIRE_KIND_BYTES:
        decode_bytes(cursor, target, field->size);
        break;
    case WIRE_KIND_ARRAY:
        decode_array(cursor, field, value);
        break;
    case WIRE_KIND_VARIABLE_BYTES:
        decode_variable_bytes(cursor, field, value);
        break;
    }
}

static void decode_fields(struct cursor *cursor, const struct wire_field *fields, void *value)
{
    for (const struct wire_field *field = fields; field->size > 0 && cursor->error == 0; field++)
        decode_field(cursor, field, value);
}

static bool is_extensible(const struct wire_field *fields)
{
    while (fields->size > 0)
        fields++;
    return fields->max != 0;
}

/*
 * Decodes all fields of a message. An extensible message may end after any field if the sender's
 * version is older, and may have extra data if the sender's version is newer.
 */
static void decode_body(struct cursor *cursor, const struct wire_field *fields, void *value)
{
    const bool is_layout_extensible = is_extensible(fields);

    for (const struct wire_field *field = fields; field->size > 0 && cursor->error == 0; field++) {
        if (is_layout_extensible && cursor->remaining_bytes == 0)
            return;
        decode_field(cursor, field, value);
    }
    if (!is_layout_extensible && cursor->error == 0 && cursor->remaining_bytes > 0)
        cursor->error = -EPROTO;
}

int wire_encode(const struct wire_layout *layout, const void *value, uint8_t *bytes,
                size_t size_bytes)
{
    struct cursor cursor = {.write_pos = bytes, .remaining_bytes = size_bytes};
    struct cursor header = {.write_pos = bytes, .remaining_bytes = WIRE_HEADER_BYTES};

    if (size_bytes < WIRE_HEADER_BYTES)
        return -EMSGSIZE;
    cursor.write_pos += WIRE_HEADER_BYTES;
    cursor.remaining_bytes -= WIRE_HEADER_BYTES;
    encode_fields(&cursor, layout->fields, value);
    if (cursor.error != 0)
        return cursor.error;

    const size_t length_bytes = size_bytes - cursor.remaining_bytes;
    encode_number(&header, layout->type, sizeof(uint8_t));
    encode_number(&header, layout->version, sizeof(uint8_t));
    encode_number(&header, length_bytes - WIRE_HEADER_BYTES, sizeof(uint16_t));
    return (int)length_bytes;
}

int wire_decode(const struct wire_layout *layout, const uint8_t *bytes, size_t length_bytes,
                void *value, size_t value_bytes)
{
    struct cursor cursor = {.read_pos = bytes, .remaining_bytes = length_bytes};
    const uint64_t type = decode_number(&cursor, sizeof(uint8_t));
    const uint64_t version = decode_number(&cursor, sizeof(uint8_t));
    const uint64_t body_bytes = decode_number(&cursor, sizeof(uint16_t));

    memset(value, 0, value_bytes);
    if (cursor.error != 0 || type != layout->type || body_bytes != cursor.remaining_bytes ||
        value_bytes != layout->struct_bytes)
        return -EPROTO;
    if (version != layout->version)
        return -EPROTONOSUPPORT;
    decode_body(&cursor, layout->fields, value);
    if (cursor.error != 0)
        memset(value, 0, value_bytes);
    return cursor.error;
}
