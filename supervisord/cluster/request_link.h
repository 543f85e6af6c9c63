/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * request_link - one connection between two nodes: hellos, one message there, one back.
 *
 * Reads and writes a descriptor that never blocks; its owner watches that and the time. Before the
 * other end has proved who it is, it costs a buffer of one record; only then is there memory for a
 * body, and the owner is asked first.
 */
#ifndef SUPERVISORD_REQUEST_LINK_H
#define SUPERVISORD_REQUEST_LINK_H

#include "supervisord/cluster/request_crypto.h"

#define REQUEST_LINK_KEYS 2

struct request_link_keys {
    size_t count;
    struct request_crypto_key
        keys[REQUEST_LINK_KEYS]; /* any opens; the asker sends with the first */
};

enum request_link_event {
    REQUEST_LINK_WOULD_BLOCK, /* for what request_link_wants() says */
    REQUEST_LINK_HEADER,      /* the head is there and authentic: go on, or close */
    REQUEST_LINK_RECEIVED,    /* the other end's message is complete */
    REQUEST_LINK_SENT,        /* ours is on its way */
    REQUEST_LINK_FAILED,      /* see `drop` */
};

struct request_link_output {
    uint8_t
        bytes[REQUEST_FRAME_LENGTH_BYTES + REQUEST_FRAME_RECORD_BYTES + REQUEST_CRYPTO_TAG_BYTES];
    size_t length, sent;
    uint64_t sequence; /* of the next record */
    struct request_frame_header header;
    const uint8_t *body; /* the owner's, until it is sent */
    size_t body_sent;
    bool has_message, header_queued;
};

struct request_link_input {
    uint8_t
        bytes[REQUEST_FRAME_LENGTH_BYTES + REQUEST_FRAME_RECORD_BYTES + REQUEST_CRYPTO_TAG_BYTES];
    size_t used, needed;
    uint64_t sequence;
    bool has_hello, has_header, is_complete;
    struct request_frame_header header;
    uint8_t *body; /* the link's; its owner may take it and put NULL here */
    size_t body_used;
};

struct request_link {
    int fd;
    bool is_client;
    struct request_link_keys keys;
    struct request_crypto_keypair keypair;
    struct request_crypto_endpoints endpoints;
    uint8_t shared_secret[REQUEST_CRYPTO_KEY_BYTES];
    struct request_crypto_session session;
    struct request_link_input input;
    struct request_link_output output;
    size_t body_max;
    enum request_frame_drop drop; /* why it failed */
    int error;                    /* errno of the descriptor; 0: none */
};

/* The descriptor becomes the link's. `ends`: the addresses alone. */
void request_link_init(struct request_link *link, int fd, bool is_client,
                       const struct request_link_keys *keys,
                       const struct request_crypto_endpoints *endpoints);
void request_link_fini(struct request_link *link);

/* Our message; `body` stays where it is until it is sent. Once. */
void request_link_send(struct request_link *link, const struct request_frame_header *header,
                       const uint8_t *body);

/* As far as it goes. Call again after each event but REQUEST_LINK_FAILED, until it waits. */
enum request_link_event request_link_run(struct request_link *link);

/* The events to watch the descriptor for: enum loop_events. */
unsigned request_link_poll_events(const struct request_link *link);

#endif
