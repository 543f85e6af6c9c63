/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/lb/admission.h"

#include <linux/netfilter.h>
#include <stdlib.h>
#include <string.h>

#include "base/macro.h"
#include "vrrp/net/netlink/nft_query.h"
#include "vrrp/net/netlink/sockets.h"
#include "vrrp/net/netlink/string_builder.h"

#define TABLE_NAME   "regha_admit"
#define TABLE        "inet " TABLE_NAME
#define COUNTER_NAME "delayed"

#define RETRY_DELAY_NS NS_PER_MINUTE
/* Counted from the last dropped SYN. A waiting client repeats its SYN within this time. */
#define OVERLOAD_DURATION_NS (2 * NS_PER_MINUTE)

static const struct net_nft_params nft_params = {
    .family = NFPROTO_INET,
    .table = TABLE_NAME,
    .has_owner_flag = true,
    .rejection_log_message = "cannot load the nftables rules that limit connections by memory",
    .open_failure_log_message = "cannot limit connections by memory",
};

static const char table_commands[] =
    "add table " TABLE " { flags owner; }\n"
    "flush table " TABLE "\n"
    "add counter " TABLE " " COUNTER_NAME "\n"
    "add chain " TABLE " admit\n"
    "add chain " TABLE " arrive { type filter hook input priority 100; policy accept; }\n"
    "add rule " TABLE " arrive tcp flags & (syn | ack | rst) != syn accept\n"
    "add rule " TABLE " admit fib saddr type local accept\n";

static void write_port_rules(FILE *file, const struct net_lb_desired_state *port)
{
    const char *const ip = port->addresses[0].family == AF_INET6 ? "ip6" : "ip";
    char address[ADDRESS_TEXT_BYTES];

    for (size_t i = 0; i < port->address_count; i++)
        fprintf(file, "add rule " TABLE " arrive %s daddr %s tcp dport %u goto admit\n", ip,
                address_format_host(&port->addresses[i], address), port->port);
    for (size_t i = 0; i < port->node_count; i++)
        if (port->nodes[i].address.family == port->addresses[0].family)
            fprintf(file, "add rule " TABLE " admit %s saddr %s accept\n", ip,
                    address_format_host(&port->nodes[i].address, address));
}

/* Returns NULL if out of memory. */
static char *format_rules(const struct net_lb_admission *admission)
{
    struct net_string_builder text;

    if (!net_string_builder_begin(&text))
        return NULL;
    fputs(table_commands, text.file);
    for (size_t i = 0; i < admission->port_count; i++)
        if (admission->port_bindings[i].desired_state.download_mib > 0)
            write_port_rules(text.file, &admission->port_bindings[i].desired_state);
    fprintf(text.file,
            "add rule " TABLE " admit ct state new ct count over %u counter name " COUNTER_NAME
            " drop\n",
            admission->allowance);
    return net_string_builder_finish(&text);
}

void net_lb_admission_close(struct net_lb_admission *admission)
{
    net_nft_close(admission->nft);
    admission->nft = NULL;
    free(admission->installed_rules);
    admission->installed_rules = NULL;
    admission->dropped_count = 0;
}

static bool are_rules_current(const struct net_lb_admission *admission)
{
    char *rules = format_rules(admission);
    const bool is_current =
        rules && admission->installed_rules && strcmp(rules, admission->installed_rules) == 0;

    free(rules);
    return is_current;
}

static void install_rules(struct net_lb_admission *admission, struct monotime now)
{
    const bool had_rules = admission->installed_rules != NULL;

    if (!monotime_is_deadline_reached(admission->retry_at, now))
        return;
    admission->allowance = net_lb_capacity_compute_allowance(&admission->capacity);
    char *rules = format_rules(admission);
    if (rules && net_nft_ensure_open(admission->loop, &nft_params, &admission->nft) == 0 &&
        net_nft_run(admission->nft, rules, now) == 0) {
        free(admission->installed_rules);
        admission->installed_rules = rules;
        return;
    }
    free(rules);
    admission->retry_at = monotime_add(now, RETRY_DELAY_NS);
    /* The former allowance may be 0. Otherwise the handle stays, which logs a rejection once. */
    if (had_rules)
        net_lb_admission_close(admission);
}

/* Clients of the node's own address count too, because they use the same memory. */
static void count_connection(void *owner, const struct net_socket *socket)
{
    struct net_lb_admission *admission = owner;

    for (size_t i = 0; i < admission->port_count; i++) {
        const struct net_lb_desired_state *port = &admission->port_bindings[i].desired_state;

        if (port->download_mib == 0 || port->port != socket->local_port)
            continue;
        admission->capacity.open_count++;
        if (net_lb_capacity_is_busy(&socket->statistics, socket->unacked_bytes,
                                    admission->is_overloaded))
            admission->capacity.busy_count++;
        return;
    }
}

static bool has_dropped_syns(struct net_lb_admission *admission)
{
    const struct net_nft_object_id id = {NFPROTO_INET, TABLE_NAME, COUNTER_NAME};
    const uint64_t previous_count = admission->dropped_count;
    struct net_nft_query_counter counter;

    if (net_nft_query_counter(admission->query_socket, &id, &counter) == 0)
        admission->dropped_count = counter.packets;
    return admission->dropped_count != previous_count;
}

static uint32_t find_largest_download_mib(const struct net_lb_admission *admission)
{
    uint32_t mib = 0;

    for (size_t i = 0; i < admission->port_count; i++)
        mib = MAX(mib, admission->port_bindings[i].desired_state.download_mib);
    return mib;
}

bool net_lb_admission_update(struct net_lb_admission *admission, bool has_traffic,
                             struct monotime now, struct net_lb_admission_status *ret_status)
{
    const uint32_t download_mib = find_largest_download_mib(admission);
    struct net_lb_capacity *capacity = &admission->capacity;
    struct memory_amount memory;

    if (download_mib == 0 || memory_read(&memory) < 0) {
        net_lb_admission_close(admission);
        return false;
    }
    const bool has_delayed = has_dropped_syns(admission);
    if (has_delayed)
        admission->overload_ends_at = monotime_add(now, OVERLOAD_DURATION_NS);
    admission->is_overloaded = !monotime_is_deadline_reached(admission->overload_ends_at, now);
    const bool needs_rules = has_delayed || !are_rules_current(admission);
    if (has_traffic || needs_rules ||
        !net_lb_capacity_can_keep_allowance(capacity, admission->allowance)) {
        capacity->open_count = capacity->busy_count = 0;
        (void)net_sockets_for_each(NET_SOCKETS_WITH_STATISTICS, count_connection, admission);
    }
    capacity->limit = net_lb_capacity_compute_limit(memory, download_mib, capacity->busy_count);
    if (needs_rules || !net_lb_capacity_can_keep_allowance(capacity, admission->allowance))
        install_rules(admission, now);
    *ret_status = (struct net_lb_admission_status){
        .limit = capacity->limit,
        .is_full = capacity->busy_count >= capacity->limit,
        .has_delayed = has_delayed,
    };
    return true;
}
