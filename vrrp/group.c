/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/group.h"

#include <stdlib.h>

/* An advert counts as late if it is delayed by more than a tenth of the interval. */
#define LATE_ADVERT_INTERVAL_DIVISOR 10
/* If one router of a group has been unable to run for this long, the group starts without it. */
#define INCOMPLETE_GROUP_START_DELAY_NS (5 * NS_PER_S)
/*
 * Priority of a group that runs without one of its routers. It is low, so that a node that can run
 * all routers takes over.
 */
#define INCOMPLETE_GROUP_PRIORITY VRRP_PRIORITY_DEGRADED_MAX

static struct vrrp_router *first_router(const struct vrrp_group *group)
{
    return group->election.first_member ? group->election.first_member->owner : NULL;
}

static struct vrrp_router *next_router(const struct vrrp_router *router)
{
    return router->election_member.next ? router->election_member.next->owner : NULL;
}

/*
 * Merges the election inputs of all routers in the group: priority, intervals and permission to be
 * Active. The group must not be empty.
 */
static struct vrrp_election_conditions merge_election_inputs(const struct vrrp_group *group)
{
    const struct vrrp_router *router = group->election.first_member->owner;
    struct vrrp_election_conditions merged_inputs = vrrp_router_get_election_inputs(router);

    while ((router = next_router(router))) {
        const struct vrrp_election_conditions router_inputs =
            vrrp_router_get_election_inputs(router);
        merged_inputs = vrrp_conditions_merge(&merged_inputs, &router_inputs);
    }
    merged_inputs.has_failed_to_add_addresses = group->address_failure.has_failed_to_add_addresses;
    if (group->runs_without_some_routers && merged_inputs.priority > INCOMPLETE_GROUP_PRIORITY)
        merged_inputs.priority = INCOMPLETE_GROUP_PRIORITY;
    return merged_inputs;
}

/* Arms the group's timer for the state machine's deadline, or cancels it if there is none. */

static void update_election_timer(struct vrrp_group *group)
{
    (void)loop_timer_set(group->context->loop, &group->timer, group->election.fsm.deadline);
}

static void mark_status_dirty(const struct vrrp_group *group)
{
    for (struct vrrp_router *router = first_router(group); router; router = next_router(router))
        vrrp_router_mark_status_dirty(router);
}

/* Whether two snapshots of the state machine would produce the same status report for reghad. */
static bool has_same_status(const struct vrrp_fsm *a, const struct vrrp_fsm *b)
{
    return a->state == b->state &&
           address_is_same(&a->active_router_address, &b->active_router_address) &&
           a->active_router_priority == b->active_router_priority &&
           vrrp_fsm_active_down_interval_ns(a) == vrrp_fsm_active_down_interval_ns(b);
}

/*
 * Executes the state machine's actions for every router of the group. All adverts are sent before
 * anything is logged, because the other nodes are waiting for them.
 */
static void execute_actions(struct vrrp_group *group, unsigned actions,
                            const struct vrrp_fsm *previous_fsm, struct monotime now)
{
    const struct vrrp_fsm *fsm = &group->election.fsm;
    const bool state_changed = previous_fsm->state != fsm->state;

    for (struct vrrp_router *router = actions ? first_router(group) : NULL; router;
         router = next_router(router))
        vrrp_router_execute_actions(router, actions, now);
    if (state_changed && group->context->transmitter)
        vrrp_outbox_flush(&group->context->transmitter->outbox);
    for (struct vrrp_router *router = state_changed ? first_router(group) : NULL; router;
         router = next_router(router))
        if (router->election_member.has_joined_election)
            vrrp_router_record_transition(router, previous_fsm->state, fsm->reason, now);
    if (!has_same_status(previous_fsm, fsm))
        mark_status_dirty(group);
    update_election_timer(group);
}

void vrrp_group_handle_event(struct vrrp_group *group, const struct vrrp_event *event,
                             struct monotime now)
{
    const struct vrrp_fsm previous_fsm = group->election.fsm;

    execute_actions(group, vrrp_election_handle_event(&group->election, event, now), &previous_fsm,
                    now);
}

