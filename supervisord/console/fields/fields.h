/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fields - the tables of all kinds of objects. field.h says what is in them.
 *
 * Each is in the file it is named after. To add a field, add its row there.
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
    fields_compat_routers; /* metrics alone, of the keepalived exporter */

/* All of them in the order of the manual; NULL behind the last one. */
const struct field_table *fields_at(size_t i);

#endif
