/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/role_store.h"

/*
 * Polling interval while a storage peer is unresponsive or being cut off. No event signals the end
 * of that state.
 */
#define RECHECK_INTERVAL_NS NS_PER_S

bool role_store_is_local_fault(const struct role_requirement *requirement,
                               bool is_storage_unsettled)
{
    if (requirement->health != PROBE_DOWN || requirement->scope != PROBE_SCOPE_LOCAL)
        return false;
    /* The registry fails even requests that need no storage, so the storage is not the cause. */
    if (requirement->fault == PROBE_ORIGIN_REGISTRY_SERVER)
        return true;
    return !requirement->reads_storage ||
           (!requirement->is_storage_suspected && !is_storage_unsettled);
}

bool role_store_is_unsettled(const struct role_inputs *inputs, struct role_memory *memory,
                             struct monotime now, struct monotime *ret_next_check)
{
    const struct monotime settled_at =
        monotime_add(memory->storage_unsettled_at, ROLE_STORAGE_SETTLE_NS);

    if (inputs->is_storage_unsettled) {
        memory->storage_unsettled_at = now;
        return true;
    }
    if (memory->storage_unsettled_at.ns == 0 || monotime_reached(settled_at, now))
        return false;
    *ret_next_check = monotime_min(*ret_next_check, settled_at);
    return true;
}

bool role_store_may_be_cause(const struct role_store_backend *backend,
                             struct monotime failure_started, int64_t recover_ns,
                             struct monotime now)
{
    if (backend->health != PROBE_UP || backend->success_started.ns < failure_started.ns)
        return true;
    const struct monotime recovered_at =
        monotime_max(backend->changed_at, backend->last_failure_at);
    /*
     * Allow time to recover: after a storage outage, a probe may succeed once and then report an
     * older attempt that failed.
     */
    return !monotime_reached(monotime_add(recovered_at, recover_ns), now);
}

bool role_store_is_success_newer(struct monotime success_started, struct monotime failure_started)
{
    return failure_started.ns != 0 &&
           success_started.ns > monotime_add(failure_started, ROLE_STATUS_DELAY_NS).ns;
}

struct monotime role_store_state_since(const struct role_shared_probe *shared_probe)
{
    const bool is_failing =
        shared_probe->health == PROBE_DOWN && shared_probe->failure_started.ns != 0;

    return is_failing ? shared_probe->failure_started : shared_probe->changed_at;
}

bool role_store_fails_only_locally(const struct role_shared_probe *shared_probe,
                                   bool is_storage_unsettled, struct monotime now,
                                   struct monotime *ret_next_check)
{
    const int64_t probe_cycle_ns = shared_probe->interval_ns + shared_probe->timeout_ns;
    const bool use_short_wait = shared_probe->is_refused && probe_cycle_ns > ROLE_REFUSED_GRACE_NS;
    /* A storage that failed on all nodes does not recover on all of them at the same moment. */
    const struct monotime due_at = monotime_add(
        shared_probe->contradicted_since, use_short_wait ? ROLE_REFUSED_GRACE_NS : probe_cycle_ns);

    if (shared_probe->health != PROBE_DOWN || shared_probe->failure_started.ns == 0 ||
        shared_probe->contradicted_since.ns == 0)
        return false;
    /*
     * A timeout is inconclusive now, because every storage server waits for the unresponsive peer
     * until its own connections time out.
     */
    if (is_storage_unsettled && shared_probe->is_hanging)
        return false;
    if (monotime_reached(due_at, now))
        return !is_storage_unsettled || shared_probe->failed_attempt_start.ns >= due_at.ns;
    *ret_next_check = monotime_min(*ret_next_check, due_at);
    return false;
}

int role_store_find_local_failure(const struct role_inputs *inputs, struct monotime now,
                                  struct monotime *ret_next_check)
{
    for (size_t i = 0; i < inputs->storage_probe_count; i++)
        if (role_store_fails_only_locally(&inputs->storage_probes[i].shared_probe,
                                          inputs->is_storage_unsettled, now, ret_next_check))
            return (int)i;
    for (size_t i = 0; i < inputs->requirement_count; i++)
        if (inputs->requirements[i].scope == PROBE_SCOPE_SHARED &&
            role_store_fails_only_locally(&inputs->requirements[i].shared_probe,
                                          inputs->is_storage_unsettled, now, ret_next_check))
            return (int)(inputs->storage_probe_count + i);
    return -1;
}

/*
 * If all read (or all write) probes of the storage are disabled, returns when the last of them was
 * disabled. Otherwise returns 0.
 */
static struct monotime all_disabled_since(const struct role_inputs *inputs,
                                          enum role_store_use use_mask)
{
    struct monotime last_disabled_at = {0};

    for (size_t i = 0; i < inputs->storage_probe_count; i++) {
        const struct role_store *storage_probe = &inputs->storage_probes[i];

        if (!(storage_probe->use_mask & use_mask))
            continue;
        if (storage_probe->shared_probe.health != PROBE_NOT_APPLICABLE)
            return (struct monotime){0};
        last_disabled_at = monotime_max(storage_probe->shared_probe.changed_at, last_disabled_at);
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
    struct monotime since;
};

static struct operation_health combine_probes(const struct role_inputs *inputs,
                                              enum role_store_use use_mask)
{
    struct operation_health operation_health = {.since = all_disabled_since(inputs, use_mask)};

