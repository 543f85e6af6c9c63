/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * registry_validator - validates a registry's configuration against the schema, as the registry
 * itself would.
 *
 * It records which registry versions reject the configuration, with the first error of each. It
 * also extracts the values of the settings listed in enum registry_setting_id. If a key occurs
 * twice, the later value wins.
 */
#ifndef SUPERVISORD_DISTRIBUTION_REGISTRY_VALIDATOR_H
#define SUPERVISORD_DISTRIBUTION_REGISTRY_VALIDATOR_H

#include <stddef.h>

#include "supervisord/distribution/registry_schema.h"
#include "supervisord/distribution/yaml_tree.h"

#define REGISTRY_VALIDATOR_VALUES_MAX     256
#define REGISTRY_VALIDATOR_MESSAGE_BYTES  192
#define REGISTRY_VALIDATOR_PATH_BYTES     128
#define REGISTRY_VALIDATOR_WARNINGS_BYTES 1024

struct registry_extracted_value {
    enum registry_setting_id setting_id;
    const struct yaml_tree_node *node;
};

/* The settings that one version rejects or ignores, although the other version uses them. */
struct registry_unsupported_settings {
    uint16_t messages_bytes;
    char messages[REGISTRY_VALIDATOR_WARNINGS_BYTES]; /* A string list of "line N: PATH: ...". */
    bool is_truncated;
};

struct registry_validator {
    /* Bit mask of the registry versions that reject the configuration. */
    unsigned rejecting_version_mask;
    /* First error for version 2 and for version 3, as "line N: PATH: ...". */
    char first_error_per_version[2][REGISTRY_VALIDATOR_MESSAGE_BYTES];
    struct registry_unsupported_settings unsupported_per_version[2];
    /* Error message about a driver or other plugin that no registry release includes, or "". */
    char unknown_plugin_message[REGISTRY_VALIDATOR_MESSAGE_BYTES];
    char key_path[REGISTRY_VALIDATOR_PATH_BYTES]; /* Key path of the value being validated. */
    size_t value_count;
    /* Index in `values` at which the values of the current YAML list element begin. */
    size_t list_element_first_value_index;
    struct registry_extracted_value values[REGISTRY_VALIDATOR_VALUES_MAX];
    size_t warnings_bytes;
    /* Consecutive NUL-terminated warnings about settings that are valid but unwise. */
    char warnings[REGISTRY_VALIDATOR_WARNINGS_BYTES];
};

/* Validates the document. `root` is NULL for an empty file. */
void registry_validator_run(struct registry_validator *validator,
                            const struct yaml_tree_node *root);

/*
 * Iterates over the YAML values extracted for the setting `setting_id`. Returns the value after
 * `previous`, or the first value if `previous` is NULL.
 */
const struct yaml_tree_node *
registry_validator_next_value(const struct registry_validator *validator,
                              enum registry_setting_id setting_id,
                              const struct yaml_tree_node *previous);

/* Returns the first value extracted for the setting `setting_id` as a string, or "". */
const char *registry_validator_get_string(const struct registry_validator *validator,
                                          enum registry_setting_id setting_id);

/*
 * Records that the registry versions in `versions` reject the YAML value `node`. The message gives
 * the node's line; a NULL `node` refers to the whole file.
 */
__attribute__((format(printf, 4, 5))) void
registry_validator_reject(struct registry_validator *validator, unsigned versions,
                          const struct yaml_tree_node *node, const char *format, ...);

/* Records a plugin that no registry release includes, but that a custom build may have. */
__attribute__((format(printf, 3, 4))) void
registry_validator_add_unknown_plugin(struct registry_validator *validator,
                                      const struct yaml_tree_node *node, const char *format, ...);

/* Records a warning: the registry accepts the value, but it is probably not what was intended. */
__attribute__((format(printf, 3, 4))) void
registry_validator_warn(struct registry_validator *validator, const struct yaml_tree_node *node,
                        const char *format, ...);

#endif
