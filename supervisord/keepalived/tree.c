/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/keepalived/tree.h"

#include <string.h>

#include "base/strbuf.h"
#include "supervisord/keepalived/token.h"

struct statement {
    struct keepalived_source_location loc;
    size_t count;
    const char *tokens[KEEPALIVED_TREE_TOKENS_MAX];
};

bool keepalived_tree_init(struct keepalived_tree *tree, struct arena *arena,
                          struct keepalived_diag_list *diags)
{
    *tree = (struct keepalived_tree){.arena = arena, .diags = diags};
    tree->root = arena_allocate(arena, 1, sizeof(*tree->root));
    tree->open_block = tree->root;
    return tree->root != NULL;
}

static void report_invalid_input(struct keepalived_tree *tree,
                                 struct keepalived_source_location loc, const char *subject,
                                 const char *reason)
{
    keepalived_diag_add(tree->diags, KEEPALIVED_DIAG_INVALID_INPUT, loc, subject, reason);
}

/* keepalived reads the body of an instance even if its "{" is missing or commented out. */
static void open_instance_without_brace(struct keepalived_tree *tree)
{
    struct keepalived_statement *const node = tree->last_statement;

    if (node == NULL || node->parent != tree->root || strcmp(node->tokens[0], "vrrp_instance") != 0)
        return;
    node->is_block = true;
    tree->open_block = node;
}

/* Adds the statement to the innermost block and resets it for the next one. */
static void finish_statement(struct keepalived_tree *tree, struct statement *statement)
{
    const size_t count = statement->count;
    struct keepalived_statement *node;

    statement->count = 0;
    if (count == 0 || tree->skipped_block_depth > 0)
        return;
    open_instance_without_brace(tree);
    node = arena_allocate(tree->arena, 1, sizeof(*node));
    const char **const tokens = arena_allocate(tree->arena, count, sizeof(*tokens));
    if (node == NULL || tokens == NULL)
        return;
    memcpy(tokens, statement->tokens, count * sizeof(*tokens));
    *node = (struct keepalived_statement){.loc = statement->loc,
                                          .last_line = statement->loc.line,
                                          .token_count = count,
                                          .tokens = tokens,
                                          .parent = tree->open_block};
    if (tree->open_block->last_child != NULL)
        tree->open_block->last_child->next = node;
    else
        tree->open_block->first_child = node;
    tree->open_block->last_child = node;
    tree->last_statement = node;
}

static unsigned get_nesting_depth(const struct keepalived_statement *node)
{
    unsigned depth = 0;

    for (; node->parent != NULL; node = node->parent)
        depth++;
    return depth;
}

/*
 * Reports a "{" without a keyword and creates a nameless block, which keeps its statements separate
 * from the enclosing block.
 */
static struct keepalived_statement *add_nameless_block(struct keepalived_tree *tree,
                                                       struct keepalived_source_location loc)
{
    struct statement statement = {.loc = loc, .count = 1, .tokens = {""}};

    report_invalid_input(tree, loc, "{", "the block has no keyword");
    finish_statement(tree, &statement);
    return tree->last_statement;
}

static void open_block(struct keepalived_tree *tree, struct statement *statement)
{
    finish_statement(tree, statement);
    if (tree->skipped_block_depth > 0 ||
        get_nesting_depth(tree->open_block) >= KEEPALIVED_TREE_DEPTH_MAX) {
        if (tree->skipped_block_depth++ == 0)
            report_invalid_input(tree, statement->loc, "{",
                                 "not imported: blocks are nested too deeply");
        return;
    }
    struct keepalived_statement *const node =
        tree->last_statement ? tree->last_statement : add_nameless_block(tree, statement->loc);
    if (node == NULL)
        return;
    node->is_block = true;
    tree->open_block = node;
    tree->last_statement = NULL;
}

static void close_block(struct keepalived_tree *tree, struct statement *statement)
{
    finish_statement(tree, statement);
    tree->last_statement = NULL;
    if (tree->skipped_block_depth > 0) {
        tree->skipped_block_depth--;
    } else if (tree->open_block->parent == NULL) {
        report_invalid_input(tree, statement->loc, "}", "no matching opening brace");
    } else {
        tree->open_block->last_line = statement->loc.line;
        tree->open_block = tree->open_block->parent;
    }
}

