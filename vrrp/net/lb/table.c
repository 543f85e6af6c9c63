/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/lb/table.h"

#include <errno.h>
#include <linux/netfilter.h>
#include <stdlib.h>

#include "base/duration.h"
#include "base/log.h"
#include "vrrp/net/lb/membership.h"
#include "vrrp/net/netlink/nft_elements.h"
#include "vrrp/net/netlink/string_builder.h"

/*
 * Backoff after the kernel rejected the table, which may be permanent if the kernel lacks a
 * feature.
 */
#define RETRY_DELAY_MIN_NS (500 * NS_PER_MS)
#define RETRY_DELAY_MAX_NS (64 * NS_PER_S)

/* NFPROTO_IPV4 and NFPROTO_IPV6 equal AF_INET and AF_INET6. */
static uint8_t nft_family(const struct net_lb_table *table)
{
    return table->rules.kind == NET_LB_TABLE_INGRESS ? NFPROTO_NETDEV : table->rules.family;
}

struct net_nft_object_id net_lb_table_object_id(const struct net_lb_table *table, const char *name)
{
    return (struct net_nft_object_id){nft_family(table), net_lb_rules_table_name(&table->rules),
                                      name};
}

void net_lb_table_close(struct net_lb_table *table)
{
    net_nft_close(table->nft);
    table->nft = NULL;
    table->installed_hash = 0;
}

static int open_nft(struct net_lb_table *table)
{
    static const char *const rejection_messages[NET_LB_TABLE_KIND_COUNT] = {
        "cannot load the nftables ingress rules for load balancing, using the slower prerouting hook",
        "cannot create an nftables table with the owner flag; a ruleset flush will interrupt load-balanced connections",
        "cannot load the nftables rules for load balancing",
    };
    const struct net_nft_params params = {
        .family = nft_family(table),
        .table = net_lb_rules_table_name(&table->rules),
        .has_owner_flag = table->rules.kind != NET_LB_TABLE_PERSISTENT,
        .rejection_log_message = rejection_messages[table->rules.kind],
        .open_failure_log_message = "cannot set up load balancing",
        .owner = table->owner,
        .on_table_lost = table->on_table_lost,
    };

    return net_nft_ensure_open(table->loop, &params, &table->nft);
}

static bool table_exists(const struct net_lb_table *table)
{
    return net_nft_query_table_exists(table->query_socket, nft_family(table),
                                      net_lb_rules_table_name(&table->rules)) > 0;
}

/*
 * Replaces the table's rules with `rules_text`. A table that this process installed is only
 * flushed. Any other table is deleted first, because it may have different hooks and sets.
 */
static int replace_table(struct net_lb_table *table, const char *rules_text, struct monotime now)
{
    const char *const ip_family = table->rules.family == AF_INET6 ? "ip6" : "ip";
    struct net_string_builder text;
    const int r = open_nft(table);

    if (r < 0)
        return r;
    if (!net_string_builder_begin(&text))
        return -ENOMEM;
    if (table_exists(table))
        fprintf(text.file, "%s table %s %s\n",
                table->installed_hash != 0 && rules_text[0] != '\0' ? "flush" : "delete",
                nft_family(table) == NFPROTO_NETDEV ? "netdev" : ip_family,
                net_lb_rules_table_name(&table->rules));
    fputs(rules_text, text.file);
    return net_nft_replace_table(table->nft, net_string_builder_finish(&text), now);
}

static void record_installed_rules(struct net_lb_table *table)
{
    struct net_lb_membership membership;

    table->installed_hash = net_lb_rules_hash(&table->rules);
    for (size_t i = 0; i < table->rules.port_count; i++) {
        net_lb_membership_build(&table->rules.port_bindings[i].desired_state, &membership);
        table->membership_hashes[i] = net_lb_membership_hash(&membership);
    }
}

static void install_table(struct net_lb_table *table, struct monotime now)
{
    char *rules_text = net_lb_rules_format_table(&table->rules);
    const int r = rules_text == NULL ? -ENOMEM : replace_table(table, rules_text, now);

    free(rules_text);
    if (r == 0) {
        record_installed_rules(table);
        table->retry_delay_ns = 0;
        net_nft_rearm_rejection_logging(table->nft);
        return;
    }
    table->installed_hash = 0;
    /*
     * The update failed, so delete the ingress table. It sees packets first, and its outdated rules
     * would override the other tables.
     */
    if (table->rules.kind == NET_LB_TABLE_INGRESS && table_exists(table))
        (void)replace_table(table, "", now);
    table->retry_at = monotime_add(now, table->retry_delay_ns);
    table->retry_delay_ns =
        duration_next_backoff_ns(table->retry_delay_ns, RETRY_DELAY_MIN_NS, RETRY_DELAY_MAX_NS);
}

