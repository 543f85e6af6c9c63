/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * request_link - one encrypted connection between two nodes, carrying one request and one reply.
 *
 * Each end first sends a hello message with its protocol version and public key. Requests and
 * replies then travel as encrypted records.
 *
 * The link reads and writes a non-blocking descriptor; the caller polls the descriptor and enforces
 * timeouts. An unauthenticated peer costs only a buffer for one record. Memory for the body is
 * allocated after authentication, and only once the caller has seen the header.
 */
#ifndef SUPERVISORD_REQUEST_LINK_H
#define SUPERVISORD_REQUEST_LINK_H

#include "supervisord/cluster/retired.h"

#define REQUEST_LINK_MAX_CLUSTER_KEYS 2

struct request_link_keys {
    size_t count;
    /* A message encrypted with any of these keys is accepted. A client sends with the first key. */
    struct request_crypto_key keys[REQUEST_LINK_MAX_CLUSTER_KEYS];
};

enum request_link_event {
    /*
     * No progress is possible until the socket has one of the events from
     * request_link_get_poll_events().
     */
    REQUEST_LINK_WOULD_BLOCK,
    /*
     * The peer's message header has arrived and is authentic. The caller may go on to receive the
     * body, or close the link.
     */
    REQUEST_LINK_HEADER_RECEIVED,
    REQUEST_LINK_MESSAGE_RECEIVED, /* The peer's message is complete. */
    REQUEST_LINK_MESSAGE_SENT,     /* The local message has been sent completely. */
    REQUEST_LINK_FAILED,           /* The link failed; see `drop_reason`. */
};

struct request_link_output {
    uint8_t bytes[REQUEST_FRAME_LENGTH_PREFIX_BYTES + REQUEST_FRAME_RECORD_BYTES_MAX +
                  REQUEST_CRYPTO_AUTH_TAG_BYTES];
    size_t length_bytes, sent_bytes;
    uint64_t sequence; /* Sequence number of the next record. */
    struct request_frame_header header;
    /*
     * Body of the outgoing message. It is not copied, so the caller must keep it valid until it has
     * been sent.
     */
    const uint8_t *body;
    size_t body_sent_bytes;
    bool has_message_to_send, is_header_queued;
};

struct request_link_input {
    uint8_t bytes[REQUEST_FRAME_LENGTH_PREFIX_BYTES + REQUEST_FRAME_RECORD_BYTES_MAX +
                  REQUEST_CRYPTO_AUTH_TAG_BYTES];
    size_t used_bytes, needed_bytes;
    uint64_t sequence;
    bool has_peer_hello, has_header, is_message_received;
    struct request_frame_header header;
    /*
     * Body of the incoming message, freed with the link. The caller may take ownership by setting
     * this pointer to NULL.
     */
    uint8_t *body;
    size_t body_received_bytes;
};

struct request_link {
    int fd;
    bool is_client;
    struct request_link_keys keys;
    const struct retired *retired; /* If set, the server also tries these keys. */
    size_t key_index;              /* The client's key; the retired keys follow those of `keys`. */
    struct request_crypto_keypair keypair;
    struct request_crypto_handshake endpoints;
    uint8_t shared_secret[REQUEST_CRYPTO_KEY_BYTES];
    struct request_crypto_session session_keys;
    struct request_link_input input;
    struct request_link_output output;
    size_t max_body_bytes;
    enum request_frame_drop_reason drop_reason; /* Why the link failed. */
    int socket_errno;                           /* errno of the failed socket call; 0 if none. */
};

/* Takes ownership of `fd`. Only the addresses in `endpoints` need to be set. */
void request_link_init(struct request_link *link, int fd, bool is_client,
                       const struct request_link_keys *keys,
                       const struct request_crypto_handshake *endpoints);
void request_link_fini(struct request_link *link);

/* Queues the single message that this end sends. `body` must stay valid until it has been sent. */
void request_link_send(struct request_link *link, const struct request_frame_header *header,
                       const uint8_t *body);

/*
 * Sends and receives without blocking, and returns the next event. Call it repeatedly until it
 * returns REQUEST_LINK_WOULD_BLOCK or REQUEST_LINK_FAILED.
 */
enum request_link_event request_link_process_io(struct request_link *link);

/* Returns the events to poll the descriptor for, as enum loop_events. */
unsigned request_link_get_poll_events(const struct request_link *link);

#endif
