/* SPDX-License-Identifier: GPL-2.0-or-later */
/* fields/registry - helpers for the field tables that have one row per registry. */
#ifndef SUPERVISORD_CONSOLE_FIELDS_REGISTRY_H
#define SUPERVISORD_CONSOLE_FIELDS_REGISTRY_H

#include "supervisord/console/fields/fields.h"

void fields_registry_visit_all_registries(struct field_iterator *iterator);
void fields_registry_add_metric_label(const struct field_context *ctx,
                                      struct metric_labels *labels);

/* Field condition: regha-launcher has reported the registry's status. */
#define FIELDS_REGISTRY_IF_STATUS_KNOWN FIELD_IF_MEMBER_NONZERO(world_registry, has_launcher_status)

/*
 * Writes the state of the registry's configuration, which is replicated between the nodes:
 * - "awaited": this node does not have the configuration yet;
 * - "own files": no configuration was published, so the local files apply;
 * - "confirmed" or "unconfirmed": whether a majority of the nodes confirms the configuration.
 */
void fields_registry_write_bundle_state(const struct field_context *ctx, FILE *out);

#endif
