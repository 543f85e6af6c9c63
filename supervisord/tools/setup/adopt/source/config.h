/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * config - the settings of an old registry, from its config.yml and its REGISTRY_* variables.
 *
 * Each setting is carried over to the cluster, replaced by the cluster's own, or refused. Messages
 * never contain the value of a variable.
 */
#ifndef SUPERVISORD_SETUP_ADOPT_SOURCE_CONFIG_H
#define SUPERVISORD_SETUP_ADOPT_SOURCE_CONFIG_H

#include "supervisord/distribution/registry_yaml.h"
#include "supervisord/distribution/yaml_tree.h"

struct setup_source_config {
    struct arena *arena;
    const struct yaml_tree_node *root; /* With the variables applied. */
    struct registry_config_info info;
    struct registry_storage storage;
};

/*
 * `directory` is the registry's working directory. Fails for a setting whose loss clients would
 * notice. Call setup_source_config_fini() even after a failure.
 */
int setup_source_config_parse(const struct registry_config_source *source, const char *directory,
                              struct setup_source_config *ret_config, struct err *err);
void setup_source_config_fini(struct setup_source_config *config);

/* Returns the value of a key such as "auth.token.realm", or "". */
const char *setup_source_config_get(const struct setup_source_config *config, const char *path);

/* Adds the settings that the cluster keeps to its config.yml, which is a string from malloc(). */
int setup_source_config_carry_over(const struct setup_source_config *config, char **text,
                                   struct err *err);

/* The keys of an external token server that name a file. The list ends with NULL. */
extern const char *const setup_source_config_token_files[];

#endif
