/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/role_store.h"

/*
 * Polling interval while the storage is unsettled, because no event signals the end of that state.
 */
#define RECHECK_NS NS_PER_S

bool role_store_is_local_fault(const struct role_requirement *requirement, bool unsettled)
{
    if (requirement->health != PROBE_DOWN || requirement->scope != PROBE_SCOPE_LOCAL)
        return false;
    /*
     * A registry that fails even requests that need no storage is at fault, whatever the storage
     * does.
     */
    if (requirement->fault == PROBE_FAULT_SERVER)
        return true;
    return !requirement->reads_storage || (!requirement->storage_in_doubt && !unsettled);
}

bool role_store_is_unsettled(const struct role_evidence *evidence, struct role_memory *memory,
                             struct monotime now, struct monotime *ret_next_check)
{
    const struct monotime settled = monotime_add(memory->last_unsettled, ROLE_SETTLED_NS);

    if (evidence->store_unsettled) {
        memory->last_unsettled = now;
        return true;
    }
    if (memory->last_unsettled.ns == 0 || monotime_reached(settled, now))
        return false;
    *ret_next_check = monotime_earlier(*ret_next_check, settled);
    return true;
}

bool role_store_in_doubt(const struct role_store_backend *backend, struct monotime failure_started,
                         int64_t recover_ns, struct monotime now)
{
    if (backend->health != PROBE_UP || backend->success_started.ns < failure_started.ns)
        return true;
    const struct monotime recovered_at = monotime_later(backend->changed, backend->failed);
    /*
     * A probe that failed with the storage may succeed once and then fail again from an older
     * attempt.
     */
    return !monotime_reached(monotime_add(recovered_at, recover_ns), now);
}

bool role_store_contradicts(struct monotime success_started, struct monotime failure_started)
{
    return failure_started.ns != 0 &&
           success_started.ns > monotime_add(failure_started, ROLE_STATUS_DELAY_NS).ns;
}

struct monotime role_store_state_since(const struct role_shared_probe *shared)
{
    const bool fails = shared->health == PROBE_DOWN && shared->failure_started.ns != 0;

    return fails ? shared->failure_started : shared->changed;
}

bool role_store_is_lost_here(const struct role_shared_probe *shared, bool unsettled,
                             struct monotime now, struct monotime *ret_next_check)
{
    const int64_t probe_cycle_ns = shared->interval_ns + shared->timeout_ns;
    const bool use_short_wait = shared->is_refused && probe_cycle_ns > ROLE_REFUSED_NS;
    /* A storage that failed on all nodes does not recover on all of them at the same moment. */
    const struct monotime due =
        monotime_add(shared->contradicted_since, use_short_wait ? ROLE_REFUSED_NS : probe_cycle_ns);

    if (shared->health != PROBE_DOWN || shared->failure_started.ns == 0 ||
        shared->contradicted_since.ns == 0)
        return false;
    /* Each storage server waits for the silent peer until its own connections time out. */
    if (unsettled && shared->is_hanging)
        return false;
    if (monotime_reached(due, now))
        return !unsettled || shared->failed_attempt_start.ns >= due.ns;
    *ret_next_check = monotime_earlier(*ret_next_check, due);
    return false;
}

int role_store_find_lost(const struct role_evidence *evidence, struct monotime now,
                         struct monotime *ret_next_check)
{
    for (size_t i = 0; i < evidence->store_count; i++)
        if (role_store_is_lost_here(&evidence->stores[i].shared, evidence->store_unsettled, now,
                                    ret_next_check))
            return (int)i;
    for (size_t i = 0; i < evidence->requirement_count; i++)
        if (evidence->requirements[i].scope == PROBE_SCOPE_SHARED &&
            role_store_is_lost_here(&evidence->requirements[i].shared, evidence->store_unsettled,
                                    now, ret_next_check))
            return (int)(evidence->store_count + i);
    return -1;
}

/* Returns when the last probe of this use was disabled; 0 if one is still enabled. */
static struct monotime all_disabled_since(const struct role_evidence *evidence,
                                          enum role_store_use use_mask)
{
    struct monotime last = {0};

    for (size_t i = 0; i < evidence->store_count; i++) {
        const struct role_store *store = &evidence->stores[i];

        if (!(store->uses & use_mask))
            continue;
        if (store->shared.health != PROBE_NOT_APPLICABLE)
            return (struct monotime){0};
        last = monotime_later(store->shared.changed, last);
    }
    return last;
}

/*
 * Health of one use of the storage (read or write), combined from all probes that test it. DOWN
 * takes precedence over UP.
 */
struct use_health {
    bool is_up, is_down;
    struct monotime since; /* When the first failure of a DOWN probe began, or when UP began. */
};

