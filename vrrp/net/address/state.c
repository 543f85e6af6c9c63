/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/address/state.h"

#include <stdlib.h>

#define ADDRESS_TABLE_SIZE_MIN 64

bool net_state_reserve_address_slot(struct net_state *state)
{
    const size_t size = state->observed_addresses.slot_count == 0
                            ? ADDRESS_TABLE_SIZE_MIN
                            : 2 * state->observed_addresses.slot_count;
    struct net_observed_address *old_entries = state->observed_addresses.entries;

    if (!net_observed_is_table_full(&state->observed_addresses))
        return true;
    struct net_observed_address *entries = calloc(size, sizeof(*entries));
    if (entries == NULL)
        return false;
    net_observed_rehash_table(&state->observed_addresses, entries, size);
    free(old_entries);
    return true;
}
