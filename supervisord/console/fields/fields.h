/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fields/fields - the field tables for all kinds of objects; field.h describes their format.
 *
 * Each table is in the file of the same name. To add a field, add a row there.
 */
#ifndef SUPERVISORD_CONSOLE_FIELDS_FIELDS_H
#define SUPERVISORD_CONSOLE_FIELDS_FIELDS_H

#include "supervisord/console/format/field.h"

extern const struct field_table fields_info, fields_version, fields_environment;
extern const struct field_table fields_node, fields_process;
extern const struct field_table fields_router, fields_address, fields_guard, fields_timers;
extern const struct field_table fields_probe, fields_registry, fields_bundle, fields_bundle_history;
extern const struct field_table fields_breaker, fields_gc, fields_share, fields_health;
extern const struct field_table fields_history, fields_events, fields_errors;
extern const struct field_table fields_compat,
    fields_compat_routers; /* Metrics only, compatible with the keepalived exporter. */

/* Returns field table number `i`, in the order of the manual, or NULL past the last table. */
const struct field_table *fields_at(size_t i);

#endif
