/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * http/challenge - parses the WWW-Authenticate header, as far as registries use it.
 *
 * Pure: no I/O, clock or global state. If there are several challenges, Bearer is preferred to
 * Basic, as in other registry clients. Malformed or overlong parts are ignored. Sources: RFC 9110
 * section 11.6.1; the distribution specification, "Token Authentication".
 */
#ifndef PROBES_HTTP_CHALLENGE_H
#define PROBES_HTTP_CHALLENGE_H

#include "probes/params.h"

#define PROBE_AUTH_CHALLENGE_REALM_BYTES   PROBE_URL_BYTES
#define PROBE_AUTH_CHALLENGE_SERVICE_BYTES 128

enum probe_auth_scheme {
    /* The WWW-Authenticate header is absent or offers only unsupported schemes. */
    PROBE_AUTH_SCHEME_NONE,
    PROBE_AUTH_SCHEME_BASIC,
    PROBE_AUTH_SCHEME_BEARER,
};

struct probe_auth_challenge {
    enum probe_auth_scheme scheme;
    /* Bearer authentication only: URL of the token server. */
    char realm[PROBE_AUTH_CHALLENGE_REALM_BYTES];
    char service[PROBE_AUTH_CHALLENGE_SERVICE_BYTES];
};

/* Parses `text`, the value of the WWW-Authenticate header, or "" if the header was absent. */
void probe_challenge_parse_www_authenticate(const char *text,
                                            struct probe_auth_challenge *ret_challenge);

/*
 * Checks whether the password may be sent to the token server URL (the realm). Returns NULL if so,
 * otherwise the reason, such as "names no host". An HTTPS registry must not refer to a plain HTTP
 * token server.
 */
const char *probe_challenge_validate_realm(const struct probe_auth_challenge *challenge,
                                           const char *registry_url);

#endif
