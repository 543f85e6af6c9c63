/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/kernel/addresses.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>

#include "base/log.h"
#include "base/os/process.h"
#include "vrrp/kernel/address/announce.h"
#include "vrrp/kernel/address/requester.h"
#include "vrrp/kernel/address/state.h"
#include "vrrp/kernel/clients/stale_clients.h"
#include "vrrp/kernel/guard/guard.h"
#include "vrrp/kernel/vmac/macvlan.h"

/*
 * Status reports to reghad and regha-vrrp, and log messages.
 *
 * A status is sent when it differs from the last one sent. If only counters changed, it is sent at
 * most once a second.
 */

#define REPORT_LOG_INTERVAL_NS   NS_PER_S
#define UNTAGGED_LOG_INTERVAL_NS (60 * 60 * NS_PER_S)

static struct kernel_status build_status(const struct kernel_state *state,
                                         struct kernel_desired_router *goal, struct monotime now)
{
    struct kernel_status status;
    bool is_converged = true;

    /* Clear the padding too, because the status is compared with memcmp(). */
    memset(&status, 0, sizeof(status));
    memcpy(status.name, goal->goal.name, sizeof(status.name));
    memcpy(status.interface, goal->goal.interface, sizeof(status.interface));
    status.vrid = goal->goal.vrid;
    status.family = goal->goal.family;
    status.should_own = goal->goal.should_own;
    status.address_count = goal->goal.address_count;
    memcpy(status.addresses, goal->goal.addresses, sizeof(status.addresses));
    for (size_t i = 0; i < goal->goal.address_count; i++) {
        const struct kernel_desired_address *desired_address =
            &state->desired.addresses[goal->first_address_index + i];

        status.is_address_present[i] =
            kernel_reconcile_is_address_present(&state->reconciler, desired_address);
        is_converged &= kernel_reconcile_is_in_desired_state(&state->reconciler, desired_address);
        if (status.error == 0)
            status.error = desired_address->error;
    }
    if (is_converged &&
        (!goal->is_converged || goal->last_sent_status.should_own != status.should_own))
        goal->converged_at = now;
    goal->is_converged = is_converged;
    status.is_converged = is_converged;
    status.announcement_count = goal->announcement_count;
    status.restored_count = goal->restored_count;
    status.removed_leftover_count = goal->removed_leftover_count;
    status.has_self_fencing = goal->has_self_fencing;
    status.fencing_rebuild_count = goal->fencing_rebuild_count;
    status.converged_ns = goal->converged_at.ns;
    const struct kernel_link_entry *device =
        kernel_link_find_by_index(&state->links, goal->device_ifindex);
    if (device != NULL) {
        memcpy(status.device, device->link.name, sizeof(status.device));
        status.device_index = device->link.ifindex;
    }
    return status;
}

static void log_status(const struct kernel_status *status,
                       const struct kernel_status *previous_status)
{
    if (status->is_converged &&
        (!previous_status->is_converged || previous_status->should_own != status->should_own))
        log_info(status->should_own ? "the addresses are held" : "the addresses are not here",
                 "router=%s vrid=%u interface=%s addresses=%u", status->name, status->vrid,
                 status->interface, status->address_count);
    if (status->error != 0 && status->error != previous_status->error)
        log_err("the addresses are not as wanted",
                "router=%s vrid=%u interface=%s hold=%d error=\"%s\"", status->name, status->vrid,
                status->interface, status->should_own, strerror(status->error));
}

static void send_status(const struct kernel_status_reporter *report,
                        const struct kernel_state *state, struct kernel_desired_router *goal,
                        bool include_counters, struct monotime now)
{
    const struct kernel_status status = build_status(state, goal, now);
    struct kernel_status status_to_compare = status;

    if (!include_counters)
        status_to_compare.announcement_count = goal->last_sent_status.announcement_count;
    if (goal->is_status_sent &&
        memcmp(&status_to_compare, &goal->last_sent_status, sizeof(status_to_compare)) == 0)
        return;
    log_status(&status, &goal->last_sent_status);
    goal->last_sent_status = status;
    goal->is_status_sent = true;
    report->sink.send(report->sink.owner, &kernel_message_status, &status);
}

