/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * ticket - passes secrets from root on one node to root on a node that has no key yet.
 *
 * The issuer encrypts the payload with a new token and stores the result, the ticket, where reghad
 * serves it (cluster/join_server.h). The operator carries the token to the other node.
 */
#ifndef SUPERVISORD_ADMIN_NODES_TICKET_H
#define SUPERVISORD_ADMIN_NODES_TICKET_H

#include <sys/types.h>

#include "supervisord/cluster/join_server.h"
#include "supervisord/tools/admin/nodes/join_token.h"

struct admin_ticket_params {
    struct join_server_dirs dirs;
    gid_t reader_group; /* reghad's group. */
    struct address server;
    uint16_t port;
    struct join_frame_header header; /* The caller sets the expiry and the addresses. */
};

/*
 * Stores a ticket, removes the expired ones, and revokes the others for its addresses. Returns 0 or
 * a negative errno.
 */
int admin_ticket_issue(const struct admin_ticket_params *params, const uint8_t *payload,
                       size_t payload_bytes, struct admin_join_token *ret_token, struct err *err);

/* Removes all tickets, for example because the keys in them are obsolete. */
void admin_ticket_revoke_all(const char *dir);

/*
 * Fetches and decrypts the token's ticket. The caller wipes and frees `*ret_payload`. Returns 0 or a
 * negative errno: -EKEYEXPIRED, -EACCES for a wrong source address, -ENOKEY for an unknown token,
 * -EALREADY if this address has used it.
 */
int admin_ticket_fetch(const struct admin_join_token *token, uint8_t **ret_payload,
                       size_t *ret_payload_bytes, struct err *err);

/* Has the node `server` revoke its tickets for `address`. `source` is an address of this host. */
int admin_ticket_revoke_at(const struct address *server, uint16_t port,
                           const struct address *source, const struct address *address);

#endif
