/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/router.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>

#include "base/macro.h"

static void mark_address_desired_state_dirty(struct vrrp_router *router)
{
    router->is_address_desired_state_dirty = router->context->has_pending_messages = true;
}

bool vrrp_router_is_backup_without_active(const struct vrrp_router *router)
{
    return vrrp_router_state(router) == VRRP_BACKUP &&
           router->fsm->active_router_address.family == 0;
}

void vrrp_router_mark_status_dirty(struct vrrp_router *router)
{
    router->is_status_dirty = router->context->has_pending_messages = true;
}

struct vrrp_election_conditions vrrp_router_get_election_inputs(const struct vrrp_router *router)
{
    const struct vrrp_params *params = &router->params;

    return (struct vrrp_election_conditions){
        .advert_interval_ns = params->advert_interval_ns,
        .preempt_delay_ns = params->preempt_delay_ns,
        .link_up_delay_ns = params->link_up_delay_ns,
        .priority = router->context->is_reghad_lost ? VRRP_PRIORITY_WITHOUT_REGHAD
                                                    : router->desired_state.priority,
        .version = params->version,
        .preempt_mode = params->preempt,
        .is_allowed_to_be_active = router->desired_state.may_be_active,
        .should_hand_over_gracefully = router->desired_state.is_handing_over,
        .is_handover_target = router->desired_state.is_handover_target,
        .is_regha_net_ready = router->context->is_regha_net_ready,
        .is_reghad_unavailable = router->context->was_reghad_recently_absent,
    };
}

bool vrrp_router_has_same_identity(const struct vrrp_desired_state *a,
                                   const struct vrrp_desired_state *b)
{
    return a->params.vrid == b->params.vrid && a->params.family == b->params.family &&
           strcmp(a->params.interface, b->params.interface) == 0;
}

enum vrrp_state vrrp_router_state(const struct vrrp_router *router)
{
    return router->election_member.has_joined_election ? router->fsm->state : VRRP_INITIALIZE;
}

/* Sending adverts. */

/*
 * Returns true if self-fencing is active: the kernel blocks the addresses unless adverts are sent.
 * The nftables rules for that stay installed even if regha-net, which installed them, dies.
 */
static bool is_self_fencing_active(const struct vrrp_router *router)
{
    const struct net_status *status =
        vrrp_net_cache_find_address_status(&router->context->net_cache, &router->params);

    return router->address_desired_state.fencing_timeout_ns > 0 &&
           (!status || status->has_self_fencing);
}

static void handle_send_error(void *owner, int error)
{
    struct vrrp_router *router = owner;
    const struct vrrp_params *params = &router->params;

    router->counters.send_errors++;
    router->context->send_failed = true;
    log_limited(LOG_LEVEL_WARNING, &router->log_limits.send_error, VRRP_ROUTER_LOG_INTERVAL_NS,
                monotime_now(), "cannot send a VRRP advertisement",
                "vrouter=%s vrid=%u interface=%s error=\"%s\"", params->name, params->vrid,
                params->interface, strerror(error));
}

static void send_advert(struct vrrp_router *router, uint8_t priority, struct monotime now)
{
    const struct vrrp_params *params = &router->params;
    const struct vrrp_advert advert = {
        .priority = priority,
        .checksum_form = vrrp_packet_choose_checksum(
            &router->peer_quirks, (enum vrrp_checksum_mode)params->checksum_mode),
        .omits_link_local_address = router->peer_quirks.omits_link_local_address,
    };
    /*
     * Check the state, because a router that has just lost an election may still send adverts as
     * Backup.
     */
    const bool is_active = router->fsm->state == VRRP_ACTIVE;
    const struct vrrp_sender_options options = {
        .send_fencing_keepalive = is_active && params->transport == VRRP_TRANSPORT_UNICAST &&
                                  is_self_fencing_active(router),
        .on_error = handle_send_error,
        .owner = router,
    };

    if (!router->sender.is_open)
        return;
    vrrp_sender_queue_advert(&router->sender, params, &advert, &options);
    if (priority == 0) {
        router->counters.resignations_sent++;
        return;
    }
    router->counters.adverts_sent++;
    if (is_active)
        vrrp_state_file_record_advert(&router->state_file, now);
}

