/* SPDX-License-Identifier: GPL-2.0-or-later */
/* route - compares a route to a bucket with the direct one, which has no proxy and no virtual host. */
#ifndef SUPERVISORD_STORE_ROUTE_H
#define SUPERVISORD_STORE_ROUTE_H

#include "base/net/s3.h"

/* Names the settings that differ, or returns NULL. */
const char *store_route_describe(const struct s3_config *s3, const struct s3_config *direct);

/* Tests both. A TLS failure does not count, and a proxy is bypassed only for private addresses. */
bool store_route_needs_direct(const struct s3_config *s3, const struct s3_config *direct);

#endif
