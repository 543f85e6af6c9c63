/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/bundle/message.h"

#include <errno.h>

#include "base/text/ascii.h"

static const struct wire_field registry_entry_fields[] = {
    WIRE_TEXT_FIELD(bundle_state_message_entry, name),
    WIRE_BOOL_FIELD(bundle_state_message_entry, report.lacks_vote_record),
    WIRE_INT_FIELD(bundle_state_message_entry, report.last_voted_version.generation),
    WIRE_TEXT_FIELD(bundle_state_message_entry, report.last_voted_version.digest),
    WIRE_INT_FIELD(bundle_state_message_entry, report.current_version.generation),
    WIRE_TEXT_FIELD(bundle_state_message_entry, report.current_version.digest),
    WIRE_TEXT_FIELD(bundle_state_message_entry, report.config_files_digest),
    WIRE_TEXT_FIELD(bundle_state_message_entry, report.registry_binary_digest),
    WIRE_INT_FIELD(bundle_state_message_entry, report.highest_seen_generation),
    WIRE_INT_FIELD(bundle_state_message_entry, report.vote_record_id),
    WIRE_INT_FIELD(bundle_state_message_entry, requester_vote_record_id),
    WIRE_END_OF_FIELDS,
};

static const struct wire_field config_trial_fields[] = {
    WIRE_INT_FIELD(bundle_state_message_entry, report.config_trial.generation),
    WIRE_INT_FIELD(bundle_state_message_entry, report.config_trial.state),
    WIRE_INT_FIELD(bundle_state_message_entry, report.config_trial.other_version.generation),
    WIRE_TEXT_FIELD(bundle_state_message_entry, report.config_trial.other_version.digest),
    WIRE_TEXT_FIELD(bundle_state_message_entry, report.config_trial.failure_reason),
    WIRE_END_OF_FIELDS,
};

static const struct wire_field state_message_fields[] = {
    WIRE_TEXT_FIELD(bundle_state_message, node_list_digest),
    WIRE_ARRAY_FIELD(bundle_state_message, registries, count, registry_entry_fields),
    WIRE_INT_FIELD(bundle_state_message, restarted_mask),
    WIRE_INT_FIELD(bundle_state_message, ready_mask),
    WIRE_TEXT_FIELD(bundle_state_message, epoch),
    WIRE_INT_FIELD(bundle_state_message, install.status),
    WIRE_INT_FIELD(bundle_state_message, install.error),
    WIRE_INT_FIELD(bundle_state_message, save_error),
    WIRE_END_OF_EXTENSIBLE_FIELDS,
};

static const struct wire_layout state_message_layout = {50, 2, sizeof(struct bundle_state_message),
                                                        state_message_fields, "state of bundles"};

static const struct wire_field config_trial_list_fields[] = {
    WIRE_ARRAY_FIELD(bundle_state_message, registries, count, config_trial_fields),
    WIRE_END_OF_EXTENSIBLE_FIELDS,
};

static const struct wire_layout config_trial_list_layout = {
    53, 1, sizeof(struct bundle_state_message), config_trial_list_fields, "trials of bundles"};

static const struct wire_field version_message_fields[] = {
    WIRE_TEXT_FIELD(bundle_version_message, name),
    WIRE_INT_FIELD(bundle_version_message, version.generation),
    WIRE_TEXT_FIELD(bundle_version_message, version.digest),
    WIRE_INT_FIELD(bundle_version_message, vote_record_id),
    WIRE_TEXT_FIELD(bundle_version_message, node_list_digest),
    WIRE_INT_FIELD(bundle_version_message, base.generation),
    WIRE_TEXT_FIELD(bundle_version_message, base.digest),
    WIRE_TEXT_FIELD(bundle_version_message, epoch),
    WIRE_END_OF_EXTENSIBLE_FIELDS,
};

static const struct wire_layout version_message_layout = {
    51, 2, sizeof(struct bundle_version_message), version_message_fields, "version of a bundle"};

/*
 * Validates a peer's report on whether its registry works with a new bundle. Control characters in
 * its `reason` are rejected, because that text is shown to operators.
 */
