/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * server - handles bundle requests from other nodes.
 */
#ifndef SUPERVISORD_BUNDLE_SERVER_H
#define SUPERVISORD_BUNDLE_SERVER_H

#include "supervisord/bundle/agreement.h"

/* The requests_handler for the types REQUESTS_BUNDLE_*. `owner` is the struct bundles. */
void bundle_server_handle_request(void *owner, const struct incoming_request *call,
                                  struct monotime now);

/* Replies to the pending offer once our vote has been saved or the save has failed. */
void bundle_server_reply_to_offer(struct agreement *agreement, struct monotime now);

#endif
