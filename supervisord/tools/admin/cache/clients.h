/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cache/clients - the address of a cache, and the shell commands that make a client use it. */
#ifndef SUPERVISORD_ADMIN_CACHE_CLIENTS_H
#define SUPERVISORD_ADMIN_CACHE_CLIENTS_H

#include "supervisord/tools/admin/change/target.h"

/* Formats the scheme, the host and the port. */
void admin_cache_clients_format_url(const struct admin_target *cache,
                                    char ret_url[REGISTRY_UPSTREAM_ORIGIN_BYTES]);

/* Lines that are not commands are shell comments. `user` may be NULL. */
int admin_cache_clients_print(const struct admin_target *cache, const char *user, struct err *err);

#endif