static bool is_valid_config_trial(const struct bundle_config_trial *config_trial)
{
    return !ascii_has_control(config_trial->failure_reason) &&
           bundle_message_is_valid_version(&config_trial->other_version);
}

/* Returns the size of the first message, including its header; 0 if it is truncated. */
static size_t get_first_message_size(const uint8_t *bytes, size_t length_bytes)
{
    const size_t total_bytes = length_bytes < WIRE_HEADER_BYTES
                                   ? SIZE_MAX
                                   : WIRE_HEADER_BYTES + ((size_t)bytes[2] | (size_t)bytes[3] << 8);

    return total_bytes <= length_bytes ? total_bytes : 0;
}

int bundle_message_encode_state(const struct bundle_state_message *state,
                                uint8_t bytes[BUNDLE_STATE_MESSAGE_BYTES_MAX])
{
    return wire_encode(&state_message_layout, state, bytes, BUNDLE_STATE_MESSAGE_BYTES_MAX);
}

int bundle_message_encode_config_trials(const struct bundle_state_message *state,
                                        uint8_t bytes[BUNDLE_CONFIG_TRIAL_MESSAGE_BYTES_MAX])
{
    return wire_encode(&config_trial_list_layout, state, bytes,
                       BUNDLE_CONFIG_TRIAL_MESSAGE_BYTES_MAX);
}

static int decode_config_trials(const uint8_t *bytes, size_t length_bytes,
                                struct bundle_state_message *state)
{
    struct bundle_state_message config_trials;
    const int r = wire_decode(&config_trial_list_layout, bytes, length_bytes, &config_trials,
                              sizeof(config_trials));

    if (r < 0 || config_trials.count != state->count)
        return -EPROTO;
    for (size_t i = 0; i < state->count; i++) {
        state->registries[i].report.config_trial = config_trials.registries[i].report.config_trial;
        if (!is_valid_config_trial(&state->registries[i].report.config_trial))
            return -EPROTO;
    }
    return 0;
}

int bundle_message_decode_state(const uint8_t *bytes, size_t length_bytes,
                                struct bundle_state_message *ret_state)
{
    const size_t state_bytes = get_first_message_size(bytes, length_bytes);
    int r = wire_decode(&state_message_layout, bytes, state_bytes, ret_state, sizeof(*ret_state));

    if (r == 0 && state_bytes < length_bytes)
        r = decode_config_trials(bytes + state_bytes, length_bytes - state_bytes, ret_state);

    if (r == 0 && !digest_is_valid(ret_state->node_list_digest))
        return -EPROTO;
    for (size_t i = 0; r == 0 && i < ret_state->count; i++) {
        const struct bundle_consensus_node_report *report = &ret_state->registries[i].report;

        if (report->vote_record_id == 0 ||
            !bundle_message_is_valid_version(&report->last_voted_version) ||
            !bundle_message_is_valid_version(&report->current_version) ||
            (report->config_files_digest[0] != '\0' &&
             !digest_is_valid(report->config_files_digest)) ||
            (report->registry_binary_digest[0] != '\0' &&
             !digest_is_valid(report->registry_binary_digest)))
            return -EPROTO;
    }
    return r;
}

int bundle_message_encode_version(const struct bundle_version_message *version,
                                  uint8_t bytes[BUNDLE_VERSION_MESSAGE_BYTES_MAX])
{
    return wire_encode(&version_message_layout, version, bytes, BUNDLE_VERSION_MESSAGE_BYTES_MAX);
}

int bundle_message_decode_version(const uint8_t *bytes, size_t length_bytes,
                                  struct bundle_version_message *ret_version)
{
    const size_t message_bytes = get_first_message_size(bytes, length_bytes);
    const int r = wire_decode(&version_message_layout, bytes, message_bytes, ret_version,
                              sizeof(*ret_version));
    if (r < 0)
        return r;
    if (ret_version->version.generation == 0 ||
        !bundle_message_is_valid_version(&ret_version->version) ||
        ret_version->vote_record_id == 0 || !digest_is_valid(ret_version->node_list_digest))
        return -EPROTO;
    return (int)message_bytes;
}

bool bundle_message_is_valid_version(const struct bundle_consensus_version *version)
{
    return version->generation == 0 ? version->digest[0] == '\0' : digest_is_valid(version->digest);
}
