/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/role.h"

#include "supervisord/policy/role_storage.h"
#include "supervisord/policy/role_verdict.h"

/*
 * Handling of a registry that fails because of a dependency that all nodes probably have in common:
 * the storage, or the upstream registry of a cache.
 *
 * The registry itself answers, so a restart would not help. One failover is tried, to find out
 * whether another node has the same failure. If it does, the VIPs stay on that node while the
 * failure lasts. The failover is skipped if it would interrupt another registry that works.
 */

/* A failure of a registry's storage or upstream must last this long before it causes a failover. */
#define DEPENDENCY_FAILURE_GRACE_NS (10 * NS_PER_S)

/*
 * A recorded registry failure expires after the time in policy.forget. While the registry keeps
 * failing on the Active node, the record is renewed this many times per such period.
 */
#define RENEWALS_PER_FAILURE_LIFETIME 4

/*
 * Whether a required probe fails because of the registry's storage or upstream, and not because of
 * the registry itself. A read that hangs although the storage is known to be readable is the
 * registry's fault.
 */
static bool is_caused_by_dependency(const struct role_required_probe *requirement)
{
    return requirement->fault == PROBE_FAILURE_ORIGIN_STORAGE_ERROR ||
           (requirement->fault == PROBE_FAILURE_ORIGIN_STORAGE_TIMEOUT &&
            !requirement->reads_storage);
}

static bool has_failed_elsewhere(const struct role_inputs *inputs, size_t registry)
{
    for (size_t i = 0; i < inputs->peer_count; i++)
        if (inputs->peers[i].is_reachable &&
            inputs->peers[i].failed_registry_mask & UINT32_C(1) << registry)
            return true;
    return false;
}

static bool is_registry_failing(const struct role_inputs *inputs, size_t registry)
{
    for (size_t i = 0; i < inputs->required_probe_count; i++)
        if (inputs->required_probes[i].registry_index == (int)registry &&
            inputs->required_probes[i].health == PROBE_HEALTH_DOWN)
            return true;
    return false;
}

static bool is_other_registry_working(const struct role_inputs *inputs, size_t registry)
{
    for (size_t i = 0; i < inputs->registry_count; i++)
        if (i != registry && inputs->registries[i].is_state_known &&
            inputs->registries[i].state == REGISTRY_RUNNING && !is_registry_failing(inputs, i))
            return true;
    return false;
}

/*
 * Whether this node keeps the addresses although the registry fails. Stores the result in `memory`.
 */
static bool decide_stay_active(const struct role_inputs *inputs, struct role_history *memory,
                               size_t registry)
{
    if (inputs->state != VRRP_ACTIVE) {
        memory->has_failed_on_other_node = memory->stays_active = false;
        return false;
    }
    memory->has_failed_on_other_node |= has_failed_elsewhere(inputs, registry);
    memory->stays_active =
        memory->has_failed_on_other_node || is_other_registry_working(inputs, registry);
    return memory->stays_active;
}

/* State of the registry on the Active node. */
enum active_registry_health {
    ACTIVE_REGISTRY_UNKNOWN,
    /*
     * The registry fails on the Active node. All nodes use the same storage or upstream, so it
     * would fail here too.
     */
    ACTIVE_REGISTRY_FAILING,
    /* The registry works on the Active node, so its storage or upstream has recovered. */
    ACTIVE_REGISTRY_WORKING,
};

static enum active_registry_health get_health_on_active_node(const struct role_inputs *inputs,
                                                             size_t registry)
{
    const uint32_t registry_bit = UINT32_C(1) << registry;

    for (size_t i = 0; i < inputs->peer_count; i++) {
        const struct role_peer *peer = &inputs->peers[i];

        if (!peer->is_reachable || !peer->is_active)
            continue;
        if (peer->failed_registry_mask & registry_bit)
            return ACTIVE_REGISTRY_FAILING;
        return peer->ready_registry_mask & registry_bit ? ACTIVE_REGISTRY_WORKING
                                                        : ACTIVE_REGISTRY_UNKNOWN;
    }
    return ACTIVE_REGISTRY_UNKNOWN;
}