static void add_token(struct keepalived_tree *tree, struct statement *statement, const char *token)
{
    if (statement->count == KEEPALIVED_TREE_TOKENS_MAX) {
        report_invalid_input(tree, statement->loc, statement->tokens[0],
                             "the line was truncated to 64 words");
        return;
    }
    const char *const copy = arena_strdup(tree->arena, token);
    if (copy != NULL)
        statement->tokens[statement->count++] = copy;
}

/* Returns true if the rest of the line is a command, which uses shell-style quoting. */
static bool is_script_statement(const struct statement *statement)
{
    return statement->count > 0 && (strcmp(statement->tokens[0], "script") == 0 ||
                                    string_has_prefix(statement->tokens[0], "notify"));
}

static enum keepalived_token_kind next_token(const struct statement *statement, const char **line,
                                             char token[KEEPALIVED_TREE_TOKEN_BYTES])
{
    return is_script_statement(statement)
               ? keepalived_token_next_shell_style(line, token, KEEPALIVED_TREE_TOKEN_BYTES)
               : keepalived_token_next_keepalived_style(line, token, KEEPALIVED_TREE_TOKEN_BYTES);
}

static void add_tokens(struct keepalived_tree *tree, struct statement *statement, const char *text)
{
    char token[KEEPALIVED_TREE_TOKEN_BYTES];
    enum keepalived_token_kind kind;

    while ((kind = next_token(statement, &text, token)) != KEEPALIVED_TOKEN_END_OF_LINE) {
        if (kind == KEEPALIVED_TOKEN_TOO_LONG)
            report_invalid_input(tree, statement->loc, "",
                                 "a word was truncated to 1023 characters");
        if (kind == KEEPALIVED_TOKEN_UNCLOSED_QUOTE)
            report_invalid_input(tree, statement->loc, "", "the closing quote is missing");
        add_token(tree, statement, token);
    }
}

/*
 * Returns true if `brace` is inside an auth_pass value. The text after it is secret, so it must not
 * become a statement that a diagnostic could quote.
 */
static bool is_brace_in_password(const struct statement *statement, const char *brace)
{
    return statement->count > 0 && strcmp(statement->tokens[0], "auth_pass") == 0 &&
           (*brace == '{' || strchr("} \t", brace[1]) == NULL);
}

void keepalived_tree_add_line(struct keepalived_tree *tree, struct keepalived_source_location loc,
                              const char *line)
{
    struct statement statement = {.loc = loc};
    const char *brace;

    while ((brace = keepalived_token_find_brace(line)) != NULL) {
        const size_t segment_bytes = (size_t)(brace - line);
        char *const segment = arena_allocate(tree->arena, segment_bytes + 1, 1);
        if (segment == NULL)
            return;
        add_tokens(tree, &statement, memcpy(segment, line, segment_bytes));
        line = brace + 1;
        if (is_brace_in_password(&statement, brace)) {
            report_invalid_input(
                tree, loc, "auth_pass",
                "keepalived ends the password at a brace and may misread the following "
                "lines; remove the brace and the rest of the password in every keepalived.conf");
            line = "";
        } else if (*brace == '{') {
            open_block(tree, &statement);
        } else {
            close_block(tree, &statement);
        }
    }
    add_tokens(tree, &statement, line);
    finish_statement(tree, &statement);
}

void keepalived_tree_finish(struct keepalived_tree *tree)
{
    if (tree->open_block->parent == NULL && tree->skipped_block_depth == 0)
        return;
    report_invalid_input(
        tree, tree->open_block->loc, keepalived_tree_get_token(tree->open_block, 0),
        "the closing \"}\" is missing, so keepalived reads the following lines as "
        "part of this block, and any instance among them is not imported; add the brace");
    while (tree->open_block->parent != NULL) {
        tree->open_block->last_line = tree->open_block->last_child
                                          ? tree->open_block->last_child->last_line
                                          : tree->open_block->loc.line;
        tree->open_block = tree->open_block->parent;
    }
}

const char *keepalived_tree_get_token(const struct keepalived_statement *node, size_t i)
{
    return i < node->token_count ? node->tokens[i] : NULL;
}

const char *keepalived_tree_join_tokens(const struct keepalived_statement *node, size_t i,
                                        char *text, size_t size_bytes)
{
    struct strbuf list = strbuf_from_buffer(text, size_bytes);

    for (; i < node->token_count; i++)
        strbuf_add_item(&list, " ", "%s", node->tokens[i]);
    return text;
}