static void send_link(const struct kernel_status_reporter *report, const struct kernel_state *state,
                      struct kernel_desired_interface *interface)
{
    const struct kernel_link link =
        kernel_link_build_status(&state->links, interface->name, &state->reconciler);
    char text[ADDRESS_TEXT_BYTES];

    if (interface->is_status_sent && memcmp(&link, &interface->last_sent_status, sizeof(link)) == 0)
        return;
    log_info("an interface has changed" LOG_ID("an interface is as follows"),
             "interface=%s index=%u up=%d address=%s", link.interface, link.ifindex, link.is_up,
             link.ipv4.family != 0 ? address_format(&link.ipv4, text) : "none");
    interface->last_sent_status = link;
    interface->is_status_sent = true;
    report->sink.send(report->sink.owner, &kernel_message_link, &link);
}

static void send_macs(struct kernel_status_reporter *report, const struct kernel_links *links)
{
    struct kernel_macs macs = {0};

    for (size_t i = 0; i < links->count && macs.used_bytes < sizeof(macs.addresses); i++) {
        memcpy(macs.addresses + macs.used_bytes, links->entries[i].link.mac, KERNEL_MAC_BYTES);
        macs.used_bytes += KERNEL_MAC_BYTES;
    }
    report->last_sent_macs = macs;
    report->sink.send(report->sink.owner, &kernel_message_macs, &macs);
}

/*
 * Sends each status that changed. A change of only the announcement count is sent only if
 * `include_counters` is set.
 */
static void send_changed_statuses(struct kernel_status_reporter *report, struct kernel_state *state,
                                  bool include_counters, struct monotime now)
{
    if (state->links.change_count != report->links_change_count)
        send_macs(report, &state->links);
    report->links_change_count = state->links.change_count;
    for (size_t i = 0; i < state->desired.interface_count; i++)
        send_link(report, state, &state->desired.interfaces[i]);
    for (size_t i = 0; i < state->desired.goal_count; i++)
        send_status(report, state, &state->desired.goals[i], include_counters, now);
}

/* Sends the most recent status of every interface and virtual router to `listener`. */
static void send_snapshot(const struct kernel_status_reporter *report,
                          const struct kernel_state *state,
                          const struct kernel_status_sink *listener)
{
    listener->send(listener->owner, &kernel_message_macs, &report->last_sent_macs);
    for (size_t i = 0; i < state->desired.interface_count; i++)
        listener->send(listener->owner, &kernel_message_link,
                       &state->desired.interfaces[i].last_sent_status);
    for (size_t i = 0; i < state->desired.goal_count; i++)
        listener->send(listener->owner, &kernel_message_status,
                       &state->desired.goals[i].last_sent_status);
}

/*
 * Logs that an address was added repeatedly, but the kernel still reports it without the route
 * metric that identifies regha's addresses.
 */
static void log_untagged_address(struct kernel_status_reporter *report,
                                 const struct kernel_address_change *change, struct monotime now)
{
    char text[ADDRESS_TEXT_BYTES];
    struct utsname system_info;
    uint64_t suppressed_count;

    if (uname(&system_info) < 0 ||
        !log_limit_allows(&report->untagged_log_limit, UNTAGGED_LOG_INTERVAL_NS, now,
                          &suppressed_count))
        return;
    log_err("an address does not keep the mark of regha: another program sets it, too, or this "
            "kernel is too old" LOG_ID("this kernel is too old to hold virtual addresses"),
            "address=%s release=%s needs=4.18", address_format(&change->address, text),
            system_info.release);
}

/*
 * Logs an address change that failed, restored an address or removed a leftover one. `error` is 0
 * or an errno.
 */
static void log_address_change(struct kernel_status_reporter *report,
                               const struct kernel_address_change *change,
                               enum kernel_address_change_result outcome, int error,
                               struct monotime now)
{
    char text[ADDRESS_TEXT_BYTES];
    uint64_t suppressed_count;