static void handle_election_timer(struct loop_timer *timer, struct monotime now)
{
    struct vrrp_group *group = timer->owner;
    const struct vrrp_event event = {.kind = VRRP_EVENT_TIMER};
    const struct vrrp_fsm *fsm = &group->election.fsm;

    /*
     * Read queued adverts before acting on the timeout. If one is from the Active router, the
     * deadline moves and the timer event has no effect.
     */
    if (fsm->state == VRRP_BACKUP && group->context->drain_adverts)
        group->context->drain_adverts(group->context->receive_callback_owner, fsm->deadline, now);
    if (fsm->state == VRRP_ACTIVE &&
        monotime_since(fsm->deadline, now) >
            fsm->conditions.advert_interval_ns / LATE_ADVERT_INTERVAL_DIVISOR)
        for (struct vrrp_router *router = first_router(group); router; router = next_router(router))
            router->counters.adverts_late++;
    vrrp_group_handle_event(group, &event, now);
}

static void log_missing_adverts(struct vrrp_router *router, struct monotime now)
{
    log_limited(
        LOG_LEVEL_WARNING, &router->log_limits.missing_adverts, VRRP_ROUTER_LOG_INTERVAL_NS, now,
        "no VRRP advertisements for this virtual router, although another in its group has an Active node; its network may be partitioned",
        "vrouter=%s vrid=%u interface=%s", router->params.name, router->params.vrid,
        router->params.interface);
}

/*
 * Detects a router that receives no adverts while another router of its group does. Either the
 * Active node runs only part of the group, or a network segment is partitioned.
 */
static void check_for_missing_adverts(struct vrrp_group *group, struct monotime now)
{
    if (!group->election.first_member->next ||
        !monotime_is_deadline_reached(group->next_advert_check_at, now))
        return;
    group->next_advert_check_at =
        monotime_add(now, vrrp_fsm_active_down_interval_ns(&group->election.fsm));
    const struct vrrp_election_member *member_without_adverts =
        vrrp_election_find_member_without_adverts(&group->election, now);
    for (struct vrrp_router *router = first_router(group); router; router = next_router(router)) {
        if (router->is_missing_adverts != (&router->election_member == member_without_adverts))
            vrrp_router_mark_status_dirty(router);
        router->is_missing_adverts = &router->election_member == member_without_adverts;
        if (router->is_missing_adverts)
            log_missing_adverts(router, now);
    }
}

static void log_other_active_router(struct vrrp_router *router, const struct vrrp_advert *advert,
                                    struct monotime now)
{
    char text[ADDRESS_TEXT_BYTES];

    log_limited(LOG_LEVEL_WARNING, &router->log_limits.other_active_router,
                VRRP_ROUTER_LOG_INTERVAL_NS, now,
                "possible split brain: a lower-priority VRRP router is also Active" LOG_ID(
                    "a lesser router advertises while we are active"),
                "vrouter=%s vrid=%u source=%s priority=%u", router->params.name,
                router->params.vrid, address_format_host(&advert->sender, text), advert->priority);
}

void vrrp_group_handle_advert(struct vrrp_router *router, const struct vrrp_advert *advert,
                              struct monotime now)
{
    struct vrrp_group *group = router->group;
    const struct vrrp_fsm *fsm = &group->election.fsm;
    const struct vrrp_fsm previous_fsm = *fsm;
    const struct address previous_active_address = router->election_member.active_router_address;

    execute_actions(
        group, vrrp_election_handle_advert(&group->election, &router->election_member, advert, now),
        &previous_fsm, now);
    if (fsm->reply_advert_count != previous_fsm.reply_advert_count)
        log_other_active_router(router, advert, now);
    if (!address_is_same(&previous_active_address, &router->election_member.active_router_address))
        vrrp_router_mark_status_dirty(router);
    router->counters.reply_adverts_sent +=
        fsm->reply_advert_count - previous_fsm.reply_advert_count;
    router->counters.resignations_ignored +=
        fsm->ignored_resignation_count - previous_fsm.ignored_resignation_count;
    check_for_missing_adverts(group, now);
}

