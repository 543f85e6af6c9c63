/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the keepalived.conf parser: blocks, includes, conditions, definitions and sequences. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/keepalived/text.h"

struct mock_files {
    const char *text;     /* Content of main.conf. */
    const char *included; /* Content of every other file. */
};

static int read_file(void *owner, const char *path, struct file *ret_file, struct err *err)
{
    const struct mock_files *const mock_files = owner;
    const char *const text =
        strcmp(path, "/etc/main.conf") == 0 ? mock_files->text : mock_files->included;

    if (text == NULL)
        return err_set(err, ENOENT, "is not there");
    *ret_file = (struct file){.bytes = strdup(text), .length_bytes = strlen(text)};
    return 0;
}

static int find_files(void *owner, const char *pattern,
                      void (*callback)(void *callback_owner, const char *path),
                      void *callback_owner)
{
    const struct mock_files *const mock_files = owner;

    if (mock_files->included == NULL)
        return -ENOENT;
    callback(callback_owner, pattern);
    return 0;
}

/* Prints a parse tree in the form "a b{c;d;}e;". */
static void print_tree(const struct keepalived_statement *block, FILE *out)
{
    for (const struct keepalived_statement *node = block->first_child; node != NULL;
         node = node->next) {
        for (size_t i = 0; i < node->token_count; i++)
            fprintf(out, "%s%s", i > 0 ? " " : "", node->tokens[i]);
        if (node->is_block) {
            fputc('{', out);
            print_tree(node, out);
            fputc('}', out);
        } else {
            fputc(';', out);
        }
    }
}

/* Parses the text. Returns the printed tree and the number of notes. */
static char *parse_text(const char *text, const char *included, size_t *ret_notes)
{
    struct mock_files mock_files = {text, included};
    const struct keepalived_host_ops host = {
        .owner = &mock_files, .read_file = read_file, .find_files = find_files};
    struct arena *const arena = arena_new();
    struct keepalived_diag_list notes = {.arena = arena};
    const struct keepalived_text_params params = {.path = "/etc/main.conf",
                                                  .node_name = "n1",
                                                  .host = &host,
                                                  .arena = arena,
                                                  .diags = &notes};
    char *tree = NULL;
    size_t tree_bytes = 0;
    FILE *const out = open_memstream(&tree, &tree_bytes);
    struct err err;

    const struct keepalived_statement *const root = keepalived_text_parse_file(&params, &err);
    assert_non_null(root);
    print_tree(root, out);
    fclose(out);
    *ret_notes = notes.count;
    arena_free(arena);
    return tree;
}

struct row {
    const char *rule, *text, *tree;
    size_t notes;
};

