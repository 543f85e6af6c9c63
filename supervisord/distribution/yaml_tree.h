/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * yaml_tree - parses a YAML document into a tree, with support for aliases and merge keys.
 *
 * The input is untrusted. The depth and the number of values are limited, including those repeated
 * through aliases, so every traversal ends quickly. All memory belongs to the arena.
 */
#ifndef SUPERVISORD_DISTRIBUTION_YAML_TREE_H
#define SUPERVISORD_DISTRIBUTION_YAML_TREE_H

#include <stddef.h>

#include "base/arena.h"
#include "base/err.h"

#define YAML_TREE_DEPTH_MAX  24
#define YAML_TREE_VALUES_MAX 20000

enum yaml_tree_kind {
    YAML_TREE_SCALAR,
    YAML_TREE_LIST,
    YAML_TREE_MAP,
};

struct yaml_tree_item;

struct yaml_tree_node {
    enum yaml_tree_kind kind;
    unsigned line;
    /* Environment variable that this YAML node comes from; NULL if it comes from the file. */
    const char *env_variable_name;
    const char *text; /* Value of a scalar; "" for other nodes. */
    bool is_unquoted; /* An unquoted scalar, which may denote a number or null. */
    const struct yaml_tree_item *first_item, *last_item; /* Items of a list or map. */
    unsigned subtree_height; /* Height of this subtree; 0 while the node is still being parsed. */
    unsigned value_count;
    bool is_flow; /* A list in [ ] or a map in { }. */
    /*
     * Position in the document, in characters after the byte order mark. `end` excludes the
     * comments and blank lines that follow a list or map.
     */
    size_t start, end;
};

struct yaml_tree_item {
    const struct yaml_tree_node *key; /* Key of a map item; always a scalar. */
    const struct yaml_tree_node *value;
    const struct yaml_tree_item *next, *previous;
    /* The key is "<<": the value, a map or a list of maps, is merged into this map. */
    bool is_merge_key;
    bool is_alias; /* The value is written as *name, and its position is that of the anchor. */
    size_t end;    /* Where the value or alias ends, counted as in struct yaml_tree_node. */
};

/*
 * Parses the first document in `bytes`, which need not be NUL-terminated. `ret_root` is NULL if
 * there is no document. Returns 0, -ENOMEM, or -EINVAL with a message that includes the line
 * number.
 */
int yaml_tree_parse(const char *bytes, size_t length_bytes, struct arena *arena,
                    const struct yaml_tree_node **ret_root, struct err *err);

/*
 * Like yaml_tree_parse(), but parses `value`, the content of the environment variable `name`. The
 * nodes keep a pointer to `name`.
 */
int yaml_tree_parse_env_variable(const char *name, const char *value, struct arena *arena,
                                 const struct yaml_tree_node **ret_root);

/*
 * Calls `visit` for each pair of the map, expanding merge keys in place. Of duplicate keys, the
 * last one visited is the effective one.
 */
void yaml_tree_for_each(const struct yaml_tree_node *map,
                        void (*visit)(void *owner, const struct yaml_tree_item *item), void *owner);

/* Returns the value for the key `name`, or NULL if `map` is not a map or lacks the key. */
const struct yaml_tree_node *yaml_tree_find(const struct yaml_tree_node *map, const char *name);

/* Returns true for NULL and for a scalar that YAML reads as null. */
bool yaml_tree_is_null(const struct yaml_tree_node *node);

#endif
