/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/tools/ctl/table_fit.h"

static char *fit_to_width(const char *text, size_t width)
{
    char *fitted = NULL;
    size_t bytes = 0;
    FILE *out = open_memstream(&fitted, &bytes);

    ctl_table_fit_write(text, strlen(text), width, out);
    fclose(out);
    return fitted;
}

static void assert_fitted(const char *text, size_t width, const char *expected)
{
    char *fitted = fit_to_width(text, width);

    assert_string_equal(fitted, expected);
    free(fitted);
}

#define TABLE                                                                                      \
    "NAME  PORT  GROUP  STATE    LAST RESULT\n"                                                    \
    "n1      80  -      running  it has ended by signal 9 (Killed) again and again\n"              \
    "n22      -  -      -        -\n"

static void test_drops_empty_columns_and_wraps(void **state)
{
    (void)state;
    assert_fitted(TABLE, 120, TABLE); /* Unchanged, because the table fits. */
    assert_fitted(TABLE, 60,
                  "NAME  PORT  STATE    LAST RESULT\n"
                  "n1      80  running  it has ended by signal 9 (Killed) again\n"
                  "                     and again\n"
                  "n22      -  -        -\n");
}

static void test_leaves_other_text_unchanged(void **state)
{
    static const char sentence[] =
        "degraded: node n3 (10.0.0.13) is silent for 1 m 15 s; look at: the network\n";

    (void)state;
    assert_fitted(sentence, 50, sentence);
    assert_fitted("", 50, "");
    assert_fitted("[{\"name\":\"a\",  \"text\":\"0123456789012345678901234567890123456789\"}]\n",
                  50,
                  "[{\"name\":\"a\",  \"text\":\"0123456789012345678901234567890123456789\"}]\n");
    assert_fitted(TABLE, 0, TABLE); /* The terminal's width is unknown. */
}

static char *read_golden(const char *name)
{
    char path[512], *text = calloc(1, 65536);
    snprintf(path, sizeof(path), GOLDEN_DIR "/%s", name);
    FILE *file = fopen(path, "re");

    assert_non_null(file);
    assert_true(fread(text, 1, 65535, file) > 0);
    fclose(file);
    return text;
}

/* Every value must still be present, and every line must fit the width. */
static void test_golden_tables_fit_without_loss(void **state)
{
    static const char *const names[] = {
        "show_routers.txt", "show_vips.txt",      "show_registries.txt", "show_probes.txt",
        "show_nodes.txt",   "show_processes.txt", "show_breakers.txt",   "show_guard.txt",
        "show_history.txt", "show_events.txt",    "show_timers.txt"};

    (void)state;
    for (size_t i = 0; i < 2 * ARRAY_SIZE(names); i++) {
        const size_t width = i % 2 ? 80 : 100;
        char *text = read_golden(names[i / 2]), *fitted = fit_to_width(text, width), *rest = NULL;

        print_message("%s\n%s\n", names[i / 2], fitted);
        for (char *word = strtok_r(text, " \n", &rest); word; word = strtok_r(NULL, " \n", &rest))
            assert_true((word[0] >= 'A' && word[0] <= 'Z') || strcmp(word, "-") == 0 ||
                        strstr(fitted, word));
        for (char *line = strtok_r(fitted, "\n", &rest); line; line = strtok_r(NULL, "\n", &rest))
            assert_in_range(strlen(line), 1, width);
        free(text);
        free(fitted);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_drops_empty_columns_and_wraps),
        cmocka_unit_test(test_leaves_other_text_unchanged),
        cmocka_unit_test(test_golden_tables_fit_without_loss),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
