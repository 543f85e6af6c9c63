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
#define ROLE_TRIED_NS (10 * NS_PER_S)

/* A failure that goes on elsewhere is told anew when this part of its time is over. */
#define RENEWAL_DIVISOR 4

/*
 * Whether the failure of this requirement, which is not in doubt any more, is one of what is behind
 * the service. A read that hangs while the store is seen to be read is the service's own.
 */
static bool role_tried_is_behind(const struct role_requirement *requirement)
{
    return requirement->fault == PROBE_FAULT_READ_FAILS ||
           (requirement->fault == PROBE_FAULT_READ_HANGS && !requirement->reads_storage);
}

static bool has_failed_elsewhere(const struct role_evidence *evidence, size_t service)
{
    for (size_t at = 0; at < evidence->peer_count; at++)
        if (evidence->peers[at].is_reachable && evidence->peers[at].failed & UINT32_C(1) << service)
            return true;
    return false;
}

static bool fails(const struct role_evidence *evidence, size_t service)
{
    for (size_t at = 0; at < evidence->requirement_count; at++)
        if (evidence->requirements[at].service == (int)service &&
            evidence->requirements[at].health == PROBE_DOWN)
            return true;
    return false;
}

static bool do_others_serve(const struct role_evidence *evidence, size_t service)
{
    for (size_t at = 0; at < evidence->service_count; at++)
        if (at != service && evidence->services[at].known &&
            evidence->services[at].state == REGISTRY_RUNNING && !fails(evidence, at))
            return true;
    return false;
}

/* Whether the address stays here though the service fails: kept in `memory`. */
static bool role_tried_stays(const struct role_evidence *evidence, struct role_memory *memory,
                             size_t service)
{
    if (evidence->state != VRRP_ACTIVE) {
        memory->was_tried = memory->stays = false;
        return false;
    }
    memory->was_tried |= has_failed_elsewhere(evidence, service);
    memory->stays = memory->was_tried || do_others_serve(evidence, service);
    return memory->stays;
}

/* How the service is on the node that holds the address. */
enum tried {
    TRIED_UNKNOWN,
    TRIED_FAILS,  /* it would do so here */
    TRIED_SERVES, /* what all share is well again */
};

static enum tried try_of(const struct role_evidence *evidence, size_t service)
{
    const uint32_t bit = UINT32_C(1) << service;

    for (size_t at = 0; at < evidence->peer_count; at++) {
        const struct role_peer *peer = &evidence->peers[at];

        if (!peer->is_reachable || !peer->is_active)
            continue;
        if (peer->failed & bit)
            return TRIED_FAILS;
        return peer->ready & bit ? TRIED_SERVES : TRIED_UNKNOWN;
    }
    return TRIED_UNKNOWN;
}

/* The service whose failure is remembered; their number: it follows no more. */
static size_t role_tried_failed(const struct role_evidence *evidence,
                                const struct role_memory *memory)
{
    size_t service = 0;

    while (service < evidence->service_count && evidence->services[service].past != memory->failed)
        service++;
    return service;
}

/*
 * Forget a failure whose time is over. One of what all share lasts as long as it does on the node that
 * holds the address, and is over when the service serves there.
 */
static void role_tried_forgive(const struct role_evidence *evidence, struct role_memory *memory,
                               struct role_verdict *verdict, struct monotime now)
{
    const int64_t forget_ns = evidence->policy.forget_ns;
    const size_t service = role_tried_failed(evidence, memory);
    enum tried there = TRIED_UNKNOWN;

    memory->is_forgiven = false;
    if (memory->failed_until.ns == 0)
        return;
    if (memory->is_shared && service < evidence->service_count)
        there = try_of(evidence, service);
    if (there == TRIED_FAILS) {
        memory->failed_until = monotime_add(now, forget_ns);
        verdict->failed |= UINT32_C(1) << service; /* who takes over from it shall know */
        verdict->again =
            monotime_earlier(verdict->again, monotime_add(now, forget_ns / RENEWAL_DIVISOR));
        return;
    }
    if (there != TRIED_SERVES && !monotime_reached(memory->failed_until, now))
        return;
    memory->is_forgiven = true;
    memory->failed_until = (struct monotime){0};
    if (there == TRIED_SERVES)
        verdict->mended |= UINT32_C(1) << service;
}

