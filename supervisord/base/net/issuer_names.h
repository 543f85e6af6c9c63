/* SPDX-License-Identifier: GPL-2.0-or-later */
/* net/issuer_names - the names by which the other programs find regha-issuer. */
#ifndef SUPERVISORD_BASE_NET_ISSUER_NAMES_H
#define SUPERVISORD_BASE_NET_ISSUER_NAMES_H

/* The program and its user, and the values of auth.token.issuer and auth.token.service. */
#define ISSUER_NAME          "regha-issuer"
#define ISSUER_RUNTIME_DIR   "/run/regha/issuer"
#define ISSUER_SOCKET        ISSUER_RUNTIME_DIR "/goals.sock"
#define ISSUER_TOKEN_PATH    "/token"
#define ISSUER_HEALTH_PATH   "/health"
#define ISSUER_HEALTH_STATUS 204

/*
 * A browser sends a password to all URLs in the realm's directory (RFC 7617 section 2.2), and forgets
 * it when the registry rejects it. On the registry's origin, the realm needs a directory of its own.
 */
#define ISSUER_BROWSER_TOKEN_PATH "/auth" ISSUER_TOKEN_PATH

/* Each response names the signing key, by which the client check recognizes its own cluster. */
#define ISSUER_KEY_ID_HEADER "x-regha-key-id"
#define ISSUER_KEY_ID_BYTES  17

#define ISSUER_TRUSTED_PROXIES_MAX 16

#define ISSUER_TOKEN_LEEWAY_S 60 /* The registry accepts a token this long after its expiry. */

#define ISSUER_CORS_HEADERS_BYTES 768

/* What a probe reads by default. The probes may always pull it. */
#define ISSUER_PROBE_REPOSITORY "regha/probe"

#endif
