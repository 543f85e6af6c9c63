/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/addresses.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>

#include "base/cleanup.h"
#include "base/log.h"
#include "base/os/process.h"
#include "vrrp/net/address/announce.h"
#include "vrrp/net/address/requester.h"
#include "vrrp/net/address/state.h"
#include "vrrp/net/clients/stale_clients.h"
#include "vrrp/net/fencing/self_fencing.h"
#include "vrrp/net/vmac/macvlan.h"

/*
 * Status reports to reghad and regha-vrrp, and log messages.
 *
 * A status is sent when it differs from the last one sent. If only counters changed, it is sent at
 * most once a second.
 */

#define CHANGE_LOG_INTERVAL_NS      NS_PER_S
#define MISSING_TAG_LOG_INTERVAL_NS (60 * 60 * NS_PER_S)

struct net_status_reporter {
    struct net_status_sink sink;
    /* The MAC address list that was last sent, and the link table's change count at that time. */
    struct net_macs last_sent_macs;
    uint32_t links_change_count;
    struct log_limit failure_log_limit, readded_log_limit, leftover_log_limit, send_error_log_limit,
        missing_tag_log_limit;
};

static struct net_status build_status(const struct net_state *state,
                                      struct net_desired_router *router, struct monotime now)
{
    struct net_status status;
    bool is_converged = true;

    /* Clear the padding too, because the status is compared with memcmp(). */
    memset(&status, 0, sizeof(status));
    memcpy(status.name, router->desired_state.name, sizeof(status.name));
    memcpy(status.interface, router->desired_state.interface, sizeof(status.interface));
    status.vrid = router->desired_state.vrid;
    status.family = router->desired_state.family;
    status.should_own_addresses = router->desired_state.should_own_addresses;
    status.address_count = router->desired_state.address_count;
    memcpy(status.addresses, router->desired_state.addresses, sizeof(status.addresses));
    for (size_t i = 0; i < router->desired_state.address_count; i++) {
        const struct net_desired_address *desired_address =
            &state->desired.addresses[router->first_address_index + i];

        status.is_address_present[i] =
            net_reconcile_is_address_present(&state->reconciler, desired_address);
        is_converged &= net_reconcile_is_in_desired_state(&state->reconciler, desired_address);
        if (status.error == 0)
            status.error = desired_address->error;
    }
    if (is_converged && (!router->is_converged || router->last_sent_status.should_own_addresses !=
                                                      status.should_own_addresses))
        router->converged_at = now;
    router->is_converged = is_converged;
    status.is_converged = is_converged;
    status.announcement_count = router->announcement_count;
    status.readded_address_count = router->readded_address_count;
    status.removed_stale_address_count = router->removed_stale_address_count;
    status.has_self_fencing = router->has_self_fencing;
    status.fencing_rebuild_count = router->fencing_rebuild_count;
    status.converged_at_ns = router->converged_at.ns;
    const struct net_link_entry *device =
        net_link_find_by_index(&state->links, router->device_ifindex);
    if (device != NULL) {
        memcpy(status.device, device->link.name, sizeof(status.device));
        status.device_ifindex = device->link.ifindex;
    }
    return status;
}

static void log_status(const struct net_status *status, const struct net_status *previous_status)
{
    if (status->is_converged &&
        (!previous_status->is_converged ||
         previous_status->should_own_addresses != status->should_own_addresses))
        log_info(status->should_own_addresses ? "the VIPs are assigned to this node"
                                              : "the VIPs are not assigned to this node",
                 "router=%s vrid=%u interface=%s addresses=%u", status->name, status->vrid,
                 status->interface, status->address_count);
    if (status->error != 0 && status->error != previous_status->error)
        log_err("cannot add or remove the VIPs",
                "router=%s vrid=%u interface=%s hold=%d error=\"%s\"", status->name, status->vrid,
                status->interface, status->should_own_addresses, strerror(status->error));
}

static void send_status(const struct net_status_reporter *reporter, const struct net_state *state,
                        struct net_desired_router *router, bool include_counters,
                        struct monotime now)
{
    const struct net_status status = build_status(state, router, now);
    struct net_status status_to_compare = status;

