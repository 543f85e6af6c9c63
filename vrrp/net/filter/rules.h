/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * filter/rules - generates the nft table that drops the packets of clients outside allowed_networks.
 *
 * The rules are stateless, so they also cut off established connections. They never accept a packet
 * on behalf of the host's firewall, which still sees everything that they pass.
 */
#ifndef VRRP_NET_FILTER_RULES_H
#define VRRP_NET_FILTER_RULES_H

#include "vrrp/net/message.h"

/* Returns commands that create or replace the table, which the caller frees; NULL without memory. */
char *net_filter_rules_format(const struct net_filter_list *list, const char *table,
                              bool has_owner_flag);

#endif