/* Adverts are sent before addresses are changed, in the order of RFC 9568 section 6.4.2. */
void vrrp_router_execute_actions(struct vrrp_router *router, unsigned actions, struct monotime now)
{
    if (!router->election_member.has_joined_election)
        return;
    if (actions & VRRP_SEND_ADVERT)
        send_advert(router, router->fsm->conditions.priority, now);
    if (actions & VRRP_SEND_RESIGNATION)
        send_advert(router, 0, now);
    if (actions & (VRRP_ADD_ADDRESSES | VRRP_REMOVE_ADDRESSES))
        router->address_desired_state.should_own_addresses = (actions & VRRP_ADD_ADDRESSES) != 0;
    if (actions & VRRP_ANNOUNCE_ADDRESSES)
        router->address_desired_state.announce_request_counter++;
    if (actions & (VRRP_ADD_ADDRESSES | VRRP_REMOVE_ADDRESSES | VRRP_ANNOUNCE_ADDRESSES))
        mark_address_desired_state_dirty(router);
}

void vrrp_router_record_transition(struct vrrp_router *router, enum vrrp_state from_state,
                                   enum vrrp_transition_reason reason, struct monotime now)
{
    const enum vrrp_state to_state = vrrp_router_state(router);
    struct vrrp_transition *transition =
        &router->transitions[router->transition_count++ % VRRP_ROUTER_TRANSITIONS_MAX];
    const bool is_abnormal = reason == VRRP_REASON_INTERFACE_DOWN ||
                             reason == VRRP_REASON_PROCESS_STALLED ||
                             reason == VRRP_REASON_CANNOT_ADD_ADDRESSES;

    *transition = (struct vrrp_transition){
        .vrid = router->params.vrid,
        .family = router->params.family,
        .from_state = (uint8_t)from_state,
        .to_state = (uint8_t)to_state,
        .reason = (uint8_t)reason,
        .occurred_at_ns = now.ns,
        .last_advert_ns = router->fsm->last_advert_received_at.ns,
    };
    memcpy(transition->name, router->params.name, sizeof(transition->name));
    if (from_state == VRRP_ACTIVE)
        vrrp_state_file_record_inactive(&router->state_file);
    if (reason == VRRP_REASON_PROCESS_STALLED)
        router->context->last_stall_at = now;
    router->has_resigned = from_state == VRRP_ACTIVE && to_state == VRRP_INITIALIZE;
    router->context->has_pending_resignation |= router->has_resigned;
    vrrp_router_mark_status_dirty(router);
    log_write(is_abnormal ? LOG_LEVEL_WARNING : LOG_LEVEL_INFO, "virtual router changed its state",
              "vrouter=%s vrid=%u interface=%s from=%s to=%s reason=%s priority=%u",
              router->params.name, router->params.vrid, router->params.interface,
              vrrp_message_state_name(from_state), vrrp_message_state_name(to_state),
              vrrp_message_reason_name(reason), router->fsm->conditions.priority);
}

/* Receiving adverts. */

/*
 * Counts and logs, with a rate limit, each way in which a received advert differs from our own
 * adverts.
 */