/* How many nodes could take over, and have not failed the same way within forget. */
static size_t role_tried_left(const struct role_evidence *evidence, size_t service,
                              size_t *ret_others)
{
    size_t left = 0;

    *ret_others = 0;
    for (size_t at = 0; at < evidence->peer_count; at++) {
        const struct role_peer *peer = &evidence->peers[at];

        if (!peer->is_reachable || peer->is_out)
            continue;
        left += !(peer->failed & UINT32_C(1) << service);
        (*ret_others)++;
    }
    return left;
}

/* The role decision. */

/*
 * The degraded band, best first. Within three of its steps the best nodes still come first, so that
 * a cold cluster with nobody eligible elects the one with the highest priority.
 */
#define BAND_WORKS   6 /* to 8: something here is down, the store is not */
#define BAND_STORAGE 3 /* to 5: the store cannot be reached from here */
#define BAND_FAILED  2 /* a service failed here: last of all */
#define BAND_STEPS   ((size_t)3)

/* Where no node can run it, it is tried again this often: somebody may be repairing it. */
#define RETRY_NS (30 * NS_PER_S)

static uint8_t in_band(uint8_t lowest, size_t betters)
{
    const size_t step = betters < BAND_STEPS ? BAND_STEPS - 1 - betters : 0;

    return (uint8_t)(lowest + step);
}

static bool is_running(const struct role_service *service)
{
    return service->state == REGISTRY_STARTING || service->state == REGISTRY_RUNNING;
}

/* A probe of a service counts only from its start_timeout on, and not while it is being stopped. */
static bool counts(const struct role_evidence *evidence, const struct role_requirement *requirement,
                   struct monotime now)
{
    if (requirement->health == PROBE_UNKNOWN || requirement->health == PROBE_NOT_APPLICABLE)
        return false;
    if (requirement->service == ROLE_NO_SERVICE)
        return true;
    const struct role_service *service = &evidence->services[requirement->service];
    return service->known && is_running(service) &&
           monotime_reached(monotime_add(service->started, service->start_timeout_ns), now);
}

/* On a guessed interface a node first hears whether another one is Active elsewhere. */
static bool awaits_peers(const struct role_evidence *evidence)
{
    bool is_heard = evidence->hears_active || evidence->peer_count == 0;

    for (size_t at = 0; at < evidence->peer_count; at++)
        is_heard |= evidence->peers[at].is_reachable;
    return evidence->is_guessed && !is_heard;
}

static bool awaits_first_results(const struct role_evidence *evidence)
{
    if (awaits_peers(evidence))
        return true;
    for (size_t at = 0; at < evidence->requirement_count; at++)
        if (evidence->requirements[at].health == PROBE_UNKNOWN &&
            evidence->requirements[at].service == ROLE_NO_SERVICE)
            return true;
    for (size_t at = 0; at < evidence->service_count; at++)
        if (!evidence->services[at].known)
            return true;
    return false;
}

/* The election waits for the first evidence; a router that is found Active is not questioned. */
static bool is_held(const struct role_evidence *evidence, struct role_memory *memory,
                    struct monotime now)
{
    const struct monotime end = monotime_add(evidence->asked, evidence->policy.startup_hold_ns);

    if (evidence->state == VRRP_ACTIVE || !awaits_first_results(evidence) ||
        monotime_reached(end, now))
        memory->hold_is_over = true;
    return !memory->hold_is_over;
}

static void degrade(struct role_verdict *verdict, enum role_cause cause, uint8_t priority,
                    size_t which)
{
    if (verdict->cause != ROLE_WELL && verdict->priority <= priority)
        return; /* the worst finding is the one that is told */
    verdict->cause = cause;
    verdict->priority = priority;
    verdict->which = (int)which;
}

