/* SPDX-License-Identifier: GPL-2.0-or-later */
/* client - the shell commands that make a client machine use the registry. */
#ifndef SUPERVISORD_ADMIN_TLS_CLIENT_H
#define SUPERVISORD_ADMIN_TLS_CLIENT_H

#include <stdio.h>

#include "base/net/url.h"

struct admin_client_registry {
    const char *host;               /* DNS name or IP address, without brackets. */
    const char *address;            /* The address of a DNS name, for /etc/hosts; or NULL. */
    struct url_authority authority; /* The host and port in image names. */
    bool uses_tls;
    bool has_own_ca; /* The cluster's own CA issued the certificate at this port. */
    /* All of the cluster's ports with a certificate of that CA, as they appear in image names. */
    const struct url_authority *ca_ports;
    size_t ca_port_count;
    const char *ca_certificate;      /* Content of the CA's file. */
    const char *next_ca_certificate; /* NULL unless the CA is being replaced. */
    bool requires_login;
    const char *user; /* The user to show in the login commands, or NULL. */
};

/* Prints the current certificate of the CA's file as PEM, and the next CA's unless that is NULL. */
void admin_client_print_ca(const char *ca_certificate, const char *next_certificate, FILE *out);

/*
 * Prints what to paste into a shell on each client: the trust in the CA or the permission for plain
 * HTTP, and the login. Lines that are not commands are shell comments.
 */
void admin_client_print_instructions(const struct admin_client_registry *registry, FILE *out);

/* Returns "sudo " if the operator has used sudo, and otherwise "". */
const char *admin_client_get_sudo(void);

#endif
