/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * join_token - the join token that an operator pastes on a joining node.
 *
 * A token names the node that serves its ticket (ticket.h) and holds a random secret. Both the
 * ticket's ID and its encryption key are hashes of the token, so reghad sees the ID
 * but cannot compute the key. A token must never appear in argv or a log.
 */
#ifndef SUPERVISORD_ADMIN_NODES_JOIN_TOKEN_H
#define SUPERVISORD_ADMIN_NODES_JOIN_TOKEN_H

#include "base/err.h"
#include "supervisord/cluster/join_frame.h"
#include "supervisord/cluster/request_crypto.h"

#define ADMIN_JOIN_TOKEN_SECRET_BYTES 16
#define ADMIN_JOIN_TOKEN_TEXT_BYTES   64

struct admin_join_token {
    struct address server;
    uint16_t port;
    uint32_t expires_at_s; /* Unix time. It explains a refusal after the ticket has been removed. */
    uint8_t secret[ADMIN_JOIN_TOKEN_SECRET_BYTES];
};

/* The text needs no quoting in a shell. It has up to 47 characters for IPv4 and 63 for IPv6. */
void admin_join_token_format(const struct admin_join_token *token,
                             char ret_text[ADMIN_JOIN_TOKEN_TEXT_BYTES]);

/*
 * Finds the token in `text`, which may be the whole line to paste. Returns 0 or -EINVAL; the message
 * never quotes `text`.
 */
int admin_join_token_parse(const char *text, struct admin_join_token *ret_token, struct err *err);

/* Whether `text` starts like a token. */
bool admin_join_token_has_prefix(const char *text);

struct join_frame_id admin_join_token_derive_ticket_id(const struct admin_join_token *token);
struct request_crypto_key admin_join_token_derive_key(const struct admin_join_token *token);

#endif
