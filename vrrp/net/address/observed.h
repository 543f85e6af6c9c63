/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * address/observed - the addresses that the kernel has, according to its dumps and events.
 *
 * Pure: no I/O, clock or global state. It is a hash table in caller-provided memory, so lookups
 * stay cheap with thousands of addresses. Like the kernel, it treats the same host address with a
 * different prefix length as a different entry; net_observed_find_next_address() iterates over
 * all of them.
 */
#ifndef VRRP_NET_ADDRESS_OBSERVED_H
#define VRRP_NET_ADDRESS_OBSERVED_H

#include <stddef.h>
#include <stdint.h>

#include "base/monotime.h"
#include "base/net/address.h"

struct net_observed_address {
    uint32_t ifindex;       /* 0 marks a free slot. */
    struct address address; /* The address, with the prefix length that the kernel reports. */
    uint8_t scope;          /* RT_SCOPE_* */
    /*
     * Regha added this address, as shown by the metric or protocol number that regha sets on its
     * addresses.
     */
    bool is_added_by_regha;
    bool is_usable_as_source; /* Usable as a source address: neither tentative nor a duplicate. */
    /*
     * The address is not on the interface yet. A local route, which is faster to add, makes the
     * host accept its traffic until then.
     */
    bool is_placeholder_route;
    /* Time of the last netlink event for this address, including lifetime renewals. */
    struct monotime last_event_at;
    uint32_t valid_lifetime_s; /* Valid lifetime at `last_event_at`; UINT32_MAX means forever. */
    struct monotime renew_not_before; /* After a failed renewal, the earliest time to retry. */
    uint32_t insertion_order;         /* Insertion order in the kernel; lower is older. */
    uint32_t dump_generation; /* Generation of the last netlink dump that contained this address. */
    /*
     * Set by net_reconcile_compute_changes() if the address belongs to a virtual router; encodes
     * whether this host should have it.
     */
    uint32_t desired_presence_stamp;
    uint32_t desired_address_index; /* Index of the matching desired address. */
};

struct net_observed_addresses {
    struct net_observed_address *entries;
    size_t slot_count; /* Number of slots: a power of two, or 0. */
    size_t count;
    uint32_t next_insertion_order;
};

/*
 * Rehashes into `entries`, an array of `slot_count` zeroed entries; `slot_count` must be a power of
 * two.
 */
void net_observed_rehash_table(struct net_observed_addresses *observed,
                               struct net_observed_address *entries, size_t slot_count);

/*
 * Whether the hash table must grow: one more entry would fill more than three quarters of it, which
 * makes lookups slow.
 */
bool net_observed_is_table_full(const struct net_observed_addresses *observed);

/* Returns the entry with this interface, address and prefix length, or NULL. */
struct net_observed_address *net_observed_find_address(struct net_observed_addresses *observed,
                                                       uint32_t ifindex,
                                                       const struct address *address);

/*
 * Iterates over the entries for `address` on this interface, with any prefix length. Pass NULL as
 * `previous_entry` to get the first. Returns NULL after the last.
 */
struct net_observed_address *
net_observed_find_next_address(struct net_observed_addresses *observed, uint32_t ifindex,
                               const struct address *address,
                               const struct net_observed_address *previous_entry);

/*
 * Inserts or replaces an entry; a replaced entry keeps its `insertion_order`. Returns NULL if the
 * table is full.
 */
struct net_observed_address *net_observed_upsert_address(struct net_observed_addresses *observed,
                                                         const struct net_observed_address *entry);

/* Removes an entry. Other entries may move, which invalidates pointers to them. */
void net_observed_remove_address(struct net_observed_addresses *observed, uint32_t ifindex,
                                 const struct address *address);

size_t net_observed_count_added_by_regha(const struct net_observed_addresses *observed);

/*
 * Removes all addresses that were missing from the netlink dump with this generation. Entries that
 * so far exist only as a local route are kept, because address dumps never contain routes.
 */
void net_observed_remove_missing_from_dump(struct net_observed_addresses *observed,
                                           uint32_t dump_generation);

/* Removes all addresses of a deleted interface. */
void net_observed_remove_link_addresses(struct net_observed_addresses *observed, uint32_t ifindex);

#endif
