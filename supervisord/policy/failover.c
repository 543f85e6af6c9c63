/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/failover.h"

#include "supervisord/policy/failover_decision.h"
#include "supervisord/policy/storage_policy.h"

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
#define FAILURE_RENEWALS_PER_LIFETIME 4

/*
 * Whether a required probe fails because of the registry's storage or upstream, and not because of
 * the registry itself. A read that hangs although the storage is known to be readable is the
 * registry's fault.
 */
static bool is_caused_by_storage_or_upstream(const struct required_probe_status *required)
{
    return required->failure_origin == PROBE_FAILURE_ORIGIN_STORAGE_ERROR ||
           (required->failure_origin == PROBE_FAILURE_ORIGIN_STORAGE_TIMEOUT &&
            !required->reads_storage);
}

static bool has_registry_failed_elsewhere(const struct failover_inputs *inputs, size_t registry)
{
    for (size_t i = 0; i < inputs->peer_count; i++)
        if (inputs->peers[i].is_reachable &&
            inputs->peers[i].failed_registry_mask & UINT32_C(1) << registry)
            return true;
    return false;
}

static bool is_registry_failing(const struct failover_inputs *inputs, size_t registry)
{
    for (size_t i = 0; i < inputs->required_probe_count; i++)
        if (inputs->required_probes[i].registry_index == (int)registry &&
            inputs->required_probes[i].health == PROBE_HEALTH_DOWN)
            return true;
    return false;
}

static bool is_other_registry_working(const struct failover_inputs *inputs, size_t registry)
{
    for (size_t i = 0; i < inputs->registry_count; i++)
        if (i != registry && inputs->registries[i].is_state_known &&
            inputs->registries[i].state == REGISTRY_RUNNING && !is_registry_failing(inputs, i))
            return true;
    return false;
}

