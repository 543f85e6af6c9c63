/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * public_name - selects a registry's host for the realm and the client commands.
 *
 * Clients send their passwords there, so a wildcard certificate's other names are no default: one
 * for *.example.org and example.org does not show which host is the registry.
 */
#ifndef SUPERVISORD_ADMIN_TLS_PUBLIC_NAME_H
#define SUPERVISORD_ADMIN_TLS_PUBLIC_NAME_H

#include "base/net/url.h"
#include "supervisord/tools/admin/change/target.h"

/* Fails unless `name` is a single DNS name that other machines can use. */
int admin_public_name_validate(const char *name, struct err *err);

/*
 * Whether `candidate`, a name or an address, is a single remote host for which the registry's
 * certificate, if any, is valid. Only then is its canonical form stored. Accepts NULL.
 */
bool admin_public_name_try(const struct admin_target *target, const char *candidate,
                           char ret_host[URL_HOST_BYTES]);

/* Selects the realm's host. Returns false if only the operator can know it. */
bool admin_public_name_select_for_realm(const struct admin_target *target,
                                        char ret_host[URL_HOST_BYTES]);

/* Does the same for the host in image names, which can be a name although the realm has the VIP. */
bool admin_public_name_select_for_images(const struct admin_target *target, bool is_from_own_ca,
                                         char ret_host[URL_HOST_BYTES]);

/* Makes the first registry's host the change's default name, because a cache has no realm. */
void admin_public_name_use_for_caches(struct admin_change *change);

#endif
