/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * request - answers one HTTP request for a token. Source: Distribution's "Token Authentication
 * Specification".
 */
#ifndef SUPERVISORD_ISSUER_REQUEST_H
#define SUPERVISORD_ISSUER_REQUEST_H

#include "base/net/http_listener.h"
#include "supervisord/issuer/login.h"
#include "supervisord/issuer/message.h"
#include "supervisord/issuer/statistics.h"
#include "supervisord/issuer/token.h"

/* What the services of all registries have in common. */
struct issuer_shared {
    struct issuer_logins *logins;
    struct issuer_statistics *statistics;
    void (*on_push_granted)(void *owner, uint32_t token_lifetime_s);
    void *owner;
};

/* What the requests for one registry are answered from. It may change between any two callbacks. */
struct issuer_request_context {
    struct issuer_desired_state settings;
    const char *users;
    struct issuer_signer signer;
    struct issuer_shared shared;
    bool is_outdated; /* Newer files were unusable, so the users may be former ones. */
};

/* Returns the limits and callbacks of a listener, without TLS. */
struct http_listener_params
issuer_request_get_listener_params(struct issuer_request_context *context);

#endif
