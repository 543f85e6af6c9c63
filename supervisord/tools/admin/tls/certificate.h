/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * certificate - puts a registry's TLS certificate into a change: from the cluster's own CA, or the
 * user's pair. The editing functions return 1 if a file changed, 0 if not, or a negative errno.
 */
#ifndef SUPERVISORD_ADMIN_TLS_CERTIFICATE_H
#define SUPERVISORD_ADMIN_TLS_CERTIFICATE_H

#include "base/net/url.h"
#include "supervisord/tools/admin/change/target.h"
#include "supervisord/tools/admin/tls/ca.h"

/* A registry's certificate and the CA, as they are in a change. Initially all zero. */
struct admin_certificate_files {
    struct admin_pem_pair ca, server;
    const char *next_ca; /* The certificate of a replacement in progress, or NULL. */
    bool is_from_own_ca;
};

int admin_certificate_load(const struct admin_target *target, struct admin_certificate_files *files,
                           struct err *err);
void admin_certificate_free(struct admin_certificate_files *files);

/* Returns the expiry of the target's certificate as Unix time, or 0. */
int64_t admin_certificate_get_expiry(const struct admin_target *target);

struct admin_certificate_options {
    /* The user's pair. If the paths are NULL, the own CA issues a certificate for the VIPs. */
    const char *certificate_path, *key_path;
    const char *const
        *dns_names; /* The own CA adds these, and a user's certificate must have them. */
    size_t dns_name_count;
    bool renews_early;              /* Issue a certificate even if the present one is not due. */
    bool is_automatic;              /* A wrong clock postpones the renewal, and is no error. */
    bool replaces_user_certificate; /* Otherwise the own CA leaves a user's certificate alone. */
};

/* Turns TLS on, or replaces the certificate. */
int admin_certificate_set(struct admin_target *target,
                          const struct admin_certificate_options *options, struct err *err);

/* Takes over another cluster's certificate, or its CA, which then issues one for this cluster's VIPs. */
int admin_certificate_import(struct admin_target *target, const struct admin_target *source,
                             struct err *err);

/* Like admin_certificate_set(), for the first registry. */
int admin_certificate_enable(struct admin_change *change,
                             const struct admin_certificate_options *options, struct err *err);

/* Whether reghad reports this node as Active for the target, or the target follows no router. */
bool admin_certificate_is_active(const struct admin_target *target);

/*
 * Renews each certificate of the own CA that expires soon or lacks a VIP. With `only_if_active` it
 * skips the registries for which reghad does not report this node as Active.
 */
int admin_certificate_renew_due(struct admin_change *change, bool only_if_active, struct err *err);

/*
 * The two steps of replacing the own CA: create the next CA, which clients then trust too; and
 * reissue all certificates of the old CA with it. Both return 0 or a negative errno.
 * The next CA has constraints if the old one has, or if `additional_names` is not empty. They
 * permit these names and those that are in use.
 */
int admin_certificate_add_next_ca(struct admin_change *change,
                                  const struct admin_ca_names *additional_names, struct err *err);
int admin_certificate_use_next_ca(struct admin_change *change, struct err *err);

/* Removes the certificate that a renewal of the CA has left, unless there is a next CA. */
int admin_certificate_drop_previous_ca(struct admin_change *change, struct err *err);

/* Finds the host and port in the first registry's image names. The host is "" if it is unknown. */
int admin_certificate_get_client_url(struct admin_change *change, struct url *ret_url,
                                     struct err *err);

/* Prints admin_client_print_instructions() for the target. `user` may be NULL. */
int admin_certificate_print_instructions(const struct admin_target *target, const char *user,
                                         FILE *out, struct err *err);

/* Like admin_certificate_print_instructions(), for the first registry. */
int admin_certificate_print_client_instructions(struct admin_change *change, const char *user,
                                                FILE *out, struct err *err);

#endif
