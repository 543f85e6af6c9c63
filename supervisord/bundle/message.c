/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/bundle/message.h"

#include <errno.h>
#include <string.h>

static const struct wire_field registry_fields[] = {
    WIRE_TEXT_FIELD(bundle_message_registry, name),
    WIRE_BOOL_FIELD(bundle_message_registry, report.lacks_vote_record),
    WIRE_INT_FIELD(bundle_message_registry, report.last_vote.generation),
    WIRE_TEXT_FIELD(bundle_message_registry, report.last_vote.digest),
    WIRE_INT_FIELD(bundle_message_registry, report.current.generation),
    WIRE_TEXT_FIELD(bundle_message_registry, report.current.digest),
    WIRE_TEXT_FIELD(bundle_message_registry, report.files_digest),
    WIRE_TEXT_FIELD(bundle_message_registry, report.binary_digest),
    WIRE_INT_FIELD(bundle_message_registry, report.highest_seen_generation),
    WIRE_INT_FIELD(bundle_message_registry, report.vote_record_id),
    WIRE_INT_FIELD(bundle_message_registry, requester_vote_record_id),
    WIRE_END_OF_FIELDS,
};

static const struct wire_field verification_fields[] = {
    WIRE_INT_FIELD(bundle_message_registry, report.trial.generation),
    WIRE_INT_FIELD(bundle_message_registry, report.trial.state),
    WIRE_INT_FIELD(bundle_message_registry, report.trial.other_version.generation),
    WIRE_TEXT_FIELD(bundle_message_registry, report.trial.other_version.digest),
    WIRE_TEXT_FIELD(bundle_message_registry, report.trial.reason),
    WIRE_END_OF_FIELDS,
};

static const struct wire_field state_fields[] = {
    WIRE_TEXT_FIELD(bundle_message_state, node_list_digest),
    WIRE_ARRAY_FIELD(bundle_message_state, registries, count, registry_fields),
    WIRE_END_OF_EXTENSIBLE_FIELDS,
};

static const struct wire_layout state_layout = {50, 2, sizeof(struct bundle_message_state),
                                                state_fields, "state of bundles"};

static const struct wire_field verification_list_fields[] = {
    WIRE_ARRAY_FIELD(bundle_message_state, registries, count, verification_fields),
    WIRE_END_OF_EXTENSIBLE_FIELDS,
};

static const struct wire_layout verification_list_layout = {
    53, 1, sizeof(struct bundle_message_state), verification_list_fields, "trials of bundles"};

static const struct wire_field version_fields[] = {
    WIRE_TEXT_FIELD(bundle_message_version, name),
    WIRE_INT_FIELD(bundle_message_version, version.generation),
    WIRE_TEXT_FIELD(bundle_message_version, version.digest),
    WIRE_INT_FIELD(bundle_message_version, vote_record_id),
    WIRE_TEXT_FIELD(bundle_message_version, node_list_digest),
    WIRE_END_OF_EXTENSIBLE_FIELDS,
};

static const struct wire_layout version_layout = {51, 2, sizeof(struct bundle_message_version),
                                                  version_fields, "version of a bundle"};

static bool is_valid_version(const struct bundle_consensus_version *version)
{
    return version->generation == 0 ? version->digest[0] == '\0' : digest_is_valid(version->digest);
}

/*
 * Validates a peer's result of verifying a new bundle. Control characters in its `reason` are
 * rejected, because that text is shown to operators.
 */
static bool is_valid_verification(const struct bundle_consensus_trial *verification)
{
    for (const char *cursor = verification->reason; *cursor != '\0'; cursor++)
        if ((unsigned char)*cursor < ' ' || *cursor == '\x7f')
            return false;
    return is_valid_version(&verification->other_version);
}

/* Returns the size of the first message, including its header; 0 if it is truncated. */
static size_t first_message_bytes(const uint8_t *bytes, size_t length_bytes)
{
    const size_t total_bytes = length_bytes < WIRE_HEADER_BYTES
                                   ? SIZE_MAX
                                   : WIRE_HEADER_BYTES + ((size_t)bytes[2] | (size_t)bytes[3] << 8);

    return total_bytes <= length_bytes ? total_bytes : 0;
}

int bundle_message_encode_state(const struct bundle_message_state *state,
                                uint8_t bytes[BUNDLE_MESSAGE_STATE_BYTES])
{
    return wire_encode(&state_layout, state, bytes, BUNDLE_MESSAGE_STATE_BYTES);
}

int bundle_message_encode_verifications(const struct bundle_message_state *state,
                                        uint8_t bytes[BUNDLE_MESSAGE_VERIFICATIONS_BYTES])
{
    return wire_encode(&verification_list_layout, state, bytes, BUNDLE_MESSAGE_VERIFICATIONS_BYTES);
}

static int decode_verifications(const uint8_t *bytes, size_t length_bytes,
                                struct bundle_message_state *state)
{
    struct bundle_message_state verifications;
    const int r = wire_decode(&verification_list_layout, bytes, length_bytes, &verifications,
                              sizeof(verifications));

    if (r < 0 || verifications.count != state->count)
        return -EPROTO;
    for (size_t i = 0; i < state->count; i++) {
        state->registries[i].report.trial = verifications.registries[i].report.trial;
        if (!is_valid_verification(&state->registries[i].report.trial))
            return -EPROTO;
    }
    return 0;
}

int bundle_message_decode_state(const uint8_t *bytes, size_t length_bytes,
                                struct bundle_message_state *ret_state)
{
    const size_t state_bytes = first_message_bytes(bytes, length_bytes);
    int r = wire_decode(&state_layout, bytes, state_bytes, ret_state, sizeof(*ret_state));

    if (r == 0 && state_bytes < length_bytes)
        r = decode_verifications(bytes + state_bytes, length_bytes - state_bytes, ret_state);

    if (r == 0 && !digest_is_valid(ret_state->node_list_digest))
        return -EPROTO;
    for (size_t i = 0; r == 0 && i < ret_state->count; i++) {
        const struct bundle_consensus_report *report = &ret_state->registries[i].report;

        if (report->vote_record_id == 0 || !is_valid_version(&report->last_vote) ||
            !is_valid_version(&report->current) ||
            (report->files_digest[0] != '\0' && !digest_is_valid(report->files_digest)) ||
            (report->binary_digest[0] != '\0' && !digest_is_valid(report->binary_digest)))
            return -EPROTO;
    }
    return r;
}

int bundle_message_encode_version(const struct bundle_message_version *version,
                                  uint8_t bytes[BUNDLE_MESSAGE_VERSION_BYTES])
{
    return wire_encode(&version_layout, version, bytes, BUNDLE_MESSAGE_VERSION_BYTES);
}

int bundle_message_decode_version(const uint8_t *bytes, size_t length_bytes,
                                  struct bundle_message_version *ret_version)
{
    const size_t message_bytes = first_message_bytes(bytes, length_bytes);
    const int r =
        wire_decode(&version_layout, bytes, message_bytes, ret_version, sizeof(*ret_version));
    if (r < 0)
        return r;
    if (ret_version->version.generation == 0 || !is_valid_version(&ret_version->version) ||
        ret_version->vote_record_id == 0 || !digest_is_valid(ret_version->node_list_digest))
        return -EPROTO;
    return (int)message_bytes;
}