/*
 * Returns the index of the registry whose failure `memory` records, or registry_count if that
 * registry no longer belongs to this virtual router.
 */
static size_t find_failed_registry(const struct role_inputs *inputs,
                                   const struct role_history *memory)
{
    size_t registry = 0;

    while (registry < inputs->registry_count &&
           inputs->registries[registry].recovery != memory->failed_registry)
        registry++;
    return registry;
}

/*
 * Clears the recorded registry failure once it has expired. If the storage or upstream caused it,
 * the record is kept while the registry fails on the Active node, and cleared as soon as the
 * registry works there.
 */
static void expire_recorded_failure(const struct role_inputs *inputs, struct role_history *memory,
                                    struct role_verdict *verdict, struct monotime now)
{
    const int64_t failure_lifetime_ns = inputs->policy.failure_lifetime_ns;
    const size_t registry = find_failed_registry(inputs, memory);
    enum active_registry_health active_health = ACTIVE_REGISTRY_UNKNOWN;

    memory->has_failure_expired = false;
    if (memory->failed_until.ns == 0)
        return;
    if (memory->is_dependency_failure && registry < inputs->registry_count)
        active_health = get_health_on_active_node(inputs, registry);
    if (active_health == ACTIVE_REGISTRY_FAILING) {
        memory->failed_until = monotime_add(now, failure_lifetime_ns);
        /* Keep reporting the failure, so that the next node to become Active sees it. */
        verdict->failed_registry_mask |= UINT32_C(1) << registry;
        verdict->next_check_at =
            monotime_min(verdict->next_check_at,
                         monotime_add(now, failure_lifetime_ns / RENEWALS_PER_FAILURE_LIFETIME));
        return;
    }
    if (active_health != ACTIVE_REGISTRY_WORKING &&
        !monotime_is_deadline_reached(memory->failed_until, now))
        return;
    memory->has_failure_expired = true;
    memory->failed_until = (struct monotime){0};
    if (active_health == ACTIVE_REGISTRY_WORKING)
        verdict->recovered_registry_mask |= UINT32_C(1) << registry;
}

/*
 * Counts the nodes that could take over and on which the registry has not failed recently.
 * `ret_peer_count` receives the number of all nodes that could take over.
 */
static size_t count_failover_candidates(const struct role_inputs *inputs, size_t registry,
                                        size_t *ret_peer_count)
{
    size_t candidate_count = 0;

    *ret_peer_count = 0;
    for (size_t i = 0; i < inputs->peer_count; i++) {
        const struct role_peer *peer = &inputs->peers[i];

        if (!peer->is_reachable || peer->is_out_of_service)
            continue;
        candidate_count += !(peer->failed_registry_mask & UINT32_C(1) << registry);
        (*ret_peer_count)++;
    }
    return candidate_count;
}

/*
 * VRRP priorities that an unhealthy node advertises, best first. The first two kinds of failure
 * each have three priorities, assigned in the order of the nodes' configured priorities. So if all
 * nodes have the same failure, the preferred node still wins.
 */
/* Priorities 6 to 8: a local check other than the storage fails. */
#define DEGRADED_PRIORITY_LOCAL_FAULT 6
/* Priorities 3 to 5: the storage is unreachable from this node. */
#define DEGRADED_PRIORITY_STORAGE         3
#define DEGRADED_PRIORITY_REGISTRY_FAILED 2 /* Lowest priority: a registry failed on this node. */
#define DEGRADED_PRIORITY_STEPS           ((size_t)3)

/*
 * Retry interval for a registry that has failed on all nodes. It is retried because an operator may
 * be repairing it.
 */
#define REGISTRY_RETRY_INTERVAL_NS (30 * NS_PER_S)

static uint8_t compute_degraded_priority(uint8_t base_priority, size_t higher_priority_count)
{
    const size_t step = higher_priority_count < DEGRADED_PRIORITY_STEPS
                            ? DEGRADED_PRIORITY_STEPS - 1 - higher_priority_count
                            : 0;

    return (uint8_t)(base_priority + step);
}

static bool is_registry_running(const struct role_registry *registry)
{
    return registry->state == REGISTRY_STARTING || registry->state == REGISTRY_RUNNING;
}

