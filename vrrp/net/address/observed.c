/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/address/observed.h"

#include <string.h>

#include "base/fnv.h"

/*
 * Hashes the interface and address but not the prefix length, so that entries that differ only in
 * prefix length are found by the same linear search.
 */
static size_t hash_address(uint32_t ifindex, const struct address *address)
{
    const uint64_t hash =
        fnv64_add(FNV64_INIT ^ ifindex, address->bytes, address_size_bytes(address));

    return (size_t)(hash ^ hash >> 32);
}

static size_t initial_hash_slot(const struct net_observed_addresses *observed,
                                const struct net_observed_address *entry)
{
    return hash_address(entry->ifindex, &entry->address) & (observed->slot_count - 1);
}

static bool matches_ignoring_prefix(const struct net_observed_address *entry, uint32_t ifindex,
                                    const struct address *address)
{
    return entry->ifindex == ifindex && address_is_same(&entry->address, address);
}

static struct net_observed_address *insert_entry(struct net_observed_addresses *observed,
                                                 const struct net_observed_address *entry)
{
    size_t slot = initial_hash_slot(observed, entry);

    while (observed->entries[slot].ifindex != 0)
        slot = (slot + 1) & (observed->slot_count - 1);
    observed->entries[slot] = *entry;
    observed->count++;
    return &observed->entries[slot];
}

void net_observed_rehash_table(struct net_observed_addresses *observed,
                               struct net_observed_address *entries, size_t slot_count)
{
    struct net_observed_addresses new_table = {
        .entries = entries,
        .slot_count = slot_count,
        .next_insertion_order = observed->next_insertion_order,
    };

    for (size_t i = 0; i < observed->slot_count; i++)
        if (observed->entries[i].ifindex != 0)
            insert_entry(&new_table, &observed->entries[i]);
    *observed = new_table;
}

bool net_observed_is_table_full(const struct net_observed_addresses *observed)
{
    return observed->count + 1 > observed->slot_count / 4 * 3;
}

struct net_observed_address *
net_observed_find_next_address(struct net_observed_addresses *observed, uint32_t ifindex,
                               const struct address *address,
                               const struct net_observed_address *previous_entry)
{
    if (observed->slot_count == 0 || ifindex == 0)
        return NULL;

    const size_t slot_mask = observed->slot_count - 1;
    size_t slot = previous_entry != NULL
                      ? (size_t)(previous_entry - observed->entries + 1) & slot_mask
                      : hash_address(ifindex, address) & slot_mask;
    for (; observed->entries[slot].ifindex != 0; slot = (slot + 1) & slot_mask)
        if (matches_ignoring_prefix(&observed->entries[slot], ifindex, address))
            return &observed->entries[slot];
    return NULL;
}

struct net_observed_address *net_observed_find_address(struct net_observed_addresses *observed,
                                                       uint32_t ifindex,
                                                       const struct address *address)
{
    struct net_observed_address *entry = NULL;

    do
        entry = net_observed_find_next_address(observed, ifindex, address, entry);
    while (entry != NULL && entry->address.prefix_bits != address->prefix_bits);
    return entry;
}

struct net_observed_address *net_observed_upsert_address(struct net_observed_addresses *observed,
                                                         const struct net_observed_address *entry)
{
    struct net_observed_address *old_entry =
        net_observed_find_address(observed, entry->ifindex, &entry->address);

    if (old_entry == NULL && net_observed_is_table_full(observed))
        return NULL;
    struct net_observed_address new_entry = *entry;
    new_entry.insertion_order =
        old_entry != NULL ? old_entry->insertion_order : observed->next_insertion_order++;
    new_entry.desired_presence_stamp = old_entry != NULL ? old_entry->desired_presence_stamp : 0;
    new_entry.desired_address_index = old_entry != NULL ? old_entry->desired_address_index : 0;
    if (old_entry == NULL)
        return insert_entry(observed, &new_entry);
    *old_entry = new_entry;
    return old_entry;
}

/*
 * Removes the entry in `gap_slot` by backward-shift deletion: later entries move into the gap, so
 * that linear probing still finds them.
 */
static void remove_entry_at_slot(struct net_observed_addresses *observed, size_t gap_slot)
{
    const size_t slot_mask = observed->slot_count - 1;

    for (size_t i = (gap_slot + 1) & slot_mask; observed->entries[i].ifindex != 0;
         i = (i + 1) & slot_mask) {
        const size_t probe_distance =
            (i - initial_hash_slot(observed, &observed->entries[i])) & slot_mask;
        const size_t distance_from_gap = (i - gap_slot) & slot_mask;

        if (probe_distance >= distance_from_gap) {
            observed->entries[gap_slot] = observed->entries[i];
            gap_slot = i;
        }
    }
    memset(&observed->entries[gap_slot], 0, sizeof(observed->entries[gap_slot]));
    observed->count--;
}

void net_observed_remove_address(struct net_observed_addresses *observed, uint32_t ifindex,
                                 const struct address *address)
{
    const struct net_observed_address *entry =
        net_observed_find_address(observed, ifindex, address);

    if (entry != NULL)
        remove_entry_at_slot(observed, (size_t)(entry - observed->entries));
}

static bool should_remove_entry(const struct net_observed_address *entry, uint32_t dump_generation,
                                uint32_t ifindex)
{
    if (entry->ifindex == 0)
        return false;
    return ifindex != 0 ? entry->ifindex == ifindex
                        : entry->dump_generation != dump_generation && !entry->is_placeholder_route;
}

/*
 * Removes the entries selected by should_remove_entry(). Each slot is checked repeatedly, because a
 * removal may move another entry into it.
 */
static void remove_matching_entries(struct net_observed_addresses *observed,
                                    uint32_t dump_generation, uint32_t ifindex)
{
    bool removed_any = true;

    /*
     * Repeat the scan after any removal, because a removal can move entries across the end of the
     * table.
     */
    while (removed_any) {
        removed_any = false;
        for (size_t i = 0; i < observed->slot_count; i++)
            while (should_remove_entry(&observed->entries[i], dump_generation, ifindex)) {
                remove_entry_at_slot(observed, i);
                removed_any = true;
            }
    }
}

void net_observed_remove_missing_from_dump(struct net_observed_addresses *observed,
                                           uint32_t dump_generation)
{
    remove_matching_entries(observed, dump_generation, 0);
}

void net_observed_remove_link_addresses(struct net_observed_addresses *observed, uint32_t ifindex)
{
    if (ifindex != 0)
        remove_matching_entries(observed, 0, ifindex);
}

size_t net_observed_count_added_by_regha(const struct net_observed_addresses *observed)
{
    size_t count = 0;

    for (size_t i = 0; i < observed->slot_count; i++)
        count += observed->entries[i].ifindex != 0 && observed->entries[i].is_added_by_regha;
    return count;
}
