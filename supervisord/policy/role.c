/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/role.h"

#include "supervisord/policy/role_store.h"
#include "supervisord/policy/role_verdict.h"

/*
 * a service that fails by what all nodes most likely share: its storage, or the registry
 * that a cache asks.
 *
 * Pure. A part of role. The service answers, so no restart would mend it. Only another node can show
 * whether it fails there, too: one tries, once. Where it does, the address stays with that node for as
 * long as the failure lasts. Not even that try is made where it would cut another service that serves.
 */

/* A failure that is shorter than this is not worth a try. */
#define ROLE_DEPENDENCY_GRACE_NS (10 * NS_PER_S)

/* A failure that goes on elsewhere is told anew when this part of its time is over. */
#define RENEWAL_DIVISOR 4

/*
 * Whether the failure of this requirement, which is not in doubt any more, is one of what is behind
 * the service. A read that hangs while the store is seen to be read is the service's own.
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

/* Whether the address stays here though the service fails: kept in `memory`. */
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

/* How the service is on the node that holds the address. */
enum active_result {
    ACTIVE_RESULT_UNKNOWN,
    ACTIVE_RESULT_FAILS,  /* it would do so here */
    ACTIVE_RESULT_SERVES, /* what all share is well again */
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

/* The service whose failure is remembered; their number: it follows no more. */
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
 * Forget a failure whose time is over. One of what all share lasts as long as it does on the node that
 * holds the address, and is over when the service serves there.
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
        verdict->failed_mask |= UINT32_C(1) << registry; /* who takes over from it shall know */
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

/* How many nodes could take over, and have not failed the same way within forget. */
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
 * The degraded band, best first. Within three of its steps the best nodes still come first, so that
 * a cold cluster with nobody eligible elects the one with the highest priority.
 */
#define BAND_LOCAL_FAULT 6 /* to 8: something here is down, the store is not */
#define BAND_STORAGE     3 /* to 5: the store cannot be reached from here */
#define BAND_FAILED      2 /* a service failed here: last of all */
#define BAND_STEPS       ((size_t)3)

/* Where no node can run it, it is tried again this often: somebody may be repairing it. */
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

/* A probe of a service counts only from its start_timeout on, and not while it is being stopped. */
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

/* On a guessed interface a node first hears whether another one is Active elsewhere. */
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

/* The election waits for the first evidence; a router that is found Active is not questioned. */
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
        return; /* the worst finding is the one that is told */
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

/* The storage behind the service fails, and has for a while: one other node shall try. */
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

/* Restart it once; if that does not help, another node shall try. */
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
        return; /* what is probed is the process from before the restart */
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

/* The registry failed on every node: this one is not to blame, and moving on would not help. */
static bool failed_everywhere(const struct role_evidence *evidence, size_t registry)
{
    size_t others;

    return role_dependency_untried_nodes(evidence, registry, &others) == 0 && others > 0;
}

/* The launcher gave up on it. Once that is forgotten it is tried again, and has its time for that. */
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
        /* A launcher that is away changes nothing where its registry runs already. */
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
 * A failure of the registry counts against this node, unless this one is Active and all others
 * failed, too: then the address stays.
 */
static void apply_recorded_failure(const struct role_evidence *evidence, struct role_memory *memory,
                                   struct role_verdict *verdict)
{
    const size_t registry = role_dependency_failed_registry(evidence, memory);

    if (registry == evidence->registry_count || evidence->registries[registry].is_healthy)
        memory->failed_until = (struct monotime){0}; /* it follows no more, or was mended */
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
 * A store that all nodes share fails here and works elsewhere: yield, once. If the address comes
 * back within `forget` it stays, for moving it did not help.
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

/* All other nodes are silent. If the gateway is, too, this node is cut off, and not they. */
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
 * The interface is a guess, and another node is Active that is not heard there: it is in the network that
 * the addresses belong to, and this node, which would never hear it, would be a second holder.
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
 * Whether a node that could take over may run the registry. Nodes that are heard decide, and the
 * one that holds the address, even if its reghad is down. Silent nodes count only where none is
 * heard, for their registries may run. A node whose reghad is down must not block a takeover
 * between the others.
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
 * An operator keeps a registry stopped here: this node would hold the address and not serve, so
 * nodes that run the registry come first. If it is stopped everywhere, that changes nothing, and
 * the address may have other registries.
 */
static void apply_operator_stop(const struct role_evidence *evidence, struct role_verdict *verdict)
{
    for (size_t i = 0; i < evidence->registry_count; i++)
        if (evidence->registries[i].is_stopped_by_operator && verdict->candidate &&
            may_run_elsewhere(evidence, i))
            degrade(verdict, ROLE_REGISTRY_STOPPED, BAND_FAILED, i);
}

/* An operator's word goes before all health, and before a pause. */
static void apply_overrides(const struct role_evidence *evidence, struct role_verdict *verdict)
{
    /* A node that is to be empty takes the router back only where no other node serves. */
    const bool is_out_of_service =
        evidence->mode != ROLE_MODE_READY && evidence->handover != ROLE_HANDOVER_RETURN;
    const bool is_taking_over =
        evidence->handover == ROLE_HANDOVER_TAKE || evidence->handover == ROLE_HANDOVER_RETURN;

    apply_operator_stop(evidence, verdict);
    if (evidence->handover == ROLE_HANDOVER_GIVE && evidence->state == VRRP_ACTIVE) {
        withdraw_candidacy(verdict, ROLE_HANDING_OVER);
        verdict->yield = true;
    }
    /* An operator forced it here, whatever the probes say. The cause is shown all the same. */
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

/* A service that was just started is judged when its time is up. */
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
 * While paused the last verdict stays; only the election still decides where registries run. After
 * a restart there is no verdict to keep: health is judged until all is well, for a probe that is
 * down in the first seconds must not count as long as the pause lasts. No registry is restarted
 * meanwhile.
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