static void log_advert_differences(struct vrrp_router *router, const struct vrrp_advert *advert,
                                   struct monotime now)
{
    struct vrrp_counters *counters = &router->counters;
    struct vrrp_router_log_limits *log_limits = &router->log_limits;
    const struct {
        bool is_different;
        uint64_t *counter;
        struct log_limit *limit;
        const char *message;
    } differences[] = {
        {advert->interval_differs, &counters->interval_mismatches, &log_limits->interval_mismatch,
         "another VRRP router uses a different advertisement interval"},
        {advert->addresses_differ, &counters->address_mismatches, &log_limits->address_mismatch,
         "another VRRP router advertises a different list of VIPs"},
        {advert->omits_link_local_address && !router->peer_quirks.omits_link_local_address,
         &counters->address_mismatches, &log_limits->missing_link_local,
         "another VRRP router omits the link-local address from its advertisements; this node now omits it too"},
        {advert->checksum_form == VRRP_CHECKSUM_RFC9568, &counters->rfc9568_checksum_count,
         &log_limits->checksum_variant,
         "another VRRP router computes the checksum without the pseudo-header"},
    };
    char text[ADDRESS_TEXT_BYTES];

    for (size_t i = 0; i < ARRAY_SIZE(differences); i++) {
        if (!differences[i].is_different)
            continue;
        ++*differences[i].counter;
        log_limited(LOG_LEVEL_WARNING, differences[i].limit, VRRP_ROUTER_LOG_INTERVAL_NS, now,
                    differences[i].message, "vrouter=%s vrid=%u source=%s", router->params.name,
                    router->params.vrid, address_format_host(&advert->sender, text));
    }
}

enum vrrp_drop_reason vrrp_router_receive_packet(struct vrrp_router *router,
                                                 const struct vrrp_datagram *datagram,
                                                 struct vrrp_advert *ret_advert,
                                                 struct monotime now)
{
    const enum vrrp_drop_reason drop_reason =
        vrrp_packet_decode(datagram, &router->params, ret_advert);

    if (drop_reason != VRRP_ACCEPTED) {
        router->counters.discarded[drop_reason]++;
        return drop_reason;
    }
    router->counters.adverts_received++;
    router->counters.resignations_received += ret_advert->priority == 0;
    log_advert_differences(router, ret_advert, now);
    vrrp_packet_update_peer_quirks(&router->peer_quirks, ret_advert);
    vrrp_state_file_record_peer_quirks(&router->state_file, &router->peer_quirks);
    return VRRP_ACCEPTED;
}

/* Creating, configuring and freeing a router. */

/*
 * Updates the desired address state for regha-net, including the self-fencing timeout.
 *
 * The self-fencing rules recognise adverts by their packet mark, so self-fencing is disabled if the
 * socket cannot set marks. Before a socket is open, marks are assumed to work, so that a restart
 * keeps the existing rules.
 */
static void update_address_desired_state(struct vrrp_router *router)
{
    const bool can_mark_packets = !router->sender.is_open || router->sender.can_set_mark;
    const struct vrrp_params *params = &router->params;
    struct net_address_desired_state *desired_state = &router->address_desired_state;

    static_assert(sizeof(desired_state->name) == sizeof(params->name), "names of one length");
    static_assert(sizeof(desired_state->addresses) == sizeof(params->addresses),
                  "as many addresses");
    /* If the addresses changed, restart the address conflict detection with the new ones. */
    if (desired_state->address_count != params->address_count ||
        memcmp(desired_state->addresses, params->addresses, sizeof(params->addresses)) != 0)
        router->conflict_detector.ownership.is_detection_enabled = false;
    memcpy(desired_state->name, params->name, sizeof(desired_state->name));
    memcpy(desired_state->interface, params->interface, sizeof(desired_state->interface));
    memcpy(desired_state->addresses, params->addresses, sizeof(desired_state->addresses));
    desired_state->vrid = params->vrid;
    desired_state->family = params->family;
    desired_state->address_count = params->address_count;
    desired_state->announce_repeat_count = params->announce_repeat_count;
    desired_state->announce_interval_ns = params->announce_interval_ns;
    desired_state->fencing_timeout_ns = can_mark_packets ? params->fencing_timeout_ns : 0;
    desired_state->virtual_mac = params->virtual_mac;
    mark_address_desired_state_dirty(router);
}

/*
 * Stores a new desired state. The current advert source address is kept while the send socket is
 * open, or if the desired state names none.
 */