    if (!include_counters)
        status_to_compare.announcement_count = router->last_sent_status.announcement_count;
    if (router->is_status_sent &&
        memcmp(&status_to_compare, &router->last_sent_status, sizeof(status_to_compare)) == 0)
        return;
    log_status(&status, &router->last_sent_status);
    router->last_sent_status = status;
    router->is_status_sent = true;
    reporter->sink.send(reporter->sink.owner, &net_message_address_status, &status);
}

static void send_link_status(const struct net_status_reporter *reporter,
                             const struct net_state *state, struct net_desired_interface *interface)
{
    const struct net_link link =
        net_link_build_status(&state->links, interface->name, &state->reconciler);
    char text[ADDRESS_TEXT_BYTES];

    if (interface->is_status_sent && memcmp(&link, &interface->last_sent_status, sizeof(link)) == 0)
        return;
    log_info("interface state changed", "interface=%s index=%u up=%d address=%s", link.interface,
             link.ifindex, link.is_up,
             link.ipv4.family != 0 ? address_format(&link.ipv4, text) : "none");
    interface->last_sent_status = link;
    interface->is_status_sent = true;
    reporter->sink.send(reporter->sink.owner, &net_message_link_status, &link);
}

static void send_mac_addresses(struct net_status_reporter *reporter, const struct net_links *links)
{
    struct net_macs macs = {0};

    for (size_t i = 0; i < links->count && macs.used_bytes < sizeof(macs.addresses); i++) {
        memcpy(macs.addresses + macs.used_bytes, links->entries[i].link.mac, NET_MAC_BYTES);
        macs.used_bytes += NET_MAC_BYTES;
    }
    reporter->last_sent_macs = macs;
    reporter->sink.send(reporter->sink.owner, &net_message_mac_addresses, &macs);
}

/*
 * Sends each status that changed. A change of only the announcement count is sent only if
 * `include_counters` is set.
 */
static void send_changed_statuses(struct net_status_reporter *reporter, struct net_state *state,
                                  bool include_counters, struct monotime now)
{
    if (state->links.change_count != reporter->links_change_count)
        send_mac_addresses(reporter, &state->links);
    reporter->links_change_count = state->links.change_count;
    for (size_t i = 0; i < state->desired.interface_count; i++)
        send_link_status(reporter, state, &state->desired.interfaces[i]);
    for (size_t i = 0; i < state->desired.router_count; i++)
        send_status(reporter, state, &state->desired.routers[i], include_counters, now);
}

/*
 * Logs that an address was added repeatedly, but the kernel still reports it without the route
 * metric that identifies regha's addresses.
 */
static void log_address_without_regha_tag(struct net_status_reporter *reporter,
                                          const struct net_address_change *change,
                                          struct monotime now)
{
    char text[ADDRESS_TEXT_BYTES];
    struct utsname system_info;
    uint64_t suppressed_count;

    if (uname(&system_info) < 0 ||
        !log_limit_allows(&reporter->missing_tag_log_limit, MISSING_TAG_LOG_INTERVAL_NS, now,
                          &suppressed_count))
        return;
    log_err(
        "a VIP lost the attributes that regha set: another program also manages it, or the kernel is too old",
        "address=%s release=%s needs=4.18", address_format(&change->address, text),
        system_info.release);
}

/*
 * Logs an address change that failed, restored an address or removed a leftover one. `error` is 0
 * or an errno.
 */
static void log_address_change(struct net_status_reporter *reporter,
                               const struct net_address_change *change,
                               enum net_address_change_result outcome, int error,
                               struct monotime now)
{
    char text[ADDRESS_TEXT_BYTES];

    (void)address_format(&change->address, text);
    if (outcome == NET_ADDRESS_CHANGE_FAILED)
        log_limited(LOG_LEVEL_ERR, &reporter->failure_log_limit, CHANGE_LOG_INTERVAL_NS, now,
                    "the kernel rejected a change to a VIP",
                    "address=%s index=%u change=%s error=\"%s\"", text, change->ifindex,
                    change->kind == NET_CHANGE_REMOVE_ADDRESS ? "remove" : "add", strerror(error));
    if (outcome == NET_ADDRESS_READDED_AFTER_LOSS)
        log_limited(LOG_LEVEL_WARNING, &reporter->readded_log_limit, CHANGE_LOG_INTERVAL_NS, now,
                    "another program removed a VIP, restoring it" LOG_ID(
                        "somebody removed an address that is held here, it was put back"),
                    "address=%s index=%u", text, change->ifindex);
    if (outcome == NET_ADDRESS_LEFTOVER_REMOVED)
        log_limited(LOG_LEVEL_INFO, &reporter->leftover_log_limit, CHANGE_LOG_INTERVAL_NS, now,
                    "removed a stale VIP", "address=%s index=%u", text, change->ifindex);
}

