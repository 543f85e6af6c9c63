/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/routers.h"

#include <assert.h>

#include "base/macro.h"
#include "vrrp/validation.h"

#define SOCKET_RETRY_INTERVAL_NS (1 * NS_PER_S)

static void handle_socket_retry_timer(struct loop_timer *timer, struct monotime now)
{
    vrrp_routers_reconcile(timer->owner, now);
}

static void handle_reghad_lost_timer(struct loop_timer *timer, struct monotime now)
{
    struct vrrp_routers *routers = timer->owner;

    log_warning("no connection to reghad: advertising a lower VRRP priority" LOG_ID(
                    "nobody tells us what to do: degraded until somebody does"),
                "routers=%s", routers->first_router ? "kept" : "none");
    routers->context.is_reghad_lost = true;
    vrrp_routers_reconcile(routers, now);
}

static bool is_timer_armed(const struct loop_timer *timer)
{
    return timer->deadline.ns != MONOTIME_NEVER.ns;
}

static void handle_reghad_recovery_timer(struct loop_timer *timer, struct monotime now)
{
    struct vrrp_routers *routers = timer->owner;

    if (routers->context.is_reghad_lost || is_timer_armed(&routers->reghad_lost_timer))
        return;
    routers->context.was_reghad_recently_absent = false;
    vrrp_routers_reconcile(routers, now);
}

static int64_t min_reghad_loss_grace_ns(const struct vrrp_routers *routers)
{
    int64_t min_ns = INT64_MAX;

    for (const struct vrrp_router *router = routers->first_router; router; router = router->next)
        min_ns = MIN(min_ns, router->desired_state.reghad_loss_grace_ns);
    return min_ns;
}

/*
 * Restores the normal priority when reghad sends desired state again.
 *
 * If reghad was gone for longer than its grace period, this node waits one more grace period before
 * it preempts a degraded Active router. That node may have lost its reghad for the same reason and
 * may be about to recover too.
 */
static void handle_reghad_reconnect(struct vrrp_routers *routers, struct monotime now)
{
    loop_timer_cancel(routers->context.loop, &routers->reghad_lost_timer);
    if (routers->context.is_reghad_lost && routers->first_router)
        (void)loop_timer_set(routers->context.loop, &routers->reghad_recovery_timer,
                             monotime_add(now, min_reghad_loss_grace_ns(routers)));
    else if (!is_timer_armed(&routers->reghad_recovery_timer))
        routers->context.was_reghad_recently_absent = false;
    routers->context.is_reghad_lost = false;
}

static void drain_sockets(void *owner, struct monotime deadline, struct monotime now)
{
    struct vrrp_routers *routers = owner;

    for (struct vrrp_dispatcher *dispatch = routers->dispatchers; dispatch;
         dispatch = dispatch->next)
        vrrp_dispatch_drain_sockets(dispatch, deadline, now);
}

static struct vrrp_dispatcher *find_dispatcher(const struct vrrp_routers *routers,
                                               const char *interface)
{
    struct vrrp_dispatcher *dispatch = routers->dispatchers;

    while (dispatch && strcmp(dispatch->interface, interface) != 0)
        dispatch = dispatch->next;
    return dispatch;
}

static bool can_receive(void *owner, const struct vrrp_params *params)
{
    const struct vrrp_dispatcher *dispatch = find_dispatcher(owner, params->interface);

    return dispatch && vrrp_dispatch_can_receive(dispatch, params);
}

void vrrp_routers_init(struct vrrp_routers *routers, struct loop *loop, const char *state_dir)
{
    memset(routers, 0, sizeof(*routers));
    routers->context = (struct vrrp_process_context){
        .loop = loop,
        .state_dir = state_dir,
        .transmitter = &routers->transmitter,
        .drain_adverts = drain_sockets,
        .can_receive = can_receive,
        .receive_callback_owner = routers,
    };
    loop_timer_init(&routers->socket_retry_timer, "open sockets", handle_socket_retry_timer,
                    routers);
    loop_timer_init(&routers->reghad_lost_timer, "orphan grace", handle_reghad_lost_timer, routers);
    loop_timer_init(&routers->reghad_recovery_timer, "attended again", handle_reghad_recovery_timer,
                    routers);
}

