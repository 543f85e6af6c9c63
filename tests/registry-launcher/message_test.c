/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/bundle.h"
#include "registry-launcher/message.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "base/monotime.h"

/* The largest desired state fits into a message, and every field survives the round trip. */
static void desired_state_survives_round_trip(void **state)
{
    struct registry_desired_state desired_state, decoded;
    uint8_t bytes[WIRE_MESSAGE_BYTES_MAX];

    (void)state;
    memset(&desired_state, 0, sizeof(desired_state));
    memset(desired_state.params.name, 'n', sizeof(desired_state.params.name) - 1);
    memset(desired_state.params.config_path, 'c', sizeof(desired_state.params.config_path) - 1);
    memset(desired_state.params.listen_address, 'l',
           sizeof(desired_state.params.listen_address) - 1);
    memset(desired_state.params.debug_address, 'd', sizeof(desired_state.params.debug_address) - 1);
    memset(desired_state.params.certificate_path, 't',
           sizeof(desired_state.params.certificate_path) - 1);
    memset(desired_state.params.environment_file, 'v',
           sizeof(desired_state.params.environment_file) - 1);
    memset(desired_state.bundle_digest, 'b', sizeof(desired_state.bundle_digest) - 1);
    memset(desired_state.params.files, 'f', sizeof(desired_state.params.files));
    memset(desired_state.params.argv, 'a', sizeof(desired_state.params.argv));
    memset(desired_state.params.environment, 'e', sizeof(desired_state.params.environment));
    desired_state.params.files_bytes = sizeof(desired_state.params.files);
    desired_state.params.argv_bytes = sizeof(desired_state.params.argv);
    desired_state.params.environment_bytes = sizeof(desired_state.params.environment);
    desired_state.params.backend = REGISTRY_BACKEND_SYSTEMD;
    desired_state.params.drain_timeout_ns = 30 * NS_PER_S;
    desired_state.params.restart_policy =
        (struct registry_restart_policy){5, 60 * NS_PER_S, 100 * NS_PER_MS, NS_PER_S};
    desired_state.should_run = true;
    desired_state.restart_generation = 7;

    const int length =
        wire_encode(&registry_message_desired_state_layout, &desired_state, bytes, sizeof(bytes));
    assert_true(length > 0);
    assert_int_equal(wire_decode(&registry_message_desired_state_layout, bytes, (size_t)length,
                                 &decoded, sizeof(decoded)),
                     0);
    assert_memory_equal(&desired_state, &decoded, sizeof(desired_state));
    for (int truncated_bytes = 0; truncated_bytes < length; truncated_bytes++)
        assert_int_equal(wire_decode(&registry_message_desired_state_layout, bytes,
                                     (size_t)truncated_bytes, &decoded, sizeof(decoded)),
                         -EPROTO);
}

static void status_survives_round_trip(void **state)
{
    struct registry_status status, decoded;
    uint8_t bytes[WIRE_MESSAGE_BYTES_MAX];

    (void)state;
    memset(&status, 0, sizeof(status));
    memcpy(status.name, "registry", sizeof("registry"));
    status.state = REGISTRY_BACKOFF;
    status.backend = REGISTRY_BACKEND_EXEC;
    status.should_run = true;
    status.pid = 4711;
    status.started_ns = 12 * NS_PER_S;
    status.start_count = 3;
    for (uint32_t cause = 0; cause < REGISTRY_EXIT_CAUSE_COUNT; cause++)
        status.exit_counts[cause] = cause + 1;
    status.exit_cause = REGISTRY_EXIT_ON_ITS_OWN;
    status.exit_code = -1;
    status.config_read_request_id = 9;
    memset(status.detail, 'd', sizeof(status.detail) - 1);
    memset(status.running_config_digest, '1', sizeof(status.running_config_digest) - 1);
    memset(status.local_config_digest, '2', sizeof(status.local_config_digest) - 1);
    memset(status.config_read_error, 'e', sizeof(status.config_read_error) - 1);

    const int length = wire_encode(&registry_message_status_layout, &status, bytes, sizeof(bytes));
    assert_true(length > 0);
    assert_int_equal(wire_decode(&registry_message_status_layout, bytes, (size_t)length, &decoded,
                                 sizeof(decoded)),
                     0);
    assert_memory_equal(&status, &decoded, sizeof(status));
}

static void rejects_oversized_bundle(void **state)
{
    struct registry_bundle_info capture = {.name = "registry", .path = "/etc/registry.yml"};
    uint8_t bytes[WIRE_MESSAGE_BYTES_MAX];

    (void)state;
    capture.bundle_bytes = BUNDLE_BYTES_MAX;
    assert_true(wire_encode(&registry_message_bundle_layout, &capture, bytes, sizeof(bytes)) > 0);
    capture.bundle_bytes = BUNDLE_BYTES_MAX + 1;
    assert_int_equal(wire_encode(&registry_message_bundle_layout, &capture, bytes, sizeof(bytes)),
                     -EINVAL);
}

/* The names are metric labels, so they must exist and be unique. */
static void state_and_cause_names_are_unique(void **state)
{
    (void)state;
    for (unsigned a = 0; a < REGISTRY_STATE_COUNT; a++)
        for (unsigned b = 0; b < a; b++)
            assert_string_not_equal(registry_message_state_name(a), registry_message_state_name(b));
    for (unsigned a = 0; a < REGISTRY_EXIT_CAUSE_COUNT; a++)
        for (unsigned b = 0; b < a; b++)
            assert_string_not_equal(registry_message_exit_cause_name(a),
                                    registry_message_exit_cause_name(b));
    assert_string_equal(registry_message_state_name(REGISTRY_RUNNING), "running");
    assert_string_equal(registry_message_exit_cause_name(REGISTRY_EXIT_PORT_IN_USE), "port-taken");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(desired_state_survives_round_trip),
        cmocka_unit_test(status_survives_round_trip),
        cmocka_unit_test(rejects_oversized_bundle),
        cmocka_unit_test(state_and_cause_names_are_unique),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
