/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/role.h"

#include "supervisord/policy/role_store.h"
#include "supervisord/policy/role_verdict.h"

/*
 * Handles a registry that fails because of a dependency which all nodes probably share: its
 * storage, or the upstream registry of a cache.
 *
 * Pure. Part of role. The registry itself answers, so a restart would not help. Only another node
 * can show whether the failure occurs there too, so one node gets one try. If it fails as well, the
 * addresses stay on that node for as long as the failure lasts. The try is skipped if it would
 * interrupt another registry that serves.
 */

/* A shorter failure does not justify a failover. */
#define ROLE_DEPENDENCY_GRACE_NS (10 * NS_PER_S)

/*
 * A failure that persists on the Active node is reported again after this fraction of its lifetime.
 */
#define RENEWAL_DIVISOR 4

/*
 * Whether this requirement's confirmed failure is caused by a dependency of the registry. A read
 * that hangs while the storage is known to be readable is the registry's own fault.
 */
static bool role_dependency_is_cause(const struct role_requirement *requirement)
{
    return requirement->fault == PROBE_FAULT_READ_FAILS ||
           (requirement->fault == PROBE_FAULT_READ_HANGS && !requirement->reads_storage);
}

static bool has_failed_elsewhere(const struct role_evidence *evidence, size_t registry)
{
    for (size_t i = 0; i < evidence->peer_count; i++)
        if (evidence->peers[i].is_reachable && evidence->peers[i].failed_mask & UINT32_C(1)
                                                                                    << registry)
            return true;
    return false;
}

static bool is_failing(const struct role_evidence *evidence, size_t registry)
{
    for (size_t i = 0; i < evidence->requirement_count; i++)
        if (evidence->requirements[i].registry == (int)registry &&
            evidence->requirements[i].health == PROBE_DOWN)
            return true;
    return false;
}

static bool do_others_serve(const struct role_evidence *evidence, size_t registry)
{
    for (size_t i = 0; i < evidence->registry_count; i++)
        if (i != registry && evidence->registries[i].is_known &&
            evidence->registries[i].state == REGISTRY_RUNNING && !is_failing(evidence, i))
            return true;
    return false;
}

/*
 * Whether this node keeps the addresses although the registry fails. Stores the result in `memory`.
 */
static bool role_dependency_stays_active(const struct role_evidence *evidence,
                                         struct role_memory *memory, size_t registry)
{
    if (evidence->state != VRRP_ACTIVE) {
        memory->failed_elsewhere = memory->stays_active = false;
        return false;
    }
    memory->failed_elsewhere |= has_failed_elsewhere(evidence, registry);
    memory->stays_active = memory->failed_elsewhere || do_others_serve(evidence, registry);
    return memory->stays_active;
}

/* State of the registry on the Active node. */
enum active_result {
    ACTIVE_RESULT_UNKNOWN,
    ACTIVE_RESULT_FAILS,  /* It would fail here too. */
    ACTIVE_RESULT_SERVES, /* The shared dependency has recovered. */
};

static enum active_result result_on_active_node(const struct role_evidence *evidence,
                                                size_t registry)
{
    const uint32_t bit = UINT32_C(1) << registry;

    for (size_t i = 0; i < evidence->peer_count; i++) {
        const struct role_peer *peer = &evidence->peers[i];

        if (!peer->is_reachable || !peer->is_active)
            continue;
        if (peer->failed_mask & bit)
            return ACTIVE_RESULT_FAILS;
        return peer->ready_mask & bit ? ACTIVE_RESULT_SERVES : ACTIVE_RESULT_UNKNOWN;
    }
    return ACTIVE_RESULT_UNKNOWN;
}

/*
 * Returns the index of the registry whose failure is recorded, or registry_count if it no longer
 * follows the router.
 */
static size_t role_dependency_failed_registry(const struct role_evidence *evidence,
                                              const struct role_memory *memory)
{
    size_t registry = 0;

    while (registry < evidence->registry_count &&
           evidence->registries[registry].recovery != memory->failed_registry)
        registry++;
    return registry;
}

