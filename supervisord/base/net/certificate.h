/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * certificate - when a certificate ends, and which hosts it is for.
 *
 * Pure. Reads the first one of a PEM file, which is the server's own, and nothing of it but its
 * validity and its names. Source: RFC 7468, RFC 5280 sections 4.1.2.5 and 4.2.1.6.
 */
#ifndef SUPERVISORD_BASE_NET_CERTIFICATE_H
#define SUPERVISORD_BASE_NET_CERTIFICATE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define CERTIFICATE_SOON_S (21 * 24 * 3600) /* what renews by itself has done it by then */
#define CERTIFICATE_LATE_S (7 * 24 * 3600)

/* Seconds since 1970; 0: there is no certificate, or it cannot be understood. */
int64_t certificate_expiry(const char *bytes, size_t length_bytes);

struct certificate_host {
    const char *name; /* NULL: any but "localhost" */
    const uint8_t *address;
    size_t address_bytes; /* 4 or 16; 0: none */
};

/*
 * It is understood, and has neither the name nor the address. The common name does not count, for
 * container clients do not look at it.
 */
bool certificate_lacks_host(const char *bytes, size_t length_bytes,
                            const struct certificate_host *host);

#endif
