/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fields/fields - the field tables for all kinds of objects; field.h describes their format.
 *
 * The tables are defined in this directory, in one file per kind of object. To add a field, add a
 * row there.
 */
#ifndef SUPERVISORD_CONSOLE_FIELDS_FIELDS_H
#define SUPERVISORD_CONSOLE_FIELDS_FIELDS_H

#include "supervisord/console/format/field.h"

extern const struct field_table node_info_field_table, version_field_table, environment_field_table;
extern const struct field_table cluster_field_table, node_field_table, process_field_table;
extern const struct field_table router_field_table, address_field_table, self_fencing_field_table,
    timer_field_table;
extern const struct field_table probe_field_table, registry_field_table, bundle_field_table;
extern const struct field_table breaker_field_table, disk_field_table, gc_field_table,
    lb_port_field_table, health_issue_field_table;
extern const struct field_table access_field_table;
extern const struct field_table state_change_field_table, event_field_table,
    error_count_field_table;
/* Metrics only, compatible with the keepalived exporter. */
extern const struct field_table keepalived_node_field_table, keepalived_router_field_table;

/* Writes the URL of the node's status page, or nothing if the page is turned off. */
void fields_write_status_page_url(const struct world *world, const struct world_node *node,
                                  FILE *out);

/* Returns field table number `i`, in the order of the manual, or NULL past the last table. */
const struct field_table *fields_get_table_by_index(size_t i);

#endif
