/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * check/transaction - chooses the requests of the client check, and evaluates their responses.
 *
 * Pure: no I/O, clock or global state. It sees no secret, but decides which one a request carries.
 * The first request is anonymous and accepts any certificate, because a registry logs each aborted
 * handshake. Secrets follow only if the server has the registry's key or a trusted CA, and never go
 * to another origin that a Location names. With VIPs, only the anonymous requests for the challenge
 * use DNS. Source: the OCI distribution specification.
 */
#ifndef PROBES_CHECK_TRANSACTION_H
#define PROBES_CHECK_TRANSACTION_H

#include "probes/check/message.h"
#include "probes/verdict/observation.h"

enum probe_transaction_phase {
    PROBE_PHASE_CONTACT,
    PROBE_PHASE_VERIFY_CA, /* Repeats the first request if the server has an unknown key. */
    PROBE_PHASE_LOGIN,
    PROBE_PHASE_CATALOG,
    PROBE_PHASE_MANIFEST,
    PROBE_PHASE_PLATFORM, /* The first manifest of an index. */
    PROBE_PHASE_BLOB,
    PROBE_PHASE_BEGIN_UPLOAD,
    PROBE_PHASE_CONTINUE_UPLOAD,
    PROBE_PHASE_CONTACT_UPLOAD_SERVER, /* Replaces the former if the upload is at another origin. */
    PROBE_PHASE_CANCEL_UPLOAD,
    PROBE_PHASE_MISSING_BLOB,   /* The registry refuses these two requests, */
    PROBE_PHASE_EMPTY_MANIFEST, /* but a proxy must pass them and their responses on. */
    PROBE_PHASE_DONE,
};

enum probe_transaction_trust { PROBE_TRUST_NONE, PROBE_TRUST_KEY, PROBE_TRUST_CA };

enum probe_transaction_secret {
    PROBE_SECRET_NONE,
    PROBE_SECRET_PASSWORD,
    PROBE_SECRET_PULL_TOKEN,
    PROBE_SECRET_UPLOAD_TOKEN,
};

struct probe_transaction_request {
    const char *method; /* NULL for GET. */
    char url[PROBE_REDIRECT_URL_BYTES];
    enum probe_transaction_trust trust; /* What the server must prove before it gets the request. */
    enum probe_transaction_secret secret;
    bool is_third_party;    /* A Location has named this other origin. */
    bool has_met_other_key; /* A CA is required because a server lacked the registry's key. */
};

struct probe_transaction_response {
    enum probe_transfer_result transfer;
    enum probe_transfer_stage stage; /* Of a timeout. */
    const char *detail;              /* libcurl's error message, or "". */
    const struct probe_reply *reply; /* With `location`. */
    struct address server;
    /* Of the handshake of the first request, and of a login with a pinned key. */
    struct certificate_report certificate;
    bool has_registry_key;
    /* What the body contains. */
    bool has_token;
    char body_digest[PROBE_JSON_DIGEST_BYTES];
    enum probe_json_next_pull_object next_object;
    char next_digest[PROBE_JSON_DIGEST_BYTES];
};

/* All zero before the first run. */
struct probe_transaction {
    enum probe_transaction_phase phase;
    struct probe_transaction_request request; /* The next one, unless the phase is DONE. */
    struct probe_check_result result;
    struct probe_params target; /* The URL, image and TLS files, as the probes' code takes them. */
    struct probe_check_options options;
    struct address vip; /* Once it is set, it replaces the lookup of the URL's host. */

    /* Private. */
    bool stays_anonymous;
    bool has_password, has_upload_token, has_address, limits_token_server;
    struct probe_check_vips vips;
    char own_challenge[PROBE_URL_BYTES];      /* In quotes, or "". */
    char awaited_key_id[ISSUER_KEY_ID_BYTES]; /* "" once the token server has sent it. */
    char token_server[4 * PROBE_URL_BYTES];
    enum probe_transaction_trust trust;
    struct probe_auth_challenge challenge;
    enum probe_transaction_secret pull_secret, upload_secret;
    unsigned redirect_count;
    char digest[PROBE_JSON_DIGEST_BYTES];      /* Of the requested object; "" for a tag. */
    char upload_url[PROBE_REDIRECT_URL_BYTES]; /* Always at the registry's origin. */
};

/* Returns what is wrong with the parameters, or NULL. `credential_name` must have been resolved. */
const char *probe_transaction_begin(struct probe_transaction *transaction,
                                    const struct probe_check_params *params);

void probe_transaction_advance(struct probe_transaction *transaction,
                               const struct probe_transaction_response *response);

#endif
