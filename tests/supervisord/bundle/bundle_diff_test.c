/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that a bundle diff shows the changed lines and never a secret. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/bundle/diff.h"

static struct bundle make_bundle(const char *config, const char *users)
{
    struct bundle bundle = {0};

    bundle_add(&bundle, &(struct bundle_item){BUNDLE_ITEM_CONFIG_FILE, "", config, strlen(config)});
    bundle_add(&bundle,
               &(struct bundle_item){BUNDLE_ITEM_FILE, "/etc/users", users, strlen(users)});
    return bundle;
}

static void expect_diff(const struct bundle *local, const struct bundle *current, const char *want)
{
    char *text = NULL;
    size_t bytes = 0;
    FILE *out = open_memstream(&text, &bytes);

    bundle_diff_write(local, current, out);
    fclose(out);
    assert_string_equal(text, want);
    free(text);
}

static void diff_shows_changed_line(void **unused)
{
    const struct bundle current =
        make_bundle("log:\n  level: info\nhttp:\n  addr: :5000\n", "a:b\n");
    const struct bundle local =
        make_bundle("log:\n  level: debug\nhttp:\n  addr: :5000\n", "a:b\n");
    const struct bundle moved = make_bundle("http:\n  addr: :5000\nlog:\n  level: info\n", "a:b\n");

    (void)unused;
    expect_diff(&local, &current,
                "~ configuration: 40 bytes, previously 39\n"
                "  - line 2:   level: info\n"
                "  + line 2:   level: debug\n");
    expect_diff(&moved, &current,
                "~ configuration: 39 bytes, previously 39\n"
                "  the same lines in a different order\n");
    expect_diff(&local, &local, "");
}

/*
 * A value is hidden if its key or its format suggests a secret, or if the line cannot be
 * classified.
 */
static void diff_hides_secrets(void **unused)
{
    static const char *const lines[][2] = {
        {"  secretkey: hunter2", "  secretkey: (not shown)"},
        {"  accesskey: \"hunter\\\"2\"", "  accesskey: (not shown)"},
        {"  url: https://me:hunter2@host", "  url: (not shown)"},
        {"  s3: {bucket: a, secretkey: hunter2}", "  s3: (not shown)"},
        {"  - hunter2", "(not shown)"},
        {"    hunter2", "(not shown)"},
        {"    admin:hunter2", "(not shown)"},
        {"  X-Door: [hunter2]", "(not shown)"},
    };

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(lines); i++) {
        const struct bundle current = make_bundle("", ""), local = make_bundle(lines[i][0], "");
        char want[256];

        snprintf(want, sizeof(want), "~ configuration: %zu bytes, previously 0\n  + line 1: %s\n",
                 strlen(lines[i][0]), lines[i][1]);
        expect_diff(&local, &current, want);
    }
    const struct bundle current = make_bundle("", "a:b\n"), local = make_bundle("", "a:hunter2\n");
    expect_diff(&local, &current, "~ file /etc/users: 10 bytes, previously 4\n");
}

static void regha_conf_diff_hides_whole_lists(void **unused)
{
    const char *text = "a = 1; arguments = [ \"hunter2\", # ]\n"
                       "  \"\\\"];\", /* ) */\n"
                       "  \"-phunter2\" ];\n"
                       "environment_file = \"/arguments\";\n"
                       "environment:\n"
                       "( \"A=hunter2\",\n"
                       "  \"B=hunter2\" )\n"
                       "port = 5000;\n";
    char *shown = NULL;
    size_t bytes = 0;
    FILE *out = open_memstream(&shown, &bytes);

    (void)unused;
    bundle_diff_write_lines("", text, true, out);
    fclose(out);
    assert_string_equal(shown, "  + line 1: a = 1; arguments = (not shown)\n"
                               "  + line 2: (not shown)\n"
                               "  + line 3: (not shown)\n"
                               "  + line 4: environment_file = \"/arguments\";\n"
                               "  + line 5: environment:\n"
                               "  + line 6: (not shown)\n"
                               "  + line 7: (not shown)\n"
                               "  + line 8: port = 5000;\n");
    free(shown);
}

static void common_first_and_last_lines_are_not_shown(void **unused)
{
    static const char *const cases[][3] = {
        {"a = {\n};\nc = {\n};\n", "a = {\n};\nb = {\n};\nc = {\n};\n",
         "  + line 3: b = {\n  + line 4: };\n"},
        {"};\nb = {\n};\n};\n", "};\n};\n", "  - line 2: b = {\n  - line 3: };\n"},
        {"};\n};\n", "};\n};\n};\n", "  + line 3: };\n"},
        {"a = 1;\n", "aa = 1;\n", "  - line 1: a = 1;\n  + line 1: aa = 1;\n"},
        {"};", "};\n};", "  + line 1: };\n"},
    };

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        char *shown = NULL;
        size_t bytes = 0;
        FILE *out = open_memstream(&shown, &bytes);

        bundle_diff_write_lines(cases[i][0], cases[i][1], true, out);
        fclose(out);
        assert_string_equal(shown, cases[i][2]);
        free(shown);
    }
}

static void long_diff_is_truncated_with_line_count(void **unused)
{
    const struct bundle current = make_bundle("", "");
    char text[40 * 8], *cursor = text;
    struct bundle local;

    (void)unused;
    for (int line = 0; line < 30; line++)
        cursor += sprintf(cursor, "a%d: 1\n", line);
    local = make_bundle(text, "");
    char *shown = NULL;
    size_t bytes = 0;
    FILE *out = open_memstream(&shown, &bytes);
    assert_int_equal(bundle_diff_write(&local, &current, out), 1);
    fclose(out);
    assert_non_null(strstr(shown, "  + line 20: a19: 1\n  + 10 more\n"));
    free(shown);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(diff_shows_changed_line),
        cmocka_unit_test(diff_hides_secrets),
        cmocka_unit_test(regha_conf_diff_hides_whole_lists),
        cmocka_unit_test(common_first_and_last_lines_are_not_shown),
        cmocka_unit_test(long_diff_is_truncated_with_line_count),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
