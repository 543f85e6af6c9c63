/* SPDX-License-Identifier: GPL-2.0-or-later */
/* yaml_copy - copies a value from a parsed YAML document into the text of another one. */
#ifndef SUPERVISORD_DISTRIBUTION_YAML_COPY_H
#define SUPERVISORD_DISTRIBUTION_YAML_COPY_H

#include "supervisord/distribution/yaml_tree.h"

/*
 * Sets the key `path` to `value`, as yaml_edit_set() does. A map is merged into the section, so the
 * other keys there stay. Returns 0 or a negative errno.
 */
int yaml_copy_value(char **text, const char *path, const struct yaml_tree_node *value,
                    struct err *err);

/* Returns `value` as one line of YAML, or NULL if out of memory. The caller frees it. */
char *yaml_copy_format_value(const struct yaml_tree_node *value);

/* Whether `key` can be part of a path. */
bool yaml_copy_is_plain_key(const char *key);

#endif