static struct use_health combine_probes(const struct role_evidence *evidence,
                                        enum role_store_use use_mask)
{
    struct use_health use_health = {.since = all_disabled_since(evidence, use_mask)};

    /* With all probes disabled, assume that it works. */
    use_health.is_up = use_health.since.ns != 0;
    for (size_t i = 0; i < evidence->store_count; i++) {
        const struct role_store *store = &evidence->stores[i];
        const bool down = store->shared.health == PROBE_DOWN;

        if (!(store->uses & use_mask) || (!down && store->shared.health != PROBE_UP))
            continue;
        const struct monotime since = role_store_state_since(&store->shared);
        if (down && !use_health.is_down)
            use_health = (struct use_health){.is_down = true, .since = since};
        else if (!down && !use_health.is_down &&
                 (!use_health.is_up || since.ns > use_health.since.ns))
            use_health = (struct use_health){.is_up = true, .since = since};
    }
    return use_health;
}

/* Whether readonly_hold has elapsed since `since`. */
static bool has_lasted(const struct role_evidence *evidence, struct monotime since,
                       struct monotime now, struct monotime *ret_next_check)
{
    const struct monotime due = monotime_add(since, evidence->policy.readonly_hold_ns);

    if (monotime_reached(due, now))
        return true;
    *ret_next_check = monotime_earlier(*ret_next_check, due);
    return false;
}

/*
 * Handles reads failing on all nodes: stops the registries if the policy requires it. A read-only
 * registry stays read-only.
 */
static void handle_reads_down(const struct role_evidence *evidence, struct role_memory *memory,
                              const struct use_health *read, struct monotime now,
                              struct monotime *ret_next_check)
{
    if (evidence->policy.on_store_down == ROLE_ON_STORE_STOP)
        memory->store_stop |= has_lasted(evidence, read->since, now, ret_next_check);
}

/*
 * Whether a registry is waiting for a storage that has just lost a peer. A restart would interrupt
 * its clients, and their retries would make the storage wait for that peer all over again.
 */
static bool are_reads_stalled(const struct role_evidence *evidence)
{
    for (size_t i = 0; i < evidence->requirement_count; i++) {
        const struct role_requirement *requirement = &evidence->requirements[i];

        if (evidence->store_unsettled && requirement->registry != ROLE_NO_REGISTRY &&
            requirement->reads_storage && requirement->health == PROBE_DOWN &&
            evidence->registries[requirement->registry].state == REGISTRY_RUNNING)
            return true;
    }
    return false;
}

/*
 * Handles reads working but writes failing since `since`. This must last for readonly_hold, because
 * after a full outage reads may recover slightly before writes.
 */
static void handle_writes_down(const struct role_evidence *evidence, struct role_memory *memory,
                               struct monotime since, struct monotime now,
                               struct monotime *ret_next_check)
{
    const enum role_on_store policy = evidence->policy.on_store_readonly;

    /* Clear what a different policy decided, or what a past read outage caused. */
    memory->readonly &= policy == ROLE_ON_STORE_READONLY;
    memory->store_stop &= policy == ROLE_ON_STORE_STOP;
    if (policy == ROLE_ON_STORE_KEEP || !has_lasted(evidence, since, now, ret_next_check))
        return;
    if (are_reads_stalled(evidence)) {
        *ret_next_check = monotime_earlier(*ret_next_check, monotime_add(now, RECHECK_NS));
        return;
    }
    memory->readonly = policy == ROLE_ON_STORE_READONLY;
    memory->store_stop = policy == ROLE_ON_STORE_STOP;
}

void role_store_evaluate(const struct role_evidence *evidence, struct role_memory *memory,
                         struct monotime now, struct monotime *ret_next_check)
{
    const struct use_health read = combine_probes(evidence, ROLE_STORE_READ);
    const struct use_health write = combine_probes(evidence, ROLE_STORE_WRITE);

    if (read.is_down) {
        handle_reads_down(evidence, memory, &read, now, ret_next_check);
        return;
    }
    if (write.is_down) {
        handle_writes_down(evidence, memory, monotime_later(write.since, read.since), now,
                           ret_next_check);
        return;
    }
    /* UNKNOWN reverts nothing: registries stay read-only until writes are seen to work. */
    if (read.is_up || write.is_up)
        memory->store_stop = false;
    if (!write.is_up || !memory->readonly ||
        !has_lasted(evidence, write.since, now, ret_next_check))
        return;
    /*
     * A storage peer has just fallen silent. Writes may need it, and the last probe ran before
     * that.
     */
    if (evidence->store_unsettled)
        *ret_next_check = monotime_earlier(*ret_next_check, monotime_add(now, RECHECK_NS));
    else
        memory->readonly = false;
}
