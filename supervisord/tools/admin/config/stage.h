/* SPDX-License-Identifier: GPL-2.0-or-later */
/* stage - parses and validates a snapshot as if its files were installed on this node. */
#ifndef SUPERVISORD_ADMIN_CONFIG_STAGE_H
#define SUPERVISORD_ADMIN_CONFIG_STAGE_H

#include "supervisord/distribution/registry_yaml.h"
#include "supervisord/settings/settings.h"
#include "supervisord/tools/admin/config/snapshot.h"

/*
 * Parses regha.conf alone, to find the nodes and the paths of the other files. The errors go to
 * `out`, and the first one also to `err`.
 */
int admin_stage_parse(const struct admin_snapshot *snapshot, FILE *out,
                      struct settings **ret_settings, struct err *err);

/* Like admin_stage_parse(), but validates all files as `reghad -t` does. */
int admin_stage_validate(const struct admin_snapshot *snapshot, FILE *out,
                         struct settings **ret_settings, struct err *err);

/* Parses a registry's config.yml and environment_file, preferring those in the snapshot. */
int admin_stage_parse_registry(const struct admin_snapshot *snapshot,
                               const struct registry_params *params,
                               struct registry_config_info *ret_info, struct err *err);

/* Like admin_stage_parse_registry(), but also returns the storage settings with their secrets. */
int admin_stage_parse_storage(const struct admin_snapshot *snapshot,
                              const struct registry_params *params,
                              struct registry_config_info *ret_info,
                              struct registry_storage *ret_storage, struct err *err);

/* Returns the name of the only registry, or of the only one that is no cache; otherwise NULL. */
const char *admin_stage_find_default_registry(const struct admin_snapshot *snapshot,
                                              const struct settings *settings);

/* Adds the internal entry with the bundle that regha-launcher would build from the snapshot. */
int admin_stage_add_bundle(struct admin_snapshot *snapshot, struct arena *arena,
                           const struct registry_params *params, struct err *err);

#define ADMIN_STAGE_BUNDLE_PREFIX "bundle/" /* Followed by the registry's name. */

void admin_stage_free_settings(struct settings **settings); /* For CLEANUP(). */

/* Returns regha.conf, or the included file of the snapshot that has the registry's entry. */
const char *admin_stage_find_entry_file(const struct admin_snapshot *snapshot,
                                        const struct settings *settings,
                                        const struct settings_registry *registry);

#endif
