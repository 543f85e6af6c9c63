/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/cluster/request_context.h"

#include "base/macro.h"

size_t request_context_find_node(const struct request_context *context,
                                 const struct address *address)
{
    size_t i = 0;

    while (i < context->node_count && !address_is_same(&context->node_addresses[i], address))
        i++;
    return i;
}

size_t request_context_counter_index_for_type(uint8_t type)
{
    return MIN(type, REQUEST_TYPE_COUNT);
}
