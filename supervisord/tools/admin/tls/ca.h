/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * ca - the cluster's own certificate authority, which issues the registry's certificate.
 *
 * A CA keeps its key and name. Before its certificate expires, the CA signs a new one, so
 * that the old and the new CA certificate both verify the registry while clients are updated. The
 * CA's file holds the current certificate, followed by the previous one.
 *
 * A constrained CA is valid only for TLS servers with certain addresses, and with certain DNS names
 * or names below them (RFC 5280 section 4.2.1.10). Only a new CA can have other constraints.
 */
#ifndef SUPERVISORD_ADMIN_TLS_CA_H
#define SUPERVISORD_ADMIN_TLS_CA_H

#include "supervisord/tools/admin/tls/pem.h"

#define ADMIN_CA_CERTIFICATE_PATH "/etc/regha/ca.crt"
#define ADMIN_CA_KEY_PATH         "/etc/regha/ca.key"
/* The CA that `certificate replace-ca` has created. It issues nothing yet. */
#define ADMIN_CA_NEXT_CERTIFICATE_PATH "/etc/regha/next-ca.crt"
#define ADMIN_CA_NEXT_KEY_PATH         "/etc/regha/next-ca.key"

#define ADMIN_CA_NAMES_MAX  128
#define ADMIN_CA_NAME_BYTES 254 /* RFC 1035 section 2.3.4, and a NUL. */

/* The DNS names and IP addresses of a certificate. Initially all zero. */
struct admin_ca_names {
    char names[ADMIN_CA_NAMES_MAX][ADMIN_CA_NAME_BYTES];
    size_t count;
};

/* Validates a DNS name or an IP address, and adds its canonical form unless that is present. */
int admin_ca_add_name(struct admin_ca_names *names, const char *name, struct err *err);

bool admin_ca_has_name(const struct admin_ca_names *names, const char *name);

/* Adds the DNS names of a certificate and, if `with_addresses`, its IP addresses. */
void admin_ca_add_certificate_names(struct admin_ca_names *names, const X509 *certificate,
                                    bool with_addresses);

/* Returns true if `ca` signed the first certificate of `server`. Its strings may be NULL. */
bool admin_ca_is_issuer(const struct admin_pem_pair *ca, const struct admin_pem_pair *server);

struct admin_ca_request {
    /* The VIPs and any new DNS names. The DNS names of the previous certificate stay. */
    const struct admin_ca_names *names;
    time_t now;
    /* Keep a certificate of this CA that has all names and a third of its lifetime left. */
    bool only_if_due;
    /* Omit the previous certificate's names that the CA does not permit, instead of failing. */
    bool may_drop_names;
    /* If the CA excludes a VIP, issue for the DNS names alone. Renewals then do so too. */
    bool may_drop_addresses;
};

/*
 * Replaces `server` with a new key and certificate. Creates the CA if both its strings are NULL,
 * and replaces its certificate if that expires within two years. Returns 1 if anything changed, 0
 * if nothing was due, or a negative errno.
 */
int admin_ca_renew(struct admin_pem_pair *ca, struct admin_pem_pair *server,
                   const struct admin_ca_request *request, struct err *err);

/*
 * Creates a self-signed pair for signing tokens. It is not from the CA, so that no TLS key can sign
 * a token, and it is valid whatever the nodes' clocks show.
 */
int admin_ca_create_token_signer(struct admin_pem_pair *pair, struct err *err);

int admin_ca_create(struct admin_pem_pair *ret_ca, const struct admin_ca_names *permitted,
                    time_t now, struct err *err);

/* `certificate` is PEM, or NULL. */
bool admin_ca_is_constrained(const char *certificate);

/* Adds the DNS names that the constraints of a CA permit, each with its subdomains. */
void admin_ca_add_permitted_domains(struct admin_ca_names *names, const char *certificate);

/* Whether none of the CA's certificates is valid yet, which suggests that the clock is behind. */
bool admin_ca_is_from_the_future(const struct admin_pem_pair *ca, time_t now);

/* Returns the time from which a server certificate of this CA is due for renewal. */
time_t admin_ca_get_renewal_time(const X509 *certificate);

#endif