static struct vrrp_dispatcher *find_or_create_dispatcher(struct vrrp_routers *routers,
                                                         const char *interface)
{
    struct vrrp_dispatcher *dispatch = find_dispatcher(routers, interface);

    if (dispatch)
        return dispatch;
    dispatch = vrrp_dispatch_new(&routers->context, &routers->receive_buffers, interface);
    if (!dispatch)
        return NULL;
    dispatch->next = routers->dispatchers;
    routers->dispatchers = dispatch;
    return dispatch;
}

static void remove_dispatcher(struct vrrp_routers *routers, struct vrrp_dispatcher *dispatch)
{
    struct vrrp_dispatcher **link = &routers->dispatchers;

    while (*link != dispatch)
        link = &(*link)->next;
    *link = dispatch->next;
    vrrp_dispatch_free(dispatch);
}

static void remove_empty_groups(struct vrrp_routers *routers)
{
    for (struct vrrp_group **link = &routers->groups; *link;) {
        struct vrrp_group *group = *link;

        if (group->election.first_member) {
            link = &group->next;
            continue;
        }
        *link = group->next;
        vrrp_group_free(group);
    }
}

/*
 * Whether two routers fail over together: they have the same group name, or are the IPv4 and IPv6
 * halves of one virtual router.
 */
static bool is_same_group(const struct vrrp_desired_state *a, const struct vrrp_desired_state *b)
{
    const struct vrrp_params *params_a = &a->params, *params_b = &b->params;

    if (params_a->group[0] != '\0' || params_b->group[0] != '\0')
        return strcmp(params_a->group, params_b->group) == 0;
    return strcmp(params_a->name, params_b->name) == 0;
}

/*
 * Returns the group to which the router described by `desired_state` belongs, creating an empty
 * group if needed. Returns NULL if out of memory.
 */
static struct vrrp_group *find_or_create_group(struct vrrp_routers *routers,
                                               const struct vrrp_desired_state *desired_state,
                                               struct monotime now)
{
    for (struct vrrp_group *group = routers->groups; group; group = group->next) {
        const struct vrrp_router *router =
            group->election.first_member ? group->election.first_member->owner : NULL;
        if (router && is_same_group(&router->desired_state, desired_state))
            return group;
    }
    struct vrrp_group *group = vrrp_group_new(&routers->context, now);
    if (!group)
        return NULL;
    group->next = routers->groups;
    routers->groups = group;
    return group;
}

/* Unlinks and frees the router at `*link`. */
static void remove_router(struct vrrp_routers *routers, struct vrrp_router **link,
                          bool erase_saved_state)
{
    struct vrrp_router *router = *link;
    struct vrrp_dispatcher *dispatch = find_dispatcher(routers, router->params.interface);

    assert(dispatch); /* A dispatcher is created with its first router and freed with its last. */
    *link = router->next;
    vrrp_dispatch_register_router(dispatch, &router->params, NULL);
    if (vrrp_dispatch_has_no_routers(dispatch))
        remove_dispatcher(routers, dispatch);
    vrrp_election_remove_member(&router->group->election, &router->election_member);
    remove_empty_groups(routers);
    vrrp_router_free(router, erase_saved_state);
}

void vrrp_routers_fini(struct vrrp_routers *routers)
{
    while (routers->first_router)
        remove_router(routers, &routers->first_router, false);
    loop_timer_cancel(routers->context.loop, &routers->socket_retry_timer);
    loop_timer_cancel(routers->context.loop, &routers->reghad_lost_timer);
    loop_timer_cancel(routers->context.loop, &routers->reghad_recovery_timer);
    vrrp_net_cache_fini(&routers->context.net_cache);
}

static struct vrrp_router *find_router(const struct vrrp_routers *routers,
                                       const struct vrrp_desired_state *desired_state)
{
    struct vrrp_router *router = routers->first_router;

    while (router && !vrrp_router_has_same_identity(&router->desired_state, desired_state))
        router = router->next;
    return router;
}

