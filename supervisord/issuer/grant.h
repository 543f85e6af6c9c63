/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * grant - decides which of the requested actions a client gets.
 *
 * Pure: no I/O, clock or global state.
 */
#ifndef SUPERVISORD_ISSUER_GRANT_H
#define SUPERVISORD_ISSUER_GRANT_H

#include "base/text/htpasswd.h"
#include "supervisord/issuer/message.h"
#include "supervisord/issuer/scope.h"

/*
 * Whether an anonymous client gets status 401 instead of a token. Container tools expect a token
 * even if it grants nothing, but a browser prompts for the password only after that status.
 */
bool issuer_grant_needs_login(const struct issuer_desired_state *settings,
                              const struct issuer_scopes *scopes, bool is_browser);

/* Returns a subset of `scope->actions`. `user` has logged in, or is NULL for an anonymous client. */
unsigned issuer_grant_decide(const struct issuer_desired_state *settings,
                             const struct htpasswd_entry *user, const struct issuer_scope *scope);

#endif
