/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/role_store.h"

/* Judge again this often while the store is unsettled, for no event tells when that ends. */
#define LOOK_AGAIN_NS NS_PER_S

bool role_store_is_ours(const struct role_requirement *requirement, bool unsettled)
{
    if (requirement->health != PROBE_DOWN || requirement->scope != PROBE_SCOPE_LOCAL)
        return false;
    /* One that does not even answer what needs no storage is to blame whatever the storage does. */
    if (requirement->fault == PROBE_FAULT_SERVER)
        return true;
    return !requirement->reads_storage || (!requirement->storage_in_doubt && !unsettled);
}

bool role_store_is_unsettled(const struct role_evidence *evidence, struct role_memory *memory,
                             struct monotime now, struct monotime *ret_again)
{
    const struct monotime settled = monotime_add(memory->unsettled, ROLE_SETTLED_NS);

    if (evidence->store_unsettled) {
        memory->unsettled = now;
        return true;
    }
    if (memory->unsettled.ns == 0 || monotime_reached(settled, now))
        return false;
    *ret_again = monotime_earlier(*ret_again, settled);
    return true;
}

bool role_store_in_doubt(const struct role_store_behind *behind, struct monotime failure_started,
                         int64_t recover_ns, struct monotime now)
{
    if (behind->health != PROBE_UP || behind->success_started.ns < failure_started.ns)
        return true;
    const struct monotime healed = monotime_later(behind->changed, behind->failed);
    /*
     * A probe that failed with the store may succeed once, and fail again by an attempt from
     * before.
     */
    return !monotime_reached(monotime_add(healed, recover_ns), now);
}

bool role_store_contradicts(struct monotime success_started, struct monotime failure_started)
{
    return failure_started.ns != 0 &&
           success_started.ns > monotime_add(failure_started, ROLE_HEARSAY_NS).ns;
}

struct monotime role_store_since(const struct role_shared *shared)
{
    const bool fails = shared->health == PROBE_DOWN && shared->failure_started.ns != 0;

    return fails ? shared->failure_started : shared->changed;
}

bool role_store_is_lost_here(const struct role_shared *shared, bool unsettled, struct monotime now,
                             struct monotime *ret_again)
{
    const int64_t whole_ns = shared->interval_ns + shared->timeout_ns;
    const bool is_quick = shared->is_refused && whole_ns > ROLE_REFUSED_NS;
    /* A store that failed on all nodes does not come back on all of them at the same moment. */
    const struct monotime due = monotime_add(shared->proved, is_quick ? ROLE_REFUSED_NS : whole_ns);

    if (shared->health != PROBE_DOWN || shared->failure_started.ns == 0 || shared->proved.ns == 0)
        return false;
    /* A server of the store waits for the silent peer, each for as long as its connections let it. */
    if (unsettled && shared->is_hanging)
        return false;
    if (monotime_reached(due, now))
        return !unsettled || shared->failed.ns >= due.ns;
    *ret_again = monotime_earlier(*ret_again, due);
    return false;
}

int role_store_find_lost(const struct role_evidence *evidence, struct monotime now,
                         struct monotime *ret_again)
{
    for (size_t at = 0; at < evidence->store_count; at++)
        if (role_store_is_lost_here(&evidence->stores[at].shared, evidence->store_unsettled, now,
                                    ret_again))
            return (int)at;
    for (size_t at = 0; at < evidence->requirement_count; at++)
        if (evidence->requirements[at].scope == PROBE_SCOPE_SHARED &&
            role_store_is_lost_here(&evidence->requirements[at].shared, evidence->store_unsettled,
                                    now, ret_again))
            return (int)(evidence->store_count + at);
    return -1;
}

/* When the last probe that shows this use was disabled; 0: one is still enabled. */
static struct monotime silenced(const struct role_evidence *evidence, enum role_store_use which)
{
    struct monotime last = {0};

    for (size_t at = 0; at < evidence->store_count; at++) {
        const struct role_store *store = &evidence->stores[at];

        if (!(store->uses & which))
            continue;
        if (store->shared.health != PROBE_NOT_APPLICABLE)
            return (struct monotime){0};
        last = monotime_later(store->shared.changed, last);
    }
    return last;
}

/* How one use of the store is, of all probes that show it: one that is UP proves that it works. */
struct use {
    bool is_up, is_down;
    struct monotime since; /* when the first failure of one that is DOWN began, or UP began */
};

