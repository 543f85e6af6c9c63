/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/import/import_tree.h"

#include <string.h>

#include "supervisord/import/import_word.h"

struct statement {
    struct import_place place;
    size_t count;
    const char *words[IMPORT_TREE_WORDS_MAX];
};

bool import_tree_init(struct import_tree *tree, struct arena *arena, struct import_notes *notes)
{
    *tree = (struct import_tree){.arena = arena, .notes = notes};
    tree->root = arena_allocate(arena, 1, sizeof(*tree->root));
    tree->open = tree->root;
    return tree->root != NULL;
}

static void complain(struct import_tree *tree, struct import_place place, const char *what,
                     const char *why)
{
    import_note_add(tree->notes, IMPORT_NOTE_BROKEN, place, what, why);
}

/* keepalived reads the lines of an instance whose "{" is missing, or lost in a comment. */
static void open_bare_instance(struct import_tree *tree)
{
    struct import_node *const node = tree->ended;

    if (node == NULL || node->parent != tree->root || strcmp(node->words[0], "vrrp_instance") != 0)
        return;
    node->is_block = true;
    tree->open = node;
}

/* The statement becomes a node of the innermost block, and the next one begins. */
static void end_statement(struct import_tree *tree, struct statement *statement)
{
    const size_t count = statement->count;
    struct import_node *node;

    statement->count = 0;
    if (count == 0 || tree->too_deep > 0)
        return;
    open_bare_instance(tree);
    node = arena_allocate(tree->arena, 1, sizeof(*node));
    const char **const words = arena_allocate(tree->arena, count, sizeof(*words));
    if (node == NULL || words == NULL)
        return;
    memcpy(words, statement->words, count * sizeof(*words));
    *node = (struct import_node){.place = statement->place,
                                 .last_line = statement->place.line,
                                 .word_count = count,
                                 .words = words,
                                 .parent = tree->open};
    if (tree->open->last != NULL)
        tree->open->last->next = node;
    else
        tree->open->first = node;
    tree->open->last = node;
    tree->ended = node;
}

static unsigned depth_of(const struct import_node *node)
{
    unsigned depth = 0;

    for (; node->parent != NULL; node = node->parent)
        depth++;
    return depth;
}

/* A "{" without a word before it is a mistake; its statements are kept apart from the others. */
static struct import_node *nameless(struct import_tree *tree, struct import_place place)
{
    struct statement statement = {.place = place, .count = 1, .words = {""}};

    complain(tree, place, "{", "a block without a name");
    end_statement(tree, &statement);
    return tree->ended;
}

static void open_block(struct import_tree *tree, struct statement *statement)
{
    end_statement(tree, statement);
    if (tree->too_deep > 0 || depth_of(tree->open) >= IMPORT_TREE_DEPTH_MAX) {
        if (tree->too_deep++ == 0)
            complain(tree, statement->place, "{", "blocks within blocks, too deep: not read");
        return;
    }
    struct import_node *const node = tree->ended ? tree->ended : nameless(tree, statement->place);
    if (node == NULL)
        return;
    node->is_block = true;
    tree->open = node;
    tree->ended = NULL;
}

static void close_block(struct import_tree *tree, struct statement *statement)
{
    end_statement(tree, statement);
    tree->ended = NULL;
    if (tree->too_deep > 0) {
        tree->too_deep--;
    } else if (tree->open->parent == NULL) {
        complain(tree, statement->place, "}", "closes no block");
    } else {
        tree->open->last_line = statement->place.line;
        tree->open = tree->open->parent;
    }
}

static void add_word(struct import_tree *tree, struct statement *statement, const char *word)
{
    if (statement->count == IMPORT_TREE_WORDS_MAX) {
        complain(tree, statement->place, statement->words[0], "more than 64 words: cut");
        return;
    }
    const char *const kept = arena_strdup(tree->arena, word);
    if (kept != NULL)
        statement->words[statement->count++] = kept;
}

/* The rest of the line is a program and its arguments, with the quotes of a shell. */
static bool is_command(const struct statement *statement)
{
    static const char notify[] = "notify"; /* and notify_master and so on */

    return statement->count > 0 && (strcmp(statement->words[0], "script") == 0 ||
                                    strncmp(statement->words[0], notify, sizeof(notify) - 1) == 0);
}

static enum import_word_kind next_word(const struct statement *statement, const char **line,
                                       char word[IMPORT_TREE_WORD_BYTES])
{
    return is_command(statement) ? import_word_next(line, word, IMPORT_TREE_WORD_BYTES)
                                 : import_word_plain(line, word, IMPORT_TREE_WORD_BYTES);
}

static void add_words(struct import_tree *tree, struct statement *statement, const char *text)
{
    char word[IMPORT_TREE_WORD_BYTES];
    enum import_word_kind kind;

    while ((kind = next_word(statement, &text, word)) != IMPORT_WORD_END) {
        if (kind == IMPORT_WORD_TOO_LONG)
            complain(tree, statement->place, "", "a word of more than 1023 characters: cut");
        if (kind == IMPORT_WORD_UNCLOSED)
            complain(tree, statement->place, "", "a quote that is not closed");
        add_word(tree, statement, word);
    }
}

/* The text behind such a brace is a secret, and must not become a statement that a note shows. */
static bool is_in_password(const struct statement *statement, const char *brace)
{
    return statement->count > 0 && strcmp(statement->words[0], "auth_pass") == 0 &&
           (*brace == '{' || strchr("} \t", brace[1]) == NULL);
}

void import_tree_add(struct import_tree *tree, struct import_place place, const char *line)
{
    struct statement statement = {.place = place};
    const char *brace;

    while ((brace = import_word_find_brace(line)) != NULL) {
        const size_t before_bytes = (size_t)(brace - line);
        char *const before = arena_allocate(tree->arena, before_bytes + 1, 1);
        if (before == NULL)
            return;
        add_words(tree, &statement, memcpy(before, line, before_bytes));
        line = brace + 1;
        if (is_in_password(&statement, brace)) {
            complain(tree, place, "auth_pass",
                     "a brace ends it for keepalived, which may misread the lines behind it: "
                     "write only what is before the brace, in every keepalived.conf");
            line = "";
        } else if (*brace == '{') {
            open_block(tree, &statement);
        } else {
            close_block(tree, &statement);
        }
    }
    add_words(tree, &statement, line);
    end_statement(tree, &statement);
}

void import_tree_end(struct import_tree *tree)
{
    if (tree->open->parent == NULL && tree->too_deep == 0)
        return;
    complain(tree, tree->open->place, import_tree_word(tree->open, 0),
             "its block is not closed: keepalived takes what follows for it, even the lines of "
             "another instance, which are left out here: add the \"}\" where it belongs");
    while (tree->open->parent != NULL) {
        tree->open->last_line =
            tree->open->last ? tree->open->last->last_line : tree->open->place.line;
        tree->open = tree->open->parent;
    }
}

const char *import_tree_word(const struct import_node *node, size_t at)
{
    return at < node->word_count ? node->words[at] : NULL;
}

const char *import_tree_words(const struct import_node *node, size_t at, char *text,
                              size_t size_bytes)
{
    size_t used = 0;

    text[0] = '\0';
    for (; at < node->word_count && used < size_bytes; at++) /* what has no room is cut */
        used += (size_t)snprintf(text + used, size_bytes - used, "%s%s", used > 0 ? " " : "",
                                 node->words[at]);
    return text;
}