/*
 * File in which the original sysctl values are saved, so that a restarted regha-net can restore
 * them.
 */
#define SAVED_SYSCTLS_PATH PROCESS_RUNTIME_DIR "/net/sysctls"
/*
 * Maximum number of address changes per callback. Further changes follow after other descriptors
 * were served.
 */
#define ADDRESS_CHANGES_PER_PASS_MAX 1024
/* Minimum time between two rounds of address lifetime renewals. */
#define LIFETIME_RENEWAL_INTERVAL_MIN_NS (NET_ADDRESS_RENEW_INTERVAL_NS / 2)
#define NETLINK_REPLY_TIMEOUT_NS         (100 * NS_PER_MS)
#define NETLINK_POLL_INTERVAL_NS         (20 * NS_PER_MS)
#define LOG_INTERVAL_NS                  NS_PER_S

struct net_address_manager {
    struct loop *loop;
    struct net_observer *netlink_observer;
    struct net_address_requester *netlink_requester;
    struct net_announcer announcer;
    struct net_self_fencing *self_fencing;
    struct net_macvlan_manager *macvlan_manager;
    struct net_stale_clients *stale_client_tracker;
    struct net_status_reporter reporter;
    struct net_state state;
    struct loop_timer reconcile_timer;
    struct loop_timer announce_timer;
    uint32_t dump_generation;     /* Generation number of the last full netlink dump. */
    bool is_reading_netlink_dump; /* A netlink dump of all links and addresses is being read. */
    bool links_changed;
    bool has_change_backlog; /* More address changes are pending than fit in one callback. */
    bool is_shut_down;       /* Shutting down; events are ignored. */
    /* Something changed that may need to be reported to reghad and regha-vrrp. */
    bool has_unreported_changes;
    /* Time since which netlink replies have been outstanding; 0 if none are. */
    struct monotime awaiting_replies_since;
    struct monotime now; /* Time of the current callback. */
    struct log_limit memory_log_limit;
};

static void run_reconcile_pass(void *owner, struct monotime now);

/* Handling of link and address events from the kernel. */

/* Whether the event adds or changes an address. A lifetime renewal does not count as a change. */
static bool has_address_changed(const struct net_observed_address *known_entry,
                                const struct net_observed_address *event)
{
    return known_entry == NULL || known_entry->is_added_by_regha != event->is_added_by_regha ||
           known_entry->is_usable_as_source != event->is_usable_as_source ||
           known_entry->scope != event->scope;
}

/*
 * Records an address from a netlink event or dump. A dump does not show when the address was last
 * renewed, so the time of its last event is kept.
 */
static void handle_address_event(void *owner, const struct net_observed_address *event,
                                 bool is_removed)
{
    struct net_address_manager *addresses = owner;
    struct net_observed_address entry = *event;
    const struct net_observed_address *known_entry = net_observed_find_address(
        &addresses->state.observed_addresses, event->ifindex, &event->address);
    uint64_t suppressed_count;

    /*
     * regha has installed a local route as a placeholder, but has not added the address itself yet.
     * Ignore another program's copy of the address, because regha is about to replace it.
     */
    if (known_entry != NULL && known_entry->is_placeholder_route && !event->is_added_by_regha)
        return;
    const bool has_changed = is_removed || has_address_changed(known_entry, event);
    addresses->has_unreported_changes |= has_changed;
    addresses->state.links.change_count += has_changed && !event->is_added_by_regha;
    if (is_removed) {
        net_observed_remove_address(&addresses->state.observed_addresses, event->ifindex,
                                    &event->address);
        return;
    }
    if (event->address.family == AF_INET && !event->is_added_by_regha)
        net_link_mark_has_ipv4(&addresses->state.links, event->ifindex);
    entry.dump_generation = addresses->dump_generation;
    if (addresses->is_reading_netlink_dump) {
        entry.last_event_at =
            known_entry != NULL ? known_entry->last_event_at : (struct monotime){0};
        entry.valid_lifetime_s =
            known_entry != NULL ? known_entry->valid_lifetime_s : event->valid_lifetime_s;
    }
    if (!net_state_reserve_address_slot(&addresses->state) &&
        log_limit_allows(&addresses->memory_log_limit, LOG_INTERVAL_NS, addresses->now,
                         &suppressed_count))
        log_err("out of memory, some IP addresses are not monitored", "known=%zu",
                addresses->state.observed_addresses.count);
    /* This fails only without memory, which was logged above. */
    (void)net_observed_upsert_address(&addresses->state.observed_addresses, &entry);
}

