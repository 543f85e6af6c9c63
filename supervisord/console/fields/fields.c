/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/fields/fields.h"

#include "base/macro.h"

const struct field_table *fields_at(size_t i)
{
    static const struct field_table *const tables[] = {
        &fields_info,           &fields_health,      &fields_node,
        &fields_router,         &fields_address,     &fields_share,
        &fields_guard,          &fields_timers,      &fields_probe,
        &fields_breaker,        &fields_registry,    &fields_bundle,
        &fields_bundle_history, &fields_gc,          &fields_process,
        &fields_history,        &fields_events,      &fields_errors,
        &fields_version,        &fields_environment, &fields_compat,
        &fields_compat_routers,
    };

    return i < ARRAY_SIZE(tables) ? tables[i] : NULL;
}
