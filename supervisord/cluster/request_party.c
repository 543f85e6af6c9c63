/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/cluster/request_party.h"

#include "base/macro.h"

size_t request_party_find(const struct request_party *party, const struct address *address)
{
    size_t at = 0;

    while (at < party->node_count && !address_is_same(&party->nodes[at], address))
        at++;
    return at;
}

size_t request_party_type(uint8_t type)
{
    return MIN(type, REQUESTS_TYPES);
}