static void note_failure(const struct role_evidence *evidence, struct role_memory *memory,
                         size_t service, struct role_verdict *verdict, struct monotime now)
{
    verdict->failed |= UINT32_C(1) << service;
    memory->failed_until = monotime_add(now, evidence->policy.forget_ns);
    memory->failed = evidence->services[service].past;
    memory->is_shared = false;
}

/* The storage behind the service fails, and has for a while: one other node shall try. */
static void judge_behind(const struct role_evidence *evidence, struct role_memory *memory,
                         const struct role_requirement *requirement, struct role_verdict *verdict,
                         struct monotime now)
{
    const struct monotime due = monotime_add(requirement->shared.failure_started, ROLE_TRIED_NS);

    if (!monotime_reached(due, now)) {
        verdict->again = monotime_earlier(verdict->again, due);
        return;
    }
    note_failure(evidence, memory, (size_t)requirement->service, verdict, now);
    memory->is_shared = true;
}

/* Restart it once; if that does not help, another node shall try. */
static void judge_service_probe(const struct role_evidence *evidence, struct role_memory *memory,
                                size_t service, struct role_verdict *verdict, struct monotime now)
{
    struct monotime *restarted = &evidence->services[service].past->restarted;

    if (restarted->ns == 0 ||
        monotime_reached(monotime_add(*restarted, evidence->policy.forget_ns), now)) {
        *restarted = now;
        verdict->restart |= UINT32_C(1) << service;
        return;
    }
    if (monotime_since(*restarted, evidence->services[service].started) < 0)
        return; /* what is probed is the process from before the restart */
    note_failure(evidence, memory, service, verdict, now);
}

static void judge_requirements(const struct role_evidence *evidence, struct role_memory *memory,
                               struct role_verdict *verdict, struct monotime now)
{
    const bool unsettled = role_store_is_unsettled(evidence, memory, now, &verdict->again);

    for (size_t at = 0; at < evidence->requirement_count; at++) {
        const struct role_requirement *requirement = &evidence->requirements[at];
        const bool is_service = requirement->service != ROLE_NO_SERVICE;

        if (!counts(evidence, requirement, now) || !role_store_is_ours(requirement, unsettled))
            continue;
        if (is_service && role_tried_is_behind(requirement))
            judge_behind(evidence, memory, requirement, verdict, now);
        else if (is_service)
            judge_service_probe(evidence, memory, (size_t)requirement->service, verdict, now);
        else if (requirement->is_storage)
            degrade(verdict, ROLE_STORAGE_DOWN, in_band(BAND_STORAGE, evidence->betters), at);
        else
            degrade(verdict, ROLE_REQUIREMENT_DOWN, in_band(BAND_WORKS, evidence->betters), at);
    }
}

/* The registry failed on every node: this one is not to blame, and moving on would not help. */
static bool failed_everywhere(const struct role_evidence *evidence, size_t service)
{
    size_t others;

    return role_tried_left(evidence, service, &others) == 0 && others > 0;
}

/* The launcher gave up on it. Once that is forgotten it is tried again, and has its time for that. */
static void judge_failed(const struct role_evidence *evidence, struct role_memory *memory,
                         size_t at, struct role_verdict *verdict, struct monotime now)
{
    const struct role_service *service = &evidence->services[at];
    const struct monotime tried = service->past->retried;

    if (tried.ns != 0 && !monotime_reached(monotime_add(tried, service->start_timeout_ns), now))
        return;
    size_t others;
    const bool is_last_resort =
        evidence->state == VRRP_ACTIVE && memory->failed_until.ns != 0 &&
        (role_tried_left(evidence, at, &others) == 0 || (memory->is_shared && memory->stays)) &&
        (tried.ns == 0 || monotime_reached(monotime_add(tried, RETRY_NS), now));

    if (memory->is_forgiven || is_last_resort) {
        verdict->retry |= UINT32_C(1) << at;
        service->past->retried = now;
    } else if (memory->failed_until.ns == 0) {
        note_failure(evidence, memory, at, verdict, now);
        memory->is_shared = service->is_cache;
    }
}

