/* SPDX-License-Identifier: GPL-2.0-or-later */
/* People see which line differs, and no secret. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/bundle/diff.h"

static struct bundle make(const char *config, const char *users)
{
    struct bundle bundle = {0};

    bundle_add(&bundle, &(struct bundle_item){BUNDLE_CONFIG, "", config, strlen(config)});
    bundle_add(&bundle, &(struct bundle_item){BUNDLE_FILE, "/etc/users", users, strlen(users)});
    return bundle;
}

static void expect(const struct bundle *here, const struct bundle *current, const char *want)
{
    char *text = NULL;
    size_t bytes = 0;
    FILE *out = open_memstream(&text, &bytes);

    bundle_diff_write(here, current, out);
    fclose(out);
    assert_string_equal(text, want);
    free(text);
}

static void the_line_is_named(void **unused)
{
    const struct bundle current = make("log:\n  level: info\nhttp:\n  addr: :5000\n", "a:b\n");
    const struct bundle here = make("log:\n  level: debug\nhttp:\n  addr: :5000\n", "a:b\n");
    const struct bundle moved = make("http:\n  addr: :5000\nlog:\n  level: info\n", "a:b\n");

    (void)unused;
    expect(&here, &current,
           "~ configuration: 40 bytes, were 39\n"
           "  - line 2:   level: info\n"
           "  + line 2:   level: debug\n");
    expect(&moved, &current,
           "~ configuration: 39 bytes, were 39\n"
           "  the same lines in another order\n");
    expect(&here, &here, "");
}

/* By the name of its key, by its looks, or because nobody can say what it is. */
static void no_secret_is_shown(void **unused)
{
    static const char *const lines[][2] = {
        {"  secretkey: hunter2", "  secretkey: (not shown)"},
        {"  accesskey: \"hunter\\\"2\"", "  accesskey: (not shown)"},
        {"  url: https://me:hunter2@host", "  url: (not shown)"},
        {"  s3: {bucket: a, secretkey: hunter2}", "  s3: (not shown)"},
        {"  - hunter2", "(not shown)"},
        {"    hunter2", "(not shown)"},
        {"  X-Door: [hunter2]", "(not shown)"},
    };

    (void)unused;
    for (size_t at = 0; at < ARRAY_SIZE(lines); at++) {
        const struct bundle current = make("", ""), here = make(lines[at][0], "");
        char want[256];

        snprintf(want, sizeof(want), "~ configuration: %zu bytes, were 0\n  + line 1: %s\n",
                 strlen(lines[at][0]), lines[at][1]);
        expect(&here, &current, want);
    }
    const struct bundle current = make("", "a:b\n"), here = make("", "a:hunter2\n");
    expect(&here, &current, "~ file /etc/users: 10 bytes, were 4\n");
}

static void many_lines_are_counted(void **unused)
{
    const struct bundle current = make("", "");
    char text[40 * 8], *at = text;
    struct bundle here;

    (void)unused;
    for (int line = 0; line < 30; line++)
        at += sprintf(at, "a%d: 1\n", line);
    here = make(text, "");
    char *shown = NULL;
    size_t bytes = 0;
    FILE *out = open_memstream(&shown, &bytes);
    assert_int_equal(bundle_diff_write(&here, &current, out), 1);
    fclose(out);
    assert_non_null(strstr(shown, "  + line 20: a19: 1\n  + 10 more\n"));
    free(shown);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_line_is_named),
        cmocka_unit_test(no_secret_is_shown),
        cmocka_unit_test(many_lines_are_counted),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