/* Whether this node keeps the VIPs although the registry fails. Stores the result in `history`. */
static bool decide_whether_to_stay_active(const struct failover_inputs *inputs,
                                          struct failover_history *history, size_t registry)
{
    if (inputs->state != VRRP_ACTIVE) {
        history->has_failed_on_other_node = history->stays_active = false;
        return false;
    }
    history->has_failed_on_other_node |= has_registry_failed_elsewhere(inputs, registry);
    history->stays_active =
        history->has_failed_on_other_node || is_other_registry_working(inputs, registry);
    return history->stays_active;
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

static enum active_registry_health get_health_on_active_node(const struct failover_inputs *inputs,
                                                             size_t registry)
{
    const uint32_t registry_bit = UINT32_C(1) << registry;

    for (size_t i = 0; i < inputs->peer_count; i++) {
        const struct failover_peer_status *peer = &inputs->peers[i];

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
 * Returns the index of the registry whose failure `history` records, or registry_count if that
 * registry no longer belongs to this virtual router.
 */
static size_t find_failed_registry(const struct failover_inputs *inputs,
                                   const struct failover_history *history)
{
    size_t registry = 0;

    while (registry < inputs->registry_count &&
           inputs->registries[registry].recovery_attempts != history->failed_registry)
        registry++;
    return registry;
}

/*
 * Clears the recorded registry failure once it has expired. If the storage or upstream caused it,
 * the record is kept while the registry fails on the Active node, and cleared as soon as the
 * registry works there.
 */
static void expire_recorded_failure(const struct failover_inputs *inputs,
                                    struct failover_history *history,
                                    struct failover_decision *verdict, struct monotime now)
{
    const int64_t failure_lifetime_ns = inputs->policy.failure_expiry_ns;
    const size_t registry = find_failed_registry(inputs, history);
    enum active_registry_health health_on_active = ACTIVE_REGISTRY_UNKNOWN;

    history->has_failure_expired = false;
    if (history->registry_failure_expires_at.ns == 0)
        return;
    if (history->is_dependency_failure && registry < inputs->registry_count)
        health_on_active = get_health_on_active_node(inputs, registry);
    if (health_on_active == ACTIVE_REGISTRY_FAILING) {
        history->registry_failure_expires_at = monotime_add(now, failure_lifetime_ns);
        /* Keep reporting the failure, so that the next node to become Active sees it. */
        verdict->failed_registry_mask |= UINT32_C(1) << registry;
        verdict->next_check_at =
            monotime_min(verdict->next_check_at,
                         monotime_add(now, failure_lifetime_ns / FAILURE_RENEWALS_PER_LIFETIME));
        return;
    }
    if (health_on_active != ACTIVE_REGISTRY_WORKING &&
        !monotime_is_deadline_reached(history->registry_failure_expires_at, now))
        return;
    history->has_failure_expired = true;
    history->registry_failure_expires_at = (struct monotime){0};
    if (health_on_active == ACTIVE_REGISTRY_WORKING)
        verdict->recovered_registry_mask |= UINT32_C(1) << registry;
}

/*
 * Counts the nodes that could take over and on which the registry has not failed recently.
 * `ret_peer_count` receives the number of all nodes that could take over.
 */
static size_t count_failover_candidates(const struct failover_inputs *inputs, size_t registry,
                                        size_t *ret_peer_count)
{
    size_t candidate_count = 0;

    *ret_peer_count = 0;
    for (size_t i = 0; i < inputs->peer_count; i++) {
        const struct failover_peer_status *peer = &inputs->peers[i];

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
#define DEGRADED_PRIORITY_NO_STORAGE      3
#define DEGRADED_PRIORITY_REGISTRY_FAILED 2 /* Lowest priority: a registry failed on this node. */
#define PRIORITIES_PER_FAILURE_KIND       ((size_t)3)

/*
 * Retry interval for a registry that has failed on all nodes. It is retried because an operator may
 * be repairing it.
 */
#define REGISTRY_RETRY_INTERVAL_NS (30 * NS_PER_S)

#define OUTDATED_POLL_INTERVAL_NS (50 * NS_PER_MS)

static uint8_t compute_degraded_priority(uint8_t base_priority, size_t higher_priority_count)
{
    const size_t step = higher_priority_count < PRIORITIES_PER_FAILURE_KIND
                            ? PRIORITIES_PER_FAILURE_KIND - 1 - higher_priority_count
                            : 0;

    return (uint8_t)(base_priority + step);
}

static bool is_registry_running(const struct failover_registry_status *registry)
{
    return registry->state == REGISTRY_STARTING || registry->state == REGISTRY_RUNNING;
}

/*
 * Whether a probe's result counts. A registry's probe counts only after its start_timeout, and not
 * while the registry is stopping.
 */
static bool is_probe_result_relevant(const struct failover_inputs *inputs,
                                     const struct required_probe_status *required,
                                     struct monotime now)
{
    if (required->health == PROBE_HEALTH_UNKNOWN || required->health == PROBE_HEALTH_NOT_APPLICABLE)
        return false;
    if (required->registry_index == FAILOVER_NO_REGISTRY)
        return true;
    const struct failover_registry_status *registry = &inputs->registries[required->registry_index];
    return registry->is_state_known && is_registry_running(registry) &&
           monotime_is_deadline_reached(
               monotime_add(registry->started_at, registry->start_timeout_ns), now);
}

/*
 * Whether this node must wait for an advert or heartbeat from a peer before it joins the election.
 * This is needed only if the router's interface was guessed: on a wrong interface, the Active
 * node's adverts would be missed.
 */
static bool is_waiting_for_peers(const struct failover_inputs *inputs)
{
    bool peer_seen = inputs->receives_adverts || inputs->peer_count == 0;

    for (size_t i = 0; i < inputs->peer_count; i++)
        peer_seen |= inputs->peers[i].is_reachable;
    return inputs->is_interface_guessed && !peer_seen;
}

static bool is_awaiting_first_probe_results(const struct failover_inputs *inputs)
{
    if (is_waiting_for_peers(inputs))
        return true;
    for (size_t i = 0; i < inputs->required_probe_count; i++)
        if (inputs->required_probes[i].health == PROBE_HEALTH_UNKNOWN &&
            inputs->required_probes[i].registry_index == FAILOVER_NO_REGISTRY)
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
static bool is_in_startup_wait(const struct failover_inputs *inputs,
                               struct failover_history *history, struct monotime now)
{
    const struct monotime wait_ends_at =
        monotime_add(inputs->probes_started_at, inputs->policy.startup_wait_ns);

    if (inputs->state == VRRP_ACTIVE || (inputs->outdated_action != OUTDATED_WAIT &&
                                         (!is_awaiting_first_probe_results(inputs) ||
                                          monotime_is_deadline_reached(wait_ends_at, now))))
        history->is_startup_wait_over = true;
    return !history->is_startup_wait_over;
}

static void degrade_priority(struct failover_decision *verdict, enum failover_reason cause,
                             uint8_t priority, size_t cause_index)
{
    if (verdict->cause != FAILOVER_REASON_HEALTHY && verdict->priority <= priority)
        return; /* Only the worst cause is reported. */
    verdict->cause = cause;
    verdict->priority = priority;
    verdict->cause_index = (int)cause_index;
}

static void record_registry_failure(const struct failover_inputs *inputs,
                                    struct failover_history *history, size_t registry,
                                    struct failover_decision *verdict, struct monotime now)
{
    verdict->failed_registry_mask |= UINT32_C(1) << registry;
    history->registry_failure_expires_at = monotime_add(now, inputs->policy.failure_expiry_ns);
    history->failed_registry = inputs->registries[registry].recovery_attempts;
    history->is_dependency_failure = false;
}

/*
 * Handles a failure of a registry's storage or upstream. After a grace period the failure is
 * recorded. That lowers this node's priority, so that another node can try.
 */
static void evaluate_dependency_failure(const struct failover_inputs *inputs,
                                        struct failover_history *history,
                                        const struct required_probe_status *required,
                                        struct failover_decision *verdict, struct monotime now)
{
    const struct monotime due_at =
        monotime_add(required->cluster_wide_state.failing_since, DEPENDENCY_FAILURE_GRACE_NS);

    if (!monotime_is_deadline_reached(due_at, now)) {
        verdict->next_check_at = monotime_min(verdict->next_check_at, due_at);
        return;
    }
    record_registry_failure(inputs, history, (size_t)required->registry_index, verdict, now);
    history->is_dependency_failure = true;
}

/*
 * Whether another node may serve faster than the local registry, whose probe times out. A node that
 * does not run the registry is worth a try only if the delay is not that of the common storage.
 */
static bool may_peer_serve_faster(const struct failover_inputs *inputs,
                                  const struct required_probe_status *required)
{
    const uint32_t registry_bit = UINT32_C(1) << required->registry_index;
    const bool waits_for_storage = required->failure_origin == PROBE_FAILURE_ORIGIN_STORAGE_TIMEOUT;

    for (size_t i = 0; i < inputs->peer_count; i++) {
        const struct failover_peer_status *peer = &inputs->peers[i];

        if (!peer->is_reachable || peer->is_out_of_service ||
            peer->timing_out_registry_mask & registry_bit)
            continue;
        if (peer->ready_registry_mask & registry_bit || !waits_for_storage)
            return true;
    }
    return false;
}

/*
 * Handles a registry that hangs or fails its probe with an error. It is restarted once; if the
 * probe still fails, the failure is recorded and causes a failover.
 */
static void evaluate_broken_registry(const struct failover_inputs *inputs,
                                     struct failover_history *history, size_t index,
                                     struct failover_decision *verdict, struct monotime now)
{
    const struct failover_registry_status *registry = &inputs->registries[index];
    struct monotime *restarted_at = &registry->recovery_attempts->restarted_at;
    const bool was_restarted = restarted_at->ns != 0 && monotime_since(*restarted_at, now) <
                                                            inputs->policy.failure_expiry_ns;

    if (registry->is_spawning || (was_restarted && registry->started_at.ns < restarted_at->ns))
        return; /* The probe result still refers to the previous process. */
    if (was_restarted) {
        record_registry_failure(inputs, history, index, verdict, now);
    } else if (registry->hang_verdict == HANG_VERDICT_HUNG && !registry->has_restart_turn) {
        verdict->awaiting_restart_mask |= UINT32_C(1) << index;
    } else {
        *restarted_at = now;
        verdict->restart_registry_mask |= UINT32_C(1) << index;
    }
}

/*
 * Handles a failing registry probe. Timeouts may come from a load that would follow the VIPs, so
 * they get the single failover of a failing dependency.
 */
static void evaluate_registry_probe(const struct failover_inputs *inputs,
                                    struct failover_history *history,
                                    const struct required_probe_status *required,
                                    struct failover_decision *verdict, struct monotime now)
{
    const size_t index = (size_t)required->registry_index;
    const enum hang_verdict hang_verdict = inputs->registries[index].hang_verdict;
    const bool is_timing_out = hang_verdict != HANG_VERDICT_NO_TIMEOUT;

    if (is_timing_out && may_peer_serve_faster(inputs, required))
        evaluate_dependency_failure(inputs, history, required, verdict, now);
    if (!is_timing_out || hang_verdict == HANG_VERDICT_HUNG)
        evaluate_broken_registry(inputs, history, index, verdict, now);
}

static void evaluate_required_probes(const struct failover_inputs *inputs,
                                     struct failover_history *history,
                                     struct failover_decision *verdict, struct monotime now)
{
    const bool is_storage_unstable =
        storage_policy_is_storage_unstable(inputs, history, now, &verdict->next_check_at);

    for (size_t i = 0; i < inputs->required_probe_count; i++) {
        const struct required_probe_status *required = &inputs->required_probes[i];
        const bool is_registry_probe = required->registry_index != FAILOVER_NO_REGISTRY;

        if (!is_probe_result_relevant(inputs, required, now) ||
            !storage_policy_is_local_fault(required, is_storage_unstable))
            continue;
        if (is_registry_probe && is_caused_by_storage_or_upstream(required))
            evaluate_dependency_failure(inputs, history, required, verdict, now);
        else if (is_registry_probe)
            evaluate_registry_probe(inputs, history, required, verdict, now);
        else if (required->is_storage_probe)
            degrade_priority(verdict, FAILOVER_REASON_LOCAL_STORAGE_DOWN,
                             compute_degraded_priority(DEGRADED_PRIORITY_NO_STORAGE,
                                                       inputs->higher_priority_node_count),
                             i);
        else
            degrade_priority(verdict, FAILOVER_REASON_REQUIRED_PROBE_DOWN,
                             compute_degraded_priority(DEGRADED_PRIORITY_LOCAL_FAULT,
                                                       inputs->higher_priority_node_count),
                             i);
    }
}

/* Whether the registry has failed on all other nodes too, so that a failover would not help. */
static bool has_registry_failed_on_all_peers(const struct failover_inputs *inputs, size_t registry)
{
    size_t peer_count;

    return count_failover_candidates(inputs, registry, &peer_count) == 0 && peer_count > 0;
}

/*
 * Handles a registry that has reached regha-launcher's restart limit. When the recorded failure
 * expires, the registry is started again and gets its full start timeout.
 */
static void evaluate_failed_registry(const struct failover_inputs *inputs,
                                     struct failover_history *history, size_t i,
                                     struct failover_decision *verdict, struct monotime now)
{
    const struct failover_registry_status *registry = &inputs->registries[i];
    const struct monotime retried_at = registry->recovery_attempts->retried_at;

    if (retried_at.ns != 0 &&
        !monotime_is_deadline_reached(monotime_add(retried_at, registry->start_timeout_ns), now))
        return;
    size_t peer_count;
    const bool is_retry_due =
        inputs->state == VRRP_ACTIVE && history->registry_failure_expires_at.ns != 0 &&
        (count_failover_candidates(inputs, i, &peer_count) == 0 ||
         (history->is_dependency_failure && history->stays_active)) &&
        (retried_at.ns == 0 ||
         monotime_is_deadline_reached(monotime_add(retried_at, REGISTRY_RETRY_INTERVAL_NS), now));

    if (history->has_failure_expired || is_retry_due) {
        verdict->retry_registry_mask |= UINT32_C(1) << i;
        registry->recovery_attempts->retried_at = now;
    } else if (history->registry_failure_expires_at.ns == 0) {
        record_registry_failure(inputs, history, i, verdict, now);
        history->is_dependency_failure = registry->is_pull_through_cache;
    }
}

static void evaluate_registries(const struct failover_inputs *inputs,
                                struct failover_history *history, struct failover_decision *verdict,
                                struct monotime now)
{
    for (size_t i = 0; i < inputs->registry_count; i++) {
        const struct failover_registry_status *registry = &inputs->registries[i];

        if (registry->is_healthy)
            verdict->recovered_registry_mask |= UINT32_C(1) << i;
        /*
         * An unavailable regha-launcher does not degrade the Active node while its registry still
         * runs.
         */
        if (!registry->is_state_known &&
            (inputs->state != VRRP_ACTIVE || registry->is_down_without_launcher))
            degrade_priority(verdict, FAILOVER_REASON_LAUNCHER_UNAVAILABLE,
                             compute_degraded_priority(DEGRADED_PRIORITY_LOCAL_FAULT,
                                                       inputs->higher_priority_node_count),
                             i);
        if (registry->is_state_known && registry->is_config_unreadable &&
            !is_registry_running(registry))
            degrade_priority(verdict, FAILOVER_REASON_CONFIG_UNREADABLE,
                             DEGRADED_PRIORITY_REGISTRY_FAILED, i);
        if (registry->lacks_filter)
            degrade_priority(verdict, FAILOVER_REASON_NO_FILTER, DEGRADED_PRIORITY_REGISTRY_FAILED,
                             i);
        if (registry->is_state_known && registry->state == REGISTRY_FAILED)
            evaluate_failed_registry(inputs, history, i, verdict, now);
    }
}

/*
 * Lowers this node's priority after a registry failure. An Active node keeps its priority and the
 * VIPs if a failover would not help.
 */
static void apply_recorded_failure(const struct failover_inputs *inputs,
                                   struct failover_history *history,
                                   struct failover_decision *verdict)
{
    const size_t registry = find_failed_registry(inputs, history);

    /* The registry no longer belongs to this virtual router, or has recovered. */
    if (registry == inputs->registry_count || inputs->registries[registry].is_healthy)
        history->registry_failure_expires_at = (struct monotime){0};
    if (history->registry_failure_expires_at.ns == 0)
        return;
    verdict->next_check_at =
        monotime_min(verdict->next_check_at, history->registry_failure_expires_at);
    const bool stays_active =
        history->is_dependency_failure && decide_whether_to_stay_active(inputs, history, registry);
    if (!stays_active &&
        (inputs->state != VRRP_ACTIVE || !has_registry_failed_on_all_peers(inputs, registry))) {
        degrade_priority(verdict, FAILOVER_REASON_REGISTRY_FAILED,
                         DEGRADED_PRIORITY_REGISTRY_FAILED, registry);
    } else if (verdict->cause == FAILOVER_REASON_HEALTHY) {
        verdict->cause =
            stays_active ? FAILOVER_REASON_DEPENDENCY_FAILED : FAILOVER_REASON_FAILED_ON_ALL_NODES;
        verdict->cause_index = (int)registry;
    }
}

/*
 * Lowers this node's priority if the storage fails here but works on other nodes. An Active node
 * does so at most once per policy.forget period: if the VIPs return to it sooner, the previous
 * failover did not help.
 */
static void evaluate_local_storage_failure(const struct failover_inputs *inputs,
                                           struct failover_history *history,
                                           struct failover_decision *verdict, struct monotime now)
{
    const int failed_probe_index =
        storage_policy_find_local_failure(inputs, now, &verdict->next_check_at);
    const bool may_fail_over =
        history->last_storage_failover_at.ns == 0 ||
        monotime_is_deadline_reached(
            monotime_add(history->last_storage_failover_at, inputs->policy.failure_expiry_ns), now);

    if (failed_probe_index < 0 || inputs->state != VRRP_ACTIVE)
        history->is_storage_failover_pending = false;
    if (failed_probe_index < 0)
        return;
    if (inputs->state == VRRP_ACTIVE && !history->is_storage_failover_pending && may_fail_over) {
        history->is_storage_failover_pending = true;
        history->last_storage_failover_at = now;
    }
    if (inputs->state != VRRP_ACTIVE || history->is_storage_failover_pending)
        degrade_priority(verdict, FAILOVER_REASON_STORAGE_UNREACHABLE,
                         compute_degraded_priority(DEGRADED_PRIORITY_NO_STORAGE,
                                                   inputs->higher_priority_node_count),
                         (size_t)failed_probe_index);
}

/*
 * Whether this node must give up the VIPs because all other nodes are unreachable
 * (policy.on_isolated). An unreachable gateway indicates that the fault is local.
 */
static bool is_isolated(const struct failover_inputs *inputs)
{
    if (!inputs->are_all_peers_lost)
        return false;
    switch (inputs->policy.on_isolated) {
    case ON_ISOLATION_KEEP_VIPS_IF_GATEWAY_UP:
        return inputs->gateway_health == PROBE_HEALTH_DOWN;
    case ON_ISOLATION_RELEASE_VIPS:
        return true;
    case ON_ISOLATION_KEEP_VIPS:
        return false;
    }
    return false;
}

/*
 * Whether the interface that regha guessed for the virtual router is wrong: a peer reports that it
 * is Active, but its adverts do not arrive on this interface. Becoming Active would then cause a
 * split brain.
 */
static bool is_on_wrong_network(const struct failover_inputs *inputs)
{
    bool is_any_peer_active = false;

    for (size_t i = 0; i < inputs->peer_count; i++)
        is_any_peer_active |= inputs->peers[i].is_active;
    return inputs->is_interface_guessed && !inputs->receives_adverts && is_any_peer_active &&
           inputs->state != VRRP_ACTIVE;
}

static void withdraw_from_election(struct failover_decision *verdict, enum failover_reason cause)
{
    verdict->may_become_active = false;
    verdict->cause = cause;
    verdict->cause_index = -1;
}

static struct failover_decision evaluate_health(const struct failover_inputs *inputs,
                                                struct failover_history *history,
                                                struct monotime now)
{
    struct failover_decision verdict = {
        .may_become_active = true,
        .priority = inputs->priority,
        .cause = FAILOVER_REASON_HEALTHY,
        .cause_index = -1,
        .next_check_at = MONOTIME_NEVER,
    };

    expire_recorded_failure(inputs, history, &verdict, now);
    evaluate_required_probes(inputs, history, &verdict, now);
    evaluate_registries(inputs, history, &verdict, now);
    apply_recorded_failure(inputs, history, &verdict);
    evaluate_local_storage_failure(inputs, history, &verdict, now);
    storage_policy_evaluate(inputs, history, now, &verdict.next_check_at);
    if (is_isolated(inputs))
        withdraw_from_election(&verdict, FAILOVER_REASON_ISOLATED);
    if (inputs->interface_missing || is_on_wrong_network(inputs))
        withdraw_from_election(&verdict, FAILOVER_REASON_WRONG_NETWORK);
    return verdict;
}

/*
 * Whether another node could take over and run the registry, that is, no operator has stopped the
 * registry there.
 *
 * Only reachable nodes and the Active node are considered. If no node is reachable, the unreachable
 * ones are considered instead, because they may still run the registry while their reghad is down.
 */
static bool may_registry_run_elsewhere(const struct failover_inputs *inputs, size_t registry)
{
    bool is_any_reachable = false, may_any_peer_run = false;

    for (size_t i = 0; i < inputs->peer_count; i++) {
        const struct failover_peer_status *peer = &inputs->peers[i];
        const bool may_run = !(peer->stopped_registry_mask & UINT32_C(1) << registry);

        if (peer->is_out_of_service)
            continue;
        if ((peer->is_reachable || peer->is_active) && may_run)
            return true;
        is_any_reachable |= peer->is_reachable;
        may_any_peer_run |= may_run;
    }
    return may_any_peer_run && !is_any_reachable;
}

/*
 * Lowers this node's priority if an operator has stopped a registry here, so that a node that runs
 * it takes over. Nothing changes if it is stopped on all nodes, because other registries may use
 * the same VIP.
 */
static void apply_operator_stop(const struct failover_inputs *inputs,
                                struct failover_decision *verdict)
{
    for (size_t i = 0; i < inputs->registry_count; i++)
        if (inputs->registries[i].is_stopped_by_operator && verdict->may_become_active &&
            may_registry_run_elsewhere(inputs, i))
            degrade_priority(verdict, FAILOVER_REASON_REGISTRY_STOPPED,
                             DEGRADED_PRIORITY_REGISTRY_FAILED, i);
}

/*
 * Applies operator overrides and handovers. They take precedence over health checks and apply even
 * while the node is paused.
 */
static void apply_overrides(const struct failover_inputs *inputs, struct failover_decision *verdict)
{
    /* A drained node may become Active again only to revert a failed handover. */
    const bool is_out_of_service =
        inputs->mode != FAILOVER_NODE_READY && inputs->handover != HANDOVER_BACK_TO_THIS_NODE;
    const bool is_taking_over =
        inputs->handover == HANDOVER_TO_THIS_NODE || inputs->handover == HANDOVER_BACK_TO_THIS_NODE;

    apply_operator_stop(inputs, verdict);
    if (inputs->handover == HANDOVER_FROM_THIS_NODE && inputs->state == VRRP_ACTIVE) {
        withdraw_from_election(verdict, FAILOVER_REASON_HANDING_OVER);
        verdict->should_hand_over = true;
    }
    /*
     * An operator forced the virtual router onto this node, so advertise the full priority even if
     * probes fail. verdict->cause still reports the failure.
     */
    if (inputs->is_forced_active && verdict->may_become_active)
        verdict->priority = inputs->priority;
    if (inputs->is_yielding)
        withdraw_from_election(verdict, FAILOVER_REASON_CLIENTS_BLOCKED);
    if (inputs->outdated_action == OUTDATED_YIELD)
        withdraw_from_election(verdict, FAILOVER_REASON_OUTDATED);
    verdict->is_successor = is_taking_over && verdict->may_become_active &&
                            (verdict->cause == FAILOVER_REASON_HEALTHY || inputs->is_forced_active);
    if (inputs->handover == HANDOVER_BETWEEN_OTHER_NODES && inputs->state != VRRP_ACTIVE &&
        verdict->may_become_active) {
        degrade_priority(verdict, FAILOVER_REASON_PEER_HANDOVER,
                         compute_degraded_priority(DEGRADED_PRIORITY_LOCAL_FAULT,
                                                   inputs->higher_priority_node_count),
                         0);
        verdict->cause_index =
            verdict->cause == FAILOVER_REASON_PEER_HANDOVER ? -1 : verdict->cause_index;
    }
    if (is_out_of_service && (inputs->state != VRRP_ACTIVE || inputs->is_drain_forced))
        withdraw_from_election(verdict, inputs->mode == FAILOVER_NODE_DRAINED
                                            ? FAILOVER_REASON_DRAINED
                                            : FAILOVER_REASON_MAINTENANCE);
}

/* Returns the earliest future time at which the start timeout of a running registry expires. */
static struct monotime next_registry_start_deadline(const struct failover_inputs *inputs,
                                                    struct monotime now)
{
    struct monotime earliest_deadline = MONOTIME_NEVER;

    for (size_t i = 0; i < inputs->registry_count; i++) {
        const struct failover_registry_status *registry = &inputs->registries[i];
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
static struct failover_decision evaluate_while_paused(const struct failover_inputs *inputs,
                                                      const struct failover_history *history,
                                                      struct monotime now)
{
    struct registry_recovery_attempts saved_attempts[FAILOVER_REGISTRIES_MAX] = {
        {.retried_at = {0}}};
    struct failover_history scratch_history = *history;
    struct failover_decision verdict = history->last_verdict;

    for (size_t i = 0; i < inputs->registry_count; i++)
        saved_attempts[i] = *inputs->registries[i].recovery_attempts;
    if (history->has_last_verdict)
        verdict.next_check_at = MONOTIME_NEVER;
    else
        verdict = evaluate_health(inputs, &scratch_history, now);
    for (size_t i = 0; i < inputs->registry_count; i++)
        *inputs->registries[i].recovery_attempts = saved_attempts[i];
    verdict.restart_registry_mask = verdict.retry_registry_mask = verdict.failed_registry_mask = 0;
    verdict.awaiting_restart_mask = 0;
    return verdict;
}

static struct failover_decision make_startup_verdict(const struct failover_inputs *inputs,
                                                     struct monotime now)
{
    return (struct failover_decision){
        .priority = inputs->priority,
        .cause = FAILOVER_REASON_STARTING,
        .cause_index = -1,
        .next_check_at =
            inputs->outdated_action == OUTDATED_WAIT
                ? monotime_add(now, OUTDATED_POLL_INTERVAL_NS)
                : monotime_add(inputs->probes_started_at, inputs->policy.startup_wait_ns),
    };
}

struct failover_decision failover_evaluate(const struct failover_inputs *inputs,
                                           struct failover_history *history, struct monotime now)
{
    struct failover_decision verdict;

    if (inputs->is_witness || inputs->vrid_in_use)
        return (struct failover_decision){.priority = VRRP_PRIORITY_WITHOUT_REGHAD,
                                          .cause = inputs->is_witness ? FAILOVER_REASON_WITNESS
                                                                      : FAILOVER_REASON_VRID_IN_USE,
                                          .cause_index = -1,
                                          .next_check_at = MONOTIME_NEVER};
    if (is_in_startup_wait(inputs, history, now))
        return make_startup_verdict(inputs, now);
    verdict = inputs->is_paused ? evaluate_while_paused(inputs, history, now)
                                : evaluate_health(inputs, history, now);
    history->last_verdict = verdict;
    history->has_last_verdict |= !inputs->is_paused || verdict.cause == FAILOVER_REASON_HEALTHY;
    apply_overrides(inputs, &verdict);
    verdict.is_readonly = history->is_readonly;
    verdict.is_stopped_for_storage = history->is_stopped_for_storage;
    verdict.should_run_registries =
        (inputs->state == VRRP_ACTIVE || verdict.is_successor) && !history->is_stopped_for_storage;
    verdict.next_check_at =
        monotime_min(verdict.next_check_at, next_registry_start_deadline(inputs, now));
    return verdict;
}

void failover_clear_registry_failure(struct failover_history *history,
                                     struct registry_recovery_attempts *attempts,
                                     struct monotime now)
{
    *attempts = (struct registry_recovery_attempts){.retried_at = now};
    if (history->failed_registry == attempts)
        history->registry_failure_expires_at = (struct monotime){0};
}

void failover_remove_registry(struct failover_history *history,
                              const struct registry_recovery_attempts *attempts)
{
    if (history->failed_registry != attempts)
        return;
    history->failed_registry = NULL;
    history->registry_failure_expires_at = (struct monotime){0};
}

const char *failover_reason_text(enum failover_reason cause)
{
    static const char *const texts[FAILOVER_REASON_COUNT] = {
        [FAILOVER_REASON_HEALTHY] = "healthy",
        [FAILOVER_REASON_WITNESS] = "a witness node never takes a VIP",
        [FAILOVER_REASON_VRID_IN_USE] = "keepalived on this host uses the same VRID",
        [FAILOVER_REASON_STARTING] = "waiting for the first probe results",
        [FAILOVER_REASON_REQUIRED_PROBE_DOWN] = "a required probe is down",
        [FAILOVER_REASON_LOCAL_STORAGE_DOWN] = "the storage is down on this node",
        [FAILOVER_REASON_STORAGE_UNREACHABLE] = "only this node cannot reach the storage",
        [FAILOVER_REASON_REGISTRY_FAILED] = "the registry failed on this node",
        [FAILOVER_REASON_FAILED_ON_ALL_NODES] = "the registry failed on every node",
        [FAILOVER_REASON_LAUNCHER_UNAVAILABLE] = "regha-launcher is not running",
        [FAILOVER_REASON_CONFIG_UNREADABLE] = "the registry's configuration cannot be read",
        [FAILOVER_REASON_REGISTRY_STOPPED] = "an operator stopped the registry on this node",
        [FAILOVER_REASON_NO_FILTER] = "allowed_networks is not in effect on this node",
        [FAILOVER_REASON_ISOLATED] = "no other node is reachable",
        [FAILOVER_REASON_WRONG_NETWORK] = "the VIP's network is not present on this host",
        [FAILOVER_REASON_DRAINED] = "drained",
        [FAILOVER_REASON_MAINTENANCE] = "in maintenance",
        [FAILOVER_REASON_HANDING_OVER] = "handing the VIP over to another node",
        [FAILOVER_REASON_PEER_HANDOVER] = "a handover between other nodes is in progress",
        [FAILOVER_REASON_DEPENDENCY_FAILED] = "the storage is failing and no other node can serve",
        [FAILOVER_REASON_OUTDATED] = "this node is outdated or was removed",
        [FAILOVER_REASON_CLIENTS_BLOCKED] = "connections to this node were blocked",
    };
    return texts[cause];
}
