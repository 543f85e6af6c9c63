/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/storage_policy.h"

/*
 * Polling interval while a storage server is unresponsive or being blocked by the circuit breaker.
 * No event signals the end of that state.
 */
#define UNSTABLE_STORAGE_POLL_NS NS_PER_S

bool storage_policy_is_local_fault(const struct required_probe_status *required,
                                   bool is_storage_unstable)
{
    if (required->health != PROBE_HEALTH_DOWN || required->scope != PROBE_FAILURE_SCOPE_LOCAL)
        return false;
    /* The registry fails even requests that need no storage, so the storage is not the cause. */
    if (required->failure_origin == PROBE_FAILURE_ORIGIN_REGISTRY_SERVER)
        return true;
    return !required->reads_storage || (!required->may_be_storage_failure && !is_storage_unstable);
}

bool storage_policy_is_storage_unstable(const struct failover_inputs *inputs,
                                        struct failover_history *history, struct monotime now,
                                        struct monotime *ret_next_check)
{
    const struct monotime stable_at =
        monotime_add(history->storage_last_unstable_at, STORAGE_RECOVERY_GRACE_NS);

    if (inputs->is_storage_unstable) {
        history->storage_last_unstable_at = now;
        return true;
    }
    if (history->storage_last_unstable_at.ns == 0 || monotime_is_deadline_reached(stable_at, now))
        return false;
    *ret_next_check = monotime_min(*ret_next_check, stable_at);
    return true;
}

bool storage_policy_may_be_storage_fault(const struct storage_read_probe_state *read_probe,
                                         struct monotime failing_since, int64_t recovery_grace_ns,
                                         struct monotime now)
{
    if (read_probe->health != PROBE_HEALTH_UP ||
        read_probe->success_started_at.ns < failing_since.ns)
        return true;
    const struct monotime recovered_at =
        monotime_max(read_probe->changed_at, read_probe->last_failure_at);
    /*
     * After the storage has recovered, the failing probe gets a grace period, because its next
     * result may come from an attempt that began during the outage.
     */
    return !monotime_is_deadline_reached(monotime_add(recovered_at, recovery_grace_ns), now);
}

bool storage_policy_is_peer_success_newer(struct monotime success_started_at,
                                          struct monotime failing_since)
{
    return failing_since.ns != 0 &&
           success_started_at.ns > monotime_add(failing_since, PEER_STATUS_DELAY_MAX_NS).ns;
}

struct monotime
storage_policy_get_state_start_time(const struct cluster_wide_probe_state *probe_state)
{
    const bool is_failing =
        probe_state->health == PROBE_HEALTH_DOWN && probe_state->failing_since.ns != 0;

    return is_failing ? probe_state->failing_since : probe_state->changed_at;
}

bool storage_policy_fails_only_locally(const struct cluster_wide_probe_state *probe_state,
                                       bool is_storage_unstable, struct monotime now,
                                       struct monotime *ret_next_check)
{
    const int64_t probe_cycle_ns = probe_state->interval_ns + probe_state->timeout_ns;
    const bool use_refused_grace =
        probe_state->was_connection_refused && probe_cycle_ns > STORAGE_CONNECTION_REFUSED_GRACE_NS;
    /* A storage that failed on all nodes does not recover on all of them at the same moment. */
    const struct monotime due_at =
        monotime_add(probe_state->peer_success_seen_at,
                     use_refused_grace ? STORAGE_CONNECTION_REFUSED_GRACE_NS : probe_cycle_ns);

    if (probe_state->health != PROBE_HEALTH_DOWN || probe_state->failing_since.ns == 0 ||
        probe_state->peer_success_seen_at.ns == 0)
        return false;
    /*
     * While one storage server is unresponsive, the other servers wait for it. That can make a
     * request time out on any node, so a timeout does not indicate a local fault.
     */
    if (is_storage_unstable && probe_state->has_timed_out)
        return false;
    if (monotime_is_deadline_reached(due_at, now))
        return !is_storage_unstable || probe_state->failed_attempt_start.ns >= due_at.ns;
    *ret_next_check = monotime_min(*ret_next_check, due_at);
    return false;
}

