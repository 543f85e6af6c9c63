/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/distribution/yaml_edit.h"

#define BOM "\xef\xbb\xbf"

/* A `value` of NULL removes the key. */
static void edits_keep_everything_else(void **state)
{
    static const struct {
        const char *before, *path, *value, *after;
    } cases[] = {
        {"a:\n  b:   old # why\n  c: 2\n", "a.b", "it's", "a:\n  b:   'it''s' # why\n  c: 2\n"},
        {"# \xc3\xa4\xe2\x82\xac\na: \"x\"\n", "a", "y", "# \xc3\xa4\xe2\x82\xac\na: 'y'\n"},
        {BOM "a:\r\n    b: 1 # c\r\n\r\nz: 1\r\n", "a.c.d", "v",
         BOM "a:\r\n    b: 1 # c\r\n    c:\r\n        d: 'v'\r\n\r\nz: 1\r\n"},
        {"a: 1", "b.c", "v", "a: 1\nb:\n  c: 'v'"},
        {"# nothing\n", "b.c", "v", "# nothing\nb:\n  c: 'v'\n"},
        {"a: # c\nz: 1\n", "a", "v", "a: 'v' # c\nz: 1\n"},
        {"a: ~ # c\nz: 1\n", "a.b", "v", "a: # c\n  b: 'v'\nz: 1\n"},
        {"a: |\n  x\n\n# c\nz: 1\n", "a", "v", "a: 'v'\n\n# c\nz: 1\n"},
        {"a:\n- x\n- y\n# c\n", "z", "v", "a:\n- x\n- y\nz: 'v'\n# c\n"},
        {"a:\n  - x\nz: 1\n", "a", "v", "a: 'v'\nz: 1\n"},
        {"a: 123\n", "a", "123", "a: '123'\n"},
        {"a: {b: 1}\n", "a.c.d", "v", "a: {b: 1, c: {d: 'v'}}\n"},
        {"a: {}\n", "a.b", "v", "a: {b: 'v'}\n"},
        {"{\"a\": {\"b\": null}}", "a.b.c", "v", "{\"a\": {\"b\": {c: 'v'}}}"},
        {"x: &x {b: 1}\na:\n  <<: *x\n", "a.b", "v", "x: &x {b: 1}\na:\n  <<: *x\n  b: 'v'\n"},
        {"x: &x 1\ny: *x\n", "z", "v", "x: &x 1\ny: *x\nz: 'v'\n"},
        {"a: 1\n---\nb: 2\n", "b", "v", "a: 1\nb: 'v'\n---\nb: 2\n"},
        {"a:\r\n  b:\r\n    c: 1\r\n# z\r\nz: 1\r\n", "a", NULL, "# z\r\nz: 1\r\n"},
        {BOM "a: 1\nz: 1\n", "a", NULL, BOM "z: 1\n"},
        {"a: {b: 1, c: 2}\n", "a.b", NULL, "a: {c: 2}\n"},
        {"a: {b: 1, c: 2}\n", "a.c", NULL, "a: {b: 1}\n"},
        {"a: {b: 1, # b\n  c: 2}\n", "a.c", NULL, "a: {b: 1, # b\n  }\n"},
    };
    struct err err;

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        char *text = strdup(cases[i].before);
        for (int expected = 1; expected >= 0; expected--) {
            const int r = cases[i].value
                              ? yaml_edit_set_string(&text, cases[i].path, cases[i].value, &err)
                              : yaml_edit_remove(&text, cases[i].path, &err);
            assert_string_equal(text, cases[i].after);
            assert_int_equal(r, expected);
        }
        free(text);
    }
}

static void unsafe_edits_are_refused(void **state)
{
    static const struct {
        const char *text, *path, *yaml, *message;
    } cases[] = {
        {"x: &x 1\na: *x\n", "a", "2", "is a YAML alias"},
        {"x: &x {b: 1}\na: *x\n", "a.b", "2", "is a YAML alias"},
        {"x: &x {b: 1}\na: *x\n", "x.b", "2", "other keys would change"},
        {"x: &x 1\na: *x\n", "x", NULL, "other keys would change"},
        {"x: &x {b: {c: 1}}\na: {<<: *x}\n", "a.b.d", "2", "other keys would change"},
        {"x: &x {b: 1}\na: {<<: *x}\n", "a.b", NULL, "merge key"},
        {"a: 1\na: 2\n", "a", NULL, "duplicate key"},
        {"a: text\n", "a.b", "1", "not a mapping"},
        {"a: [\n", "a", "1", "line 2"},
        {"a: 1\n", "a", "1\nb: 2", "one line"},
        {"{a: 1}", "a", "2, b", "other keys would change"},
    };
    struct err err;

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        char *text = strdup(cases[i].text);
        assert_true(yaml_edit_set(&text, cases[i].path, cases[i].yaml, &err) < 0);
        assert_string_equal(text, cases[i].text);
        assert_non_null(strstr(err.text, cases[i].message));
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
