/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/kernel/announce.h"

#include <errno.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

#include "vrrp/kernel/frame.h"

#define BATCH 64 /* frames in one system call */
/* With thousands of addresses each call sends some announcements, and the next one comes after
 * this. */
#define FIRST_EACH_NS  (1 * NS_PER_MS)
#define REPEAT_EACH_NS (10 * NS_PER_MS)
#define LOG_EVERY_NS   NS_PER_S

/* One frame and where it goes. */
struct packet {
    uint8_t bytes[KERNEL_FRAME_BYTES];
    struct sockaddr_ll to;
    struct iovec part;
    uint64_t *counter; /* of announcements that were sent */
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
    /* Protocol 0: nothing is ever received. */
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

void kernel_announce_begin(struct kernel_state *state, const struct kernel_wanted_goal *goal,
                           struct monotime now)
{
    for (size_t at = goal->first_want; at < goal->first_want + goal->goal.address_count; at++)
        if (state->wanted.wants[at].hold &&
            kernel_reconcile_is_settled(&state->reconcile, &state->wanted.wants[at]))
            kernel_pace_start(&state->wanted.paces[at], goal->goal.announce_repeat,
                              goal->goal.announce_refresh_ns, now);
}

static bool is_at(const struct kernel_state *state, const struct kernel_goal *goal,
                  const char *interface)
{
    const struct kernel_link_entry *link = kernel_link_of_goal(&state->links, goal);

    return strcmp(goal->interface, interface) == 0 ||
           (link != NULL && strcmp(link->link.name, interface) == 0);
}

void kernel_announce_link(struct kernel_state *state, const char *interface, struct monotime now)
{
    for (size_t at = 0; at < state->wanted.goal_count; at++)
        if (is_at(state, &state->wanted.goals[at].goal, interface))
            kernel_announce_begin(state, &state->wanted.goals[at], now);
}

/* Also addresses that a restart found: neighbours may have heard another node since. */
void kernel_announce_wanted(struct kernel_state *state, struct monotime now)
{
    for (size_t at = 0; at < state->wanted.goal_count; at++) {
        const struct kernel_wanted_goal *goal = &state->wanted.goals[at];

        if (goal->announce_again ||
            (goal->goal.address_count > 0 && !state->wanted.paces[goal->first_want].active))
            kernel_announce_begin(state, goal, now);
    }
}

/* A frame that cannot be sent does not hold up the others, and is repeated anyway. */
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
        for (int at = 0; at < sent; at++)
            ++*batch->packets[done++].counter;
    }
    batch->count = 0;
    if (error != 0 &&
        log_limit_pass(&batch->announce->failed, LOG_EVERY_NS, batch->now, &suppressed))
        log_warning("an announcement could not be sent", "error=\"%s\" suppressed=%llu",
                    strerror(error), (unsigned long long)suppressed);
}

static void write_packet(struct batch *batch, uint32_t ordinal,
                         const struct kernel_link_entry *link)
{
    const struct kernel_wanted *wanted = &batch->state->wanted;
    const struct address *address = &wanted->wants[ordinal].address;
    struct packet *packet = &batch->packets[batch->count];

    packet->part.iov_base = packet->bytes;
    packet->part.iov_len =
        kernel_frame_encode(address, link->link.mac, link->link.router, packet->bytes);
    packet->to = (struct sockaddr_ll){
        .sll_family = AF_PACKET,
        .sll_protocol = htons(address->family == AF_INET6 ? ETH_P_IPV6 : ETH_P_ARP),
        .sll_ifindex = (int)link->link.index,
        .sll_halen = KERNEL_MAC_BYTES,
    };
    memcpy(packet->to.sll_addr, packet->bytes, KERNEL_MAC_BYTES); /* the destination */
    packet->counter = &wanted->goals[wanted->goal_of[ordinal]].announcements;
    batch->messages[batch->count] = (struct mmsghdr){
        .msg_hdr =
            {
                .msg_name = &packet->to,
                .msg_namelen = sizeof(packet->to),
                .msg_iov = &packet->part,
                .msg_iovlen = 1,
            },
    };
    if (++batch->count == BATCH)
        send_batch(batch);
}

/* Devices of virtual MAC addresses share the limits of their interface. */
static struct kernel_pace_limits *limits_of(const struct kernel_state *state, uint32_t ordinal,
                                            struct kernel_link_entry *link)
{
    const struct kernel_wanted_goal *goal = &state->wanted.goals[state->wanted.goal_of[ordinal]];
    struct kernel_link_entry *parent =
        goal->goal.virtual_mac ? kernel_link_at(&state->links, link->link.parent) : NULL;

    return parent != NULL ? &parent->limits : &link->limits;
}

static void consider(struct batch *batch, uint32_t ordinal)
{
    struct kernel_pace *pace = &batch->state->wanted.paces[ordinal];
    const struct kernel_want *want = &batch->state->wanted.wants[ordinal];
    struct kernel_link_entry *link = kernel_link_at(&batch->state->links, want->index);

    /* Without a link no neighbour hears it. It begins again when the link comes up. */
    if (link == NULL || !link->link.up)
        return;
    struct kernel_pace_limits *limits = limits_of(batch->state, ordinal, link);
    /* Only an address that is due is looked up: thousands are passed for each batch. */
    const bool is_due = monotime_reached(kernel_pace_next(pace, limits), batch->now);
    if (!want->hold || (is_due && !kernel_reconcile_is_settled(&batch->state->reconcile, want))) {
        kernel_pace_stop(pace);
        return;
    }
    if (kernel_pace_take(pace, limits, batch->now))
        write_packet(batch, ordinal, link);
    batch->next = monotime_earlier(batch->next, kernel_pace_next(pace, limits));
}

static struct monotime announce_some(struct kernel_announce *announce, struct kernel_state *state,
                                     bool first, struct monotime now)
{
    struct batch batch = {.announce = announce, .state = state, .now = now, .next = MONOTIME_NEVER};

    for (uint32_t at = 0; at < state->wanted.want_count; at++)
        if (state->wanted.paces[at].active &&
            kernel_pace_is_first(&state->wanted.paces[at]) == first)
            consider(&batch, at);
    if (batch.count > 0)
        send_batch(&batch);
    const struct monotime soon = monotime_add(now, first ? FIRST_EACH_NS : REPEAT_EACH_NS);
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
