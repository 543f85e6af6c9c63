/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * bundle_answer - what this node answers when others ask about bundles.
 */
#ifndef SUPERVISORD_BUNDLE_SERVER_H
#define SUPERVISORD_BUNDLE_SERVER_H

#include "supervisord/bundle/agreement.h"

/* A requests_handle of `struct bundles`, for the types REQUESTS_BUNDLE_*. */
void bundle_server_handle_request(void *owner, const struct requests_call *call,
                                  struct monotime now);

/* The offer that waited for the disk: our vote is there, or cannot be. */
void bundle_server_reply_to_offer(struct agreement *agreement, struct monotime now);

#endif
