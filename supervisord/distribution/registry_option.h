/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * registry_option - validates the options of storage drivers, authentication backends and
 * middleware.
 *
 * A registry passes the options to the named plugin. The plugin validates them at startup, and the
 * registry exits if they are invalid. Source: Distribution, registry/storage/driver and
 * registry/auth of v2.8.2 and v3.1.1.
 */
#ifndef SUPERVISORD_DISTRIBUTION_REGISTRY_OPTION_H
#define SUPERVISORD_DISTRIBUTION_REGISTRY_OPTION_H

#include "supervisord/distribution/registry_validator.h"

enum registry_plugin_kind {
    REGISTRY_PLUGIN_STORAGE,
    REGISTRY_PLUGIN_AUTH,
    REGISTRY_PLUGIN_MIDDLEWARE,
};

/*
 * A plugin named in the configuration. `path` is its key path, such as "storage.s3". `options` may
 * be NULL.
 */
struct registry_plugin {
    enum registry_plugin_kind kind;
    const char *name;
    const char *path;
    const struct yaml_tree_node *node; /* The YAML node that names the plugin. */
    const struct yaml_tree_node *options;
};

void registry_option_validate(struct registry_validator *validator,
                              const struct registry_plugin *plugin);

/* Returns the value of an option, or "" if it is missing or not a scalar. */
const char *registry_option_get_string(const struct yaml_tree_node *options, const char *name);

/* Returns a boolean option, quoted or not, or `default_value` if there is none. */
bool registry_option_get_bool(const struct yaml_tree_node *options, const char *name,
                              bool default_value);

#endif