static void judge_services(const struct role_evidence *evidence, struct role_memory *memory,
                           struct role_verdict *verdict, struct monotime now)
{
    for (size_t at = 0; at < evidence->service_count; at++) {
        const struct role_service *service = &evidence->services[at];

        if (service->is_well)
            verdict->mended |= UINT32_C(1) << at;
        /* A launcher that is away changes nothing where its registry runs already. */
        if (!service->known && (evidence->state != VRRP_ACTIVE || service->is_lost))
            degrade(verdict, ROLE_SERVICE_UNKNOWN, in_band(BAND_WORKS, evidence->betters), at);
        if (service->known && service->is_unreadable && !is_running(service))
            degrade(verdict, ROLE_SERVICE_UNREADABLE, BAND_FAILED, at);
        if (service->known && service->state == REGISTRY_FAILED)
            judge_failed(evidence, memory, at, verdict, now);
    }
}

/*
 * A failure of the registry counts against this node, unless this one is Active and all others
 * failed, too: then the address stays.
 */
static void judge_failure(const struct role_evidence *evidence, struct role_memory *memory,
                          struct role_verdict *verdict)
{
    const size_t service = role_tried_failed(evidence, memory);

    if (service == evidence->service_count || evidence->services[service].is_well)
        memory->failed_until = (struct monotime){0}; /* it follows no more, or was mended */
    if (memory->failed_until.ns == 0)
        return;
    verdict->again = monotime_earlier(verdict->again, memory->failed_until);
    const bool stays = memory->is_shared && role_tried_stays(evidence, memory, service);
    if (!stays && (evidence->state != VRRP_ACTIVE || !failed_everywhere(evidence, service))) {
        degrade(verdict, ROLE_SERVICE_FAILED, BAND_FAILED, service);
    } else if (verdict->cause == ROLE_WELL) {
        verdict->cause = stays ? ROLE_READS_FAIL : ROLE_FAILED_EVERYWHERE;
        verdict->which = (int)service;
    }
}

/*
 * A store that all nodes share fails here and works elsewhere: yield, once. If the address comes
 * back within `forget` it stays, for moving it did not help.
 */
static void judge_lost(const struct role_evidence *evidence, struct role_memory *memory,
                       struct role_verdict *verdict, struct monotime now)
{
    const int lost = role_store_find_lost(evidence, now, &verdict->again);
    const bool may_yield =
        memory->yielded.ns == 0 ||
        monotime_reached(monotime_add(memory->yielded, evidence->policy.forget_ns), now);

    if (lost < 0 || evidence->state != VRRP_ACTIVE)
        memory->is_yielding = false;
    if (lost < 0)
        return;
    if (evidence->state == VRRP_ACTIVE && !memory->is_yielding && may_yield) {
        memory->is_yielding = true;
        memory->yielded = now;
    }
    if (evidence->state != VRRP_ACTIVE || memory->is_yielding)
        degrade(verdict, ROLE_STORAGE_LOST, in_band(BAND_STORAGE, evidence->betters), (size_t)lost);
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
static bool is_astray(const struct role_evidence *evidence)
{
    bool is_active = false;

    for (size_t at = 0; at < evidence->peer_count; at++)
        is_active |= evidence->peers[at].is_active;
    return evidence->is_guessed && !evidence->hears_active && is_active &&
           evidence->state != VRRP_ACTIVE;
}

static void take_candidacy(struct role_verdict *verdict, enum role_cause cause)
{
    verdict->candidate = false;
    verdict->cause = cause;
    verdict->which = -1;
}

static struct role_verdict judge_health(const struct role_evidence *evidence,
                                        struct role_memory *memory, struct monotime now)
{
    struct role_verdict verdict = {
        .candidate = true,
        .priority = evidence->priority,
        .cause = ROLE_WELL,
        .which = -1,
        .again = MONOTIME_NEVER,
    };