static void handle_link_event(void *owner, const struct net_link_info *link, bool is_removed)
{
    struct net_address_manager *addresses = owner;

    addresses->has_unreported_changes = true;
    addresses->links_changed = true;
    if (is_removed) {
        net_link_remove(&addresses->state.links, link->ifindex);
        net_observed_remove_link_addresses(&addresses->state.observed_addresses, link->ifindex);
        return;
    }
    const int needs_announce =
        net_link_upsert(&addresses->state.links, link, addresses->dump_generation);
    if (needs_announce < 0)
        log_err("out of memory, an interface is not monitored", "interface=%s", link->name);
    if (needs_announce > 0)
        net_announce_restart_on_interface(&addresses->state, link->name, addresses->now);
}

static void handle_ipv6_forwarding_event(void *owner, uint32_t ifindex, bool is_forwarding)
{
    const struct net_address_manager *addresses = owner;
    const struct net_link_entry *known_entry =
        net_link_find_by_index(&addresses->state.links, ifindex);
    struct net_link_info link;

    if (known_entry == NULL || known_entry->link.is_ipv6_router == is_forwarding)
        return;
    link = known_entry->link;
    link.is_ipv6_router = is_forwarding;
    handle_link_event(owner, &link, false);
}

static void handle_dump_begin(void *owner)
{
    struct net_address_manager *addresses = owner;

    addresses->dump_generation++;
    addresses->is_reading_netlink_dump = true;
}

static void handle_dump_end(void *owner)
{
    struct net_address_manager *addresses = owner;

    net_observed_remove_missing_from_dump(&addresses->state.observed_addresses,
                                          addresses->dump_generation);
    net_link_remove_missing(&addresses->state.links, addresses->dump_generation);
    addresses->is_reading_netlink_dump = false;
    addresses->links_changed = true;
    addresses->has_unreported_changes = true;
}

static void read_netlink_events(void *owner)
{
    struct net_address_manager *addresses = owner;

    (void)net_observer_read_events(addresses->netlink_observer, addresses->now);
    if (addresses->links_changed) {
        net_desired_resolve_devices(&addresses->state.desired, &addresses->state.links);
        net_macvlan_request_reconcile(addresses->macvlan_manager);
    }
    addresses->links_changed = false;
}

/*
 * Sends the gratuitous ARP and Neighbor Advertisements that are due. While addresses remain to be
 * added, only the first announcement of each address is sent and the repeats are postponed.
 */
static void send_announcements(struct net_address_manager *addresses)
{
    const struct monotime next_run_at =
        addresses->has_change_backlog
            ? net_announce_send_initial(&addresses->announcer, &addresses->state, addresses->now)
            : net_announce_send_all_due(&addresses->announcer, &addresses->state, addresses->now);

    /* On -ENOMEM, the next event sends the announcements. */
    (void)loop_timer_set(addresses->loop, &addresses->announce_timer, next_run_at);
}

static void handle_announce_timer(struct loop_timer *timer, struct monotime now)
{
    struct net_address_manager *addresses = timer->owner;

    addresses->now = now;
    send_announcements(addresses);
}

/* Applying address changes. */

static void handle_netlink_reply(void *owner, const struct net_address_change *change, int error,
                                 struct monotime now)
{
    struct net_address_manager *addresses = owner;
    /* Ignore an allocation failure here; it is logged when the address event arrives. */
    (void)net_state_reserve_address_slot(&addresses->state);
    const enum net_address_change_result outcome =
        net_reconcile_handle_reply(&addresses->state.reconciler, change, error, now);

