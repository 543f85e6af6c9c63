/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/kernel/clients/hold.h"

#include <errno.h>
#include <linux/netfilter.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "vrrp/kernel/netlink/nft.h"
#include "vrrp/kernel/netlink/nft_query.h"
#include "vrrp/kernel/netlink/sockets.h"
#include "vrrp/kernel/netlink/text.h"

#define TABLE_NAME            "regha_hold"
#define TABLE                 "inet " TABLE_NAME
#define REMOVE_TABLE_COMMANDS "add table " TABLE "\ndelete table " TABLE "\n"

struct kernel_hold {
    struct loop *loop;
    struct kernel_nft *nft; /* NULL while no connections are being delayed. */
    struct kernel_hold_goal goal;
    uint32_t unacked_connections;
    struct loop_timer expiry_timer;
};

/* The chain runs before NAT, because a published port may lead to a container. */
static const char rules[] =
    "add chain " TABLE " arriving { type filter hook prerouting priority -300; policy accept; }\n"
    "add rule " TABLE " arriving ip daddr . tcp dport @held_4 tcp flags & (syn | ack) == syn drop\n"
    "add rule " TABLE
    " arriving ip6 daddr . tcp dport @held_6 tcp flags & (syn | ack) == syn drop\n";

char *kernel_hold_rules(const struct kernel_hold_goal *goal)
{
    char address[ADDRESS_TEXT_BYTES];
    struct kernel_text text;

    if (!kernel_text_begin(&text))
        return NULL;
    fputs(REMOVE_TABLE_COMMANDS "add table " TABLE "\n", text.file);
    for (int ip_version = 4; ip_version <= 6; ip_version += 2)
        fprintf(text.file,
                "add set " TABLE " held_%d { type ipv%d_addr . inet_service; flags timeout; }\n",
                ip_version, ip_version);
    fputs(rules, text.file);
    for (size_t i = 0; i < goal->endpoint_count; i++)
        if (goal->endpoints[i].port != 0 && goal->endpoints[i].address.family != 0)
            fprintf(text.file, "add element " TABLE " held_%d { %s . %u timeout %lldms }\n",
                    goal->endpoints[i].address.family == AF_INET6 ? 6 : 4,
                    address_format_host(&goal->endpoints[i].address, address),
                    goal->endpoints[i].port, (long long)(KERNEL_HOLD_LIFETIME_NS / NS_PER_MS));
    return kernel_text_end(&text);
}

/*
 * Ignores the removal of the rules by another program, because reghad's next request restores them
 * within milliseconds.
 */
static void handle_table_lost(void *owner, struct monotime now)
{
    (void)owner;
    (void)now;
}

static void remove_table(struct kernel_hold *hold, struct monotime now)
{
    if (hold->nft == NULL)
        return;
    /* kernel_nft_run() logs a failure; the elements expire anyway. */
    (void)kernel_nft_run(hold->nft, REMOVE_TABLE_COMMANDS, now);
    kernel_nft_close(hold->nft);
    hold->nft = NULL;
    loop_timer_cancel(hold->loop, &hold->expiry_timer);
}

static void handle_expiry(struct loop_timer *timer, struct monotime now)
{
    struct kernel_hold *hold = timer->owner;

    log_warning(
        "no word from reghad during a hand-over, waiting connections are let in" LOG_ID(
            "reghad said no more of connections that wait for a hand-over, they are let in"),
        "");
    remove_table(hold, now);
}

static int open_nft(struct kernel_hold *hold)
{
    const struct kernel_nft_params params = {
        .family = NFPROTO_INET,
        .table = TABLE_NAME,
        .rejection_message =
            "the rules of a hand-over were refused, requests under way may be cut" LOG_ID(
                "the rules of a hand-over were refused, what is under way may be cut"),
        .owner = hold,
        .on_table_lost = handle_table_lost,
    };
    struct err err;
    const int r = hold->nft != NULL ? 0 : kernel_nft_open(hold->loop, &params, &hold->nft, &err);

    if (r < 0)
        log_err("connections cannot wait for a hand-over", "reason=\"%s\"", err.text);
    return r;
}

static int install_rules(struct kernel_hold *hold, struct monotime now)
{
    int r = open_nft(hold);

    if (r < 0)
        return r;
    char *commands = kernel_hold_rules(&hold->goal);
    r = commands == NULL ? -ENOMEM : kernel_nft_run(hold->nft, commands, now);
    free(commands);
    (void)loop_timer_set(hold->loop, &hold->expiry_timer,
                         monotime_add(now, KERNEL_HOLD_LIFETIME_NS));
    return r;
}

static void handle_socket(void *owner, const struct kernel_socket *socket)
{
    struct kernel_hold *hold = owner;

    for (size_t i = 0; i < hold->goal.endpoint_count && socket->unacked_bytes > 0; i++)
        if (socket->local_port == hold->goal.endpoints[i].port &&
            address_is_same(&socket->local, &hold->goal.endpoints[i].address)) {
            hold->unacked_connections++;
            return;
        }
}

void kernel_hold_set_goal(struct kernel_hold *hold, const struct kernel_hold_goal *goal,
                          struct monotime now, struct kernel_hold_status *ret_status)
{
    int r = 0;

    memset(ret_status, 0, sizeof(*ret_status));
    hold->goal = *goal;
    hold->unacked_connections = 0;
    if (goal->endpoint_count == 0)
        remove_table(hold, now);
    else
        r = install_rules(hold, now);
    ret_status->serial = goal->serial;
    ret_status->is_installed = goal->endpoint_count > 0 && r == 0;
    if (r == 0 && goal->endpoint_count > 0)
        r = kernel_sockets_visit(KERNEL_SOCKETS_UNCLOSED, handle_socket, hold);
    ret_status->error = -r;
    ret_status->unacked_connections = hold->unacked_connections;
}

int kernel_hold_open(struct loop *loop, struct kernel_hold **ret_hold, struct err *err)
{
    struct kernel_hold *hold = calloc(1, sizeof(*hold));

    if (hold == NULL)
        return err_set(err, ENOMEM, "no memory for hand-overs");
    hold->loop = loop;
    loop_timer_init(&hold->expiry_timer, "hold lapse", handle_expiry, hold);
    *ret_hold = hold;
    return 0;
}

void kernel_hold_close(struct kernel_hold *hold)
{
    if (hold == NULL)
        return;
    loop_timer_cancel(hold->loop, &hold->expiry_timer);
    kernel_nft_close(hold->nft);
    free(hold);
}

void kernel_hold_remove(struct kernel_hold *hold, struct monotime now)
{
    remove_table(hold, now);
}

void kernel_hold_remove_stale(struct kernel_hold *hold, struct nl_sock *query_socket,
                              struct monotime now)
{
    if (hold->nft != NULL ||
        kernel_nft_query_table_exists(query_socket, NFPROTO_INET, TABLE_NAME) != 1)
        return;
    log_info("rules that a killed regha-net left during a hand-over are removed" LOG_ID(
                 "rules of a hand-over that a former regha-net has left are removed"),
             "");
    if (open_nft(hold) == 0)
        remove_table(hold, now);
}
