/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * registry_env_override - applies REGISTRY_* environment variables to a registry's configuration.
 *
 * Only the sections that define the storage are covered: storage, redis and proxy. The rules are
 * those of Distribution's configuration/parser.go in v2.8.2 and v3.1.1.
 */
#ifndef SUPERVISORD_DISTRIBUTION_REGISTRY_ENV_OVERRIDE_H
#define SUPERVISORD_DISTRIBUTION_REGISTRY_ENV_OVERRIDE_H

#include "supervisord/distribution/yaml_tree.h"

#define REGISTRY_ENV_OVERRIDE_VARIABLES_MAX 512

/*
 * Applies the REGISTRY_* environment variables: replaces `*root` with a new YAML tree and leaves
 * the original tree unchanged. `environment` is a NULL-terminated list of NAME=value. `versions` is
 * a mask of REGISTRY_2 and REGISTRY_3.
 * Returns 0, -ENOMEM or -EINVAL. The error message names the variable but never contains its value.
 */
int registry_env_override_apply(const struct yaml_tree_node **root, const char *const *environment,
                                unsigned versions, struct arena *arena, struct err *err);

#endif