static void apply_desired_state(struct vrrp_router *router,
                                const struct vrrp_desired_state *desired_state)
{
    /* Copy the padding too, because the structs are compared with memcmp(). */
    memcpy(&router->desired_state, desired_state, sizeof(*desired_state));
    router->params = desired_state->params;
    if (router->sender.is_open || router->params.source.family == 0)
        router->params.source = router->sender.source;
    memcpy(router->counters.name, desired_state->params.name, sizeof(router->counters.name));
    router->counters.vrid = desired_state->params.vrid;
    router->counters.family = desired_state->params.family;
    update_address_desired_state(router);
    vrrp_router_mark_status_dirty(router);
}

struct vrrp_router *vrrp_router_new(struct vrrp_process_context *context,
                                    const struct vrrp_desired_state *desired_state)
{
    struct vrrp_router *router = calloc(1, sizeof(*router));
    struct err err;

    if (!router)
        return NULL;
    router->context = context;
    vrrp_sender_init(&router->sender, context->transmitter);
    apply_desired_state(router, desired_state);
    router->election_member = (struct vrrp_election_member){
        .vrid = desired_state->params.vrid,
        .family = desired_state->params.family,
        .name = router->counters.name,
        .owner = router,
    };
    if (vrrp_state_file_open(&router->state_file, context->state_dir, &desired_state->params,
                             &err) < 0)
        log_warning(
            "cannot save the VRRP state; this virtual router will not resume its state after a restart of regha-vrrp",
            "vrouter=%s reason=\"%s\"", desired_state->params.name, err.text);
    router->is_waiting_to_join = vrrp_state_file_is_waiting_to_join(&router->state_file);
    router->peer_quirks = vrrp_state_file_read_peer_quirks(&router->state_file);
    return router;
}

void vrrp_router_free(struct vrrp_router *router, bool erase_saved_state)
{
    if (!router)
        return;
    while (router->conflict_detector.first_conflict) {
        struct vrrp_conflict *conflict = router->conflict_detector.first_conflict;

        router->conflict_detector.first_conflict = conflict->next;
        free(conflict);
    }
    vrrp_sender_close(&router->sender);
    vrrp_state_file_close(&router->state_file, erase_saved_state);
    free(router);
}

void vrrp_router_set_desired_state(struct vrrp_router *router,
                                   const struct vrrp_desired_state *desired_state)
{
    if (memcmp(desired_state, &router->desired_state, sizeof(*desired_state)) != 0)
        apply_desired_state(router, desired_state);
}

/*
 * Returns the source address for adverts. The configured address is preferred, because peers may
 * accept no other. Otherwise the interface's first address is used. IPv6 multicast needs a
 * link-local source (RFC 9568 section 5.1.2.1).
 */
static const struct address *choose_source_address(const struct vrrp_router *router,
                                                   const struct net_link *link)
{
    const struct vrrp_params *params = &router->desired_state.params;
    const bool is_source_usable = params->family != AF_INET6 ||
                                  params->transport == VRRP_TRANSPORT_UNICAST ||
                                  address_is_link_local(&params->source);

    if (params->source.family != 0 && is_source_usable)
        return &params->source;
    return params->family == AF_INET6 ? &link->ipv6 : &link->ipv4;
}

/*
 * Selects the interface to send adverts from. With `virtual_mac`, multicast adverts use a device
 * with the virtual MAC address that regha-net creates, so that bridges learn its location (RFC 9568
 * section 7.3).
 *
 * Unicast adverts do not use that device. A Backup's ARP requests from it would make bridges
 * forward the virtual MAC address to the Backup.
 */
static enum vrrp_router_readiness find_send_interface(const struct vrrp_router *router,
                                                      const struct net_link *link,
                                                      struct vrrp_socket_iface *iface)
{
    const struct vrrp_params *params = &router->params;
    const struct net_status *status =
        vrrp_net_cache_find_address_status(&router->context->net_cache, params);

