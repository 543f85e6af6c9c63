/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/cluster/request_frame.h"

#include <assert.h>
#include <errno.h>
#include <string.h>

#include "base/integer.h"
#include "base/ipc/wire.h"

static const uint8_t magic[4] = {'R', 'G', 'R', 'Q'};

/* Byte offsets in a hello. */
enum hello_offset {
    HELLO_OFFSET_MAJOR_VERSION = sizeof(magic),
    HELLO_OFFSET_MINOR_VERSION,
    HELLO_OFFSET_PUBLIC_KEY = REQUEST_FRAME_HELLO_BYTES - REQUEST_FRAME_PUBLIC_KEY_BYTES,
};

static const struct wire_field header_fields[] = {
    WIRE_BOUNDED_INT_FIELD(request_frame_header, kind, REQUEST_FRAME_KIND_REPLY),
    WIRE_INT_FIELD(request_frame_header, type),
    WIRE_BYTES_FIELD(request_frame_header, id),
    WIRE_INT_FIELD(request_frame_header, uid),
    WIRE_INT_FIELD(request_frame_header, result),
    WIRE_INT_FIELD(request_frame_header, body_bytes),
    WIRE_INT_FIELD(request_frame_header, timeout_ms),
    WIRE_END_OF_EXTENSIBLE_FIELDS,
};

static const struct wire_layout header_layout = {52, 1, sizeof(struct request_frame_header),
                                                 header_fields, "head of a request"};

void request_frame_encode_hello(const struct request_frame_hello *hello,
                                uint8_t bytes[REQUEST_FRAME_HELLO_BYTES])
{
    memset(bytes, 0, REQUEST_FRAME_HELLO_BYTES);
    memcpy(bytes, magic, sizeof(magic));
    bytes[HELLO_OFFSET_MAJOR_VERSION] = REQUEST_FRAME_MAJOR_VERSION;
    bytes[HELLO_OFFSET_MINOR_VERSION] = hello->minor_version;
    memcpy(bytes + HELLO_OFFSET_PUBLIC_KEY, hello->public_key, sizeof(hello->public_key));
}

enum request_frame_drop_reason
request_frame_parse_hello(const uint8_t bytes[REQUEST_FRAME_HELLO_BYTES],
                          struct request_frame_hello *ret_hello)
{
    if (memcmp(bytes, magic, sizeof(magic)) != 0)
        return REQUEST_FRAME_BAD_HELLO;
    if (bytes[HELLO_OFFSET_MAJOR_VERSION] != REQUEST_FRAME_MAJOR_VERSION)
        return REQUEST_FRAME_BAD_VERSION;
    ret_hello->minor_version = bytes[HELLO_OFFSET_MINOR_VERSION];
    memcpy(ret_hello->public_key, bytes + HELLO_OFFSET_PUBLIC_KEY, sizeof(ret_hello->public_key));
    return REQUEST_FRAME_ACCEPTED;
}

void request_frame_encode_header(const struct request_frame_header *header,
                                 uint8_t bytes[REQUEST_FRAME_HEADER_BYTES])
{
    const int length = wire_encode(&header_layout, header, bytes, REQUEST_FRAME_HEADER_BYTES);

    assert(length == REQUEST_FRAME_HEADER_BYTES);
}

enum request_frame_drop_reason request_frame_parse_header(const uint8_t *bytes, size_t length_bytes,
                                                          size_t max_body_bytes,
                                                          struct request_frame_header *ret_header)
{
    struct request_frame_header header;
    const int r = wire_decode(&header_layout, bytes, length_bytes, &header, sizeof(header));

    if (r == -EPROTONOSUPPORT)
        return REQUEST_FRAME_BAD_VERSION;
    /*
     * A result of INT32_MIN is rejected because it is no valid negative errno, and negating it
     * would overflow.
     */
    if (r < 0 || length_bytes > REQUEST_FRAME_HEADER_BYTES_MAX || header.kind == 0 ||
        header.result == INT32_MIN)
        return REQUEST_FRAME_MALFORMED;
    if (header.body_bytes > max_body_bytes)
        return REQUEST_FRAME_BAD_LENGTH;
    *ret_header = header;
    return REQUEST_FRAME_ACCEPTED;
}

void request_frame_encode_length(size_t plaintext_bytes,
                                 uint8_t bytes[REQUEST_FRAME_LENGTH_PREFIX_BYTES])
{
    integer_put_le(bytes, REQUEST_FRAME_LENGTH_PREFIX_BYTES, plaintext_bytes);
}

size_t request_frame_parse_length(const uint8_t bytes[REQUEST_FRAME_LENGTH_PREFIX_BYTES],
                                  size_t max)
{
    const uint64_t length = integer_get_le(bytes, REQUEST_FRAME_LENGTH_PREFIX_BYTES);

    return length <= max && length <= REQUEST_FRAME_RECORD_BYTES_MAX ? (size_t)length : 0;
}

const char *request_frame_drop_reason_name(enum request_frame_drop_reason reason)
{
    static const char *const names[REQUEST_FRAME_DROP_REASON_COUNT] = {
        "accepted", "stranger", "busy",      "greeting",  "version",
        "seal",     "length",   "malformed", "truncated", "slow",
    };

    return names[reason];
}
