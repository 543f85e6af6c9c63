/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/issuer/message.h"

enum { MESSAGE_DESIRED_STATE = 32, MESSAGE_SOCKET };

static const struct wire_field desired_state_fields[] = {
    WIRE_TEXT_FIELD(issuer_desired_state, name),
    WIRE_INT_FIELD(issuer_desired_state, port),
    WIRE_INT_FIELD(issuer_desired_state, files_bytes),
    WIRE_BOOL_FIELD(issuer_desired_state, is_unconfirmed),
    WIRE_BOOL_FIELD(issuer_desired_state, allows_anonymous_pull),
    WIRE_INT_FIELD(issuer_desired_state, token_lifetime_s),
    WIRE_TEXT_FIELD(issuer_desired_state, probe_repositories),
    WIRE_END_OF_EXTENSIBLE_FIELDS,
};

static const struct wire_field socket_fields[] = {
    WIRE_INT_FIELD(issuer_socket, port),
    WIRE_END_OF_EXTENSIBLE_FIELDS,
};

const struct wire_layout issuer_message_desired_state_layout = {
    MESSAGE_DESIRED_STATE, 1, sizeof(struct issuer_desired_state), desired_state_fields,
    "issuer goal"};
const struct wire_layout issuer_message_socket_layout = {
    MESSAGE_SOCKET, 1, sizeof(struct issuer_socket), socket_fields, "issuer socket"};
