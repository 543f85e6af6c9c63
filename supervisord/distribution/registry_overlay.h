/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * registry_overlay - applies REGISTRY_* variables to a registry's configuration.
 *
 * Only the sections that define the storage are covered: storage, redis and proxy. The rules are
 * those of Distribution's configuration/parser.go in v2.8.2 and v3.1.1.
 */
#ifndef SUPERVISORD_DISTRIBUTION_REGISTRY_OVERLAY_H
#define SUPERVISORD_DISTRIBUTION_REGISTRY_OVERLAY_H

#include "supervisord/distribution/yaml_tree.h"

#define REGISTRY_OVERLAY_VARIABLES_MAX 512

/*
 * Replaces `*root` with a tree that includes the variables; the original tree is not modified.
 * `environment` is a NULL-terminated list of NAME=value, `versions` a set from distribution/registry_key.h.
 * Returns 0, -ENOMEM or -EINVAL. The message names the variable and never contains its value.
 */
int registry_overlay_apply(const struct yaml_tree_node **root, const char *const *environment,
                           unsigned versions, struct arena *arena, struct err *err);

#endif