    (void)address_format(&change->address, text);
    if (outcome == KERNEL_ADDRESS_RESULT_FAILED &&
        log_limit_allows(&report->failure_log_limit, REPORT_LOG_INTERVAL_NS, now,
                         &suppressed_count))
        log_err("the kernel refused to change an address",
                "address=%s index=%u change=%s error=\"%s\" suppressed=%llu", text, change->ifindex,
                change->kind == KERNEL_CHANGE_REMOVE ? "remove" : "add", strerror(error),
                (unsigned long long)suppressed_count);
    if (outcome == KERNEL_ADDRESS_RESULT_RESTORED &&
        log_limit_allows(&report->restored_log_limit, REPORT_LOG_INTERVAL_NS, now,
                         &suppressed_count))
        log_warning("another program removed an address that is held here, it is restored" LOG_ID(
                        "somebody removed an address that is held here, it was put back"),
                    "address=%s index=%u suppressed=%llu", text, change->ifindex,
                    (unsigned long long)suppressed_count);
    if (outcome == KERNEL_ADDRESS_RESULT_REMOVED_LEFTOVER &&
        log_limit_allows(&report->leftover_log_limit, REPORT_LOG_INTERVAL_NS, now,
                         &suppressed_count))
        log_info("a leftover address was removed", "address=%s index=%u suppressed=%llu", text,
                 change->ifindex, (unsigned long long)suppressed_count);
}

