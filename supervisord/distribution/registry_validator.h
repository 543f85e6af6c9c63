/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * registry_reading - a registry's configuration held against its keys, as the registry does it.
 *
 * Says which versions refuse it, each with its first mistake, and keeps the values that
 * registry_key.h has a meaning for. If a key is written twice, the later value counts.
 */
#ifndef SUPERVISORD_DISTRIBUTION_REGISTRY_VALIDATOR_H
#define SUPERVISORD_DISTRIBUTION_REGISTRY_VALIDATOR_H

#include <stdbool.h>
#include <stddef.h>

#include "supervisord/distribution/registry_key.h"
#include "supervisord/distribution/yaml_tree.h"

#define REGISTRY_VALIDATOR_FOUND_MAX      256
#define REGISTRY_VALIDATOR_MESSAGE_BYTES  192
#define REGISTRY_VALIDATOR_PATH_BYTES     128
#define REGISTRY_VALIDATOR_WARNINGS_BYTES 1024

struct registry_found_value {
    enum registry_meaning meaning;
    const struct yaml_tree_node *node;
};

struct registry_validator {
    unsigned rejected_by; /* a set of versions */
    char first_errors
        [2][REGISTRY_VALIDATOR_MESSAGE_BYTES]; /* of version 2 and of 3: "line N: PATH: ..." */
    char unknown_plugin
        [REGISTRY_VALIDATOR_MESSAGE_BYTES]; /* a driver or its like that no release has; "": none */
    char path[REGISTRY_VALIDATOR_PATH_BYTES]; /* of the value at hand */
    size_t found_count;
    size_t found_scope_start; /* so many are of other groups of a list */
    struct registry_found_value found[REGISTRY_VALIDATOR_FOUND_MAX];
    size_t warnings_bytes;
    char warnings
        [REGISTRY_VALIDATOR_WARNINGS_BYTES]; /* sentences, each with its NUL: allowed, but unwise */
};

/* `root` NULL: an empty file. */
void registry_validator_run(struct registry_validator *validator,
                            const struct yaml_tree_node *root);

/* The value that means this; of several the next one after `before`, which is NULL at first. */
const struct yaml_tree_node *registry_validator_next(const struct registry_validator *validator,
                                                     enum registry_meaning meaning,
                                                     const struct yaml_tree_node *previous);

/* Its text; "" if there is none. */
const char *registry_validator_text(const struct registry_validator *validator,
                                    enum registry_meaning meaning);

/* These versions refuse the value at `node`, of which the line is told; NULL: the file as a whole. */
__attribute__((format(printf, 4, 5))) void
registry_validator_reject(struct registry_validator *validator, unsigned versions,
                          const struct yaml_tree_node *node, const char *format, ...);

/* No release knows it, but a registry that somebody has built may. */
__attribute__((format(printf, 3, 4))) void
registry_validator_unknown_plugin(struct registry_validator *validator,
                                  const struct yaml_tree_node *node, const char *format, ...);

/* A registry takes it, and it is most likely not what was meant. */
__attribute__((format(printf, 3, 4))) void
registry_validator_warn(struct registry_validator *validator, const struct yaml_tree_node *node,
                        const char *format, ...);

#endif
