/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the encoding of trial data. It follows the state message, so that a node without trial
 * support can ignore or omit it.
 */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "supervisord/bundle/message.h"

#define MESSAGE_BYTES (BUNDLE_STATE_MESSAGE_BYTES_MAX + BUNDLE_CONFIG_TRIAL_MESSAGE_BYTES_MAX)

static struct bundle_state_message make_state(size_t count)
{
    struct bundle_state_message state = {.count = (uint8_t)count};
    char digest[DIGEST_TEXT_BYTES];

    digest_compute("a", 1, digest);
    memcpy(state.node_list_digest, digest, sizeof(digest));
    for (size_t i = 0; i < count; i++) {
        struct bundle_state_message_entry *registry = &state.registries[i];
        struct bundle_consensus_node_report *report = &registry->report;

        memset(registry->name, 'r', sizeof(registry->name) - 1);
        report->vote_record_id = registry->requester_vote_record_id = UINT64_MAX;
        report->last_voted_version.generation = report->current_version.generation = 7;
        report->config_trial.generation = 7;
        report->config_trial.state = BUNDLE_CONFIG_TRIAL_ROLLING_BACK;
        report->config_trial.other_version.generation = 6;
        memcpy(report->last_voted_version.digest, digest, sizeof(digest));
        memcpy(report->current_version.digest, digest, sizeof(digest));
        memcpy(report->config_trial.other_version.digest, digest, sizeof(digest));
        memset(report->config_trial.failure_reason, 'w',
               sizeof(report->config_trial.failure_reason) - 1);
    }
    return state;
}

/* Encodes the state and the trials. Returns the length of the state alone and the total length. */
static void encode(const struct bundle_state_message *state, uint8_t bytes[MESSAGE_BYTES],
                   size_t *state_length, size_t *total_length)
{
    const int state_bytes = bundle_message_encode_state(state, bytes);

    assert_true(state_bytes > 0);
    const int trials_bytes = bundle_message_encode_config_trials(state, bytes + state_bytes);
    assert_true(trials_bytes > 0);
    *state_length = (size_t)state_bytes;
    *total_length = *state_length + (size_t)trials_bytes;
}

static void test_state_and_trials_round_trip(void **test_state)
{
    static const size_t counts[] = {0, 1, BUNDLE_MESSAGE_REGISTRIES_MAX};
    uint8_t bytes[MESSAGE_BYTES];
    size_t state_length, total_length;

    (void)test_state;
    for (size_t i = 0; i < 3; i++) {
        const struct bundle_state_message state = make_state(counts[i]);
        struct bundle_state_message got;

        encode(&state, bytes, &state_length, &total_length);
        assert_int_equal(bundle_message_decode_state(bytes, total_length, &got), 0);
        assert_memory_equal(&got, &state, sizeof(got));
        assert_int_equal(bundle_message_decode_state(bytes, state_length, &got), 0);
        assert_int_equal(got.registries[0].report.config_trial.state, BUNDLE_CONFIG_TRIAL_NONE);
        for (size_t cut = state_length + 1; cut < total_length; cut++)
            assert_int_equal(bundle_message_decode_state(bytes, cut, &got), -EPROTO);
    }
}

/* The reason is displayed to users, so it must not contain terminal control characters. */
static void test_rejects_invalid_reason_or_digest(void **test_state)
{
    struct bundle_state_message state = make_state(1), got;
    uint8_t bytes[MESSAGE_BYTES];
    size_t state_length, total_length;

    (void)test_state;
    state.registries[0].report.config_trial.failure_reason[3] = '\x1b';
    encode(&state, bytes, &state_length, &total_length);
    assert_int_equal(bundle_message_decode_state(bytes, total_length, &got), -EPROTO);
    state = make_state(1);
    state.registries[0].report.config_trial.other_version.digest[0] = 'x';
    encode(&state, bytes, &state_length, &total_length);
    assert_int_equal(bundle_message_decode_state(bytes, total_length, &got), -EPROTO);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_state_and_trials_round_trip),
        cmocka_unit_test(test_rejects_invalid_reason_or_digest),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
