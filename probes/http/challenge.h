/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * challenge - which credentials a server asks for: WWW-Authenticate, as far as registries use it.
 *
 * Pure. If there are several challenges, Bearer is taken before Basic, as other clients of
 * registries do; what is malformed or too long is passed over. Source: RFC 9110 section 11.6.1; the
 * distribution specification, "Token Authentication".
 */
#ifndef PROBES_HTTP_CHALLENGE_H
#define PROBES_HTTP_CHALLENGE_H

#include <stdbool.h>

#include "probes/params.h"

#define PROBE_CHALLENGE_REALM_BYTES   PROBE_URL_BYTES
#define PROBE_CHALLENGE_SERVICE_BYTES 128

enum probe_auth_scheme {
    PROBE_SCHEME_NONE, /* or none that we know */
    PROBE_SCHEME_BASIC,
    PROBE_SCHEME_BEARER,
};

struct probe_challenge {
    enum probe_auth_scheme scheme;
    char realm[PROBE_CHALLENGE_REALM_BYTES]; /* of Bearer: where tokens are to be had */
    char service[PROBE_CHALLENGE_SERVICE_BYTES];
};

/* `text` is the list of challenges, "" if there was none. */
void probe_challenge_decode(const char *text, struct probe_challenge *ret_challenge);

/*
 * Why no password is sent to the realm, as half a sentence ("is no URL"), or NULL. A registry that
 * is asked with TLS cannot lead to a server without.
 */
const char *probe_challenge_validate_realm(const struct probe_challenge *challenge,
                                           const char *registry_url);

#endif
