/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * access - the name, the port, the certificate and the users that the cluster takes over.
 *
 * An option overrides what the source shows, and a prompt asks for what neither has.
 */
#ifndef SUPERVISORD_SETUP_ADOPT_ACCESS_H
#define SUPERVISORD_SETUP_ADOPT_ACCESS_H

#include "base/net/url.h"
#include "supervisord/tools/admin/certbot/certbot.h"
#include "supervisord/tools/setup/adopt/source/source.h"
#include "supervisord/tools/setup/adopt/users.h"
#include "supervisord/tools/setup/model/options.h"

/* To initialize it, zero it. */
struct setup_adopt_access {
    char public_name[URL_HOST_BYTES];         /* "" if clients use none. */
    char foreign_address[ADDRESS_TEXT_BYTES]; /* Of that name, if it is another machine's. */
    uint16_t port;
    char certificate_path[PATH_MAX], key_path[PATH_MAX]; /* "" without TLS. */
    struct admin_ca_names certificate_names;
    bool uses_certbot;
    struct admin_certbot_settings certbot;

    struct setup_adopt_users users;
    bool uses_node_proxy; /* Instead of the second port that roles need. */
};

/* For a cluster that serves the clients itself, call these two in order. */
int setup_adopt_access_complete_address(const struct setup_source *source,
                                        const struct setup_options *options,
                                        struct setup_adopt_access *access, struct err *err);
int setup_adopt_access_complete_login(const struct setup_source *source,
                                      const struct setup_options *options,
                                      struct setup_adopt_access *access, struct err *err);

/* Takes only the registry's own TLS and login. The port is 0 unless an option gives it. */
int setup_adopt_access_complete_behind_proxy(const struct setup_source *source,
                                             const struct setup_options *options,
                                             struct setup_adopt_access *access, struct err *err);

void setup_adopt_access_fini(struct setup_adopt_access *access);

#endif
