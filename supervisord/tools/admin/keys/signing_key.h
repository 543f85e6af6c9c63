/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * signing_key - creates and rotates the key with which regha-issuer signs tokens.
 *
 * The key file holds the key in use with its certificate, and during a rotation the next pair after
 * it. The registries trust the certificates in auth.token.rootcertbundle. The editing functions
 * return 1 if a file changed, 0 if not, or a negative errno.
 */
#ifndef SUPERVISORD_ADMIN_KEYS_SIGNING_KEY_H
#define SUPERVISORD_ADMIN_KEYS_SIGNING_KEY_H

#include "supervisord/tools/admin/change/target.h"

/* Each phase needs its own commit. After an interruption, begin with the first one again. */
enum admin_signing_key_phase {
    ADMIN_SIGNING_KEY_ADD,  /* The registries also trust a new key. */
    ADMIN_SIGNING_KEY_USE,  /* The issuers sign with it. */
    ADMIN_SIGNING_KEY_DROP, /* The registries trust only that key. */
};

/* Replaces the files that the target's config.yml names. */
int admin_signing_key_create(const struct admin_target *target, struct err *err);

/* Edits the files of all registries that have roles. */
int admin_signing_key_rotate_phase(struct admin_change *change, enum admin_signing_key_phase phase,
                                   struct err *err);

/* Waits until the clients have replaced the tokens of the former key. Call it before the last phase. */
void admin_signing_key_wait(const struct settings *settings, FILE *out);

/* Commits all phases. The caller must not hold a change. Returns 0 or a negative errno. */
int admin_signing_key_rotate(struct admin_call *call, struct err *err);

#endif