/*
 * Whether a probe's result counts. A registry's probe counts only after its start_timeout, and not
 * while the registry is stopping.
 */
static bool is_probe_result_relevant(const struct role_inputs *inputs,
                                     const struct role_required_probe *requirement,
                                     struct monotime now)
{
    if (requirement->health == PROBE_HEALTH_UNKNOWN ||
        requirement->health == PROBE_HEALTH_NOT_APPLICABLE)
        return false;
    if (requirement->registry_index == ROLE_NO_REGISTRY)
        return true;
    const struct role_registry *registry = &inputs->registries[requirement->registry_index];
    return registry->is_state_known && is_registry_running(registry) &&
           monotime_is_deadline_reached(
               monotime_add(registry->started_at, registry->start_timeout_ns), now);
}

/*
 * Whether this node must wait for an advert or heartbeat from a peer before it joins the election.
 * This is needed only if the router's interface was guessed: on a wrong interface, the Active
 * node's adverts would be missed.
 */
static bool is_waiting_for_peers(const struct role_inputs *inputs)
{
    bool peer_seen = inputs->receives_adverts || inputs->peer_count == 0;

    for (size_t i = 0; i < inputs->peer_count; i++)
        peer_seen |= inputs->peers[i].is_reachable;
    return inputs->is_interface_guessed && !peer_seen;
}

static bool is_waiting_for_first_results(const struct role_inputs *inputs)
{
    if (is_waiting_for_peers(inputs))
        return true;
    for (size_t i = 0; i < inputs->required_probe_count; i++)
        if (inputs->required_probes[i].health == PROBE_HEALTH_UNKNOWN &&
            inputs->required_probes[i].registry_index == ROLE_NO_REGISTRY)
            return true;
    for (size_t i = 0; i < inputs->registry_count; i++)
        if (!inputs->registries[i].is_state_known)
            return true;
    return false;
}

/*
 * Whether this node stays out of the election until the first probe results and registry states
 * arrive. A virtual router that is already Active does not wait.
 */
static bool is_in_startup_wait(const struct role_inputs *inputs, struct role_history *memory,
                               struct monotime now)
{
    const struct monotime wait_end =
        monotime_add(inputs->probing_since, inputs->policy.startup_wait_ns);

    if (inputs->state == VRRP_ACTIVE || !is_waiting_for_first_results(inputs) ||
        monotime_is_deadline_reached(wait_end, now))
        memory->is_startup_wait_over = true;
    return !memory->is_startup_wait_over;
}

static void degrade_priority(struct role_verdict *verdict, enum role_cause cause, uint8_t priority,
                             size_t cause_index)
{
    if (verdict->cause != ROLE_CAUSE_HEALTHY && verdict->priority <= priority)
        return; /* Only the worst cause is reported. */
    verdict->cause = cause;
    verdict->priority = priority;
    verdict->cause_index = (int)cause_index;
}

static void record_failure(const struct role_inputs *inputs, struct role_history *memory,
                           size_t registry, struct role_verdict *verdict, struct monotime now)
{
    verdict->failed_registry_mask |= UINT32_C(1) << registry;
    memory->failed_until = monotime_add(now, inputs->policy.failure_lifetime_ns);
    memory->failed_registry = inputs->registries[registry].recovery;
    memory->is_dependency_failure = false;
}

/*
 * Handles a failure of a registry's storage or upstream. After a grace period the failure is
 * recorded. That lowers this node's priority, so that another node can try.
 */
static void evaluate_dependency_failure(const struct role_inputs *inputs,
                                        struct role_history *memory,
                                        const struct role_required_probe *requirement,
                                        struct role_verdict *verdict, struct monotime now)
{
    const struct monotime due_at =
        monotime_add(requirement->cluster_state.failing_since, DEPENDENCY_FAILURE_GRACE_NS);

    if (!monotime_is_deadline_reached(due_at, now)) {
        verdict->next_check_at = monotime_min(verdict->next_check_at, due_at);
        return;
    }
    record_failure(inputs, memory, (size_t)requirement->registry_index, verdict, now);
    memory->is_dependency_failure = true;
}

