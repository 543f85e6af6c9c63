/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which of the processes that end count as victims of the OOM killer. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "supervisord/policy/oom/oom.h"

/* In `timeline`, a letter is a process, H is a helper, "!" is a kill, and "." ends a second's sample. */
static void expect_victims(const char *timeline, const char *expected)
{
    struct oom_sample previous = {0}, current = {0};
    struct oom_history history = {0};
    struct monotime now = {0};
    uint64_t kill_count = 0;
    char names[OOM_VICTIMS_MAX + 1] = "";

    for (const char *c = timeline; *c != '\0'; c++) {
        if (*c == '!') {
            kill_count++;
        } else if (*c == '.') {
            now = monotime_add(now, NS_PER_S);
            (void)oom_update(&history, &previous, &current, kill_count, now);
            previous = current;
            current.process_count = 0;
        } else {
            oom_add_process(&current, (char[]){*c, '\0'}, *c, *c == 'H' ? 3 : 1);
        }
    }
    for (size_t i = 0; i < history.victim_count; i++)
        names[i] = history.victims[i].name[0];
    assert_string_equal(names, expected);
}

static void process_that_ends_after_a_kill_is_the_victim(void **state)
{
    (void)state;
    expect_victims("ab.ab.!a.", "b");
    expect_victims("H.H.H.H.!.", "H");
    expect_victims("ab.ab.!ab.ab.a.", "b");
    expect_victims("abc.abc.!!ab.a.", "cb");
}

static void other_exits_do_not_count(void **state)
{
    (void)state;
    expect_victims("ab.ab.a.!a.", "");
    expect_victims("ab.!ab.ab.ab.ab.ab.ab.a.", "");
    expect_victims("a.ab.!a.", "");
    expect_victims("aH.aH.aH.!.", "a");
    expect_victims("abc.abc.!ab.a.", "c");
}

static void history_keeps_the_latest_names_once(void **state)
{
    (void)state;
    expect_victims("a.a.!.a.a.!.", "a");
    expect_victims("abcdefghijklmnop.abcdefghijklmnop.!.a.a.!.z.z.!.", "azcdefghijklmnop");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(process_that_ends_after_a_kill_is_the_victim),
        cmocka_unit_test(other_exits_do_not_count),
        cmocka_unit_test(history_keeps_the_latest_names_once),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
