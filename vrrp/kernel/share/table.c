/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/kernel/share/table.h"

#include <errno.h>
#include <linux/netfilter.h>
#include <stdlib.h>

#include "base/log.h"
#include "vrrp/kernel/netlink/nft_elements.h"
#include "vrrp/kernel/netlink/text.h"

/*
 * Backoff after the kernel rejected the table, which may be permanent if the kernel lacks a
 * feature.
 */
#define RETRY_NS     (500 * NS_PER_MS)
#define RETRY_MAX_NS (64 * NS_PER_S)

/* NFPROTO_IPV4 and NFPROTO_IPV6 equal AF_INET and AF_INET6. */
static uint8_t nft_family(const struct kernel_share_table *table)
{
    return table->rules.kind == KERNEL_SHARE_RULES_INGRESS ? NFPROTO_NETDEV : table->rules.family;
}

struct kernel_nft_query_object kernel_share_table_object(const struct kernel_share_table *table,
                                                         const char *name)
{
    return (struct kernel_nft_query_object){nft_family(table),
                                            kernel_share_rules_name(&table->rules), name};
}

static void forget_text(struct kernel_share_table *table)
{
    free(table->text);
    table->text = NULL;
}

void kernel_share_table_close(struct kernel_share_table *table)
{
    kernel_nft_close(table->nft);
    table->nft = NULL;
    forget_text(table);
}

static int open_nft(struct kernel_share_table *table)
{
    static const char *const rejection_messages[KERNEL_SHARE_RULES_KIND_COUNT] = {
        "the ingress rules for shared ports were refused, packets take a slower way",
        "an owned table was refused, a flush of the ruleset cuts shared connections",
        "the rules for shared ports were refused",
    };
    const struct kernel_nft_params params = {
        .family = nft_family(table),
        .table = kernel_share_rules_name(&table->rules),
        .is_owned = table->rules.kind != KERNEL_SHARE_RULES_PLAIN,
        .rejection_message = rejection_messages[table->rules.kind],
        .owner = table->owner,
        .on_table_lost = table->on_table_lost,
    };
    struct err err;

    if (table->nft != NULL)
        return 0;
    const int r = kernel_nft_open(table->loop, &params, &table->nft, &err);
    if (r < 0)
        log_err("ports cannot be shared", "reason=\"%s\"", err.text);
    return r;
}

static bool table_exists(const struct kernel_share_table *table)
{
    return kernel_nft_query_table_exists(table->query_socket, nft_family(table),
                                         kernel_share_rules_name(&table->rules)) > 0;
}

/*
 * Replaces the table's rules with `text`. A table that this process installed is only flushed. Any
 * other table is deleted first, because it may have different hooks and sets.
 */
static int replace_table(struct kernel_share_table *table, const char *text, struct monotime now)
{
    char head[64] = "";
    int r = open_nft(table);

    if (r < 0)
        return r;
    if (table_exists(table))
        snprintf(head, sizeof(head), "%s table %s %s\n",
                 table->text != NULL && text[0] != '\0' ? "flush" : "delete",
                 nft_family(table) == NFPROTO_NETDEV ? "netdev"
                 : nft_family(table) == NFPROTO_IPV6 ? "ip6"
                                                     : "ip",
                 kernel_share_rules_name(&table->rules));
    char *commands = kernel_text_join(head, text);
    r = commands == NULL ? -ENOMEM : kernel_nft_replace(table->nft, commands, now);
    free(commands);
    return r;
}

/* Takes ownership of `text`. */
static void install_table(struct kernel_share_table *table, char *text, struct monotime now)
{
    const int r = replace_table(table, text, now);

    forget_text(table);
    if (r == 0) {
        table->text = text;
        table->retry_ns = 0;
        kernel_nft_mark_accepted(table->nft);
        return;
    }
    free(text);
    /* Delete the ingress table, because its old rules would override the other tables. */
    if (table->rules.kind == KERNEL_SHARE_RULES_INGRESS && table_exists(table))
        (void)replace_table(table, "", now);
    table->retry_at = monotime_add(now, table->retry_ns);
    if (table->retry_ns < RETRY_MAX_NS)
        table->retry_ns = table->retry_ns == 0 ? RETRY_NS : 2 * table->retry_ns;
}

static void check_for_loss(struct kernel_share_table *table)
{
    bool is_certain;

    if (table->nft == NULL || !kernel_nft_consume_loss(table->nft, &is_certain) ||
        table->text == NULL || (!is_certain && table_exists(table)))
        return;
    log_info("another program removed the rules for shared ports, they are restored", "");
    forget_text(table);
}

void kernel_share_table_update(struct kernel_share_table *table, struct monotime now)
{
    char *text = kernel_share_rules_table(&table->rules);

    if (text == NULL)
        return; /* The rules stay unchanged until the next call. */
    check_for_loss(table);
    if (text[0] == '\0') {
        /* A failure is already logged, and the rules expire anyway. */
        if (table_exists(table))
            (void)replace_table(table, text, now);
        kernel_share_table_close(table);
    } else if (table->text != NULL ? strcmp(table->text, text) != 0
                                   : monotime_reached(table->retry_at, now)) {
        install_table(table, text, now);
        return;
    }
    free(text);
}

static size_t list_addresses(const struct kernel_share_rules *rules,
                             struct kernel_nft_element *elements)
{
    size_t count = 0;

    for (size_t binding_index = 0; binding_index < rules->binding_count; binding_index++) {
        const struct kernel_share_goal *goal = &rules->bindings[binding_index].goal;

        if (rules->bindings[binding_index].own_address.family != rules->family)
            continue;
        for (size_t i = 0; i < goal->address_count; i++, count++) {
            elements[count] = (struct kernel_nft_element){
                .set = KERNEL_SHARE_RULES_ADDRESS_SET,
                .key_bytes = address_size_bytes(&goal->addresses[i]),
                .timeout_ms = KERNEL_SHARE_RULES_VALID_S * 1000,
            };
            memcpy(elements[count].key, goal->addresses[i].bytes, elements[count].key_bytes);
        }
    }
    return count;
}

void kernel_share_table_renew(struct kernel_share_table *table)
{
    static const char *const sets[] = {KERNEL_SHARE_RULES_ADDRESS_SET};
    struct kernel_nft_element elements[KERNEL_SHARES_MAX * KERNEL_SHARE_ADDRESSES_MAX];

    const struct kernel_nft_elements change = {
        .family = nft_family(table),
        .table = kernel_share_rules_name(&table->rules),
        .sets = sets,
        .set_count = 1,
        .elements = elements,
        .element_count = list_addresses(&table->rules, elements),
    };
    if (change.element_count > 0 && table_exists(table) &&
        kernel_nft_elements_replace(table->query_socket, &change) < 0)
        forget_text(table);
}
