/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/kernel/lb/table.h"

#include <errno.h>
#include <linux/netfilter.h>
#include <stdlib.h>

#include "base/log.h"
#include "vrrp/kernel/lb/membership.h"
#include "vrrp/kernel/netlink/nft_elements.h"
#include "vrrp/kernel/netlink/string_builder.h"

/*
 * Backoff after the kernel rejected the table, which may be permanent if the kernel lacks a
 * feature.
 */
#define RETRY_DELAY_MIN_NS (500 * NS_PER_MS)
#define RETRY_DELAY_MAX_NS (64 * NS_PER_S)

/* NFPROTO_IPV4 and NFPROTO_IPV6 equal AF_INET and AF_INET6. */
static uint8_t nft_family(const struct kernel_lb_table *table)
{
    return table->rules.kind == KERNEL_LB_TABLE_INGRESS ? NFPROTO_NETDEV : table->rules.family;
}

struct kernel_nft_object_id kernel_lb_table_object_id(const struct kernel_lb_table *table,
                                                      const char *name)
{
    return (struct kernel_nft_object_id){nft_family(table),
                                         kernel_lb_rules_table_name(&table->rules), name};
}

void kernel_lb_table_close(struct kernel_lb_table *table)
{
    kernel_nft_close(table->nft);
    table->nft = NULL;
    table->installed_hash = 0;
}

static int open_nft(struct kernel_lb_table *table)
{
    static const char *const rejection_messages[KERNEL_LB_TABLE_KIND_COUNT] = {
        "cannot load the nftables ingress rules for load balancing, using the slower prerouting hook" LOG_ID(
            "the ingress rules for shared ports were refused, packets take a slower way"),
        "cannot create an nftables table with the owner flag; a ruleset flush will interrupt load-balanced connections" LOG_ID(
            "an owned table was refused, a flush of the ruleset cuts shared connections"),
        "cannot load the nftables rules for load balancing" LOG_ID(
            "the rules for shared ports were refused"),
    };
    const struct kernel_nft_params params = {
        .family = nft_family(table),
        .table = kernel_lb_rules_table_name(&table->rules),
        .has_owner_flag = table->rules.kind != KERNEL_LB_TABLE_PERSISTENT,
        .rejection_log_message = rejection_messages[table->rules.kind],
        .owner = table->owner,
        .on_table_lost = table->on_table_lost,
    };
    struct err err;

    if (table->nft != NULL)
        return 0;
    const int r = kernel_nft_open(table->loop, &params, &table->nft, &err);
    if (r < 0)
        log_err("cannot set up load balancing" LOG_ID("ports cannot be shared"), "reason=\"%s\"",
                err.text);
    return r;
}

static bool table_exists(const struct kernel_lb_table *table)
{
    return kernel_nft_query_table_exists(table->query_socket, nft_family(table),
                                         kernel_lb_rules_table_name(&table->rules)) > 0;
}

/*
 * Replaces the table's rules with `rules_text`. A table that this process installed is only
 * flushed. Any other table is deleted first, because it may have different hooks and sets.
 */
static int replace_table(struct kernel_lb_table *table, const char *rules_text, struct monotime now)
{
    char flush_or_delete_command[64] = "";
    int r = open_nft(table);

    if (r < 0)
        return r;
    if (table_exists(table))
        snprintf(flush_or_delete_command, sizeof(flush_or_delete_command), "%s table %s %s\n",
                 table->installed_hash != 0 && rules_text[0] != '\0' ? "flush" : "delete",
                 nft_family(table) == NFPROTO_NETDEV ? "netdev"
                 : nft_family(table) == NFPROTO_IPV6 ? "ip6"
                                                     : "ip",
                 kernel_lb_rules_table_name(&table->rules));
    char *commands = kernel_string_builder_concat(flush_or_delete_command, rules_text);
    r = commands == NULL ? -ENOMEM : kernel_nft_replace_table(table->nft, commands, now);
    free(commands);
    return r;
}

static void record_installed_rules(struct kernel_lb_table *table)
{
    struct kernel_lb_membership membership;

    table->installed_hash = kernel_lb_rules_hash(&table->rules);
    for (size_t i = 0; i < table->rules.port_count; i++) {
        kernel_lb_membership_build(&table->rules.port_bindings[i].desired_state, &membership);
        table->membership_hashes[i] = kernel_lb_membership_hash(&membership);
    }
}

static void install_table(struct kernel_lb_table *table, struct monotime now)
{
    char *rules_text = kernel_lb_rules_format_table(&table->rules);
    const int r = rules_text == NULL ? -ENOMEM : replace_table(table, rules_text, now);

    free(rules_text);
    if (r == 0) {
        record_installed_rules(table);
        table->retry_delay_ns = 0;
        kernel_nft_rearm_rejection_logging(table->nft);
        return;
    }
    table->installed_hash = 0;
    /*
     * The update failed, so delete the ingress table. It sees packets first, and its outdated rules
     * would override the other tables.
     */
    if (table->rules.kind == KERNEL_LB_TABLE_INGRESS && table_exists(table))
        (void)replace_table(table, "", now);
    table->retry_at = monotime_add(now, table->retry_delay_ns);
    if (table->retry_delay_ns < RETRY_DELAY_MAX_NS)
        table->retry_delay_ns =
            table->retry_delay_ns == 0 ? RETRY_DELAY_MIN_NS : 2 * table->retry_delay_ns;
}