    *iface = (struct vrrp_socket_iface){
        .interface = link->interface, .ifindex = link->ifindex, .family = params->family};
    if (!params->virtual_mac || params->transport != VRRP_TRANSPORT_MULTICAST)
        return VRRP_ROUTER_READY;
    /* If regha-net's status names no separate virtual MAC device, the status is out of date. */
    if (!status || strcmp(status->device, status->interface) == 0)
        return VRRP_ROUTER_LINK_UNKNOWN;
    iface->interface = status->device;
    iface->ifindex = status->device_ifindex;
    iface->is_source_on_other_iface = true;
    return iface->ifindex == 0 ? VRRP_ROUTER_NO_SOCKET : VRRP_ROUTER_READY;
}

/*
 * Whether the advert source address is present on this host. The interface's first IPv4 address
 * needs no check, because regha-net has just reported it.
 */
static bool is_source_address_present(const struct vrrp_router *router, const struct net_link *link,
                                      const struct address *source, struct monotime now)
{
    return source->family != AF_INET || address_is_same(source, &link->ipv4) ||
           vrrp_sender_is_source_usable(router->sender.tx, link->interface, link->ifindex, source,
                                        now);
}

static int fail_missing_source_address(struct vrrp_router *router, const struct address *source,
                                       struct err *err)
{
    char text[ADDRESS_TEXT_BYTES];

    vrrp_sender_close(&router->sender);
    return err_set(err, EADDRNOTAVAIL, "the VRRP source address %s is not configured on this host",
                   address_format_host(source, text));
}

/*
 * Opens or updates the sockets for sending adverts. Returns false if that is impossible in the
 * link's current state.
 */
static bool open_send_sockets(struct vrrp_router *router, const struct net_link *link,
                              const struct vrrp_socket_iface *iface, struct monotime now)
{
    const struct address *desired_source = choose_source_address(router, link);
    uint64_t suppressed_count;
    struct err err;

    if (desired_source->family != router->params.family) {
        vrrp_sender_close(&router->sender);
        return false;
    }
    const int r =
        is_source_address_present(router, link, desired_source, now)
            ? vrrp_sender_configure(&router->sender, &router->params, iface, desired_source, &err)
            : fail_missing_source_address(router, desired_source, &err);
    if (r < 0) {
        if (log_limit_allows(&router->log_limits.socket_error, VRRP_ROUTER_LOG_INTERVAL_NS, now,
                             &suppressed_count))
            log_warning("virtual router cannot send VRRP advertisements",
                        "vrouter=%s vrid=%u reason=\"%s\"", router->params.name,
                        router->params.vrid, err.text);
        return false;
    }
    router->params.source = *desired_source;
    if (r == 0)
        return true;
    if (!router->sender.can_set_mark && router->params.fencing_timeout_ns > 0)
        log_warning("cannot set the fwmark on VRRP advertisements; the VIPs have no self-fencing",
                    "vrouter=%s vrid=%u", router->params.name, router->params.vrid);
    update_address_desired_state(router);
    /*
     * Report the new source address, because the other nodes accept adverts only from reported
     * sources.
     */
    vrrp_router_mark_status_dirty(router);
    return true;
}

/*
 * Whether a missing receive socket keeps the router from running. A Backup that cannot receive
 * adverts would consider a live Active router dead. An Active router can continue without
 * receiving.
 */
static bool is_unable_to_receive(const struct vrrp_router *router)
{
    const struct vrrp_process_context *context = router->context;

    return vrrp_router_state(router) != VRRP_ACTIVE && context->can_receive &&
           !context->can_receive(context->receive_callback_owner, &router->params);
}

enum vrrp_router_readiness vrrp_router_prepare_sockets(struct vrrp_router *router,
                                                       struct monotime now)
{
    const struct net_link *link =
        vrrp_net_cache_find_link(&router->context->net_cache, router->params.interface);
    struct vrrp_socket_iface iface;

