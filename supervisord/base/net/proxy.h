/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * net/proxy - evaluates NO_PROXY by the rules of Go's net/http, which the registry uses.
 *
 * libcurl's rules differ: no ports, no CIDR ranges before 7.86, and no exception for loopback.
 */
#ifndef SUPERVISORD_BASE_NET_PROXY_H
#define SUPERVISORD_BASE_NET_PROXY_H

/* Returns true if requests to `host` bypass the proxy. An IPv6 address may have brackets. */
bool proxy_is_bypassed(const char *no_proxy, const char *host, const char *port);

#endif