static struct use look(const struct role_evidence *evidence, enum role_store_use which)
{
    struct use use = {.since = silenced(evidence, which)};

    use.is_up = use.since.ns != 0; /* nobody speaks against it */
    for (size_t at = 0; at < evidence->store_count; at++) {
        const struct role_store *store = &evidence->stores[at];
        const bool down = store->shared.health == PROBE_DOWN;

        if (!(store->uses & which) || (!down && store->shared.health != PROBE_UP))
            continue;
        const struct monotime since = role_store_since(&store->shared);
        if (down && !use.is_down)
            use = (struct use){.is_down = true, .since = since};
        else if (!down && !use.is_down && (!use.is_up || since.ns > use.since.ns))
            use = (struct use){.is_up = true, .since = since};
    }
    return use;
}

/* True once `since` is longer ago than readonly_hold. */
static bool has_lasted(const struct role_evidence *evidence, struct monotime since,
                       struct monotime now, struct monotime *ret_again)
{
    const struct monotime due = monotime_add(since, evidence->policy.readonly_hold_ns);

    if (monotime_reached(due, now))
        return true;
    *ret_again = monotime_earlier(*ret_again, due);
    return false;
}

/* Reads fail on all nodes: stop if the policy says so. A read-only registry stays read-only. */
static void judge_down(const struct role_evidence *evidence, struct role_memory *memory,
                       const struct use *read, struct monotime now, struct monotime *ret_again)
{
    if (evidence->policy.on_store_down == ROLE_ON_STORE_STOP)
        memory->store_stop |= has_lasted(evidence, read->since, now, ret_again);
}

/*
 * A registry waits for a store that has just lost a peer. A restart would cut its clients, and when
 * they ask again the store would begin anew to wait for the peer.
 */
static bool do_reads_wait(const struct role_evidence *evidence)
{
    for (size_t at = 0; at < evidence->requirement_count; at++) {
        const struct role_requirement *requirement = &evidence->requirements[at];

        if (evidence->store_unsettled && requirement->service != ROLE_NO_SERVICE &&
            requirement->reads_storage && requirement->health == PROBE_DOWN &&
            evidence->services[requirement->service].state == REGISTRY_RUNNING)
            return true;
    }
    return false;
}

/*
 * Since `since` reads work and writes do not. That must last for readonly_hold: after an outage of
 * both, reads may come back a moment before writes.
 */
static void judge_readonly(const struct role_evidence *evidence, struct role_memory *memory,
                           struct monotime since, struct monotime now, struct monotime *ret_again)
{
    const enum role_on_store wanted = evidence->policy.on_store_readonly;

    /* Forget what another policy decided, or an outage of reads that is over. */
    memory->readonly &= wanted == ROLE_ON_STORE_READONLY;
    memory->store_stop &= wanted == ROLE_ON_STORE_STOP;
    if (wanted == ROLE_ON_STORE_KEEP || !has_lasted(evidence, since, now, ret_again))
        return;
    if (do_reads_wait(evidence)) {
        *ret_again = monotime_earlier(*ret_again, monotime_add(now, LOOK_AGAIN_NS));
        return;
    }
    memory->readonly = wanted == ROLE_ON_STORE_READONLY;
    memory->store_stop = wanted == ROLE_ON_STORE_STOP;
}

void role_store_judge(const struct role_evidence *evidence, struct role_memory *memory,
                      struct monotime now, struct monotime *ret_again)
{
    const struct use read = look(evidence, ROLE_STORE_READ);
    const struct use write = look(evidence, ROLE_STORE_WRITE);

    if (read.is_down) {
        judge_down(evidence, memory, &read, now, ret_again);
        return;
    }
    if (write.is_down) {
        judge_readonly(evidence, memory, monotime_later(write.since, read.since), now, ret_again);
        return;
    }
    /* UNKNOWN turns nothing back: what was read-only stays so until writes are seen to work. */
    if (read.is_up || write.is_up)
        memory->store_stop = false;
    if (!write.is_up || !memory->readonly || !has_lasted(evidence, write.since, now, ret_again))
        return;
    /*
     * A storage peer has just fallen silent. Writes may need it, and the last probe was asked
     * before.
     */
    if (evidence->store_unsettled)
        *ret_again = monotime_earlier(*ret_again, monotime_add(now, LOOK_AGAIN_NS));
    else
        memory->readonly = false;
}
