/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/fields/fields.h"

#include "base/macro.h"
#include "base/net/url.h"

void fields_write_status_page_url(const struct world *world, const struct world_node *node,
                                  FILE *out)
{
    const uint16_t port = (uint16_t)world->settings->metrics.port; /* The same on all nodes. */
    char address[ADDRESS_TEXT_BYTES];

    if (port != 0)
        fprintf(
            out, "http://%s/",
            url_format_authority(address_format_host(&node->settings.address, address), port).text);
}

const struct field_table *fields_get_table_by_index(size_t i)
{
    static const struct field_table *const tables[] = {
        &node_info_field_table,   &health_issue_field_table,    &cluster_field_table,
        &node_field_table,        &router_field_table,          &address_field_table,
        &lb_port_field_table,     &self_fencing_field_table,    &timer_field_table,
        &probe_field_table,       &breaker_field_table,         &registry_field_table,
        &access_field_table,      &bundle_field_table,          &disk_field_table,
        &gc_field_table,          &process_field_table,         &state_change_field_table,
        &event_field_table,       &error_count_field_table,     &version_field_table,
        &environment_field_table, &keepalived_node_field_table, &keepalived_router_field_table,
    };

    return i < ARRAY_SIZE(tables) ? tables[i] : NULL;
}
