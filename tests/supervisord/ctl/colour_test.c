/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/tools/ctl/colour.h"

#define GREEN(word)  "\033[32m" word "\033[0m"
#define RED(word)    "\033[31m" word "\033[0m"
#define YELLOW(word) "\033[33m" word "\033[0m"

static void test_colors_only_state_cells(void **state)
{
    static const struct {
        const char *description, *text, *expected;
    } rows[] = {
        {"a cell in the middle", "n1  active  eth0\n", "n1  " GREEN("active") "  eth0\n"},
        {"the last cell", "role  down\n", "role  " RED("down") "\n"},
        {"the first word of a line", "down: it is\nwell: x",
         RED("down:") " it is\n" GREEN("well:") " x"},
        {"not in a sentence", "probe is down for 3 s\n", "probe is down for 3 s\n"},
        {"not in a longer word", "x  inactive  y\n", "x  inactive  y\n"},
        {"at the very end", "a  unknown", "a  " YELLOW("unknown")},
        {"nothing", "", ""},
        {"blank lines", "\n\n", "\n\n"},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        char *text = NULL;
        size_t bytes = 0;
        FILE *out = open_memstream(&text, &bytes);

        print_message("%s\n", rows[i].description);
        ctl_colour_write(rows[i].text, strlen(rows[i].text), out);
        fclose(out);
        assert_string_equal(text, rows[i].expected);
        free(text);
    }
}

static void test_colors_only_on_terminals(void **state)
{
    FILE *out = fopen("/dev/null", "we");

    (void)state;
    setenv("TERM", "xterm", 1);
    unsetenv("NO_COLOR");
    assert_false(ctl_colour_is_enabled(out));
    fclose(out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_colors_only_state_cells),
        cmocka_unit_test(test_colors_only_on_terminals),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
