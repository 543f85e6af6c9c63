/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * nginx - finds the site of nginx that forwards to a registry, and checks that it adds only TLS and a login.
 *
 * An unknown directive of the site counts as a lost rule, because it may restrict the access. The http
 * block mostly has tuning for all sites, so there only a block or a suspicious name counts.
 */
#ifndef SUPERVISORD_SETUP_ADOPT_SOURCE_NGINX_H
#define SUPERVISORD_SETUP_ADOPT_SOURCE_NGINX_H

#include <stdint.h>

#include "supervisord/tools/setup/adopt/source/losses.h"
#include "supervisord/tools/setup/adopt/source/nginx_syntax.h"

struct setup_nginx_backend {
    const void *owner;
    bool (*is_registry)(const void *owner, const char *host, uint16_t port);
};

enum setup_nginx_removal {
    SETUP_NGINX_REMOVAL_OF_FILE,    /* The site has a file of its own. */
    SETUP_NGINX_REMOVAL_OF_SERVICE, /* nginx serves nothing else. */
    SETUP_NGINX_REMOVAL_BY_HAND,
};

/* The strings belong to the arena of the losses. */
struct setup_nginx_site {
    const char *file;
    const char *name;         /* The first server_name, or "". */
    const char *const *names; /* Each server_name, and then NULL. */
    const char *host;         /* The `listen` if it names one address, or "". */
    uint16_t port;
    const char *certificate_path, *key_path; /* NULL without TLS. */
    const char *users_path;                  /* NULL without a login. */
    enum setup_nginx_removal removal;
};

/*
 * Returns 1, 0 if no site forwards to the registry, or a negative errno with the first reason why adopt
 * cannot turn the site off. Either way, `losses` receives all that the cluster would not do.
 */
int setup_nginx_find_site(const struct setup_nginx_directive *root,
                          const struct setup_nginx_backend *backend, struct setup_losses *losses,
                          struct setup_nginx_site *ret_site, struct err *err);

#endif