/* Logs that a netlink request could not be sent. */
static void log_send_error(struct kernel_status_reporter *report, int error, struct monotime now)
{
    uint64_t suppressed_count;

    if (log_limit_allows(&report->send_error_log_limit, REPORT_LOG_INTERVAL_NS, now,
                         &suppressed_count))
        log_err("a request to the kernel cannot be sent, trying again" LOG_ID(
                    "the kernel cannot be asked, trying again"),
                "error=\"%s\" suppressed=%llu", strerror(error),
                (unsigned long long)suppressed_count);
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
#define CHANGES_PER_PASS_MAX 1024
/* Minimum time between two rounds of address lifetime renewals. */
#define RENEWAL_INTERVAL_MIN_NS (KERNEL_ADDRESS_RENEW_INTERVAL_NS / 2)
#define REPLY_TIMEOUT_NS        (100 * NS_PER_MS)
#define REPLY_POLL_INTERVAL_NS  (20 * NS_PER_MS)
#define LOG_INTERVAL_NS         NS_PER_S

struct kernel_addresses {
    struct loop *loop;
    struct kernel_observer *observer;
    struct kernel_address_requester *requester;
    struct kernel_announcer announcer;
    struct kernel_guard *guard;
    struct kernel_macvlan_manager *macvlan;
    struct kernel_stale_clients *stale_clients;
    struct kernel_status_reporter reporter;
    struct kernel_state state;
    struct loop_timer reconcile_timer;
    struct loop_timer announce_timer;
    uint32_t dump_generation; /* Generation number of the last full netlink dump. */
    bool is_dumping;          /* A dump is being read. */
    bool links_changed;
    bool has_backlog;  /* More address changes are pending than fit in one callback. */
    bool is_shut_down; /* Shutting down; events are ignored. */
    bool
        has_unreported_changes; /* Something changed that may need to be reported to reghad and regha-vrrp. */
    /* Time since which netlink replies have been outstanding; 0 if none are. */
    struct monotime awaiting_replies_since;
    struct monotime now; /* Time of the current callback. */
    struct log_limit memory_log_limit;
};

static void run_reconcile_pass(struct kernel_addresses *addresses, struct monotime now);

/* Handling of link and address events from the kernel. */

/* Whether the event adds or changes an address. A lifetime renewal does not count as a change. */
static bool has_entry_changed(const struct kernel_observed_address *known_entry,
                              const struct kernel_observed_address *event)
{
    return known_entry == NULL || known_entry->has_regha_tag != event->has_regha_tag ||
           known_entry->is_usable_source != event->is_usable_source ||
           known_entry->scope != event->scope;
}

/*
 * Records an address from a netlink event or dump. A dump does not show when the address was last
 * renewed, so the time of its last event is kept.
 */
static void handle_address_event(void *owner, const struct kernel_observed_address *event,
                                 bool is_removed)
{
    struct kernel_addresses *addresses = owner;
    struct kernel_observed_address entry = *event;
    const struct kernel_observed_address *known_entry =
        kernel_observed_find(&addresses->state.observed, event->ifindex, &event->address);
    uint64_t suppressed_count;

    /*
     * regha has so far only a local route for this address. Ignore another program's copy of the
     * address, because regha is about to replace it.
     */
    if (known_entry != NULL && known_entry->is_placeholder_route && !event->has_regha_tag)
        return;
    const bool has_changed = is_removed || has_entry_changed(known_entry, event);
    addresses->has_unreported_changes |= has_changed;
    addresses->state.links.change_count += has_changed && !event->has_regha_tag;
    if (is_removed) {
        kernel_observed_remove(&addresses->state.observed, event->ifindex, &event->address);
        return;
    }
    if (event->address.family == AF_INET && !event->has_regha_tag)
        kernel_link_mark_has_ipv4(&addresses->state.links, event->ifindex);
    entry.dump_generation = addresses->dump_generation;
    if (addresses->is_dumping) {
        entry.last_event_at =
            known_entry != NULL ? known_entry->last_event_at : (struct monotime){0};
        entry.valid_lifetime_s =
            known_entry != NULL ? known_entry->valid_lifetime_s : event->valid_lifetime_s;
    }
    if (!kernel_state_reserve_address(&addresses->state) &&
        log_limit_allows(&addresses->memory_log_limit, LOG_INTERVAL_NS, addresses->now,
                         &suppressed_count))
        log_err("no memory for the kernel's addresses, some are not seen", "known=%zu",
                addresses->state.observed.count);
    /* This fails only without memory, which was logged above. */
    (void)kernel_observed_upsert(&addresses->state.observed, &entry);
}

static void handle_link_event(void *owner, const struct kernel_link_info *link, bool is_removed)
{
    struct kernel_addresses *addresses = owner;

    addresses->has_unreported_changes = true;
    addresses->links_changed = true;
    if (is_removed) {
        kernel_link_remove(&addresses->state.links, link->ifindex);
        kernel_observed_remove_link(&addresses->state.observed, link->ifindex);
        return;
    }
    const int needs_announce =
        kernel_link_upsert(&addresses->state.links, link, addresses->dump_generation);
    if (needs_announce < 0)
        log_err("no memory for another interface, it is not seen", "interface=%s", link->name);
    if (needs_announce > 0)
        kernel_announce_restart_on_interface(&addresses->state, link->name, addresses->now);
}

static void handle_forwarding_event(void *owner, uint32_t ifindex, bool is_forwarding)
{
    const struct kernel_addresses *addresses = owner;
    const struct kernel_link_entry *known_entry =
        kernel_link_find_by_index(&addresses->state.links, ifindex);
    struct kernel_link_info link;

    if (known_entry == NULL || known_entry->link.is_ipv6_router == is_forwarding)
        return;
    link = known_entry->link;
    link.is_ipv6_router = is_forwarding;
    handle_link_event(owner, &link, false);
}

static void handle_dump_begin(void *owner)
{
    struct kernel_addresses *addresses = owner;

    addresses->dump_generation++;
    addresses->is_dumping = true;
}

static void handle_dump_end(void *owner)
{
    struct kernel_addresses *addresses = owner;

    kernel_observed_remove_missing(&addresses->state.observed, addresses->dump_generation);
    kernel_link_remove_missing(&addresses->state.links, addresses->dump_generation);
    addresses->is_dumping = false;
    addresses->links_changed = true;
    addresses->has_unreported_changes = true;
}

static void handle_netlink_drained(void *owner, struct monotime now)
{
    run_reconcile_pass(owner, now);
}

static void read_events(void *owner)
{
    struct kernel_addresses *addresses = owner;

    (void)kernel_observer_read_events(addresses->observer, addresses->now);
    if (addresses->links_changed) {
        kernel_desired_resolve_devices(&addresses->state.desired, &addresses->state.links);
        kernel_macvlan_mark_outdated(addresses->macvlan);
    }
    addresses->links_changed = false;
}

/*
 * Sends the gratuitous ARP and Neighbor Advertisements that are due. While addresses remain to be
 * added, only the first announcement of each address is sent and the repeats are postponed.
 */
static void send_announcements(struct kernel_addresses *addresses)
{
    const struct monotime next =
        addresses->has_backlog
            ? kernel_announce_send_initial(&addresses->announcer, &addresses->state, addresses->now)
            : kernel_announce_send_all_due(&addresses->announcer, &addresses->state,
                                           addresses->now);

    /* On -ENOMEM, the next event sends the announcements. */
    (void)loop_timer_set(addresses->loop, &addresses->announce_timer, next);
}

static void handle_announce_timer(struct loop_timer *timer, struct monotime now)
{
    struct kernel_addresses *addresses = timer->owner;

    addresses->now = now;
    send_announcements(addresses);
}

/* Applying address changes. */

static void handle_netlink_reply(void *owner, const struct kernel_address_change *change, int error,
                                 struct monotime now)
{
    struct kernel_addresses *addresses = owner;
    /* Ignore an allocation failure here; it is logged when the address event arrives. */
    (void)kernel_state_reserve_address(&addresses->state);
    const enum kernel_address_change_result outcome =
        kernel_reconcile_handle_reply(&addresses->state.reconciler, change, error, now);

    if (outcome == KERNEL_ADDRESS_RESULT_RENEWED)
        return;
    addresses->has_unreported_changes = true;
    log_address_change(&addresses->reporter, change, outcome, error, now);
    if (outcome != KERNEL_ADDRESS_RESULT_FAILED)
        kernel_stale_clients_record_address_move(addresses->stale_clients, &change->address,
                                                 change->kind != KERNEL_CHANGE_REMOVE, now);
    if (change->desired_index == KERNEL_RECONCILE_NO_INDEX)
        return;
    struct kernel_desired_router *goal =
        &addresses->state.desired
             .goals[addresses->state.desired.goal_indexes[change->desired_index]];
    const struct kernel_desired_address *desired_address =
        &addresses->state.desired.addresses[change->desired_index];
    if (outcome == KERNEL_ADDRESS_RESULT_RESTORED &&
        desired_address->adds_in_window == KERNEL_ADDRESS_ADDS_PER_S_MAX &&
        !kernel_reconcile_is_in_desired_state(&addresses->state.reconciler, desired_address) &&
        kernel_reconcile_is_address_present(&addresses->state.reconciler, desired_address))
        log_untagged_address(&addresses->reporter, change, now);
    goal->restored_count += outcome == KERNEL_ADDRESS_RESULT_RESTORED;
    goal->removed_leftover_count += outcome == KERNEL_ADDRESS_RESULT_REMOVED_LEFTOVER;
    if (outcome == KERNEL_ADDRESS_RESULT_ADDED || outcome == KERNEL_ADDRESS_RESULT_RESTORED)
        kernel_announce_rate_start_schedule(
            &addresses->state.desired.announce_schedules[change->desired_index],
            goal->goal.announce_repeat_count, goal->goal.announce_refresh_ns, now);
}

/*
 * Sends the address changes to the kernel in batches, and announces each batch as soon as it is
 * applied. Returns whether all changes were sent.
 */
static bool apply_changes(struct kernel_addresses *addresses,
                          const struct kernel_address_change *changes, size_t count)
{
    for (size_t i = 0; i < count;) {
        const int sent_count = kernel_address_requester_send(addresses->requester, changes + i,
                                                             count - i, addresses->now);

        if (sent_count < 0) {
            log_send_error(&addresses->reporter, -sent_count, addresses->now);
            return false;
        }
        i += (size_t)sent_count;
        read_events(addresses);
        (void)kernel_announce_send_initial(&addresses->announcer, &addresses->state,
                                           addresses->now);
    }
    return true;
}

/*
 * Returns true if no netlink replies are outstanding. After a timeout the replies count as lost:
 * the function reads all addresses from the kernel again and returns true.
 */
static bool check_netlink_replies(struct kernel_addresses *addresses)
{
    if (kernel_address_requester_pending_count(addresses->requester) == 0) {
        addresses->awaiting_replies_since = (struct monotime){0};
        return true;
    }
    if (addresses->awaiting_replies_since.ns == 0)
        addresses->awaiting_replies_since = addresses->now;
    if (monotime_since(addresses->awaiting_replies_since, addresses->now) < REPLY_TIMEOUT_NS)
        return false;
    log_warning("answers of the kernel were lost, all addresses are read again" LOG_ID(
                    "the kernel's answers were lost, everything is read again"),
                "outstanding=%zu", kernel_address_requester_pending_count(addresses->requester));
    kernel_address_requester_discard_pending(addresses->requester);
    kernel_observer_resync(addresses->observer, addresses->now);
    addresses->awaiting_replies_since = (struct monotime){0};
    return true;
}

/*
 * Applies the address changes that are needed to reach the desired state. Returns when to run
 * again.
 */
static struct monotime converge_addresses(struct kernel_addresses *addresses)
{
    struct kernel_address_change changes[CHANGES_PER_PASS_MAX];
    struct monotime next = MONOTIME_NEVER;
    addresses->state.reconciler.had_only_renewals = !addresses->has_unreported_changes;
    const size_t count = kernel_reconcile_diff(&addresses->state.reconciler, addresses->now,
                                               changes, CHANGES_PER_PASS_MAX, &next);

    addresses->has_backlog = false;
    if (count > 0 &&
        (!apply_changes(addresses, changes, count) || !check_netlink_replies(addresses)))
        return monotime_add(addresses->now, REPLY_POLL_INTERVAL_NS);
    addresses->has_backlog = count == CHANGES_PER_PASS_MAX;
    if (count > 0 && !addresses->has_backlog && !addresses->has_unreported_changes)
        return monotime_min(next, monotime_add(addresses->now, RENEWAL_INTERVAL_MIN_NS));
    return count > 0 ? addresses->now : next;
}

/*
 * Updates the self-fencing rules. Returns true if self-fencing started or stopped covering any
 * address, because covered addresses get a longer lifetime.
 */
static bool update_self_fencing(struct kernel_addresses *addresses)
{
    bool has_changed = false;

    kernel_guard_update_table(addresses->guard, addresses->now);
    for (size_t i = 0; i < addresses->state.desired.goal_count; i++) {
        struct kernel_desired_router *goal = &addresses->state.desired.goals[i];
        const bool is_protected = kernel_guard_protects_router(addresses->guard, &goal->goal);

        has_changed |= goal->has_self_fencing != is_protected;
        goal->has_self_fencing = is_protected;
        goal->fencing_rebuild_count =
            is_protected ? kernel_guard_rebuild_count(addresses->guard) : 0;
        for (size_t j = 0; j < goal->goal.address_count; j++)
            addresses->state.desired.addresses[goal->first_address_index + j].has_self_fencing =
                is_protected;
    }
    addresses->has_unreported_changes |= has_changed;
    return has_changed;
}

static void handle_self_fencing_change(void *owner, struct monotime now)
{
    struct kernel_addresses *addresses = owner;

    addresses->has_unreported_changes = true;
    run_reconcile_pass(addresses, now);
}

/*
 * Brings addresses, announcements and self-fencing rules up to date. It runs after every event;
 * addresses.h lists the steps.
 */
static void run_reconcile_pass(struct kernel_addresses *addresses, struct monotime now)
{
    const bool had_backlog = addresses->has_backlog;

    if (addresses->is_shut_down)
        return;
    addresses->now = now;
    read_events(addresses);
    struct monotime next = kernel_macvlan_reconcile(addresses->macvlan, now);
    next = monotime_min(next, check_netlink_replies(addresses)
                                  ? converge_addresses(addresses)
                                  : monotime_add(now, REPLY_POLL_INTERVAL_NS));
    if (addresses->has_unreported_changes || had_backlog ||
        monotime_is_deadline_reached(addresses->announce_timer.deadline, now))
        send_announcements(addresses);
    if (update_self_fencing(addresses))
        next = now;
    if (addresses->has_unreported_changes)
        send_changed_statuses(&addresses->reporter, &addresses->state, false, now);
    addresses->state.reconciler.is_converged &= !addresses->has_unreported_changes;
    addresses->has_unreported_changes = false;
    /* If the timer cannot be set (-ENOMEM), the next event calls this function again. */
    (void)loop_timer_set(addresses->loop, &addresses->reconcile_timer, next);
}

static void handle_reconcile_timer(struct loop_timer *timer, struct monotime now)
{
    run_reconcile_pass(timer->owner, now);
}

/* Initialization and public functions. */

static int open_submodules(struct kernel_addresses *addresses, struct monotime now, struct err *err)
{
    const struct kernel_address_requester_params request_params = {.owner = addresses,
                                                                   .on_reply = handle_netlink_reply,
                                                                   .on_all_replied =
                                                                       handle_netlink_drained};
    const struct kernel_observer_params observer_params = {
        .owner = addresses,
        .on_link = handle_link_event,
        .on_address = handle_address_event,
        .on_forwarding_change = handle_forwarding_event,
        .on_dump_begin = handle_dump_begin,
        .on_dump_end = handle_dump_end,
        .on_all_events_read = handle_netlink_drained,
    };
    const struct kernel_guard_params guard_params = {
        .state = &addresses->state, .owner = addresses, .on_change = handle_self_fencing_change};
    const struct kernel_macvlan_params macvlan_params = {.state = &addresses->state,
                                                         .saved_sysctls_path = SAVED_SYSCTLS_PATH,
                                                         .owner = addresses,
                                                         .read_events = read_events};
    int r = kernel_announce_open(&addresses->announcer, err);

    if (r == 0)
        r = kernel_address_requester_open(addresses->loop, &request_params, &addresses->requester,
                                          err);
    if (r == 0)
        r = kernel_guard_open(addresses->loop, &guard_params, &addresses->guard, err);
    if (r == 0)
        r = kernel_macvlan_open(&macvlan_params, &addresses->macvlan, err);
    if (r == 0)
        r = kernel_stale_clients_open(addresses->loop, &addresses->state.lb_ports,
                                      &addresses->stale_clients, err);
    if (r == 0)
        r = kernel_observer_open(addresses->loop, &observer_params, now, &addresses->observer, err);
    return r;
}

int kernel_addresses_new(struct loop *loop, const struct kernel_status_sink *listener,
                         struct monotime now, struct kernel_addresses **ret_addresses,
                         struct err *err)
{
    struct kernel_addresses *addresses = calloc(1, sizeof(*addresses));

    if (addresses == NULL)
        return err_set(err, ENOMEM, "no memory to hold addresses");
    addresses->reporter.sink = *listener;
    addresses->loop = loop;
    addresses->announcer.fd = -1;
    addresses->now = now;
    addresses->state.reconciler.observed = &addresses->state.observed;
    addresses->state.reconciler.keepalive_deadline =
        monotime_add(now, KERNEL_VRRP_KEEPALIVE_TIMEOUT_NS);
    loop_timer_init(&addresses->reconcile_timer, "addresses", handle_reconcile_timer, addresses);
    loop_timer_init(&addresses->announce_timer, "announcements", handle_announce_timer, addresses);
    const int r = open_submodules(addresses, now, err);
    if (r < 0) {
        kernel_addresses_free(addresses);
        return r;
    }
    run_reconcile_pass(addresses, now);
    *ret_addresses = addresses;
    return 0;
}

void kernel_addresses_free(struct kernel_addresses *addresses)
{
    if (addresses == NULL)
        return;
    loop_timer_cancel(addresses->loop, &addresses->reconcile_timer);
    loop_timer_cancel(addresses->loop, &addresses->announce_timer);
    kernel_observer_close(addresses->observer);
    kernel_guard_close(addresses->guard);
    kernel_macvlan_close(addresses->macvlan);
    kernel_stale_clients_close(addresses->stale_clients);
    kernel_address_requester_close(addresses->requester);
    kernel_announce_close(&addresses->announcer);
    kernel_desired_fini(&addresses->state.desired);
    kernel_link_fini(&addresses->state.links);
    free(addresses->state.observed.entries);
    free(addresses);
}

struct kernel_state *kernel_addresses_get_state(struct kernel_addresses *addresses)
{
    return &addresses->state;
}

int kernel_addresses_set_goals(struct kernel_addresses *addresses,
                               const struct kernel_desired_update *set, struct monotime now,
                               struct err *err)
{
    const int r = kernel_desired_apply(&addresses->state.desired, set, err);

    if (r < 0)
        return r;
    /*
     * Discard outstanding netlink requests, because their replies would refer to the previous
     * desired state. Their effects still arrive as kernel events.
     */
    kernel_address_requester_discard_pending(addresses->requester);
    addresses->awaiting_replies_since = (struct monotime){0};
    addresses->now = now;
    addresses->state.reconciler.desired_addresses = addresses->state.desired.addresses;
    addresses->state.reconciler.desired_count = addresses->state.desired.address_count;
    addresses->state.reconciler.has_all_goals |= !set->is_partial;
    addresses->state.reconciler.keepalive_deadline =
        monotime_add(now, KERNEL_VRRP_KEEPALIVE_TIMEOUT_NS);
    addresses->has_unreported_changes = true;
    kernel_macvlan_mark_outdated(addresses->macvlan);
    kernel_desired_resolve_devices(&addresses->state.desired, &addresses->state.links);
    kernel_announce_restart_requested(&addresses->state, now);
    /*
     * Defer the work to the end of the loop iteration, because virtual routers that fail over
     * together arrive as many separate updates.
     */
    if (loop_timer_set(addresses->loop, &addresses->reconcile_timer, now) < 0)
        run_reconcile_pass(addresses, now);
    return 0;
}

void kernel_addresses_record_keepalive(struct kernel_addresses *addresses, struct monotime now)
{
    const bool was_keepalive_overdue =
        monotime_is_deadline_reached(addresses->state.reconciler.keepalive_deadline, now);

    addresses->state.reconciler.keepalive_deadline =
        monotime_add(now, KERNEL_VRRP_KEEPALIVE_TIMEOUT_NS);
    if (was_keepalive_overdue)
        run_reconcile_pass(addresses, now);
}

void kernel_addresses_handle_disconnect(struct kernel_addresses *addresses, struct monotime now)
{
    addresses->state.reconciler.keepalive_deadline =
        monotime_add(now, KERNEL_VRRP_KEEPALIVE_TIMEOUT_NS);
    run_reconcile_pass(addresses, now);
}

void kernel_addresses_send_snapshot(struct kernel_addresses *addresses,
                                    const struct kernel_status_sink *listener)
{
    send_snapshot(&addresses->reporter, &addresses->state, listener);
}

void kernel_addresses_report_counters(struct kernel_addresses *addresses, struct monotime now)
{
    send_changed_statuses(&addresses->reporter, &addresses->state, true, now);
}

size_t kernel_addresses_release(struct kernel_addresses *addresses, struct monotime now)
{
    struct kernel_address_change changes[CHANGES_PER_PASS_MAX];
    struct monotime next;
    size_t count;

    kernel_address_requester_discard_pending(addresses->requester);
    addresses->now = now;
    for (size_t i = 0; i < addresses->state.desired.address_count; i++)
        addresses->state.desired.addresses[i].should_own = false;
    /*
     * Treat the desired state as complete, so that addresses left by a previous regha-net are
     * removed too.
     */
    addresses->state.reconciler.has_all_goals = true;
    addresses->state.reconciler.keepalive_deadline = MONOTIME_NEVER;
    do {
        count = kernel_reconcile_diff(&addresses->state.reconciler, now, changes,
                                      CHANGES_PER_PASS_MAX, &next);
        if (!apply_changes(addresses, changes, count))
            break;
    } while (count > 0);
    kernel_macvlan_remove_all(addresses->macvlan);
    kernel_guard_remove_table(addresses->guard);
    addresses->is_shut_down = true;
    return kernel_observed_count_added_by_regha(&addresses->state.observed);
}

struct kernel_addresses_summary kernel_addresses_summary(const struct kernel_addresses *addresses,
                                                         struct monotime now)
{
    struct kernel_addresses_summary totals = {
        .router_count = addresses->state.desired.goal_count,
        .address_count = kernel_observed_count_added_by_regha(&addresses->state.observed),
        .is_keepalive_overdue =
            monotime_is_deadline_reached(addresses->state.reconciler.keepalive_deadline, now),
    };

    for (size_t i = 0; i < addresses->state.desired.goal_count; i++) {
        totals.active_router_count += addresses->state.desired.goals[i].goal.should_own;
        totals.unconverged_router_count += !addresses->state.desired.goals[i].is_converged;
    }
    return totals;
}
