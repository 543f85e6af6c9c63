/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/cluster/join_frame.h"

#include <assert.h>
#include <errno.h>

#include "base/integer.h"
#include "base/ipc/wire.h"

/* The last four bytes are the protocol version. */
static const uint8_t magic[] = {'R', 'G', 'J', 'N', 1, 0, 0, 0};
static const uint8_t sealed_magic[sizeof(magic)] = {'R', 'G', 'J', 'N', 2, 0, 0, 0};

/* A revocation has this in place of an ID, followed by 1 for IPv6 or 0, and by the address. */
static const uint8_t revocation_tag[JOIN_FRAME_ID_BYTES - 1 - ADDRESS_IPV6_BYTES] =
    "revoke tickets";

static_assert(sizeof(magic) + JOIN_FRAME_ID_BYTES == JOIN_FRAME_REQUEST_BYTES,
              "a request consists of the magic and the ID");

static const struct wire_field header_fields[] = {
    WIRE_BOUNDED_INT_FIELD(join_frame_header, status, JOIN_FRAME_WRONG_ADDRESS),
    WIRE_INT_FIELD(join_frame_header, expires_at_s),
    WIRE_BOUNDED_INT_FIELD(join_frame_header, ciphertext_bytes, JOIN_FRAME_CIPHERTEXT_BYTES_MAX),
    WIRE_ARRAY_FIELD(join_frame_header, addresses, address_count, wire_address_fields),
    WIRE_BOOL_FIELD(join_frame_header, is_used),
    WIRE_END_OF_EXTENSIBLE_FIELDS,
};

static const struct wire_layout header_layout = {80, 1, sizeof(struct join_frame_header),
                                                 header_fields, "header of a join ticket"};

void join_frame_encode_request(const struct join_frame_request *request,
                               uint8_t bytes[JOIN_FRAME_REQUEST_BYTES])
{
    uint8_t *id =
        mempcpy(bytes, request->kind == JOIN_FRAME_SEALED ? sealed_magic : magic, sizeof(magic));

    memcpy(id, request->id.bytes, JOIN_FRAME_ID_BYTES);
    if (request->kind != JOIN_FRAME_REVOCATION)
        return;
    uint8_t *family = mempcpy(id, revocation_tag, sizeof(revocation_tag));
    *family = request->address.family == AF_INET6;
    memcpy(family + 1, request->address.bytes, ADDRESS_IPV6_BYTES);
}

bool join_frame_parse_request(const uint8_t bytes[JOIN_FRAME_REQUEST_BYTES],
                              struct join_frame_request *ret_request)
{
    const uint8_t *id = bytes + sizeof(magic), *family = id + sizeof(revocation_tag);

    *ret_request = (struct join_frame_request){.kind = JOIN_FRAME_SEALED};
    memcpy(ret_request->id.bytes, id, JOIN_FRAME_ID_BYTES);
    if (memcmp(bytes, magic, sizeof(magic)) != 0)
        return memcmp(bytes, sealed_magic, sizeof(magic)) == 0;
    ret_request->kind = JOIN_FRAME_REVOCATION;
    ret_request->address = address_from_bytes(*family ? AF_INET6 : AF_INET, family + 1);
    return memcmp(id, revocation_tag, sizeof(revocation_tag)) == 0;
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
