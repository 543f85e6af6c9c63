/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/import/tree.h"

#include <string.h>

#include "supervisord/import/token.h"

struct statement {
    struct import_source_location loc;
    size_t count;
    const char *tokens[IMPORT_TREE_TOKENS_MAX];
};

bool import_tree_init(struct import_tree *tree, struct arena *arena, struct import_diag_list *diags)
{
    *tree = (struct import_tree){.arena = arena, .diags = diags};
    tree->root = arena_allocate(arena, 1, sizeof(*tree->root));
    tree->open_block = tree->root;
    return tree->root != NULL;
}

static void report_invalid_input(struct import_tree *tree, struct import_source_location loc,
                                 const char *subject, const char *reason)
{
    import_diag_add(tree->diags, IMPORT_DIAG_INVALID_INPUT, loc, subject, reason);
}

/* keepalived reads the body of an instance even if its "{" is missing or commented out. */
static void open_instance_without_brace(struct import_tree *tree)
{
    struct import_statement *const node = tree->last_statement;

    if (node == NULL || node->parent != tree->root || strcmp(node->tokens[0], "vrrp_instance") != 0)
        return;
    node->is_block = true;
    tree->open_block = node;
}

/* Adds the statement to the innermost block and resets it for the next one. */
static void finish_statement(struct import_tree *tree, struct statement *statement)
{
    const size_t count = statement->count;
    struct import_statement *node;

    statement->count = 0;
    if (count == 0 || tree->skipped_block_depth > 0)
        return;
    open_instance_without_brace(tree);
    node = arena_allocate(tree->arena, 1, sizeof(*node));
    const char **const tokens = arena_allocate(tree->arena, count, sizeof(*tokens));
    if (node == NULL || tokens == NULL)
        return;
    memcpy(tokens, statement->tokens, count * sizeof(*tokens));
    *node = (struct import_statement){.loc = statement->loc,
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

static unsigned get_nesting_depth(const struct import_statement *node)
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
static struct import_statement *add_nameless_block(struct import_tree *tree,
                                                   struct import_source_location loc)
{
    struct statement statement = {.loc = loc, .count = 1, .tokens = {""}};

    report_invalid_input(tree, loc, "{", "the block has no keyword");
    finish_statement(tree, &statement);
    return tree->last_statement;
}

static void open_block(struct import_tree *tree, struct statement *statement)
{
    finish_statement(tree, statement);
    if (tree->skipped_block_depth > 0 ||
        get_nesting_depth(tree->open_block) >= IMPORT_TREE_DEPTH_MAX) {
        if (tree->skipped_block_depth++ == 0)
            report_invalid_input(tree, statement->loc, "{",
                                 "not imported: blocks are nested too deeply");
        return;
    }
    struct import_statement *const node =
        tree->last_statement ? tree->last_statement : add_nameless_block(tree, statement->loc);
    if (node == NULL)
        return;
    node->is_block = true;
    tree->open_block = node;
    tree->last_statement = NULL;
}

static void close_block(struct import_tree *tree, struct statement *statement)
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

static void add_token(struct import_tree *tree, struct statement *statement, const char *token)
{
    if (statement->count == IMPORT_TREE_TOKENS_MAX) {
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
    static const char notify_prefix[] = "notify"; /* Also matches notify_master and the others. */

    return statement->count > 0 &&
           (strcmp(statement->tokens[0], "script") == 0 ||
            strncmp(statement->tokens[0], notify_prefix, sizeof(notify_prefix) - 1) == 0);
}

static enum import_token_kind next_token(const struct statement *statement, const char **line,
                                         char token[IMPORT_TREE_TOKEN_BYTES])
{
    return is_script_statement(statement)
               ? import_token_next_shell_style(line, token, IMPORT_TREE_TOKEN_BYTES)
               : import_token_next_keepalived_style(line, token, IMPORT_TREE_TOKEN_BYTES);
}

static void add_tokens(struct import_tree *tree, struct statement *statement, const char *text)
{
    char token[IMPORT_TREE_TOKEN_BYTES];
    enum import_token_kind kind;

    while ((kind = next_token(statement, &text, token)) != IMPORT_TOKEN_END_OF_LINE) {
        if (kind == IMPORT_TOKEN_TOO_LONG)
            report_invalid_input(tree, statement->loc, "",
                                 "a word was truncated to 1023 characters");
        if (kind == IMPORT_TOKEN_UNCLOSED_QUOTE)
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

void import_tree_add_line(struct import_tree *tree, struct import_source_location loc,
                          const char *line)
{
    struct statement statement = {.loc = loc};
    const char *brace;

    while ((brace = import_token_find_brace(line)) != NULL) {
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

void import_tree_finish(struct import_tree *tree)
{
    if (tree->open_block->parent == NULL && tree->skipped_block_depth == 0)
        return;
    report_invalid_input(
        tree, tree->open_block->loc, import_tree_get_token(tree->open_block, 0),
        "the closing \"}\" is missing, so keepalived reads the following lines as "
        "part of this block, and any instance among them is not imported; add the brace");
    while (tree->open_block->parent != NULL) {
        tree->open_block->last_line = tree->open_block->last_child
                                          ? tree->open_block->last_child->last_line
                                          : tree->open_block->loc.line;
        tree->open_block = tree->open_block->parent;
    }
}

const char *import_tree_get_token(const struct import_statement *node, size_t i)
{
    return i < node->token_count ? node->tokens[i] : NULL;
}

const char *import_tree_join_tokens(const struct import_statement *node, size_t i, char *text,
                                    size_t size_bytes)
{
    size_t used_bytes = 0;

    text[0] = '\0';
    for (; i < node->token_count && used_bytes < size_bytes;
         i++) /* snprintf() truncates the text if the buffer is full. */
        used_bytes += (size_t)snprintf(text + used_bytes, size_bytes - used_bytes, "%s%s",
                                       used_bytes > 0 ? " " : "", node->tokens[i]);
    return text;
}