    if (outcome == NET_ADDRESS_LIFETIME_RENEWED)
        return;
    addresses->has_unreported_changes = true;
    log_address_change(&addresses->reporter, change, outcome, error, now);
    if (outcome != NET_ADDRESS_CHANGE_FAILED)
        net_stale_clients_record_address_move(addresses->stale_client_tracker, &change->address,
                                              change->kind != NET_CHANGE_REMOVE_ADDRESS, now);
    if (change->desired_index == NET_RECONCILE_NO_INDEX)
        return;
    struct net_desired_router *router =
        &addresses->state.desired
             .routers[addresses->state.desired.router_indexes[change->desired_index]];
    const struct net_desired_address *desired_address =
        &addresses->state.desired.addresses[change->desired_index];
    if (outcome == NET_ADDRESS_READDED_AFTER_LOSS &&
        desired_address->adds_in_rate_window == NET_ADDRESS_ADDS_PER_SECOND_MAX &&
        !net_reconcile_is_in_desired_state(&addresses->state.reconciler, desired_address) &&
        net_reconcile_is_address_present(&addresses->state.reconciler, desired_address))
        log_address_without_regha_tag(&addresses->reporter, change, now);
    router->readded_address_count += outcome == NET_ADDRESS_READDED_AFTER_LOSS;
    router->removed_stale_address_count += outcome == NET_ADDRESS_LEFTOVER_REMOVED;
    if (outcome == NET_ADDRESS_ADDED || outcome == NET_ADDRESS_READDED_AFTER_LOSS)
        net_announce_rate_start_schedule(
            &addresses->state.desired.announce_schedules[change->desired_index],
            router->desired_state.announce_repeat_count, router->desired_state.announce_interval_ns,
            now);
}

/*
 * Sends the address changes to the kernel in batches, and announces each batch as soon as it is
 * applied. Returns whether all changes were sent.
 */
static bool apply_address_changes(struct net_address_manager *addresses,
                                  const struct net_address_change *changes, size_t count)
{
    for (size_t i = 0; i < count;) {
        const int sent_count = net_address_requester_send(addresses->netlink_requester, changes + i,
                                                          count - i, addresses->now);

        if (sent_count < 0) {
            log_limited(LOG_LEVEL_ERR, &addresses->reporter.send_error_log_limit,
                        CHANGE_LOG_INTERVAL_NS, addresses->now,
                        "cannot send a netlink request, retrying", "error=\"%s\"",
                        strerror(-sent_count));
            return false;
        }
        i += (size_t)sent_count;
        read_netlink_events(addresses);
        (void)net_announce_send_initial(&addresses->announcer, &addresses->state, addresses->now);
    }
    return true;
}

/*
 * Returns true if no netlink replies are outstanding. After a timeout the replies count as lost:
 * the function reads all addresses from the kernel again and returns true.
 */
static bool check_netlink_replies(struct net_address_manager *addresses)
{
    if (net_address_requester_pending_count(addresses->netlink_requester) == 0) {
        addresses->awaiting_replies_since = (struct monotime){0};
        return true;
    }
    if (addresses->awaiting_replies_since.ns == 0)
        addresses->awaiting_replies_since = addresses->now;
    if (monotime_since(addresses->awaiting_replies_since, addresses->now) <
        NETLINK_REPLY_TIMEOUT_NS)
        return false;
    log_warning("netlink replies were lost, rereading all addresses", "outstanding=%zu",
                net_address_requester_pending_count(addresses->netlink_requester));
    net_address_requester_discard_pending(addresses->netlink_requester);
    net_observer_resync(addresses->netlink_observer, addresses->now);
    addresses->awaiting_replies_since = (struct monotime){0};
    return true;
}

/*
 * Applies the address changes that are needed to reach the desired state. Returns the time of the
 * next run.
 */
static struct monotime converge_addresses(struct net_address_manager *addresses)
{
    struct net_address_change changes[ADDRESS_CHANGES_PER_PASS_MAX];
    struct monotime next_run_at = MONOTIME_NEVER;
    addresses->state.reconciler.were_all_events_renewals = !addresses->has_unreported_changes;
    const size_t count =
        net_reconcile_compute_changes(&addresses->state.reconciler, addresses->now, changes,
                                      ADDRESS_CHANGES_PER_PASS_MAX, &next_run_at);