int storage_policy_find_local_failure(const struct failover_inputs *inputs, struct monotime now,
                                      struct monotime *ret_next_check)
{
    for (size_t i = 0; i < inputs->storage_probe_count; i++)
        if (storage_policy_fails_only_locally(&inputs->storage_probes[i].cluster_wide_state,
                                              inputs->is_storage_unstable, now, ret_next_check))
            return (int)i;
    for (size_t i = 0; i < inputs->required_probe_count; i++)
        if (inputs->required_probes[i].scope == PROBE_FAILURE_SCOPE_SHARED &&
            storage_policy_fails_only_locally(&inputs->required_probes[i].cluster_wide_state,
                                              inputs->is_storage_unstable, now, ret_next_check))
            return (int)(inputs->storage_probe_count + i);
    return -1;
}

/*
 * If all read (or all write) probes of the storage are disabled, returns the time at which the last
 * of them was disabled. Otherwise returns 0.
 */
static struct monotime get_time_all_probes_disabled(const struct failover_inputs *inputs,
                                                    enum storage_operation operation)
{
    struct monotime last_disabled_at = {0};

    for (size_t i = 0; i < inputs->storage_probe_count; i++) {
        const struct storage_probe_status *storage_probe = &inputs->storage_probes[i];

        if (!(storage_probe->operation_mask & operation))
            continue;
        if (storage_probe->cluster_wide_state.health != PROBE_HEALTH_NOT_APPLICABLE)
            return (struct monotime){0};
        last_disabled_at =
            monotime_max(storage_probe->cluster_wide_state.changed_at, last_disabled_at);
    }
    return last_disabled_at;
}

/*
 * Health of the storage for either reads or writes, combined from all probes of that operation.
 * DOWN takes precedence over UP.
 */
struct operation_health {
    bool is_up, is_down;
    /* When the failure began if is_down, or when the probes came UP if is_up. */
    struct monotime state_since;
};

static struct operation_health combine_probe_health(const struct failover_inputs *inputs,
                                                    enum storage_operation operation)
{
    struct operation_health operation_health = {
        .state_since = get_time_all_probes_disabled(inputs, operation)};

    /* If all probes are disabled, assume that the storage works. */
    operation_health.is_up = operation_health.state_since.ns != 0;
    for (size_t i = 0; i < inputs->storage_probe_count; i++) {
        const struct storage_probe_status *storage_probe = &inputs->storage_probes[i];
        const bool is_down = storage_probe->cluster_wide_state.health == PROBE_HEALTH_DOWN;

        if (!(storage_probe->operation_mask & operation) ||
            (!is_down && storage_probe->cluster_wide_state.health != PROBE_HEALTH_UP))
            continue;
        const struct monotime since =
            storage_policy_get_state_start_time(&storage_probe->cluster_wide_state);
        if (is_down && !operation_health.is_down)
            operation_health = (struct operation_health){.is_down = true, .state_since = since};
        else if (!is_down && !operation_health.is_down &&
                 (!operation_health.is_up || since.ns > operation_health.state_since.ns))
            operation_health = (struct operation_health){.is_up = true, .state_since = since};
    }
    return operation_health;
}

/* Whether the delay configured in policy.readonly_hold has elapsed since `since`. */
static bool has_readonly_delay_elapsed(const struct failover_inputs *inputs, struct monotime since,
                                       struct monotime now, struct monotime *ret_next_check)
{
    const struct monotime due_at = monotime_add(since, inputs->policy.readonly_delay_ns);

    if (monotime_is_deadline_reached(due_at, now))
        return true;
    *ret_next_check = monotime_min(*ret_next_check, due_at);
    return false;
}

/*
 * Handles reads failing on all nodes: stops the registries if the policy requires it. A read-only
 * registry stays read-only.
 */
