/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * certbot - how certbot obtains a registry's certificate, and the files in which all nodes get that.
 *
 * Nothing here contacts the ACME server, so the names need not point to the VIP yet.
 */
#ifndef SUPERVISORD_ADMIN_CERTBOT_CERTBOT_H
#define SUPERVISORD_ADMIN_CERTBOT_CERTBOT_H

#include "supervisord/tools/admin/certbot/renewal_file.h"
#include "supervisord/tools/admin/change/target.h"
#include "supervisord/tools/admin/tls/ca.h"

/* While certbot runs, this directory has its configuration and credentials. Only root can write it. */
#define ADMIN_CERTBOT_RUN_DIR              "/run/regha/certbot"
#define ADMIN_CERTBOT_RUN_CREDENTIALS_PATH ADMIN_CERTBOT_RUN_DIR "/credentials"

/* What the operator has given. All but `renewal_path` override that file; each may be NULL or empty. */
struct admin_certbot_options {
    const char *renewal_path; /* Such as /etc/letsencrypt/renewal/NAME.conf. */
    const char *server, *authenticator, *credentials_path;
    struct admin_ca_names names;
};

struct admin_certbot_settings {
    struct admin_certbot_parameters parameters;
    struct admin_ca_names names;
    char *credentials; /* Allocated: the content of the DNS plugin's file, or NULL. */
    char *account;     /* Allocated: see account.h. NULL if each node registers its own. */
};

/* Finds DIR/renewal/NAME.conf for a path that is, or links to, a file in DIR/live/NAME. */
bool admin_certbot_find_renewal_file(const char *certificate_path, char ret_path[PATH_MAX]);

/* Reads and validates the files that `options` name. Free `ret_settings` even after an error. */
int admin_certbot_load_settings(const struct admin_certbot_options *options,
                                struct admin_certbot_settings *ret_settings, struct err *err);
void admin_certbot_free_settings(struct admin_certbot_settings *settings);

/* Prints what the nodes and the network must provide. */
void admin_certbot_print_requirements(const struct admin_certbot_settings *settings, FILE *out);

/*
 * Turns the renewal on for the registry `registry`, or for the first one if it is NULL. NULL
 * `settings` turn it off. Returns 1 if a file changed, 0 if not, or a negative errno.
 */
int admin_certbot_stage_settings(struct admin_change *change, const char *registry,
                                 const struct admin_certbot_settings *settings, struct err *err);

/* Gives `target` the renewal of another cluster's registry. Returns as the function above does. */
int admin_certbot_import(const struct admin_target *target, const struct admin_target *source,
                         struct err *err);

/* These return the target's files, or NULL. The renewal is on if the first one exists. */
const struct admin_file *admin_certbot_get_config(const struct admin_target *target);
const struct admin_file *admin_certbot_get_credentials(const struct admin_target *target);
const struct admin_file *admin_certbot_get_account(const struct admin_target *target);

#endif
