/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * message - the messages between reghad and regha-issuer.
 *
 * reghad sends one issuer_desired_state per registry with roles. Both processes keep a copy of each
 * listening socket and send it to the other one, so that connections wait while either restarts.
 */
#ifndef SUPERVISORD_ISSUER_MESSAGE_H
#define SUPERVISORD_ISSUER_MESSAGE_H

#include "base/ipc/wire.h"
#include "base/net/address.h"
#include "base/net/issuer_names.h"

#define ISSUER_SERVICES_MAX 16

/* The attached memfd holds these texts in this order, each followed by a NUL. */
enum issuer_file {
    ISSUER_FILE_USERS,
    ISSUER_FILE_SIGNING_KEY, /* PEM. The first key signs, and the first certificate is its own. */
    ISSUER_FILE_TLS_CERTIFICATE, /* "" for plain HTTP. */
    ISSUER_FILE_TLS_KEY,
    ISSUER_FILE_COUNT,
};

struct issuer_desired_state {
    char name[32]; /* Of the registry. */
    uint16_t port;
    uint32_t files_bytes; /* 0 keeps the files that the issuer has. */
    /* No majority confirms the files, so they must not replace any that the issuer has. */
    bool is_unconfirmed;
    bool allows_anonymous_pull;
    uint32_t token_lifetime_s;
    char probe_repositories[2048];     /* What the probes may pull, separated by commas. */
    bool wants_push_report;            /* Always set. Only the issuer of 0.7.0 reads it. */
    char anonymous_repositories[1024]; /* Patterns that anyone may pull, separated by commas. */
    bool wants_counters;
    char cors_headers[ISSUER_CORS_HEADERS_BYTES]; /* Lines of the form "NAME:VALUE". */
    uint8_t trusted_proxy_count;
    struct address trusted_proxies[ISSUER_TRUSTED_PROXIES_MAX + 1]; /* One is the node's proxy. */
};

/* Carries a listening socket. The issuer's port 0 has none, and starts a new list of sockets. */
struct issuer_socket {
    uint16_t port;
};

/* Sent after each desired state, and when the value changes. It covers all registries. */
struct issuer_push_report {
    int64_t valid_until_ns; /* Monotonic time until which a token permits pushes; 0 if none has. */
};

/* How a request for a token has ended. */
enum issuer_outcome {
    ISSUER_OUTCOME_ACCEPTED,
    ISSUER_OUTCOME_ANONYMOUS,
    ISSUER_OUTCOME_NO_CREDENTIALS,
    ISSUER_OUTCOME_REJECTED,
    ISSUER_OUTCOME_REPEATED,
    ISSUER_OUTCOME_LIMITED,
    ISSUER_OUTCOME_UNAVAILABLE,
    ISSUER_OUTCOME_COUNT,
};

/* The limits that the client cannot recognize by an HTTP status. */
enum issuer_limit {
    ISSUER_LIMIT_CONNECTIONS,
    ISSUER_LIMIT_ADDRESS_CONNECTIONS,
    ISSUER_LIMIT_TIME,
    ISSUER_LIMIT_SCOPES,
    ISSUER_LIMIT_COUNT,
};

/* For all registries, since the issuer started. Sent after each desired state and after changes. */
struct issuer_counters {
    uint64_t outcomes[ISSUER_OUTCOME_COUNT];
    uint64_t limits[ISSUER_LIMIT_COUNT];
};

const char *issuer_message_get_outcome_name(int outcome);
const char *issuer_message_get_limit_name(int limit);

extern const struct wire_layout issuer_message_desired_state_layout, issuer_message_socket_layout,
    issuer_message_push_report_layout, issuer_message_counters_layout;

#endif
