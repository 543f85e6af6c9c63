/* SPDX-License-Identifier: GPL-2.0-or-later */
/* forwarded - finds the address of a client behind reverse proxies. */
#ifndef SUPERVISORD_ISSUER_FORWARDED_H
#define SUPERVISORD_ISSUER_FORWARDED_H

#include "supervisord/issuer/message.h"

/*
 * Each proxy appends its own peer to X-Forwarded-For, so `header` is read from its end, for as long
 * as the entry's author is trusted. A malformed entry leaves its author as the client.
 */
struct address issuer_forwarded_find_client(const struct issuer_desired_state *settings,
                                            struct address peer, const char *header);

#endif
