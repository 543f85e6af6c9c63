/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/filter/filter.h"

#include <errno.h>
#include <inttypes.h>
#include <linux/netfilter.h>

#include <netlink/socket.h>

#include "base/os/systemd_notify.h"
#include "vrrp/net/filter/rules.h"
#include "vrrp/net/netlink/netlink.h"
#include "vrrp/net/netlink/nft.h"
#include "vrrp/net/netlink/nft_query.h"

#define PLAIN_TABLE       "regha_filter"
#define REMOVAL_COMMANDS  NET_NFT_REMOVAL_COMMANDS("inet " PLAIN_TABLE)
#define FAILURE_MESSAGE   "cannot load the nftables rules for allowed_networks"
#define RETRY_INTERVAL_NS (200 * NS_PER_MS)

static void handle_table_loss(void *owner, struct monotime now)
{
    struct net_filter *filter = owner;
    bool was_removal_seen;

    if (net_nft_check_and_clear_table_loss(filter->plain, &was_removal_seen) &&
        filter->list.count > 0)
        (void)loop_timer_set(filter->loop, &filter->repair_timer, now);
}

static int update_plain_table(struct net_filter *filter, struct monotime now)
{
    const struct net_nft_params params = {
        .family = NFPROTO_INET,
        .table = PLAIN_TABLE,
        .rejection_log_message = FAILURE_MESSAGE,
        .open_failure_log_message = FAILURE_MESSAGE,
        .owner = filter,
        .on_table_lost = handle_table_loss,
    };
    const int r = net_nft_ensure_open(filter->loop, &params, &filter->plain);

    if (r < 0)
        return r;
    if (filter->list.count == 0)
        return net_nft_run(filter->plain, REMOVAL_COMMANDS, now);
    return net_nft_replace_table(filter->plain,
                                 net_filter_rules_format(&filter->list, PLAIN_TABLE, false), now);
}

static void repair_plain_table(struct loop_timer *timer, struct monotime now)
{
    struct net_filter *filter = timer->owner;

    if (update_plain_table(filter, now) < 0)
        (void)loop_timer_set(filter->loop, timer, monotime_add(now, RETRY_INTERVAL_NS));
}

/* The caller closes `*ret_nft`, also after a failure. */
static int create_owned_table(struct net_filter *filter, struct monotime now,
                              struct net_nft **ret_nft)
{
    const struct net_nft_params params = {
        .family = NFPROTO_INET,
        .table = filter->owned_table,
        .has_owner_flag = true,
        .rejection_log_message = FAILURE_MESSAGE,
        .open_failure_log_message = FAILURE_MESSAGE,
    };

    /* `now` can be the same for two updates. */
    snprintf(filter->owned_table, sizeof(filter->owned_table), PLAIN_TABLE "_%" PRIx64,
             (uint64_t)monotime_now().ns);
    int r = net_nft_ensure_open(filter->loop, &params, ret_nft);
    if (r == 0)
        r = net_nft_run_and_free(*ret_nft,
                                 net_filter_rules_format(&filter->list, params.table, true), now);
    return r == 0 && net_nft_get_owner_socket(*ret_nft) == NULL ? -EBADF : r;
}

int net_filter_get_owner_fd(const struct net_filter *filter)
{
    return filter->owned != NULL ? nl_socket_get_fd(net_nft_get_owner_socket(filter->owned)) : -1;
}

static void store_owner_fd(struct loop_timer *timer, struct monotime now)
{
    const struct net_filter *filter = timer->owner;

    if (systemd_notify_store_fd(net_filter_get_owner_fd(filter)) < 0)
        (void)loop_timer_set(filter->loop, timer, monotime_add(now, RETRY_INTERVAL_NS));
}

int net_filter_set(struct net_filter *filter, const struct net_filter_list *list,
                   struct monotime now)
{
    struct net_nft *owned = NULL;

    filter->list = *list;
    int r = update_plain_table(filter, now);
    if (r == 0 && list->count > 0 &&
        net_nft_would_accept("add table inet regha_check { flags owner; }\n"))
        r = create_owned_table(filter, now, &owned);
    if (r < 0) {
        net_nft_close(owned);
        return r;
    }
    net_nft_rearm_rejection_logging(filter->plain);
    net_nft_close(filter->owned);
    filter->owned = owned;
    store_owner_fd(&filter->store_timer, now);
    return 0;
}

void net_filter_init(struct net_filter *filter, struct loop *loop)
{
    *filter = (struct net_filter){.loop = loop};
    loop_timer_init(&filter->store_timer, "filter socket", store_owner_fd, filter);
    loop_timer_init(&filter->repair_timer, "filter repair", repair_plain_table, filter);
}

void net_filter_fini(struct net_filter *filter)
{
    loop_timer_cancel(filter->loop, &filter->store_timer);
    loop_timer_cancel(filter->loop, &filter->repair_timer);
    net_nft_close(filter->plain);
    net_nft_close(filter->owned);
}

int net_filter_remove_leftover(struct err *err)
{
    struct nl_sock *socket = net_nft_query_open_socket(err);
    /* On a machine without nftables, there is nothing to remove. */
    const bool exists =
        socket != NULL && net_nft_query_table_exists(socket, NFPROTO_INET, PLAIN_TABLE) == 1;

    net_netlink_close(socket);
    if (exists && !net_nft_run_once(REMOVAL_COMMANDS))
        return err_set(err, EIO, "the kernel refuses to remove the table inet " PLAIN_TABLE);
    return 0;
}
