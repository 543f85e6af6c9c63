/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * pem - reads certificates and private keys as users supply them, and writes them in the one form
 * that every registry accepts.
 *
 * Accepted input: PEM (RFC 7468) in UTF-8 or UTF-16, with any line ends, indentation and
 * surrounding text; DER; a chain in any order; the key in the same file as the certificates.
 * Output: the server's certificate, followed by its issuers, and an unencrypted PKCS #8 key.
 */
#ifndef SUPERVISORD_ADMIN_TLS_PEM_H
#define SUPERVISORD_ADMIN_TLS_PEM_H

#include <stddef.h>
#include <time.h>

#include <openssl/x509.h>

#include "base/err.h"

#define ADMIN_PEM_CERTIFICATES_MAX 16

/* A certificate chain and its private key as PEM. Both strings are allocated, or NULL. */
struct admin_pem_pair {
    char *certificate, *key;
};

/* The decoded contents of one or more files. Initially all zero. */
struct admin_pem_objects {
    X509 *certificates[ADMIN_PEM_CERTIFICATES_MAX];
    size_t certificate_count;
    EVP_PKEY *key; /* The last private key that was decoded, or NULL. */
};

/* Reads and normalizes a user's certificate and key. Both paths may name the same file. */
int admin_pem_read_pair(const char *certificate_path, const char *key_path,
                        struct admin_pem_pair *ret_pair, struct err *err);
void admin_pem_free_pair(struct admin_pem_pair *pair);

/* Adds the certificates and the key in `bytes` to `objects`. The message omits the file's name. */
int admin_pem_decode(const char *bytes, size_t length, struct admin_pem_objects *objects,
                     struct err *err);

/* Decodes the strings that are not NULL. */
int admin_pem_decode_pair(const char *certificate, const char *key,
                          struct admin_pem_objects *objects, struct err *err);

/* Decodes up to the first error. The certificates come first, so a damaged key cannot hide them. */
struct admin_pem_objects admin_pem_decode_leniently(const char *certificate, const char *key);
/* Replaces the strings of `pair`. After an error `pair` is unchanged. */
int admin_pem_encode_pair(const struct admin_pem_objects *objects, struct admin_pem_pair *pair,
                          struct err *err);
void admin_pem_free_objects(struct admin_pem_objects *objects);

/* Converts a certificate's notBefore or notAfter. Returns 0 if the value is malformed. */
time_t admin_pem_get_time(const ASN1_TIME *time);

#endif
