/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * cluster_state - derives the special states of a cluster from the marks in its configuration.
 *
 * Pure: no I/O, clock or global state. config.yml marks an adoption and a move, and the
 * group `backup` in regha.conf the other states.
 */
#ifndef SUPERVISORD_SETTINGS_MODEL_CLUSTER_STATE_H
#define SUPERVISORD_SETTINGS_MODEL_CLUSTER_STATE_H

#include "base/cli/state.h"
#include "supervisord/distribution/registry_yaml.h"
#include "supervisord/settings/model/model.h"

void cluster_state_copy_marks(struct settings_registry *registry,
                              const struct registry_config_info *info);

/* Returns a set of CLI_STATE_BIT(). */
unsigned cluster_state_derive(const struct settings_registry *registry);
bool cluster_state_is(const struct settings_registry *registry, enum cli_state state);

/* Returns 0, or -EPERM with the reason and the next command. */
int cluster_state_check(const struct settings_registry *registry,
                        const struct cli_state_rules *rules, struct err *err);

#endif