/*
 * Clears an expired failure. A dependency failure lasts as long as it persists on the Active node,
 * and ends when the registry serves there.
 */
static void role_dependency_expire_failure(const struct role_evidence *evidence,
                                           struct role_memory *memory, struct role_verdict *verdict,
                                           struct monotime now)
{
    const int64_t forget_ns = evidence->policy.forget_ns;
    const size_t registry = role_dependency_failed_registry(evidence, memory);
    enum active_result on_active = ACTIVE_RESULT_UNKNOWN;

    memory->failure_expired = false;
    if (memory->failed_until.ns == 0)
        return;
    if (memory->is_dependency_failure && registry < evidence->registry_count)
        on_active = result_on_active_node(evidence, registry);
    if (on_active == ACTIVE_RESULT_FAILS) {
        memory->failed_until = monotime_add(now, forget_ns);
        /* The next node to take over must see this failure. */
        verdict->failed_mask |= UINT32_C(1) << registry;
        verdict->next_check =
            monotime_earlier(verdict->next_check, monotime_add(now, forget_ns / RENEWAL_DIVISOR));
        return;
    }
    if (on_active != ACTIVE_RESULT_SERVES && !monotime_reached(memory->failed_until, now))
        return;
    memory->failure_expired = true;
    memory->failed_until = (struct monotime){0};
    if (on_active == ACTIVE_RESULT_SERVES)
        verdict->recovered_mask |= UINT32_C(1) << registry;
}

/* Returns how many nodes could take over and have not had the same failure within `forget`. */
static size_t role_dependency_untried_nodes(const struct role_evidence *evidence, size_t registry,
                                            size_t *ret_others)
{
    size_t untried = 0;

    *ret_others = 0;
    for (size_t i = 0; i < evidence->peer_count; i++) {
        const struct role_peer *peer = &evidence->peers[i];

        if (!peer->is_reachable || peer->is_out_of_service)
            continue;
        untried += !(peer->failed_mask & UINT32_C(1) << registry);
        (*ret_others)++;
    }
    return untried;
}

/* The role decision. */

/*
 * Base priorities in the degraded band, best first. The first two have three steps each that
 * preserve the configured order, so that a cold cluster without a healthy node still elects the
 * node with the highest priority.
 */
#define BAND_LOCAL_FAULT 6 /* 6 to 8: something local is down, but not the storage. */
#define BAND_STORAGE     3 /* 3 to 5: the storage is unreachable from this node. */
#define BAND_FAILED      2 /* A registry failed on this node; ranks last. */
#define BAND_STEPS       ((size_t)3)

/* Retry interval for a registry that no node can run, because an operator may be repairing it. */
#define RETRY_NS (30 * NS_PER_S)

static uint8_t band_priority(uint8_t lowest, size_t higher_priority_nodes)
{
    const size_t step =
        higher_priority_nodes < BAND_STEPS ? BAND_STEPS - 1 - higher_priority_nodes : 0;

    return (uint8_t)(lowest + step);
}

static bool is_running(const struct role_registry *registry)
{
    return registry->state == REGISTRY_STARTING || registry->state == REGISTRY_RUNNING;
}

/*
 * Whether a probe's result counts. A registry's probe counts only after its start_timeout, and not
 * while the registry is stopping.
 */
static bool requirement_counts(const struct role_evidence *evidence,
                               const struct role_requirement *requirement, struct monotime now)
{
    if (requirement->health == PROBE_UNKNOWN || requirement->health == PROBE_NOT_APPLICABLE)
        return false;
    if (requirement->registry == ROLE_NO_REGISTRY)
        return true;
    const struct role_registry *registry = &evidence->registries[requirement->registry];
    return registry->is_known && is_running(registry) &&
           monotime_reached(monotime_add(registry->started, registry->start_timeout_ns), now);
}

/* If the interface was guessed, the node first waits to learn whether another node is Active. */
static bool awaits_peers(const struct role_evidence *evidence)
{
    bool peer_seen = evidence->receives_adverts || evidence->peer_count == 0;

    for (size_t i = 0; i < evidence->peer_count; i++)
        peer_seen |= evidence->peers[i].is_reachable;
    return evidence->interface_guessed && !peer_seen;
}

