/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * request_frame - the wire format of requests between nodes: the connection hello and the message
 * header.
 *
 * Pure: no I/O, clock or global state. Each end first sends an unencrypted hello. Then the client
 * sends one message and the server replies with one message. A message is one record for the
 * header, followed by as many records as the body needs.
 *
 * Later releases may append fields to the header, as described in base/ipc/wire. A change that
 * older nodes would misinterpret needs a new REQUEST_FRAME_MAJOR_VERSION, which they reject with
 * the reason `version`.
 */
#ifndef SUPERVISORD_REQUEST_FRAME_H
#define SUPERVISORD_REQUEST_FRAME_H

#include <stddef.h>
#include <stdint.h>

#define REQUEST_FRAME_MAJOR_VERSION    1
#define REQUEST_FRAME_MINOR_VERSION    0
#define REQUEST_FRAME_HELLO_BYTES      40
#define REQUEST_FRAME_PUBLIC_KEY_BYTES 32
#define REQUEST_FRAME_REQUEST_ID_BYTES 16
#define REQUEST_FRAME_HEADER_BYTES     41  /* Header size that this version writes. */
#define REQUEST_FRAME_HEADER_BYTES_MAX 256 /* Maximum header size that a later version may write. */
/* Length prefix of each record: its number of plaintext bytes. */
#define REQUEST_FRAME_LENGTH_PREFIX_BYTES 4
#define REQUEST_FRAME_RECORD_BYTES_MAX    16384

/* Why a connection was dropped; the `reason` label of regha_requests_rejected_total. */
enum request_frame_drop_reason {
    REQUEST_FRAME_ACCEPTED,
    REQUEST_FRAME_UNKNOWN_SENDER, /* The source address belongs to no node. */
    REQUEST_FRAME_SERVER_BUSY, /* The limit on connections or on buffered request bodies is reached. */
    REQUEST_FRAME_BAD_HELLO,   /* The connection does not start with a valid hello. */
    REQUEST_FRAME_BAD_VERSION, /* The peer uses another major version. */
    /* Authentication failed: wrong key, forged, or replayed from another connection. */
    REQUEST_FRAME_AUTH_FAILED,
    REQUEST_FRAME_BAD_LENGTH, /* A length is zero or exceeds the limit. */
    REQUEST_FRAME_MALFORMED,  /* The record is authentic but cannot be parsed. */
    REQUEST_FRAME_TRUNCATED,  /* The connection ended in the middle of a message. */
    REQUEST_FRAME_TIMED_OUT,
    REQUEST_FRAME_DROP_REASON_COUNT,
};

struct request_frame_hello {
    uint8_t minor_version;
    /*
     * Ephemeral X25519 public key. It is new for each connection, so recorded traffic cannot be
     * replayed.
     */
    uint8_t public_key[REQUEST_FRAME_PUBLIC_KEY_BYTES];
};

enum request_frame_kind {
    REQUEST_FRAME_KIND_REQUEST = 1,
    REQUEST_FRAME_KIND_REPLY,
};

struct request_frame_header {
    enum request_frame_kind kind;
    uint8_t type; /* An enum request_type, or a value from a later version. */
    uint8_t id[REQUEST_FRAME_REQUEST_ID_BYTES];
    uint32_t uid;        /* User who issued the request. */
    int32_t result;      /* Result of the request, negative for an errno; set in replies only. */
    uint32_t body_bytes; /* Length of the body that follows. */
    uint32_t timeout_ms; /* How long the client waits for the reply. */
};

void request_frame_encode_hello(const struct request_frame_hello *hello,
                                uint8_t bytes[REQUEST_FRAME_HELLO_BYTES]);
enum request_frame_drop_reason
request_frame_parse_hello(const uint8_t bytes[REQUEST_FRAME_HELLO_BYTES],
                          struct request_frame_hello *ret_hello);

void request_frame_encode_header(const struct request_frame_header *header,
                                 uint8_t bytes[REQUEST_FRAME_HEADER_BYTES]);
/*
 * Parses a message header. Returns REQUEST_FRAME_BAD_LENGTH if the body is longer than
 * `max_body_bytes`.
 */
enum request_frame_drop_reason request_frame_parse_header(const uint8_t *bytes, size_t length_bytes,
                                                          size_t max_body_bytes,
                                                          struct request_frame_header *ret_header);

void request_frame_encode_length(size_t plaintext_bytes,
                                 uint8_t bytes[REQUEST_FRAME_LENGTH_PREFIX_BYTES]);
/* Returns the record's plaintext length, or 0 if it is invalid or exceeds `max`. */
size_t request_frame_parse_length(const uint8_t bytes[REQUEST_FRAME_LENGTH_PREFIX_BYTES],
                                  size_t max);

/* Returns the name of a drop reason, such as "malformed". */
const char *request_frame_drop_reason_name(enum request_frame_drop_reason reason);

#endif
