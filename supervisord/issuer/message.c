/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/issuer/message.h"

enum { MESSAGE_DESIRED_STATE = 32, MESSAGE_SOCKET, MESSAGE_PUSH_REPORT, MESSAGE_COUNTERS };

static const struct wire_field desired_state_fields[] = {
    WIRE_TEXT_FIELD(issuer_desired_state, name),
    WIRE_INT_FIELD(issuer_desired_state, port),
    WIRE_INT_FIELD(issuer_desired_state, files_bytes),
    WIRE_BOOL_FIELD(issuer_desired_state, is_unconfirmed),
    WIRE_BOOL_FIELD(issuer_desired_state, allows_anonymous_pull),
    WIRE_INT_FIELD(issuer_desired_state, token_lifetime_s),
    WIRE_TEXT_FIELD(issuer_desired_state, probe_repositories),
    WIRE_BOOL_FIELD(issuer_desired_state, wants_push_report),
    WIRE_TEXT_FIELD(issuer_desired_state, anonymous_repositories),
    WIRE_BOOL_FIELD(issuer_desired_state, wants_counters),
    WIRE_TEXT_FIELD(issuer_desired_state, cors_headers),
    WIRE_ARRAY_FIELD(issuer_desired_state, trusted_proxies, trusted_proxy_count,
                     wire_address_fields),
    WIRE_END_OF_EXTENSIBLE_FIELDS,
};

static const struct wire_field socket_fields[] = {
    WIRE_INT_FIELD(issuer_socket, port),
    WIRE_END_OF_EXTENSIBLE_FIELDS,
};

static const struct wire_field push_report_fields[] = {
    WIRE_INT_FIELD(issuer_push_report, valid_until_ns),
    WIRE_END_OF_EXTENSIBLE_FIELDS,
};

static const struct wire_field counters_fields[] = {
    WIRE_INT_FIELD(issuer_counters, outcomes[ISSUER_OUTCOME_ACCEPTED]),
    WIRE_INT_FIELD(issuer_counters, outcomes[ISSUER_OUTCOME_ANONYMOUS]),
    WIRE_INT_FIELD(issuer_counters, outcomes[ISSUER_OUTCOME_NO_CREDENTIALS]),
    WIRE_INT_FIELD(issuer_counters, outcomes[ISSUER_OUTCOME_REJECTED]),
    WIRE_INT_FIELD(issuer_counters, outcomes[ISSUER_OUTCOME_REPEATED]),
    WIRE_INT_FIELD(issuer_counters, outcomes[ISSUER_OUTCOME_LIMITED]),
    WIRE_INT_FIELD(issuer_counters, outcomes[ISSUER_OUTCOME_UNAVAILABLE]),
    WIRE_INT_FIELD(issuer_counters, limits[ISSUER_LIMIT_CONNECTIONS]),
    WIRE_INT_FIELD(issuer_counters, limits[ISSUER_LIMIT_ADDRESS_CONNECTIONS]),
    WIRE_INT_FIELD(issuer_counters, limits[ISSUER_LIMIT_TIME]),
    WIRE_INT_FIELD(issuer_counters, limits[ISSUER_LIMIT_SCOPES]),
    WIRE_END_OF_EXTENSIBLE_FIELDS,
};

const struct wire_layout issuer_message_desired_state_layout = {
    MESSAGE_DESIRED_STATE, 1, sizeof(struct issuer_desired_state), desired_state_fields,
    "issuer goal"};
const struct wire_layout issuer_message_socket_layout = {
    MESSAGE_SOCKET, 1, sizeof(struct issuer_socket), socket_fields, "issuer socket"};
const struct wire_layout issuer_message_push_report_layout = {
    MESSAGE_PUSH_REPORT, 1, sizeof(struct issuer_push_report), push_report_fields,
    "issuer push report"};
const struct wire_layout issuer_message_counters_layout = {
    MESSAGE_COUNTERS, 1, sizeof(struct issuer_counters), counters_fields, "issuer counters"};

const char *issuer_message_get_outcome_name(int outcome)
{
    static const char *const names[ISSUER_OUTCOME_COUNT] = {
        [ISSUER_OUTCOME_ACCEPTED] = "accepted",
        [ISSUER_OUTCOME_ANONYMOUS] = "anonymous",
        [ISSUER_OUTCOME_NO_CREDENTIALS] = "no_credentials",
        [ISSUER_OUTCOME_REJECTED] = "rejected",
        [ISSUER_OUTCOME_REPEATED] = "repeated",
        [ISSUER_OUTCOME_LIMITED] = "limited",
        [ISSUER_OUTCOME_UNAVAILABLE] = "unavailable",
    };

    return names[outcome];
}

const char *issuer_message_get_limit_name(int limit)
{
    static const char *const names[ISSUER_LIMIT_COUNT] = {
        [ISSUER_LIMIT_CONNECTIONS] = "connections",
        [ISSUER_LIMIT_ADDRESS_CONNECTIONS] = "address_connections",
        [ISSUER_LIMIT_TIME] = "time",
        [ISSUER_LIMIT_SCOPES] = "scopes",
    };

    return names[limit];
}