static bool awaits_first_results(const struct role_evidence *evidence)
{
    if (awaits_peers(evidence))
        return true;
    for (size_t i = 0; i < evidence->requirement_count; i++)
        if (evidence->requirements[i].health == PROBE_UNKNOWN &&
            evidence->requirements[i].registry == ROLE_NO_REGISTRY)
            return true;
    for (size_t i = 0; i < evidence->registry_count; i++)
        if (!evidence->registries[i].is_known)
            return true;
    return false;
}

/*
 * Whether the election still waits for the first evidence. A router that is already Active does not
 * wait.
 */
static bool is_in_startup_hold(const struct role_evidence *evidence, struct role_memory *memory,
                               struct monotime now)
{
    const struct monotime end =
        monotime_add(evidence->probing_since, evidence->policy.startup_hold_ns);

    if (evidence->state == VRRP_ACTIVE || !awaits_first_results(evidence) ||
        monotime_reached(end, now))
        memory->startup_hold_over = true;
    return !memory->startup_hold_over;
}

static void degrade(struct role_verdict *verdict, enum role_cause cause, uint8_t priority,
                    size_t cause_index)
{
    if (verdict->cause != ROLE_HEALTHY && verdict->priority <= priority)
        return; /* Only the worst cause is reported. */
    verdict->cause = cause;
    verdict->priority = priority;
    verdict->cause_index = (int)cause_index;
}

static void record_failure(const struct role_evidence *evidence, struct role_memory *memory,
                           size_t registry, struct role_verdict *verdict, struct monotime now)
{
    verdict->failed_mask |= UINT32_C(1) << registry;
    memory->failed_until = monotime_add(now, evidence->policy.forget_ns);
    memory->failed_registry = evidence->registries[registry].recovery;
    memory->is_dependency_failure = false;
}

/*
 * Handles a failure of the storage behind a registry: once it has lasted a while, one other node
 * gets a try.
 */
static void evaluate_dependency_failure(const struct role_evidence *evidence,
                                        struct role_memory *memory,
                                        const struct role_requirement *requirement,
                                        struct role_verdict *verdict, struct monotime now)
{
    const struct monotime due =
        monotime_add(requirement->shared.failure_started, ROLE_DEPENDENCY_GRACE_NS);

    if (!monotime_reached(due, now)) {
        verdict->next_check = monotime_earlier(verdict->next_check, due);
        return;
    }
    record_failure(evidence, memory, (size_t)requirement->registry, verdict, now);
    memory->is_dependency_failure = true;
}

/*
 * Handles a failing registry probe: restart the registry once, and if that does not help, fail
 * over.
 */
static void evaluate_registry_probe(const struct role_evidence *evidence,
                                    struct role_memory *memory, size_t registry,
                                    struct role_verdict *verdict, struct monotime now)
{
    struct monotime *restarted = &evidence->registries[registry].recovery->restarted_at;

    if (restarted->ns == 0 ||
        monotime_reached(monotime_add(*restarted, evidence->policy.forget_ns), now)) {
        *restarted = now;
        verdict->restart_mask |= UINT32_C(1) << registry;
        return;
    }
    if (monotime_since(*restarted, evidence->registries[registry].started) < 0)
        return; /* The probe still sees the process from before the restart. */
    record_failure(evidence, memory, registry, verdict, now);
}

static void evaluate_requirements(const struct role_evidence *evidence, struct role_memory *memory,
                                  struct role_verdict *verdict, struct monotime now)
{
    const bool unsettled = role_store_is_unsettled(evidence, memory, now, &verdict->next_check);