    addresses->has_change_backlog = false;
    if (count > 0 &&
        (!apply_address_changes(addresses, changes, count) || !check_netlink_replies(addresses)))
        return monotime_add(addresses->now, NETLINK_POLL_INTERVAL_NS);
    addresses->has_change_backlog = count == ADDRESS_CHANGES_PER_PASS_MAX;
    if (count > 0 && !addresses->has_change_backlog && !addresses->has_unreported_changes)
        return monotime_min(next_run_at,
                            monotime_add(addresses->now, LIFETIME_RENEWAL_INTERVAL_MIN_NS));
    return count > 0 ? addresses->now : next_run_at;
}

/*
 * Updates the self-fencing rules. Returns true if they started or stopped covering any address.
 * That requires another pass, because an address gets a longer lifetime while the rules cover it.
 */
static bool update_self_fencing(struct net_address_manager *addresses)
{
    bool has_changed = false;

    net_self_fencing_update_table(addresses->self_fencing, addresses->now);
    for (size_t i = 0; i < addresses->state.desired.router_count; i++) {
        struct net_desired_router *router = &addresses->state.desired.routers[i];
        const bool has_fencing =
            net_self_fencing_covers_router(addresses->self_fencing, &router->desired_state);

        has_changed |= router->has_self_fencing != has_fencing;
        router->has_self_fencing = has_fencing;
        router->fencing_rebuild_count =
            has_fencing ? net_self_fencing_table_restore_count(addresses->self_fencing) : 0;
        for (size_t j = 0; j < router->desired_state.address_count; j++)
            addresses->state.desired.addresses[router->first_address_index + j].has_self_fencing =
                has_fencing;
    }
    addresses->has_unreported_changes |= has_changed;
    return has_changed;
}

static void handle_self_fencing_change(void *owner, struct monotime now)
{
    struct net_address_manager *addresses = owner;

    addresses->has_unreported_changes = true;
    run_reconcile_pass(addresses, now);
}

/*
 * Brings addresses, announcements and self-fencing rules up to date. It runs after every event;
 * addresses.h lists the steps.
 */
static void run_reconcile_pass(void *owner, struct monotime now)
{
    struct net_address_manager *addresses = owner;
    const bool had_change_backlog = addresses->has_change_backlog;

    if (addresses->is_shut_down)
        return;
    addresses->now = now;
    read_netlink_events(addresses);
    struct monotime next_run_at = net_macvlan_reconcile(addresses->macvlan_manager, now);
    next_run_at = monotime_min(next_run_at, check_netlink_replies(addresses)
                                                ? converge_addresses(addresses)
                                                : monotime_add(now, NETLINK_POLL_INTERVAL_NS));
    if (addresses->has_unreported_changes || had_change_backlog ||
        monotime_is_deadline_reached(addresses->announce_timer.deadline, now))
        send_announcements(addresses);
    if (update_self_fencing(addresses))
        next_run_at = now;
    if (addresses->has_unreported_changes)
        send_changed_statuses(&addresses->reporter, &addresses->state, false, now);
    addresses->state.reconciler.is_converged &= !addresses->has_unreported_changes;
    addresses->has_unreported_changes = false;
    /* If the timer cannot be set (-ENOMEM), the next event calls this function again. */
    (void)loop_timer_set(addresses->loop, &addresses->reconcile_timer, next_run_at);
}

static void handle_reconcile_timer(struct loop_timer *timer, struct monotime now)
{
    run_reconcile_pass(timer->owner, now);
}

/* Initialization and public functions. */

