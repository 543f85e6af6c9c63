/* SPDX-License-Identifier: GPL-2.0-or-later */
/* net/node_proxy - constants of the optional nginx on every node. See etc/nginx. */
#ifndef SUPERVISORD_BASE_NET_NODE_PROXY_H
#define SUPERVISORD_BASE_NET_NODE_PROXY_H

#define NODE_PROXY_PORT 443

/* nginx passes this request to regha-issuer. */
#define NODE_PROXY_HEALTH_URL "https://127.0.0.1/auth/health"

/*
 * nginx connects to the registry at a loopback address of its own. regha-net thereby recognizes the
 * transfers that it has already charged to the proxy's port.
 */
#define NODE_PROXY_REGISTRY_ADDRESS "127.0.4.43"

#endif
