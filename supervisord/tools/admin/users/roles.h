/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * roles - points a registry's config.yml to regha-issuer.
 *
 * The editing functions return 1 if a file changed, 0 if not, or a negative errno.
 */
#ifndef SUPERVISORD_ADMIN_USERS_ROLES_H
#define SUPERVISORD_ADMIN_USERS_ROLES_H

#include "supervisord/tools/admin/change/target.h"

/* 5001 is the customary port of the registry's debug server. */
#define ADMIN_ROLES_DEFAULT_PORT 5002

/* A registry accepts passwords or tokens, never both, and these clients choose once per command. */
#define ADMIN_ROLES_INTERRUPTION_TEXT                                                              \
    "a docker, podman or skopeo command that is running can fail and must be repeated"

/* Where clients log in. NULL and 0 keep the present value, or select one. */
struct admin_roles_realm {
    const char *host;       /* Clients connect to the issuer itself. */
    const char *proxy_url;  /* Or they connect to this reverse proxy. */
    bool uses_node_proxy;   /* Or they connect to the proxy on every node, at `host`. */
    bool skips_node_checks; /* The files are those of a cluster that does not run. */
    uint16_t port;          /* The issuer listens here. */
};

/* Turns the roles on, or changes the realm. Existing users become admins. */
int admin_roles_set(struct admin_target *target, const struct admin_roles_realm *realm,
                    struct err *err);

/* Turns on the roles of the first registry. Set its certificate first. */
int admin_roles_enable(struct admin_change *change, struct err *err);

/* Adapts the realm to a new certificate or public name. Does nothing without roles. */
int admin_roles_update_realm(struct admin_target *target, struct err *err);

#endif