    for (size_t i = 0; i < evidence->requirement_count; i++) {
        const struct role_requirement *requirement = &evidence->requirements[i];
        const bool is_registry = requirement->registry != ROLE_NO_REGISTRY;

        if (!requirement_counts(evidence, requirement, now) ||
            !role_store_is_local_fault(requirement, unsettled))
            continue;
        if (is_registry && role_dependency_is_cause(requirement))
            evaluate_dependency_failure(evidence, memory, requirement, verdict, now);
        else if (is_registry)
            evaluate_registry_probe(evidence, memory, (size_t)requirement->registry, verdict, now);
        else if (requirement->is_storage)
            degrade(verdict, ROLE_STORAGE_DOWN,
                    band_priority(BAND_STORAGE, evidence->higher_priority_nodes), i);
        else
            degrade(verdict, ROLE_REQUIREMENT_DOWN,
                    band_priority(BAND_LOCAL_FAULT, evidence->higher_priority_nodes), i);
    }
}

/* Whether the registry has failed on all other nodes too, so that a failover would not help. */
static bool failed_everywhere(const struct role_evidence *evidence, size_t registry)
{
    size_t others;

    return role_dependency_untried_nodes(evidence, registry, &others) == 0 && others > 0;
}

/*
 * Handles a registry that the launcher gave up on. Once the failure expires, the registry is
 * retried and gets its start timeout.
 */
static void evaluate_failed_registry(const struct role_evidence *evidence,
                                     struct role_memory *memory, size_t i,
                                     struct role_verdict *verdict, struct monotime now)
{
    const struct role_registry *registry = &evidence->registries[i];
    const struct monotime retried_at = registry->recovery->retried_at;

    if (retried_at.ns != 0 &&
        !monotime_reached(monotime_add(retried_at, registry->start_timeout_ns), now))
        return;
    size_t others;
    const bool is_last_resort =
        evidence->state == VRRP_ACTIVE && memory->failed_until.ns != 0 &&
        (role_dependency_untried_nodes(evidence, i, &others) == 0 ||
         (memory->is_dependency_failure && memory->stays_active)) &&
        (retried_at.ns == 0 || monotime_reached(monotime_add(retried_at, RETRY_NS), now));

    if (memory->failure_expired || is_last_resort) {
        verdict->retry_mask |= UINT32_C(1) << i;
        registry->recovery->retried_at = now;
    } else if (memory->failed_until.ns == 0) {
        record_failure(evidence, memory, i, verdict, now);
        memory->is_dependency_failure = registry->is_cache;
    }
}

static void evaluate_registries(const struct role_evidence *evidence, struct role_memory *memory,
                                struct role_verdict *verdict, struct monotime now)
{
    for (size_t i = 0; i < evidence->registry_count; i++) {
        const struct role_registry *registry = &evidence->registries[i];

        if (registry->is_healthy)
            verdict->recovered_mask |= UINT32_C(1) << i;
        /* An unavailable launcher does not matter on a node where the registry already runs. */
        if (!registry->is_known && (evidence->state != VRRP_ACTIVE || registry->is_lost))
            degrade(verdict, ROLE_REGISTRY_UNKNOWN,
                    band_priority(BAND_LOCAL_FAULT, evidence->higher_priority_nodes), i);
        if (registry->is_known && registry->is_unreadable && !is_running(registry))
            degrade(verdict, ROLE_REGISTRY_UNREADABLE, BAND_FAILED, i);
        if (registry->is_known && registry->state == REGISTRY_FAILED)
            evaluate_failed_registry(evidence, memory, i, verdict, now);
    }
}

/*
 * Degrades this node for a registry failure, unless it is Active and all other nodes have failed
 * too. In that case it keeps the addresses.
 */
static void apply_recorded_failure(const struct role_evidence *evidence, struct role_memory *memory,
                                   struct role_verdict *verdict)
{
    const size_t registry = role_dependency_failed_registry(evidence, memory);

    /* The registry no longer follows this router, or has recovered. */
    if (registry == evidence->registry_count || evidence->registries[registry].is_healthy)
        memory->failed_until = (struct monotime){0};
    if (memory->failed_until.ns == 0)
        return;
    verdict->next_check = monotime_earlier(verdict->next_check, memory->failed_until);
    const bool stays =
        memory->is_dependency_failure && role_dependency_stays_active(evidence, memory, registry);
    if (!stays && (evidence->state != VRRP_ACTIVE || !failed_everywhere(evidence, registry))) {
        degrade(verdict, ROLE_REGISTRY_FAILED, BAND_FAILED, registry);
    } else if (verdict->cause == ROLE_HEALTHY) {
        verdict->cause = stays ? ROLE_READS_FAIL : ROLE_FAILED_EVERYWHERE;
        verdict->cause_index = (int)registry;
    }
}