    /* If all probes are disabled, assume that the storage works. */
    operation_health.is_up = operation_health.since.ns != 0;
    for (size_t i = 0; i < inputs->storage_probe_count; i++) {
        const struct role_store *storage_probe = &inputs->storage_probes[i];
        const bool is_down = storage_probe->shared_probe.health == PROBE_DOWN;

        if (!(storage_probe->use_mask & use_mask) ||
            (!is_down && storage_probe->shared_probe.health != PROBE_UP))
            continue;
        const struct monotime since = role_store_state_since(&storage_probe->shared_probe);
        if (is_down && !operation_health.is_down)
            operation_health = (struct operation_health){.is_down = true, .since = since};
        else if (!is_down && !operation_health.is_down &&
                 (!operation_health.is_up || since.ns > operation_health.since.ns))
            operation_health = (struct operation_health){.is_up = true, .since = since};
    }
    return operation_health;
}

/* Whether the policy's "readonly_hold" delay has elapsed since `since`. */
static bool has_readonly_delay_elapsed(const struct role_inputs *inputs, struct monotime since,
                                       struct monotime now, struct monotime *ret_next_check)
{
    const struct monotime due_at = monotime_add(since, inputs->policy.readonly_hold_ns);

    if (monotime_reached(due_at, now))
        return true;
    *ret_next_check = monotime_min(*ret_next_check, due_at);
    return false;
}

/*
 * Handles reads failing on all nodes: stops the registries if the policy requires it. A read-only
 * registry stays read-only.
 */
static void handle_reads_down(const struct role_inputs *inputs, struct role_memory *memory,
                              const struct operation_health *read_health, struct monotime now,
                              struct monotime *ret_next_check)
{
    if (inputs->policy.on_store_down == ROLE_ON_STORAGE_FAILURE_STOP)
        memory->is_stopped_for_storage |=
            has_readonly_delay_elapsed(inputs, read_health->since, now, ret_next_check);
}

/*
 * Whether a registry's reads are waiting for a storage that has just lost a peer. A restart of the
 * registry would interrupt its clients, and their retries would have to wait for the lost peer
 * again.
 */
static bool are_reads_stalled(const struct role_inputs *inputs)
{
    for (size_t i = 0; i < inputs->requirement_count; i++) {
        const struct role_requirement *requirement = &inputs->requirements[i];

        if (inputs->is_storage_unsettled && requirement->registry_index != ROLE_NO_REGISTRY &&
            requirement->reads_storage && requirement->health == PROBE_DOWN &&
            inputs->registries[requirement->registry_index].state == REGISTRY_RUNNING)
            return true;
    }
    return false;
}

/*
 * Handles a storage whose reads work but whose writes have failed since `since`. Reacts only after
 * the "readonly_hold" delay, because after a full outage reads may recover slightly before writes.
 */
static void handle_writes_down(const struct role_inputs *inputs, struct role_memory *memory,
                               struct monotime since, struct monotime now,
                               struct monotime *ret_next_check)
{
    const enum role_storage_failure_action policy = inputs->policy.on_store_readonly;

    /*
     * Undo a state that the current policy does not prescribe. It may stem from an earlier policy
     * or a past read outage.
     */
    memory->readonly &= policy == ROLE_ON_STORAGE_FAILURE_READONLY;
    memory->is_stopped_for_storage &= policy == ROLE_ON_STORAGE_FAILURE_STOP;
    if (policy == ROLE_ON_STORAGE_FAILURE_KEEP ||
        !has_readonly_delay_elapsed(inputs, since, now, ret_next_check))
        return;
    if (are_reads_stalled(inputs)) {
        *ret_next_check = monotime_min(*ret_next_check, monotime_add(now, RECHECK_INTERVAL_NS));
        return;
    }
    memory->readonly = policy == ROLE_ON_STORAGE_FAILURE_READONLY;
    memory->is_stopped_for_storage = policy == ROLE_ON_STORAGE_FAILURE_STOP;
}

void role_store_evaluate(const struct role_inputs *inputs, struct role_memory *memory,
                         struct monotime now, struct monotime *ret_next_check)
{
    const struct operation_health read_health = combine_probes(inputs, ROLE_STORE_READ);
    const struct operation_health write_health = combine_probes(inputs, ROLE_STORE_WRITE);

    if (read_health.is_down) {
        handle_reads_down(inputs, memory, &read_health, now, ret_next_check);
        return;
    }
    if (write_health.is_down) {
        handle_writes_down(inputs, memory, monotime_max(write_health.since, read_health.since), now,
                           ret_next_check);
        return;
    }
    /* An UNKNOWN result changes nothing: registries stay read-only until a write probe succeeds. */
    if (read_health.is_up || write_health.is_up)
        memory->is_stopped_for_storage = false;
    if (!write_health.is_up || !memory->readonly ||
        !has_readonly_delay_elapsed(inputs, write_health.since, now, ret_next_check))
        return;
    /*
     * Stay read-only for now: a storage peer has just become unresponsive, and the last write probe
     * ran before that.
     */
    if (inputs->is_storage_unsettled)
        *ret_next_check = monotime_min(*ret_next_check, monotime_add(now, RECHECK_INTERVAL_NS));
    else
        memory->readonly = false;
}
