/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/address/announce.h"

#include <errno.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

#include "vrrp/net/address/announce_frame.h"

#define FRAMES_PER_BATCH_MAX 64 /* Ethernet frames per sendmmsg() call. */
/*
 * Minimum delay between two rounds of announcements. With thousands of addresses, each round sends
 * only some of them.
 */
#define INITIAL_ROUND_INTERVAL_NS (1 * NS_PER_MS)
#define REPEAT_ROUND_INTERVAL_NS  (10 * NS_PER_MS)
#define LOG_INTERVAL_NS           NS_PER_S

/* One Ethernet frame and its destination. */
struct packet {
    uint8_t bytes[NET_ANNOUNCE_FRAME_BYTES];
    struct sockaddr_ll destination;
    struct iovec iov;
    /* The virtual router's announcement counter, incremented when the frame is sent. */
    uint64_t *sent_counter;
};

struct batch {
    struct net_announcer *announcer;
    struct net_state *state;
    struct monotime now;
    struct monotime next_due_at;
    struct packet packets[FRAMES_PER_BATCH_MAX];
    struct mmsghdr messages[FRAMES_PER_BATCH_MAX];
    size_t count;
};

int net_announce_open(struct net_announcer *announcer, struct err *err)
{
    /* With protocol 0 the socket receives nothing. */
    announcer->fd = socket(AF_PACKET, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (announcer->fd < 0)
        return err_set_from_errno(err, "cannot open a packet socket for gratuitous ARP");
    return 0;
}

/* Restarts the schedule of each address of the virtual router that is present on this host. */
static void restart_for_router(struct net_state *state, const struct net_desired_router *router,
                               struct monotime now)
{
    for (size_t i = router->first_address_index;
         i < router->first_address_index + router->desired_state.address_count; i++)
        if (state->desired.addresses[i].should_be_present &&
            net_reconcile_is_in_desired_state(&state->reconciler, &state->desired.addresses[i]))
            net_announce_rate_start_schedule(&state->desired.announce_schedules[i],
                                             router->desired_state.announce_repeat_count,
                                             router->desired_state.announce_interval_ns, now);
}

static bool is_router_on_interface(const struct net_state *state,
                                   const struct net_address_desired_state *desired_state,
                                   const char *interface)
{
    const struct net_link_entry *link = net_link_find_router_device(&state->links, desired_state);

    return strcmp(desired_state->interface, interface) == 0 ||
           (link != NULL && strcmp(link->link.name, interface) == 0);
}

void net_announce_restart_on_interface(struct net_state *state, const char *interface,
                                       struct monotime now)
{
    for (size_t i = 0; i < state->desired.router_count; i++)
        if (is_router_on_interface(state, &state->desired.routers[i].desired_state, interface))
            restart_for_router(state, &state->desired.routers[i], now);
}

/*
 * Addresses that a restarted regha-net finds in the kernel are announced too, because another node
 * may have announced them in the meantime.
 */
void net_announce_restart_requested_schedules(struct net_state *state, struct monotime now)
{
    for (size_t i = 0; i < state->desired.router_count; i++) {
        const struct net_desired_router *router = &state->desired.routers[i];

        if (router->needs_announce ||
            (router->desired_state.address_count > 0 &&
             !state->desired.announce_schedules[router->first_address_index].is_running))
            restart_for_router(state, router, now);
    }
}

/*
 * Sends the queued Ethernet frames. A frame that cannot be sent is not retried, because each
 * address is announced several times.
 */
static void send_batch(struct batch *batch)
{
    size_t done_count = 0;
    int error = 0;

    while (done_count < batch->count) {
        const int sent_count = sendmmsg(batch->announcer->fd, batch->messages + done_count,
                                        (unsigned)(batch->count - done_count), MSG_DONTWAIT);

        if (sent_count <= 0) {
            error = errno;
            done_count++;
            continue;
        }
        for (int i = 0; i < sent_count; i++)
            ++*batch->packets[done_count++].sent_counter;
    }
    batch->count = 0;
    if (error != 0)
        log_limited(LOG_LEVEL_WARNING, &batch->announcer->failure_log_limit, LOG_INTERVAL_NS,
                    batch->now,
                    "cannot send a gratuitous ARP or unsolicited Neighbor Advertisement",
                    "error=\"%s\"", strerror(error));
}

static void queue_announcement(struct batch *batch, uint32_t address_index,
                               const struct net_link_entry *link)
{
    const struct net_desired_state *desired = &batch->state->desired;
    const struct address *address = &desired->addresses[address_index].address;
    struct packet *packet = &batch->packets[batch->count];

    packet->iov.iov_base = packet->bytes;
    packet->iov.iov_len = net_announce_frame_encode(address, link->link.mac,
                                                    link->link.is_ipv6_router, packet->bytes);
    packet->destination = (struct sockaddr_ll){
        .sll_family = AF_PACKET,
        .sll_protocol = htons(address->family == AF_INET6 ? ETH_P_IPV6 : ETH_P_ARP),
        .sll_ifindex = (int)link->link.ifindex,
        .sll_halen = NET_MAC_BYTES,
    };
    /* The frame starts with the destination MAC address. */
    memcpy(packet->destination.sll_addr, packet->bytes, NET_MAC_BYTES);
    packet->sent_counter =
        &desired->routers[desired->router_indexes[address_index]].announcement_count;
    batch->messages[batch->count] = (struct mmsghdr){
        .msg_hdr =
            {
                .msg_name = &packet->destination,
                .msg_namelen = sizeof(packet->destination),
                .msg_iov = &packet->iov,
                .msg_iovlen = 1,
            },
    };
    if (++batch->count == FRAMES_PER_BATCH_MAX)
        send_batch(batch);
}

/*
 * Returns the announcement rate limits for an address. A virtual MAC device uses those of its
 * parent interface.
 */
static struct net_announce_rate_limits *
find_rate_limits(const struct net_state *state, uint32_t address_index, struct net_link_entry *link)
{
    const struct net_desired_router *router =
        &state->desired.routers[state->desired.router_indexes[address_index]];
    struct net_link_entry *parent_link =
        router->desired_state.virtual_mac
            ? net_link_find_by_index(&state->links, link->link.parent_ifindex)
            : NULL;

    return parent_link != NULL ? &parent_link->announce_limits : &link->announce_limits;
}

static void announce_if_due(struct batch *batch, uint32_t address_index)
{
    struct net_announce_schedule *schedule =
        &batch->state->desired.announce_schedules[address_index];
    const struct net_desired_address *desired_address =
        &batch->state->desired.addresses[address_index];
    struct net_link_entry *link =
        net_link_find_by_index(&batch->state->links, desired_address->ifindex);

    /* No neighbour is reachable while the link is down. The schedule restarts when it comes up. */
    if (link == NULL || !link->link.is_oper_up)
        return;
    struct net_announce_rate_limits *limits = find_rate_limits(batch->state, address_index, link);
    /*
     * Check that the kernel has the address only if its announcement is due, because this function
     * runs for thousands of addresses per batch.
     */
    const bool is_due = monotime_is_deadline_reached(
        net_announce_rate_next_send_time(schedule, limits), batch->now);
    if (!desired_address->should_be_present ||
        (is_due &&
         !net_reconcile_is_in_desired_state(&batch->state->reconciler, desired_address))) {
        net_announce_rate_stop_schedule(schedule);
        return;
    }
    if (net_announce_rate_try_send(schedule, limits, batch->now))
        queue_announcement(batch, address_index, link);
    batch->next_due_at =
        monotime_min(batch->next_due_at, net_announce_rate_next_send_time(schedule, limits));
}

static struct monotime send_due_announcements(struct net_announcer *announcer,
                                              struct net_state *state, bool is_first_announcement,
                                              struct monotime now)
{
    struct batch batch = {
        .announcer = announcer, .state = state, .now = now, .next_due_at = MONOTIME_NEVER};

    for (uint32_t i = 0; i < state->desired.address_count; i++)
        if (state->desired.announce_schedules[i].is_running &&
            net_announce_rate_is_first_frame_pending(&state->desired.announce_schedules[i]) ==
                is_first_announcement)
            announce_if_due(&batch, i);
    if (batch.count > 0)
        send_batch(&batch);
    const struct monotime earliest_next_round = monotime_add(
        now, is_first_announcement ? INITIAL_ROUND_INTERVAL_NS : REPEAT_ROUND_INTERVAL_NS);
    return monotime_max(batch.next_due_at, earliest_next_round);
}

struct monotime net_announce_send_initial(struct net_announcer *announcer, struct net_state *state,
                                          struct monotime now)
{
    return send_due_announcements(announcer, state, true, now);
}

struct monotime net_announce_send_all_due(struct net_announcer *announcer, struct net_state *state,
                                          struct monotime now)
{
    const struct monotime next_initial_at = send_due_announcements(announcer, state, true, now);

    return monotime_min(next_initial_at, send_due_announcements(announcer, state, false, now));
}