static int open_submodules(struct net_address_manager *addresses, struct monotime now,
                           struct err *err)
{
    const struct net_address_requester_params request_params = {.owner = addresses,
                                                                .on_reply = handle_netlink_reply,
                                                                .on_all_replies_received =
                                                                    run_reconcile_pass};
    const struct net_observer_params observer_params = {
        .owner = addresses,
        .on_link_change = handle_link_event,
        .on_address_change = handle_address_event,
        .on_ipv6_forwarding_change = handle_ipv6_forwarding_event,
        .on_dump_begin = handle_dump_begin,
        .on_dump_end = handle_dump_end,
        .on_all_events_read = run_reconcile_pass,
    };
    const struct net_self_fencing_params fencing_params = {.state = &addresses->state,
                                                           .owner = addresses,
                                                           .on_table_change =
                                                               handle_self_fencing_change};
    const struct net_macvlan_params macvlan_params = {.state = &addresses->state,
                                                      .saved_sysctls_path = SAVED_SYSCTLS_PATH,
                                                      .owner = addresses,
                                                      .read_events = read_netlink_events};
    int r = net_announce_open(&addresses->announcer, err);

    if (r == 0)
        r = net_address_requester_open(addresses->loop, &request_params,
                                       &addresses->netlink_requester, err);
    if (r == 0)
        r = net_self_fencing_open(addresses->loop, &fencing_params, &addresses->self_fencing, err);
    if (r == 0)
        r = net_macvlan_open(&macvlan_params, &addresses->macvlan_manager, err);
    if (r == 0)
        r = net_stale_clients_open(addresses->loop, &addresses->state.lb_ports,
                                   &addresses->stale_client_tracker, err);
    if (r == 0)
        r = net_observer_open(addresses->loop, &observer_params, now, &addresses->netlink_observer,
                              err);
    return r;
}

int net_addresses_new(struct loop *loop, const struct net_status_sink *status_sink,
                      struct monotime now, struct net_address_manager **ret_addresses,
                      struct err *err)
{
    struct net_address_manager *addresses = calloc(1, sizeof(*addresses));

    if (addresses == NULL)
        return err_set(err, ENOMEM, "out of memory for the VIPs");
    addresses->reporter.sink = *status_sink;
    addresses->loop = loop;
    addresses->announcer.fd = -1;
    addresses->now = now;
    addresses->state.reconciler.observed = &addresses->state.observed_addresses;
    addresses->state.reconciler.keepalive_deadline =
        monotime_add(now, NET_VRRP_KEEPALIVE_TIMEOUT_NS);
    loop_timer_init(&addresses->reconcile_timer, "addresses", handle_reconcile_timer, addresses);
    loop_timer_init(&addresses->announce_timer, "announcements", handle_announce_timer, addresses);
    const int r = open_submodules(addresses, now, err);
    if (r < 0) {
        net_addresses_free(addresses);
        return r;
    }
    run_reconcile_pass(addresses, now);
    *ret_addresses = addresses;
    return 0;
}

void net_addresses_free(struct net_address_manager *addresses)
{
    if (addresses == NULL)
        return;
    loop_timer_cancel(addresses->loop, &addresses->reconcile_timer);
    loop_timer_cancel(addresses->loop, &addresses->announce_timer);
    net_observer_close(addresses->netlink_observer);
    net_self_fencing_close(addresses->self_fencing);
    net_macvlan_close(addresses->macvlan_manager);
    net_stale_clients_close(addresses->stale_client_tracker);
    net_address_requester_close(addresses->netlink_requester);
    cleanup_close(&addresses->announcer.fd);
    net_desired_fini(&addresses->state.desired);
    net_link_free_table(&addresses->state.links);
    free(addresses->state.observed_addresses.entries);
    free(addresses);
}

struct net_state *net_addresses_get_state(struct net_address_manager *addresses)
{
    return &addresses->state;
}

int net_addresses_set_desired_states(struct net_address_manager *addresses,
                                     const struct net_desired_update *update, struct monotime now,
                                     struct err *err)
{
    const int r = net_desired_apply_update(&addresses->state.desired, update, err);

