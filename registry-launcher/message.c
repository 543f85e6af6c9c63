/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/message.h"

#include <assert.h>

#include "base/bundle.h"

#define MESSAGE_LAYOUT(owner, type, version, fields, name)                                         \
    {                                                                                              \
        type, version, sizeof(struct owner), fields, name                                          \
    }

/* Shorthands that describe how members of registry_desired_state.params are serialized. */
#define PARAMS_INT_FIELD(name) WIRE_INT_FIELD(registry_desired_state, params.name)
#define PARAMS_LIST_FIELD(name)                                                                    \
    WIRE_VARIABLE_BYTES_FIELD(registry_desired_state, params.name, params.name##_bytes)

static const struct wire_field registry_desired_state_fields[] = {
    WIRE_TEXT_FIELD(registry_desired_state, params.name),
    WIRE_TEXT_FIELD(registry_desired_state, params.config_path),
    PARAMS_LIST_FIELD(files),
    PARAMS_LIST_FIELD(argv),
    PARAMS_LIST_FIELD(environment),
    WIRE_TEXT_FIELD(registry_desired_state, params.environment_file),
    WIRE_BOUNDED_INT_FIELD(registry_desired_state, params.backend, REGISTRY_BACKEND_SYSTEMD),
    WIRE_BOUNDED_INT_FIELD(registry_desired_state, params.drain_timeout_ns, INT64_MAX),
    WIRE_BOOL_FIELD(registry_desired_state, params.supports_overlapping_restart),
    PARAMS_INT_FIELD(restart_policy.max_restarts),
    WIRE_BOUNDED_INT_FIELD(registry_desired_state, params.restart_policy.window_ns, INT64_MAX),
    WIRE_BOUNDED_INT_FIELD(registry_desired_state, params.restart_policy.initial_delay_ns,
                           INT64_MAX),
    WIRE_BOUNDED_INT_FIELD(registry_desired_state, params.restart_policy.max_delay_ns, INT64_MAX),
    WIRE_TEXT_FIELD(registry_desired_state, params.listen_address),
    WIRE_BOOL_FIELD(registry_desired_state, should_run),
    WIRE_INT_FIELD(registry_desired_state, restart_generation),
    WIRE_BOOL_FIELD(registry_desired_state, readonly),
    WIRE_BOOL_FIELD(registry_desired_state, disable_upload_purging),
    WIRE_TEXT_FIELD(registry_desired_state, bundle_digest),
    /*
     * The remaining fields were added later, so state files written by older launchers lack them.
     */
    WIRE_TEXT_FIELD(registry_desired_state, params.debug_address),
    WIRE_TEXT_FIELD(registry_desired_state, params.certificate_path),
    WIRE_BOOL_FIELD(registry_desired_state, disable_descriptor_cache),
    WIRE_BOUNDED_INT_FIELD(registry_desired_state, params.stall_timeout_ns, INT64_MAX),
    WIRE_BOOL_FIELD(registry_desired_state, reserved),
    WIRE_BOOL_FIELD(registry_desired_state, wants_drain_status),
    WIRE_INT_FIELD(registry_desired_state, users_item),
    WIRE_BOOL_FIELD(registry_desired_state, params.has_created_store),
    WIRE_BOUNDED_INT_FIELD(registry_desired_state, unanswered_ns, INT64_MAX),
    WIRE_BOOL_FIELD(registry_desired_state, disable_redirects),
    WIRE_END_OF_EXTENSIBLE_FIELDS,
};

const struct wire_layout registry_message_desired_state_layout =
    MESSAGE_LAYOUT(registry_desired_state, REGISTRY_MESSAGE_DESIRED_STATE, 3,
                   registry_desired_state_fields, "registry goal");

/*
 * Each exit counter is serialized as a field of its own, because the serializer supports arrays of
 * structs but not of integers.
 */
#define EXIT_COUNT_FIELD(cause) WIRE_INT_FIELD(registry_status, exit_counts[cause])

static const struct wire_field status_fields[] = {
    WIRE_TEXT_FIELD(registry_status, name),
    WIRE_BOUNDED_INT_FIELD(registry_status, state, REGISTRY_STATE_COUNT - 1),
    WIRE_BOUNDED_INT_FIELD(registry_status, backend, REGISTRY_BACKEND_SYSTEMD),
    WIRE_BOOL_FIELD(registry_status, should_run),
    WIRE_BOOL_FIELD(registry_status, readonly),
    WIRE_BOOL_FIELD(registry_status, disable_upload_purging),
    WIRE_BOOL_FIELD(registry_status, disable_descriptor_cache),
    WIRE_BOUNDED_INT_FIELD(registry_status, pid, INT64_MAX),
    WIRE_BOUNDED_INT_FIELD(registry_status, draining_pid, INT64_MAX),
    WIRE_BOUNDED_INT_FIELD(registry_status, started_ns, INT64_MAX),
    WIRE_INT_FIELD(registry_status, start_count),
    EXIT_COUNT_FIELD(REGISTRY_EXIT_CAUSE_NONE),
    EXIT_COUNT_FIELD(REGISTRY_EXIT_STOP_REQUESTED),
    EXIT_COUNT_FIELD(REGISTRY_EXIT_KILLED_BY_LAUNCHER),
    EXIT_COUNT_FIELD(REGISTRY_EXIT_ON_ITS_OWN),
    EXIT_COUNT_FIELD(REGISTRY_EXIT_SIGNALLED),
    EXIT_COUNT_FIELD(REGISTRY_EXIT_OOM),
    EXIT_COUNT_FIELD(REGISTRY_EXIT_EXEC_FAILED),
    EXIT_COUNT_FIELD(REGISTRY_EXIT_PORT_IN_USE),
    EXIT_COUNT_FIELD(REGISTRY_EXIT_START_REFUSED),
    EXIT_COUNT_FIELD(REGISTRY_EXIT_CAUSE_UNKNOWN),
    WIRE_BOUNDED_INT_FIELD(registry_status, exit_cause, REGISTRY_EXIT_CAUSE_COUNT - 1),
    WIRE_INT_FIELD(registry_status, exit_code),
    WIRE_TEXT_FIELD(registry_status, detail),
    WIRE_TEXT_FIELD(registry_status, running_config_digest),
    WIRE_TEXT_FIELD(registry_status, local_config_digest),
    WIRE_TEXT_FIELD(registry_status, binary_digest),
    WIRE_TEXT_FIELD(registry_status, config_read_error),
    WIRE_TEXT_FIELD(registry_status, bundle_write_error),
    WIRE_INT_FIELD(registry_status, config_read_request_id),
    WIRE_BOUNDED_INT_FIELD(registry_status, certificate_expiry_s, INT64_MAX),
    WIRE_END_OF_FIELDS,
};
static_assert(REGISTRY_EXIT_CAUSE_COUNT == 10, "a cause without its field in the layout");

const struct wire_layout registry_message_status_layout =
    MESSAGE_LAYOUT(registry_status, REGISTRY_MESSAGE_STATUS, 6, status_fields, "registry status");

static const struct wire_field draining_process_fields[] = {
    WIRE_BOUNDED_INT_FIELD(registry_drain_status_process, pid, INT64_MAX),
    WIRE_BOUNDED_INT_FIELD(registry_drain_status_process, started_ns, INT64_MAX),
    WIRE_BOUNDED_INT_FIELD(registry_drain_status_process, idle_ns, INT64_MAX),
    WIRE_INT_FIELD(registry_drain_status_process, client_count),
    WIRE_END_OF_FIELDS,
};

static const struct wire_field drain_status_fields[] = {
    WIRE_TEXT_FIELD(registry_drain_status, name),
    WIRE_BOUNDED_INT_FIELD(registry_drain_status, pid, INT64_MAX),
    WIRE_BOOL_FIELD(registry_drain_status, reserved),
    WIRE_BOOL_FIELD(registry_drain_status, lacks_debug_server),
    WIRE_BOOL_FIELD(registry_drain_status, is_restart_deferred),
    WIRE_ARRAY_FIELD(registry_drain_status, processes, process_count, draining_process_fields),
    WIRE_TEXT_FIELD(registry_drain_status, restart_digest),
    WIRE_INT_FIELD(registry_drain_status, start_cpu_wait_s),
    WIRE_BOOL_FIELD(registry_drain_status, disable_redirects),
    WIRE_BOOL_FIELD(registry_drain_status, can_disable_redirects),
    WIRE_END_OF_EXTENSIBLE_FIELDS,
};

const struct wire_layout registry_message_drain_status_layout = MESSAGE_LAYOUT(
    registry_drain_status, REGISTRY_MESSAGE_DRAIN_STATUS, 1, drain_status_fields, "drain status");

static const struct wire_field bundle_fields[] = {
    WIRE_TEXT_FIELD(registry_bundle_info, name),
    WIRE_TEXT_FIELD(registry_bundle_info, path),
    WIRE_TEXT_FIELD(registry_bundle_info, digest),
    WIRE_BOUNDED_INT_FIELD(registry_bundle_info, bundle_bytes, BUNDLE_BYTES_MAX),
    WIRE_END_OF_FIELDS,
};

const struct wire_layout registry_message_bundle_layout = MESSAGE_LAYOUT(
    registry_bundle_info, REGISTRY_MESSAGE_CONFIG_BUNDLE, 2, bundle_fields, "registry bundle");

static const struct wire_field read_config_request_fields[] = {
    WIRE_TEXT_FIELD(registry_read_config_request, name),
    WIRE_INT_FIELD(registry_read_config_request, request_id),
    WIRE_END_OF_FIELDS,
};

const struct wire_layout registry_message_read_config_layout =
    MESSAGE_LAYOUT(registry_read_config_request, REGISTRY_MESSAGE_READ_CONFIG, 1,
                   read_config_request_fields, "registry read goal");

static const struct wire_field run_gc_request_fields[] = {
    WIRE_TEXT_FIELD(registry_run_gc_request, name), WIRE_END_OF_FIELDS};

const struct wire_layout registry_message_run_gc_layout =
    MESSAGE_LAYOUT(registry_run_gc_request, REGISTRY_MESSAGE_RUN_GC, 1, run_gc_request_fields,
                   "registry collect goal");

const struct wire_layout registry_message_trim_cache_layout =
    MESSAGE_LAYOUT(registry_run_gc_request, REGISTRY_MESSAGE_TRIM_CACHE, 1, run_gc_request_fields,
                   "cache trim request");

static const struct wire_field hook_desired_state_fields[] = {
    WIRE_TEXT_FIELD(registry_hook_desired_state, name),
    WIRE_INT_FIELD(registry_hook_desired_state, vrid),
    WIRE_BOOL_FIELD(registry_hook_desired_state, is_registry_hook),
    WIRE_BOUNDED_INT_FIELD(registry_hook_desired_state, state, REGISTRY_HOOK_STATE_COUNT - 1),
    WIRE_BOUNDED_INT_FIELD(registry_hook_desired_state, previous_state,
                           REGISTRY_HOOK_STATE_COUNT - 1),
    WIRE_INT_FIELD(registry_hook_desired_state, priority),
    WIRE_BOUNDED_INT_FIELD(registry_hook_desired_state, state_changed_ns, INT64_MAX),
    WIRE_BOUNDED_INT_FIELD(registry_hook_desired_state, timeout_ns, INT64_MAX),
    WIRE_TEXT_FIELD(registry_hook_desired_state, node_name),
    WIRE_TEXT_FIELD(registry_hook_desired_state, interface),
    WIRE_TEXT_FIELD(registry_hook_desired_state, reason),
    WIRE_TEXT_FIELD(registry_hook_desired_state, addresses),
    WIRE_VARIABLE_BYTES_FIELD(registry_hook_desired_state, programs, programs_bytes),
    WIRE_END_OF_FIELDS,
};

const struct wire_layout registry_message_hook_desired_state_layout =
    MESSAGE_LAYOUT(registry_hook_desired_state, REGISTRY_MESSAGE_HOOK_DESIRED_STATE, 2,
                   hook_desired_state_fields, "hook goal");

static const struct wire_field hook_status_fields[] = {
    WIRE_TEXT_FIELD(registry_hook_status, name),
    WIRE_BOOL_FIELD(registry_hook_status, is_registry_hook),
    WIRE_BOUNDED_INT_FIELD(registry_hook_status, state, REGISTRY_HOOK_STATE_COUNT - 1),
    WIRE_BOUNDED_INT_FIELD(registry_hook_status, state_changed_ns, INT64_MAX),
    WIRE_BOOL_FIELD(registry_hook_status, is_running),
    WIRE_INT_FIELD(registry_hook_status, run_count),
    WIRE_INT_FIELD(registry_hook_status, failure_count),
    WIRE_INT_FIELD(registry_hook_status, skipped_state_change_count),
    WIRE_TEXT_FIELD(registry_hook_status, last_error),
    WIRE_END_OF_FIELDS,
};

const struct wire_layout registry_message_hook_status_layout = MESSAGE_LAYOUT(
    registry_hook_status, REGISTRY_MESSAGE_HOOK_STATUS, 2, hook_status_fields, "hook status");

static const struct wire_field exec_probe_desired_state_fields[] = {
    WIRE_TEXT_FIELD(registry_exec_probe_desired_state, name),
    WIRE_INT_FIELD(registry_exec_probe_desired_state, attempt_id),
    WIRE_BOUNDED_INT_FIELD(registry_exec_probe_desired_state, timeout_ns, INT64_MAX),
    WIRE_VARIABLE_BYTES_FIELD(registry_exec_probe_desired_state, argv, argv_bytes),
    WIRE_END_OF_FIELDS,
};

const struct wire_layout registry_message_exec_probe_desired_state_layout =
    MESSAGE_LAYOUT(registry_exec_probe_desired_state, REGISTRY_MESSAGE_EXEC_PROBE_DESIRED_STATE, 1,
                   exec_probe_desired_state_fields, "exec goal");

static const struct wire_field exec_probe_status_fields[] = {
    WIRE_TEXT_FIELD(registry_exec_probe_status, name),
    WIRE_INT_FIELD(registry_exec_probe_status, attempt_id),
    WIRE_BOUNDED_INT_FIELD(registry_exec_probe_status, outcome,
                           REGISTRY_EXEC_PROBE_OUTCOME_COUNT - 1),
    WIRE_INT_FIELD(registry_exec_probe_status, code),
    WIRE_TEXT_FIELD(registry_exec_probe_status, output),
    WIRE_END_OF_FIELDS,
};

const struct wire_layout registry_message_exec_probe_status_layout =
    MESSAGE_LAYOUT(registry_exec_probe_status, REGISTRY_MESSAGE_EXEC_PROBE_STATUS, 1,
                   exec_probe_status_fields, "exec status");

const char *registry_message_state_name(enum registry_state state)
{
    static const char *const names[REGISTRY_STATE_COUNT] = {
        [REGISTRY_STOPPED] = "stopped",  [REGISTRY_STARTING] = "starting",
        [REGISTRY_RUNNING] = "running",  [REGISTRY_STOPPING] = "stopping",
        [REGISTRY_BACKOFF] = "back-off", [REGISTRY_FAILED] = "failed",
    };

    assert(state < REGISTRY_STATE_COUNT);
    return names[state];
}

const char *registry_message_exit_cause_name(enum registry_exit_cause cause)
{
    static const char *const names[REGISTRY_EXIT_CAUSE_COUNT] = {
        [REGISTRY_EXIT_CAUSE_NONE] = "none",           [REGISTRY_EXIT_STOP_REQUESTED] = "asked",
        [REGISTRY_EXIT_KILLED_BY_LAUNCHER] = "killed", [REGISTRY_EXIT_ON_ITS_OWN] = "exited",
        [REGISTRY_EXIT_SIGNALLED] = "signalled",       [REGISTRY_EXIT_OOM] = "oom",
        [REGISTRY_EXIT_EXEC_FAILED] = "no-binary",     [REGISTRY_EXIT_PORT_IN_USE] = "port-taken",
        [REGISTRY_EXIT_START_REFUSED] = "refused",     [REGISTRY_EXIT_CAUSE_UNKNOWN] = "unknown",
    };

    assert(cause < REGISTRY_EXIT_CAUSE_COUNT);
    return names[cause];
}

const char *registry_message_hook_state_name(unsigned state)
{
    static const char *const names[REGISTRY_HOOK_REGISTRY_STATE_OFFSET] = {
        [REGISTRY_HOOK_STATE_NONE] = "NONE",     [REGISTRY_HOOK_STATE_MASTER] = "MASTER",
        [REGISTRY_HOOK_STATE_BACKUP] = "BACKUP", [REGISTRY_HOOK_STATE_FAULT] = "FAULT",
        [REGISTRY_HOOK_STATE_STOP] = "STOP",
    };

    assert(state < REGISTRY_HOOK_STATE_COUNT);
    if (state >= REGISTRY_HOOK_REGISTRY_STATE_OFFSET)
        return registry_message_state_name(
            (enum registry_state)(state - REGISTRY_HOOK_REGISTRY_STATE_OFFSET));
    return names[state];
}