static const struct row rows[] = {
    {"a statement", "router_id a", "router_id a;", 0},
    {"a block", "a b {\nc\nd 1 2\n}\ne", "a b{c;d 1 2;}e;", 0},
    {"the brace on its own line", "a\n{\nc\n}", "a{c;}", 0},
    {"all in one line", "a { b c }", "a{b c;}", 0},
    {"a brace that sticks", "a{\nb\n}", "a{b;}", 0},
    {"braces stick to anything", "a {b 1}c{\nd {e}}f", "a{b 1;}c{d{e;}}f;", 0},
    {"an empty block", "a {}\nb", "a{}b;", 0},
    {"a brace behind a command", "a {script \"b {c}\"}", "a{script b {c};}", 0},
    {"a brace ends a password", "a {\nauth_pass b{c\nauth_pass d}e\n}",
     "a{auth_pass b;auth_pass d;}", 2},
    {"a brace behind a password", "a {b {auth_pass c}}", "a{b{auth_pass c;}}", 0},
    {"a brace in quotes", "a \"{\"\nb", "a {;b;", 0},
    {"blocks in blocks", "a {\nb {\nc\n}\nd\n}", "a{b{c;}d;}", 0},
    {"a brace too many", "}\na", "a;", 1},
    {"an instance does without its first brace", "vrrp_instance a#1 {\nb\n}\nc",
     "vrrp_instance a{b;}c;", 0},
    {"a brace too few", "a {\nb", "a{b;}", 1},
    {"no name", "{\na\n}", "{a;}", 1},
    {"a block right after a block has no name", "a {\n}\n{\nb\n}", "a{}{b;}", 1},
    {"CRLF", "a b\r\nc\r\n", "a b;c;", 0},
    {"only a definition goes on", "a b \\\n  c", "a b\\;c;", 1},
    {"a blank behind the backslash", "a b \\ \nc", "a b\\;c;", 1},
    {"a backslash behind a comment", "a b # c \\\r\nd", "a b\\;d;", 1},
    {"a backslash behind a comment alone", " # a \\\nb", "b;", 0},
    {"a definition goes on behind a comment", "$A= \\\nb # c \\\nd\ne\n$A", "e;b;d;", 0},
    {"a definition goes on behind a blank", "$A= \\ \nb\nc\n$A", "c;b;", 0},
    {"for us", "@n1 a\n@n2 b\n@^n1 c\n@^n2 d", "a;d;", 0},
    {"for us, a part of the name is not enough", "@n a\n@n11 b", "", 0},
    {"a definition", "$A=1 2\na $A b ${A}.3", "a 1 2 b 1 2.3;", 0},
    {"not without a blank behind it", "$A=1\na $A.3 $AB", "a $A.3 $AB;", 0},
    {"not known", "a ${B} $B", "a ${B} $B;", 0},
    {"an empty one", "$A=\na ${A}b", "a b;", 0},
    {"replaced at use", "$A=x${B}\n$B=1\na $A\n$B=2\na $A", "a x1;a x2;", 0},
    {"a condition before a definition", "@n1 $A=1\n@n2 $A=2\na $A", "a 1;", 0},
    {"a condition in a definition", "$A=@n1\n$B=@n2\n$A a\n$B b", "a;", 0},
    {"of several lines", "$A= \\\nb { \\\nc ${N} \\\n\\\n}\n$N=7\n$A\nd", "b{c 7;}d;", 0},
    {"an empty line ends it", "$A= \\\nb \\\n\nc\n$A", "c;b;", 0},
    {"a comment, too", "$A= \\\nb \\\n# d\nc\n$A", "c;b;", 0},
    {"a password with a hash", "auth_pass a${_HASH}b", "auth_pass a#b;", 1},
    {"defined within", "$A= \\\n$N=1 \\\nx $N\n$A", "x 1;", 0},
    {"predefined", "a ${_INSTANCE} $_PWD ${_HASH} ${_BANG}", "a n1 /etc # !;", 0},
    {"SEQ", "~SEQ(N, 1, 3) a.${N}", "a.1;a.2;a.3;", 0},
    {"SEQ with a step", "~SEQ(N,0,2,4) $N", "0;2;4;", 0},
    {"SEQ downwards", "~SEQ(N, 3, 1) $N", "3;2;1;", 0},
    {"SEQ without a start", "~SEQ(N, 2) $N\n~SEQ(M, -2) $M", "1;2;-1;-2;", 0},
    {"SEQ in hexadecimal", "~SEQx(N, 0x9, 10) $N", "9;a;", 0},
    {"SEQ with a step of 0", "~SEQ(N, 1, 0, 3) $N", "", 1},
    {"SEQ that is none", "~SEQ(N, a) $N\n~SEQ(N, 1\n~SEQ 1", "", 3},
    {"SEQ in SEQ", "~SEQ(A,1,2) ~SEQ(B,3,4) ${A}.${B}", "1.3;1.4;2.3;2.4;", 0},
    {"LST", "~LST(A, x, y z) $A", "x;y z;", 0},
    {"LST of pairs", "~LST({A, B}, {1,2}, {3, 4}) ${A}${B}", "12;34;", 0},
    {"LST whose pair is short", "~LST({A, B}, {1}) ${A}${B}", "", 1},
    {"a circle", "$A=$A x\na $A", "", 1},
    {"a circle of lines", "$A= \\\nb \\\n$A\n$A\nc", "b;b;b;b;b;b;b;b;b;b;b;b;b;b;b;b;", 1},
    {"too many", "~SEQ(A,1,200) ~SEQ(B,1,200) # nothing", "", 0},
    {"blocks too deep", "a{\na{\na{\na{\na{\na{\na{\na{\na{\na{\na{\na{\na{\nx\n}\ny\n",
     "a{a{a{a{a{a{a{a{a{a{a{a{a;y;}}}}}}}}}}}}", 2},
};

static void test_parses_blocks_definitions_and_sequences(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        size_t notes;
        char *const tree = parse_text(rows[i].text, NULL, &notes);
        if (strcmp(tree, rows[i].tree) != 0 || notes != rows[i].notes)
            fail_msg("%s: %zu notes, \"%.200s\"", rows[i].rule, notes, tree);
        free(tree);
    }
}

static void test_expands_includes(void **state)
{
    static const struct {
        const char *rule, *text, *included, *tree;
        size_t notes;
    } cases[] = {
        {"in a block", "a {\ninclude x\n}", "b c", "a{b c;}", 0},
        {"its letters", "includea x\nincluder x\nincluded x", "b", "b;b;included x;", 0},
        {"its own folder, and back", "include sub/x\n$_PWD", "$_PWD", "/etc/sub;/etc;", 0},
        {"a definition of it holds on", "include x\na $A", "$A=1", "a 1;", 0},
        {"not there", "include x\nb", NULL, "b;", 1},
        {"itself, for ever", "include x", "include x", "", 1},
        {"nothing to include", "include\nb", "c", "include;b;", 0},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        size_t notes;
        char *const tree = parse_text(cases[i].text, cases[i].included, &notes);
        if (strcmp(tree, cases[i].tree) != 0 || notes != cases[i].notes)
            fail_msg("%s: %zu notes, \"%.200s\"", cases[i].rule, notes, tree);
        free(tree);
    }
}

static void test_limits_expansion_size(void **state)
{
    size_t notes;

    (void)state;
    /* Expands to 40,000 lines; 20,000 are kept, and the rest yields one note. */
    char *tree = parse_text("~SEQ(A,1,200) ~SEQ(B,1,200) x\nnever read", NULL, &notes);
    assert_int_equal(strlen(tree), 2 * 20000);
    assert_int_equal(notes, 1);
    free(tree);
    /* Each definition is four times as long as the previous one. */
    tree = parse_text("$A=aaaaaaaaaaaaaaaa\n$B=${A}${A}${A}${A}\n$C=${B}${B}${B}${B}\n"
                      "$D=${C}${C}${C}${C}\n$E=${D}${D}${D}${D}\n$F=${E}${E}${E}${E}\n"
                      "$G=${F}${F}${F}${F}\n$H=${G}${G}${G}${G}\n$H",
                      NULL, &notes);
    assert_string_equal(tree, "");
    assert_int_equal(notes, 1);
    free(tree);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_parses_blocks_definitions_and_sequences),
        cmocka_unit_test(test_expands_includes),
        cmocka_unit_test(test_limits_expansion_size),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