/*
 * Yields once if the shared storage fails here but works elsewhere. If the addresses return within
 * `forget`, they stay, because the failover did not help.
 */
static void evaluate_lost_storage(const struct role_evidence *evidence, struct role_memory *memory,
                                  struct role_verdict *verdict, struct monotime now)
{
    const int lost = role_store_find_lost(evidence, now, &verdict->next_check);
    const bool may_yield =
        memory->yielded_at.ns == 0 ||
        monotime_reached(monotime_add(memory->yielded_at, evidence->policy.forget_ns), now);

    if (lost < 0 || evidence->state != VRRP_ACTIVE)
        memory->is_yielding = false;
    if (lost < 0)
        return;
    if (evidence->state == VRRP_ACTIVE && !memory->is_yielding && may_yield) {
        memory->is_yielding = true;
        memory->yielded_at = now;
    }
    if (evidence->state != VRRP_ACTIVE || memory->is_yielding)
        degrade(verdict, ROLE_STORAGE_LOST,
                band_priority(BAND_STORAGE, evidence->higher_priority_nodes), (size_t)lost);
}

/*
 * Whether this node counts as isolated. If all other nodes are unreachable and the gateway is too,
 * the fault is on our side.
 */
static bool is_isolated(const struct role_evidence *evidence)
{
    if (!evidence->is_alone)
        return false;
    switch (evidence->policy.on_isolated) {
    case ROLE_ON_ISOLATED_HOLD_IF_GATEWAY:
        return evidence->gateway == PROBE_DOWN;
    case ROLE_ON_ISOLATED_RELEASE:
        return true;
    case ROLE_ON_ISOLATED_HOLD:
        return false;
    }
    return false;
}

/*
 * Whether the guessed interface is wrong: another node is Active, but its adverts do not arrive on
 * it. That node is on the addresses' real network, and this node would cause a split brain by
 * becoming Active too.
 */
static bool is_on_wrong_network(const struct role_evidence *evidence)
{
    bool is_active = false;

    for (size_t i = 0; i < evidence->peer_count; i++)
        is_active |= evidence->peers[i].is_active;
    return evidence->interface_guessed && !evidence->receives_adverts && is_active &&
           evidence->state != VRRP_ACTIVE;
}

static void withdraw_candidacy(struct role_verdict *verdict, enum role_cause cause)
{
    verdict->candidate = false;
    verdict->cause = cause;
    verdict->cause_index = -1;
}

static struct role_verdict evaluate_health(const struct role_evidence *evidence,
                                           struct role_memory *memory, struct monotime now)
{
    struct role_verdict verdict = {
        .candidate = true,
        .priority = evidence->priority,
        .cause = ROLE_HEALTHY,
        .cause_index = -1,
        .next_check = MONOTIME_NEVER,
    };

    role_dependency_expire_failure(evidence, memory, &verdict, now);
    evaluate_requirements(evidence, memory, &verdict, now);
    evaluate_registries(evidence, memory, &verdict, now);
    apply_recorded_failure(evidence, memory, &verdict);
    evaluate_lost_storage(evidence, memory, &verdict, now);
    role_store_evaluate(evidence, memory, now, &verdict.next_check);
    if (is_isolated(evidence))
        withdraw_candidacy(&verdict, ROLE_ISOLATED);
    if (evidence->interface_missing || is_on_wrong_network(evidence))
        withdraw_candidacy(&verdict, ROLE_WRONG_NETWORK);
    return verdict;
}

/*
 * Whether a node that could take over may run the registry. Reachable nodes count, and so does the
 * Active node even if its reghad is down. Unreachable nodes count only if no node is reachable,
 * because their registries may still run. A node whose reghad is down must not block a takeover
 * among the others.
 */
