/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * yaml_tree - a YAML document as a tree, with its aliases and merge keys.
 *
 * Foreign bytes: a tree has a limited depth and a limited number of values, those that aliases
 * repeat included, so that whatever goes through one ends soon. Its memory is the arena's.
 */
#ifndef SUPERVISORD_DISTRIBUTION_YAML_TREE_H
#define SUPERVISORD_DISTRIBUTION_YAML_TREE_H

#include <stdbool.h>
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
    const char *variable; /* the environment variable that the node comes from; NULL: the file */
    const char *text;     /* of a scalar; else "" */
    bool is_plain;        /* a scalar without quotes: it may stand for a number, or for nothing */
    const struct yaml_tree_item *first, *last; /* of a list or map */
    unsigned depth;                            /* with what is in it; 0: not read to its end yet */
    unsigned value_count;
};

struct yaml_tree_item {
    const struct yaml_tree_node *name; /* of a map's; a scalar */
    const struct yaml_tree_node *value;
    const struct yaml_tree_item *next, *previous;
    bool is_merge; /* "<<": the pairs of the value, a map or a list of maps, belong here */
};

/*
 * The first document of these bytes, which need not end with NUL; `ret_root` is NULL if there is
 * none. Returns 0, -ENOMEM, or -EINVAL and a sentence with the line.
 */
int yaml_tree_read(const char *bytes, size_t length_bytes, struct arena *arena,
                   const struct yaml_tree_node **ret_root, struct err *err);

/* The same for the value of the environment variable `name`, which the nodes then point to. */
int yaml_tree_read_variable(const char *name, const char *value, struct arena *arena,
                            const struct yaml_tree_node **ret_root);

/* Calls `take` for each pair of the map, merged ones in their place: of two alike the last counts. */
void yaml_tree_for_each(const struct yaml_tree_node *map,
                        void (*visit)(void *owner, const struct yaml_tree_item *item), void *owner);

/* The value of that name; NULL: `map` is no map, or has none. */
const struct yaml_tree_node *yaml_tree_find(const struct yaml_tree_node *map, const char *name);

#endif
