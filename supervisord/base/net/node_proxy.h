/* SPDX-License-Identifier: GPL-2.0-or-later */
/* net/node_proxy - constants of the optional nginx on every node. See etc/nginx. */
#ifndef SUPERVISORD_BASE_NET_NODE_PROXY_H
#define SUPERVISORD_BASE_NET_NODE_PROXY_H

#define NODE_PROXY_PORT 443
#define NODE_PROXY_USER "regha-proxy"

/* nginx passes this request to regha-issuer. */
#define NODE_PROXY_HEALTH_URL "https://127.0.0.1/auth/health"

/*
 * nginx reaches the registry at this address, so that regha-net does not charge a transfer twice.
 * It reaches the issuer from this address, so that its clients do not count as local ones.
 */
#define NODE_PROXY_ADDRESS "127.0.4.43"

/* Each node's own files. */
#define NODE_PROXY_LOCAL_RULES_DIR "/etc/nginx/regha.d"
#define NODE_PROXY_LOCAL_WEB_DIR   "/var/www/regha"

/* Holds the cluster's web interface. No retention rule applies to it. */
#define NODE_PROXY_WEB_REPOSITORY "regha/web-interface"

#endif