/*
 * Handles a failing registry probe. The registry is restarted once; if the probe still fails, the
 * failure is recorded and causes a failover.
 */
static void evaluate_registry_probe(const struct role_inputs *inputs, struct role_history *memory,
                                    size_t registry, struct role_verdict *verdict,
                                    struct monotime now)
{
    struct monotime *restarted_at = &inputs->registries[registry].recovery->restarted_at;

    if (restarted_at->ns == 0 ||
        monotime_is_deadline_reached(
            monotime_add(*restarted_at, inputs->policy.failure_lifetime_ns), now)) {
        *restarted_at = now;
        verdict->restart_registry_mask |= UINT32_C(1) << registry;
        return;
    }
    if (monotime_since(*restarted_at, inputs->registries[registry].started_at) < 0)
        return; /* The probe result still refers to the process from before the restart. */
    record_failure(inputs, memory, registry, verdict, now);
}

static void evaluate_required_probes(const struct role_inputs *inputs, struct role_history *memory,
                                     struct role_verdict *verdict, struct monotime now)
{
    const bool is_storage_unsettled =
        role_storage_is_unstable(inputs, memory, now, &verdict->next_check_at);

    for (size_t i = 0; i < inputs->required_probe_count; i++) {
        const struct role_required_probe *requirement = &inputs->required_probes[i];
        const bool is_registry = requirement->registry_index != ROLE_NO_REGISTRY;

        if (!is_probe_result_relevant(inputs, requirement, now) ||
            !role_storage_is_local_fault(requirement, is_storage_unsettled))
            continue;
        if (is_registry && is_caused_by_dependency(requirement))
            evaluate_dependency_failure(inputs, memory, requirement, verdict, now);
        else if (is_registry)
            evaluate_registry_probe(inputs, memory, (size_t)requirement->registry_index, verdict,
                                    now);
        else if (requirement->is_storage_probe)
            degrade_priority(
                verdict, ROLE_CAUSE_LOCAL_STORAGE_DOWN,
                compute_degraded_priority(DEGRADED_PRIORITY_STORAGE, inputs->higher_priority_count),
                i);
        else
            degrade_priority(verdict, ROLE_CAUSE_REQUIRED_PROBE_DOWN,
                             compute_degraded_priority(DEGRADED_PRIORITY_LOCAL_FAULT,
                                                       inputs->higher_priority_count),
                             i);
    }
}

/* Whether the registry has failed on all other nodes too, so that a failover would not help. */
static bool has_failed_everywhere(const struct role_inputs *inputs, size_t registry)
{
    size_t peer_count;

    return count_failover_candidates(inputs, registry, &peer_count) == 0 && peer_count > 0;
}

/*
 * Handles a registry that has reached regha-launcher's restart limit. When the recorded failure
 * expires, the registry is started again and gets its full start timeout.
 */
static void evaluate_failed_registry(const struct role_inputs *inputs, struct role_history *memory,
                                     size_t i, struct role_verdict *verdict, struct monotime now)
{
    const struct role_registry *registry = &inputs->registries[i];
    const struct monotime retried_at = registry->recovery->retried_at;

    if (retried_at.ns != 0 &&
        !monotime_is_deadline_reached(monotime_add(retried_at, registry->start_timeout_ns), now))
        return;
    size_t peer_count;
    const bool is_retry_due =
        inputs->state == VRRP_ACTIVE && memory->failed_until.ns != 0 &&
        (count_failover_candidates(inputs, i, &peer_count) == 0 ||
         (memory->is_dependency_failure && memory->stays_active)) &&
        (retried_at.ns == 0 ||
         monotime_is_deadline_reached(monotime_add(retried_at, REGISTRY_RETRY_INTERVAL_NS), now));

    if (memory->has_failure_expired || is_retry_due) {
        verdict->retry_registry_mask |= UINT32_C(1) << i;
        registry->recovery->retried_at = now;
    } else if (memory->failed_until.ns == 0) {
        record_failure(inputs, memory, i, verdict, now);
        memory->is_dependency_failure = registry->is_pull_through_cache;
    }
}

