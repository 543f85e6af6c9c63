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

#define BATCH 64 /* Frames per system call. */
/*
 * With thousands of addresses, each call sends only some announcements; the next call follows after
 * this delay.
 */
#define FIRST_CALL_INTERVAL_NS  (1 * NS_PER_MS)
#define REPEAT_CALL_INTERVAL_NS (10 * NS_PER_MS)
#define LOG_INTERVAL_NS         NS_PER_S

/* One frame and its destination. */
struct packet {
    uint8_t bytes[KERNEL_FRAME_BYTES];
    struct sockaddr_ll to;
    struct iovec iov;
    uint64_t *counter; /* Incremented when the frame is sent. */
};

struct batch {
    struct kernel_announce *announce;
    struct kernel_state *state;
    struct monotime now;
    struct monotime next;
    struct packet packets[BATCH];
    struct mmsghdr messages[BATCH];
    size_t count;
};

int kernel_announce_open(struct kernel_announce *announce, struct err *err)
{
    /* With protocol 0 the socket receives nothing. */
    announce->fd = socket(AF_PACKET, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (announce->fd < 0)
        return err_errno(err, "cannot open a packet socket for announcements");
    return 0;
}

void kernel_announce_close(struct kernel_announce *announce)
{
    if (announce->fd >= 0)
        close(announce->fd);
    announce->fd = -1;
}

void kernel_announce_restart(struct kernel_state *state, const struct kernel_wanted_goal *goal,
                             struct monotime now)
{
    for (size_t i = goal->first_want; i < goal->first_want + goal->goal.address_count; i++)
        if (state->wanted.wants[i].hold &&
            kernel_reconcile_is_settled(&state->reconcile, &state->wanted.wants[i]))
            kernel_pace_start(&state->wanted.paces[i], goal->goal.announce_repeat,
                              goal->goal.announce_refresh_ns, now);
}

static bool is_on_interface(const struct kernel_state *state, const struct kernel_goal *goal,
                            const char *interface)
{
    const struct kernel_link_entry *link = kernel_link_of_goal(&state->links, goal);

    return strcmp(goal->interface, interface) == 0 ||
           (link != NULL && strcmp(link->link.name, interface) == 0);
}

void kernel_announce_link(struct kernel_state *state, const char *interface, struct monotime now)
{
    for (size_t i = 0; i < state->wanted.goal_count; i++)
        if (is_on_interface(state, &state->wanted.goals[i].goal, interface))
            kernel_announce_restart(state, &state->wanted.goals[i], now);
}

/*
 * Addresses adopted after a restart are included, because another node may have announced them
 * since.
 */
void kernel_announce_wanted(struct kernel_state *state, struct monotime now)
{
    for (size_t i = 0; i < state->wanted.goal_count; i++) {
        const struct kernel_wanted_goal *goal = &state->wanted.goals[i];

        if (goal->announce_again ||
            (goal->goal.address_count > 0 && !state->wanted.paces[goal->first_want].active))
            kernel_announce_restart(state, goal, now);
    }
}

/* A frame that cannot be sent is skipped; it is repeated later anyway. */
static void send_batch(struct batch *batch)
{
    size_t done = 0;
    int error = 0;
    uint64_t suppressed;

    while (done < batch->count) {
        const int sent = sendmmsg(batch->announce->fd, batch->messages + done,
                                  (unsigned)(batch->count - done), MSG_DONTWAIT);

        if (sent <= 0) {
            error = errno;
            done++;
            continue;
        }
        for (int i = 0; i < sent; i++)
            ++*batch->packets[done++].counter;
    }
    batch->count = 0;
    if (error != 0 &&
        log_limit_allows(&batch->announce->failure_log, LOG_INTERVAL_NS, batch->now, &suppressed))
        log_warning("an announcement could not be sent", "error=\"%s\" suppressed=%llu",
                    strerror(error), (unsigned long long)suppressed);
}

static void write_packet(struct batch *batch, uint32_t want_index,
                         const struct kernel_link_entry *link)
{
    const struct kernel_wanted *wanted = &batch->state->wanted;
    const struct address *address = &wanted->wants[want_index].address;
    struct packet *packet = &batch->packets[batch->count];

    packet->iov.iov_base = packet->bytes;
    packet->iov.iov_len =
        kernel_frame_encode(address, link->link.mac, link->link.is_router, packet->bytes);
    packet->to = (struct sockaddr_ll){
        .sll_family = AF_PACKET,
        .sll_protocol = htons(address->family == AF_INET6 ? ETH_P_IPV6 : ETH_P_ARP),
        .sll_ifindex = (int)link->link.ifindex,
        .sll_halen = KERNEL_MAC_BYTES,
    };
    /* The frame starts with the destination MAC address. */
    memcpy(packet->to.sll_addr, packet->bytes, KERNEL_MAC_BYTES);
    packet->counter = &wanted->goals[wanted->goal_of[want_index]].announcements;
    batch->messages[batch->count] = (struct mmsghdr){
        .msg_hdr =
            {
                .msg_name = &packet->to,
                .msg_namelen = sizeof(packet->to),
                .msg_iov = &packet->iov,
                .msg_iovlen = 1,
            },
    };
    if (++batch->count == BATCH)
        send_batch(batch);
}

/* Virtual MAC devices share the rate limits of their parent interface. */
static struct kernel_pace_limits *limits_of(const struct kernel_state *state, uint32_t want_index,
                                            struct kernel_link_entry *link)
{
    const struct kernel_wanted_goal *goal = &state->wanted.goals[state->wanted.goal_of[want_index]];
    struct kernel_link_entry *parent =
        goal->goal.virtual_mac ? kernel_link_by_index(&state->links, link->link.parent) : NULL;

    return parent != NULL ? &parent->limits : &link->limits;
}

static void announce_if_due(struct batch *batch, uint32_t want_index)
{
    struct kernel_pace *pace = &batch->state->wanted.paces[want_index];
    const struct kernel_wanted_address *want = &batch->state->wanted.wants[want_index];
    struct kernel_link_entry *link = kernel_link_by_index(&batch->state->links, want->ifindex);

    /* No neighbour is reachable while the link is down. The schedule restarts when it comes up. */
    if (link == NULL || !link->link.up)
        return;
    struct kernel_pace_limits *limits = limits_of(batch->state, want_index, link);
    /* Look up only addresses that are due, because thousands are scanned for each batch. */
    const bool is_due = monotime_reached(kernel_pace_next(pace, limits), batch->now);
    if (!want->hold || (is_due && !kernel_reconcile_is_settled(&batch->state->reconcile, want))) {
        kernel_pace_stop(pace);
        return;
    }
    if (kernel_pace_try_send(pace, limits, batch->now))
        write_packet(batch, want_index, link);
    batch->next = monotime_earlier(batch->next, kernel_pace_next(pace, limits));
}

static struct monotime announce_some(struct kernel_announce *announce, struct kernel_state *state,
                                     bool first, struct monotime now)
{
    struct batch batch = {.announce = announce, .state = state, .now = now, .next = MONOTIME_NEVER};

    for (uint32_t i = 0; i < state->wanted.want_count; i++)
        if (state->wanted.paces[i].active && kernel_pace_is_first(&state->wanted.paces[i]) == first)
            announce_if_due(&batch, i);
    if (batch.count > 0)
        send_batch(&batch);
    const struct monotime soon =
        monotime_add(now, first ? FIRST_CALL_INTERVAL_NS : REPEAT_CALL_INTERVAL_NS);
    return monotime_later(batch.next, soon);
}

struct monotime kernel_announce_first(struct kernel_announce *announce, struct kernel_state *state,
                                      struct monotime now)
{
    return announce_some(announce, state, true, now);
}

struct monotime kernel_announce_all(struct kernel_announce *announce, struct kernel_state *state,
                                    struct monotime now)
{
    const struct monotime first = announce_some(announce, state, true, now);

    return monotime_earlier(first, announce_some(announce, state, false, now));
}
