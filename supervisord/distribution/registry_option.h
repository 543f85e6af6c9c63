/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * registry_option - what storage drivers, authentications and middleware want of their options.
 *
 * A registry hands these to whoever is named, who judges them at the start and ends it with a
 * mistake in them. Source: Distribution, registry/storage/driver and registry/auth of v2.8.2 and
 * v3.1.1.
 */
#ifndef SUPERVISORD_DISTRIBUTION_REGISTRY_OPTION_H
#define SUPERVISORD_DISTRIBUTION_REGISTRY_OPTION_H

#include "supervisord/distribution/registry_validator.h"

enum registry_plugin_kind {
    REGISTRY_OPTION_STORAGE,
    REGISTRY_OPTION_AUTH,
    REGISTRY_OPTION_MIDDLEWARE,
};

/* One that is named: `path` says where, as in "storage.s3"; `options` may be NULL. */
struct registry_plugin {
    enum registry_plugin_kind kind;
    const char *name;
    const char *path;
    const struct yaml_tree_node *node; /* where it is named */
    const struct yaml_tree_node *options;
};

void registry_option_validate(struct registry_validator *validator,
                              const struct registry_plugin *plugin);

/* The text of an option; "" if there is none, or if it is not one value. */
const char *registry_option_text(const struct yaml_tree_node *options, const char *name);

/* A truth value, in quotes or not; `otherwise` if there is none. */
bool registry_option_bool(const struct yaml_tree_node *options, const char *name,
                          bool default_value);

#endif