void vrrp_group_handle_peer_resignation(struct vrrp_group *group, struct monotime now)
{
    const struct vrrp_fsm previous_fsm = group->election.fsm;

    execute_actions(group, vrrp_election_handle_peer_resignation(&group->election, now),
                    &previous_fsm, now);
}

static void update_election_inputs(struct vrrp_group *group, struct monotime now)
{
    const struct vrrp_event event = {.kind = VRRP_EVENT_CONDITIONS_CHANGED,
                                     .conditions = merge_election_inputs(group)};

    if (vrrp_conditions_equal(&event.conditions, &group->election.fsm.conditions))
        return;
    vrrp_group_handle_event(group, &event, now);
    mark_status_dirty(group);
}

static enum vrrp_address_presence get_address_presence(const struct vrrp_group *group)
{
    const struct vrrp_net_cache *cache = &group->context->net_cache;
    const struct vrrp_fsm *fsm = &group->election.fsm;
    bool has_error = !group->context->is_regha_net_ready;

    if (fsm->state != VRRP_ACTIVE || fsm->is_handing_over)
        return VRRP_ADDRESSES_NOT_NEEDED;
    for (const struct vrrp_router *router = first_router(group); router;
         router = next_router(router)) {
        const struct net_status *status =
            vrrp_net_cache_find_address_status(cache, &router->params);

        if (vrrp_net_cache_has_any_address(cache, &router->params))
            return VRRP_ADDRESSES_SOME_PRESENT;
        has_error |= status && status->error != 0;
    }
    return has_error ? VRRP_ADDRESSES_ALL_MISSING : VRRP_ADDRESSES_PENDING;
}

void vrrp_group_check_addresses(struct vrrp_group *group, struct monotime now)
{
    const struct vrrp_fsm *fsm = &group->election.fsm;
    const enum vrrp_address_presence presence = get_address_presence(group);

    vrrp_address_failure_update(&group->address_failure, presence,
                                group->context->is_regha_net_ready, fsm->active_router_priority,
                                now);
    if (group->election.first_member)
        update_election_inputs(group, now);
}

/* Adding and removing routers. */

struct vrrp_group *vrrp_group_new(struct vrrp_process_context *context, struct monotime now)
{
    static const struct vrrp_election_conditions defaults = {.advert_interval_ns = NS_PER_S};
    struct vrrp_group *group = calloc(1, sizeof(*group));

    if (!group)
        return NULL;
    group->context = context;
    loop_timer_init(&group->timer, "virtual router", handle_election_timer, group);
    vrrp_fsm_init(&group->election.fsm, &defaults);
    /* The time in the Initialize state is measured from the group's creation. */
    group->election.fsm.changed_at = now;
    return group;
}

void vrrp_group_free(struct vrrp_group *group)
{
    if (!group)
        return;
    loop_timer_cancel(group->context->loop, &group->timer);
    free(group);
}

static bool has_any_router_joined(const struct vrrp_group *group)
{
    const struct vrrp_router *router = first_router(group);

    while (router && !router->election_member.has_joined_election)
        router = next_router(router);
    return router != NULL;
}

static void mark_router_joined(struct vrrp_router *router, struct monotime now)
{
    if (vrrp_state_file_is_waiting_to_join(&router->state_file))
        vrrp_state_file_record_inactive(&router->state_file);
    router->is_waiting_to_join = false;
    router->election_member.has_joined_election = true;
    router->election_member.joined_at = now;
}

void vrrp_group_add_router(struct vrrp_group *group, struct vrrp_router *router,
                           struct monotime now)
{
    const bool is_first_router = !group->election.first_member;

    router->is_waiting_to_join |= has_any_router_joined(group);
    router->group = group;
    router->fsm = &group->election.fsm;
    router->is_missing_adverts = router->election_member.has_joined_election = false;
    vrrp_election_add_member(&group->election, &router->election_member);
    if (is_first_router && group->election.fsm.state == VRRP_INITIALIZE) {
        const struct vrrp_election_conditions conditions = merge_election_inputs(group);
        vrrp_fsm_init(&group->election.fsm, &conditions);
        group->election.fsm.changed_at = now;
    }
}