static void check_for_table_loss(struct net_lb_table *table)
{
    bool was_removal_seen;

    if (table->nft == NULL || !net_nft_check_and_clear_table_loss(table->nft, &was_removal_seen) ||
        table->installed_hash == 0 || (!was_removal_seen && table_exists(table)))
        return;
    log_info("another program removed the nftables rules for load balancing, restoring them", "");
    table->installed_hash = 0;
}

static int update_port_membership(struct net_lb_table *table, size_t port_index)
{
    struct net_lb_membership membership;

    net_lb_membership_build(&table->rules.port_bindings[port_index].desired_state, &membership);
    const uint64_t hash = net_lb_membership_hash(&membership);
    if (hash == table->membership_hashes[port_index])
        return 0;
    const char *const set_names[] = {membership.flag_set_name, membership.peer_map_name};
    const struct net_nft_set_update change = {
        .family = nft_family(table),
        .table = net_lb_rules_table_name(&table->rules),
        .set_names = set_names,
        .set_count = ARRAY_SIZE(set_names),
        .elements = membership.elements,
        .element_count = membership.count,
    };
    struct nl_sock *socket = table->rules.kind == NET_LB_TABLE_PERSISTENT
                                 ? table->query_socket
                                 : net_nft_get_owner_socket(table->nft);
    const int r = socket == NULL ? -EBADF : net_nft_elements_replace(socket, &change);
    if (r == 0)
        table->membership_hashes[port_index] = hash;
    return r;
}

bool net_lb_table_update_membership(struct net_lb_table *table)
{
    if (table->installed_hash != net_lb_rules_hash(&table->rules))
        return false;
    for (size_t i = 0; i < table->rules.port_count; i++)
        if (table->rules.port_bindings[i].own_address.family == table->rules.family &&
            update_port_membership(table, i) < 0)
            return false;
    return true;
}

bool net_lb_table_update(struct net_lb_table *table, struct monotime now)
{
    check_for_table_loss(table);
    if (net_lb_rules_hash(&table->rules) == 0) {
        /*
         * A failure is already logged. Rules that remain in the kernel are harmless, because they
         * expire.
         */
        if (table_exists(table))
            (void)replace_table(table, "", now);
        net_lb_table_close(table);
        return false;
    }
    if (table->installed_hash != 0 ? net_lb_table_update_membership(table)
                                   : !monotime_is_deadline_reached(table->retry_at, now))
        return false;
    install_table(table, now);
    return true;
}

static size_t build_address_elements(const struct net_lb_rules_params *rules,
                                     struct net_nft_element *elements)
{
    size_t count = 0;

    for (size_t binding_index = 0; binding_index < rules->port_count; binding_index++) {
        const struct net_lb_desired_state *desired_state =
            &rules->port_bindings[binding_index].desired_state;

        if (rules->port_bindings[binding_index].own_address.family != rules->family)
            continue;
        for (size_t i = 0; i < desired_state->address_count; i++, count++) {
            elements[count] = (struct net_nft_element){
                .set_name = NET_LB_VIRTUAL_ADDRESS_SET_NAME,
                .key_bytes = address_size_bytes(&desired_state->addresses[i]),
                .timeout_ms = NET_LB_RULES_LIFETIME_S * 1000,
            };
            memcpy(elements[count].key, desired_state->addresses[i].bytes,
                   elements[count].key_bytes);
        }
    }
    return count;
}

void net_lb_table_renew_lifetime(struct net_lb_table *table)
{
    static const char *const set_names[] = {NET_LB_VIRTUAL_ADDRESS_SET_NAME};
    struct net_nft_element elements[NET_LB_PORTS_MAX * NET_LB_ADDRESSES_MAX];

    const struct net_nft_set_update change = {
        .family = nft_family(table),
        .table = net_lb_rules_table_name(&table->rules),
        .set_names = set_names,
        .set_count = 1,
        .elements = elements,
        .element_count = build_address_elements(&table->rules, elements),
    };
    if (change.element_count > 0 && table_exists(table) &&
        net_nft_elements_replace(table->query_socket, &change) < 0)
        table->installed_hash = 0;
}
