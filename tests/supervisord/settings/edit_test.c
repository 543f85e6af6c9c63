/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/settings/syntax/edit.h"

#define BOM   "\xef\xbb\xbf"
#define NODES "n = (\n  { name = \"a\"; }, # first\n  { name = \"b\"; } // second\n);\n"

struct edit_case {
    int (*edit)(char **text, const char *path, const char *value, struct err *err);
    const char *before, *path, *value;
    const char *expected; /* The text after the edit, or a part of the error message. */
};

static int remove_setting(char **text, const char *path, const char *value, struct err *err)
{
    (void)value;
    return settings_edit_remove(text, path, err);
}

static void edits_keep_everything_else(void **state)
{
    static const struct edit_case cases[] = {
        {settings_edit_set, "# a = 1;\na : 1 /* ; */ ;\n", "a", "2", "# a = 1;\na : 2 /* ; */ ;\n"},
        {settings_edit_set, "s = \"} \\\" # a = 1\"; a = 1", "a", "2",
         "s = \"} \\\" # a = 1\"; a = 2"},
        {settings_edit_set, BOM "a = 1; # c\r\n", "g.b", "true",
         BOM "a = 1; # c\r\ng = {\r\n    b = true;\r\n};\r\n"},
        {settings_edit_set, "r = {\n  a = 1;\n};", "r.g.b", "2",
         "r = {\n  a = 1;\n  g = {\n      b = 2;\n  };\n};"},
        {settings_edit_set, "r = { a = 1; };", "r.g.b", "2", "r = { a = 1; g = { b = 2; }; };"},
        {settings_edit_set, "a = 1; /* x\ny */\n", "b", "2", "a = 1; /* x\ny */\nb = 2;\n"},
        {settings_edit_set, "r = ( { a = 1 } );", "r[0].b", "2", "r = ( { a = 1; b = 2; } );"},
        {settings_edit_set, "g = {};", "g.b", "2", "g = { b = 2; };"},
        {settings_edit_set, "@include \"x\"\na = 1;\n", "a", "2", "@include \"x\"\na = 2;\n"},
        {settings_edit_set_string, NODES, "n[name=b].x", "\"\\\n",
         "n = (\n  { name = \"a\"; }, # first\n  { name = \"b\"; x = \"\\\"\\\\\\x0a\"; } // "
         "second\n);\n"},
        {settings_edit_append, NODES, "n", "{ name = \"c\"; }",
         "n = (\n  { name = \"a\"; }, # first\n  { name = \"b\"; }, // second\n"
         "  { name = \"c\"; }\n);\n"},
        {settings_edit_append, "l = [ 1 ];", "l", "2", "l = [ 1, 2 ];"},
        {settings_edit_append, "a = 1;\n", "l", "2", "a = 1;\nl = ( 2 );\n"},
        {remove_setting, NODES, "n[name=a]", NULL, "n = (\n  { name = \"b\"; } // second\n);\n"},
        {remove_setting, NODES, "n[name=b]", NULL, "n = (\n  { name = \"a\"; } # first\n);\n"},
        {remove_setting, "l = ( 1, 2 );", "l[1]", NULL, "l = ( 1 );"},
        {remove_setting, "g = { a = 1; b = 2; };", "g.a", NULL, "g = { b = 2; };"},
    };
    struct err err;

    (void)state;
    for (const struct edit_case *c = cases; c < cases + ARRAY_SIZE(cases); c++) {
        char *text = strdup(c->before);
        const int r = c->edit(&text, c->path, c->value, &err);
        assert_string_equal(text, c->expected);
        assert_int_equal(r, 1);
        if (c->edit != settings_edit_append)
            assert_int_equal(c->edit(&text, c->path, c->value, &err), 0);
        free(text);
    }
}

static void unsafe_edits_are_refused(void **state)
{
    static const struct edit_case cases[] = {
        {settings_edit_set, "a = 1;", "a", "2; b = 3", "value is not valid"},
        {settings_edit_set, "a = 1; b = 2;", "a", "2 #", "value is not valid"},
        {settings_edit_set, "a = (1;", "a", "2", "line 1"},
        {settings_edit_set, "a = 1; a = 2;", "a", "3", "invalid"},
        {settings_edit_set, "a = 1;", "a.b", "2", "unexpected type"},
        {settings_edit_set, NODES, "n[name=c].x", "2", "no such element"},
        {settings_edit_set, "@include \"x\"\n", "a", "2", "@include"},
        {remove_setting, "n = (\n@include \"x\"\n1 );", "n[0]", NULL, "@include"},
    };
    struct err err;

    (void)state;
    for (const struct edit_case *c = cases; c < cases + ARRAY_SIZE(cases); c++) {
        char *text = strdup(c->before);
        assert_true(c->edit(&text, c->path, c->value, &err) < 0);
        assert_string_equal(text, c->before);
        assert_non_null(strstr(err.text, c->expected));
        free(text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(edits_keep_everything_else),
        cmocka_unit_test(unsafe_edits_are_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