    if (!link)
        return VRRP_ROUTER_LINK_UNKNOWN;
    if (link->ifindex == 0 || !link->is_up)
        return VRRP_ROUTER_LINK_DOWN;
    const enum vrrp_router_readiness readiness = find_send_interface(router, link, &iface);
    if (readiness != VRRP_ROUTER_READY)
        return readiness;
    return open_send_sockets(router, link, &iface, now) && !is_unable_to_receive(router)
               ? VRRP_ROUTER_READY
               : VRRP_ROUTER_NO_SOCKET;
}

void vrrp_router_start_sending_address_desired_state(struct vrrp_router *router,
                                                     bool keep_addresses)
{
    if (router->may_send_address_desired_state)
        return;
    router->may_send_address_desired_state = true;
    router->address_desired_state.should_own_addresses = keep_addresses;
    mark_address_desired_state_dirty(router);
}

/*
 * A restarted regha-vrrp resumes as Active only if no peer can have taken over:
 * - its last advert was less than three intervals ago;
 * - self-fencing, if enabled, has not blocked the addresses yet;
 * - the addresses are still present.
 *
 * A missing status counts as present, because a restarted regha-net keeps existing addresses until
 * it receives the desired state.
 */
bool vrrp_router_may_resume_as_active(const struct vrrp_router *router, struct monotime now)
{
    const struct net_status *status =
        vrrp_net_cache_find_address_status(&router->context->net_cache, &router->params);
    int64_t max_advert_age_ns = vrrp_params_min_active_down_ns(router->params.advert_interval_ns);

    if ((!status || status->has_self_fencing) && router->params.fencing_timeout_ns > 0 &&
        router->params.fencing_timeout_ns < max_advert_age_ns)
        max_advert_age_ns = router->params.fencing_timeout_ns;
    return (!status ||
            vrrp_net_cache_has_all_addresses(&router->context->net_cache, &router->params)) &&
           vrrp_state_file_has_recent_advert(&router->state_file, max_advert_age_ns, now);
}

void vrrp_router_release_addresses(struct vrrp_router *router)
{
    router->address_desired_state.should_own_addresses = false;
    mark_address_desired_state_dirty(router);
}

bool vrrp_router_are_addresses_released(const struct vrrp_router *router)
{
    const struct vrrp_net_cache *net_cache = &router->context->net_cache;

    return !router->is_address_desired_state_dirty &&
           vrrp_net_cache_find_address_status(net_cache, &router->params) &&
           vrrp_net_cache_are_addresses_removed(net_cache, &router->params);
}

void vrrp_router_get_status(const struct vrrp_router *router, struct vrrp_status *ret_status)
{
    const struct vrrp_fsm *fsm = router->fsm;
    const enum vrrp_state state = vrrp_router_state(router);
    const bool is_active = state == VRRP_ACTIVE;

    *ret_status = (struct vrrp_status){
        .vrid = router->params.vrid,
        .family = router->params.family,
        .state = (uint8_t)state,
        .priority = fsm->conditions.priority,
        .may_be_active = fsm->conditions.is_allowed_to_be_active,
        .is_reghad_lost = router->context->is_reghad_lost,
        .is_regha_net_connected = router->context->is_regha_net_ready,
        .state_changed_ns = fsm->changed_at.ns,
        .active_address =
            is_active ? router->params.source : router->election_member.active_router_address,
        .active_priority = is_active ? fsm->conditions.priority : fsm->active_router_priority,
        .advert_interval_ns =
            is_active ? router->params.advert_interval_ns : fsm->active_advert_interval_ns,
        .active_down_interval_ns = vrrp_fsm_active_down_interval_ns(fsm),
        .is_missing_adverts = router->is_missing_adverts && state == VRRP_BACKUP &&
                              fsm->active_router_address.family != 0,
        .source = router->params.source,
        .last_stall_at_ns = router->context->last_stall_at.ns,
    };
    memcpy(ret_status->name, router->params.name, sizeof(ret_status->name));
    memcpy(ret_status->interface, router->params.interface, sizeof(ret_status->interface));
}
