/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * token - signs a JSON Web Token (RFC 7519) in the form that Distribution 2.8 and 3 both accept:
 * ES256, with the certificate in the header "x5c".
 */
#ifndef SUPERVISORD_ISSUER_TOKEN_H
#define SUPERVISORD_ISSUER_TOKEN_H

#include <stdint.h>

#include <openssl/evp.h>

#include "base/err.h"
#include "base/net/issuer_names.h"
#include "supervisord/issuer/scope.h"

struct issuer_signer {
    EVP_PKEY *key;
    char *header; /* In base64url. */
    char key_id[ISSUER_KEY_ID_BYTES];
};

/* Loads the first key and the first certificate of `pem`. Free the signer even after an error. */
int issuer_token_load_signer(const char *pem, struct issuer_signer *ret_signer, struct err *err);
void issuer_token_free_signer(struct issuer_signer *signer);

/* The result is "" if `pem` is unusable. */
void issuer_token_read_key_id(const char *pem, char ret_key_id[ISSUER_KEY_ID_BYTES]);

/* Returns an allocated token that grants `scopes`, or NULL. */
char *issuer_token_sign(const struct issuer_signer *signer, const char *user,
                        const struct issuer_scopes *scopes, uint32_t lifetime_s);

/* The registry treats the cancellation of an upload as a deletion. */
#define ISSUER_TOKEN_UPLOAD_ACTIONS (ISSUER_ACTION_PULL | ISSUER_ACTION_PUSH | ISSUER_ACTION_DELETE)

/* For regha's own requests: returns an allocated token for one repository and a minute, or NULL. */
char *issuer_token_sign_once(const char *pem, const char *user, const char *repository,
                             unsigned actions);

#endif