static void add_router(struct vrrp_routers *routers, const struct vrrp_desired_state *desired_state,
                       struct monotime now)
{
    struct vrrp_dispatcher *dispatch =
        find_or_create_dispatcher(routers, desired_state->params.interface);
    struct vrrp_group *group = find_or_create_group(routers, desired_state, now);
    struct vrrp_router *router =
        dispatch && group ? vrrp_router_new(&routers->context, desired_state) : NULL;

    if (!router) {
        log_err("out of memory for another virtual router", "vrouter=%s",
                desired_state->params.name);
        if (dispatch && vrrp_dispatch_has_no_routers(dispatch))
            remove_dispatcher(routers, dispatch);
        remove_empty_groups(routers);
        return;
    }
    struct vrrp_router **tail_link = &routers->first_router;
    while (*tail_link)
        tail_link = &(*tail_link)->next;
    *tail_link = router;
    vrrp_group_add_router(group, router, now);
    vrrp_dispatch_register_router(dispatch, &desired_state->params, router);
    routers->needs_full_address_update = true;
}

/*
 * Applies a new desired state to an existing router, and moves the router if its group has changed.
 */
static void update_router(struct vrrp_routers *routers, struct vrrp_router *router,
                          const struct vrrp_desired_state *desired_state, struct monotime now)
{
    struct vrrp_group *group = is_same_group(&router->desired_state, desired_state)
                                   ? router->group
                                   : find_or_create_group(routers, desired_state, now);

    /*
     * regha-net identifies routers by name. After a rename, only a complete update removes the
     * entry with the old name.
     */
    routers->needs_full_address_update |=
        strcmp(router->desired_state.params.name, desired_state->params.name) != 0;
    vrrp_router_set_desired_state(router, desired_state);
    if (!group)
        log_err("out of memory for another virtual router group", "vrouter=%s",
                desired_state->params.name);
    else if (group != router->group)
        vrrp_group_move_router(router, group, now);
    remove_empty_groups(routers);
}

static bool is_router_desired(const struct vrrp_router *router,
                              const struct vrrp_desired_state *const *desired_states, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (vrrp_router_has_same_identity(&router->desired_state, desired_states[i]))
            return true;
    return false;
}

/*
 * Stops each group whose routers are all being removed. Every router sends its own resignation,
 * because non-regha routers are unaware of the grouping.
 */
static void stop_removed_groups(struct vrrp_routers *routers,
                                const struct vrrp_desired_state *const *desired_states,
                                size_t count, struct monotime now)
{
    for (struct vrrp_group *group = routers->groups; group; group = group->next) {
        const struct vrrp_election_member *member = group->election.first_member;

        while (member && !(member->has_joined_election &&
                           is_router_desired(member->owner, desired_states, count)))
            member = member->next;
        if (!member)
            vrrp_group_stop(group, VRRP_REASON_ROUTER_REMOVED, now);
    }
}

static void remove_undesired_routers(struct vrrp_routers *routers,
                                     const struct vrrp_desired_state *const *desired_states,
                                     size_t count, struct monotime now)
{
    stop_removed_groups(routers, desired_states, count, now);
    for (struct vrrp_router **link = &routers->first_router; *link;) {
        if (is_router_desired(*link, desired_states, count)) {
            link = &(*link)->next;
            continue;
        }
        vrrp_group_stop_router(*link, VRRP_REASON_ROUTER_REMOVED, now);
        remove_router(routers, link, true);
        routers->needs_full_address_update = routers->context.has_pending_messages = true;
    }
}

void vrrp_routers_set_desired_states(struct vrrp_routers *routers,
                                     const struct vrrp_desired_state *const *desired_states,
                                     size_t count, bool is_partial_update, struct monotime now)
{
    handle_reghad_reconnect(routers, now);
    if (!routers->has_received_desired_states)
        routers->has_received_desired_states = routers->needs_full_address_update =
            routers->context.has_pending_messages = true;
    if (!is_partial_update)
        remove_undesired_routers(routers, desired_states, count, now);
    for (size_t i = 0; i < count; i++) {
        const char *error = vrrp_validation_check_router_config(desired_states[i]);
        struct vrrp_router *router = find_router(routers, desired_states[i]);

        if (error)
            log_err("rejected invalid virtual router settings from reghad",
                    "vrouter=%s vrid=%u reason=\"%s\"", desired_states[i]->params.name,
                    desired_states[i]->params.vrid, error);
        else if (router)
            update_router(routers, router, desired_states[i], now);
        else
            add_router(routers, desired_states[i], now);
    }
    vrrp_routers_reconcile(routers, now);
}