static void check_for_table_loss(struct kernel_lb_table *table)
{
    bool was_removal_seen;

    if (table->nft == NULL ||
        !kernel_nft_check_and_clear_table_loss(table->nft, &was_removal_seen) ||
        table->installed_hash == 0 || (!was_removal_seen && table_exists(table)))
        return;
    log_info("another program removed the nftables rules for load balancing, restoring them" LOG_ID(
                 "another program removed the rules for shared ports, they are restored"),
             "");
    table->installed_hash = 0;
}

static int update_port_membership(struct kernel_lb_table *table, size_t port_index)
{
    struct kernel_lb_membership membership;

    kernel_lb_membership_build(&table->rules.port_bindings[port_index].desired_state, &membership);
    const uint64_t hash = kernel_lb_membership_hash(&membership);
    if (hash == table->membership_hashes[port_index])
        return 0;
    const char *const set_names[] = {membership.flag_set_name, membership.peer_map_name};
    const struct kernel_nft_set_update change = {
        .family = nft_family(table),
        .table = kernel_lb_rules_table_name(&table->rules),
        .set_names = set_names,
        .set_count = ARRAY_SIZE(set_names),
        .elements = membership.elements,
        .element_count = membership.count,
    };
    struct nl_sock *socket = table->rules.kind == KERNEL_LB_TABLE_PERSISTENT
                                 ? table->query_socket
                                 : kernel_nft_get_owner_socket(table->nft);
    const int r = socket == NULL ? -EBADF : kernel_nft_elements_replace(socket, &change);
    if (r == 0)
        table->membership_hashes[port_index] = hash;
    return r;
}

bool kernel_lb_table_update_membership(struct kernel_lb_table *table)
{
    if (table->installed_hash != kernel_lb_rules_hash(&table->rules))
        return false;
    for (size_t i = 0; i < table->rules.port_count; i++)
        if (table->rules.port_bindings[i].own_address.family == table->rules.family &&
            update_port_membership(table, i) < 0)
            return false;
    return true;
}

bool kernel_lb_table_update(struct kernel_lb_table *table, struct monotime now)
{
    check_for_table_loss(table);
    if (kernel_lb_rules_hash(&table->rules) == 0) {
        /*
         * A failure is already logged. Rules that remain in the kernel are harmless, because they
         * expire.
         */
        if (table_exists(table))
            (void)replace_table(table, "", now);
        kernel_lb_table_close(table);
        return false;
    }
    if (table->installed_hash != 0 ? kernel_lb_table_update_membership(table)
                                   : !monotime_is_deadline_reached(table->retry_at, now))
        return false;
    install_table(table, now);
    return true;
}

static size_t build_address_elements(const struct kernel_lb_rules_params *rules,
                                     struct kernel_nft_element *elements)
{
    size_t count = 0;

    for (size_t binding_index = 0; binding_index < rules->port_count; binding_index++) {
        const struct kernel_lb_desired_state *desired_state =
            &rules->port_bindings[binding_index].desired_state;

        if (rules->port_bindings[binding_index].own_address.family != rules->family)
            continue;
        for (size_t i = 0; i < desired_state->address_count; i++, count++) {
            elements[count] = (struct kernel_nft_element){
                .set_name = KERNEL_LB_VIRTUAL_ADDRESS_SET_NAME,
                .key_bytes = address_size_bytes(&desired_state->addresses[i]),
                .timeout_ms = KERNEL_LB_RULES_LIFETIME_S * 1000,
            };
            memcpy(elements[count].key, desired_state->addresses[i].bytes,
                   elements[count].key_bytes);
        }
    }
    return count;
}

void kernel_lb_table_renew_lifetime(struct kernel_lb_table *table)
{
    static const char *const set_names[] = {KERNEL_LB_VIRTUAL_ADDRESS_SET_NAME};
    struct kernel_nft_element elements[KERNEL_LB_PORTS_MAX * KERNEL_LB_ADDRESSES_MAX];

    const struct kernel_nft_set_update change = {
        .family = nft_family(table),
        .table = kernel_lb_rules_table_name(&table->rules),
        .set_names = set_names,
        .set_count = 1,
        .elements = elements,
        .element_count = build_address_elements(&table->rules, elements),
    };
    if (change.element_count > 0 && table_exists(table) &&
        kernel_nft_elements_replace(table->query_socket, &change) < 0)
        table->installed_hash = 0;
}
