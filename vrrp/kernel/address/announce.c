/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/kernel/address/announce.h"

#include <errno.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

#include "vrrp/kernel/address/frame.h"

#define BATCH_SIZE 64 /* Ethernet frames per sendmmsg() call. */
/*
 * Minimum delay between two rounds of announcements. With thousands of addresses, each round sends
 * only some of them.
 */
#define FIRST_CALL_INTERVAL_NS  (1 * NS_PER_MS)
#define REPEAT_CALL_INTERVAL_NS (10 * NS_PER_MS)
#define LOG_INTERVAL_NS         NS_PER_S

/* One Ethernet frame and its destination. */
struct packet {
    uint8_t bytes[KERNEL_FRAME_BYTES];
    struct sockaddr_ll destination;
    struct iovec iov;
    uint64_t *counter; /* Incremented when the frame is sent. */
};

struct batch {
    struct kernel_announce *announce;
    struct kernel_state *state;
    struct monotime now;
    struct monotime next;
    struct packet packets[BATCH_SIZE];
    struct mmsghdr messages[BATCH_SIZE];
    size_t count;
};

int kernel_announce_open(struct kernel_announce *announce, struct err *err)
{
    /* With protocol 0 the socket receives nothing. */
    announce->fd = socket(AF_PACKET, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (announce->fd < 0)
        return err_set_from_errno(err, "cannot open a packet socket for announcements");
    return 0;
}

void kernel_announce_close(struct kernel_announce *announce)
{
    if (announce->fd >= 0)
        close(announce->fd);
    announce->fd = -1;
}

void kernel_announce_restart(struct kernel_state *state, const struct kernel_desired_goal *goal,
                             struct monotime now)
{
    for (size_t i = goal->first_address; i < goal->first_address + goal->goal.address_count; i++)
        if (state->desired.addresses[i].should_own &&
            kernel_reconcile_is_settled(&state->reconcile, &state->desired.addresses[i]))
            kernel_pace_start(&state->desired.schedules[i], goal->goal.announce_repeat,
                              goal->goal.announce_refresh_ns, now);
}

static bool is_on_interface(const struct kernel_state *state, const struct kernel_goal *goal,
                            const char *interface)
{
    const struct kernel_link_entry *link = kernel_link_find_for_goal(&state->links, goal);

    return strcmp(goal->interface, interface) == 0 ||
           (link != NULL && strcmp(link->link.name, interface) == 0);
}

void kernel_announce_link(struct kernel_state *state, const char *interface, struct monotime now)
{
    for (size_t i = 0; i < state->desired.goal_count; i++)
        if (is_on_interface(state, &state->desired.goals[i].goal, interface))
            kernel_announce_restart(state, &state->desired.goals[i], now);
}

/*
 * Addresses adopted after a restart are included, because another node may have announced them
 * since.
 */
void kernel_announce_restart_requested(struct kernel_state *state, struct monotime now)
{
    for (size_t i = 0; i < state->desired.goal_count; i++) {
        const struct kernel_desired_goal *goal = &state->desired.goals[i];

        if (goal->needs_announce ||
            (goal->goal.address_count > 0 && !state->desired.schedules[goal->first_address].active))
            kernel_announce_restart(state, goal, now);
    }
}

/*
 * Sends the queued Ethernet frames. A frame that cannot be sent is skipped, because announcements
 * are repeated anyway.
 */
static void send_batch(struct batch *batch)
{
    size_t done_count = 0;
    int error = 0;
    uint64_t suppressed;

    while (done_count < batch->count) {
        const int sent_count = sendmmsg(batch->announce->fd, batch->messages + done_count,
                                        (unsigned)(batch->count - done_count), MSG_DONTWAIT);

        if (sent_count <= 0) {
            error = errno;
            done_count++;
            continue;
        }
        for (int i = 0; i < sent_count; i++)
            ++*batch->packets[done_count++].counter;
    }
    batch->count = 0;
    if (error != 0 &&
        log_limit_allows(&batch->announce->failure_log, LOG_INTERVAL_NS, batch->now, &suppressed))
        log_warning("an announcement could not be sent", "error=\"%s\" suppressed=%llu",
                    strerror(error), (unsigned long long)suppressed);
}

static void write_packet(struct batch *batch, uint32_t desired_index,
                         const struct kernel_link_entry *link)
{
    const struct kernel_desired *desired = &batch->state->desired;
    const struct address *address = &desired->addresses[desired_index].address;
    struct packet *packet = &batch->packets[batch->count];

    packet->iov.iov_base = packet->bytes;
    packet->iov.iov_len =
        kernel_frame_encode(address, link->link.mac, link->link.is_router, packet->bytes);
    packet->destination = (struct sockaddr_ll){
        .sll_family = AF_PACKET,
        .sll_protocol = htons(address->family == AF_INET6 ? ETH_P_IPV6 : ETH_P_ARP),
        .sll_ifindex = (int)link->link.ifindex,
        .sll_halen = KERNEL_MAC_BYTES,
    };
    /* The frame starts with the destination MAC address. */
    memcpy(packet->destination.sll_addr, packet->bytes, KERNEL_MAC_BYTES);
    packet->counter = &desired->goals[desired->goal_indexes[desired_index]].announcements;
    batch->messages[batch->count] = (struct mmsghdr){
        .msg_hdr =
            {
                .msg_name = &packet->destination,
                .msg_namelen = sizeof(packet->destination),
                .msg_iov = &packet->iov,
                .msg_iovlen = 1,
            },
    };
    if (++batch->count == BATCH_SIZE)
        send_batch(batch);
}

/*
 * Returns the announcement rate limits for an address. A virtual MAC device uses those of its
 * parent interface.
 */
static struct kernel_pace_limits *find_rate_limits(const struct kernel_state *state,
                                                   uint32_t desired_index,
                                                   struct kernel_link_entry *link)
{
    const struct kernel_desired_goal *goal =
        &state->desired.goals[state->desired.goal_indexes[desired_index]];
    struct kernel_link_entry *parent =
        goal->goal.virtual_mac ? kernel_link_by_index(&state->links, link->link.parent_ifindex)
                               : NULL;

    return parent != NULL ? &parent->limits : &link->limits;
}

static void announce_if_due(struct batch *batch, uint32_t desired_index)
{
    struct kernel_pace *schedule = &batch->state->desired.schedules[desired_index];
    const struct kernel_desired_address *desired_address =
        &batch->state->desired.addresses[desired_index];
    struct kernel_link_entry *link =
        kernel_link_by_index(&batch->state->links, desired_address->ifindex);

    /* No neighbour is reachable while the link is down. The schedule restarts when it comes up. */
    if (link == NULL || !link->link.up)
        return;
    struct kernel_pace_limits *limits = find_rate_limits(batch->state, desired_index, link);
    /*
     * Look an address up in the observed table only if its announcement is due, because this runs
     * for thousands of addresses per batch.
     */
    const bool is_due = monotime_reached(kernel_pace_next_time(schedule, limits), batch->now);
    if (!desired_address->should_own ||
        (is_due && !kernel_reconcile_is_settled(&batch->state->reconcile, desired_address))) {
        kernel_pace_stop(schedule);
        return;
    }
    if (kernel_pace_try_send(schedule, limits, batch->now))
        write_packet(batch, desired_index, link);
    batch->next = monotime_min(batch->next, kernel_pace_next_time(schedule, limits));
}

static struct monotime send_due_announcements(struct kernel_announce *announce,
                                              struct kernel_state *state, bool is_initial,
                                              struct monotime now)
{
    struct batch batch = {.announce = announce, .state = state, .now = now, .next = MONOTIME_NEVER};

    for (uint32_t i = 0; i < state->desired.address_count; i++)
        if (state->desired.schedules[i].active &&
            kernel_pace_is_first(&state->desired.schedules[i]) == is_initial)
            announce_if_due(&batch, i);
    if (batch.count > 0)
        send_batch(&batch);
    const struct monotime earliest_call =
        monotime_add(now, is_initial ? FIRST_CALL_INTERVAL_NS : REPEAT_CALL_INTERVAL_NS);
    return monotime_max(batch.next, earliest_call);
}

struct monotime kernel_announce_first(struct kernel_announce *announce, struct kernel_state *state,
                                      struct monotime now)
{
    return send_due_announcements(announce, state, true, now);
}

struct monotime kernel_announce_all(struct kernel_announce *announce, struct kernel_state *state,
                                    struct monotime now)
{
    const struct monotime next_initial_at = send_due_announcements(announce, state, true, now);

    return monotime_min(next_initial_at, send_due_announcements(announce, state, false, now));
}
