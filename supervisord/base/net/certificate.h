/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * net/certificate - reads a certificate's expiry time and the hosts that it is valid for.
 *
 * It uses libcrypto and reads only the first certificate in a PEM file, which is the server's own.
 * Source: RFC 7468, RFC 5280 sections 4.1.2.5 and 4.2.1.6.
 */
#ifndef SUPERVISORD_BASE_NET_CERTIFICATE_H
#define SUPERVISORD_BASE_NET_CERTIFICATE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/*
 * Expiry within this time deserves a warning, because automatic renewal should have happened
 * already.
 */
#define CERTIFICATE_EXPIRY_WARNING_S        (21 * 24 * 3600)
#define CERTIFICATE_EXPIRY_URGENT_WARNING_S (7 * 24 * 3600)

/*
 * Returns the expiry in seconds since 1970, or 0 if there is no certificate or it cannot be parsed.
 */
int64_t certificate_read_expiry(const char *bytes, size_t length_bytes);

struct certificate_host {
    const char *name; /* DNS name to look for; NULL matches any name except "localhost". */
    const uint8_t *address;
    size_t address_bytes; /* Length of `address`: 4 or 16, or 0 if there is no address. */
};

/*
 * Returns true if the certificate can be parsed and its subjectAltName lists neither the name nor
 * the address of `host`. The common name is ignored, because container clients ignore it.
 */
bool certificate_lacks_host(const char *bytes, size_t length_bytes,
                            const struct certificate_host *host);

/*
 * Checks the contents of a server's certificate file and key file as Go's tls.X509KeyPair() reads
 * them. Returns why a registry cannot start with them, or NULL.
 */
const char *certificate_find_pair_problem(const char *certificate_text, const char *key_text);

#endif