static bool may_run_elsewhere(const struct role_evidence *evidence, size_t registry)
{
    bool any_reachable = false, any_runs = false;

    for (size_t i = 0; i < evidence->peer_count; i++) {
        const struct role_peer *peer = &evidence->peers[i];
        const bool runs = !(peer->stopped_mask & UINT32_C(1) << registry);

        if (peer->is_out_of_service)
            continue;
        if ((peer->is_reachable || peer->is_active) && runs)
            return true;
        any_reachable |= peer->is_reachable;
        any_runs |= runs;
    }
    return any_runs && !any_reachable;
}

/*
 * Degrades this node if an operator has stopped a registry here, so that nodes that run it are
 * preferred. If the registry is stopped everywhere, nothing changes, because other registries may
 * use the same address.
 */
static void apply_operator_stop(const struct role_evidence *evidence, struct role_verdict *verdict)
{
    for (size_t i = 0; i < evidence->registry_count; i++)
        if (evidence->registries[i].is_stopped_by_operator && verdict->candidate &&
            may_run_elsewhere(evidence, i))
            degrade(verdict, ROLE_REGISTRY_STOPPED, BAND_FAILED, i);
}

/* Applies operator overrides and handovers, which take precedence over health and over a pause. */
static void apply_overrides(const struct role_evidence *evidence, struct role_verdict *verdict)
{
    /* A drained node takes the router back only if no other node serves. */
    const bool is_out_of_service =
        evidence->mode != ROLE_MODE_READY && evidence->handover != ROLE_HANDOVER_RETURN;
    const bool is_taking_over =
        evidence->handover == ROLE_HANDOVER_TAKE || evidence->handover == ROLE_HANDOVER_RETURN;

    apply_operator_stop(evidence, verdict);
    if (evidence->handover == ROLE_HANDOVER_GIVE && evidence->state == VRRP_ACTIVE) {
        withdraw_candidacy(verdict, ROLE_HANDING_OVER);
        verdict->yield = true;
    }
    /*
     * An operator forced the router onto this node, regardless of the probes. The cause is still
     * shown.
     */
    if (evidence->is_pinned && verdict->candidate)
        verdict->priority = evidence->priority;
    verdict->successor = is_taking_over && verdict->candidate &&
                         (verdict->cause == ROLE_HEALTHY || evidence->is_pinned);
    if (evidence->handover == ROLE_HANDOVER_ELSEWHERE && evidence->state != VRRP_ACTIVE &&
        verdict->candidate) {
        degrade(verdict, ROLE_STEPPING_ASIDE,
                band_priority(BAND_LOCAL_FAULT, evidence->higher_priority_nodes), 0);
        verdict->cause_index = verdict->cause == ROLE_STEPPING_ASIDE ? -1 : verdict->cause_index;
    }
    if (is_out_of_service && (evidence->state != VRRP_ACTIVE || evidence->is_forced))
        withdraw_candidacy(verdict,
                           evidence->mode == ROLE_MODE_DRAINED ? ROLE_DRAINED : ROLE_MAINTENANCE);
}

/* Returns when the next start timeout of a running registry expires. */
static struct monotime next_start_timeout(const struct role_evidence *evidence, struct monotime now)
{
    struct monotime next = MONOTIME_NEVER;

    for (size_t i = 0; i < evidence->registry_count; i++) {
        const struct role_registry *registry = &evidence->registries[i];
        const struct monotime deadline =
            monotime_add(registry->started, registry->start_timeout_ns);
        if (is_running(registry) && !monotime_reached(deadline, now))
            next = monotime_earlier(next, deadline);
    }
    return next;
}

/*
 * While paused, the last verdict is kept, and only the election decides where registries run. After
 * a reghad restart there is no verdict to keep, so health is evaluated until it is good; otherwise
 * a probe that is down in the first seconds would count for the whole pause. No registry is
 * restarted meanwhile.
 */