/*
 * Takes a router out of its group's election. It sends an advert with priority 0 only if it is the
 * group's last router. Otherwise, peers that still have it in the group would conclude that the
 * whole group resigns.
 */
static void leave_election(struct vrrp_router *router, enum vrrp_transition_reason reason,
                           struct monotime now)
{
    const enum vrrp_state state = vrrp_router_state(router);
    const bool should_resign = state == VRRP_ACTIVE && !router->group->election.first_member->next;

    vrrp_router_execute_actions(
        router, VRRP_REMOVE_ADDRESSES | (should_resign ? VRRP_SEND_RESIGNATION : 0), now);
    router->election_member.has_joined_election = false;
    vrrp_router_record_transition(router, state, reason, now);
    /* The heartbeats to the other nodes also announce the resignation. */
    router->has_resigned = should_resign;
}

void vrrp_group_stop_router(struct vrrp_router *router, enum vrrp_transition_reason reason,
                            struct monotime now)
{
    if (vrrp_router_state(router) != VRRP_INITIALIZE)
        leave_election(router, reason, now);
}

/* Copies the running election of `source_group` to the empty `target_group`. */
static void copy_election_state(struct vrrp_group *target_group,
                                const struct vrrp_group *source_group)
{
    target_group->election.fsm = source_group->election.fsm;
    target_group->may_send_address_desired_states = source_group->may_send_address_desired_states;
    target_group->should_resume_active = source_group->should_resume_active;
    target_group->address_failure = source_group->address_failure;
}

void vrrp_group_move_router(struct vrrp_router *router, struct vrrp_group *target_group,
                            struct monotime now)
{
    struct vrrp_group *source_group = router->group;
    const bool had_joined = router->election_member.has_joined_election;
    const bool was_handing_over = source_group->election.fsm.is_handing_over;

    if (!target_group->election.first_member)
        copy_election_state(target_group, source_group);
    const bool keeps_vrrp_state =
        had_joined && target_group->election.fsm.state == source_group->election.fsm.state;
    if (had_joined && !keeps_vrrp_state && source_group->election.fsm.state == VRRP_ACTIVE)
        leave_election(router, VRRP_REASON_NOT_ELIGIBLE, now);
    vrrp_election_remove_member(&source_group->election, &router->election_member);
    vrrp_group_add_router(target_group, router, now);
    if (keeps_vrrp_state)
        mark_router_joined(router, now);
    /*
     * The old and the new group are both Active, but one is in a handover and has already removed
     * its addresses. Add or remove the router's addresses to match its new group.
     */
    if (keeps_vrrp_state && target_group->election.fsm.is_handing_over != was_handing_over)
        vrrp_router_execute_actions(router,
                                    was_handing_over ? VRRP_ADD_ADDRESSES | VRRP_ANNOUNCE_ADDRESSES
                                                     : VRRP_REMOVE_ADDRESSES,
                                    now);
    update_election_timer(target_group);
}

/*
 * Whether all routers of the group can resume as Active after a restart. Routers that are waiting
 * to join are ignored.
 */

static bool may_group_resume_as_active(const struct vrrp_group *group, struct monotime now)
{
    bool has_resumable_router = false;

    for (const struct vrrp_router *router = first_router(group); router;
         router = next_router(router)) {
        if (!router->is_waiting_to_join && !vrrp_router_may_resume_as_active(router, now))
            return false;
        has_resumable_router |= !router->is_waiting_to_join;
    }
    return has_resumable_router;
}

/*
 * Starts sending the routers' desired address state to regha-net.
 *
 * Whether a restarted regha-vrrp can resume as Active depends on the link state. regha-net reports
 * that state only after it has received this first message. The message therefore requests to keep
 * the addresses as long as resuming is possible.
 */
static void start_sending_address_desired_states(struct vrrp_group *group, struct monotime now)
{
    if (!group->may_send_address_desired_states)
        group->should_resume_active = may_group_resume_as_active(group, now);
    group->may_send_address_desired_states = true;
    for (struct vrrp_router *router = first_router(group); router; router = next_router(router))
        vrrp_router_start_sending_address_desired_state(router, group->should_resume_active &&
                                                                    !router->is_waiting_to_join);
}