    if (r < 0)
        return r;
    /*
     * Discard outstanding netlink requests, because their replies would refer to the previous
     * desired state. Their effects still arrive as kernel events.
     */
    net_address_requester_discard_pending(addresses->netlink_requester);
    addresses->awaiting_replies_since = (struct monotime){0};
    addresses->now = now;
    addresses->state.reconciler.desired_addresses = addresses->state.desired.addresses;
    addresses->state.reconciler.desired_address_count = addresses->state.desired.address_count;
    addresses->state.reconciler.has_complete_desired_state |= !update->is_partial;
    addresses->state.reconciler.keepalive_deadline =
        monotime_add(now, NET_VRRP_KEEPALIVE_TIMEOUT_NS);
    addresses->has_unreported_changes = true;
    net_macvlan_request_reconcile(addresses->macvlan_manager);
    net_desired_resolve_devices(&addresses->state.desired, &addresses->state.links);
    net_announce_restart_requested_schedules(&addresses->state, now);
    /*
     * Defer the work to the end of the loop iteration, because virtual routers that fail over
     * together arrive as many separate updates.
     */
    if (loop_timer_set(addresses->loop, &addresses->reconcile_timer, now) < 0)
        run_reconcile_pass(addresses, now);
    return 0;
}

void net_addresses_record_keepalive(struct net_address_manager *addresses, struct monotime now)
{
    const bool was_keepalive_overdue =
        monotime_is_deadline_reached(addresses->state.reconciler.keepalive_deadline, now);

    addresses->state.reconciler.keepalive_deadline =
        monotime_add(now, NET_VRRP_KEEPALIVE_TIMEOUT_NS);
    if (was_keepalive_overdue)
        run_reconcile_pass(addresses, now);
}

void net_addresses_handle_disconnect(struct net_address_manager *addresses, struct monotime now)
{
    addresses->state.reconciler.keepalive_deadline =
        monotime_add(now, NET_VRRP_KEEPALIVE_TIMEOUT_NS);
    run_reconcile_pass(addresses, now);
}

void net_addresses_send_snapshot(struct net_address_manager *addresses,
                                 const struct net_status_sink *status_sink)
{
    const struct net_desired_state *desired = &addresses->state.desired;

    status_sink->send(status_sink->owner, &net_message_mac_addresses,
                      &addresses->reporter.last_sent_macs);
    for (size_t i = 0; i < desired->interface_count; i++)
        status_sink->send(status_sink->owner, &net_message_link_status,
                          &desired->interfaces[i].last_sent_status);
    for (size_t i = 0; i < desired->router_count; i++)
        status_sink->send(status_sink->owner, &net_message_address_status,
                          &desired->routers[i].last_sent_status);
}

void net_addresses_report_counters(struct net_address_manager *addresses, struct monotime now)
{
    send_changed_statuses(&addresses->reporter, &addresses->state, true, now);
}

size_t net_addresses_remove_all(struct net_address_manager *addresses, struct monotime now)
{
    struct net_address_change changes[ADDRESS_CHANGES_PER_PASS_MAX];
    struct monotime next_run_at;
    size_t count;

    net_address_requester_discard_pending(addresses->netlink_requester);
    addresses->now = now;
    for (size_t i = 0; i < addresses->state.desired.address_count; i++)
        addresses->state.desired.addresses[i].should_be_present = false;
    /*
     * Treat the desired state as complete, so that addresses left by a previous regha-net are
     * removed too.
     */
    addresses->state.reconciler.has_complete_desired_state = true;
    addresses->state.reconciler.keepalive_deadline = MONOTIME_NEVER;
    do {
        count = net_reconcile_compute_changes(&addresses->state.reconciler, now, changes,
                                              ADDRESS_CHANGES_PER_PASS_MAX, &next_run_at);
        if (!apply_address_changes(addresses, changes, count))
            break;
    } while (count > 0);
    net_macvlan_remove_all(addresses->macvlan_manager);
    net_self_fencing_remove_table(addresses->self_fencing);
    addresses->is_shut_down = true;
    return net_observed_count_added_by_regha(&addresses->state.observed_addresses);
}

struct net_addresses_summary net_addresses_summary(const struct net_address_manager *addresses,
                                                   struct monotime now)
{
    struct net_addresses_summary totals = {
        .router_count = addresses->state.desired.router_count,
        .address_count = net_observed_count_added_by_regha(&addresses->state.observed_addresses),
        .is_keepalive_overdue =
            monotime_is_deadline_reached(addresses->state.reconciler.keepalive_deadline, now),
    };

    for (size_t i = 0; i < addresses->state.desired.router_count; i++) {
        totals.active_router_count +=
            addresses->state.desired.routers[i].desired_state.should_own_addresses;
        totals.unconverged_router_count += !addresses->state.desired.routers[i].is_converged;
    }
    return totals;
}
