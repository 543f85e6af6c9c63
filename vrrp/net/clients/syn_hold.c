/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/clients/syn_hold.h"

#include <linux/netfilter.h>
#include <string.h>

#include "base/log.h"
#include "vrrp/net/netlink/nft.h"
#include "vrrp/net/netlink/nft_query.h"
#include "vrrp/net/netlink/sockets.h"
#include "vrrp/net/netlink/string_builder.h"

#define NFT_TABLE_NAME        "regha_hold"
#define NFT_FAMILY_AND_TABLE  "inet " NFT_TABLE_NAME
#define REMOVE_TABLE_COMMANDS NET_NFT_REMOVAL_COMMANDS(NFT_FAMILY_AND_TABLE)

/*
 * The chain runs before NAT, because a container port mapping would rewrite the destination that
 * the rules match.
 */
static const char syn_drop_rules[] =
    "add chain " NFT_FAMILY_AND_TABLE
    " arriving { type filter hook prerouting priority -300; policy accept; }\n"
    "add rule " NFT_FAMILY_AND_TABLE
    " arriving ip daddr . tcp dport @held_4 tcp flags & (syn | ack) == syn drop\n"
    "add rule " NFT_FAMILY_AND_TABLE
    " arriving ip6 daddr . tcp dport @held_6 tcp flags & (syn | ack) == syn drop\n";

/*
 * The removal of the rules by another program is ignored, because reghad's next request restores
 * them within milliseconds.
 */
static const struct net_nft_params nft_params = {
    .family = NFPROTO_INET,
    .table = NFT_TABLE_NAME,
    .rejection_log_message =
        "cannot load the nftables rules for a switchover; requests in flight may be interrupted",
    .open_failure_log_message = "cannot hold back new connections during a switchover",
};

char *net_syn_hold_format_rules(const struct net_syn_hold_desired_state *desired_state)
{
    char address[ADDRESS_TEXT_BYTES];
    struct net_string_builder text;

    if (!net_string_builder_begin(&text))
        return NULL;
    fputs(REMOVE_TABLE_COMMANDS "add table " NFT_FAMILY_AND_TABLE "\n", text.file);
    for (int ip_version = 4; ip_version <= 6; ip_version += 2)
        fprintf(text.file,
                "add set " NFT_FAMILY_AND_TABLE
                " held_%d { type ipv%d_addr . inet_service; flags timeout; }\n",
                ip_version, ip_version);
    fputs(syn_drop_rules, text.file);
    for (size_t i = 0; i < desired_state->endpoint_count; i++)
        if (desired_state->endpoints[i].port != 0 &&
            desired_state->endpoints[i].address.family != 0)
            fprintf(text.file,
                    "add element " NFT_FAMILY_AND_TABLE " held_%d { %s . %u timeout %lldms }\n",
                    desired_state->endpoints[i].address.family == AF_INET6 ? 6 : 4,
                    address_format_host(&desired_state->endpoints[i].address, address),
                    desired_state->endpoints[i].port,
                    (long long)(NET_SYN_HOLD_LIFETIME_NS / NS_PER_MS));
    return net_string_builder_finish(&text);
}

void net_syn_hold_remove_table(struct net_syn_hold *syn_hold, struct monotime now)
{
    if (syn_hold->nft == NULL)
        return;
    /*
     * net_nft_run() logs a failure. A table that remains is harmless, because its set elements
     * expire.
     */
    (void)net_nft_run(syn_hold->nft, REMOVE_TABLE_COMMANDS, now);
    net_nft_close(syn_hold->nft);
    syn_hold->nft = NULL;
    loop_timer_cancel(syn_hold->loop, &syn_hold->expiry_timer);
}

static void handle_expiry_timer(struct loop_timer *timer, struct monotime now)
{
    struct net_syn_hold *syn_hold = timer->owner;

    log_warning("no update from reghad during a switchover, accepting new connections again", "");
    net_syn_hold_remove_table(syn_hold, now);
}

static int install_rules(struct net_syn_hold *syn_hold, struct monotime now)
{
    const int r = net_nft_ensure_open(syn_hold->loop, &nft_params, &syn_hold->nft);

    if (r < 0)
        return r;
    (void)loop_timer_set(syn_hold->loop, &syn_hold->expiry_timer,
                         monotime_add(now, NET_SYN_HOLD_LIFETIME_NS));
    return net_nft_run_and_free(syn_hold->nft, net_syn_hold_format_rules(&syn_hold->desired_state),
                                now);
}

static void count_unacked_connection(void *owner, const struct net_socket *socket)
{
    struct net_syn_hold *syn_hold = owner;

    for (size_t i = 0; i < syn_hold->desired_state.endpoint_count && socket->unacked_bytes > 0; i++)
        if (socket->local_port == syn_hold->desired_state.endpoints[i].port &&
            address_is_same(&socket->local_address,
                            &syn_hold->desired_state.endpoints[i].address)) {
            syn_hold->unacked_connection_count++;
            return;
        }
}

void net_syn_hold_set_desired_state(struct net_syn_hold *syn_hold,
                                    const struct net_syn_hold_desired_state *desired_state,
                                    struct monotime now, struct net_syn_hold_status *ret_status)
{
    int r = 0;

    memset(ret_status, 0, sizeof(*ret_status));
    syn_hold->desired_state = *desired_state;
    syn_hold->unacked_connection_count = 0;
    if (desired_state->endpoint_count == 0)
        net_syn_hold_remove_table(syn_hold, now);
    else
        r = install_rules(syn_hold, now);
    ret_status->serial = desired_state->serial;
    ret_status->is_installed = desired_state->endpoint_count > 0 && r == 0;
    if (r == 0 && desired_state->endpoint_count > 0)
        r = net_sockets_for_each(NET_SOCKETS_OPEN_OR_CLOSING, count_unacked_connection, syn_hold);
    ret_status->error = -r;
    ret_status->unacked_connections = syn_hold->unacked_connection_count;
}

void net_syn_hold_init(struct net_syn_hold *syn_hold, struct loop *loop)
{
    *syn_hold = (struct net_syn_hold){.loop = loop};
    loop_timer_init(&syn_hold->expiry_timer, "hold lapse", handle_expiry_timer, syn_hold);
}

void net_syn_hold_fini(struct net_syn_hold *syn_hold)
{
    loop_timer_cancel(syn_hold->loop, &syn_hold->expiry_timer);
    net_nft_close(syn_hold->nft);
}

void net_syn_hold_remove_stale_table(struct net_syn_hold *syn_hold, struct nl_sock *query_socket,
                                     struct monotime now)
{
    if (syn_hold->nft != NULL ||
        net_nft_query_table_exists(query_socket, NFPROTO_INET, NFT_TABLE_NAME) != 1)
        return;
    log_info("removed stale switchover rules left by a previous regha-net process", "");
    if (net_nft_ensure_open(syn_hold->loop, &nft_params, &syn_hold->nft) == 0)
        net_syn_hold_remove_table(syn_hold, now);
}