static void evaluate_registries(const struct role_inputs *inputs, struct role_history *memory,
                                struct role_verdict *verdict, struct monotime now)
{
    for (size_t i = 0; i < inputs->registry_count; i++) {
        const struct role_registry *registry = &inputs->registries[i];

        if (registry->is_healthy)
            verdict->recovered_registry_mask |= UINT32_C(1) << i;
        /*
         * An unavailable regha-launcher does not degrade the Active node while its registry still
         * runs.
         */
        if (!registry->is_state_known &&
            (inputs->state != VRRP_ACTIVE || registry->is_down_without_launcher))
            degrade_priority(verdict, ROLE_CAUSE_LAUNCHER_UNAVAILABLE,
                             compute_degraded_priority(DEGRADED_PRIORITY_LOCAL_FAULT,
                                                       inputs->higher_priority_count),
                             i);
        if (registry->is_state_known && registry->is_config_unreadable &&
            !is_registry_running(registry))
            degrade_priority(verdict, ROLE_CAUSE_CONFIG_UNREADABLE,
                             DEGRADED_PRIORITY_REGISTRY_FAILED, i);
        if (registry->is_state_known && registry->state == REGISTRY_FAILED)
            evaluate_failed_registry(inputs, memory, i, verdict, now);
    }
}

/*
 * Lowers this node's priority after a registry failure. An Active node keeps its priority and the
 * VIPs if a failover would not help.
 */
static void apply_recorded_failure(const struct role_inputs *inputs, struct role_history *memory,
                                   struct role_verdict *verdict)
{
    const size_t registry = find_failed_registry(inputs, memory);

    /* The registry no longer belongs to this virtual router, or has recovered. */
    if (registry == inputs->registry_count || inputs->registries[registry].is_healthy)
        memory->failed_until = (struct monotime){0};
    if (memory->failed_until.ns == 0)
        return;
    verdict->next_check_at = monotime_min(verdict->next_check_at, memory->failed_until);
    const bool stays_active =
        memory->is_dependency_failure && decide_stay_active(inputs, memory, registry);
    if (!stays_active &&
        (inputs->state != VRRP_ACTIVE || !has_failed_everywhere(inputs, registry))) {
        degrade_priority(verdict, ROLE_CAUSE_REGISTRY_FAILED, DEGRADED_PRIORITY_REGISTRY_FAILED,
                         registry);
    } else if (verdict->cause == ROLE_CAUSE_HEALTHY) {
        verdict->cause =
            stays_active ? ROLE_CAUSE_DEPENDENCY_FAILED : ROLE_CAUSE_FAILED_ON_ALL_NODES;
        verdict->cause_index = (int)registry;
    }
}

/*
 * Lowers this node's priority if the storage fails here but works on other nodes. An Active node
 * does so at most once within the time in policy.forget, because if the VIPs come back sooner, the
 * failover did not help.
 */
static void evaluate_local_storage_failure(const struct role_inputs *inputs,
                                           struct role_history *memory,
                                           struct role_verdict *verdict, struct monotime now)
{
    const int failed_probe_index =
        role_storage_find_local_failure(inputs, now, &verdict->next_check_at);
    const bool may_fail_over =
        memory->storage_failover_at.ns == 0 ||
        monotime_is_deadline_reached(
            monotime_add(memory->storage_failover_at, inputs->policy.failure_lifetime_ns), now);

    if (failed_probe_index < 0 || inputs->state != VRRP_ACTIVE)
        memory->is_storage_failover_pending = false;
    if (failed_probe_index < 0)
        return;
    if (inputs->state == VRRP_ACTIVE && !memory->is_storage_failover_pending && may_fail_over) {
        memory->is_storage_failover_pending = true;
        memory->storage_failover_at = now;
    }
    if (inputs->state != VRRP_ACTIVE || memory->is_storage_failover_pending)
        degrade_priority(
            verdict, ROLE_CAUSE_STORAGE_UNREACHABLE,
            compute_degraded_priority(DEGRADED_PRIORITY_STORAGE, inputs->higher_priority_count),
            (size_t)failed_probe_index);
}

