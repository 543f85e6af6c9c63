/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * resolve - determines the effective settings of a keepalived instance: its defaults, and the
 * statements that keepalived ignores because they conflict.
 *
 * Based on the behavior of keepalived 2.2.7, as shown by its configuration dump (-d).
 */
#ifndef SUPERVISORD_IMPORT_RESOLVE_H
#define SUPERVISORD_IMPORT_RESOLVE_H

#include "supervisord/tools/import/rule.h"

/*
 * Applies keepalived's defaults to the virtual router that was converted from the vrrp_instance
 * block `instance`. Adds diagnostics where the result differs from keepalived.conf.
 */
void import_resolve_instance_settings(struct import_source_file *source,
                                      struct import_router *router,
                                      const struct keepalived_statement *instance);

/*
 * Adds diagnostics for weighted scripts that keepalived ignores. Call this after the sync groups
 * are parsed.
 */
void import_resolve_report_ignored_weights(struct import_source_file *source);

#endif
