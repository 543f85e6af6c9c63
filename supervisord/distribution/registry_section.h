/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * registry_section - the checks that a registry makes at startup, beyond the types of its values.
 *
 * Covers storage, authentication, middleware, TLS and the rest of the http section. Source:
 * Distribution, registry/handlers/app.go and registry/registry.go of v2.8.2 and v3.1.1.
 */
#ifndef SUPERVISORD_DISTRIBUTION_REGISTRY_SECTION_H
#define SUPERVISORD_DISTRIBUTION_REGISTRY_SECTION_H

#include "supervisord/distribution/registry_validator.h"

/* Runs the checks that the registry makes at startup. Call after registry_validator_run(). */
void registry_section_validate(struct registry_validator *validator);

/* Returns the name of the storage driver, or "". `ret_options` receives its options, or NULL. */
const char *registry_section_get_storage_driver(const struct registry_validator *validator,
                                                const struct yaml_tree_node **ret_options);

/*
 * Returns the YAML node with the type of the blob descriptor cache (storage.cache.blobdescriptor or
 * the older layerinfo), or NULL if neither is set.
 */
const struct yaml_tree_node *
registry_section_get_cache_type(const struct registry_validator *validator);

/* Returns the name of the authentication backend, or "", and its options. */
const char *registry_section_get_auth_backend(const struct registry_validator *validator,
                                              const struct yaml_tree_node **ret_options);

/* Returns the list of storage middleware, or NULL. */
const struct yaml_tree_node *
registry_section_get_middleware(const struct registry_validator *validator);

#endif
