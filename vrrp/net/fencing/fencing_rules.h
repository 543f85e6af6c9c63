/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fencing/fencing_rules - generates the nft rules for self-fencing.
 *
 * Each interface has an egress chain, and each VRID has a set of the interfaces on which it
 * recently sent an advert. Adverts with regha-vrrp's firewall mark update the set. Unless the
 * interface is in the set, the rules drop:
 * - this host's IPv4 and IPv6 packets with a virtual source address;
 * - ARP packets and Neighbor Advertisements that name a virtual address. This includes ARP
 *   requests, because a frozen host's next request would attract the address's traffic again.
 *
 * Forwarded packets pass if the address is not local, as on a Backup that forwards for its
 * containers. On interfaces other than the virtual router's, only ARP is checked. Replies from a
 * load-balanced port pass on every node (lb/rules.h).
 *
 * Source: nft(8). Limitations of nft 1.0.6 are described at the affected rules.
 */
#ifndef VRRP_NET_FENCING_FENCING_RULES_H
#define VRRP_NET_FENCING_FENCING_RULES_H

#include "vrrp/net/address/desired.h"
#include "vrrp/net/address/link.h"
#include "vrrp/net/netlink/nft.h"
#include "vrrp/net/netlink/nft_elements.h"

#define NET_FENCING_NFT_TABLE        "regha"
#define NET_FENCING_REMOVAL_COMMANDS NET_NFT_REMOVAL_COMMANDS("netdev " NET_FENCING_NFT_TABLE)

/*
 * The self-fencing rules stay in effect this long after their last renewal. If regha dies, the
 * rules must outlast the virtual addresses, or the host would answer for those addresses again. An
 * address can last for 9/8 of its lifetime plus one renewal period. On a host with over a thousand
 * addresses, the lifetimes of rules and addresses are multiplied by the same factor.
 */
#define NET_FENCING_RULES_LIFETIME_S        14
#define NET_FENCING_RULES_RENEW_INTERVAL_NS (3 * NS_PER_S)

/*
 * Returns nft commands that replace the self-fencing table. Returns "" if no virtual router uses
 * self-fencing, and NULL if out of memory.
 */
char *net_fencing_rules_format_table(const struct net_desired_state *desired,
                                     const struct net_links *links);

/*
 * net_fencing_rules_advert_set_name() returns the name of the nftables set of interfaces on
 * which this VRID recently sent an advert.
 */
#define NET_FENCING_NFT_SET_NAME_BYTES 16
const char *net_fencing_rules_advert_set_name(const struct net_address_desired_state *desired_state,
                                              char name[NET_FENCING_NFT_SET_NAME_BYTES]);

/*
 * Name of the nftables set of interfaces that recently sent adverts without regha's firewall mark.
 * Such adverts still keep the addresses unblocked.
 */
#define NET_FENCING_NO_FWMARK_ADVERT_SET "unmarked"

/* Returns the self-fencing timeout: how long after an advert the addresses stay unblocked. */
int64_t net_fencing_rules_timeout_ms(const struct net_address_desired_state *desired_state);

struct net_fencing_grace_period_callback {
    void *owner;
    /*
     * Returns how many more milliseconds the addresses may be used on this interface without an
     * advert; 0 if not at all.
     */
    int64_t (*remaining_ms)(void *owner, const struct net_address_desired_state *desired_state,
                            uint32_t ifindex);
};

/*
 * Returns nft commands that keep the addresses of recently advertising Active routers unblocked.
 * Run them in the same transaction that installs a new table.
 */
char *net_fencing_rules_format_grace_periods(
    const struct net_desired_state *desired, const struct net_links *links,
    const struct net_fencing_grace_period_callback *grace_period);

/* Returns nft commands that postpone the expiry of the self-fencing rules. */
char *net_fencing_rules_format_renewal(const struct net_desired_state *desired,
                                       const struct net_links *links);

/*
 * The rules apply only to interfaces in this nftables set, whose elements expire. The function
 * below fills in `elements` to renew the set, and returns their count. `elements` needs space for
 * one entry per link.
 */
#define NET_FENCING_ENABLED_INTERFACE_SET "guarding"
size_t net_fencing_rules_build_renewal_elements(const struct net_desired_state *desired,
                                                const struct net_links *links,
                                                struct net_nft_element *elements);

/*
 * Whether self-fencing can be applied to this virtual router: it is enabled, the interface exists,
 * and nft can parse the interface's name.
 */
bool net_fencing_rules_can_cover_router(const struct net_links *links,
                                        const struct net_address_desired_state *desired_state);

#endif