static void release_addresses_unless_resumed(struct vrrp_group *group)
{
    const bool must_release_addresses =
        group->should_resume_active && group->election.fsm.state != VRRP_ACTIVE;

    for (struct vrrp_router *router = must_release_addresses ? first_router(group) : NULL; router;
         router = next_router(router))
        vrrp_router_release_addresses(router);
    group->should_resume_active = false;
}

/* Brings routers that were added to a running group into the group's VRRP state. */
static void join_running_election(struct vrrp_group *group, struct monotime now)
{
    const struct vrrp_fsm *fsm = &group->election.fsm;
    const bool has_addresses = fsm->state == VRRP_ACTIVE && !fsm->is_handing_over;

    for (struct vrrp_router *router = first_router(group); router; router = next_router(router)) {
        if (router->election_member.has_joined_election || router->readiness != VRRP_ROUTER_READY)
            continue;
        mark_router_joined(router, now);
        vrrp_router_execute_actions(router,
                                    has_addresses ? VRRP_SEND_ADVERT | VRRP_ADD_ADDRESSES |
                                                        VRRP_ANNOUNCE_ADDRESSES
                                                  : VRRP_REMOVE_ADDRESSES,
                                    now);
        vrrp_router_record_transition(router, VRRP_INITIALIZE, VRRP_REASON_STARTUP, now);
    }
}

/*
 * Returns the lowest readiness among the group's routers. Routers that are waiting to join count
 * only if `include_waiting` is set.
 */
static enum vrrp_router_readiness find_lowest_readiness(const struct vrrp_group *group,
                                                        bool include_waiting)
{
    enum vrrp_router_readiness lowest_readiness = VRRP_ROUTER_READY;

    for (const struct vrrp_router *router = first_router(group); router;
         router = next_router(router))
        if ((include_waiting || !router->is_waiting_to_join) &&
            router->readiness < lowest_readiness)
            lowest_readiness = router->readiness;
    return lowest_readiness;
}

static void log_router_not_ready(struct vrrp_router *router, struct monotime now)
{
    const struct vrrp_params *params = &router->params;
    uint64_t suppressed_count;

    if (log_limit_allows(&router->log_limits.router_not_ready, VRRP_ROUTER_LOG_INTERVAL_NS, now,
                         &suppressed_count))
        log_warning("virtual router is not ready to start with its group",
                    "vrouter=%s vrid=%u interface=%s family=%s missing=\"%s\"", params->name,
                    params->vrid, params->interface, params->family == AF_INET6 ? "IPv6" : "IPv4",
                    router->readiness == VRRP_ROUTER_LINK_DOWN
                        ? "the link"
                        : "an interface address of this family, or the VRRP socket");
}

/*
 * Prepares each router's sockets. Returns whether all routers are still waiting to join the
 * election.
 */
static bool prepare_router_sockets(struct vrrp_group *group, struct monotime now)
{
    const bool is_single_router = !group->election.first_member->next;
    bool are_all_waiting = true;

    for (struct vrrp_router *router = first_router(group); router; router = next_router(router)) {
        router->readiness = vrrp_router_prepare_sockets(router, now);
        are_all_waiting &= router->is_waiting_to_join;
        if (router->is_waiting_to_join && router->readiness != VRRP_ROUTER_READY)
            vrrp_state_file_record_waiting_to_join(&router->state_file);
        if (!is_single_router && !router->election_member.has_joined_election &&
            router->readiness < VRRP_ROUTER_LINK_UNKNOWN)
            log_router_not_ready(router, now);
    }
    return are_all_waiting;
}

/*
 * Starts the group without the routers that have been unable to run for
 * INCOMPLETE_GROUP_START_DELAY_NS, because partial service is better than none. Ends this mode once
 * all routers are ready.
 */