/*
 * Whether this node must give up the VIPs because all other nodes are unreachable
 * (policy.on_isolated). An unreachable gateway indicates that the fault is local.
 */
static bool is_isolated(const struct role_inputs *inputs)
{
    if (!inputs->are_all_peers_lost)
        return false;
    switch (inputs->policy.on_isolated) {
    case ROLE_ISOLATED_KEEP_VIPS_IF_GATEWAY_UP:
        return inputs->gateway_health == PROBE_HEALTH_DOWN;
    case ROLE_ISOLATED_RELEASE_VIPS:
        return true;
    case ROLE_ISOLATED_KEEP_VIPS:
        return false;
    }
    return false;
}

/*
 * Whether the interface that regha guessed for the virtual router is wrong: a peer reports that it
 * is Active, but its adverts do not arrive on this interface. Becoming Active would then cause a
 * split brain.
 */
static bool is_on_wrong_network(const struct role_inputs *inputs)
{
    bool is_any_peer_active = false;

    for (size_t i = 0; i < inputs->peer_count; i++)
        is_any_peer_active |= inputs->peers[i].is_active;
    return inputs->is_interface_guessed && !inputs->receives_adverts && is_any_peer_active &&
           inputs->state != VRRP_ACTIVE;
}

static void withdraw_from_election(struct role_verdict *verdict, enum role_cause cause)
{
    verdict->may_become_active = false;
    verdict->cause = cause;
    verdict->cause_index = -1;
}

static struct role_verdict evaluate_health(const struct role_inputs *inputs,
                                           struct role_history *memory, struct monotime now)
{
    struct role_verdict verdict = {
        .may_become_active = true,
        .priority = inputs->priority,
        .cause = ROLE_CAUSE_HEALTHY,
        .cause_index = -1,
        .next_check_at = MONOTIME_NEVER,
    };

    expire_recorded_failure(inputs, memory, &verdict, now);
    evaluate_required_probes(inputs, memory, &verdict, now);
    evaluate_registries(inputs, memory, &verdict, now);
    apply_recorded_failure(inputs, memory, &verdict);
    evaluate_local_storage_failure(inputs, memory, &verdict, now);
    role_storage_evaluate(inputs, memory, now, &verdict.next_check_at);
    if (is_isolated(inputs))
        withdraw_from_election(&verdict, ROLE_CAUSE_ISOLATED);
    if (inputs->interface_missing || is_on_wrong_network(inputs))
        withdraw_from_election(&verdict, ROLE_CAUSE_WRONG_NETWORK);
    return verdict;
}

/*
 * Whether another node could take over and run the registry, that is, no operator has stopped the
 * registry there.
 *
 * Only reachable nodes and the Active node are considered. If no node is reachable, the unreachable
 * ones are considered instead, because they may still run the registry while their reghad is down.
 */
static bool may_registry_run_elsewhere(const struct role_inputs *inputs, size_t registry)
{
    bool any_reachable = false, any_may_run = false;

    for (size_t i = 0; i < inputs->peer_count; i++) {
        const struct role_peer *peer = &inputs->peers[i];
        const bool may_run = !(peer->stopped_registry_mask & UINT32_C(1) << registry);

        if (peer->is_out_of_service)
            continue;
        if ((peer->is_reachable || peer->is_active) && may_run)
            return true;
        any_reachable |= peer->is_reachable;
        any_may_run |= may_run;
    }
    return any_may_run && !any_reachable;
}

/*
 * Lowers this node's priority if an operator has stopped a registry here, so that a node that runs
 * it takes over. Nothing changes if it is stopped on all nodes, because other registries may use
 * the same VIP.
 */
static void apply_operator_stop(const struct role_inputs *inputs, struct role_verdict *verdict)
{
    for (size_t i = 0; i < inputs->registry_count; i++)
        if (inputs->registries[i].is_stopped_by_operator && verdict->may_become_active &&
            may_registry_run_elsewhere(inputs, i))
            degrade_priority(verdict, ROLE_CAUSE_REGISTRY_STOPPED,
                             DEGRADED_PRIORITY_REGISTRY_FAILED, i);
}

/*
 * Applies operator overrides and handovers. They take precedence over health checks and apply even
 * while the node is paused.
 */
