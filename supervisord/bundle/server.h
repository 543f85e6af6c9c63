/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * server - handles bundle requests from other nodes.
 */
#ifndef SUPERVISORD_BUNDLE_SERVER_H
#define SUPERVISORD_BUNDLE_SERVER_H

#include "supervisord/bundle/agreement.h"

/*
 * Handles a request about a configuration bundle (REQUESTS_BUNDLE_*) from another node. `owner` is
 * the struct bundles.
 */
void bundle_server_handle_request(void *owner, const struct incoming_request *request,
                                  struct monotime now);

/* Describes the result of an offer: an enum bundle_consensus_vote or a negative errno. */
const char *bundle_server_describe_vote(int result);

/*
 * Sends our vote to the peer that proposed a bundle, once the vote has been saved to disk or the
 * save has failed.
 */
void bundle_server_reply_to_offer(struct agreement *agreement, struct monotime now);

#endif
