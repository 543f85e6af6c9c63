/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * import_tree - the statements of a keepalived.conf, those in blocks below their block.
 *
 * Text comes in line by line, already expanded; only its braces and quotes are judged here. Bounded
 * in depth, words and nodes.
 */
#ifndef SUPERVISORD_IMPORT_TREE_H
#define SUPERVISORD_IMPORT_TREE_H

#include <stdbool.h>

#include "supervisord/import/diag.h"

#define IMPORT_TREE_DEPTH_MAX   12
#define IMPORT_TREE_TOKENS_MAX  64
#define IMPORT_TREE_TOKEN_BYTES 1024

struct import_node {
    struct import_location loc;
    unsigned last_line; /* of its block */
    bool is_block;
    size_t token_count; /* one at least, but of a block without a name */
    const char **tokens;
    struct import_node *parent, *next, *first, *last;
};

struct import_tree {
    struct arena *arena;
    struct import_diag_list *diags;
    struct import_node *root;
    struct import_node *open_block; /* the innermost block */
    struct import_node
        *last_statement;   /* a statement that a brace on the next line may make a block */
    unsigned excess_depth; /* open blocks below the deepest one that is kept */
};

/* Returns false without memory. */
bool import_tree_init(struct import_tree *tree, struct arena *arena,
                      struct import_diag_list *diags);

void import_tree_add(struct import_tree *tree, struct import_location loc, const char *line);

/* After the last line. */
void import_tree_end(struct import_tree *tree);

/* The word at `at`, or NULL. */
const char *import_tree_token(const struct import_node *node, size_t i);

/* All words from `at` on with a blank between, shortened to fit into `text`. */
const char *import_tree_join_tokens(const struct import_node *node, size_t i, char *text,
                                    size_t size_bytes);

#endif
