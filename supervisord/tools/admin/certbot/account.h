/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * account - packs an ACME account of certbot into one file, which etc/certbot-request unpacks.
 *
 * A CA may tie an account to a customer (RFC 8555 section 7.3.4), so that nodes cannot register their
 * own. The file has four lines: the directory below accounts/, regr.json, private_key.json and meta.json.
 */
#ifndef SUPERVISORD_ADMIN_CERTBOT_ACCOUNT_H
#define SUPERVISORD_ADMIN_CERTBOT_ACCOUNT_H

#include "supervisord/tools/admin/certbot/renewal_file.h"

/* Whether the parameters name an account at another CA than Let's Encrypt, where anyone can register. */
bool admin_account_is_needed(const struct admin_certbot_parameters *parameters);

/* Reads the account of a renewal file. The caller frees `ret_text`. */
int admin_account_read(const char *renewal_path, const struct admin_certbot_parameters *parameters,
                       char **ret_text, struct err *err);

#endif