    role_tried_forgive(evidence, memory, &verdict, now);
    judge_requirements(evidence, memory, &verdict, now);
    judge_services(evidence, memory, &verdict, now);
    judge_failure(evidence, memory, &verdict);
    judge_lost(evidence, memory, &verdict, now);
    role_store_judge(evidence, memory, now, &verdict.again);
    if (is_isolated(evidence))
        take_candidacy(&verdict, ROLE_ISOLATED);
    if (evidence->is_homeless || is_astray(evidence))
        take_candidacy(&verdict, ROLE_ASTRAY);
    return verdict;
}

/*
 * Whether a node that could take over may run the registry. Nodes that are heard decide, and the
 * one that holds the address, even if its reghad is down. Silent nodes count only where none is
 * heard, for their registries may run. A node whose reghad is down must not block a takeover
 * between the others.
 */
static bool may_run_elsewhere(const struct role_evidence *evidence, size_t service)
{
    bool any_heard = false, any_runs = false;

    for (size_t at = 0; at < evidence->peer_count; at++) {
        const struct role_peer *peer = &evidence->peers[at];
        const bool runs = !(peer->stopped & UINT32_C(1) << service);

        if (peer->is_out)
            continue;
        if ((peer->is_reachable || peer->is_active) && runs)
            return true;
        any_heard |= peer->is_reachable;
        any_runs |= runs;
    }
    return any_runs && !any_heard;
}

/*
 * An operator keeps a registry stopped here: this node would hold the address and not serve, so
 * nodes that run the registry come first. If it is stopped everywhere, that changes nothing, and
 * the address may have other registries.
 */
static void judge_told_to_stop(const struct role_evidence *evidence, struct role_verdict *verdict)
{
    for (size_t at = 0; at < evidence->service_count; at++)
        if (evidence->services[at].is_told_to_stop && verdict->candidate &&
            may_run_elsewhere(evidence, at))
            degrade(verdict, ROLE_SERVICE_STOPPED, BAND_FAILED, at);
}

/* An operator's word goes before all health, and before a pause. */
static void judge_place(const struct role_evidence *evidence, struct role_verdict *verdict)
{
    /* A node that is to be empty takes the router back only where no other node serves. */
    const bool is_out =
        evidence->mode != ROLE_MODE_READY && evidence->handover != ROLE_HANDOVER_RETURN;
    const bool takes =
        evidence->handover == ROLE_HANDOVER_TAKE || evidence->handover == ROLE_HANDOVER_RETURN;

    judge_told_to_stop(evidence, verdict);
    if (evidence->handover == ROLE_HANDOVER_GIVE && evidence->state == VRRP_ACTIVE) {
        take_candidacy(verdict, ROLE_HANDS_OVER);
        verdict->yield = true;
    }
    /* An operator forced it here, whatever the probes say. The cause is shown all the same. */
    if (evidence->is_imposed && verdict->candidate)
        verdict->priority = evidence->priority;
    verdict->successor =
        takes && verdict->candidate && (verdict->cause == ROLE_WELL || evidence->is_imposed);
    if (evidence->handover == ROLE_HANDOVER_ELSEWHERE && evidence->state != VRRP_ACTIVE &&
        verdict->candidate) {
        degrade(verdict, ROLE_STEPS_ASIDE, in_band(BAND_WORKS, evidence->betters), 0);
        verdict->which = verdict->cause == ROLE_STEPS_ASIDE ? -1 : verdict->which;
    }
    if (is_out && (evidence->state != VRRP_ACTIVE || evidence->is_forced))
        take_candidacy(verdict,
                       evidence->mode == ROLE_MODE_DRAINED ? ROLE_DRAINED : ROLE_MAINTENANCE);
}

/* A service that was just started is judged when its time is up. */
static struct monotime next_look(const struct role_evidence *evidence, struct monotime now)
{
    struct monotime next = MONOTIME_NEVER;