static void apply_overrides(const struct role_inputs *inputs, struct role_verdict *verdict)
{
    /* A drained node may become Active again only to revert a failed handover. */
    const bool is_out_of_service =
        inputs->mode != ROLE_MODE_READY && inputs->handover != ROLE_HANDOVER_REVERTING;
    const bool is_taking_over =
        inputs->handover == ROLE_HANDOVER_INCOMING || inputs->handover == ROLE_HANDOVER_REVERTING;

    apply_operator_stop(inputs, verdict);
    if (inputs->handover == ROLE_HANDOVER_OUTGOING && inputs->state == VRRP_ACTIVE) {
        withdraw_from_election(verdict, ROLE_CAUSE_HANDING_OVER);
        verdict->should_hand_over = true;
    }
    /*
     * An operator forced the virtual router onto this node, so advertise the full priority even if
     * probes fail. verdict->cause still reports the failure.
     */
    if (inputs->is_forced_active && verdict->may_become_active)
        verdict->priority = inputs->priority;
    verdict->is_successor = is_taking_over && verdict->may_become_active &&
                            (verdict->cause == ROLE_CAUSE_HEALTHY || inputs->is_forced_active);
    if (inputs->handover == ROLE_HANDOVER_BETWEEN_OTHER_NODES && inputs->state != VRRP_ACTIVE &&
        verdict->may_become_active) {
        degrade_priority(
            verdict, ROLE_CAUSE_OTHER_NODES_HANDOVER,
            compute_degraded_priority(DEGRADED_PRIORITY_LOCAL_FAULT, inputs->higher_priority_count),
            0);
        verdict->cause_index =
            verdict->cause == ROLE_CAUSE_OTHER_NODES_HANDOVER ? -1 : verdict->cause_index;
    }
    if (is_out_of_service && (inputs->state != VRRP_ACTIVE || inputs->is_mode_forced))
        withdraw_from_election(verdict, inputs->mode == ROLE_MODE_DRAINED ? ROLE_CAUSE_DRAINED
                                                                          : ROLE_CAUSE_MAINTENANCE);
}

/* Returns when the next start timeout of a running registry expires. */
static struct monotime next_registry_start_deadline(const struct role_inputs *inputs,
                                                    struct monotime now)
{
    struct monotime earliest_deadline = MONOTIME_NEVER;

    for (size_t i = 0; i < inputs->registry_count; i++) {
        const struct role_registry *registry = &inputs->registries[i];
        const struct monotime deadline =
            monotime_add(registry->started_at, registry->start_timeout_ns);
        if (is_registry_running(registry) && !monotime_is_deadline_reached(deadline, now))
            earliest_deadline = monotime_min(earliest_deadline, deadline);
    }
    return earliest_deadline;
}

/*
 * Returns the decision while an operator has paused automatic decisions on this node. The last
 * decision is kept, and no registry is restarted.
 *
 * After a restart of reghad there is no last decision. Health is then evaluated until the node is
 * healthy, and that result is kept. Otherwise a probe that is down in the first seconds would lower
 * the priority for the whole pause.
 */
static struct role_verdict evaluate_paused(const struct role_inputs *inputs,
                                           const struct role_history *memory, struct monotime now)
{
    struct role_recovery_attempts saved_recoveries[ROLE_REGISTRIES_MAX] = {{.retried_at = {0}}};
    struct role_history scratch_memory = *memory;
    struct role_verdict verdict = memory->last_verdict;

    for (size_t i = 0; i < inputs->registry_count; i++)
        saved_recoveries[i] = *inputs->registries[i].recovery;
    if (memory->has_last_verdict)
        verdict.next_check_at = MONOTIME_NEVER;
    else
        verdict = evaluate_health(inputs, &scratch_memory, now);
    for (size_t i = 0; i < inputs->registry_count; i++)
        *inputs->registries[i].recovery = saved_recoveries[i];
    verdict.restart_registry_mask = verdict.retry_registry_mask = verdict.failed_registry_mask = 0;
    return verdict;
}

