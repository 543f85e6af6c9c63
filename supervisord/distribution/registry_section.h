/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * registry_section - what a registry judges when it starts, beyond the kinds of its values.
 *
 * Storage, authentication, middleware, TLS and the rest of http. Source: Distribution,
 * registry/handlers/app.go and registry/registry.go of v2.8.2 and v3.1.1.
 */
#ifndef SUPERVISORD_DISTRIBUTION_REGISTRY_SECTION_H
#define SUPERVISORD_DISTRIBUTION_REGISTRY_SECTION_H

#include "supervisord/distribution/registry_validator.h"

/* After registry_reading_take(). */
void registry_section_validate(struct registry_validator *validator);

/* The storage's driver, "" if there is none, and its options, which may be NULL. */
const char *registry_section_driver(const struct registry_validator *validator,
                                    const struct yaml_tree_node **ret_options);

/* The type of the blob descriptor cache, under its current or its former key; NULL: not set. */
const struct yaml_tree_node *registry_section_cache(const struct registry_validator *reading);

/* The kind of authentication, "" if there is none, and its options. */
const char *registry_section_auth(const struct registry_validator *validator,
                                  const struct yaml_tree_node **ret_options);

/* The middlewares of the storage, a list; NULL: none. */
const struct yaml_tree_node *
registry_section_middleware(const struct registry_validator *validator);

#endif
