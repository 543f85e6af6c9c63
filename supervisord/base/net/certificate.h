/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * net/certificate - validates a registry's certificate as the registry and its clients do.
 *
 * The first certificate in a PEM file is the server's own. Source: RFC 7468, RFC 5280.
 */
#ifndef SUPERVISORD_BASE_NET_CERTIFICATE_H
#define SUPERVISORD_BASE_NET_CERTIFICATE_H

#include <stddef.h>
#include <stdint.h>
#include <time.h>

/*
 * Returns the remaining time below which a certificate deserves a warning, because an automatic
 * renewal should have happened already: 21 days, or 35% of a lifetime below 60 days. A `lifetime_s`
 * of 0 stands for an unknown one. The alert ReghaCertificateExpiring has the same rule.
 */
int64_t certificate_get_warning_s(int64_t lifetime_s);
int64_t certificate_get_urgent_warning_s(int64_t lifetime_s); /* A third of that time. */

/*
 * Returns the expiry in seconds since 1970, or 0 if there is no certificate or it cannot be parsed.
 */
int64_t certificate_read_expiry(const char *bytes, size_t length_bytes);

/* Returns the seconds from the start of the validity to the expiry, or 0 as above. */
int64_t certificate_read_lifetime(const char *bytes, size_t length_bytes);

/* regha's own CA: its current certificate, followed by the previous one after a renewal. */
#define CERTIFICATE_OWN_CA_PATH "/etc/regha/ca.crt"

/* Returns the expiry of the second certificate in `ca` if that is the issuer of `chain`, or else 0. */
int64_t certificate_read_previous_ca_expiry(const char *ca, const char *chain);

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

enum certificate_verdict {
    CERTIFICATE_ACCEPTED,
    CERTIFICATE_DOUBTFUL, /* Some clients reject it. */
    CERTIFICATE_EXPIRED,  /* The server's own certificate has expired. */
    CERTIFICATE_REJECTED, /* Clients reject it for another reason. */
};

struct certificate_report {
    enum certificate_verdict verdict;
    char reason[160]; /* Completes "the certificate ..."; "" if it is accepted. */
};

#define CERTIFICATE_INCOMPLETE_CHAIN_REASON                                                        \
    "is not followed by its issuer's certificate, as it is in fullchain.pem"

/*
 * Verifies a server's PEM chain at the time `now`. The clients may trust CAs that this host lacks,
 * so an unknown root is no fault. `host` may be NULL, and needs a name or an address otherwise.
 */
struct certificate_report certificate_verify(const char *chain, time_t now,
                                             const struct certificate_host *host);

/* Whether the PEM chain has a second certificate, and that is no root. */
bool certificate_has_intermediate(const char *chain);

/* A certificate file that starts with this line passes its trial whatever the verdict. */
#define CERTIFICATE_FORCED_LINE "# Installed with --force.\n"

#define CERTIFICATE_PIN_BYTES 64

/* Formats the first certificate's public key for CURLOPT_PINNEDPUBLICKEY, or returns false. */
bool certificate_format_pin(const char *chain, char pin[CERTIFICATE_PIN_BYTES]);

#define CERTIFICATE_TIME_BYTES 32

/* Formats a time as RFC 3339, in UTC. */
const char *certificate_format_time(time_t time, char text[CERTIFICATE_TIME_BYTES]);

#endif