void vrrp_routers_handle_reghad_disconnect(struct vrrp_routers *routers, struct monotime now)
{
    if (!routers->first_router)
        return;
    routers->context.was_reghad_recently_absent = true;
    (void)loop_timer_set(routers->context.loop, &routers->reghad_lost_timer,
                         monotime_add(now, min_reghad_loss_grace_ns(routers)));
    vrrp_routers_reconcile(routers, now);
}

void vrrp_routers_reconcile(struct vrrp_routers *routers, struct monotime now)
{
    bool are_sockets_ready = true;

    /*
     * Open the receive sockets first, because a router needs one before it starts waiting for
     * adverts.
     */
    for (struct vrrp_dispatcher *dispatch = routers->dispatchers; dispatch;
         dispatch = dispatch->next)
        are_sockets_ready &= vrrp_dispatch_update_sockets(dispatch, now);
    for (struct vrrp_group *group = routers->groups; group; group = group->next)
        are_sockets_ready &= vrrp_group_reconcile(group, now);
    if (!are_sockets_ready)
        (void)loop_timer_set(routers->context.loop, &routers->socket_retry_timer,
                             monotime_add(now, SOCKET_RETRY_INTERVAL_NS));
}

void vrrp_routers_check_addresses(struct vrrp_routers *routers, struct monotime now)
{
    for (struct vrrp_group *group = routers->groups; group; group = group->next)
        vrrp_group_check_addresses(group, now);
    /*
     * A send error may mean that the advert source address was removed. Check the sockets now,
     * because regha-net reports changes only for the interface's first address.
     */
    if (routers->context.send_failed)
        vrrp_routers_reconcile(routers, now);
    routers->context.send_failed = false;
}

void vrrp_routers_handle_address_status(struct vrrp_routers *routers,
                                        const struct net_status *status, struct monotime now)
{
    /* The result is ignored, because the retry timer is already armed if a socket is missing. */
    for (struct vrrp_router *router = routers->first_router; router; router = router->next)
        if (router->params.vrid == status->vrid && router->params.family == status->family &&
            strcmp(router->params.interface, status->interface) == 0)
            (void)vrrp_group_reconcile(router->group, now);
}

void vrrp_routers_stop(struct vrrp_routers *routers, struct monotime now)
{
    routers->context.is_stopping = true;
    for (struct vrrp_group *group = routers->groups; group; group = group->next)
        vrrp_group_stop(group, VRRP_REASON_SHUTDOWN, now);
}

bool vrrp_routers_are_addresses_released(const struct vrrp_routers *routers)
{
    for (const struct vrrp_router *router = routers->first_router; router; router = router->next)
        if (!vrrp_net_cache_are_addresses_removed(&routers->context.net_cache, &router->params))
            return false;
    return true;
}

int64_t vrrp_routers_min_interval_ns(const struct vrrp_routers *routers)
{
    int64_t interval_ns = INT64_MAX;

    for (const struct vrrp_router *router = routers->first_router; router; router = router->next)
        interval_ns = MIN(interval_ns, router->params.advert_interval_ns);
    return interval_ns;
}

struct vrrp_advert_schedule vrrp_routers_get_advert_schedule(const struct vrrp_routers *routers)
{
    struct vrrp_advert_schedule schedule = {0};

    for (const struct vrrp_router *router = routers->first_router; router; router = router->next) {
        const struct vrrp_fsm *fsm = &router->group->election.fsm;
        const int64_t interval_ns = fsm->conditions.advert_interval_ns;
        if (vrrp_router_state(router) == VRRP_ACTIVE &&
            (schedule.interval_ns == 0 || interval_ns < schedule.interval_ns))
            schedule = (struct vrrp_advert_schedule){interval_ns, fsm->deadline};
    }
    return schedule;
}
