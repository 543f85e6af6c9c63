/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * join_frame - the wire format with which a joining node fetches its ticket on the cluster port.
 *
 * Pure: no I/O, clock or global state. A ticket is the cluster's configuration, encrypted by root
 * with the secret of a join token (admin/token.h). The client sends a request with the ticket's ID.
 * The server replies with a header, followed by the ciphertext if the status is JOIN_FRAME_GRANTED.
 * A ticket file holds exactly that reply.
 */
#ifndef SUPERVISORD_CLUSTER_JOIN_FRAME_H
#define SUPERVISORD_CLUSTER_JOIN_FRAME_H

#include "base/net/address.h"
#include "supervisord/cluster/request_frame.h"

/* A request is as long as a hello, so that one read distinguishes the two protocols. */
#define JOIN_FRAME_REQUEST_BYTES        REQUEST_FRAME_HELLO_BYTES
#define JOIN_FRAME_ID_BYTES             32
#define JOIN_FRAME_ADDRESSES_MAX        32
#define JOIN_FRAME_HEADER_BYTES_MAX     1024
#define JOIN_FRAME_CIPHERTEXT_BYTES_MAX (8 * 1024 * 1024)

struct join_frame_id {
    uint8_t bytes[JOIN_FRAME_ID_BYTES];
};

enum join_frame_status {
    JOIN_FRAME_GRANTED,
    JOIN_FRAME_UNKNOWN_TICKET,
    JOIN_FRAME_EXPIRED,
    JOIN_FRAME_WRONG_ADDRESS,
};

struct join_frame_header {
    enum join_frame_status status;
    uint32_t expires_at_s; /* Unix time. */
    uint32_t ciphertext_bytes;
    uint8_t address_count;
    struct address addresses[JOIN_FRAME_ADDRESSES_MAX]; /* The hosts that may fetch the ticket. */
};

void join_frame_encode_request(const struct join_frame_id *id,
                               uint8_t bytes[JOIN_FRAME_REQUEST_BYTES]);
/* Returns false if the bytes are not a join request. */
bool join_frame_parse_request(const uint8_t bytes[JOIN_FRAME_REQUEST_BYTES],
                              struct join_frame_id *ret_id);

/* Returns the header's length. */
size_t join_frame_encode_header(const struct join_frame_header *header,
                                uint8_t bytes[JOIN_FRAME_HEADER_BYTES_MAX]);
/* Parses the header at the start of `bytes`. Returns its length or a negative errno. */
int join_frame_parse_header(const uint8_t *bytes, size_t length_bytes,
                            struct join_frame_header *ret_header);

/* Decides whether the host `source` may fetch the ticket at the Unix time `now_s`. */
enum join_frame_status join_frame_authorize(const struct join_frame_header *ticket,
                                            const struct address *source, int64_t now_s);

#endif
