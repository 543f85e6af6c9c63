/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * join_frame - the wire format with which a joining node fetches its ticket on the cluster port.
 *
 * Pure: no I/O, clock or global state. A ticket is the cluster's configuration, encrypted by root
 * with the secret of a join token (admin/nodes/join_token.h). The client sends a sealed request.
 * The server replies with a header, followed by the ciphertext if the status is JOIN_FRAME_GRANTED.
 * A ticket file holds exactly that reply.
 *
 * A sealed request keeps the ticket's ID secret. It has an ephemeral public key and a MAC of that key, keyed
 * with the ID. The ciphertext of its reply is the whole ticket file, encrypted to the public key, so
 * a token that leaks later does not decrypt a recording.
 *
 * A revocation ends the right of one address to fetch the existing tickets.
 */
#ifndef SUPERVISORD_CLUSTER_JOIN_FRAME_H
#define SUPERVISORD_CLUSTER_JOIN_FRAME_H

#include "base/net/address.h"
#include "supervisord/cluster/request_frame.h"

/* A request is as long as a hello, so that one read distinguishes the two protocols. */
#define JOIN_FRAME_REQUEST_BYTES        REQUEST_FRAME_HELLO_BYTES
#define JOIN_FRAME_SEALED_REQUEST_BYTES (JOIN_FRAME_REQUEST_BYTES + REQUEST_FRAME_PUBLIC_KEY_BYTES)
#define JOIN_FRAME_ID_BYTES             32
#define JOIN_FRAME_ADDRESSES_MAX        32
#define JOIN_FRAME_HEADER_BYTES_MAX     1024
#define JOIN_FRAME_CIPHERTEXT_BYTES_MAX (8 * 1024 * 1024)

struct join_frame_id {
    uint8_t bytes[JOIN_FRAME_ID_BYTES];
};

enum join_frame_kind { JOIN_FRAME_SEALED, JOIN_FRAME_REVOCATION };

/* The first JOIN_FRAME_REQUEST_BYTES of a connection. */
struct join_frame_request {
    enum join_frame_kind kind;
    struct join_frame_id id; /* In a sealed request, the MAC. */
    struct address address;  /* Only in a revocation. */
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
    bool is_used; /* With JOIN_FRAME_UNKNOWN_TICKET: this host has completed its join with it. */
};

void join_frame_encode_request(const struct join_frame_request *request,
                               uint8_t bytes[JOIN_FRAME_REQUEST_BYTES]);
/* Returns false if the bytes are not a join request. */
bool join_frame_parse_request(const uint8_t bytes[JOIN_FRAME_REQUEST_BYTES],
                              struct join_frame_request *ret_request);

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