static void handle_read_outage(const struct failover_inputs *inputs,
                               struct failover_history *history,
                               const struct operation_health *read_health, struct monotime now,
                               struct monotime *ret_next_check)
{
    if (inputs->policy.on_storage_down == ON_STORAGE_FAILURE_STOP_REGISTRY)
        history->is_stopped_for_storage |=
            has_readonly_delay_elapsed(inputs, read_health->state_since, now, ret_next_check);
}

/*
 * Whether a registry's reads are stalled because a storage server has just become unresponsive.
 * Switching to read-only would restart the registry and interrupt these reads, and the clients'
 * retries would stall again.
 */
static bool are_reads_stalled(const struct failover_inputs *inputs)
{
    for (size_t i = 0; i < inputs->required_probe_count; i++) {
        const struct required_probe_status *required = &inputs->required_probes[i];

        if (inputs->is_storage_unstable && required->registry_index != FAILOVER_NO_REGISTRY &&
            required->reads_storage && required->health == PROBE_HEALTH_DOWN &&
            inputs->registries[required->registry_index].state == REGISTRY_RUNNING)
            return true;
    }
    return false;
}

/*
 * Handles a storage whose reads work but whose writes have failed since `since`. Reacts only after
 * the delay in policy.readonly_hold, because after a full outage reads may recover slightly before
 * writes.
 */
static void handle_write_outage(const struct failover_inputs *inputs,
                                struct failover_history *history, struct monotime since,
                                struct monotime now, struct monotime *ret_next_check)
{
    const enum storage_failure_action policy = inputs->policy.on_storage_readonly;

    /*
     * Clear the read-only or stopped flag unless it is the configured reaction to failing writes.
     * It may be left over from an earlier configuration or a read outage.
     */
    history->is_readonly &= policy == ON_STORAGE_FAILURE_GO_READONLY;
    history->is_stopped_for_storage &= policy == ON_STORAGE_FAILURE_STOP_REGISTRY;
    if (policy == ON_STORAGE_FAILURE_KEEP_RUNNING ||
        !has_readonly_delay_elapsed(inputs, since, now, ret_next_check))
        return;
    if (are_reads_stalled(inputs)) {
        *ret_next_check =
            monotime_min(*ret_next_check, monotime_add(now, UNSTABLE_STORAGE_POLL_NS));
        return;
    }
    history->is_readonly = policy == ON_STORAGE_FAILURE_GO_READONLY;
    history->is_stopped_for_storage = policy == ON_STORAGE_FAILURE_STOP_REGISTRY;
}

void storage_policy_evaluate(const struct failover_inputs *inputs, struct failover_history *history,
                             struct monotime now, struct monotime *ret_next_check)
{
    const struct operation_health read_health =
        combine_probe_health(inputs, STORAGE_OPERATION_READ);
    const struct operation_health write_health =
        combine_probe_health(inputs, STORAGE_OPERATION_WRITE);

    history->were_servers_lost =
        history->is_readonly &&
        (history->were_servers_lost || (write_health.is_down && inputs->is_storage_unstable));
    if (read_health.is_down) {
        handle_read_outage(inputs, history, &read_health, now, ret_next_check);
        return;
    }
    if (write_health.is_down) {
        handle_write_outage(inputs, history,
                            monotime_max(write_health.state_since, read_health.state_since), now,
                            ret_next_check);
        return;
    }
    /* An UNKNOWN result changes nothing: registries stay read-only until a write probe succeeds. */
    if (read_health.is_up || write_health.is_up)
        history->is_stopped_for_storage = false;
    if (!write_health.is_up || !history->is_readonly)
        return;
    /* The delay guards against a fault that comes and goes. Returning servers explain the recovery. */
    if (!history->were_servers_lost &&
        !has_readonly_delay_elapsed(inputs, write_health.state_since, now, ret_next_check))
        return;
    /*
     * Stay read-only for now: a storage server has just become unresponsive, so the last successful
     * write probe may be outdated.
     */
    if (inputs->is_storage_unstable)
        *ret_next_check =
            monotime_min(*ret_next_check, monotime_add(now, UNSTABLE_STORAGE_POLL_NS));
    else
        history->is_readonly = false;
}
