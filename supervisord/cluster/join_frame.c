/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/cluster/join_frame.h"

#include <assert.h>
#include <errno.h>

#include "base/integer.h"
#include "base/ipc/wire.h"

/* The last four bytes are the protocol version. */
static const uint8_t magic[] = {'R', 'G', 'J', 'N', 1, 0, 0, 0};

_Static_assert(sizeof(magic) + JOIN_FRAME_ID_BYTES == JOIN_FRAME_REQUEST_BYTES,
               "a request consists of the magic and the ID");

static const struct wire_field header_fields[] = {
    WIRE_BOUNDED_INT_FIELD(join_frame_header, status, JOIN_FRAME_WRONG_ADDRESS),
    WIRE_INT_FIELD(join_frame_header, expires_at_s),
    WIRE_BOUNDED_INT_FIELD(join_frame_header, ciphertext_bytes, JOIN_FRAME_CIPHERTEXT_BYTES_MAX),
    WIRE_ARRAY_FIELD(join_frame_header, addresses, address_count, wire_address_fields),
    WIRE_END_OF_EXTENSIBLE_FIELDS,
};

static const struct wire_layout header_layout = {80, 1, sizeof(struct join_frame_header),
                                                 header_fields, "header of a join ticket"};

void join_frame_encode_request(const struct join_frame_id *id,
                               uint8_t bytes[JOIN_FRAME_REQUEST_BYTES])
{
    memcpy(bytes, magic, sizeof(magic));
    memcpy(bytes + sizeof(magic), id->bytes, sizeof(id->bytes));
}

bool join_frame_parse_request(const uint8_t bytes[JOIN_FRAME_REQUEST_BYTES],
                              struct join_frame_id *ret_id)
{
    if (memcmp(bytes, magic, sizeof(magic)) != 0)
        return false;
    memcpy(ret_id->bytes, bytes + sizeof(magic), sizeof(ret_id->bytes));
    return true;
}

size_t join_frame_encode_header(const struct join_frame_header *header,
                                uint8_t bytes[JOIN_FRAME_HEADER_BYTES_MAX])
{
    const int length = wire_encode(&header_layout, header, bytes, JOIN_FRAME_HEADER_BYTES_MAX);

    assert(length > 0);
    return (size_t)length;
}

int join_frame_parse_header(const uint8_t *bytes, size_t length_bytes,
                            struct join_frame_header *ret_header)
{
    if (length_bytes < WIRE_HEADER_BYTES)
        return -EPROTO;
    const size_t header_bytes = WIRE_HEADER_BYTES + (size_t)integer_get_le(bytes + 2, 2);
    if (header_bytes > MIN(length_bytes, JOIN_FRAME_HEADER_BYTES_MAX))
        return -EPROTO;
    const int r = wire_decode(&header_layout, bytes, header_bytes, ret_header, sizeof(*ret_header));
    return r < 0 ? r : (int)header_bytes;
}

enum join_frame_status join_frame_authorize(const struct join_frame_header *ticket,
                                            const struct address *source, int64_t now_s)
{
    if (now_s >= ticket->expires_at_s)
        return JOIN_FRAME_EXPIRED;
    for (size_t i = 0; i < ticket->address_count; i++)
        if (address_is_same(&ticket->addresses[i], source))
            return JOIN_FRAME_GRANTED;
    return JOIN_FRAME_WRONG_ADDRESS;
}
