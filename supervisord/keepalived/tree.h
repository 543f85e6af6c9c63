/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * tree - the syntax tree of a keepalived.conf, with statements as children of their block.
 *
 * Input arrives line by line, already expanded. Only braces and quotes are interpreted here. Depth,
 * tokens and nodes are limited.
 */
#ifndef SUPERVISORD_KEEPALIVED_TREE_H
#define SUPERVISORD_KEEPALIVED_TREE_H

#include "supervisord/keepalived/diag.h"

#define KEEPALIVED_TREE_DEPTH_MAX   12
#define KEEPALIVED_TREE_TOKENS_MAX  64
#define KEEPALIVED_TREE_TOKEN_BYTES 1024

struct keepalived_statement {
    struct keepalived_source_location loc;
    unsigned last_line; /* Last line of the statement's block. */
    bool is_block;
    size_t token_count; /* Number of tokens; at least one, except in the root of the tree. */
    const char **tokens;
    struct keepalived_statement *parent, *next, *first_child, *last_child;
};

struct keepalived_tree {
    struct arena *arena;
    struct keepalived_diag_list *diags;
    struct keepalived_statement *root;
    struct keepalived_statement *open_block; /* The innermost open block. */
    struct keepalived_statement
        *last_statement; /* The last statement, which a "{" on the next line turns into a block. */
    /* Number of open blocks that are nested deeper than the depth limit and are being skipped. */
    unsigned skipped_block_depth;
};

/* Initializes an empty tree. Returns false if out of memory. */
bool keepalived_tree_init(struct keepalived_tree *tree, struct arena *arena,
                          struct keepalived_diag_list *diags);

void keepalived_tree_add_line(struct keepalived_tree *tree, struct keepalived_source_location loc,
                              const char *line);

/* Reports and closes any unclosed blocks. Call this after the last line. */
void keepalived_tree_finish(struct keepalived_tree *tree);

/* Returns the token at index `i`, or NULL. */
const char *keepalived_tree_get_token(const struct keepalived_statement *node, size_t i);

/* Joins the tokens from index `i` on with spaces, truncated to fit into `text`. */
const char *keepalived_tree_join_tokens(const struct keepalived_statement *node, size_t i,
                                        char *text, size_t size_bytes);

#endif