    for (size_t at = 0; at < evidence->service_count; at++) {
        const struct role_service *service = &evidence->services[at];
        const struct monotime counted = monotime_add(service->started, service->start_timeout_ns);
        if (is_running(service) && !monotime_reached(counted, now))
            next = monotime_earlier(next, counted);
    }
    return next;
}

/*
 * While paused the last verdict stays; only the election still decides where registries run. After
 * a restart there is no verdict to keep: health is judged until all is well, for a probe that is
 * down in the first seconds must not count as long as the pause lasts. No registry is restarted
 * meanwhile.
 */
static struct role_verdict judge_paused(const struct role_evidence *evidence,
                                        const struct role_memory *memory, struct monotime now)
{
    struct role_past kept[ROLE_SERVICES] = {{.retried = {0}}};
    struct role_memory scratch = *memory;
    struct role_verdict verdict = memory->last;

    for (size_t at = 0; at < evidence->service_count; at++)
        kept[at] = *evidence->services[at].past;
    if (memory->has_last)
        verdict.again = MONOTIME_NEVER;
    else
        verdict = judge_health(evidence, &scratch, now);
    for (size_t at = 0; at < evidence->service_count; at++)
        *evidence->services[at].past = kept[at];
    verdict.restart = verdict.retry = verdict.failed = 0;
    return verdict;
}

static struct role_verdict waiting(const struct role_evidence *evidence)
{
    return (struct role_verdict){
        .priority = evidence->priority,
        .cause = ROLE_STARTING,
        .which = -1,
        .again = monotime_add(evidence->asked, evidence->policy.startup_hold_ns),
    };
}

struct role_verdict role_judge(const struct role_evidence *evidence, struct role_memory *memory,
                               struct monotime now)
{
    struct role_verdict verdict;

    if (evidence->is_witness || evidence->has_rival)
        return (struct role_verdict){.priority = VRRP_PRIORITY_ORPHANED,
                                     .cause = evidence->is_witness ? ROLE_WITNESS : ROLE_RIVAL,
                                     .which = -1,
                                     .again = MONOTIME_NEVER};
    if (is_held(evidence, memory, now))
        return waiting(evidence);
    verdict = evidence->is_paused ? judge_paused(evidence, memory, now)
                                  : judge_health(evidence, memory, now);
    memory->last = verdict;
    memory->has_last |= !evidence->is_paused || verdict.cause == ROLE_WELL;
    judge_place(evidence, &verdict);
    verdict.readonly = memory->readonly;
    verdict.store_stop = memory->store_stop;
    verdict.run = (evidence->state == VRRP_ACTIVE || verdict.successor) && !memory->store_stop;
    verdict.again = monotime_earlier(verdict.again, next_look(evidence, now));
    return verdict;
}

void role_forgive(struct role_memory *memory, struct role_past *service, struct monotime now)
{
    *service = (struct role_past){.retried = now};
    if (memory->failed == service)
        memory->failed_until = (struct monotime){0};
}

void role_forget(struct role_memory *memory, const struct role_past *service)
{
    if (memory->failed != service)
        return;
    memory->failed = NULL;
    memory->failed_until = (struct monotime){0};
}

const char *role_cause_text(enum role_cause cause)
{
    static const char *const texts[ROLE_CAUSES] = {
        [ROLE_WELL] = "all is well",
        [ROLE_WITNESS] = "a witness holds nothing",
        [ROLE_RIVAL] = "a keepalived on this machine holds its VRID",
        [ROLE_STARTING] = "waits for the first results",
        [ROLE_REQUIREMENT_DOWN] = "a required probe is down",
        [ROLE_STORAGE_DOWN] = "the storage is down here",
        [ROLE_STORAGE_LOST] = "the storage is out of reach from here only",
        [ROLE_SERVICE_FAILED] = "the registry failed here",
        [ROLE_FAILED_EVERYWHERE] = "the registry failed on every node",
        [ROLE_SERVICE_UNKNOWN] = "the launcher is away",
        [ROLE_SERVICE_UNREADABLE] = "the registry's configuration cannot be read",
        [ROLE_SERVICE_STOPPED] = "the registry was told to stop here",
        [ROLE_ISOLATED] = "no other node is heard",
        [ROLE_ASTRAY] = "the network of its addresses is not on this host (yet)",
        [ROLE_DRAINED] = "drained",
        [ROLE_MAINTENANCE] = "in maintenance",
        [ROLE_HANDS_OVER] = "hands over to another node",
        [ROLE_STEPS_ASIDE] = "other nodes hand over to each other",
        [ROLE_READS_FAIL] = "the registry's storage fails, and no other node would serve",
    };
    return texts[cause];
}