static struct role_verdict evaluate_paused(const struct role_evidence *evidence,
                                           const struct role_memory *memory, struct monotime now)
{
    struct role_recovery saved[ROLE_REGISTRIES] = {{.retried_at = {0}}};
    struct role_memory scratch = *memory;
    struct role_verdict verdict = memory->last_verdict;

    for (size_t i = 0; i < evidence->registry_count; i++)
        saved[i] = *evidence->registries[i].recovery;
    if (memory->has_last_verdict)
        verdict.next_check = MONOTIME_NEVER;
    else
        verdict = evaluate_health(evidence, &scratch, now);
    for (size_t i = 0; i < evidence->registry_count; i++)
        *evidence->registries[i].recovery = saved[i];
    verdict.restart_mask = verdict.retry_mask = verdict.failed_mask = 0;
    return verdict;
}

static struct role_verdict startup_verdict(const struct role_evidence *evidence)
{
    return (struct role_verdict){
        .priority = evidence->priority,
        .cause = ROLE_STARTING,
        .cause_index = -1,
        .next_check = monotime_add(evidence->probing_since, evidence->policy.startup_hold_ns),
    };
}

struct role_verdict role_evaluate(const struct role_evidence *evidence, struct role_memory *memory,
                                  struct monotime now)
{
    struct role_verdict verdict;

    if (evidence->is_witness || evidence->vrid_in_use)
        return (struct role_verdict){.priority = VRRP_PRIORITY_ORPHANED,
                                     .cause =
                                         evidence->is_witness ? ROLE_WITNESS : ROLE_VRID_IN_USE,
                                     .cause_index = -1,
                                     .next_check = MONOTIME_NEVER};
    if (is_in_startup_hold(evidence, memory, now))
        return startup_verdict(evidence);
    verdict = evidence->is_paused ? evaluate_paused(evidence, memory, now)
                                  : evaluate_health(evidence, memory, now);
    memory->last_verdict = verdict;
    memory->has_last_verdict |= !evidence->is_paused || verdict.cause == ROLE_HEALTHY;
    apply_overrides(evidence, &verdict);
    verdict.readonly = memory->readonly;
    verdict.store_stop = memory->store_stop;
    verdict.run = (evidence->state == VRRP_ACTIVE || verdict.successor) && !memory->store_stop;
    verdict.next_check = monotime_earlier(verdict.next_check, next_start_timeout(evidence, now));
    return verdict;
}

void role_clear_failure(struct role_memory *memory, struct role_recovery *registry,
                        struct monotime now)
{
    *registry = (struct role_recovery){.retried_at = now};
    if (memory->failed_registry == registry)
        memory->failed_until = (struct monotime){0};
}

void role_remove_registry(struct role_memory *memory, const struct role_recovery *registry)
{
    if (memory->failed_registry != registry)
        return;
    memory->failed_registry = NULL;
    memory->failed_until = (struct monotime){0};
}

const char *role_cause_text(enum role_cause cause)
{
    static const char *const texts[ROLE_CAUSES] = {
        [ROLE_HEALTHY] = "all is well",
        [ROLE_WITNESS] = "a witness holds nothing",
        [ROLE_VRID_IN_USE] = "a keepalived on this machine holds its VRID",
        [ROLE_STARTING] = "waits for the first results",
        [ROLE_REQUIREMENT_DOWN] = "a required probe is down",
        [ROLE_STORAGE_DOWN] = "the storage is down here",
        [ROLE_STORAGE_LOST] = "the storage is out of reach from here only",
        [ROLE_REGISTRY_FAILED] = "the registry failed here",
        [ROLE_FAILED_EVERYWHERE] = "the registry failed on every node",
        [ROLE_REGISTRY_UNKNOWN] = "the launcher is away",
        [ROLE_REGISTRY_UNREADABLE] = "the registry's configuration cannot be read",
        [ROLE_REGISTRY_STOPPED] = "the registry was told to stop here",
        [ROLE_ISOLATED] = "no other node is heard",
        [ROLE_WRONG_NETWORK] = "the network of its addresses is not on this host (yet)",
        [ROLE_DRAINED] = "drained",
        [ROLE_MAINTENANCE] = "in maintenance",
        [ROLE_HANDING_OVER] = "hands over to another node",
        [ROLE_STEPPING_ASIDE] = "other nodes hand over to each other",
        [ROLE_READS_FAIL] = "the registry's storage fails, and no other node would serve",
    };
    return texts[cause];
}
