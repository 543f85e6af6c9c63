/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * token_keys - lets Distribution 3 accept the tokens that a token server has issued for 2.8.
 *
 * A token can name its key by an ID. Both versions derive the IDs from auth.token.rootcertbundle, but in
 * different ways. Version 3 also reads a key set (RFC 7517), in which the same keys get the IDs of 2.8.
 */
#ifndef SUPERVISORD_SETUP_PLAN_REGISTRY_TOKEN_KEYS_H
#define SUPERVISORD_SETUP_PLAN_REGISTRY_TOKEN_KEYS_H

#include "supervisord/tools/admin/change/target.h"

/* Does nothing without a token server, if auth.token.jwks is set, or if a key cannot be converted. */
int setup_registry_token_keys_stage(struct admin_target *target, struct err *err);

#endif
