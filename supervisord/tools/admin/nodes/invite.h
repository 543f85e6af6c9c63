/* SPDX-License-Identifier: GPL-2.0-or-later */
/* invite - issues a join token for the shared configuration that is installed on this node. */
#ifndef SUPERVISORD_ADMIN_NODES_INVITE_H
#define SUPERVISORD_ADMIN_NODES_INVITE_H

#include "supervisord/settings/settings.h"
#include "supervisord/tools/admin/call.h"
#include "supervisord/tools/admin/nodes/join_token.h"

/* A token, and the nodes that may join with it. */
struct admin_invite {
    char token[ADMIN_JOIN_TOKEN_TEXT_BYTES];
    char addresses[SETTINGS_NODES_MAX][ADDRESS_TEXT_BYTES];
    size_t node_count;
};

#define ADMIN_INVITE_LIFETIME_MINUTES 60

/* Parses the installed regha.conf, without local edits. Needs neither reghad nor a majority. */
int admin_invite_read_settings(struct settings **ret_settings, struct err *err);

/*
 * Issues a token for the node `name`, or for all other nodes if `name` is NULL, and prints the line
 * to paste there. With -j, the token is only in the JSON result. A dry run does nothing.
 */
int admin_invite_nodes(struct admin_call *call, const char *name, struct err *err);

#endif
