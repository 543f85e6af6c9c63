/* SPDX-License-Identifier: GPL-2.0-or-later */
/* registry_upstream - what a pull-through cache's configuration states about its upstream. */
#ifndef SUPERVISORD_DISTRIBUTION_REGISTRY_UPSTREAM_H
#define SUPERVISORD_DISTRIBUTION_REGISTRY_UPSTREAM_H

#include "base/net/url.h"
#include "supervisord/distribution/yaml_tree.h"

#define REGISTRY_UPSTREAM_ORIGIN_BYTES (URL_HOST_BYTES + sizeof("https://[]:65535"))

/* Contains no secret. */
/* The helper of `reghactl cache add`, and the variable that names its file; see etc/cache-login. */
#define REGISTRY_UPSTREAM_LOGIN_HELPER   "cache-login"
#define REGISTRY_UPSTREAM_LOGIN_VARIABLE "UPSTREAM_LOGIN_FILE"

struct registry_upstream {
    char origin[REGISTRY_UPSTREAM_ORIGIN_BYTES]; /* The scheme, host and port of proxy.remoteurl. */
    char proxy_host[URL_HOST_BYTES];             /* The HTTP proxy that leads there, or "". */
    uint16_t proxy_port;
    bool has_credential_helper; /* With proxy.exec, the registry starts without its upstream. */
    bool has_login;             /* The upstream gets credentials. */
    bool is_expiry_disabled;    /* proxy.ttl is 0. */
};

/* `section` is the value of the key `proxy`. Both arguments may be NULL. */
struct registry_upstream registry_upstream_extract(const struct yaml_tree_node *section,
                                                   const char *const *environment);

#endif