static void update_incomplete_group_mode(struct vrrp_group *group, struct monotime now)
{
    const struct vrrp_fsm *fsm = &group->election.fsm;
    bool any_ready = false, any_link_unknown = false, all_ready = true;

    for (const struct vrrp_router *router = first_router(group); router;
         router = next_router(router)) {
        any_ready |= router->readiness == VRRP_ROUTER_READY;
        any_link_unknown |= router->readiness == VRRP_ROUTER_LINK_UNKNOWN;
        all_ready &= router->readiness == VRRP_ROUTER_READY;
    }
    if (all_ready && group->runs_without_some_routers) {
        group->runs_without_some_routers = false;
        update_election_inputs(group, now);
    }
    if (fsm->state != VRRP_INITIALIZE || !any_ready || any_link_unknown || all_ready ||
        monotime_since(fsm->changed_at, now) < INCOMPLETE_GROUP_START_DELAY_NS)
        return;
    for (struct vrrp_router *router = first_router(group); router; router = next_router(router))
        router->is_waiting_to_join |= router->readiness != VRRP_ROUTER_READY;
    group->runs_without_some_routers = true;
    update_election_inputs(group, now);
}

static void start_election(struct vrrp_group *group, struct monotime now)
{
    const struct vrrp_event event = {
        .kind = VRRP_EVENT_STARTUP,
        .should_resume_as_active =
            group->should_resume_active && may_group_resume_as_active(group, now),
    };

    for (struct vrrp_router *router = first_router(group); router; router = next_router(router))
        if (router->readiness == VRRP_ROUTER_READY)
            mark_router_joined(router, now);
    vrrp_group_handle_event(group, &event, now);
}

/*
 * After a handover or a lost election, notifies the state machine once regha-net has removed the
 * addresses of all routers.
 */
static void check_addresses_released(struct vrrp_group *group, struct monotime now)
{
    const struct vrrp_event event = {.kind = VRRP_EVENT_ADDRESSES_REMOVED};

    if (!group->election.fsm.is_handing_over && !group->election.fsm.is_stepping_down)
        return;
    for (const struct vrrp_router *router = first_router(group); router;
         router = next_router(router))
        if (router->election_member.has_joined_election &&
            !vrrp_router_are_addresses_released(router))
            return;
    vrrp_group_handle_event(group, &event, now);
}

bool vrrp_group_reconcile(struct vrrp_group *group, struct monotime now)
{
    /*
     * Wait for the first connection to regha-net, because the link states are unknown until then.
     * After a later disconnect, the last reported link states are used.
     */
    if (group->context->is_stopping ||
        (!group->may_send_address_desired_states && !group->context->is_regha_net_ready))
        return true;
    /* Reset the retry delay, because a restarted regha-net may succeed in adding the addresses. */
    if (!group->context->is_regha_net_ready)
        group->address_failure.retry_delay_ns = 0;
    update_election_inputs(group, now);
    check_addresses_released(group, now);
    start_sending_address_desired_states(group, now);

    const bool are_all_waiting = prepare_router_sockets(group, now);
    update_incomplete_group_mode(group, now);
    const enum vrrp_router_readiness readiness =
        find_lowest_readiness(group, are_all_waiting && !group->runs_without_some_routers);
    const bool is_running = group->election.fsm.state != VRRP_INITIALIZE;
    if (readiness == VRRP_ROUTER_READY && !is_running)
        start_election(group, now);
    else if (readiness < VRRP_ROUTER_LINK_UNKNOWN && is_running)
        vrrp_group_stop(group, VRRP_REASON_INTERFACE_DOWN, now);
    else if (is_running)
        join_running_election(group, now);
    if (readiness != VRRP_ROUTER_LINK_UNKNOWN)
        release_addresses_unless_resumed(group);
    /*
     * Returning false makes the caller retry. That is needed if a socket is missing. It is also
     * needed for a stopped group with several routers, because no event signals that
     * INCOMPLETE_GROUP_START_DELAY_NS has passed.
     */
    return find_lowest_readiness(group, true) != VRRP_ROUTER_NO_SOCKET &&
           (group->election.fsm.state != VRRP_INITIALIZE || !group->election.first_member->next);
}

void vrrp_group_stop(struct vrrp_group *group, enum vrrp_transition_reason reason,
                     struct monotime now)
{
    const struct vrrp_event event = {.kind = VRRP_EVENT_SHUTDOWN, .reason = reason};

    vrrp_group_handle_event(group, &event, now);
}