static struct role_verdict make_startup_verdict(const struct role_inputs *inputs)
{
    return (struct role_verdict){
        .priority = inputs->priority,
        .cause = ROLE_CAUSE_STARTING,
        .cause_index = -1,
        .next_check_at = monotime_add(inputs->probing_since, inputs->policy.startup_wait_ns),
    };
}

struct role_verdict role_evaluate(const struct role_inputs *inputs, struct role_history *memory,
                                  struct monotime now)
{
    struct role_verdict verdict;

    if (inputs->is_witness || inputs->vrid_in_use)
        return (struct role_verdict){.priority = VRRP_PRIORITY_WITHOUT_REGHAD,
                                     .cause = inputs->is_witness ? ROLE_CAUSE_WITNESS
                                                                 : ROLE_CAUSE_VRID_IN_USE,
                                     .cause_index = -1,
                                     .next_check_at = MONOTIME_NEVER};
    if (is_in_startup_wait(inputs, memory, now))
        return make_startup_verdict(inputs);
    verdict = inputs->is_paused ? evaluate_paused(inputs, memory, now)
                                : evaluate_health(inputs, memory, now);
    memory->last_verdict = verdict;
    memory->has_last_verdict |= !inputs->is_paused || verdict.cause == ROLE_CAUSE_HEALTHY;
    apply_overrides(inputs, &verdict);
    verdict.is_readonly = memory->is_readonly;
    verdict.is_stopped_for_storage = memory->is_stopped_for_storage;
    verdict.should_run_registries =
        (inputs->state == VRRP_ACTIVE || verdict.is_successor) && !memory->is_stopped_for_storage;
    verdict.next_check_at =
        monotime_min(verdict.next_check_at, next_registry_start_deadline(inputs, now));
    return verdict;
}

void role_clear_registry_failure(struct role_history *memory,
                                 struct role_recovery_attempts *registry, struct monotime now)
{
    *registry = (struct role_recovery_attempts){.retried_at = now};
    if (memory->failed_registry == registry)
        memory->failed_until = (struct monotime){0};
}

void role_remove_registry(struct role_history *memory,
                          const struct role_recovery_attempts *registry)
{
    if (memory->failed_registry != registry)
        return;
    memory->failed_registry = NULL;
    memory->failed_until = (struct monotime){0};
}

const char *role_cause_text(enum role_cause cause)
{
    static const char *const texts[ROLE_CAUSE_COUNT] = {
        [ROLE_CAUSE_HEALTHY] = "all is well",
        [ROLE_CAUSE_WITNESS] = "a witness holds nothing",
        [ROLE_CAUSE_VRID_IN_USE] = "a keepalived on this machine holds its VRID",
        [ROLE_CAUSE_STARTING] = "waits for the first results",
        [ROLE_CAUSE_REQUIRED_PROBE_DOWN] = "a required probe is down",
        [ROLE_CAUSE_LOCAL_STORAGE_DOWN] = "the storage is down here",
        [ROLE_CAUSE_STORAGE_UNREACHABLE] = "the storage is out of reach from here only",
        [ROLE_CAUSE_REGISTRY_FAILED] = "the registry failed here",
        [ROLE_CAUSE_FAILED_ON_ALL_NODES] = "the registry failed on every node",
        [ROLE_CAUSE_LAUNCHER_UNAVAILABLE] = "the launcher is away",
        [ROLE_CAUSE_CONFIG_UNREADABLE] = "the registry's configuration cannot be read",
        [ROLE_CAUSE_REGISTRY_STOPPED] = "the registry was told to stop here",
        [ROLE_CAUSE_ISOLATED] = "no other node is heard",
        [ROLE_CAUSE_WRONG_NETWORK] = "the network of its addresses is not on this host (yet)",
        [ROLE_CAUSE_DRAINED] = "drained",
        [ROLE_CAUSE_MAINTENANCE] = "in maintenance",
        [ROLE_CAUSE_HANDING_OVER] = "hands over to another node",
        [ROLE_CAUSE_OTHER_NODES_HANDOVER] = "other nodes hand over to each other",
        [ROLE_CAUSE_DEPENDENCY_FAILED] =
            "the registry's storage fails, and no other node would serve",
    };
    return texts[cause];
}
