/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/lb/counters.h"

#include <stdio.h>

#include "base/strbuf.h"

#define COUNTER_NAME_BYTES 48

enum unit { PACKETS, BYTES };

/*
 * Returns the increase of a counter since `*last_value`, which is updated; 0 if it cannot be read.
 * If the value decreased, the table was recreated and the counter restarted at 0.
 */
static uint64_t read_increase(const struct net_lb_table *table, uint32_t port_id,
                              const char *name_prefix, enum unit unit, uint64_t *last_value)
{
    struct net_nft_query_counter counter;
    char name[COUNTER_NAME_BYTES];

    if (strbuf_format_exact(name, sizeof(name), "%s_%08x", name_prefix, port_id) < 0)
        return 0;
    const struct net_nft_object_id counter_id = net_lb_table_object_id(table, name);
    if (net_nft_query_counter(table->query_socket, &counter_id, &counter) < 0)
        return 0;
    const uint64_t value = unit == BYTES ? counter.bytes : counter.packets;
    const uint64_t increase = value >= *last_value ? value - *last_value : value;
    *last_value = value;
    return increase;
}

void net_lb_counters_add_traffic(const struct net_lb_table *table, uint32_t port_id,
                                 struct net_lb_counter_values *last, struct net_lb_counters *total)
{
    struct net_lb_counters *traffic = &last->traffic;

    total->connections +=
        read_increase(table, port_id, "connections", PACKETS, &traffic->connections);
    total->sent_bytes += read_increase(table, port_id, "sent", BYTES, &traffic->sent_bytes);
    total->received_bytes +=
        read_increase(table, port_id, "received", BYTES, &traffic->received_bytes);
}

static void add_handshakes(const struct net_lb_table *table, uint32_t port_id, unsigned index,
                           struct net_lb_counter_values *last, struct net_lb_handshakes *sum)
{
    char prefix[COUNTER_NAME_BYTES / 2];

    snprintf(prefix, sizeof(prefix), "started_%u", index);
    sum->started += (uint32_t)read_increase(table, port_id, prefix, PACKETS, &last->started[index]);
    snprintf(prefix, sizeof(prefix), "completed_%u", index);
    sum->completed +=
        (uint32_t)read_increase(table, port_id, prefix, PACKETS, &last->completed[index]);
}

void net_lb_counters_add_measurements(const struct net_lb_table *table,
                                      struct net_lb_counter_values *last,
                                      struct net_lb_measurements *measurements)
{
    const uint32_t id = measurements->id;

    if (table->rules.kind != NET_LB_TABLE_INGRESS) {
        measurements->transfers.total +=
            (uint32_t)read_increase(table, id, "transfers", PACKETS, &last->transfers);
        measurements->transfers.refused +=
            (uint32_t)read_increase(table, id, "refused", PACKETS, &last->refused);
        measurements->rewritten_ttl_count +=
            (uint32_t)read_increase(table, id, "rewritten", PACKETS, &last->rewritten);
    }
    /* This counter rises with each of the others, so a Backup or idle node need not read those. */
    if (read_increase(table, id, "handshakes", PACKETS, &last->handshakes) == 0)
        return;
    for (unsigned i = 0; i < measurements->node_count; i++)
        add_handshakes(table, id, i, last, &measurements->nodes[i]);
    add_handshakes(table, id, NET_LB_CONTROL_GROUP_INDEX, last, &measurements->control_group);
}
